"""Sentences: what was called and seen, what the rules allow instead, and the lines that show it."""

from collections.abc import Callable, Iterator
from typing import Any, Final

import msgspec

from clusckpt.core.registry import describe_value
from clusckpt.files.trace_line import status_number
from clusckpt.importers.logs.findings import KEEP_THE_KEY
from clusckpt.oracle import WINDOWS_READINGS, Judgement, JudgementKind, Report, Violation
from clusckpt.oracle.observation_text import observed
from clusckpt.oracle.rule_coverage import Grounds
from clusckpt.oracle.verdict import Slice, status_name
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import rule

_TOLD: Final[dict[type[AnyEvent], Callable[[Any], str]]] = {
    events.RegCreateKeyEx: lambda one: f"On {one.node} a process creates {one.key}",
    events.RegSetValueEx: lambda one: (
        f"On {one.node} a process writes {one.key}\\{one.name} = {describe_value(one.value)}"
    ),
    events.RegDeleteValue: lambda one: f"On {one.node} a process deletes {one.key}\\{one.name}",
    events.RegDeleteTree: lambda one: f"On {one.node} a process deletes {one.key} and its subkeys",
    events.CryptGenKey: lambda one: f"On {one.node} container {one.container} gets keys {one.keys}",
    events.RegOpenKeyEx: lambda one: f"On {one.node} a process opens {one.key} and keeps it open",
    events.RegCloseKey: lambda one: f"On {one.node} every handle to {one.key} is closed",
    events.RegSetKeySecurity: lambda one: (
        f"On {one.node} the cluster service {_may(one.writable)} write {one.key} from now on"
    ),
    events.CryptSetProvParam: lambda one: (
        f"On {one.node} the cluster service {_may(one.writable)} write container {one.container}"
    ),
    events.ClusterResourceControl: lambda one: (
        f"{one.resource} receives {one.code}{_input(one.input)}"
    ),
    events.CreateClusterResource: lambda one: f"Resource {one.resource} is created in {one.group}",
    events.OnlineClusterResource: lambda one: f"{one.resource} is asked to come online",
    events.OfflineClusterResource: lambda one: f"{one.resource} is asked to go offline",
    events.FailClusterResource: lambda one: f"{one.resource} fails",
    events.DeleteClusterResource: lambda one: f"Deletion of {one.resource} is requested",
    events.MoveClusterGroup: lambda one: (
        f"Group {one.group} is moved to {one.node or 'the best possible node'}"
    ),
    events.BackupClusterDatabase: lambda one: f"The cluster database is backed up to {one.path}",
    events.RestoreClusterDatabase: lambda one: (
        f"The cluster database is restored from {one.path} on {one.node}"
    ),
    events.NodeCrash: lambda one: f"{one.node} crashes",
    events.NodeJoin: lambda one: f"{one.node} rejoins the cluster",
    events.QuorumChange: lambda one: f"The quorum resource is {one.quorum}",
    events.LoseStoredCopy: lambda one: (
        f"The stored copy of {one.checkpoint} of {one.resource} is lost"
    ),
    events.RecreateCheckpoints: lambda one: (
        f"The recovery tool recreates every stored copy of {one.resource}"
    ),
    events.CaptureDelayPasses: lambda _: "The capture delay passes, so every change is captured",
}


def told(event: AnyEvent) -> str:
    r"""A call in a sentence, with the name of the call.

    >>> told(events.RegSetValueEx("N1", "Software\\App", "v", 2))
    'On N1 a process writes Software\\App\\v = 2 (RegSetValueEx)'
    """
    name = type(event).__name__
    sentence = _TOLD.get(type(event))
    if sentence is None:
        fields = msgspec.structs.asdict(event).values()
        return f"The cluster service performs {name} {' '.join(map(str, fields))}"
    return f"{sentence(event)} ({name})"


def _may(writable: bool) -> str:  # noqa: FBT001 - the field as the event has it
    return "may" if writable else "may not"


def _input(text: str | None) -> str:
    return "" if text is None else f" with {text!r}"


def answer(line: TraceLine) -> str:
    """What the call of a line returned; empty if that is not known.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> answer(TraceLine(2, NodeCrash("N1"), 0))
    'ERROR_SUCCESS (0)'
    """
    return "" if line.returned is None else status_name(status_number(line.returned))


def describe_slice(minimized: Slice) -> Iterator[tuple[int, str]]:
    """Describe each line of a slice, with its number in the original trace."""
    for line, number in zip(minimized.trace.lines, minimized.lines, strict=True):
        yield number, _sentence(line)


def _sentence(line: TraceLine) -> str:
    came = f" → {answer(line)}" if line.returned is not None else ""
    seen = f"; observed: {', '.join(observed(line))}" if line.observed is not None else ""
    return f"{told(line.event)}{came}{seen}"


def reasons(violation: Violation) -> tuple[str, ...]:
    r"""What came, what was allowed instead, and the rule that says so with its source.

    >>> from clusckpt_spec.register import RuleID
    >>> broken = Violation(3, "NodeCrash", "a copy", ("no copy",), RuleID.CAPTURE_ONLINE)
    >>> print("\n".join(reasons(broken)[:2]))
       got      a copy
       allowed  no copy
    """
    broken = rule(violation.rule)
    allowed = [
        f"   {'allowed' if at == 0 else 'or     '}  {text}"
        for at, text in enumerate(violation.allowed)
    ]
    return (
        f"   got      {violation.got}",
        *allowed,
        f"   because  {broken.id} {broken.title}: “{broken.sentence}”",
        f"            {broken.source}",
        *([f"   or else  {violation.or_else}"] if violation.or_else else []),
    )


def allowing(judgement: Judgement) -> str:
    """The deciding readings that allow a trace, and those of which that is not known.

    >>> from clusckpt.oracle import Report, VerdictKind
    >>> kinds = {"a": VerdictKind.CONFORMS, "b": VerdictKind.UNDECIDED, "c": VerdictKind.VIOLATES}
    >>> reports = {name: Report(name, kind, 1) for name, kind in kinds.items()}
    >>> allowing(Judgement(reports, ("a", "b", "c")))
    'a, perhaps b'
    """
    allowed = [name for name in judgement.deciding if name in judgement.consistent]
    perhaps = [f"perhaps {name}" for name in judgement.deciding if name in judgement.undecided]
    return ", ".join((*allowed, *perhaps))


def also_allowing(judgement: Judgement) -> str:
    """What other readings about Windows make of a trace that the one which decides refuses.

    >>> from clusckpt.oracle import Report, VerdictKind
    >>> kinds = {"ms-cmrp": VerdictKind.CONFORMS, "windows-observed": VerdictKind.VIOLATES}
    >>> reports = {name: Report(name, kind, 1) for name, kind in kinds.items()}
    >>> also_allowing(Judgement(reports, ("windows-observed",)))
    'ms-cmrp would allow it, but observed Windows behaviour differs'
    """
    names = {one.name for one in WINDOWS_READINGS} - set(judgement.deciding)
    allowing = [name for name in judgement.consistent if name in names]
    if not allowing or judgement.kind is not JudgementKind.VIOLATES:
        return ""
    return f"{', '.join(allowing)} would allow it, but observed Windows behaviour differs"


MOST_UNREAD: Final = 3
"""No more places are named that nobody looked at."""


def resting_on(found: Grounds | None) -> Iterator[tuple[str, str]]:
    r"""What a verdict rests on, and what nobody looked at, each under a heading.

    >>> from clusckpt.oracle.rule_coverage import Unread
    >>> for heading, told in resting_on(Grounds((), (Unread(4, "Software", "N2"),), 3)):
    ...     print(f"{heading}: {told}")
    rules tested: none; no line has a return value or observation that a rule constrains
    not observed: Software on N2, which the cluster service wrote at line 4
    """
    if found is None:
        return
    if not found.tested_nothing:
        part = "" if found.is_whole else f" (the first {found.lines} lines)"
        yield "rules tested", f"{', '.join(found.rules) or 'none'}{part}"
    else:
        told = "none; no line has a return value or observation that a rule constrains"
        yield "rules tested", told
    places = [
        f"{one.root} on {one.node}, which the cluster service wrote at line {one.line}"
        for one in found.unread[:MOST_UNREAD]
    ]
    more = len(found.unread) - MOST_UNREAD
    if places:
        yield "not observed", "; ".join([*places, *([f"and {more} more"] if more > 0 else [])])


def assumptions(report: Report) -> Iterator[str]:
    """What a report assumes to have happened although the trace does not have it."""
    for assumed in report.assumed:
        place = "before" if assumed.before else "after"
        events = "; ".join(map(told, assumed.events))
        yield f"assumed unlogged event, just {place} line {assumed.line}: {events}"


MADE_ANEW: Final = (
    "A checkpointed key was deleted and recreated while its resource was online. Windows does not "
    "watch the new key, so changes to it are lost when the resource next comes online (A45). "
    f"{KEEP_THE_KEY}"
)


def explaining(found: Slice) -> Iterator[str]:
    """The lines that explain a violation, under a heading that says whether they are the fewest."""
    yield f"{'minimal set of lines' if found.is_shortest else 'lines'} showing the violation:"
    yield from (f"line {number}: {sentence}" for number, sentence in describe_slice(found))
