"""Finite scopes: clusters small enough to compare the model and the system on every state."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from itertools import chain, product
from typing import ClassVar

from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded, FoldedPath, fold, fold_path, lies_under, parse_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, value_of
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.readings import (
    KB174070,
    LIVE_PAIR,
    MS_CMRP,
    MSCS_PAGE,
    VCS_REGREP,
    WINDOWS_OBSERVED,
    Reading,
)
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.compiler import Program, Table
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.system import Specification

BACKUP_PATH = "B"
"""The path of the only backup. The transition system models a single backup."""

VALUE_NAME = "v"

DATABASE = frozenset({"BackupClusterDatabase", "RestoreClusterDatabase"})
NODES = frozenset({"NodeCrash", "NodeJoin", "FailoverClusterGroup"})
HANDLES = frozenset({"RegOpenKeyEx", "RegCloseKey"})
COPIES = frozenset({"LoseStoredCopy", "RecreateCheckpoints"})
CREATION = frozenset({"CreateClusterResource"})
ENDS = frozenset({"FailClusterResource", "DllTerminate"})
ONLINE = frozenset({"OnlineClusterResource"})
WRITES = frozenset({"RegCreateKeyEx"})
"""The events that create a key, in scopes whose keys have no values."""

_ACTIONS = {
    "BackupClusterDatabase": "backup",
    "RestoreClusterDatabase": "restore_database",
    "NodeCrash": "crash",
    "NodeJoin": "join",
    "FailoverClusterGroup": "failover",
    "FailClusterResource": "fail",
    "DllTerminate": "terminate",
    "RegOpenKeyEx": "block",
    "RegCloseKey": "unblock",
    "LoseStoredCopy": "lose_copy",
    "RecreateCheckpoints": "recreate",
    "CreateClusterResource": "create",
    "OnlineClusterResource": "begin_online",
    "RegCreateKeyEx": "write",
}
"""The system action that becomes impossible when each event is left out."""


@dataclass(frozen=True)
class FiniteScope:
    """A finite scope: a small cluster, by default with each resource in its own group.

    `contents` is the number of values that an existing key can have: empty, then 1, 2 and so on.
    `impossible` lists the (resource, node) pairs in which the node is not a possible owner.
    `left_out` names events that are omitted to keep the state space small. With `one_group`, all
    resources share a group and each depends on the previous one. The transition system has no
    groups or dependencies, so it then allows more than the model.
    """

    name: str
    nodes: int
    resources: int
    keys: tuple[str, ...]
    contents: int
    reading: Reading = MSCS_PAGE
    impossible: frozenset[tuple[int, int]] = frozenset()
    left_out: frozenset[str] = frozenset()
    one_group: bool = False

    specification: ClassVar[Specification] = CHECKPOINTS
    """The system that is compared. Each of the other systems has a subclass."""
    codes: ClassVar[tuple[ControlCode, ...]] = (
        ControlCode.ADD_REGISTRY_CHECKPOINT,
        ControlCode.DELETE_REGISTRY_CHECKPOINT,
    )
    """The control codes that are sent with each key."""

    @property
    def node_names(self) -> list[str]:
        """The names of the nodes."""
        return [f"N{number + 1}" for number in range(self.nodes)]

    @property
    def resource_names(self) -> list[str]:
        """The names of the resources."""
        return [f"R{number + 1}" for number in range(self.resources)]

    @cached_property
    def groups(self) -> list[str]:
        """The group name of each resource, such as GR1 for R1."""
        return ["G" if self.one_group else f"G{name}" for name in self.resource_names]

    @property
    def only_forward(self) -> bool:
        """Whether only model steps are checked, because the system allows more than the model.

        The system has no groups, and it replicates a tree at any time rather than only on capture.
        """
        return self.one_group or self.reading.product.restore_when == "continuous"

    @property
    def missing_actions(self) -> frozenset[str]:
        """The system actions whose events are left out."""
        return frozenset(_ACTIONS[name] for name in self.left_out if name in _ACTIONS)

    def members(self, group: Folded) -> list[int]:
        """Return the numbers of the resources in a group."""
        return [number for number, name in enumerate(self.groups) if fold(name) == group]

    @cached_property
    def folded_nodes(self) -> list[Folded]:
        """The case-folded node names."""
        return [fold(name) for name in self.node_names]

    @cached_property
    def paths(self) -> list[FoldedPath]:
        """The parsed and case-folded key paths."""
        return [fold_path(parse_path(key)) for key in self.keys]

    @cached_property
    def data(self) -> list[RegistryKey | None]:
        """The possible contents of a key, indexed by their number in the transition system."""
        values = range(1, self.contents)
        filled = [EMPTY_KEY.with_value(value_of(VALUE_NAME, number)) for number in values]
        return [None, EMPTY_KEY, *filled]

    @cached_property
    def rules(self) -> Rulebook:
        """The rulebook of the reading."""
        return rulebook(self.reading)

    @cached_property
    def program(self) -> Program:
        """The compiled transition system for this scope, without history variables."""
        scope = Scope(self.nodes, self.resources, len(self.keys), self.contents + 1)
        return Program(self.specification, self.reading, scope, self._rigid())

    def _rigid(self) -> dict[str, Table]:
        possible = tuple(
            tuple((resource, node) not in self.impossible for node in range(self.nodes))
            for resource in range(self.resources)
        )
        return {
            "under": tuple(tuple(lies_under(p, k) for k in self.paths) for p in self.paths),
            "possible": possible,
            "claims": ((True,) * len(self.keys),) * self.resources,
            "covers": ((True,) * len(self.keys),) * self.resources,
            "alone": (False,) * self.resources,
            "absent": 0,
            "empty": 1,
        }

    @cached_property
    def header(self) -> Header:
        """The initial cluster: empty registries, and every resource offline on N1."""
        groups = tuple(Group(name, owner="N1") for name in sorted(set(self.groups)))
        names = self.resource_names
        resources = tuple(
            Resource(
                name,
                group=self.groups[number],
                possible_owners=self._possible_owners(number),
                dependencies=(names[number - 1],) if self.one_group and number else (),
            )
            for number, name in enumerate(names)
        )
        cluster = Cluster(CLUSTER_FORMAT, tuple(self.node_names), groups, resources)
        return Header(TRACE_FORMAT, cluster, title=self.name)

    @cached_property
    def start(self) -> ClusterState:
        """The initial state of the model."""
        return initial_state(self.header)

    @cached_property
    def events(self) -> tuple[AnyEvent, ...]:
        """All events of the scope, except those in `left_out`."""
        return tuple(event for event in self._events() if type(event).__name__ not in self.left_out)

    def _events(self) -> Iterator[AnyEvent]:
        return chain(self._writes(), self._requests(), self._node_events(), self._internal())

    def _possible_owners(self, resource: int) -> tuple[str, ...]:
        numbered = enumerate(self.node_names)
        return tuple(name for node, name in numbered if (resource, node) not in self.impossible)

    def _writes(self) -> Iterator[AnyEvent]:
        for node, key in product(self.node_names, self.keys):
            yield events.RegCreateKeyEx(node, key)
            yield events.RegDeleteTree(node, key)
            yield events.RegOpenKeyEx(node, key)
            yield events.RegCloseKey(node, key)
            if self.contents > 1:
                yield events.RegDeleteValue(node, key, VALUE_NAME)
            for number in range(1, self.contents):
                yield events.RegSetValueEx(node, key, VALUE_NAME, number)

    def _requests(self) -> Iterator[AnyEvent]:
        for resource, group in zip(self.resource_names, self.groups, strict=True):
            for code, key in product(self.codes, self.keys):
                yield events.ClusterResourceControl(resource, code.value, key)
            yield events.OnlineClusterResource(resource)
            yield events.OfflineClusterResource(resource)
            yield events.FailClusterResource(resource)
            yield events.DeleteClusterResource(resource)
            yield events.CreateClusterResource(resource, group)
            yield events.RecreateCheckpoints(resource)
            for key in self.keys:
                yield events.LoseStoredCopy(resource, key)
            for node in self.node_names:
                yield events.MoveClusterGroup(group, node)

    def _node_events(self) -> Iterator[AnyEvent]:
        yield events.BackupClusterDatabase(BACKUP_PATH)
        for node in self.node_names:
            yield events.NodeCrash(node)
            yield events.NodeJoin(node)
            yield events.RestoreClusterDatabase(BACKUP_PATH, node)

    def _internal(self) -> Iterator[AnyEvent]:
        for resource, group in zip(self.resource_names, self.groups, strict=True):
            yield events.BringOnline(resource)
            yield events.TakeOffline(resource)
            yield events.DllOnline(resource)
            yield events.DllOffline(resource)
            yield events.DllTerminate(resource)
            for key in self.keys:
                yield events.RestoreCheckpoint(resource, key)
                yield events.CaptureCheckpoint(resource, key)
                if self.rules.delays_captures:
                    yield events.TakeSnapshot(resource, key)
                    yield events.StoreSnapshot(resource, key)
            for node in self.node_names:
                yield events.FailoverClusterGroup(group, node)
        yield events.CaptureDelayPasses()


_RARE = HANDLES | COPIES | CREATION
"""Events that are left out of every scope that does not specifically test them."""

_BEYOND_LIFECYCLE = DATABASE | NODES | _RARE

_AT_REST = _BEYOND_LIFECYCLE | ONLINE | ENDS
"""The events left out of a scope whose resources stay offline."""

FINITE_SCOPES: tuple[FiniteScope, ...] = (
    FiniteScope("one node, backup", 1, 1, ("A",), 2, left_out=_RARE),
    FiniteScope("two nodes, one key", 2, 1, ("A",), 2, left_out=DATABASE | _RARE),
    FiniteScope(
        "one possible owner",
        2,
        1,
        ("A",),
        1,
        impossible=frozenset({(0, 1)}),
        left_out=_RARE | ENDS,
    ),
    FiniteScope("nested roots", 1, 1, ("A", "A\\B"), 1, left_out=DATABASE | _RARE),
    FiniteScope(
        "a key beside nested ones", 1, 1, ("A", "A\\B", "C"), 1, left_out=_BEYOND_LIFECYCLE | ENDS
    ),
    FiniteScope("nested roots on two nodes", 2, 1, ("A", "A\\B"), 1, left_out=_BEYOND_LIFECYCLE),
    FiniteScope(
        "nested roots, saved", 1, 1, ("A", "A\\B"), 2, KB174070, left_out=_BEYOND_LIFECYCLE
    ),
    FiniteScope("shared root", 1, 2, ("A",), 2, left_out=_BEYOND_LIFECYCLE),
    FiniteScope(
        "nested roots of two resources", 1, 2, ("A", "A\\B"), 1, left_out=_BEYOND_LIFECYCLE | ENDS
    ),
    FiniteScope("open handles", 1, 1, ("A", "A\\B"), 1, left_out=_BEYOND_LIFECYCLE - HANDLES),
    FiniteScope("lost copies", 2, 1, ("A",), 2, left_out=_BEYOND_LIFECYCLE - COPIES - CREATION),
    FiniteScope("open handles on two nodes", 2, 1, ("A",), 2, left_out=_AT_REST - HANDLES),
    FiniteScope(
        "lost copies of nested roots",
        1,
        1,
        ("A", "A\\B"),
        1,
        left_out=_AT_REST - COPIES - CREATION - NODES,
    ),
    FiniteScope("lost copies of two resources", 1, 2, ("A",), 1, left_out=_AT_REST - COPIES),
    FiniteScope("failover of two resources", 2, 2, ("A",), 1, left_out=(_AT_REST | WRITES) - NODES),
    FiniteScope("one group", 2, 2, ("A",), 1, left_out=_BEYOND_LIFECYCLE, one_group=True),
    FiniteScope("ms-cmrp, one key", 2, 1, ("A",), 2, MS_CMRP, left_out=DATABASE | _RARE),
    FiniteScope("ms-cmrp, hindrances", 1, 1, ("A",), 2, MS_CMRP, left_out=DATABASE | NODES),
    FiniteScope("ms-cmrp, shared root", 1, 2, ("A",), 1, MS_CMRP, left_out=_BEYOND_LIFECYCLE),
    FiniteScope("observed, one key", 2, 1, ("A",), 2, WINDOWS_OBSERVED, left_out=DATABASE | _RARE),
    FiniteScope(
        "observed, hindrances", 1, 1, ("A",), 2, WINDOWS_OBSERVED, left_out=DATABASE | NODES
    ),
    FiniteScope(
        "observed, nested roots",
        1,
        1,
        ("A", "A\\B"),
        1,
        WINDOWS_OBSERVED,
        left_out=_BEYOND_LIFECYCLE,
    ),
    FiniteScope(
        "observed, shared root", 1, 2, ("A",), 1, WINDOWS_OBSERVED, left_out=_BEYOND_LIFECYCLE
    ),
    FiniteScope("observed, backup", 1, 1, ("A",), 1, WINDOWS_OBSERVED, left_out=_RARE),
    FiniteScope("vcs-regrep", 2, 1, ("A",), 1, VCS_REGREP, left_out=_BEYOND_LIFECYCLE - HANDLES),
    FiniteScope("live-pair", 2, 1, ("A",), 2, LIVE_PAIR, left_out=_BEYOND_LIFECYCLE),
)
"""The scopes in which `checkpoints` is compared in every test run."""
