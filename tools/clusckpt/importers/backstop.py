"""Report text that mentions a checkpoint and that no reader understood.

Such text blocks a clean verdict if it could change the list of checkpoints, that is, if it names a
registry key or an action that adds or removes. Other mentions are only reported. Both decisions are
made here; readers pass in the text that they did not use.
"""

import re
from collections.abc import Container
from dataclasses import dataclass, field, replace
from itertools import takewhile
from typing import Final

from clusckpt.importers.facts import NO_KINDS, Facts, Unread
from clusckpt.messages.text import cut

MAX_REPORTED: Final = 10
"""The number of blocking lines, and of other lines, that are reported individually per file."""
_MAX_TEXT: Final = 1_000
_MAX_CAPTION_WORDS: Final = 6

_MENTION = re.compile(
    r"check[ -]?point|ckpt(?<!clusckpt)|regsync|cryptosync|/(?:add|remove)(?:crypto)?check"
    r"|pr[ü\ufffd]f ?punkt|points? de contr[ô\ufffd]le|puntos? de control"
    r"|\.(?:registry|crypto)keys\b"
)
"""In lower case, which is faster to search in a large log than a case-insensitive pattern."""
_KEY = re.compile(r"\b(?:software|system|hklm:?|hkey_local_machine)\\|cryptographic provider")
_CHANGE = re.compile(
    r"(?<![a-z])(?:add(?!ress|ition)|remov|delet|creat|regist(?:er|ered|ering)\b|set-|new-)"
    r"|checkpointed|regsync|cryptosync"
)
_OTHER_MEANING = re.compile(r"\[(?:dm|lm)\]|chk\w+\.tmp|quolog|\bvm|virtual machine|hyper-v")
"""Snapshots of the cluster database and of virtual machines are also called checkpoints."""
_CODE = re.compile(r"[$(|/]|\w-\w|[a-z]Checkpoint")
_PROBLEM = re.compile(r"fail|error|\bnot\b|n't|unable|missing|lost|corrupt")

_COULD_CHANGE: Final = (
    "unrecognized line that mentions a checkpoint and may change the checkpoint list"
)
_MENTIONS: Final = "unrecognized line that mentions a checkpoint"


def mentions_checkpoint(text: str) -> bool:
    """Return whether text mentions a checkpoint.

    >>> mentions_checkpoint("Add-ClusterCheckpoint"), mentions_checkpoint("clusckpt review")
    (True, False)
    """
    return _MENTION.search(text.lower()) is not None


def excerpt(line: str) -> str:
    """Return a line for a report. One that mentions a checkpoint is cut only if it is very long."""
    return cut(line, _MAX_TEXT) if mentions_checkpoint(line) else cut(line)


def names_checkpoint_subject(text: str) -> bool:
    r"""Return whether text names a registry key or a cryptographic provider.

    >>> names_checkpoint_subject(r"SQL  Software\A"), names_checkpoint_subject("Network 1  Up")
    (True, False)
    """
    return _KEY.search(text.lower()) is not None


def could_change_list(text: str) -> bool:
    """Return whether text that mentions a checkpoint could be about one that is not listed.

    >>> could_change_list("We added a checkpoint"), could_change_list("VM checkpoint created")
    (True, False)
    """
    lower = text.lower()
    return bool(_KEY.search(lower) or (_CHANGE.search(lower) and not _OTHER_MEANING.search(lower)))


def is_title(line: str) -> bool:
    """Return whether a line above a table can be no more than its title.

    >>> is_title("Checkpoints of CLU1"), is_title("The checkpoint could not be restored")
    (True, False)
    """
    return not could_change_list(line) and not _PROBLEM.search(line.lower())


@dataclass(slots=True)
class Backstop:
    """Collects the mentions in text that readers did not use, in bounded memory."""

    _reported: dict[bool, list[Unread]] = field(default_factory=lambda: {True: [], False: []})
    _omitted: dict[bool, int] = field(default_factory=lambda: {True: 0, False: 0})

    def check(self, line: int | None, text: str) -> None:
        """Record unrecognized text if it mentions a checkpoint."""
        if not mentions_checkpoint(text):
            return
        blocks = could_change_list(text)
        if len(self._reported[blocks]) < MAX_REPORTED:
            reason = _COULD_CHANGE if blocks else _MENTIONS
            self._reported[blocks].append(Unread(line, text.strip()[:_MAX_TEXT], reason, blocks))
        else:
            self._omitted[blocks] += 1

    def add_reports(self, facts: Facts) -> Facts:
        """Return the facts plus the mentions. After a blocking one, no list counts as complete."""
        unread = [*facts.unread]
        for blocks, reported in self._reported.items():
            unread += reported
            if omitted := self._omitted[blocks]:
                unread[-1] = with_repeat_count(unread[-1], omitted)
        facts = replace(facts, unread=tuple(unread))
        return without_complete_lists(facts) if self._reported[True] else facts


def with_overlooked_lines(facts: Facts, text: str, understood: Container[int]) -> Facts:
    """Return the facts plus every mention in the text that is neither understood nor reported.

    The comment at the top of a file and the caption of a command only describe what follows, so
    they are ignored unless they name a key.
    """
    backstop = Backstop()
    reported = {unread.line: unread for unread in facts.unread}
    lines = text.split("\n") if mentions_checkpoint(text) else []
    header = sum(1 for _ in takewhile(lambda line: line.startswith("#"), lines))
    for number, line in enumerate(lines, 1):
        if number in understood or not mentions_checkpoint(line):
            continue
        report = reported.get(number)
        if report and ((report.decides and not report.kinds) or not could_change_list(line)):
            continue
        explains = number <= header or _is_caption(lines, number, understood)
        if not explains or names_checkpoint_subject(line):
            backstop.check(number, line)
    return backstop.add_reports(facts)


def with_repeat_count(unread: Unread, more: int) -> Unread:
    """Return the report of a line, extended to cover `more` lines of the same kind."""
    rest = f", and {more} more similar {'line' if more == 1 else 'lines'}" if more else ""
    return replace(unread, reason=f"{unread.reason}{rest}")


def _is_caption(lines: list[str], number: int, understood: Container[int]) -> bool:
    """Return whether a line is a short caption, such as "Adding a checkpoint", above an edit."""
    caption = lines[number - 1]
    below = enumerate(lines[number : number + 2], number + 1)
    command_line, command = next(
        ((command_line, line) for command_line, line in below if line.strip()), (0, "")
    )
    is_short = len(caption.split()) <= _MAX_CAPTION_WORDS and not _PROBLEM.search(caption.lower())
    is_edit = (
        command_line in understood and mentions_checkpoint(command) and could_change_list(command)
    )
    return is_short and is_edit and not _CODE.search(caption)


def without_complete_lists(facts: Facts) -> Facts:
    """Return the facts without the claim that any list of checkpoints is complete."""
    resources = tuple(replace(resource, whole=NO_KINDS) for resource in facts.resources)
    return replace(facts, resources=resources, whole=NO_KINDS)
