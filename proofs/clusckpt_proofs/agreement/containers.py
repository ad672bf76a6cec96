"""The finite scopes and the abstraction function of the `containers` system.

The system does not say why a restore fails, so every container of the model is read-only, which
allows both results. The model has no keys for a missing container or copy; the system's are
ignored.
"""

from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cached_property
from itertools import product
from operator import mul

from clusckpt_model.containers import container_id
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import Move
from clusckpt_model.state import CheckpointKind, CheckpointName, ClusterState, Container
from clusckpt_model.steps import Outcome
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.scope import COPIES, DATABASE, ENDS, NODES, ONLINE, FiniteScope
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl, CryptGenKey
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MS_CMRP, VCS_REGREP, WINDOWS_OBSERVED
from clusckpt_spec.system.compiler import Concrete, Instance, Table
from clusckpt_spec.system.containers import CONTAINERS

_KEYS = (Container("old"), Container("private", exportable=False), Container("new"))
"""The contents of a container, by their number in the transition system."""

_ACTIONS = {
    "add_checkpoint": "add_crypto_checkpoint",
    "remove_checkpoint": "remove_crypto_checkpoint",
    "begin_online": "accept_online",
    "restore": "restore_container",
    "fail_restore": "fail_container_restore",
    "replicate": "replicate_container",
    "complete_online": "run_online",
    "begin_offline": "accept_offline",
    "save": "save_container",
    "complete_offline": "run_offline",
    "terminate": "run_terminate",
    "fail": "fail_resource",
    "move": "move_resource",
    "failover": "fail_over",
    "crash": "stop_node",
    "join": "start_node",
    "delete": "delete_resource",
    "create": "create_resource",
}
"""The action of `containers` for each move of the model."""


class ContainerScope(FiniteScope):
    """A scope whose `keys` are container names. A container has `contents + 1` possible keys."""

    specification = CONTAINERS
    codes = (ControlCode.ADD_CRYPTO_CHECKPOINT, ControlCode.DELETE_CRYPTO_CHECKPOINT)

    @property
    def missing_actions(self) -> frozenset[str]:
        """The system actions whose events are left out."""
        return frozenset(_ACTIONS[name] for name in super().missing_actions if name in _ACTIONS)

    @cached_property
    def start(self) -> ClusterState:
        """The initial state of the model, in which the restore of any container may fail."""
        state = initial_state(self.header)
        locked = frozenset(map(container_id, self.keys))
        for name, node in state.nodes.items():
            state = state.with_node(name, replace(node, locked=locked))
        return state

    def _rigid(self) -> dict[str, Table]:
        return {"exportable": tuple(keys.exportable for keys in _KEYS[: self.contents + 1])}

    def _writes(self) -> Iterator[AnyEvent]:
        for node, name, keys in product(self.node_names, self.keys, _KEYS[: self.contents + 1]):
            yield CryptGenKey(node, name, keys.keys, keys.exportable)


class ContainerAbstraction(Abstraction):
    """The abstraction function of `containers`."""

    def __init__(self, scope: FiniteScope) -> None:
        """Number the scope's containers."""
        super().__init__(scope)
        self._names = [CheckpointName(CheckpointKind.CRYPTO, fold(key)) for key in scope.keys]

    def canonical(self, concrete: Concrete) -> Concrete:
        """Return the state without the keys of missing containers and copies."""
        tables = self._named(concrete)
        for data, exists in (("keys", "has_container"), ("crypto_copy", "crypto_stored")):
            rows = zip(tables[data], tables[exists], strict=True)
            tables[data] = tuple(tuple(map(mul, *pair, strict=True)) for pair in rows)
        return tuple(tables.values())

    def instances(self, move: Move) -> list[Instance]:
        """Return the actions of `containers` that correspond to a move of the model."""
        return [(_ACTIONS[name], arguments) for name, arguments in super().instances(move)]

    def steps(self, before: ClusterState, event: AnyEvent | None, end: Outcome) -> list[Instance]:
        """Return the actions of an outcome. The model logs no move for new keys or a refusal."""
        match event:
            case CryptGenKey(node, name, keys, exportable) if end.state != before:
                place = self.scope.node_names.index(node), self.scope.keys.index(name)
                return [("generate_keys", (*place, _KEYS.index(Container(keys, exportable))))]
            case ClusterResourceControl(resource, _, str(name)) if end.status in _UNUSABLE_KEYS:
                number = self._resources.index(fold(resource))
                key = self.scope.keys.index(name)
                # The refusal of a container that is already listed belongs to `lists`.
                if not self._lists(before.resources)[number][key]:
                    return [("refuse_crypto_checkpoint", (number, key))]
        return super().steps(before, event, end)

    def _tables(self, state: ClusterState) -> Concrete:
        nodes = [state.nodes[node] for node in self.scope.folded_nodes]
        keys = [
            [node.containers.get(container_id(key)) for key in self.scope.keys] for node in nodes
        ]
        copies = [
            [state.copies.get((name, key)) for key in self._names] for name in self._resources
        ]
        return self.scope.program.concrete(
            active=tuple(node.up for node in nodes),
            has_container=tuple(tuple(entry is not None for entry in row) for row in keys),
            keys=_numbered(keys),
            phase=tuple(self._status(state.resources.get(name)) for name in self._resources),
            host=tuple(self._owner(state, name) for name in self._resources),
            crypto_checkpoint=self._lists(state.resources),
            crypto_stored=self._stored(state.copies),
            crypto_copy=_numbered(copies),
            crypto_restored=self._root_flags(state, lambda resource: resource.restored),
            crypto_saved=self._root_flags(state, lambda resource: resource.saved),
        )


_UNUSABLE_KEYS = (Status.NTE_BAD_KEYSET, Status.NTE_BAD_KEY)


def _numbered(rows: Iterable[Iterable[object]]) -> Table:
    return tuple(tuple(0 if keys is None else _KEYS.index(keys) for keys in row) for row in rows)


_ONE = ("1\\\\A",)
_TWO = ("1\\\\A", "1\\\\B")
_UNMODELLED = DATABASE | COPIES
"""Backups and lost copies are modelled for roots only."""

CONTAINER_SCOPES: tuple[FiniteScope, ...] = (
    ContainerScope("containers, new keys", 1, 1, _ONE, 2, left_out=_UNMODELLED),
    ContainerScope("two containers", 1, 1, _TWO, 1, left_out=_UNMODELLED),
    # Rule 6 needs two resources that have stored different keys, and so two exportable contents.
    ContainerScope("containers, two resources", 1, 2, _ONE, 2, left_out=_UNMODELLED),
    # The stop of one resource must neither end nor save that of another.
    ContainerScope(
        "containers, two saves",
        1,
        2,
        _ONE,
        2,
        WINDOWS_OBSERVED,
        left_out=_UNMODELLED | NODES | ENDS,
    ),
    ContainerScope("containers, two stops", 1, 2, _ONE, 0, WINDOWS_OBSERVED, left_out=_UNMODELLED),
    ContainerScope("containers, two nodes", 2, 1, _ONE, 1, left_out=_UNMODELLED),
    ContainerScope("containers, two hosts", 2, 2, _ONE, 0, left_out=_UNMODELLED | ONLINE | ENDS),
    *(
        ContainerScope(f"containers, {reading.name}", 1, 1, _ONE, 2, reading, left_out=_UNMODELLED)
        for reading in (KB174070, MS_CMRP, WINDOWS_OBSERVED, VCS_REGREP)
    ),
    ContainerScope("containers, live-pair", 2, 1, _ONE, 0, LIVE_PAIR, left_out=_UNMODELLED),
)
"""The scopes in which `containers` is compared in every test run."""
