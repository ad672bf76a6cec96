"""Translate a run of the guards into steps of the reference model, which every report is built on.

A run has many small actions: a stop begins, each root is saved, and the stop ends. The model does
all that in one call, which also makes a shorter report. So work that no other line can see becomes
one call. Otherwise the call *opens* its group, which the model then leaves unfinished until a later
step *closes* it.

A group is translated *stepwise* if its application logs `Started` and `Stopped`, or if the run
infers a failure or a failover in it: each start, stop, move and death of the run becomes a call. So
is every group of a timed log that restores the database. In any other group, the operator's
requests stay as they are. For example:

| Line | Actions of the run | Steps of the model |
|---|---|---|
| Started on N1 | begin to start, restore, Started | move to N1, online |
| Stopped on N1 | Stopped | offline, which returns 0 |
| Started on N2 | save, end the stop, move, begin to start, restore, Started | move to N2, online |

If N1 writes to the key just after `Stopped`, the write may come before the save. Then the offline
call returns 997 (pending) and opens the group, the write follows, and `DllOffline` closes it.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.ordering.linearizability import Taken
from clusckpt.oracle.preparation.history import History
from clusckpt_model.logs.actions import Action, State
from clusckpt_model.logs.cluster import (
    DELETED,
    FAILED,
    OFFLINE,
    ONLINE,
    PENDING,
    RUNNING,
    STARTING,
    TERMINATED,
    Group,
    Log,
    Resource,
    Write,
    down,
)
from clusckpt_model.logs.definition import Definition
from clusckpt_model.logs.evidence import has_restore
from clusckpt_model.logs.moments import LinePart, Moment
from clusckpt_model.logs.requests import REQUESTS, reports_failure
from clusckpt_model.logs.statuses import ACCEPTED, status_of
from clusckpt_model.names import FoldedPath, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import UNKNOWN, Observation

_Transfer = (
    events.RestoreCheckpoint | events.CaptureCheckpoint | events.TakeSnapshot | events.StoreSnapshot
)

_OBSERVE: Final = events.Observe()
_PENDING: Final = Status.ERROR_IO_PENDING.value


_MAX_DIAGNOSED: Final = 300
"""A longer run is not searched for a lost setting."""


def with_unknown_writes(definition: Definition, run: list[Taken]) -> list[Taken]:
    """Insert the effect of each write that never returned, where the run stays possible.

    The search leaves such a write out unless a line sees it, but a report should show whether it
    was lost. The effect is tried at the earliest position, and then at the latest, such as just
    before a death.
    """
    late = (step for step in definition.hidden if step.event.traits.is_write)
    if len(run) <= _MAX_DIAGNOSED:
        for write in late:
            places = [n for n, taken in enumerate(run, 1) if write.is_enabled(taken.after)]
            tried = (_inserted(run, place, write) for place in (*places[:1], *places[-1:]))
            run = next(filter(None, tried), run)
    return run


def _inserted(run: list[Taken], place: int, write: Action) -> list[Taken] | None:
    other = run[:place]
    state = run[place - 1].after
    for moment, action in [(None, write), *((taken.moment, taken.action) for taken in run[place:])]:
        if not action.is_enabled(state):
            return None
        other.append(Taken(moment, action, state, state := action.after(state)))
    return other


class RunSteps:
    """Translates one run. The result is in `steps`.

    With `is_planned`, the model takes only the run's restores and captures. That is less work for
    shared keys. Otherwise it considers every one, and can list all the values that are allowed.
    """

    def __init__(
        self,
        definition: Definition,
        history: History,
        run: Sequence[Taken],
        *,
        is_planned: bool,
        is_rejected: bool,
        has_checked_data: bool = True,
        dies_at_stop: bool = False,
    ) -> None:
        """If `is_rejected`, the last action is that of a line which the run cannot take.

        Without `has_checked_data`, the run only proposes an order, and the model checks all lines.
        With `dies_at_stop`, a resource that is being terminated dies at its `Stopped` line.
        """
        self._has_checked_data = has_checked_data
        self._dies_at_stop = dies_at_stop
        self._definition = definition
        self._log = definition.log
        self._history = history
        self._run = run
        self._is_planned = is_planned
        self._rejected = len(run) - 1 if is_rejected else len(run)
        self.steps: list[Step] = []
        self._open: dict[Resource | Group, Step] = {}
        # Until this position, one call does the work of a resource or a group.
        self._at_once: dict[Resource | Group, int] = {}
        self._arrived = set[Group]()
        self._observed = set[int]()
        self._now = None
        inferred = (taken.action.event for taken in run if taken.action.is_inferred)
        self._stepwise = {group for group in self._log.groups.values() if group.is_logging}
        self._stepwise.update(filter(None, map(self._log.group_of, inferred)))
        if self._log.is_timed and has_restore(self._log):  # Only the run says what restarts when.
            self._stepwise.update(self._log.groups.values())
        self._landed = {id(action.subject) for moment, action, *_ in run if moment is None}
        for position, (moment, action, _, _) in enumerate(run):
            if moment is None:
                self._hidden(position)
            elif type(action.event) is events.RegSetValueEx and not (
                moment.line.observed or moment.is_open
            ):
                self.steps.append(history.step(moment, len(self.steps)))
                self._now = moment.line.at
            else:
                self._line(position, moment)
        if is_planned and self.steps:
            roots = tuple(
                dict.fromkeys(c.path for c in self._log.checkpoints if not c.is_container)
            )
            self.steps[0] = replace(self.steps[0], planned_roots=roots)

    def _add(self, moment: Moment, **changes: object) -> Step:
        self.steps.append(replace(self._history.step(moment, len(self.steps)), **changes))
        return self.steps[-1]

    def _implied(self, position: int, event: events.AnyEvent, **changes: object) -> Step:
        """Add a call that no line logs, as a part of its group's next start or of the next line."""
        resource = self._log.resource_of(event)
        group = self._existing(position, resource).group if resource else self._log.group_of(event)
        later = self._later_lines(position)
        moment = next(later, None) or next(m for m, *_ in reversed(self._run) if m)
        if group and group in self._stepwise and self._run[position].moment is None:
            is_start = (
                isinstance(moment.line.event, events.Started)
                and self._log.group_of(moment.line.event) is group
            )
            moment = moment if is_start else self._log.next(moment, events.Started, group) or moment
        node = group.owner.value(self._run[position].after) if group else None
        fields = {"returned": None, "observed": None, "at": self._now, "done": None, "node": node}
        return self._add(moment, event=event, **fields | changes)

    def _existing(self, position: int, resource: Resource) -> Resource:
        """Return the namesake that has replaced a resource at a position, or else the resource."""
        state = self._run[position].after
        existing = (other for other in resource.namesakes if other.state.value(state) != DELETED)
        return next(existing, resource)

    def _later_lines(self, position: int) -> Iterator[Moment]:
        return (m for n in range(position, len(self._run)) if (m := self._run[n].moment))

    def _hidden(self, position: int) -> None:
        _, action, _, after = self._run[position]
        event = action.event
        log = self._log
        resource = log.resource_of(event)
        group = log.group_of(event)
        if isinstance(action.subject, Moment):  # a call that never returned
            if not (group and group in self._stepwise and type(event) in REQUESTS):
                self._add(action.subject, observed=None, at=None)
        elif isinstance(event, _Transfer):
            is_part = any(
                self._at_once.get(subject, -1) > position
                for subject in (resource, group)
                if subject
            )
            if self._is_planned and not is_part:
                self._implied(position, _OBSERVE, planned=event, at=None)
        elif isinstance(event, events.NodeJoin):
            self._implied(position, event)
        elif group and group in self._stepwise and isinstance(event, events.FailoverClusterGroup):
            self._transfer(position, group, event.node)
        elif resource and resource.group in self._stepwise:
            self._change(position, resource, event)
        self._close_finished(position, after)

    def _transfer(self, position: int, group: Group, node: str) -> None:
        """Add the move of a group that is translated stepwise."""
        # The model would restart a failed resource after the move.
        for member in group.members:
            if member.state.value(self._run[position].before) == FAILED:
                self._implied(position, events.Died(member.name))
        self._implied(position, events.MoveClusterGroup(group.name, node))
        self._arrived.add(group)

    def _change(self, position: int, resource: Resource, event: events.Event) -> None:
        """Add the call for a hidden change of a resource's state."""
        name = resource.name
        if isinstance(event, events.BringOnline) and self._is_seen(position, resource):
            self._arrive(position, resource.group)
            step = self._implied(
                position, events.OnlineClusterResource(name), opens=fold(resource.group.name)
            )
            self._open[resource] = step
        elif isinstance(event, events.DllOnline):
            self._implied(
                position,
                events.OnlineClusterResource(name),
                observed=Observation({name: ONLINE}),
                **self._closing(resource),
            )
        elif isinstance(event, events.TakeOffline):
            self._stop(
                position, resource, self._implied(position, events.OfflineClusterResource(name))
            )
        elif isinstance(event, events.DllOffline) and resource in self._open:
            stop = self._open[resource]
            if resource.must_stop.value(self._run[position].before) == TERMINATED:
                event = events.Died(resource.name)
            self._implied(
                position, event, number=stop.number, source=stop.source, **self._closing(resource)
            )
        elif isinstance(event, events.Died | events.DllTerminate):
            self._implied(position, events.Died(name), **self._closing(resource))

    def _arrive(self, position: int, group: Group) -> None:
        """Add a move to the group's present owner, unless this lifetime began with one.

        Then a slice can leave out the earlier lifetimes.
        """
        if group not in self._arrived:
            node = self._log.start.nodes[group.owner.value(self._run[position].after)]
            self._implied(position, events.MoveClusterGroup(group.name, node.name))
            self._arrived.add(group)

    def _stop(self, position: int, resource: Resource, step: Step) -> None:
        """Give the last step, which begins a stop, its status: 997 if a line can see it pending."""
        # A call that returns 0 would also finish the stop of a dependent.
        is_seen = (
            any(map(self._open.get, resource.dependents))
            or resource.must_stop.value(self._run[position].before) == TERMINATED
            or self._is_seen(position, resource)
        )
        group = fold(resource.group.name) if is_seen else None
        self.steps[-1] = step = replace(step, returned=_PENDING if is_seen else 0, opens=group)
        if is_seen:
            self._open[resource] = step

    def _opening(self, group: Group) -> dict[str, object]:
        """Return the fields of a step that leaves a group pending, in the thread of its work."""
        thread = self._open[group].thread if group in self._open else len(self.steps)
        return {"thread": thread, "opens": fold(group.name)}

    def _closing(self, subject: Resource | Group) -> dict[str, object]:
        """Return the fields of the step that ends the pending work of a subject, if it has any."""
        opening = self._open.pop(subject, None)
        return {"thread": opening.thread, "closes": True} if opening else {}

    def _close_finished(self, position: int, state: State) -> None:
        for subject in [opened for opened in self._open if isinstance(opened, Resource)]:
            if subject.state.value(state) in {ONLINE, OFFLINE, FAILED}:
                self._implied(position, _OBSERVE, **self._closing(subject))

    def _is_seen(self, position: int, resource: Resource) -> bool:
        """Return whether another action can see the start or stop at a position in progress.

        If none can, record in `_at_once` how far the single call for it reaches.
        """
        pending = resource.state.value(self._run[position].after)
        ends = (events.Started, events.DllOnline) if pending == STARTING else (events.DllOffline,)
        for later in range(position + 1, len(self._run)):
            _, action, _, after = self._run[later]
            if resource.state.value(after) != pending:
                self._at_once[resource] = later if isinstance(action.event, ends) else -1
                return not isinstance(action.event, ends)
            if self._concerns(self._run[later], [resource]):
                return True
        self._at_once[resource] = len(self._run)
        return False

    def _may_leave_work(self, moment: Moment, group: Group) -> bool:
        """Return whether a moment is of an accepted request, whose work may go on after it."""
        line = moment.line
        is_accepted = type(line.event) in REQUESTS and status_of(line) in ACCEPTED
        return is_accepted and (group in self._stepwise or moment.part is LinePart.RETURN)

    def _paths_used(self, taken: Taken, resources: Sequence[Resource]) -> list[FoldedPath]:
        """Return the keys that an action reads or writes, or copies for another resource."""
        (moment, action, state, _) = taken
        group = resources[0].group
        event, seen = (moment.line.event, moment.line.observed) if moment else (action.event, None)
        paths = [key_path(key) for tree in seen.registry.values() for key in tree] if seen else []
        if isinstance(event, Write):
            # If the group's starts and stops are spelled out, only a write on its owner counts.
            if fold(event.node) == group.owner.value(state) or group not in self._stepwise:
                paths.append(self._definition.accesses.path_of(event))
        elif moment is None and isinstance(event, _Transfer):
            other = self._log.resource_of(event)
            if other and other not in resources:
                paths += (checkpoint.path for checkpoint in other.checkpoints)
        return paths

    def _concerns(self, taken: Taken, resources: Sequence[Resource]) -> bool:
        """Return whether an action can see how far the work on some resources of a group is."""
        (moment, action, _, _) = taken
        log = self._log
        group = resources[0].group
        event, seen = (moment.line.event, moment.line.observed) if moment else (action.event, None)
        if moment and not isinstance(event, Write):
            if isinstance(action.subject, Group):
                return False
            if log.group_of(event) in {None, group} and not isinstance(event, events.Observe):
                if not self._may_leave_work(moment, group):
                    return True
                if moment.part is not LinePart.OBSERVATION:  # That part is a poll like any other.
                    return False
        is_poll = seen and any(
            (seen.states, seen.owners, seen.groups, seen.stored, seen.containers)
        )
        if is_poll and not isinstance(event, events.RunEvent):
            return True
        paths = self._paths_used(taken, resources)
        return any(
            overlap(c.path, path) for r in resources for c in r.checkpoints for path in paths
        )

    def _line(self, position: int, moment: Moment) -> None:
        _, action, _, after = self._run[position]
        line = moment.line
        group = action.subject
        if moment.part is LinePart.EFFECT and isinstance(line.event, events.RunEvent):
            self._run_event(position, moment, line.event)
        elif moment.part is LinePart.EFFECT and self._is_like_hidden_step(position, line.event):
            self._hidden(position)
            self._mark(moment)
        elif moment.part is LinePart.EFFECT:
            self._effect(position, moment)
        elif moment.part is LinePart.OBSERVATION and id(line) not in self._observed:
            _, seen = _split(self._history.step(moment, 0).observed)
            self._mark(moment, observed=self._visible(position, seen))
        elif isinstance(group, Group) and group in self._open and self._open[group].source is line:
            self._mark(moment, at=self._now, done=None, **self._closing(group))
        self._close_finished(position, after)
        if line.at is not None and moment.part is LinePart.EFFECT:
            self._now = line.at

    def _is_like_hidden_step(self, position: int, event: events.Event) -> bool:
        """Return whether a logged step of the service is translated as the hidden step would be.

        In a stepwise translation, a call includes that step. And where calls overlap, the
        model would need the very order in which a logged capture has something to copy.
        """
        group = self._log.group_of(event)
        if group is None or event.traits.origin != "service" or position == self._rejected:
            return False
        is_transfer = isinstance(event, _Transfer) and self._history.has_choices
        return self._has_checked_data and (group in self._stepwise or is_transfer)

    def _mark(self, moment: Moment, **changes: object) -> Step:
        """Add a step of a line in which nothing happens."""
        return self._add(
            moment, **{"event": _OBSERVE, "returned": None, "observed": None} | changes
        )

    def _effect(self, position: int, moment: Moment) -> None:
        event = moment.line.event
        group = self._log.group_of(moment.line.event)
        if event.traits.can_change("nodes", "quorum"):
            self._keep_offline(position, RUNNING)
        slow = [*self._slow_groups(position, moment)]
        is_request = type(event) in REQUESTS
        if not is_request:
            for other in slow:
                self._open[other] = self._mark(moment, **self._opening(other))
        changes = self._changed_call(position, moment, slow)
        is_poll = isinstance(event, events.Observe)
        seen = self._history.step(moment, 0).observed
        look = position if is_poll else self._next_part(position, moment, LinePart.OBSERVATION)
        takes_time = slow or (group and group in self._stepwise) or "event" in changes
        # A planned capture can come between a write and what its line sees.
        takes_time = takes_time or (self._is_planned and event.traits.is_write)
        if look is None or (takes_time and not is_poll):
            seen, _ = _split(seen)
        else:
            self._observed.add(id(moment.line))
            seen = self._visible(look, seen)
        step = self._add(moment, observed=seen, **changes)
        if is_request and slow:
            self._open[slow[0]] = step
        if group and group in self._stepwise and type(event) is events.OfflineClusterResource:
            self._give_up_failed(position, group)
        if isinstance(event, events.RestoreClusterDatabase):  # It brings back persistent states.
            self._keep_offline(position, (*RUNNING, OFFLINE, FAILED, DELETED))
            for other in (candidate for candidate in slow if candidate in self._stepwise):
                self._implied(position, _OBSERVE, **self._closing(other))

    def _give_up_failed(self, position: int, group: Group) -> None:
        """Take offline the failed resources that a request has stopped.

        In `2 FailClusterResource A`, `3 offline A 0`, no hidden stop follows, because A is not
        running. The model would keep it failed, and start it after the next failover.
        """
        _, _, before, after = self._run[position]
        for member in group.members:
            if member.state.value(before) == FAILED and not member.persistent_online.value(after):
                self._implied(position, events.Died(member.name))

    def _keep_offline(self, position: int, earlier_states: Sequence[str]) -> None:
        """Keep the model from restarting an application, which only a `Started` line may do."""
        _, _, before, after = self._run[position]
        for resource in (
            resource
            for resource in self._log.resources.values()
            if resource.group in self._stepwise
        ):
            if (
                resource.state.value(after) == OFFLINE
                and resource.state.value(before) in earlier_states
            ):
                self._implied(position, events.Died(resource.name), **self._closing(resource))

    def _changed_call(self, position: int, moment: Moment, slow: list[Group]) -> dict[str, object]:
        """Return how the step of a call differs from its line."""
        line = moment.line
        group = self._log.group_of(moment.line.event)
        has_effect = self._run[position].action.event is line.event
        if moment.is_open or (line.returned == UNKNOWN and not has_effect):
            return {"event": _OBSERVE, "variant": int(id(moment) not in self._landed)}
        if isinstance(line.event, events.FailClusterResource | events.Died) and not has_effect:
            return {"event": self._run[position].action.event, "returned": None}
        if not (group and type(line.event) in REQUESTS):
            return {}
        has_failed = reports_failure(self._log, moment)
        is_accepted = has_failed or status_of(line) in ACCEPTED
        if (
            group in self._stepwise and is_accepted
        ):  # The hidden steps that carry it out are the calls.
            return {"event": _OBSERVE, "returned": None}
        is_pending = is_accepted and self._next_part(position, moment, LinePart.RETURN) is None
        changes = self._opening(slow[0]) if slow else {}
        if is_pending and slow:
            return changes | {"returned": _PENDING}
        return changes | {"returned": None} if has_failed else changes

    def _slow_groups(self, position: int, moment: Moment) -> Iterator[Group]:
        """Yield the groups in which something can see the work that a line causes."""
        (_, _, before, after) = self._run[position]
        event = moment.line.event
        if event.traits.is_write:
            return
        for group in (group for group in self._log.groups.values() if group.members):
            if group in self._stepwise:
                yield from [group] if isinstance(event, events.RestoreClusterDatabase) else ()
            elif group.busy_with.value(after) != group.busy_with.value(before):
                is_slow = group in self._open or self._is_work_seen(position, group)
                yield from [group] if is_slow else ()

    def _is_work_seen(self, position: int, group: Group) -> bool:
        for later in range(position + 1, len(self._run)):
            if self._run[later].action.subject is group:
                self._at_once[group] = later
                return False
            if self._concerns(self._run[later], group.members):
                return True
        return False

    def _next_part(self, position: int, origin: Moment, part: LinePart) -> int | None:
        """Return the position of another part of a line, if no other line comes first."""
        for later in range(position + 1, len(self._run)):
            moment, action, _, _ = self._run[later]
            if moment is None and isinstance(action.subject, Moment):
                return None  # the late effect of a call that never returned
            if moment and (moment.line is not origin.line or moment.part is part):
                return later if moment.line is origin.line else None
        return None

    def _run_event(self, position: int, moment: Moment, event: events.RunEvent) -> None:
        resource = self._log.resource_of(event) or self._log.resources[fold(event.resource)]
        group = resource.group
        name = resource.name
        node = moment.node
        here = Observation(owners={group.name: event.node})
        seen = self._history.step(moment, 0).observed or here
        seen = replace(seen, states={name: ONLINE}, groups={}, owners=here.owners)
        self._now = self._now if moment.line.at is None else moment.line.at
        if isinstance(event, events.Started):
            self._arrive(position, group)
            self._arrived.discard(group)
            start = events.OnlineClusterResource(name)
            self._mark(moment, event=start, observed=seen, node=node, **self._closing(resource))
            return
        if position == self._rejected or seen.registry or seen.containers or seen.stored:
            self._mark(moment, observed=seen, node=node)
        if position == self._rejected:
            return
        if self._dies_at_stop and is_termination(self._log, self._run[position]):
            self._add(moment, event=events.Died(name), observed=None, node=node)
        else:
            stop = events.OfflineClusterResource(name)
            self._stop(position, resource, self._add(moment, event=stop, observed=here, node=node))

    def _visible(self, position: int, seen: Observation | None) -> Observation | None:
        """Remove the polled states and owners that differ from those of the model at a position.

        The guards let a poll lag behind the application's lines or run ahead of them. The model
        does not, and would reject the poll.
        """
        if seen is None or position == self._rejected or not self._log.is_timed or not seen.is_poll:
            return seen
        log = self._log
        state = self._run[position].before

        def is_current(group: Group) -> bool:
            return not down(group.owner.value(state)).value(state)

        def is_true(resource: Resource, label: str) -> bool:
            # In the model, a request makes all the resources that it concerns pending at once.
            if resource.group in self._open and (resource.providers or resource.dependents):
                return False
            if self._dies_at_stop and resource.must_stop.value(state) == TERMINATED:
                return False
            return resource.state.value(state) == label and not (
                resource.group in self._stepwise and label == FAILED
            )

        groups = {
            name: label
            for name, label in seen.groups.items()
            if all(is_true(r, label) for r in log.groups[fold(name)].members)
            or (
                label != PENDING
                and log.groups[fold(name)] not in self._stepwise
                and is_current(log.groups[fold(name)])
            )
        }
        states = {
            name: label
            for name, label in seen.states.items()
            if is_true(self._existing(position, log.resources[fold(name)]), label)
        }
        owners = {
            name: node for name, node in seen.owners.items() if is_current(log.groups[fold(name)])
        }
        return replace(seen, states=states, owners=owners, groups=groups)


def is_termination(log: Log, taken: Taken) -> bool:
    """Return whether an action is the `Stopped` line of a resource that has failed."""
    event = taken.action.event
    resource = log.resource_of(event) if isinstance(event, events.Stopped) else None
    return resource is not None and resource.must_stop.value(taken.before) == TERMINATED


def _split(seen: Observation | None) -> tuple[Observation | None, Observation | None]:
    """Separate the results of a call from what was read after it."""
    if seen is None:
        return None, None
    results = Observation(
        checkpoints=seen.checkpoints,
        output=seen.output,
        bytes_returned=seen.bytes_returned,
        logged=seen.logged,
        backup_files=seen.backup_files,
    )
    later = replace(
        seen, checkpoints={}, output=None, bytes_returned=None, logged=None, backup_files={}
    )
    return None if results == Observation() else results, None if later == Observation() else later
