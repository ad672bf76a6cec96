"""Compare observed event log entries for failed restores and captures with a candidate state.

An observed log may be filtered, so a missing entry proves nothing. An entry that is present must
have been possible: a successful restore logs no failure.
"""

from collections.abc import Iterator

from clusckpt.core.names import fold
from clusckpt.core.rules import LogEntry, Part
from clusckpt.oracle.blame import Mismatch
from clusckpt.oracle.candidates import Candidate
from clusckpt_spec.formats.trace import LoggedEvent, Observation
from clusckpt_spec.register import RuleID

RULES_BY_EVENT_ID = {
    1024: RuleID.RESTORE_BEFORE_ONLINE,
    1080: RuleID.ROOT_DELETED,
    1121: RuleID.CRYPTO_CONTAINERS,
}
"""The rule for each Windows event ID. Other event IDs are unrelated to checkpoints."""


def log_mismatches(candidate: Candidate, seen: Observation) -> Iterator[Mismatch]:
    """Yield a mismatch for each entry that a candidate cannot have logged since the last line."""
    for event in seen.logged or ():
        if not any(_matches(event, entry) for entry in candidate.logged):
            subject = fold(event.resource or "")
            allowed = ", ".join(sorted(map(_describe_entry, candidate.logged))) or "nothing"
            rule = RULES_BY_EVENT_ID.get(event.id)
            got = f"event {event.id}"
            yield Mismatch(
                Part.LOG, subject, None, "event log", got, f"{allowed} logged", rule=rule
            )


def _matches(event: LoggedEvent, entry: LogEntry) -> bool:
    if event.id != entry.id:
        return False
    if event.resource is not None and fold(event.resource) != entry.resource:
        return False
    return event.about is None or fold(event.about) == fold(entry.about)


def _describe_entry(entry: LogEntry) -> str:
    return f"event {entry.id} about {entry.about}"
