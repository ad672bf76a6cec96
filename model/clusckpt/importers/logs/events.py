"""Entries of the event log about checkpoints, known by message or by number and source.

Texts are localised, so resource and key are taken from the insertion strings (`%1`, `%2` in the
published texts), and from the text only where it is the published English one. Old systems log
event 1080 when a save fails, with its status in the data (KB897666: `fa 03 00 00`, 1018); newer
ones when the cluster database cannot be written. Source: system-events reference; KB310327.
"""

import re
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from clusckpt.core.rules.capture import SAVE_FAILED
from clusckpt.core.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt.files.key_checks import spelling_fault
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.collector import Seen
from clusckpt.importers.logs.decoding import NO_LETTER
from clusckpt.importers.logs.messages import Message, bare, is_cut, messages_in, opens_message
from clusckpt.importers.pasted_text import plain

ABOUT_CHECKPOINTS: Final = {REGISTRY_RESTORE_FAILED, CRYPTO_RESTORE_FAILED, SAVE_FAILED}
"""The numbers of the events that are read; others are not about checkpoints."""

SOURCES: Final = {"clussvc", "failoverclustering", "microsoft-windows-failoverclustering"}
"""The cluster service as event logs name it, in lower case; names of sources are not localised."""

ROOT_DELETED: Final = 1018
"""ERROR_KEY_DELETED: the key that should be saved is marked for deletion."""

_NAMES: Final = 2
"""A resource, and its key or container."""

_PRINT_WHOLE = "print it with Format-List | Out-String -Width 4096"
_SAY_MORE = "export the event log as XML, which stores names separately from the message"


@dataclass(frozen=True, slots=True)
class LoggedEntry:
    """An entry of the event log as an export has it; `strings` are `%1`, `%2` and so on."""

    line: int
    id: int
    source: str = ""
    at: datetime | None = None
    computer: str = ""
    strings: tuple[str, ...] = ()
    text: str = ""
    data: bytes = b""


def take_entry(seen: Seen, entry: LoggedEntry) -> bool:
    r"""Add what an entry says of a checkpoint, and return whether it is one of these events.

    >>> seen = Seen()
    >>> take_entry(seen, LoggedEntry(1, 1024, "ClusSvc", strings=("SQL", "Software\\Acme")))
    True
    >>> [(one.kind.value, one.resource) for one in seen.facts().sightings]
    [('not restored', 'SQL')]
    """
    if message := next(messages_in(plain(entry.text)), None):
        take_message(seen, entry, message)
    elif entry.id not in ABOUT_CHECKPOINTS:
        return False
    elif entry.source.lower() in SOURCES or opens_message(entry.id, entry.text):
        take_message(seen, entry, Message(entry.id, range(0)))
    elif not entry.source:
        seen.refuse(entry.line, entry.text, f"event {entry.id} has no source")
    else:
        return False
    return True


def take_message(seen: Seen, entry: LoggedEntry, message: Message) -> None:
    """Add the event that has this message, whatever number and source its entry shows."""
    entry = replace(entry, id=message.event)
    if entry.id == SAVE_FAILED:
        _take_save(seen, entry)
    else:
        _take_restore(seen, entry, message)


def _take_save(seen: Seen, entry: LoggedEntry) -> None:
    status = int.from_bytes(entry.data[:4], "little") if entry.data else None
    if status is None and entry.strings and re.fullmatch("[0-9]{1,9}", entry.strings[0]):
        status = int(entry.strings[0])
    kind = SightingKind.NOT_SAVED if status == ROOT_DELETED else SightingKind.NOT_WRITTEN
    seen.see(_sighting(kind, entry, status=status))


def _take_restore(seen: Seen, entry: LoggedEntry, message: Message) -> None:
    resource, about = message.resource, message.about
    if len(entry.strings) >= _NAMES:
        resource, about = map(bare, entry.strings[:_NAMES])
    is_key = entry.id == REGISTRY_RESTORE_FAILED
    text = entry.text or " ".join(entry.strings)
    if NO_LETTER in resource + about or (is_key and about and spelling_fault(about)):
        resource = about = ""
    elif not about and (resource or is_cut(entry.text)):
        seen.refuse(
            entry.line, text, f"event {entry.id} is truncated; {_PRINT_WHOLE}", decides=False
        )
        seen.see(_sighting(SightingKind.NOT_RESTORED, entry, resource))
        return
    if not resource:
        reason = f"the resource name in event {entry.id} is missing or ambiguous; {_SAY_MORE}"
        seen.refuse(entry.line, text, reason)
    seen.see(_sighting(SightingKind.NOT_RESTORED, entry, resource, about if resource else ""))


def _sighting(
    kind: SightingKind,
    entry: LoggedEntry,
    resource: str = "",
    about: str = "",
    status: int | None = None,
) -> Sighting:
    """The sighting; an event log names the node with its domain."""
    node = entry.computer.partition(".")[0]
    return Sighting(
        kind,
        entry.line,
        entry.at,
        node=node,
        resource=resource,
        about=about,
        status=status,
        event=entry.id,
    )
