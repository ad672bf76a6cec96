"""On which node a checkpoint was added, in a group that can move without a line.

An addition copies the key of the owner, but its line does not name that node. The usual way to edit
a checkpointed key shows why that matters:

    Stopped A N2, remove the checkpoint, set N2 5, add the checkpoint, online A, Started A N2 1

The edit is lost. A move to N1 before the addition and a move back would explain that, although no
line shows either. So if a copy is taken after a move that no line states, `Group.unseen_move`
keeps the group on that node until a line shows it there. Recreated copies are treated alike.

`Started`, `Stopped` and a poll of the owner show the node. So does an edit on that node alone,
unless the next `Started` falls within a request to start that returned 0. With `set N1 5` and
`Started A N2 5` above, G may have moved to N1 before the edit, and failed over at its start.
"""

from clusckpt_model.logs.actions import Action
from clusckpt_model.logs.cluster import HAS_COPIED, Checkpoint, Log, Resource, Write, container_path
from clusckpt_model.logs.moments import Moment, first_not_before, precedes
from clusckpt_model.logs.statuses import ACCEPTED, status_of
from clusckpt_model.names import Folded, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events


def copied_on_owner(log: Log, moment: Moment, checkpoint: Checkpoint) -> Action:
    """Record that a line has to show the node on which a request has taken a stored copy.

    The edit itself shows that node, because operators edit on the owner. With `set N1 5` and
    `Started A N2 5` in the example above, the group was on N1, and its start has failed over.
    """
    resource = checkpoint.resource
    group = resource.group
    if not group.is_logging:
        return Action()
    is_unseen = [group.unseen_move.is_set]
    # A start that succeeds at once has not failed over, so an edit elsewhere was on the wrong node.
    if not _starts_at_once(log, moment, resource):
        is_unseen.append(group.owner.is_not(_edited_node(log, moment, checkpoint)))
    return Action().sets(group.unseen_move, HAS_COPIED, when=is_unseen)


def _edited_node(log: Log, moment: Moment, checkpoint: Checkpoint) -> Folded | None:
    """Return the node of the edits since the group's last `Started` or `Stopped`, if it is one.

    Edits on several nodes do not show which of them is the owner.
    """
    nodes = set()
    for index in reversed(range(first_not_before(log.moments, moment))):
        earlier = log.moments[index]
        event = earlier.line.event
        if isinstance(event, events.RunEvent) and log.group_of(event) is checkpoint.resource.group:
            break
        if isinstance(event, Write) and status_of(earlier.line) in ACCEPTED:
            if isinstance(event, events.CryptGenKey):
                path = container_path(event.container)
            else:
                path = key_path(event.key, event.view, log.start.platform)
            if lies_under(checkpoint.path, path):
                nodes.add(earlier.node)
    return nodes.pop() if len(nodes) == 1 else None


def _starts_at_once(log: Log, moment: Moment, resource: Resource) -> bool:
    """Return whether the next `Started` of the group falls within a request that returned 0."""
    request = log.next(moment, events.OnlineClusterResource, resource.group)
    start = log.next(moment, events.Started, resource.group)
    if request is None or start is None:
        return False
    is_within = not (precedes(request, start) or precedes(start, request))
    return is_within and status_of(request.line) == Status.ERROR_SUCCESS
