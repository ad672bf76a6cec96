"""Find the refused call or the full quorum that can explain a violation.

Neither may change data, so the model keeps no trace of them. Each stays a possible cause until a
line shows that the stored copy is right. A restore of the database brings back those that came
since a backup, because they may have damaged it.
"""

from collections.abc import Iterable
from typing import Final

from clusckpt.oracle.blame.database_changes import Suspect, restored_slots
from clusckpt.oracle.blame.seen_trees import CheckpointHistory, SeenTrees, stored_slots
from clusckpt.oracle.blame.slots import matches
from clusckpt.oracle.common.calls import call_failed, resource_of
from clusckpt.oracle.verdict import Mismatch, PossibleCause, Violation
from clusckpt_model.names import Folded
from clusckpt_model.rules import Part
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import TraceLine

REFUSED_WITH: Final = "refused with"
"""In a line's `extra`: the failing status of a call, if a conformance run does not judge it."""

_REFUSED: Final = PossibleCause(
    "the refused {refused call} at {refusal} still changed or removed data", ()
)
_FULL: Final = PossibleCause(
    "the quorum was full from {full quorum}, and a write to it damaged data or was not retried", ()
)

_Suspects = dict[PossibleCause, Suspect]
"""The latest suspect of each kind."""


class FailedCalls:
    """The failures so far, beside the `trees`. Call `apply` and then `accept` for each line."""

    def __init__(self, trees: SeenTrees) -> None:
        """Start with none."""
        self._trees = trees
        self._full: _Suspects = {}
        self._own: _Suspects = {}
        self._since_backup: _Suspects = {}
        self._by_copy: dict[CheckpointHistory, _Suspects] = {}
        self._by_entry: dict[Folded, Suspect] = {}

    def apply(self, line: TraceLine) -> None:
        """Note the event of a line."""
        event = line.event
        self._own = {}
        if isinstance(event, events.QuorumChange):
            is_full = event.quorum == "full"
            self._full = {_FULL: Suspect(_FULL, {"full quorum": line})} if is_full else {}
            self._doubt(self._full, self._trees.histories)
        elif _is_refused(line):
            self._own = {
                _REFUSED: Suspect(_REFUSED, {"refused call": type(event).__name__, "refusal": line})
            }
        elif isinstance(event, events.BackupClusterDatabase):
            self._since_backup = dict(self._full)
        elif isinstance(event, events.RestoreClusterDatabase):
            self._doubt(self._since_backup, self._trees.histories)

    def accept(self, line: TraceLine) -> None:
        """Keep the refusal of a correct line, and clear the copies that it shows to be right."""
        name = resource_of(line.event)
        if self._own:
            histories = self._trees.histories
            self._doubt(self._own, [h for h in histories if not name or h.resource == name])
            self._since_backup |= self._own | self._full
            if line.event.traits.can_change("lists", "resources"):
                self._by_entry[name] = self._own[_REFUSED]
        if (seen := line.observed) is None:
            return
        for history in self._by_copy:
            if not history.versions:  # The checkpoint is added later.
                continue
            shown = stored_slots(seen, history) or restored_slots(history, line, seen)
            if shown and matches(history.versions[-1].tree, shown):
                self._by_copy[history] = dict(self._full)

    def _doubt(self, suspects: _Suspects, histories: Iterable[CheckpointHistory]) -> None:
        if suspects:
            for history in histories:
                self._by_copy.setdefault(history, {}).update(suspects)

    def behind_data(
        self, wrong: Mismatch, covering: list[CheckpointHistory], *, is_copy_right: bool
    ) -> list[Suspect]:
        """Return the failures that can explain wrong data, given the checkpoints that cover it."""
        suspects: _Suspects = {}
        for history in covering:
            is_from_copy = wrong.part is Part.COPY or history.restored_on == wrong.subject
            if is_from_copy and not is_copy_right:
                suspects |= self._by_copy.get(history, {})
        if not covering:  # A refused call may have added a checkpoint.
            suspects = {suspect.cause: suspect for suspect in self._by_entry.values()}
        return sorted((suspects | self._own).values(), key=lambda suspect: suspect.cause is _FULL)

    def behind_result(self, line: TraceLine, violation: Violation) -> list[Suspect]:
        """Return the failures that can explain a wrong list or backup, or a failed call."""
        if wrong := violation.mismatch:
            return [*self._own.values()] if wrong.part in {Part.LIST, Part.BACKUP} else []
        if not (violation.is_about_status and call_failed(line)):
            return []
        if isinstance(line.event, events.RestoreClusterDatabase):
            return [*self._since_backup.values()]
        suspect = self._by_entry.get(resource_of(line.event))
        return [suspect] if suspect else []


def _is_refused(line: TraceLine) -> bool:
    if line.event.traits.origin not in {"request", "tool"}:
        return False
    return call_failed(line) or (isinstance(line.extra, dict) and REFUSED_WITH in line.extra)
