"""Decide which versions a stored copy may be, and what should have stored a newer one.

For example, after `online, a = 2, b = 3, offline`, the copy may only be the last version, because a
stop saves. If it lacks b alone, the capture of a has worked and that of b was not yet due, so the
save is at fault. If it lacks both, a capture may be missing too.
"""

from collections.abc import Collection, Sequence
from itertools import takewhile

from clusckpt.oracle.blame import wording
from clusckpt.oracle.blame.seen_trees import TreeVersion
from clusckpt.oracle.blame.slots import Slots, node_slots
from clusckpt.oracle.common.steps import source_of
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace
from clusckpt.oracle.verdict import PossibleCause, Violation
from clusckpt_model.logs.times import capture_seconds
from clusckpt_model.names import Folded
from clusckpt_model.rules import Part
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.register import RuleID

Fields = dict[str, str | TraceLine]
"""The names and lines that fill the templates of a report."""


def end_of(versions: Sequence[TreeVersion]) -> TreeVersion | None:
    """Return the stop or the failure that ends the lifetime with which some versions begin."""
    lifetime = takewhile(lambda version: version.kind not in {"start", "backup"}, versions)
    ends = [version for version in lifetime if version.kind in {"stop", "failure"}]
    return ends[-1] if ends else None


def describe_loss(later: Sequence[TreeVersion]) -> str:
    """Return the end of a sentence about the version before some others."""
    starts_and_stops = [n for n, version in enumerate(later) if version.kind in {"stop", "start"}]
    if starts_and_stops and later[starts_and_stops[-1]].kind == "stop":
        later = later[: starts_and_stops[-1]]  # A write during the last stop need not be saved.
    count = sum(version.kind == "write" for version in later)
    if count == 0:
        return ""
    return ", so one write was lost" if count == 1 else f", so {count} writes were lost"


class OutdatedCopies:
    """The captures and saves that were due before one violation."""

    def __init__(
        self, trace: PreparedTrace, violation: Violation, nodes: Collection[Folded]
    ) -> None:
        """`nodes` are those of the cluster."""
        self._rules = trace.rules
        self._delay = capture_seconds(trace.header)
        self._violation = violation
        self._nodes = nodes

    def allowed_versions(self, past: list[TreeVersion], line: TraceLine) -> list[TreeVersion]:
        """Return the versions that the stored copy may be at a line: no later one had to be."""
        is_saved = self._rules.reading.saves_at_offline and past[-1].kind != "failure"
        signs_of_life = [version for version in past if version.kind not in {"failure", "wait"}]
        last_alive = signs_of_life[-1] if signs_of_life else past[-1]
        stored_kinds = {"add", "start", "stop"} if is_saved else {"add", "start"}
        if line.at is None:  # A timed run has waits that its verdict may not need.
            stored_kinds.add("wait")
        for index in reversed(range(len(past))):
            if past[index].kind in stored_kinds or self._was_due(past[index], last_alive):
                return past[index:]
        return past

    def why_not_stored(
        self, versions: Sequence[TreeVersion], later: Sequence[TreeVersion], wrong: Slots
    ) -> tuple[PossibleCause, Fields]:
        """Return the fault that would lose `later`, which are the last of the `versions`."""
        for version in later:
            if version.line and self._shows(version, wrong):
                return wording.REPLACED, {"shown": version.line}
        if later[0].kind == "add":
            return wording.KEPT_AT_ADD, {}
        if later[0].kind == "failure":
            return wording.SAVED_AFTER_FAILURE, {}
        end = end_of(later)
        if not (end and end.line and end.kind == "stop"):
            return wording.NOT_CAPTURED, {}
        mismatch = self._violation.mismatch
        if mismatch and mismatch.part is Part.CONTAINER:  # Only a stop saves one.
            fault = wording.KEY_PAIR_NOT_SAVED
        elif self._is_capture_suspected(versions, later, end):
            fault = wording.NOT_CAPTURED_OR_SAVED
        else:
            fault = wording.NOT_SAVED
        return fault, {"stop": end.line}

    def _is_capture_suspected(
        self, versions: Sequence[TreeVersion], later: Sequence[TreeVersion], stop: TreeVersion
    ) -> bool:
        """Return whether more than the save at a stop may have failed."""
        if not (self._rules.delays_captures and self._rules.reading.saves_at_offline):
            return True
        lifetime = takewhile(lambda version: version is not stop, later)
        if self._was_due(later[0], stop) or any(version.kind == "wait" for version in lifetime):
            return True
        # Only an earlier write that has arrived clears a suspected capture.
        has_captured = versions[-len(later) - 1].kind == "write"
        return RuleID.CAPTURE_ONLINE in self._violation.suspects and not has_captured

    def _was_due(self, write: TreeVersion, end: TreeVersion) -> bool:
        """Return whether the times show that the capture of a write was due at a later version."""
        if write.line is None or end.line is None:
            return False
        began = source_of(write.line).at
        ended = source_of(end.line).at
        return began is not None and ended is not None and ended - began > self._delay

    def _shows(self, version: TreeVersion, wrong: Slots) -> bool:
        """Return whether a version is an observation of every place that is wrong now."""
        if version.kind != "observation" or version.line is None or not version.line.observed:
            return False
        seen = version.line.observed
        return any(wrong.keys() <= node_slots(seen, node).keys() for node in self._nodes)
