"""Suggest facts from a report in English. Whatever is unclear stays unknown.

The report is split into clauses, which are put in order of time. Each phrase becomes a `Mark`,
unless its clause negates or doubts it, and the facts follow from the order of the marks. Do not
add phrases to cover more reports: a closed question is the way to learn more.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import Enum, auto
from typing import Final

from clusckpt.explain.facts import Facts, Then

MAX_LENGTH: Final = 10_000
"""Longer text is a log or a thread of messages, in which the order of phrases means nothing."""


class Mark(Enum):
    """What a phrase reports."""

    ALTERNATES = auto()
    FAILS = auto()
    WRONG = auto()
    WHILE_STOPPED = auto()
    WHILE_RUNNING = auto()
    OUTSIDE = auto()
    MOVE = auto()
    RESTART = auto()
    STOP = auto()
    START = auto()
    CHANGE = auto()
    WORKS = auto()


_SERVICE: Final = (
    r"(?:it|them|sql(?: server)?|(?:(?:the|our|my|its) (?:(?!other|second|cluster s)\w+ )?)?"
    r"(?:clustered )?(?:services?|role|resource|instance|group|app|application|sql server)"
    r"(?: name)?)"
)
_SERVICE_NAME: Final = re.compile(
    r"\b(sql)\b|\b(?:the|our) (?!clustered|sql)(\w+) (?:service|role)"
)
_WAS: Final = rf"(?:while|when|with) {_SERVICE}(?: was| is| were|'s)?(?: still)?"
_PASSIVE: Final = r"(?:passive|standby|inactive|idle)"
_PHRASES: Final = {
    Mark.ALTERNATES: r"(?:whichever|whatever) (?:node|server) (?:i|we) (?:fix|repair)\w*",
    Mark.FAILS: (
        r"(?:not|never|no longer|fails? to|failed to|refuses to) (?:start|come (?:up|online))"
    ),
    Mark.WRONG: (
        r"(?:is|are|was|were|'s|'re|comes?|came|went|goes|coming|jumps|changes)(?: all)? back"
        r"(?! (?:on|up|online|to normal)\b)|(?:wrong|there|disabled) again|revert\w*|reappear\w*"
        r"|overwritten|vanish\w*|disappear\w*|(?:is|are|was|were) (?:gone|lost|missing|undone)"
        r"|(?:has|have|had|uses|shows|is|to|in|on|for|with) (?:the |its )?(?:old|previous)"
        r"(?! (?:node|server|owner|host|cluster))|has returned"
        r"|(?:not|never) (?:sticks?|survives?|persists?)"
    ),
    Mark.WHILE_STOPPED: rf"{_WAS} (?:stopped|offline|down|not running|not online)",
    Mark.WHILE_RUNNING: rf"{_WAS} (?:running|online|up)",
    Mark.OUTSIDE: r"net start|outside (?:of )?the cluster",
    Mark.MOVE: (
        r"fail(?:s|ed|ing)?[ -]?(?:over|back)s?(?! cluster)|switch(?:ed)?[ -]?over"
        rf"|t(?:ook|akes) over|mov\w+(?: {_SERVICE})?(?: back| over)? (?:to|onto) (?:the |an)?"
        r"(?:other|second|node|name)"
        rf"|mov\w+ (?:the|our) (?:role|group)|(?:the|a) move|(?:on|to) (?:the other|another) node"
    ),
    Mark.RESTART: r"re-?start\w*|reboot\w*|bounced?|cycled",
    Mark.STOP: (
        rf"(?:stop(?:s|ped|ping)?|shut down) {_SERVICE}|{_SERVICE} (?:was|is) (?:stopped|offline)"
        rf"|(?:took|takes?|taking|shut) {_SERVICE} (?:offline|down)"
    ),
    Mark.START: (
        rf"start(?:s|ed|ing)? {_SERVICE}|{_SERVICE} (?:is |was )?start(?:s|ed)(?! (?:to|\w+ing)\b)"
        rf"|(?:the|next|each|every) start(?=\W*$| (?:it|the|they)\b)|tr(?:y|ied) again"
        rf"|(?:bring|brings|bringing|brought)(?: {_SERVICE})?(?: back)? (?:online|up)"
        r"|(?:comes?|came) (?:back )?(?:online|up)"
    ),
    Mark.CHANGE: (
        r"(?:(?:^|(?<=\bi )|(?<=\bwe ))(?:change|edit|fix|correct|repair|enable|add|delete|remove"
        r"|set|put|import|writes?)|changed|edited|fixed|corrected|modified|enabled|added|deleted"
        r"|removed|updated|raised|lowered|increased|tweaked|imported|wrote)"
        r"(?= (?!to\b|from\b|back\b|on\b|in\b|again\b|by\b|itself\b|nothing\b|no\b)\w)"
    ),
    Mark.WORKS: r"work(?:s|ed)|(?:ran|runs|was|is) (?:fine|ok|right|correct)|new \w+ was",
}
_PHRASE: Final = re.compile(
    "|".join(rf"(?P<{mark.name}>(?:\b|(?='))(?:{words})\b)" for mark, words in _PHRASES.items())
)
_DOUBT: Final = re.compile(
    r"\b(?:not|no|never|nobody|nothing|neither|nor|without|if|whether|unless|maybe|perhaps"
    r"|probably|think|guess|might|would|should|could|will|want|plan|instead|rather)\b"
)
_RETRACTION: Final = re.compile(
    r"\b(?:had (?:\w+ )?\w+ed|earlier|previously|beforehand|before that|prior to|actually|in fact"
    r"|not sure|at least|i mean|correction:)"
)
_OUT_OF_SCOPE: Final = re.compile(
    r"\.(?:ini|config|conf|cfg|xml|json|ya?ml|properties)\b|\b(?:config\w*|settings|ini|hosts) file"
    r"|\b(?:kubernetes|docker|linux|pacemaker|vmware|standalone|not clustered|no cluster|hkcu"
    r"|sp_configure|availability group|dynamic ports?|snapshot)\b"
)
_NAME: Final = re.compile(
    r"\b(?:named|called) (?!pipes?\b|instance\b)(?:\"[^\"]*\"|'[^']*'|\S*\w)"
    r"|(?<![\w\\-])(?=[\w\\-]*[\d_\\])[a-z][\w\\-]*"
)
_STALE_PASSIVE: Final = re.compile(
    rf"\b(?:{_PASSIVE}|other (?:node|server))\b[^.?!]{{0,40}}\b(?:still (?:shows|says|has)|regedit)"
    r"|\bthis node it (?:says|shows)\b[^.?!]{0,40}\bon the other\b"
)
_PASSIVE_EDIT: Final = re.compile(rf"\bon (?:the|a|our) {_PASSIVE}\b")
_UNMOVED: Final = re.compile(
    r"\b(?:without (?:any |a )?|no )(?:failover|restart)s?,? (?:or|and no|no) (?:a )?"
    r"(?:failover|restart)|\b(?:nobody|nothing) (?:is |was )?(?:restart|fail\w* over|mov)"
)


@dataclass(frozen=True, slots=True)
class Report:
    """What free text suggests. `affirmed` has its words without names, negations and doubts."""

    facts: Facts
    marks: frozenset[Mark] = frozenset()
    affirmed: str = ""


def read_report(text: str, names: Iterable[str] = ()) -> Report:
    """Read a report; `names` of nodes and services are never taken for phrases.

    >>> read_report("I stopped the role, changed the port and started it. It is back.").facts.online
    False
    >>> read_report("I changed the port, stopped the role and started it. It is back.").facts.online
    True
    """
    plain = _normalize(text, names) if len(text) <= MAX_LENGTH else ""
    marks: list[tuple[Mark, str]] = []
    affirmed: list[str] = []
    ordered = not _RETRACTION.search(plain)
    for clause in _clauses(plain):
        rest = _PHRASE.sub(lambda found: " " * len(found[0]), clause)
        doubt = found.start() if (found := _DOUBT.search(rest)) else len(clause)
        affirmed.append(clause[:doubt] if doubt == len(clause) else "")
        for phrase in _PHRASE.finditer(clause):
            mark = Mark[phrase.lastgroup or ""]
            if phrase.start() < doubt:
                marks.append((mark, clause))
            elif mark in {Mark.STOP, Mark.WHILE_STOPPED, Mark.WHILE_RUNNING}:
                ordered = False
    words = ". ".join(filter(None, affirmed))
    facts = Facts() if _OUT_OF_SCOPE.search(plain) else _facts(marks, plain, ordered=ordered)
    return Report(facts, frozenset(mark for mark, _ in marks), words)


def _normalize(text: str, names: Iterable[str]) -> str:
    text = text.replace("\N{RIGHT SINGLE QUOTATION MARK}", "'")
    for name in filter(None, names):
        if not re.fullmatch(_SERVICE, name.lower()):
            text = re.sub(rf"(?<!\w){re.escape(name)}(?!\w)", "name", text)
    text = " ".join(text.lower().split()).replace("won't", "does not").replace("cannot", "can not")
    return _NAME.sub("name", text.replace("n't", " not"))


def _clauses(text: str) -> Iterator[str]:
    """Yield the clauses of all statements, those of one sentence in order of time."""
    for sentence in re.split(r"(?<=[.!?;]) ", text):
        if sentence.endswith("?") and not sentence.startswith("why"):
            continue
        parts = re.split(r"[,:] (?:and |but )?(?:then )?| (?:and then|and|but|then) ", sentence)
        if parts[0].startswith("before ") and len(parts) > 1:
            parts[:2] = parts[1], parts[0]
        for part in parts:
            later, *earlier = re.split(
                r" (?=after|as soon as|once|whenever|every time|each time|at the next)"
                r"| (?=when\b)(?!.* (?:stopped|offline|down|running)\b)",
                part.removeprefix("then "),
                maxsplit=1,
            )
            # A doubt in the main clause covers the subordinate one.
            keep_whole = _DOUBT.search(_PHRASE.sub("", later))
            yield from (part,) if keep_whole else (*earlier, later)


def _facts(marked: list[tuple[Mark, str]], text: str, *, ordered: bool) -> Facts:
    """Return the facts that the marked clauses of a description suggest."""
    marks = [mark for mark, _ in marked]
    if Mark.ALTERNATES in marks and re.search(r"other(?: \w+)? (?:breaks|fails)", text):
        return Facts(then=Then.FAILOVER, alternates=True, lost=True)
    if _is_only_passive_node_stale(marked, text):
        return Facts(then=Then.NOTHING, owner_right=True, lost=True)
    if Mark.WRONG not in marks:
        return Facts()
    if {Mark.MOVE, Mark.START, Mark.RESTART}.isdisjoint(marks) and _UNMOVED.search(text):
        if re.search(rf"\b(?:{_PASSIVE}|other|second|another)\b", text):
            return Facts(lost=True)  # it may be about another node, or another service
        return Facts(then=Then.NOTHING, owner_right=False, kept=False, lost=True)
    return _facts_of_loss(marked, ordered=ordered)


def _is_only_passive_node_stale(marked: list[tuple[Mark, str]], text: str) -> bool:
    """Return whether a passive node lacks a change of the owner, and nothing else has happened."""
    marks = {mark for mark, _ in marked}
    if not (Mark.CHANGE in marks and _STALE_PASSIVE.search(text)):
        return False
    moves = (clause for mark, clause in marked if mark is Mark.MOVE)
    has_moved = any(re.search("fail|mov|over|ran|run|start", clause) for clause in moves)
    changes = (clause for mark, clause in marked if mark is Mark.CHANGE)
    was_down = not marks.isdisjoint({Mark.FAILS, Mark.STOP, Mark.WHILE_STOPPED})
    return not (has_moved or was_down or any(map(_PASSIVE_EDIT.search, changes)))


def _facts_of_loss(marked: list[tuple[Mark, str]], *, ordered: bool) -> Facts:
    """Return what happened between the last wrong value and the change before it.

    In "I changed the port, we failed over, and the old port is back", that is a failover.
    """
    marks = [mark for mark, _ in marked]
    end = len(marks) - marks[::-1].index(Mark.WRONG) - 1
    change = max((at for at in range(end) if marks[at] is Mark.CHANGE), default=-1)
    between = marks[change + 1 : end]
    then = None
    if Mark.MOVE in between:
        then = Then.FAILOVER
    elif Mark.START in between or Mark.RESTART in between:
        then = Then.START
    changes = [clause for mark, clause in marked if mark is Mark.CHANGE]
    is_passive_edit = len(changes) == 1 and _PASSIVE_EDIT.search(changes[0])
    started = between.index(Mark.START) if Mark.START in between else len(between)
    return Facts(
        then=then,
        online=_online(marked, change, end, ordered=ordered) if change >= 0 and then else None,
        on_owner=False if is_passive_edit and then else None,
        starts=False if Mark.FAILS in marks and Mark.MOVE not in marks else None,
        started_outside=Mark.OUTSIDE in between or None,
        worked=Mark.WORKS in between[started:] or None,
        lost=True,
    )


def _online(marked: list[tuple[Mark, str]], change: int, end: int, *, ordered: bool) -> bool | None:
    """Return whether the service was running at the change, if the report is clear about it."""
    about = {Mark.WHILE_STOPPED, Mark.WHILE_RUNNING, Mark.STOP, Mark.START}
    clauses = " ".join(clause for mark, clause in marked if mark in about)
    if len({"".join(name) for name in _SERVICE_NAME.findall(clauses)}) > 1:
        return None  # several services were stopped or started
    stated = {Mark.WHILE_STOPPED: False, Mark.WHILE_RUNNING: True}
    said = {stated[mark] for mark, _ in marked if mark in stated}
    near = [mark for mark, _ in marked[max(change - 1, 0) : change + 2] if mark in stated]
    if said:
        return said.pop() if len(said) == 1 and near else None
    if not ordered:
        return None
    # Only a stopped service can be started, and only a running one stopped.
    leaves = {Mark.STOP: False, Mark.FAILS: False, Mark.START: True, Mark.RESTART: True}
    needs = {Mark.STOP: True, Mark.RESTART: True, Mark.START: False, Mark.OUTSIDE: False}
    before = [leaves[mark] for mark, _ in marked[:change] if mark in leaves][-1:]
    after = [needs[mark] for mark, _ in marked[change:end] if mark in needs][:1]
    if not before and after == [False]:
        # "Started it again" may be a restart, and a start after a move says nothing.
        unclear = r"\b(?:stop|offline|down|running|online again|(?:it|service|role) again|back o)"
        if any(mark is Mark.MOVE or re.search(unclear, words) for mark, words in marked[:end]):
            return None
    found = {*before, *after}
    return found.pop() if len(found) == 1 else None
