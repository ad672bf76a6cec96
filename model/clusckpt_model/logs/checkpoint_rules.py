"""The guards that state Microsoft's rules: data, capture, restore, shutdown, dependents and move.

Together they say how data travels. A change to a running resource's key is captured, a stop saves
every key, a group moves only when it has stopped, and a start overwrites each key with its stored
copy before the resource is online. No length of time appears here.

Every other guard of this package is a convention of ours about how to read a log.

Each entry below ends with a log that only this guard rejects, which a test checks. The package's
docstring explains the notation. Here, the value starts as 2 on N2, and D depends on A.

data:
    A read or a deletion finds what is there.
    Example: `1 Started A N1 7`

capture:
    A capture copies the tree on the owner. It happens between the restore and the moment when the
    resource has stopped.
    Example: `1 Started A N1`, `2 Stopped A N1`, `3 poll A Offline`, `4 set N1 5`,
    `5 Started A N2 5`

restore:
    A start overwrites each key with its stored copy, once, before the resource is online.
    Example: `1 Started A N1`, `2 set N1 5`, `3 Stopped A N1`, `4 Started A N2 2`

shutdown:
    A stop ends after its save. Writes until then may be kept or lost.
    Example: `1 Started A N1`, `2 set N1 5`, `3 Stopped A N1`, `4 Started A N2 1`

dependents:
    Dependents stop first.
    Example: `1 Started A N1`, `2 Started D N1`, `3 Stopped A N1`, `4 Stopped D N1`

move:
    A group moves only while none of its resources runs, and only to a node that is up.
    Example: `1 Started A N1`, `2 poll G N2`, `3 poll G N1`, `4 Stopped A N1`
"""

from collections.abc import Hashable, Iterator, Mapping
from functools import lru_cache
from typing import Final, NamedTuple

from clusckpt_model.logs.actions import Action, AtMost, Effect, NoneOf, Option, Test, Var
from clusckpt_model.logs.cluster import (
    AT_ONCE,
    DELETED,
    EVENTUALLY,
    ONLINE,
    OPTIONAL,
    QUORUM_IS_FULL,
    RUNNING,
    STARTING,
    STOPPING,
    TERMINATED,
    Checkpoint,
    Group,
    Item,
    Log,
    Resource,
    down,
)
from clusckpt_model.names import Folded, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import value_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, ObservedKey
from clusckpt_spec.formats.values import WrittenValue

MAY_RESTORE_AGAIN: Final = "restored, but it may be restored again"


def finds(*options: Option) -> Action:
    """Require that a read or a deletion finds what is there."""
    return Action().needs("data", *options)


def fully_restored(resource: Resource, *excuses: Option) -> Action:
    """Require a restore of every checkpoint, as a resource does before it is online."""
    action = Action()
    for checkpoint in resource.checkpoints:
        action.needs("restore", *excuses, checkpoint.restored.is_set, checkpoint.listed.is_unset)
    return action


def begins_to_stop(log: Log, resource: Resource) -> Action:
    """Begin a stop, after the dependents. Its save replaces the deadline of any earlier change.

    The deadline stays if the reading requires captures during a stop (A3). A resource that is being
    terminated has no save, and does not wait for its dependents.
    """
    action = Action()
    is_terminated = resource.must_stop.is_(TERMINATED)
    for other in (dependent for dependent in resource.dependents if dependent.is_logging):
        action.needs("dependents", other.state.is_not(ONLINE), is_terminated)
    keeps_deadline = log.reading.captures_pending_changes
    save = EVENTUALLY if log.reading.may_capture_pending_changes else AT_ONCE
    for checkpoint in resource.checkpoints:
        is_due = [log.rules.saves_at_offline, checkpoint.restored.is_set, ~is_terminated]
        action.includes(without_deadlines(checkpoint), when=not keeps_deadline or is_terminated)
        action.sets(checkpoint.due, save, when=is_due)
    return action.sets(resource.state, STOPPING).clears(resource.started_by)


def has_shut_down(log: Log, resource: Resource) -> Action:
    """Require that a stop can end: every root is saved, and the dependents have stopped."""
    dues = (*checkpoint.deadlines for checkpoint in resource.checkpoints)
    is_last = [other.state.is_not(*RUNNING) for other in resource.dependents]
    # Without a save, a stop waits only for the captures that are due at once.
    limit = OPTIONAL if log.rules.saves_at_offline else 0
    action = Action().needs("shutdown", [~due.is_below(limit) for due in dues])
    return action.needs("dependents", is_last, resource.must_stop.is_(TERMINATED))


def moves_to(group: Group, node: Folded) -> Action:
    """Change the owner of a group, none of whose resources runs, to a node that is up."""
    is_idle = [resource.state.is_not(*RUNNING) for resource in group.members]
    can_host = [member.state.is_(DELETED) for member in group.members if node not in member.hosts]
    return (
        Action().needs("move", [down(node).is_unset, *is_idle, *can_host]).sets(group.owner, node)
    )


def owes_captures(log: Log, resource: Resource) -> Test:
    """Return the test for the states in which the reading requires a change to be captured (A3)."""
    return resource.state.is_(*RUNNING if log.reading.captures_pending_changes else [ONLINE])


def has_no_capture_due(log: Log, checkpoint: Checkpoint) -> Action:
    """Require that every change of an online resource has been captured."""
    is_captured = [~due.is_below(OPTIONAL) for due in checkpoint.deadlines]
    return Action().needs("capture", is_captured, ~owes_captures(log, checkpoint.resource))


def without_deadlines(checkpoint: Checkpoint) -> Action:
    """Allow the captures that are due, but no longer require them."""
    return Action(effects=[Effect(due, OPTIONAL, (due.is_set,)) for due in checkpoint.deadlines])


def transfers(log: Log, checkpoint: Checkpoint, *, has_snapshots: bool) -> Iterator[Action]:
    """Yield the hidden steps of a checkpoint. A capture can read first, and store later.

    There are three: a restore during a start, a capture, and a capture that cannot happen because
    the root is gone or the quorum is full. None has a time, so the search may put a capture before
    or after a crash. `1 Started A N1`, `2 set N1 5`, `3 NodeCrash N1`, `4 Started A N2 5` conforms,
    and so does the same log with 1 for its last value.

    Only a line that shows a stored copy can tell one step from two, so the slower search with
    snapshots is left to such logs.
    """
    resource = checkpoint.resource
    names = (checkpoint.resource.name, checkpoint.given)
    snapshot = ("snapshot", checkpoint)
    has_room = QUORUM_IS_FULL.is_unset
    for node in resource.hosts:
        here = resource.group.owner.is_(node)
        exists = log.item(node, checkpoint.path).is_set
        is_owed = [
            here,
            resource.state.is_(STARTING),
            checkpoint.restored.is_(None, MAY_RESTORE_AGAIN),
            checkpoint.listed.is_set,
        ]
        restore = Action(resource.own(events.RestoreCheckpoint(*names))).needs("restore", is_owed)
        restore.includes(written_back(log, checkpoint, node))
        restore.sets(checkpoint.restored)
        yield restore.clears(*checkpoint.deadlines)

        is_intact = log.reading.may_monitor_recreated_root or checkpoint.severed.is_unset
        can_read = [here, checkpoint.restored.is_set, is_intact, exists, checkpoint.due.is_set]
        capture = Action(resource.own(events.CaptureCheckpoint(*names))).needs(
            "capture", [*can_read, has_room]
        )
        capture.includes(transferred(log, checkpoint.path, node, checkpoint))
        yield capture.sets(checkpoint.has_copy).clears(*checkpoint.deadlines)

        if log.rules.harmless_captures and not checkpoint.is_container:
            # A root without a copy may get one without a change, because that replaces no data.
            lacks_copy = [checkpoint.listed.is_set, checkpoint.has_copy.is_unset]
            is_readable = [here, resource.state.is_(ONLINE), checkpoint.severed.is_unset, exists]
            first = Action(resource.own(events.CaptureCheckpoint(*names)))
            first.needs("capture", [*lacks_copy, *is_readable, has_room])
            first.includes(transferred(log, checkpoint.path, node, checkpoint))
            first.sets(checkpoint.has_copy).sets(checkpoint.restored)
            yield first.clears(*checkpoint.deadlines)

        failure = Action().needs("capture", ~exists, checkpoint.severed.is_set, ~has_room)
        failure.needs("capture", [here, checkpoint.due.is_below(OPTIONAL)])
        yield failure.sets(checkpoint.due, OPTIONAL)
        if has_snapshots:
            read = Action(resource.own(events.TakeSnapshot(*names))).includes(
                copied(log, checkpoint.path, node, snapshot)
            )
            read.needs("capture", [*can_read, checkpoint.snapshot_due.is_unset])
            yield read.sets(checkpoint.snapshot_due, checkpoint.due).clears(checkpoint.due)
    if has_snapshots:
        store = Action(resource.own(events.StoreSnapshot(*names))).includes(
            transferred(log, checkpoint.path, snapshot, checkpoint)
        )
        store.needs("capture", [checkpoint.snapshot_due.is_set, has_room])
        yield store.sets(checkpoint.has_copy).clears(checkpoint.snapshot_due)


def copied(log: Log, root: FoldedPath, source: Hashable, target: Hashable) -> Action:
    """Replace the tree of a root in one place by that of another."""
    action = Action()
    for inner in dict.fromkeys(
        checkpoint.path for checkpoint in log.checkpoints if lies_under(root, checkpoint.path)
    ):
        action.sets(Var(log.table(target, inner)), Var(log.table(source, inner)))
    return action


def transferred(log: Log, root: FoldedPath, source: Hashable, target: Hashable) -> Action:
    """Copy a tree whose root is known to exist.

    The copy alone would create the root. Stating that as an effect of its own spares a search the
    proof that the source has the root, which would lead through every earlier capture of the log.
    """
    return copied(log, root, source, target).sets(log.item(target, root))


def created(log: Log, node: Folded, path: FoldedPath) -> Action:
    """Create a key on a node, with its parents."""
    return Action(effects=[Effect(log.item(node, path[: n + 1]), True) for n in range(len(path))])  # noqa: FBT003


def written_back(log: Log, checkpoint: Checkpoint, node: Folded) -> Action:
    """Return the action that writes a stored copy, if there is one, to a node.

    For another resource with an overlapping root, that is a change which it may capture.
    """
    action = transferred(log, checkpoint.path, checkpoint, node).includes(
        created(log, node, checkpoint.path[:-1])
    )
    for other in log.checkpoints:
        if other.resource is not checkpoint.resource and overlap(checkpoint.path, other.path):
            action.includes(touched(log, other, node))
            is_due = [log.reading.restore_triggers_capture, *watched(log, other, node)]
            # A hidden step has no time from which a delay could count.
            due = EVENTUALLY if log.rules.delays_captures else AT_ONCE
            action.sets(other.due, AtMost(due), when=is_due)
    return Action().includes(action, when=checkpoint.has_copy.is_set)


class Watch(NamedTuple):
    """The conditions under which a change on a node must be captured."""

    is_monitored: bool
    is_restored: Test
    is_on_owner: Test
    is_online: Test


def watched(log: Log, checkpoint: Checkpoint, node: Folded) -> Watch:
    """Return those conditions. A key container is not monitored unless the reading says so."""
    resource = checkpoint.resource
    return Watch(
        log.reading.monitors_containers or not checkpoint.is_container,
        checkpoint.restored.is_set,
        resource.group.owner.is_(node),
        resource.state.is_(ONLINE),
    )


def touched(log: Log, checkpoint: Checkpoint, node: Folded) -> Action:
    """Return the action that allows a capture of a change, without requiring one.

    That includes a change while the resource is starting or stopping. Some readings forbid its
    capture, but an application can log `Started` late and `Stopped` early.
    """
    is_allowed = (
        bool(checkpoint.resource.confirming_resources) or not log.reading.overwrites_pending_changes
    )
    watch = watched(log, checkpoint, node)
    is_restored = [is_allowed, watch.is_monitored, watch.is_restored, watch.is_on_owner]
    return Action().sets(checkpoint.due, AtMost(OPTIONAL), when=is_restored)


@lru_cache(maxsize=1024)
def content_of(written: WrittenValue | None) -> object:
    """Return the type and the bytes of a value, which is what a variable holds."""
    return None if written is None else ((value := value_of("", written)).type, value.content)


def matches(
    log: Log, place: Hashable, tree: Mapping[FoldedPath, ObservedKey], seen: Observation
) -> Action:
    """Return the guards that require a node or a copy to have the observed keys and values.

    With `exact` or `whole_tree`, they also forbid anything that the observation does not list.
    """
    items = dict[Item, object]()
    for path, values in tree.items():
        items |= {(path, fold(name)): content_of(data) for name, data in (values or {}).items()}
        items[path, None] = values is not None or None
    action = finds([log.item(place, *item).is_(data) for item, data in items.items()])
    listed = {path for path in tree if tree[path] is not None and (seen.exact or seen.whole_tree)}
    allowed = {*items, *((path[:n], None) for path in listed for n in range(len(path)))}

    def is_extra(item: Item) -> bool:
        above = (item[0][:n] for n in range(len(item[0]) + 1)) if seen.whole_tree else item[:1]
        return item not in allowed and not listed.isdisjoint(above)

    inner = {checkpoint.path for path in listed for checkpoint in log.covering(path, or_below=True)}
    tables = sorted({log.table(place, path) for path in sorted(listed | inner)})
    action.guards += (NoneOf("data", table, is_extra) for table in tables)
    return action
