"""Actions for the readings that write a stored copy to a node before the resource starts there.

Under such a reading, a capture that changes the copy is sent to the other nodes (A31), or a move
restores on arrival (A30). One action cannot both fill the copy and write it back, because all its
effects read the old state. So the cause only sets the deadline `AT_ONCE`, and a second hidden step
does the restore and clears the deadline. No line can be taken in between.

For example, a resource is online on N1, and its stored copy has Port = 1. N1 writes Port = 2. The
capture of that change sets a deadline for N2, so the next step writes Port = 2 to N2, and a read
there sees 2 although the resource has never run on N2. A capture that changes nothing sets no
deadline. To distinguish the two, their guards compare the tree with the copy, value by value.
"""

from collections import defaultdict
from collections.abc import Hashable, Iterable, Iterator
from typing import Final

from clusckpt_model.logs.actions import Action, Effect, Option, Var
from clusckpt_model.logs.checkpoint_rules import written_back
from clusckpt_model.logs.cluster import AT_ONCE, DEADLINES, ONLINE, Checkpoint, Item, Log, down
from clusckpt_model.names import Folded, fold, lies_under, overlap
from clusckpt_spec.formats import events

_MAX_COMPARED_VALUES: Final = 200
"""A guard that compares two trees lists every value. With more, any capture may be sent or not."""


class EarlyRestores:
    """The early restores of one log."""

    def __init__(self, log: Log, written: Iterable[tuple[Item, object]]) -> None:
        """Take every pair of a value or key and the data that it can have in this log."""
        self._log = log
        rules = log.rules
        self._values = defaultdict[Item, dict[object, None]](lambda: {None: None})
        for (path, name), data in written:
            self._values[path, name][data] = None
            for depth in range(len(path)):
                self._values[path[: depth + 1], None][True] = None
        self._is_optional = (
            rules.of_product
            or rules.may_skip_early_restores
            or rules.restores_at_move
            or sum(map(len, self._values.values())) > _MAX_COMPARED_VALUES
        )

    def after(self, cause: Action) -> Iterator[Action]:
        """Yield the variants of an action, extended to set the deadlines of its early restores."""
        log = self._log
        event = cause.event
        resource = log.resource_of(event)
        group = log.group_of(event)
        if isinstance(event, events.FailoverClusterGroup) and group and log.rules.restores_at_move:
            for checkpoint in (*member.checkpoints for member in group.members):
                cause.sets(_due(checkpoint, fold(event.node)), AT_ONCE)
        if (
            isinstance(event, events.ClusterResourceControl)
            and resource
            and log.rules.spreads_copies
        ):
            for checkpoint in resource.checkpoints:  # To add one is to capture it.
                if Effect(checkpoint.has_copy, value=True) in cause.effects:
                    cause.includes(self._sent(checkpoint))
        is_capture = isinstance(event, events.CaptureCheckpoint | events.StoreSnapshot)
        if is_capture and resource and log.rules.spreads_copies:
            given = getattr(event, "checkpoint", "")
            # Two registry views can have the same path, so the effects say which one is meant.
            changed = {var for var, _, _ in cause.effects}
            named = [c for c in resource.checkpoints if c.given == given]
            yield from self._captures(
                cause, next((c for c in named if c.has_copy in changed), named[0])
            )
        else:
            yield cause

    def _captures(self, capture: Action, checkpoint: Checkpoint) -> Iterator[Action]:
        """Yield a capture that changes the copy and is sent, and one that changes nothing."""
        log = self._log
        sent = Action(capture.event).includes(capture).includes(self._sent(checkpoint))
        if self._is_optional:
            yield sent
            return
        differences: list[Option] = [checkpoint.has_copy.is_unset]
        sources = self._sources(capture)
        for (path, name), values in self._values.items():
            if lies_under(checkpoint.path, path):
                stored = log.item(checkpoint, path, name)
                read = Var(sources[stored.table], stored.name)
                capture.needs("capture", *([read.is_(v), stored.is_(v)] for v in values))
                differences += ([read.is_(v), stored.is_not(v)] for v in values)
        yield sent.needs("capture", *differences)
        yield capture.needs("capture", checkpoint.has_copy.is_set)

    @staticmethod
    def _sources(capture: Action) -> dict[Hashable, Hashable]:
        """Return the table from which a capture fills each table of the stored copy."""
        return {var.table: value.table for var, value, _ in capture.effects if type(value) is Var}

    def steps(self, checkpoint: Checkpoint) -> Iterator[Action]:
        """Yield the restores of a checkpoint that can become due."""
        for node in checkpoint.resource.hosts:
            due = _due(checkpoint, node)
            skipped = Action().needs("restore", due.is_set).clears(due)
            yield written_back(self._log, checkpoint, node).includes(skipped)
            if self._is_optional:
                yield skipped

    def _sent(self, checkpoint: Checkpoint) -> Action:
        log = self._log
        action = Action()
        resource = checkpoint.resource
        spared = [
            other.resource
            for other in log.checkpoints
            if log.rules.spares_running_instances and overlap(checkpoint.path, other.path)
            if other.resource.group is not resource.group
        ]
        for node in resource.hosts:
            is_peer = resource.group.owner.is_not(node), down(node).is_unset
            action.sets(_due(checkpoint, node), AT_ONCE, when=is_peer)
            for other in spared:
                is_in_use = other.group.owner.is_(node), other.state.is_(ONLINE)
                action.clears(_due(checkpoint, node), when=(*is_peer, *is_in_use))
        return action


def _due(checkpoint: Checkpoint, node: Folded) -> Var:
    return Var(DEADLINES, f"{checkpoint.table} on {node}")
