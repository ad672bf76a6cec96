"""Run each cause on the reference model, and keep the runs that end as the facts say."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import product
from typing import Final

from msgspec import structs

from clusckpt.design.plans import Goal, Placeholder, after_captures, successors
from clusckpt.explain.causes import HYPOTHESES, Cause
from clusckpt.explain.facts import Facts, Names, Then
from clusckpt.explain.topology import Topology
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.registry import key_from_written
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenKey, WrittenValue

ADDED: Final = Placeholder("NAME OF THE ADDED VALUE")
_GUEST: Final = "\0other service"
_BAD: Final = "\0wrong"
_MOVES: Final = (Then.FAILOVER, Then.FAILBACK)


@dataclass(frozen=True, slots=True)
class Setting:
    """The setting on the model. `first` owned the service at the change; `second` did not."""

    topology: Topology
    name: str
    value: WrittenValue | None
    first: str
    second: str

    @property
    def good(self) -> WrittenKey:
        """The right contents of the key."""
        return {} if self.value is None else {self.name: self.value}

    @property
    def goal(self) -> Goal:
        """What a plan must achieve. If no value is named, the whole key must be right."""
        name = None if isinstance(self.name, Placeholder) else self.name
        return Goal(self.topology.service, self.topology.key, key_from_written(self.good), name)


def setting_of(names: Names, topology: Topology, facts: Facts) -> Setting:
    """Return the setting, with placeholders for what the user did not name."""
    passive = facts.on_owner is False
    first = names.running_on or ("" if passive else names.changed_on)
    second = names.changed_on if passive and fold(names.changed_on) != fold(first) else ""
    value = Placeholder("RIGHT VALUE") if names.should_be is None else names.should_be
    return Setting(
        topology,
        names.setting or Placeholder("NAME OF THE VALUE"),
        None if value == "" else value,
        first or Placeholder("ORIGINAL OWNER NODE"),
        second or Placeholder("OTHER NODE"),
    )


@dataclass(frozen=True, slots=True)
class Scenario:
    """One way in which a cause produces what was seen, and the states that it can end in."""

    cause: Cause
    facts: Facts
    states: frozenset[ClusterState]


def scenarios(facts: Facts, setting: Setting) -> list[Scenario]:
    """Return every scenario that is consistent with the facts."""
    found = []
    for cause, hypothesis in HYPOTHESES.items():
        # None of the other causes makes a repair on one node break the other.
        if facts.agrees_with(hypothesis.requires) and bool(facts.alternates) is (
            cause is Cause.MACHINE_BOUND
        ):
            variants = _variants(cause, facts.over(hypothesis.requires))
            found += [Scenario(cause, v, _end_states(cause, v, setting)) for v in variants]
    return [scenario for scenario in found if scenario.states]


def _variants(cause: Cause, facts: Facts) -> Iterator[Facts]:
    """Yield the facts with each value of `then` and `online` that the cause can have."""
    thens = {
        Cause.PASSIVE_NODE: (Then.NOTHING, Then.START),
        Cause.PASSIVE_EDIT: (Then.START, *_MOVES, Then.NOTHING),
        Cause.NOT_LISTED: (*_MOVES, Then.START, Then.NOTHING),
        Cause.OFFLINE_EDIT: (Then.START, *_MOVES),
        Cause.STARTED_OUTSIDE: (Then.START, *_MOVES),
        Cause.RECREATED: (Then.START, *_MOVES),
        Cause.SHARED_KEY: (Then.OTHER_SERVICE,),
    }.get(cause, _MOVES)
    then = facts.then
    if cause is Cause.SHARED_KEY and facts.copy_differs:
        then = None  # the start or move that was noticed may be that of the other service
    for variant, online in product(thens, (True, False)):
        wanted = variant is then or (then is None and variant is not Then.FAILBACK)
        wanted |= then is Then.REBOOT and variant in {Then.START, Then.FAILOVER}
        if wanted and facts.online in {None, online}:
            yield replace(facts, then=variant, online=online)


def _end_states(cause: Cause, facts: Facts, setting: Setting) -> frozenset[ClusterState]:
    goal = setting.goal
    changed = setting.second if facts.on_owner is False else setting.first

    def fits(state: ClusterState) -> bool:
        right = {name: goal.is_on(node) for name, node in state.nodes.items()}
        owner_right = right[state.owner_of(fold(goal.resource))]
        seen = owner_right == bool(facts.owner_right) and not all(right.values())
        return seen and facts.kept in {None, right[fold(changed)]}

    bad: WrittenKey = {setting.name: _BAD}
    states = set(filter(fits, _simulate(cause, facts, setting, bad, bad)))
    if states and facts.starts is False:
        if cause is Cause.OFFLINE_EDIT:
            # The usual history: a mistake was captured earlier, and another node never saw it.
            states |= _simulate(cause, facts, setting, bad, setting.good)
        if goal.name is None:
            states |= _simulate(cause, facts, setting, {**bad, ADDED: _BAD}, bad)
    if facts.starts is not True:
        holders = [events.OfflineClusterResource(name) for name, _ in setting.topology.holders]
        stopped = _run(states, *holders, events.OfflineClusterResource(goal.resource))
        running = {state for state in states if state.resource_state(goal.resource) == "Online"}
        down = stopped | _run(running, events.FailClusterResource(goal.resource))
        states = down if facts.starts is False else states | down
    return frozenset(after_captures(states, goal.key))


def _run(states: set[ClusterState], *history: events.AnyEvent) -> set[ClusterState]:
    for event in history:
        states = successors(states, event)
    return states


def _simulate(
    cause: Cause, facts: Facts, setting: Setting, first: WrittenKey, second: WrittenKey
) -> set[ClusterState]:
    """Run the incident, from the given contents of the key on the two nodes."""
    topology = setting.topology
    here = setting.first
    there = setting.second
    guest = cause is Cause.SHARED_KEY or bool(facts.shared and facts.copy_differs and facts.listed)
    cluster = _cluster(topology, here, there, listed=facts.listed is not False, guest=guest)
    registry = {here: {topology.key: first}, there: {topology.key: second}}
    start = [events.OnlineClusterResource(member.name) for member in topology.members]
    stop = [events.OfflineClusterResource(member.name) for member in topology.members]
    history: list[events.AnyEvent] = [*start]
    if guest:
        history.append(events.OnlineClusterResource(_GUEST))
    if facts.restore_failed:
        history.append(events.RegSetKeySecurity(there, topology.root, writable=False))
    history += () if facts.online else stop
    node = there if facts.on_owner is False or cause is Cause.MACHINE_BOUND else here
    if facts.recreated:
        history += (
            events.RegDeleteTree(node, topology.root),
            events.RegCreateKeyEx(node, topology.key),
        )
    if setting.value is not None:
        history.append(events.RegSetValueEx(node, topology.key, setting.name, setting.value))
    elif not facts.recreated:
        history.append(events.RegDeleteValue(node, topology.key, setting.name))
    history += () if facts.crashed else (events.CaptureDelayPasses(),)
    if facts.then is Then.START:
        history += (*stop, *start)
    elif facts.then is Then.OTHER_SERVICE:
        history.append(events.MoveClusterGroup(topology.guest, here))
    elif facts.then in _MOVES and facts.crashed:
        failover = events.FailoverClusterGroup(topology.group, there)
        history += (events.NodeCrash(here), failover, events.NodeJoin(here), *start)
    elif facts.then in _MOVES:
        history += (events.MoveClusterGroup(topology.group, there), *start)
    return _run({initial_state(Header(TRACE_FORMAT, cluster, registry=registry))}, *history)


def _cluster(topology: Topology, here: str, there: str, *, listed: bool, guest: bool) -> Cluster:
    holders = topology.holders if listed else ()
    resources = [
        structs.replace(
            member, registry_checkpoints=tuple(e for name, e in holders if name == member.name)
        )
        for member in topology.members
    ]
    groups = [Group(topology.group, here)]
    if guest:
        groups.append(Group(topology.guest, there))
        resources.append(Resource(_GUEST, topology.guest, registry_checkpoints=(holders[0][1],)))
    return Cluster(
        CLUSTER_FORMAT, (here, there), tuple(groups), tuple(resources), platform=topology.platform
    )
