"""Compare the analysis, the transition system and the reference model on one design."""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property

from clusckpt.design.collisions import find_conflicts
from clusckpt.design.collisions.witness_schedule import schedule, snapshot
from clusckpt.design.collisions.witness_setup import Roles, assign_roles, initial_header, marker_of
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import Part, Rulebook, rulebook
from clusckpt_model.state import CheckpointKind, ClusterState
from clusckpt_model.steps import step
from clusckpt_proofs.exactness.designs import NODES, RESOURCES, Design, designs
from clusckpt_spec.api.states import ResourceState, state_label
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.readings import KB174070, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table, element_number
from clusckpt_spec.system.symbols import ONLINE, Scope

EXACT_READINGS: tuple[Reading, ...] = (MSCS_PAGE, KB174070, MS_CMRP, WINDOWS_OBSERVED)
"""The readings under which the analysis is exact, which are those of Windows.

Under `live-pair`, which only replicates to other nodes, no data is lost on a shared node that
neither resource can leave. `vcs-regrep` does not restore on the node where a resource last ran, so
it needs one more node. For these products a finding means that data can be lost, but not
necessarily with two nodes.
"""

_LIFECYCLE_ACTIONS = frozenset(
    {
        "capture",
        "begin_online",
        "restore",
        "complete_online",
        "begin_offline",
        "save",
        "complete_offline",
        "fail",
        "move",
        "crash",
        "failover",
        "join",
    }
)
"""The actions that are explored. Checkpoint lists do not change."""

_EMPTY = 1
_CAPTURE_DELAY = CaptureDelayPasses()

BATCH_SIZE = 20
"""The number of designs in one batch."""

_BY_NAME = {reading.name: reading for reading in EXACT_READINGS}


@dataclass(frozen=True)
class DesignComparison:
    """The resources that lose data according to each method, and the number of states searched."""

    design: Design
    reading: str
    flagged: frozenset[str]
    lost: frozenset[str]
    executed: frozenset[str]
    states: int

    @property
    def agrees(self) -> bool:
        """Whether all three methods name the same resources."""
        return self.flagged == self.lost == self.executed


def compare_design(design: Design, reading: Reading) -> DesignComparison:
    """Run the analysis, the transition system and the reference model on a design."""
    search = _StateSearch(design, reading)
    return DesignComparison(
        design,
        reading.name,
        flagged(design),
        frozenset(RESOURCES[number] for number in search.losers),
        executed(design, reading),
        len(search.states),
    )


def flagged(design: Design) -> frozenset[str]:
    """Return the resources for which the analysis reports a conflict."""
    conflicts = find_conflicts(design.cluster).conflicts
    return frozenset(name for conflict in conflicts for name in conflict.resources)


def executed(design: Design, reading: Reading) -> frozenset[str]:
    """Return the resources of each conflict whose schedule loses data on the reference model."""
    cluster = design.cluster
    rules = rulebook(reading)
    lost: set[str] = set()
    for conflict in find_conflicts(cluster).conflicts:
        roles = assign_roles(cluster, conflict)
        if any(_is_lost(state, roles) for state in _final_states(cluster, roles, rules)):
            lost |= {roles.replaced.resource, roles.replacing.resource}
    return frozenset(lost)


def _final_states(cluster: Cluster, roles: Roles, rules: Rulebook) -> set[ClusterState]:
    """Return the possible final states, if every event succeeds and every capture completes.

    There can be several, because some captures are optional.
    """
    states = {initial_state(initial_header(cluster, roles))}
    for event in schedule(roles):
        outcomes = {*step(state, event, rules) for state in states}
        succeeded = {outcome.state for outcome in outcomes if outcome.is_completed}
        states = {
            outcome.state for state in succeeded for outcome in step(state, _CAPTURE_DELAY, rules)
        }
    return states


def _is_lost(state: ClusterState, roles: Roles) -> bool:
    """Return whether one resource is online on the shared node with the other's data."""
    now = snapshot(state, roles)
    kind = roles.key.root.kind
    part = Part.REGISTRY if kind is CheckpointKind.REGISTRY else Part.CONTAINER
    has_foreign_data = now[part, roles.node] == marker_of(roles.replacing)
    return has_foreign_data and now[Part.STATE, roles.replaced.resource] == state_label(
        ResourceState.ONLINE
    )


class _StateSearch:
    """An exhaustive search of the transition system that records which resources lose data."""

    def __init__(self, design: Design, reading: Reading) -> None:
        self.design = design
        self.reading = reading
        self.states: set[Concrete] = set()
        self.losers: set[int] = set()
        self._visit()

    @cached_property
    def program(self) -> Program:
        """The compiled transition system for the design."""
        keys = range(self.design.forest.size)
        under = tuple(tuple(self.design.forest.under(p, k) for k in keys) for p in keys)
        claims = tuple(tuple(key in roots for key in keys) for roots in self.design.roots)
        rigid = {
            "under": under,
            "possible": tuple(
                tuple(node in hosts for node in range(len(NODES))) for hosts in self.design.hosts
            ),
            "claims": claims,
            "covers": tuple(
                tuple(any(given[p] and under[p][k] for p in keys) for k in keys) for given in claims
            ),
            "alone": (False,) * len(RESOURCES),
            "absent": 0,
            "empty": _EMPTY,
        }
        scope = Scope(node=len(NODES), resource=len(RESOURCES), key=len(keys), data=2)
        return Program(CHECKPOINTS, self.reading, scope, rigid)

    @cached_property
    def instances(self) -> list[Instance]:
        """The action instances to explore."""
        return [
            instance for instance in self.program.instances if instance[0] in _LIFECYCLE_ACTIONS
        ]

    def _start(self) -> Concrete:
        """Return the state in which all keys exist and each resource is offline with its copies."""
        program = self.program
        claims = self.program.rigid["claims"]
        tables: dict[str, Table] = {
            entry.name: program.uniform(entry.name, False if entry.range == "bool" else 0)
            for entry in program.symbols
        }
        tables |= {
            "up": (True,) * len(NODES),
            "registry": program.uniform("registry", _EMPTY),
            "owner": tuple(hosts[0] for hosts in self.design.hosts),
            "checkpoint": claims,
            "stored": claims,
            "copy": tuple(
                tuple(
                    tuple(_EMPTY if given[p] and below else 0 for below in self._under(p))
                    for p in range(len(given))
                )
                for given in claims
            ),
        }
        return program.concrete(**tables)

    def _under(self, root: int) -> tuple[bool, ...]:
        row: tuple[bool, ...] = self.program.rigid["under"][root]
        return row

    def _visit(self) -> None:
        stack = [self._start()]
        self.states.update(stack)
        while stack:
            state = stack.pop()
            for instance in self.instances:
                after = self.program.step(state, instance)
                if after is None:
                    continue
                if instance[0] == "restore":
                    self.losers.update(self._losers(state, *instance[1]))
                if after not in self.states:
                    self.states.add(after)
                    stack.append(after)

    def _losers(self, state: Concrete, restored: int, root: int) -> list[int]:
        """Return the online resources whose trees are overwritten by this restore."""
        names = [entry.name for entry in self.program.symbols]
        status, owner = (state[names.index(name)] for name in ("status", "owner"))
        return [
            number
            for number in range(len(RESOURCES))
            if number != restored
            and status[number] == element_number(ONLINE)
            and owner[number] == owner[restored]
            and any(self._overlap(root, own) for own in self.design.roots[number])
        ]

    def _overlap(self, root: int, other: int) -> bool:
        under = self.design.forest.under
        return under(root, other) or under(other, root)


def plan_batches(names: Sequence[str]) -> list[tuple[str, int]]:
    """Return every batch, as a reading name and the index of its first design."""
    firsts = range(0, sum(1 for _ in designs()), BATCH_SIZE)
    return [(name, first) for name in names for first in firsts]


def compare_batch(batch: tuple[str, int]) -> list[DesignComparison]:
    """Compare the designs of one batch."""
    name, first = batch
    return [
        compare_design(design, _BY_NAME[name])
        for design in list(designs())[first : first + BATCH_SIZE]
    ]
