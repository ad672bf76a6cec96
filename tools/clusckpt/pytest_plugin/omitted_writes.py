"""Find the reads of a test with `saw` that could not have shown a lost write.

A successful `RegSetValueEx` is *due* on a node if it had to survive a start there, the node did not
have that value already, and nothing has replaced or deleted it since. A read of that node *omits*
it if it lists no keys, or lists its key without the value and without showing it as absent.
"""

from collections import defaultdict
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from msgspec.structs import replace

from clusckpt.files.messages import counted, quoted
from clusckpt.files.secondary_output import secondary_output
from clusckpt.files.trace_line import has_succeeded
from clusckpt.oracle.explanation import named_root
from clusckpt.oracle.preparation import WithCaptureDelay
from clusckpt.pytest_plugin.survival import Checkpoint, Write, Writes, under
from clusckpt.testkit.systems.methods import method_of
from clusckpt_model.logs.cluster import capture_seconds
from clusckpt_model.logs.moments import by_end, moments_of, precedes
from clusckpt_model.names import Folded, FoldedPath, fold
from clusckpt_model.registry import key_path, value_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Observation, ObservedTree, Trace, TraceLine
from clusckpt_spec.formats.values import WrittenValue
from clusckpt_spec.readings import Reading

MAX_NAMED_VALUES: Final = 5

_HEADER_LINE: Final = 1
"""The line of an initial value, which is followed like a write but is never due."""

_ALSO_FOLLOWED: Final = (events.Observe, events.Died, events.ClusterResourceControl)
"""The events that are understood here, besides those for which a class has a method."""


class Omissions(NamedTuple):
    """What the reads of one trace show of its due writes.

    Attributes:
        notes: a note for each node whose reads omit a due write that none of them shows.
        shows_no_write: whether it is known that no read shows any due write.
    """

    notes: tuple[str, ...] = ()
    shows_no_write: bool = False


def find_omissions(trace: Trace, readings: Sequence[Reading]) -> Omissions:
    """Examine a trace, unless the order or the effect of its calls is not known."""
    # pytest asks for this while it makes a report, where an exception would end the whole run.
    with secondary_output("find the writes that the reads leave out") as attempt:
        lines = _in_order(trace)
        found = Omissions() if lines is None else _examine(trace, lines, readings)
    return Omissions((attempt.error,)) if attempt.failed else found


def _examine(trace: Trace, lines: Sequence[TraceLine], readings: Sequence[Reading]) -> Omissions:
    seconds = capture_seconds(trace.header) + (trace.header.skew or 0)
    trackers = [_DueWrites(trace, reading) for reading in readings]
    for line in WithCaptureDelay(lines, seconds):
        for tracker in trackers:
            tracker.follow(line)
    # One reading that allows the loss is enough for a pass, so a write must be due under all.
    omitted = set.intersection(*(tracker.omitted - tracker.shown for tracker in trackers))
    shown = set.intersection(*(tracker.shown for tracker in trackers))
    notes = []
    for node in trace.header.cluster.nodes:
        numbers = {write.line for where, write in omitted if where == fold(node)}
        calls = (line.event for line in lines if line.number in numbers)
        if writes := [call for call in calls if isinstance(call, events.RegSetValueEx)]:
            notes.append(_note(node, writes))
    return Omissions(tuple(notes), shows_no_write=not shown)


def _in_order(trace: Trace) -> list[TraceLine] | None:
    """Return the lines in their only order, if each is a call with a known result."""
    for line in trace.lines:
        if isinstance(line.event, events.RunEvent) or line.returned == UNKNOWN:
            return None
    moments = sorted(moments_of(trace.header, trace.lines), key=by_end)
    if all(precedes(first, second) for first, second in pairwise(moments)):
        return [moment.line for moment in moments]
    return None


def _note(node: str, writes: Sequence[events.RegSetValueEx]) -> str:
    values = [*dict.fromkeys(f"{quoted(write.name)} in {quoted(write.key)}" for write in writes)]
    named = ", ".join(values[:MAX_NAMED_VALUES])
    if unnamed := values[MAX_NAMED_VALUES:]:
        named += f" and {counted(len(unnamed), 'other value')}"
    return (
        f"a read could not show a loss: on {quoted(node)}, it leaves out {named}, which had to "
        "survive a start there; pass exact=True, or None for a key that does not exist"
    )


class _DueWrites(Writes):
    """Also follows names and data, so that a write ends when it is replaced or deleted.

    Attributes:
        shown, omitted: the due writes that a read has shown or omitted, each with its node.
        _due: the writes that are due on each node.
        _by_name: every write so far, by its key and the name of its value.
        _has_lost_track: whether a line may have allowed a loss. No later read omits anything.
    """

    def __init__(self, trace: Trace, reading: Reading) -> None:
        super().__init__(trace, reading)
        self.shown: set[tuple[Folded, Write]] = set()
        self.omitted: set[tuple[Folded, Write]] = set()
        self._due = defaultdict[Folded, set[Write]](set)
        self._by_name = defaultdict[tuple[FoldedPath, Folded], set[Write]](set)
        self._has_lost_track = False
        for node, tree in trace.header.registry.items():
            for key, values in tree.items():
                for name, value in values.items():
                    initial = self._new_write(_HEADER_LINE, key_path(key), name, value)
                    self._on_node[fold(node)].add(initial)
        for checkpoint in self._copies:
            self._capture(checkpoint, self._placement.usual_owner(checkpoint.resource))

    def follow(self, line: TraceLine) -> None:
        """Apply a call, and then examine the reads after it."""
        seen = line.observed or Observation()
        event = self._with_target(line.event) if self._has_effect(line) else events.Observe()
        if isinstance(event, events.RegistryWrite):
            self._change(line.number, event)
            event = events.Observe()
        if isinstance(event, events.Died):
            self._placement.follow(events.OfflineClusterResource(event.resource))
        self._has_lost_track |= self._is_unusual(event, seen)
        self._follow(replace(line, event=event))
        self._note_captures(seen)
        for node, tree in seen.registry.items():
            self._read(fold(node), tree, is_exact=seen.exact or seen.whole_tree)

    def _has_effect(self, line: TraceLine) -> bool:
        """Return whether a call succeeded. Without a status, an invalid one may be in the trace."""
        placement = self._placement
        match line.event:
            case events.DeleteClusterResource(resource=name) if placement.dependents(fold(name)):
                return False
            case events.CreateClusterResource(resource=name) if fold(name) in placement.resources:
                return False
        return has_succeeded(line)

    def _with_target(self, event: events.AnyEvent) -> events.AnyEvent:
        """Name the target of a move, if only one is possible."""
        if isinstance(event, events.MoveClusterGroup) and event.node is None:
            owners = [*map(fold, self._placement.owners(event.group))]
            others = [node for node in self._placement.up if node not in owners]
            if len(owners) == len(others) == 1:
                return replace(event, node=others[0])
        return event

    def _is_unusual(self, event: events.AnyEvent, seen: Observation) -> bool:
        """Return whether a line can allow a loss in a way that is not followed here."""
        if isinstance(event, events.FailClusterResource):
            return False
        failed = {fold(name) for name, state in seen.states.items() if state == "Failed"}
        if any(resource in failed for resource, _ in self._running):
            return True
        return not (method_of(event) or isinstance(event, _ALSO_FOLLOWED))

    def _new_write(self, line: int, key: FoldedPath, name: str, value: WrittenValue) -> Write:
        write = Write(line, key, name=fold(name), data=value_of("", value))
        self._by_name[key, write.name].add(write)
        return write

    def _change(self, line: int, event: events.RegistryWrite) -> None:
        node = fold(event.node)
        key = key_path(event.key, event.view, self._platform)
        present = self._on_node[node]
        match event:
            case events.RegDeleteTree():
                self._end(under(key, present), node)
                self._delete_roots(Write(line, key), node)
            case events.RegDeleteValue():
                self._end(present & self._by_name[key, fold(event.name)], node)
            case events.RegSetValueEx():
                write = self._new_write(line, key, event.name, event.value)
                earlier = present & self._by_name[key, write.name]
                same = {old for old in earlier if old.data == write.data}
                self._end(earlier - same, node)
                # Writing the same data again does not replace the first write of it.
                first = next((old for old in same if old.line != _HEADER_LINE), write)
                self._put(first, node)

    def _end(self, writes: set[Write], node: Folded) -> None:
        """Remove writes from a node, and from the copies that may capture it at any time."""
        self._on_node[node] -= writes
        self._due[node] -= writes
        for checkpoint in self._checkpoints(self._running, node):
            if copy := self._copies[checkpoint]:
                copy -= writes

    def _note_captures(self, seen: Observation) -> None:
        """A write that was seen in the stored copy must survive, even without a wait."""
        for resource, copies in seen.stored.items():
            for root, tree in copies.items():
                checkpoint = Checkpoint(fold(resource), named_root(root))
                if tree and (copy := self._copies.get(checkpoint)) is not None:
                    owner = self._placement.usual_owner(checkpoint.resource)
                    copy |= self._shown_in(tree, self._on_node[owner])

    def _restore(self, checkpoints: Iterable[Checkpoint], node: Folded) -> None:
        had = {(write.key, write.name, write.data) for write in self._on_node[node]}
        super()._restore(checkpoints, node)
        self._due[node] &= self._on_node[node]
        for write in self._on_node[node]:
            if write.line != _HEADER_LINE and (write.key, write.name, write.data) not in had:
                self._due[node].add(write)

    def _shown_in(self, tree: ObservedTree, writes: set[Write]) -> set[Write]:
        return {
            write
            for key, values in tree.items()
            for name, value in (values or {}).items()
            for write in writes & self._by_name[key_path(key), fold(name)]
            if value is not None and write.data == value_of("", value)
        }

    def _read(self, node: Folded, tree: ObservedTree, *, is_exact: bool) -> None:
        self.shown.update((node, write) for write in self._shown_in(tree, self._due[node]))
        if (tree and is_exact) or self._has_lost_track or self._is_owner_guessed(node):
            return
        listed = {
            key_path(key): {*map(fold, values)}
            for key, values in tree.items()
            if values is not None
        }
        for write in self._due[node]:
            if not tree or (write.key in listed and write.name not in listed[write.key]):
                self.omitted.add((node, write))

    def _is_owner_guessed(self, node: Folded) -> bool:
        """Return whether a resource that is taken to run on a node may have gone elsewhere."""
        placement = self._placement
        groups = (placement.resources[name].group for name, host in self._running if host == node)
        return any(len(placement.owners(group)) > 1 for group in groups)
