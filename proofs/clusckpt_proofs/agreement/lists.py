"""The finite scopes and the abstraction function of the `lists` system.

An action of `lists` is a control code with its status, so the abstraction selects it by those two.
Every key and container exists, and the only node stays up, because the system models no other
reason for a refusal than the list. The keys of an entry that is not listed are ignored.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import compress

from msgspec import structs

from clusckpt_model.names import fold
from clusckpt_model.state import Checkpoint, ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.scope import FiniteScope
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Platform
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.readings import MS_CMRP
from clusckpt_spec.system.compiler import Concrete, Instance, Program, Table
from clusckpt_spec.system.lists import LISTS

_PATHS = (r"Software\X", r"SOFTWARE\x", r"Software\Wow6432Node\X")
_CONTAINERS = (r"1\\X", r"1\\x", r"1\Microsoft Strong Cryptographic Provider\X")
"""The system has one sort of names, so each name stands for a path and for a container."""

_RELATIONS = {
    "caseless": ((True, True, False), (True, True, False), (False, False, True)),
    "alias": ((False, False, True),) * 3,
    "one_container": ((True, True, True),) * 3,
}

_SUCCESS = Status.ERROR_SUCCESS
_UNPUBLISHED = Status.UNSPECIFIED_FAILURE
_LISTED = Status.ERROR_ALREADY_EXISTS
_UNLISTED = Status.ERROR_FILE_NOT_FOUND

_ACTIONS: Mapping[ControlCode, Mapping[Status, str]] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: {_SUCCESS: "list_root", _LISTED: "refuse_listed_root"},
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: {
        _SUCCESS: "list_root_64bit",
        _LISTED: "refuse_listed_root",
    },
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: {
        _SUCCESS: "list_root_32bit",
        _LISTED: "refuse_listed_root",
    },
    ControlCode.DELETE_REGISTRY_CHECKPOINT: {
        _SUCCESS: "unlist_root",
        _UNLISTED: "refuse_unlisted_root",
    },
    ControlCode.ADD_CRYPTO_CHECKPOINT: {
        _SUCCESS: "list_container",
        **dict.fromkeys((_LISTED, _UNPUBLISHED), "refuse_listed_container"),
    },
    ControlCode.DELETE_CRYPTO_CHECKPOINT: {
        _SUCCESS: "unlist_container",
        **dict.fromkeys((_UNLISTED, _UNPUBLISHED), "refuse_unlisted_container"),
    },
    ControlCode.ADD_CRYPTO_CHECKPOINT_EX: {_SUCCESS: "send_extended_crypto_code"},
    ControlCode.GET_REGISTRY_CHECKPOINTS: {_SUCCESS: "list_roots"},
    ControlCode.GET_CRYPTO_CHECKPOINTS: {_SUCCESS: "list_containers"},
    ControlCode.TYPE_GET_REGISTRY_CHECKPOINTS: dict.fromkeys(Status, "list_roots_of_type"),
    ControlCode.TYPE_GET_CRYPTO_CHECKPOINTS: dict.fromkeys(Status, "list_containers_of_type"),
}
"""The action for each code and status. With any other status, a code must change nothing."""

_MOVES = {"delete": "delete_with_lists", "create": "create_without_entries"}

_RESULTS = {
    "list_roots": "answered",
    "list_containers": "answered_crypto",
    "list_roots_of_type": "answered_for_type",
    "list_containers_of_type": "answered_for_type",
}
"""The history variable in which each list code returns its names."""


def _spelling(code: ControlCode, path: str) -> str:
    return _CONTAINERS[_PATHS.index(path)] if "CRYPTO" in code.name else path


@dataclass(frozen=True)
class ListScope(FiniteScope):
    """A scope with one node, whose `keys` are some of three paths."""

    platform: Platform = "x64"

    specification = LISTS

    @cached_property
    def header(self) -> Header:
        """The initial cluster, whose node has every key and container."""
        header = super().header
        return structs.replace(
            header,
            cluster=structs.replace(header.cluster, platform=self.platform),
            registry={"N1": {path: {} for path in _PATHS[1:]}},
            containers={"N1": {_CONTAINERS[0]: "keys"}},
        )

    def _rigid(self) -> dict[str, Table]:
        chosen = [_PATHS.index(path) for path in self.keys]
        return {
            name: tuple(tuple(table[first][second] for second in chosen) for first in chosen)
            for name, table in _RELATIONS.items()
        } | {"second_view": (self.platform == "x64",) * self.resources}

    def _events(self) -> Iterator[AnyEvent]:
        for resource, group in zip(self.resource_names, self.groups, strict=True):
            yield events.DeleteClusterResource(resource)
            yield events.CreateClusterResource(resource, group)
            for code in _ACTIONS:
                if "GET" in code.name:
                    yield ClusterResourceControl(resource, code.value, output_size=4096)
                else:
                    for path in self.keys:
                        yield ClusterResourceControl(resource, code.value, _spelling(code, path))


class ListAbstraction(Abstraction):
    """The abstraction function of `lists`."""

    def canonical(self, concrete: Concrete) -> Concrete:
        """Return the state without the keys of entries that are not listed."""
        tables = self._named(concrete)
        nothing = (False,) * len(self.scope.keys)
        names = ("root_of", "entry_plain", "entry_64bit", "entry_32bit")
        tables["root_of"] = tuple(
            tuple(keys if any(listed) else nothing for keys, *listed in zip(*rows, strict=True))
            for rows in zip(*(tables[name] for name in names), strict=True)
        )
        return tuple(tables.values())

    def steps(self, before: ClusterState, event: AnyEvent | None, end: Outcome) -> list[Instance]:
        """Return the action for a control code and its status, or for a deletion or creation."""
        if not isinstance(event, ClusterResourceControl):
            return [(_MOVES[name], chosen) for name, chosen in super().steps(before, event, end)]
        code = control_code(event.code)
        if end.status not in _ACTIONS[code]:
            return []
        resource = [] if "TYPE" in code.name else [self._resources.index(fold(event.resource))]
        spellings = [_spelling(code, path) for path in self.scope.keys]
        name = [] if event.input is None else [spellings.index(event.input)]
        return [(_ACTIONS[code][end.status], (*resource, *name))]

    def returns(self, before: Concrete, instance: Instance, end: Outcome) -> bool:
        """Return whether a list code of the system returns the same names as the outcome."""
        action, arguments = instance
        if action not in _RESULTS:
            return True
        program = self._with_history
        blank = {name: program.uniform(name, element=False) for name in _HISTORY}
        after = program.step(program.concrete(**blank, **self._named(before)), instance) or ()
        row = after[[entry.name for entry in program.symbols].index(_RESULTS[action])]
        names = _CONTAINERS if "containers" in action else _PATHS
        shown = compress(self.scope.keys, row[arguments[0]] if arguments else row)
        return {names[_PATHS.index(path)] for path in shown} == (end.output or set())

    @cached_property
    def _with_history(self) -> Program:
        return replace(self.scope.program, history=True)

    def _tables(self, state: ClusterState) -> Concrete:
        resources = [state.resources.get(name) for name in self._resources]
        lists = [
            {entry.given: entry for entry in resource.checkpoints.values()} if resource else {}
            for resource in resources
        ]

        def table(value: Callable[[Checkpoint | None], Table], names: tuple[str, ...]) -> Table:
            chosen = [names[_PATHS.index(path)] for path in self.scope.keys]
            return tuple(tuple(value(listed.get(name)) for name in chosen) for listed in lists)

        def in_view(view: str) -> Table:
            return table(lambda entry: entry is not None and entry.view == view, _PATHS)

        def keys(entry: Checkpoint | None) -> Table:
            return tuple(entry is not None and entry.folded_root == key for key in self.scope.paths)

        return self.scope.program.concrete(
            present=tuple(resource is not None for resource in resources),
            entry_plain=in_view("native"),
            entry_64bit=in_view("64"),
            entry_32bit=in_view("32"),
            entry_crypto=table(bool, _CONTAINERS),
            root_of=table(keys, _PATHS),
        )


_HISTORY = ("standing", *_RESULTS.values())

LIST_SCOPES: tuple[FiniteScope, ...] = (
    ListScope("lists, three names", 1, 1, _PATHS, 1),
    ListScope("lists, one view", 1, 1, _PATHS[::2], 1, platform="x86"),
    ListScope("lists, two resources", 1, 2, _PATHS[2:], 1),
    ListScope("lists, ms-cmrp", 1, 1, _PATHS, 1, MS_CMRP),
)
"""The scopes in which `lists` is compared in every test run."""
