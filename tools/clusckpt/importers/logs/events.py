"""Convert checkpoint events to sightings, identifying them by message or by ID and source.

Messages are localized, so the resource and key come from the insertion strings (`%1` and `%2` in
the published messages), or from the message only if it is the published English one. Old systems
log event 1080 when a save fails, with the status in the event data (KB897666: `fa 03 00 00`, 1018).
Newer systems log it when the cluster database cannot be written. Sources: system-events reference;
KB310327.
"""

import re
from dataclasses import asdict, dataclass, replace
from datetime import datetime
from typing import Final

from clusckpt.files.keys.key_checks import spelling_fault
from clusckpt.files.syntax.source_text import REPLACEMENT_CHARACTER
from clusckpt.importers.facts import Sighting, SightingKind
from clusckpt.importers.logs.collector import AmbiguouslyDated, LogCollector
from clusckpt.importers.logs.messages import (
    Message,
    bare_name,
    is_truncated,
    messages_in,
    opens_message,
)
from clusckpt.importers.pasted_text import normalize_text
from clusckpt_model.rules.capture import SAVE_FAILED
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED

CHECKPOINT_EVENTS: Final = {REGISTRY_RESTORE_FAILED, CRYPTO_RESTORE_FAILED, SAVE_FAILED}
"""The IDs of the events that concern checkpoints."""

SOURCES: Final = {"clussvc", "failoverclustering", "microsoft-windows-failoverclustering"}
"""The event source names of the Cluster service, in lower case. They are not localized."""

ROOT_DELETED: Final = 1018
"""ERROR_KEY_DELETED: the key that should be saved is marked for deletion."""

_NAME_COUNT: Final = 2
"""The number of insertion strings needed: the resource, and its key or container."""

_PRINT_IN_FULL = "print it with Format-List | Out-String -Width 4096"
_EXPORT_AS_XML = "export the event log as XML, which stores names separately from the message"


@dataclass(frozen=True, slots=True)
class LoggedEntry:
    """An event log entry from an export. `strings` holds the insertion strings `%1`, `%2`, ..."""

    line: int
    id: int
    source: str = ""
    at: datetime | None = None
    computer: str = ""
    strings: tuple[str, ...] = ()
    text: str = ""
    data: bytes = b""
    date: str = ""
    """The date as it is written, in case `at` is unknown."""


def collect_entry(collector: LogCollector, entry: LoggedEntry) -> bool:
    r"""Record an entry if it is a checkpoint event, and return whether it is one.

    >>> collector = LogCollector()
    >>> collect_entry(collector, LoggedEntry(1, 1024, "ClusSvc", strings=("SQL", "Software\\Acme")))
    True
    >>> [(sighting.kind.value, sighting.resource) for sighting in collector.facts().sightings]
    [('not restored', 'SQL')]
    """
    if message := next(messages_in(normalize_text(entry.text)), None):
        collect_message(collector, entry, message)
    elif entry.id not in CHECKPOINT_EVENTS:
        return False
    elif entry.source.lower() in SOURCES or opens_message(entry.id, entry.text):
        collect_message(collector, entry, Message(entry.id, range(0)))
    elif not entry.source:
        collector.report_unread(entry.line, entry.text, f"event {entry.id} has no source")
    else:
        return False
    return True


def collect_message(collector: LogCollector, entry: LoggedEntry, message: Message) -> None:
    """Record the event that a message identifies, ignoring the ID and source of its entry."""
    entry = replace(entry, id=message.event)
    if entry.id == SAVE_FAILED:
        _collect_save(collector, entry)
    else:
        _collect_restore(collector, entry, message)


def _collect_save(collector: LogCollector, entry: LoggedEntry) -> None:
    status = int.from_bytes(entry.data[:4], "little") if entry.data else None
    if status is None and entry.strings and re.fullmatch("[0-9]{1,9}", entry.strings[0]):
        status = int(entry.strings[0])
    kind = SightingKind.NOT_SAVED if status == ROOT_DELETED else SightingKind.NOT_WRITTEN
    collector.add_sighting(_sighting(kind, entry, status=status))


def _collect_restore(collector: LogCollector, entry: LoggedEntry, message: Message) -> None:
    resource = message.resource
    about = message.about
    if len(entry.strings) >= _NAME_COUNT:
        resource, about = map(bare_name, entry.strings[:_NAME_COUNT])
    is_key = entry.id == REGISTRY_RESTORE_FAILED
    text = entry.text or " ".join(entry.strings)
    if REPLACEMENT_CHARACTER in resource + about or (is_key and about and spelling_fault(about)):
        resource = about = ""
    elif not about and (resource or is_truncated(entry.text)):
        collector.report_unread(
            entry.line, text, f"event {entry.id} is truncated; {_PRINT_IN_FULL}", decides=False
        )
        collector.add_sighting(_sighting(SightingKind.NOT_RESTORED, entry, resource))
        return
    if not resource:
        reason = f"the resource name in event {entry.id} is missing or ambiguous; {_EXPORT_AS_XML}"
        collector.report_unread(entry.line, text, reason)
    collector.add_sighting(
        _sighting(SightingKind.NOT_RESTORED, entry, resource, about if resource else "")
    )


def _sighting(
    kind: SightingKind,
    entry: LoggedEntry,
    resource: str = "",
    about: str = "",
    status: int | None = None,
) -> Sighting:
    """Return the sighting for an entry, with the domain removed from the node name."""
    node = entry.computer.partition(".")[0]
    sighting = Sighting(
        kind,
        entry.line,
        entry.at,
        node=node,
        resource=resource,
        about=about,
        status=status,
        event=entry.id,
    )
    if entry.date and entry.at is None:
        return AmbiguouslyDated(**asdict(sighting), date=entry.date)
    return sighting
