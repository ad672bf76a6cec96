"""Replace the facts that have U+FFFD in a name with reports that they are unreadable.

Such a name has lost a character, so it cannot be compared: two different keys would look equal, and
a key would differ from its own spelling in another file.
"""

import re
from collections.abc import Container, Iterable, Iterator, Sequence
from dataclasses import replace
from typing import Final

from clusckpt.files.syntax.source_text import (
    ENCODING_ADVICE,
    LOST_CHARACTER,
    REPLACEMENT_CHARACTER,
    decode,
)
from clusckpt.importers.backstop import MAX_REPORTED, with_repeat_count
from clusckpt.importers.facts import (
    NO_KINDS,
    Change,
    Facts,
    GroupFacts,
    ResourceFacts,
    ScriptStep,
    Unread,
)
from clusckpt.messages.text import cut

_REASON: Final = f"the line has {LOST_CHARACTER}"
_NOT_A_COMMAND: Final = f"this reads as a string or a comment, but the file has {LOST_CHARACTER}"
_COMMAND: Final = re.compile(
    r"\s*(?:[^#\s].*;\s*)?(?:Add-ClusterCheckpoint|Set-ClusterOwnerNode(?!.*\s-Group))\s",
    re.IGNORECASE,
)
_COMMENT_OR_LOST_QUOTE: Final = re.compile(
    r"<#(?s:.*?)(?:#>|\Z)|(?<!\S)#.*|\w\ufffd++(?=\w)|(?P<quote>\ufffd)"
)
"""A lost character is no quote if it is in a comment, or within a word."""


def with_encoding_as_cause(part: Unread, lines: Sequence[str] = ()) -> Unread:
    """Return an unreadable part, which also names the encoding if its line has lost a character."""
    line = "".join(lines[part.line - 1 : part.line]) if part.line else ""
    code = re.split(r"\s#", line or part.text)[0]
    if REPLACEMENT_CHARACTER not in code + part.reason and LOST_CHARACTER not in part.reason:
        return part
    reason = _REASON if LOST_CHARACTER in part.reason else f"{part.reason}, and {_REASON}"
    next_step = "; otherwise, ".join(filter(None, (ENCODING_ADVICE, part.next_step)))
    return replace(part, reason=reason, next_step=next_step)


def _hidden_commands(text: str, known: Container[int | None]) -> Iterator[Unread]:
    """PowerShell accepts typographic quotes. If one is lost, a command can look like a string."""
    quotes = (match for match in _COMMENT_OR_LOST_QUOTE.finditer(text) if match["quote"])
    first = next(quotes, None)
    if first is None:
        return
    start = text.count("\n", 0, first.start())
    for number, line in enumerate(text.split("\n")[start:], start + 1):
        if number not in known and _COMMAND.match(line):
            yield Unread(number, cut(line.strip()), _NOT_A_COMMAND, next_step=ENCODING_ADVICE)


def without_garbled_names(facts: Facts, raw: bytes = b"") -> Facts:
    """Return the facts that are whole, and report the others. `raw` provides their lines."""
    text = decode(raw)
    lines = text.split("\n") if REPLACEMENT_CHARACTER in text else []
    unread = tuple(with_encoding_as_cause(part, lines) for part in facts.unread)
    if facts.script and lines:
        known = {part.line for part in unread} | {change.line for change in facts.changes}
        unread += tuple(_hidden_commands(text, known))
    names = [*dict.fromkeys(name for name in _names(facts) if REPLACEMENT_CHARACTER in name)]
    if not names:
        return replace(facts, unread=unread)
    reports = [_report(name, text) for name in names[:MAX_REPORTED]]
    reports[-1] = with_repeat_count(reports[-1], len(names) - len(reports))
    return replace(
        facts,
        whole=NO_KINDS,
        cluster=_whole(facts.cluster) or "",
        nodes=_whole(facts.nodes),
        groups=tuple(
            _whole_group(group) for group in facts.groups if _whole(group.name) is not None
        ),
        resources=tuple(_whole_resources(facts.resources)),
        keys=tuple(export for export in facts.keys if _whole(export.key) == export.key),
        sightings=_whole_items(facts.sightings),
        owner_lists=_whole_items(facts.owner_lists),
        steps=tuple(step for step in facts.steps if _whole(_step_names(step))),
        changes=tuple(change for change in facts.changes if _whole(_change_names(change))),
        created=_whole_items(facts.created),
        queried_groups=_whole_items(facts.queried_groups),
        every_group=False,
        every_resource=False,
        owner_table=None,
        unread=(*unread, *reports),
    )


def _report(name: str, text: str) -> Unread:
    """Report a name at its first line. A file may escape backslashes, so one level is sought."""
    level = next(level for level in name.split("\\") if REPLACEMENT_CHARACTER in level)
    position = text.find(level)
    if position < 0:
        position = text.find(REPLACEMENT_CHARACTER)
    line = text.count("\n", 0, position) + 1 if position >= 0 else None
    return Unread(line, cut(name), _REASON, next_step=ENCODING_ADVICE)


def _whole[Item](item: Item) -> Item | None:
    """Return a name, or a structure of names, unless it has lost a character."""
    return None if REPLACEMENT_CHARACTER in repr(item) else item


def _whole_items[Item](items: Iterable[Item]) -> tuple[Item, ...]:
    return tuple(item for item in items if _whole(item) is not None)


def _step_names(step: ScriptStep) -> tuple[str, ...]:
    return step.key, step.target.resource, step.target.group


def _whole_group(group: GroupFacts) -> GroupFacts:
    preferred = _whole(group.preferred_owners)
    return replace(group, owner=_whole(group.owner), preferred_owners=preferred)


def _whole_resources(resources: Iterable[ResourceFacts]) -> Iterator[ResourceFacts]:
    for resource in resources:
        if _whole(resource.name) is None:
            continue
        keys = _whole_items(resource.registry_checkpoints)
        yield replace(
            resource,
            type=_whole(resource.type),
            group=_whole(resource.group),
            possible_owners=_whole(resource.possible_owners),
            dependencies=_whole(resource.dependencies),
            dependency_sets=_whole(resource.dependency_sets),
            registry_checkpoints=keys,
            checkpoint_numbers=resource.checkpoint_numbers
            if keys == resource.registry_checkpoints
            else (),
            crypto_checkpoints=_whole_items(resource.crypto_checkpoints),
            whole=NO_KINDS,
        )


def _change_names(change: Change) -> tuple[str, ...]:
    checkpoint = change.checkpoint if isinstance(change.checkpoint, str) else change.checkpoint.key
    return checkpoint, change.resource, change.group, change.cluster, *change.nodes


def _names(facts: Facts) -> Iterator[str]:
    """Yield the names in a file that a review compares or prints."""
    yield from (facts.cluster, *(facts.nodes or ()))
    for group in facts.groups:
        yield from (group.name, group.owner or "", *(group.preferred_owners or ()))
    for owners in facts.owner_lists:
        yield from (owners.name, *owners.nodes)
    for resource in facts.resources:
        yield from (resource.name, resource.group or "", resource.type or "")
        yield from resource.possible_owners or ()
        yield from resource.dependencies or ()
        yield from (entry.key for entry in resource.registry_checkpoints)
        yield from resource.crypto_checkpoints
    for change in facts.changes:
        yield from _change_names(change)
    for step in facts.steps:
        yield from _step_names(step)
    for export in facts.keys:
        yield from export.key or ()
    for sighting in facts.sightings:
        yield from (sighting.node, sighting.resource, sighting.about)
