"""List the restores and captures of one checkpoint, each with the interval in which it can happen.

Each stay of the resource begins with a restore and ends with a capture. Other captures matter only
where a line reads the stored copy or backs it up, so there is one before each such line.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from enum import Enum, auto
from math import inf

from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.common.calls import resource_of
from clusckpt.oracle.common.steps import Step, precedes
from clusckpt.oracle.ordering.accesses import Access, RootAccesses, RootCheckpoint, listed_root
from clusckpt.oracle.ordering.linearizability import Time, Values
from clusckpt.oracle.ordering.stays import Interval, Semantics, Stay
from clusckpt.oracle.ordering.timeline import ALWAYS, NEVER, Timeline
from clusckpt_model.names import Folded, fold, lies_under, overlap
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events


class Kind(Enum):
    """What a `Transfer` does with a stored copy."""

    RESTORE = auto()
    CAPTURE = auto()
    SAVE = auto()
    """A capture that belongs to a step, such as a request to stop."""
    READ = auto()
    BACK_UP = auto()
    LOAD_BACKUP = auto()


@dataclass(eq=False, slots=True)
class Transfer:
    """One use of a stored copy.

    Attributes:
        begin, end: its interval, on the clock of `node`.
        after, before: it happens between these steps, or as a part of the one step.
        cause: the step of which it is a part if no request takes time.
        needs: the values that it must find, which the step `reader` shows.
        number: its position among the transfers of the root.
    """

    kind: Kind
    checkpoint: RootCheckpoint
    node: Folded
    begin: Time
    end: Time
    after: Step | None = None
    before: Step | None = None
    cause: Step | None = None
    needs: Values = field(default_factory=dict)
    reader: Step | None = None
    backup: str = ""
    number: int = 0


class Transfers:
    """The `transfers` of one checkpoint, in order, and the intervals in which they are a guess."""

    def __init__(
        self,
        timeline: Timeline,
        checkpoint: RootCheckpoint,
        semantics: Semantics,
        others: Sequence[Stay],
    ) -> None:
        """`others` are the stays in which another checkpoint restores some of the same keys."""
        self.transfers: list[Transfer] = []
        self.doubts: list[Interval] = []
        self._timeline, self._checkpoint, self._semantics = timeline, checkpoint, semantics
        self._root: RootAccesses = timeline.root
        self._node = self._root.state.owner_of(checkpoint.resource)
        self._holders = self._root.holders(checkpoint.path)
        self._is_listed = checkpoint.is_in_header
        self._has_copy = self._may_have_copy = self._is_listed and self._node in self._holders
        self._backups: dict[str, tuple[bool, bool, bool]] = {}
        self._waits: list[Step] = []
        self._foreign: dict[Folded, list[tuple[Time, Time]]] = defaultdict(list)
        for stay in sorted(others, key=lambda stay: stay.start.begin):
            self._foreign[stay.node].append(timeline.between(stay.start, stay.restored, stay.node))

    def read(self, stays: Sequence[Stay], steps: Sequence[Step]) -> None:
        """Fill `transfers` and `doubts` from the stays, and the steps other than plain writes."""
        self._waits = [s for s in steps if isinstance(s.event, events.CaptureDelayPasses)]
        loaded = {_backup(s) for s in steps if isinstance(s.event, events.RestoreClusterDatabase)}
        uses = [
            step
            for step in reversed(steps)
            if step.rank in self._checkpoint.reads or self._changes(step) or _backup(step) in loaded
        ]
        for stay, following in zip([None, *stays], [*stays, None], strict=True):
            own = []
            while uses and not (following and _is_after_restore(uses[-1], following)):
                own.append(uses.pop())
            if stay:
                self._restore(stay)
            during = [step for step in own if stay and not _is_after_end(step, stay)]
            for step in during:
                self._use(step, stay)
            if stay and stay.end and self._is_listed:
                self._save(stay, stay.end)
            for step in own[len(during) :]:
                self._use(step, None)
            for step, later in zip(
                own, [*own[1:], following.start if following else None], strict=False
            ):
                if later and later is not step and not precedes(step, later):
                    self._doubt_order(step, following if step is own[-1] else None)

    def _doubt_order(self, step: Step, starting: Stay | None) -> None:
        """Mark a step as doubtful, because it overlaps the next use of the copy, or a start."""
        if starting and isinstance(step.event, events.RestoreClusterDatabase):
            # It stops every resource, so a start that is seen complete later was restored later.
            last = starting.restored
            if last and (precedes(step, last) or (last.closes and last.number == step.number)):
                return
        elif starting and not self._changes(step) and starting.restored:
            window = self._timeline.between(starting.start, step, starting.node)
            if not (self._writes(starting.node, *window) or self._foreign):
                return  # No capture can have changed the copy yet.
        self.doubts.append((step.begin, inf if self._changes(step) else step.end))

    def _changes(self, step: Step) -> bool:
        """Return whether a step replaces or removes the stored copy by itself."""
        event, checkpoint = step.event, self._checkpoint
        if not has_succeeded(step) or resource_of(event) not in {"", checkpoint.resource}:
            return False
        if isinstance(event, events.ClusterResourceControl):
            is_named = fold(event.input or "") == fold(checkpoint.given)
            path = listed_root(event, self._root.platform)
            return path is not None and (is_named or path == checkpoint.path)
        if isinstance(event, events.LoseStoredCopy):
            return fold(event.checkpoint) == fold(checkpoint.given)
        return isinstance(event, events.RecreateCheckpoints | events.RestoreClusterDatabase)

    def _add(self, kind: Kind, after: Step | None, before: Step | None) -> Transfer:
        window = self._timeline.between(after, before, self._node)
        self.transfers.append(Transfer(kind, self._checkpoint, self._node, *window, after, before))
        return self.transfers[-1]

    def _writes(self, node: Folded, begin: Time, end: Time) -> list[Access]:
        path = self._checkpoint.path
        found = self._timeline.overlapping(node, begin, end)
        return [a for a in found if a.writes is not None and overlap(path, a.writes)]

    def _restore(self, stay: Stay) -> None:
        self._node, rules = stay.node, self._semantics.rules
        if not self._is_listed:
            return
        if not self._has_copy:
            # Without a stored copy there is no restore, which only an empty node does not notice.
            end = self._timeline.between(None, stay.restored, stay.node)[1]
            if rules.reading.missing_copy_is_fatal:
                self.doubts.append((stay.first.begin, inf))
            if stay.node in self._holders or self._foreign or self._writes(stay.node, ALWAYS, end):
                self.doubts.append(stay.interval)
        self._holders.add(stay.node)
        if self._may_have_copy:
            cause = stay.start if stay.start.node else stay.first
            self._add(Kind.RESTORE, stay.start, stay.restored).cause = cause
        if stay.restored and stay.restored.event.traits.is_write:
            self.doubts.append((stay.restored.begin, stay.restored.end))

    def _save(self, stay: Stay, end: Step) -> None:
        rules, timeline = self._semantics.rules, self._timeline
        writes = self._writes(stay.node, *timeline.between(stay.start, stay.last, stay.node))
        is_deleted = any(map(self._deletes_root, writes))
        is_saved = (stay.is_orderly and rules.saves_at_offline) or not (
            rules.delays_captures or self._disturbances(stay, NEVER)
        )
        if is_saved and not is_deleted:
            self._add(Kind.SAVE, end, stay.last).cause = stay.stop
            self._has_copy = self._has_copy or any(_creates(stay, write) for write in writes)
        else:
            self._capture(stay, end, stay.last)
            if rules.remembers_node or rules.spreads_copies:
                # A tree that a death left behind can come back after a later stay.
                self.doubts.append((end.begin, inf))
        self._may_have_copy = True

    def _deletes_root(self, write: Access) -> bool:
        is_deletion = isinstance(write.step.event, events.RegDeleteTree)
        return is_deletion and lies_under(write.writes or (), self._checkpoint.path)

    def _capture(self, stay: Stay, step: Step, before: Step | None) -> Transfer:
        """Add a capture that is recent enough at a step."""
        capture = self._add(Kind.CAPTURE, stay.start, before)
        if not self._root.has_deletions or not any(
            map(self._deletes_root, self._writes(stay.node, capture.begin, capture.end))
        ):  # The Cluster service may stop watching a deleted root.
            capture.begin = max(capture.begin, self._captured_by(stay, step))
        return capture

    def _disturbances(self, stay: Stay, until: Time) -> list[Time]:
        """Return the ends of the intervals in which the tree changed without needing a capture."""
        begin, end = self._timeline.between(stay.start, stay.restored, stay.node)
        until = min(until, self._timeline.between(None, stay.last, stay.node)[1])
        windows = self._foreign.get(stay.node, [])
        count = bisect_right(windows, (until, NEVER))
        recent = windows[max(count - len(self._root.checkpoints), 0) : count]
        found = [last for _, last in recent if last >= begin]
        return [*found, end] if self._writes(stay.node, begin, end) else found

    def _captured_by(self, stay: Stay, step: Step) -> Time:
        """Return the latest time whose changes must have been captured at a step."""
        rules, delay, timeline = self._semantics.rules, self._semantics.delay, self._timeline
        if rules.reading.may_skip_capture:
            return ALWAYS
        # No capture is due while the resource is offline pending.
        step = stay.end if stay.end and not precedes(step, stay.end) else step
        count = bisect_right(self._waits, step.begin, key=lambda wait: wait.begin)
        waits = [w for w in self._waits[max(count - 4, 0) : count] if precedes(w, step)]
        waits = [w for w in waits if not w.is_unknown][-1:] if rules.delays_captures else [step]
        limit = None if delay is None or step.at is None else step.at - delay
        times = [wait.late for wait in waits] + ([step.late - delay] if delay is not None else [])
        restored = timeline.between(None, stay.restored, stay.node)[1]
        latest, disturbed = None, list[Time]()
        for access, begin, end in timeline.ended(stay.node, restored, max(times, default=-inf)):
            own = access.step
            done = own.at if own.done is None else own.done
            is_old = limit is not None and done is not None and done < limit
            is_old = is_old or any(precedes(own, wait) for wait in waits)
            if not (is_old and precedes(own, step)) or access.action.is_optional:
                continue
            if latest is None and own.clock == timeline.clocks[stay.node]:
                latest = end[0], end[1] + 0.5
                disturbed = self._disturbances(stay, latest)
            if latest and not disturbed:
                return latest
            is_inside = lies_under(self._checkpoint.path, access.writes or ())
            if latest and is_inside and begin > restored and self._root.is_change(access):
                return latest if begin > max(disturbed) else begin
        return ALWAYS

    def _use(self, step: Step, stay: Stay | None) -> None:
        """Add what a step does to the stored copy, and what it shows of it."""
        if self._changes(step):
            self._change(step, stay)
        is_read = step.rank in self._checkpoint.reads
        is_backup = isinstance(step.event, events.BackupClusterDatabase) and has_succeeded(step)
        if is_backup:
            self._backups[_backup(step)] = self._is_listed, self._has_copy, self._may_have_copy
            self.doubts += [(step.begin, inf)] if step.is_unknown else []
        if not (self._is_listed and (is_read or is_backup)):
            return
        transfer = self._capture(stay, step, step) if stay else self._add(Kind.READ, None, step)
        if is_read:
            transfer.needs, transfer.reader = self._checkpoint.reads[step.rank], step
            self.doubts += [] if self._has_copy else [(step.begin, step.end)]
        if is_backup:
            self._add(Kind.BACK_UP, None, step).backup = _backup(step)

    def _change(self, step: Step, stay: Stay | None) -> None:
        event = step.event
        is_online = stay and not (stay.stop and not precedes(step, stay.stop))
        is_known = step.returned is not None or event.traits.origin == "environment"
        if step.is_unknown or not is_known or (stay and not is_online):
            self.doubts.append((step.begin, inf))
        if isinstance(event, events.RestoreClusterDatabase):
            flags = self._backups.get(_backup(step), (self._is_listed, False, False))
            self._is_listed, self._has_copy, self._may_have_copy = flags
            self._add(Kind.LOAD_BACKUP, None, step).backup = _backup(step)
        elif isinstance(event, events.LoseStoredCopy):
            self._has_copy = self._may_have_copy = False
            self.doubts.append((step.begin, stay.interval[1] if stay else step.end))
            self._holders = {*self._root.trees}
        elif (
            isinstance(event, events.ClusterResourceControl)
            and control_code(event.code) is ControlCode.DELETE_REGISTRY_CHECKPOINT
        ):
            self._is_listed = self._has_copy = self._may_have_copy = False
        elif self._is_listed or isinstance(event, events.ClusterResourceControl):
            is_exact = is_online and not self._semantics.rules.first_copy_at_online
            self._has_copy |= bool(is_exact) and not self._is_listed
            self._is_listed = self._may_have_copy = True
            self._add(Kind.SAVE, step, step)
            if not is_exact or self._root.has_deletions:
                self.doubts.append((step.begin, step.end))


def _backup(step: Step) -> str:
    return fold(getattr(step.event, "path", ""))


def _is_after_restore(step: Step, stay: Stay) -> bool:
    if isinstance(step.event, events.RestoreClusterDatabase):
        return precedes(stay.first, step)
    last = stay.restored if stay.restored and stay.restored is not stay.stop else stay.start
    return step is last or precedes(last, step)


def _is_after_end(step: Step, stay: Stay) -> bool:
    return bool(stay.last and (step is stay.last or precedes(stay.last, step)))


def _creates(stay: Stay, write: Access) -> bool:
    """Return whether a write certainly leaves a stay with a tree to capture."""
    step, restored, end = write.step, stay.restored, stay.end
    is_during = restored and precedes(restored, step) and end and precedes(step, end)
    is_creation = isinstance(step.event, events.RegSetValueEx | events.RegCreateKeyEx)
    return bool(is_during) and is_creation and not write.action.is_optional
