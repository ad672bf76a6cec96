"""When a resource without a log may restart after a restore of the cluster database.

The restore takes every resource offline. Each may then stay offline, or restart without a request.
A restart overwrites the keys, so one that could come at any time would explain any lost write.
Our convention is that it ends within the pending time of the restore, or of the last poll that
shows the resource as not online. For example, with a restore that returns at second 30:

| Later lines | The restart ends by second |
|---|---|
| 1500 poll A Online | 210 |
| 900 poll A Offline, 1500 poll A Online | 1080 |
| 100 poll A Online, 800 offline A, 900 poll A Offline | 210 |

The limit holds in every log with times. A restore can take many minutes, so one without `done`
counts as lasting until the next line's `at`. It can outlast lines that only read a node's data,
because they need no Cluster service. A trace that a test saved has the limit only if it is timed.

The restore sets `restart_hold` to `MAY_RESTART`, and a later part of its line changes that to
`STAYS_OFFLINE`. A request, a move or a crash of the owner clears both, because it explains a start.
"""

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import replace
from itertools import takewhile
from math import inf

from msgspec import structs

from clusckpt_model.logs.actions import Action
from clusckpt_model.logs.cluster import (
    FAILED,
    MAY_RESTART,
    OFFLINE,
    ONLINE,
    STARTING,
    STAYS_OFFLINE,
    Group,
    Log,
    Resource,
    down,
)
from clusckpt_model.logs.evidence import lines_after
from clusckpt_model.logs.moments import (
    FLOAT_TOLERANCE,
    LinePart,
    Moment,
    by_end,
    first_not_before,
    precedes,
)
from clusckpt_model.logs.statuses import ACCEPTED, status_of
from clusckpt_model.logs.work_in_progress import settled_by
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine


def deadlines(
    log: Log, restore: Moment, groups: list[Group]
) -> Iterator[tuple[Moment, list[Action]]]:
    """Yield the parts of a restore's line after which the members of some groups stay offline.

    Resources with the same deadline share a part, so that a search need not try their orders.
    """
    has_limit = restore.line.at is not None and (log.is_timed or log.header.conform is None)
    by_last_sign = defaultdict[Moment, Action](Action)
    for group in groups:
        for member in (resource for resource in group.members if not resource.is_logging):
            action = _restart_is_over(restore, member)
            if has_limit:
                by_last_sign[_last_sign_of_waiting(log, restore, member)].includes(action)
            else:  # Without times, a restart is as prompt as any other work.
                yield settled_by(log, restore, group), [action]
    for sign, action in by_last_sign.items():
        yield _until_pending_time_after(log, restore, sign), [action]


def _restart_is_over(restore: Moment, resource: Resource) -> Action:
    """Require that a restart has finished or has not begun, and rule out a later one."""
    group = resource.group
    is_waiting = resource.restart_hold.is_(MAY_RESTART)
    action = Action().needs("settled", ~is_waiting, resource.state.is_not(STARTING))
    action.clears(resource.restart_hold, when=is_waiting)
    action.sets(
        resource.restart_hold, STAYS_OFFLINE, when=[is_waiting, resource.state.is_(OFFLINE)]
    )
    if restore.node not in group.hosts:  # The group starts when one of its own nodes joins.
        for node in group.hosts:
            action.clears(
                resource.restart_hold, when=[is_waiting, group.owner.is_(node), down(node).is_set]
            )
    return action


def _last_sign_of_waiting(log: Log, restore: Moment, resource: Resource) -> Moment:
    """Return the last poll that shows a resource not to have restarted yet, or the restore's end.

    A poll of a provider counts too, because the resource cannot be online before it. A poll of
    OfflinePending does not, because a resource that stops has been online.
    """
    ends = [*_ends_of_waiting(log, restore, resource)]
    signs = [_end_of(log, restore)]
    for polled in (resource, *resource.providers):
        for state in (OFFLINE, STARTING, FAILED):
            for poll in lines_after(log, restore, state, polled):
                if any(end is poll or precedes(end, poll) for end in ends):
                    break
                signs.append(poll)
    return max(signs, key=by_end)


def is_local_read(line: TraceLine) -> bool:
    """Return whether a line only reads registries or key containers."""
    seen = line.observed
    if seen is None or not isinstance(line.event, events.Observe):
        return False
    rest = structs.replace(seen, registry={}, containers={}, exact=None, whole_tree=None)
    return rest == Observation()


def _end_of(log: Log, restore: Moment) -> Moment:
    """Return a moment that ends when a restore does: at its `done`, or at a later line's `at`."""
    end = restore
    if restore.line.done is None:
        for later in _following(log, restore):
            if later.line.at is not None:
                late = later.first[0], later.begin + log.skew + FLOAT_TOLERANCE, inf
                end = replace(later, end=later.begin, last=later.first, late=late)
                if not is_local_read(later.line):
                    break
    return end


def _following(log: Log, moment: Moment) -> Iterator[Moment]:
    """Yield the lines that follow a moment in every order, including the writes."""
    for index in range(first_not_before(log.moments, moment), len(log.moments)):
        if precedes(moment, log.moments[index]):
            yield log.moments[index]


def _ends_of_waiting(log: Log, restore: Moment, resource: Resource) -> Iterator[Moment]:
    """Yield the first line of each kind after which a poll is no longer about this restart."""
    kinds: list[tuple[object, object]] = [
        (events.RestoreClusterDatabase, None),
        (events.NodeCrash, restore.node),
        (events.MoveClusterGroup, resource.group),
    ]
    for other in (resource, *resource.dependents):
        kinds += (ONLINE, other), (events.OnlineClusterResource, other)
    for other in (resource, *resource.providers):
        kinds += (events.OfflineClusterResource, other), (events.FailClusterResource, other)
    for kind, subject in kinds:
        for line in lines_after(log, restore, kind, subject):
            if status_of(line.line) in ACCEPTED:
                yield line
                break


def _until_pending_time_after(log: Log, restore: Moment, sign: Moment) -> Moment:
    """Return a part of a restore's line that can last until the pending time after another line."""
    section, time, _ = sign.last
    limit = time + log.pending_time
    if not log.is_timed:  # The file gives the order, so each line can be a section of its own.
        limit = sign.end + log.pending_time
        for later in takewhile(lambda line: line.begin <= limit, _following(log, sign)):
            section = later.last[0]
    early = restore.early[0], restore.early[1] - log.skew, -1
    return replace(
        restore.as_part(LinePart.SETTLED_LATER),
        clock=sign.clock,
        first=early,
        early=early,
        last=(section, limit, inf),
        late=(section, limit + log.skew + FLOAT_TOLERANCE, inf),
    )
