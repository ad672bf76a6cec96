"""A plain Python object as a system under test (see docs/reference/classes.md)."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from inspect import signature
from traceback import format_exception
from typing import Any, Final, NoReturn, Protocol

from clusckpt.files.messages import MAX_ADAPTER_CHARACTERS, cut
from clusckpt.files.syntax import SURROGATE
from clusckpt.testkit.exclusions import (
    Predicate,
    input_kinds,
    predicates_in,
)
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_model.registry.serialization import (
    tree_from_written,
    value_of,
    written_tree,
    written_value,
)
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import (
    ADAPTER_PROTOCOL,
    EXCLUDES,
    LIST_SUBKEYS,
    Answer,
    Capabilities,
    Implementation,
    Observable,
    ObserveParams,
    ResetParams,
)
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey
from clusckpt_spec.formats.values import RawValue, WrittenTree, WrittenValue


class CheckpointSystem(Protocol):
    """The methods that an object under test must have. Each returns when its work is done."""

    def set_value(self, node: str, key: str, name: str, value: WrittenValue, /) -> object:
        """Set a value, creating the key and its parents if needed."""

    def read_key(self, node: str, key: str, /) -> Mapping[str, WrittenValue] | None:
        """Return the values of a key, or None if it does not exist."""

    def online(self, resource: str, /) -> object:
        """Bring a resource online, unless it is online already."""

    def offline(self, resource: str, /) -> object:
        """Take a resource offline, unless it is offline already."""

    def move(self, group: str, node: str, /) -> object:
        """Move a group to a node, unless it is there. Online resources come online again."""


Factory = Callable[[Cluster, dict[str, WrittenTree]], CheckpointSystem]

REQUIRED: Final = ("set_value", "read_key", "online", "offline", "move")
OPERATIONS: Final[Mapping[str, tuple[type[AnyEvent], tuple[str, ...]]]] = {
    "set_value": (events.RegSetValueEx, ("node", "key", "name", "value")),
    "online": (events.OnlineClusterResource, ("resource",)),
    "offline": (events.OfflineClusterResource, ("resource",)),
    "move": (events.MoveClusterGroup, ("group", "node")),
    "delete_value": (events.RegDeleteValue, ("node", "key", "name")),
    "delete_key": (events.RegDeleteTree, ("node", "key")),
    "wait": (events.CaptureDelayPasses, ()),
    "fail": (events.FailClusterResource, ("resource",)),
    "crash": (events.NodeCrash, ("node",)),
    "join": (events.NodeJoin, ("node",)),
    "add_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    "remove_checkpoint": (events.ClusterResourceControl, ("resource", "input")),
    "open_handle": (events.RegOpenKeyEx, ("node", "key")),
    "close_handles": (events.RegCloseKey, ("node", "key")),
    "set_writable": (events.RegSetKeySecurity, ("node", "key", "writable")),
}
"""For each method: its event, and the event's fields that are its arguments."""

_METHODS: Final = {kind: name for name, (kind, _) in OPERATIONS.items()}
_CODES: Final = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: "add_checkpoint",
    ControlCode.DELETE_REGISTRY_CHECKPOINT: "remove_checkpoint",
}
_OBSERVERS: Final[Mapping[Observable, str]] = {
    "registry": "read_key",
    "states": "state",
    "owners": "owner",
}
_PROBE: Final = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G1", "N1"),), (Resource("R1", "G1"),))


def method_of(event: AnyEvent) -> str:
    """Return the name of the method for an event, or an empty string if there is none."""
    if isinstance(event, events.ClusterResourceControl):
        return _CODES.get(control_code(event.code), "")
    return _METHODS.get(type(event), "")


def initial_registry(
    nodes: tuple[str, ...], registry: Mapping[str, WrittenTree]
) -> dict[str, WrittenTree]:
    """Return the registry that a new object gets: every node, with the parents of every key."""
    trees = {fold(node): tree for node, tree in registry.items()}
    return {node: written_tree(tree_from_written(trees.get(fold(node), {}))) for node in nodes}


def event_of(method: str, *arguments: Any) -> AnyEvent:  # noqa: ANN401 - fields
    """Return the event for a call of a method."""
    kind, fields = OPERATIONS[method]
    given = dict(zip(fields, arguments, strict=True))
    for code in (code for code, name in _CODES.items() if name == method):
        given["code"] = f"CLUSCTL_RESOURCE_{code.name}"
    if isinstance(given.get("value"), Mapping):
        given["value"] = RawValue(**given["value"])
    return kind(**given)


def _encodable(name: str) -> str:
    """Spell out lone surrogates, which JSON cannot carry. No test uses a name that has one."""
    is_plain = not isinstance(name, str) or name.isascii()
    return name if is_plain else SURROGATE.sub(lambda match: f"<U+{ord(match[0]):X}>", name)


def encodable_value(value: WrittenValue) -> WrittenValue:
    """Return a string that has a lone surrogate as raw data, which means the same."""
    is_plain = not isinstance(value, str) or value.isascii()
    return value if is_plain else written_value(value_of("", value))


def operations_of(capabilities: Capabilities) -> list[str]:
    """Return the names of the methods whose events an adapter supports."""
    return [name for name, (kind, _) in OPERATIONS.items() if kind.__name__ in capabilities.calls]


class ObjectSystem:
    """Translates events to method calls. Requests that would have to fail are not passed on.

    With `plain_clusters`, clusters with dependencies or restricted owners are refused.
    """

    def __init__(self, factory: Factory, *, plain_clusters: bool = False) -> None:
        """Create no object before the first reset."""
        self._factory = factory
        self._plain_clusters = plain_clusters
        self.target: Any = None
        self._nodes: tuple[str, ...] = ()
        self._predicates: tuple[Predicate, ...] = ()
        self._down: set[str] = set()
        self._failed: set[str] = set()
        self._groups: dict[str, str] = {}
        self._roots: set[tuple[str, Folded]] = set()

    def has(self, method: str) -> bool:
        """Return whether the object has a method."""
        return callable(getattr(self.target, method, None))

    def initialize(self) -> Capabilities:
        """Derive the capabilities from the object's methods."""
        if self.target is None:
            self.reset(ResetParams(_PROBE))
        calls = {kind.__name__ for name, (kind, _) in OPERATIONS.items() if self.has(name)}
        # A class may be older than this method, and use its name for something else.
        with suppress(AttributeError, TypeError, ValueError):
            signature(self.target.list_subkeys).bind("node", "key")
            calls.add(LIST_SUBKEYS)
        self._predicates = predicates_in(getattr(self.target, "excluded_inputs", ()))
        calls |= {EXCLUDES} if self._predicates else set()
        observes = tuple(part for part, name in _OBSERVERS.items() if self.has(name))
        return Capabilities(
            ADAPTER_PROTOCOL,
            Implementation(type(self.target).__name__),
            tuple(sorted(calls)),
            observes,
            platform="x64",
            excluded_inputs=input_kinds(
                getattr(self.target, "excluded_inputs", ()), "excluded_inputs"
            ),
        )

    def reset(self, start: ResetParams) -> None:
        """Replace the object with a new one.

        Raises:
            TypeError: if it lacks a required method.
        """
        resources = start.cluster.resources
        if self._plain_clusters and any(
            resource.dependencies or resource.possible_owners for resource in resources
        ):
            _refuse("reset", "a Python class is not given dependencies or restricted owners")
        self.close()
        self._nodes = start.cluster.nodes
        self._down = set()
        self._failed = set()
        self._groups = {resource.name: resource.group for resource in resources}
        self._roots = {
            (resource.name, fold(root.key))
            for resource in resources
            for root in resource.registry_checkpoints
        }
        self.target = self._factory(start.cluster, initial_registry(self._nodes, start.registry))
        if missing := [name for name in REQUIRED if not self.has(name)]:
            message = (
                f"{type(self.target).__name__} has no method {', '.join(missing)}; it needs "
                f"{', '.join(REQUIRED)}"
            )
            raise TypeError(message)

    def call(self, event: AnyEvent) -> Answer:
        """Call the event's method. Its result is ignored, and its exceptions propagate."""
        self.require_valid(event)
        name = method_of(event)
        getattr(self.target, name)(*(getattr(event, field) for field in OPERATIONS[name][1]))
        self.record(event)
        return Answer()

    def require_valid(self, event: AnyEvent) -> None:
        """Refuse a call that the object lacks, or that would have to fail."""
        name = method_of(event)
        if not self.has(name):
            detail = f"a Python class {f'without {name}() ' if name else ''}cannot receive it"
            _refuse(type(event).__name__, detail)
        if not self._is_valid(event, name):
            _refuse(type(event).__name__, "a Python class gets only plain calls that must succeed")

    def record(self, event: AnyEvent) -> None:
        """Note how a call that has been made changes which calls are valid."""
        if isinstance(event, events.NodeCrash | events.NodeJoin):
            self._down ^= {event.node}
        if isinstance(event, events.ClusterResourceControl):
            self._roots ^= {(event.resource, fold(event.input or ""))}
        if isinstance(event, events.FailClusterResource):
            self._failed.add(event.resource)
        if isinstance(event, events.OnlineClusterResource):
            self._failed.discard(event.resource)

    def _is_valid(self, event: AnyEvent, method: str) -> bool:
        match event:
            case events.NodeJoin(node=node):
                return node in self._down
            case events.NodeCrash(node=node):
                return node not in self._down and len(self._down) + 1 < len(self._nodes)
            case events.OfflineClusterResource(resource=resource):
                return not self._may_have_failed(resource)
            case events.ClusterResourceControl(resource=resource, code=code, input=key):
                if (
                    not key
                    or "" in key.split(SEPARATOR)
                    or event != type(event)(resource, code, key)
                ):
                    return False
                is_listed = (resource, fold(key)) in self._roots
                exists = all(
                    self.target.read_key(node, key) is not None
                    for node in self._possible_owners(resource)
                )
                return is_listed if method == "remove_checkpoint" else exists and not is_listed
            case _:
                is_native = getattr(event, "view", "native") == "native"
                is_plain = is_native and getattr(event, "node", "") not in {None, *self._down}
                return is_plain and not self._blocks_missing_key(event)

    def _blocks_missing_key(self, event: AnyEvent) -> bool:
        return (
            isinstance(event, events.RegOpenKeyEx | events.RegSetKeySecurity)
            and self.target.read_key(event.node, event.key) is None
        )

    def _may_have_failed(self, resource: str) -> bool:
        if self.has("state"):
            return bool(self.target.state(resource) == "Failed")
        return resource in self._failed

    def _possible_owners(self, resource: str) -> list[str]:
        if self.has("owner") and resource in self._groups:
            return [self.target.owner(self._groups[resource])]
        return [node for node in self._nodes if node not in self._down]

    def observe(self, wanted: ObserveParams) -> Observation:
        """Read the wanted keys on the nodes that are up."""
        return Observation(
            states={name: _encodable(self.target.state(name)) for name in wanted.states},
            owners={name: _encodable(self.target.owner(name)) for name in wanted.owners},
            registry={
                node: {key: self._read(node, key, names) for key, names in keys.items()}
                for node, keys in wanted.registry.items()
                if node not in self._down
            },
        )

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """Return the names of the direct subkeys of an existing key."""
        names = self.target.list_subkeys(node, key)
        if isinstance(names, Iterable) and not isinstance(names, str):
            listed = [*names]
            if all(isinstance(name, str) for name in listed):
                return [*map(_encodable, listed)]
        message = f"list_subkeys returned {cut(repr(names))}; expected a list of names"
        raise TypeError(message)

    def excludes(self, key: str, name: str, value: WrittenValue) -> bool:
        """Return whether a predicate of the object excludes a value."""
        return any(test(key, name, value) for test in self._predicates)

    def _read(self, node: str, key: str, names: tuple[str, ...]) -> ObservedKey:
        values = self.target.read_key(node, key)
        if values is None:
            return None
        if not isinstance(values, Mapping):
            message = f"read_key returned {values!r}; expected a dict of values or None"
            raise TypeError(message)
        values = {_encodable(name): encodable_value(value) for name, value in values.items()}
        if values.keys() <= {*names}:
            return dict.fromkeys(name for name in names if name not in values) | {**values}
        # Spell a name as it was written, unless the object wrongly has it in two spellings.
        present = Counter(map(fold, values))
        spelling = {fold(name): name for name in names if present[fold(name)] == 1}
        missing = {name: None for name in names if not present[fold(name)]}
        found: dict[str, WrittenValue] = {
            spelling.get(fold(name)) or name: value for name, value in values.items()
        }
        return missing | found

    def close(self) -> None:
        """Close the object, if it has a `close` method."""
        try:
            if self.has("close"):
                self.target.close()
        finally:
            self.target = None


class ReportingSystem(ObjectSystem):
    """Turns the object's exceptions into faults, so that a run reports the program of each."""

    def initialize(self) -> Capabilities:
        """Derive the capabilities. An exception propagates, because no program has begun."""
        super().reset(ResetParams(_PROBE))
        return super().initialize()

    def reset(self, start: ResetParams) -> None:
        """Replace the object with a new one."""
        with _as_fault("reset"):
            super().reset(start)

    def call(self, event: AnyEvent) -> Answer:
        """Call the event's method."""
        with _as_fault(type(event).__name__):
            return super().call(event)

    def observe(self, wanted: ObserveParams) -> Observation:
        """Read the wanted keys."""
        with _as_fault("observe"):
            return super().observe(wanted)

    def list_subkeys(self, node: str, key: str) -> list[str]:
        """List the subkeys of a key."""
        with _as_fault(LIST_SUBKEYS):
            return super().list_subkeys(node, key)


_MAX_TRACEBACK_LINES: Final = 40


@contextmanager
def _as_fault(method: str) -> Iterator[None]:
    try:
        yield
    except SystemFault:
        raise
    except Exception as error:
        frames = error.__traceback__
        while frames and frames.tb_frame.f_globals is globals():
            frames = frames.tb_next
        lines = "".join(format_exception(type(error), error, frames)).splitlines()
        shown = tuple(cut(line, MAX_ADAPTER_CHARACTERS) for line in lines[-_MAX_TRACEBACK_LINES:])
        detail = cut(f"{type(error).__name__}: {error}", MAX_ADAPTER_CHARACTERS)
        advice = "fix the cause, or leave this kind of input out with exclude=[...]"
        raise SystemFault(Fault(FaultKind.RAISES, method, detail, advice, shown)) from error


def _refuse(method: str, detail: str) -> NoReturn:
    raise SystemFault(Fault(FaultKind.UNSUPPORTED, method, detail, ""))
