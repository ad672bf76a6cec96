"""Compare the restores that failed with the failures that a trace logs."""

from collections.abc import Collection, Iterable, Sequence
from typing import Final

from clusckpt_model.names import fold
from clusckpt_model.rules import LogEntry
from clusckpt_model.steps.restore import CRYPTO_RESTORE_FAILED, REGISTRY_RESTORE_FAILED
from clusckpt_spec.formats.trace import LoggedEvent

RESTORE_FAILED: Final = (REGISTRY_RESTORE_FAILED, CRYPTO_RESTORE_FAILED)


def failed_restores(entries: Iterable[LogEntry]) -> list[LogEntry]:
    """Return the entries that are about a failed restore."""
    return [entry for entry in entries if entry.id in RESTORE_FAILED]


def can_name(event: LoggedEvent, entry: LogEntry) -> bool:
    """Return whether a logged event can be an entry. It need not give the resource or the root."""
    return (
        event.id == entry.id
        and (event.resource is None or fold(event.resource) == entry.resource)
        and (event.about is None or fold(event.about) == fold(entry.about))
    )


def are_logged(failures: Collection[LogEntry], events: Sequence[LoggedEvent]) -> bool:
    """Return whether each failure has an event of its own, by a maximum bipartite matching.

    >>> one, other = LogEntry(1024, fold("R"), "A"), LogEntry(1024, fold("R"), "B")
    >>> are_logged([one], [LoggedEvent(1024)]), are_logged([one, other], [LoggedEvent(1024)])
    (True, False)
    """
    matched: dict[int, LogEntry] = {}

    def match(failure: LogEntry, tried: set[int]) -> bool:
        for index, event in enumerate(events):
            if index not in tried and can_name(event, failure):
                tried.add(index)
                if index not in matched or match(matched[index], tried):
                    matched[index] = failure
                    return True
        return False

    return all(match(failure, set()) for failure in failures)
