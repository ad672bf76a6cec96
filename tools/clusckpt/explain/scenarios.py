"""Run each cause on the reference model, and keep the runs that end as the facts say."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from itertools import product
from typing import Final

from msgspec import structs

from clusckpt.design.plans import Goal, Placeholder, after_captures, successors
from clusckpt.explain.causes import HYPOTHESES, Cause
from clusckpt.explain.facts import Facts, Names, Then
from clusckpt.explain.moves import node_for_guest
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
_THIRD: Final = Placeholder("THIRD NODE")
_GUEST: Final = "\0other service"
_BAD: Final = "\0wrong"
_MOVES: Final = (Then.FAILOVER, Then.FAILBACK)


@dataclass(frozen=True, slots=True)
class Setting:
    """The setting on the model. `first` owned the service at the change; `second` did not.

    If nothing shows who owned the service, `first` is `changed_on`, the node of the change.
    `can_be_restored` is false if no checkpoint covers the key, so that no start overwrites it.
    """

    topology: Topology
    name: str
    value: WrittenValue | None
    first: str
    second: str
    changed_on: str = ""
    can_be_restored: bool = True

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
    if facts.then is Then.OTHER_SERVICE:
        second = second or node_for_guest(topology, first)
    value = Placeholder("RIGHT VALUE") if names.should_be is None else names.should_be
    # A root that is listed in the native view may really be in the other one.
    is_listed = topology.listed or topology.below or topology.listed_natively()
    is_shared = topology.guests or facts.shared or facts.then is Then.OTHER_SERVICE
    return Setting(
        topology,
        names.setting or Placeholder("NAME OF THE VALUE"),
        None if value == "" else value,
        first or Placeholder("ORIGINAL OWNER NODE"),
        second or Placeholder("OTHER NODE"),
        names.changed_on,
        can_be_restored=facts.listed is not False
        or any((is_listed, is_shared, facts.restore_failed)),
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
        Cause.OFFLINE_EDIT: (Then.START, *_MOVES, Then.NOTHING),
        Cause.STARTED_OUTSIDE: (Then.START, *_MOVES, Then.NOTHING),
        Cause.RECREATED: (Then.START, *_MOVES, Then.NOTHING),
        Cause.SHARED_KEY: (Then.OTHER_SERVICE,),
    }.get(cause, _MOVES)
    then = facts.then
    if cause is Cause.SHARED_KEY and facts.copy_differs:
        then = None  # the start or move that was noticed may be that of the other service
    for variant, online in product(thens, (True, False)):
        wanted = then in {None, variant}
        wanted |= then is Then.REBOOT and variant in {Then.START, Then.FAILOVER}
        if wanted and facts.online in {None, online}:
            # The user found the wrong value on the owner, unless it can have been on another node.
            is_back = variant is Then.FAILBACK and facts.listed is False
            elsewhere = variant is Then.NOTHING or is_back
            owner_right = facts.owner_right if elsewhere else bool(facts.owner_right)
            yield replace(facts, then=variant, online=online, owner_right=owner_right)


def _end_states(cause: Cause, facts: Facts, setting: Setting) -> frozenset[ClusterState]:
    goal = setting.goal
    if facts.on_owner is False and setting.first == setting.changed_on:
        setting = replace(setting, first=setting.second, second=setting.first)
    changed = setting.second if facts.on_owner is False else setting.first

    def fits(state: ClusterState) -> bool:
        right = {name: goal.is_on(node) for name, node in state.nodes.items()}
        owner = state.owner_of(fold(goal.resource))
        end = Facts(
            owner_right=right[owner],
            kept=right[fold(changed)],
            on_changed_node=owner == fold(changed),
        )
        return facts.agrees_with(end) and not all(right.values())

    def simulate(first: WrittenKey, others: WrittenKey) -> set[ClusterState]:
        targets = _targets(cause, facts, setting)
        runs = (_simulate(cause, facts, setting, target, first, others) for target in targets)
        return {*run for run in runs}

    bad: WrittenKey = {setting.name: _BAD}
    states = set(filter(fits, simulate(bad, bad)))
    if states and facts.starts is False:
        if cause is Cause.OFFLINE_EDIT:
            # The usual history: a mistake was captured earlier, and another node never saw it.
            states |= simulate(bad, setting.good)
        if goal.name is None:
            states |= simulate({**bad, ADDED: _BAD}, bad)
    if facts.starts is not True or facts.stopped:
        holders = [events.OfflineClusterResource(name) for name, _ in setting.topology.holders]
        stopped = _run(states, *holders, events.OfflineClusterResource(goal.resource))
        running = {state for state in states if state.resource_state(goal.resource) == "Online"}
        down = stopped | _run(running, events.FailClusterResource(goal.resource))
        states = down if facts.starts is False else states | down
    return frozenset(after_captures(states, goal.key))


def _targets(cause: Cause, facts: Facts, setting: Setting) -> Iterator[str]:
    """Yield where the service can have moved. A change on a passive node survives on a third."""
    yield setting.second
    design = setting.topology.design
    may_have_third = design is None or "nodes" in design.not_known or design.nodes[2:]
    matters = cause is Cause.PASSIVE_EDIT or facts.on_changed_node is False
    if may_have_third and matters and facts.on_owner is False and facts.then in _MOVES:
        yield _THIRD


def _run(states: set[ClusterState], *history: events.AnyEvent) -> set[ClusterState]:
    for event in history:
        states = successors(states, event)
    return states


def _simulate(
    cause: Cause, facts: Facts, setting: Setting, target: str, first: WrittenKey, others: WrittenKey
) -> set[ClusterState]:
    """Run the incident, from the given contents of the key on the first node and the others."""
    topology = setting.topology
    here = setting.first
    there = setting.second
    guest = cause is Cause.SHARED_KEY or bool(facts.shared and facts.copy_differs and facts.listed)
    registry = {
        node: {topology.key: first if node == here else others} for node in (here, there, target)
    }
    cluster = _cluster(topology, tuple(registry), listed=facts.listed is not False, guest=guest)
    start = [events.OnlineClusterResource(member.name) for member in topology.members]
    stop = [events.OfflineClusterResource(member.name) for member in topology.members]
    history: list[events.AnyEvent] = [*start]
    if guest:
        history.append(events.OnlineClusterResource(_GUEST))
    if cause is Cause.RESTORE_FAILED:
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
    history += _sequel(facts, topology, here, target)
    return _run({initial_state(Header(TRACE_FORMAT, cluster, registry=registry))}, *history)


def _sequel(facts: Facts, topology: Topology, here: str, target: str) -> list[events.AnyEvent]:
    """Return what happened after the change."""
    start = [events.OnlineClusterResource(member.name) for member in topology.members]
    stop = [events.OfflineClusterResource(member.name) for member in topology.members]
    history: list[events.AnyEvent] = []
    if facts.then is Then.START:
        history += (*stop, *start)
    elif facts.then is Then.OTHER_SERVICE:
        history.append(events.MoveClusterGroup(topology.guest, here))
    elif facts.then in _MOVES and facts.crashed:
        failover = events.FailoverClusterGroup(topology.group, target)
        history += (events.NodeCrash(here), failover, events.NodeJoin(here), *start)
    elif facts.then in _MOVES:
        history += (events.MoveClusterGroup(topology.group, target), *start)
    if facts.then is Then.FAILBACK:
        history += (events.CaptureDelayPasses(), events.MoveClusterGroup(topology.group, here))
    return history


def _cluster(topology: Topology, nodes: tuple[str, ...], *, listed: bool, guest: bool) -> Cluster:
    here, there, *_ = nodes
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
        CLUSTER_FORMAT, nodes, tuple(groups), tuple(resources), platform=topology.platform
    )
