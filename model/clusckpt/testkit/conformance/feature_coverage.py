"""Track which kinds of data, keys and life cycles the executed programs covered.

A verdict is only as strong as its coverage, so the report lists every kind, including those that no
program covered.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from clusckpt.core.names import FoldedPath, fold, fold_path, lies_under, parse_path
from clusckpt.core.registry import canonical
from clusckpt.testkit.conformance.observations import named_roots
from clusckpt.testkit.conformance.program import Program
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.values import RawValue, WrittenValue

Event = type[AnyEvent]


@dataclass(frozen=True, slots=True)
class CoverageItem:
    """One coverage item, with its group in the report and the calls that it requires."""

    group: str
    name: str
    calls: frozenset[Event] = frozenset()


def covered_items(start: ResetParams, called: Sequence[AnyEvent]) -> frozenset[CoverageItem]:
    """Return the coverage items that a sequence of calls covers from an initial state.

    Data and keys count only if they are under a root and some resource was brought online.
    """
    covered = {kind for kind, happened in _LIFECYCLES.items() if happened(called)}
    if any(isinstance(event, events.OnlineClusterResource) for event in called):
        data = _CheckpointedData.of(Program(start, tuple(called)))
        covered |= {kind for kind, is_among in _DATA.items() if any(map(is_among, data.values))}
        covered |= {kind for kind, is_so in _KEYS.items() if is_so(data)}
    dependents = {fold(entry.name) for entry in start.cluster.resources if entry.dependencies}
    if any(isinstance(event, _ONLINE) and fold(event.resource) in dependents for event in called):
        covered.add(_DEPENDENCIES)
    return frozenset(covered)


_NamedValue = tuple[str, WrittenValue]


@dataclass(frozen=True, slots=True)
class _CheckpointedData:
    """The roots of a program, and the keys and values under them."""

    values: tuple[_NamedValue, ...]
    keys: dict[FoldedPath, int]
    """Each key with the number of its values at the start."""
    roots: tuple[tuple[str, FoldedPath], ...]
    """Each root with its resource."""
    beside: tuple[FoldedPath, ...]
    """The keys that are not under any root."""

    @staticmethod
    def of(program: Program) -> "_CheckpointedData":
        platform = program.start.cluster.platform
        roots = tuple(
            (fold(resource), fold_path(canonical(parse_path(key), view, platform=platform)))
            for resource, key, view in named_roots(program)
        )
        values: list[_NamedValue] = []
        keys: dict[FoldedPath, int] = {}
        beside: list[FoldedPath] = []
        for key, contents in _written_keys(program):
            place = fold_path(canonical(parse_path(key), platform=platform))
            if any(lies_under(root, place) for _, root in roots):
                values += contents.items()
                keys[place] = max(len(contents), keys.get(place, 0))
            else:
                beside.append(place)
        return _CheckpointedData(tuple(values), keys, roots, tuple(beside))


def _written_keys(program: Program) -> Iterator[tuple[str, dict[str, WrittenValue]]]:
    for tree in program.start.registry.values():
        yield from tree.items()
    for event in program.events:
        if isinstance(event, events.RegSetValueEx):
            yield event.key, {event.name: event.value}


def _of_type(*names: str) -> Callable[[_NamedValue], bool]:
    return lambda named: isinstance(named[1], RawValue) and named[1].type in names


_LONG: Final = 1000
_MAX_DWORD: Final = 0xFFFFFFFF

_DATA: Final[dict[CoverageItem, Callable[[_NamedValue], bool]]] = {
    CoverageItem("data", "text"): lambda named: isinstance(named[1], str),
    CoverageItem("data", "empty text"): lambda named: named[1] == "",
    CoverageItem("data", f"text of more than {_LONG} characters"): lambda named: (
        isinstance(named[1], str) and len(named[1]) > _LONG
    ),
    CoverageItem("data", "non-ASCII text"): lambda named: (
        isinstance(named[1], str) and not named[1].isascii()
    ),
    CoverageItem("data", "REG_EXPAND_SZ"): _of_type("REG_EXPAND_SZ"),
    CoverageItem("data", "REG_MULTI_SZ"): _of_type("REG_MULTI_SZ"),
    CoverageItem("data", "REG_DWORD at its limits"): lambda named: named[1] in (0, _MAX_DWORD),
    CoverageItem("data", "REG_QWORD"): _of_type("REG_QWORD"),
    CoverageItem("data", "REG_BINARY"): _of_type("REG_BINARY"),
    CoverageItem("data", "rare types"): _of_type(
        "REG_NONE", "REG_LINK", "REG_DWORD_BIG_ENDIAN", "REG_RESOURCE_LIST"
    ),
    CoverageItem("data", "unnamed values"): lambda named: named[0] == "",
    CoverageItem("data", "names with spaces, dots or backslashes"): lambda named: any(
        character in named[0] for character in " .\\"
    ),
}

_DEEP: Final = 4
_MANY: Final = 10


def _pairs_of_roots(data: _CheckpointedData) -> Iterator[tuple[FoldedPath, FoldedPath]]:
    return (
        (first, other)
        for index, (resource, first) in enumerate(data.roots)
        for owner, other in data.roots[index + 1 :]
        if resource == owner
    )


def _has_prefix_sibling(data: _CheckpointedData) -> bool:
    """Return whether the name of a root's sibling key starts with the root's name."""
    return any(
        place[:-1] == root[:-1] and place[-1].startswith(root[-1])
        for place in data.beside
        for _, root in data.roots
    )


_KEYS: Final[dict[CoverageItem, Callable[[_CheckpointedData], bool]]] = {
    CoverageItem("keys", "empty keys"): lambda held: 0 in held.keys.values(),
    CoverageItem("keys", f"{_DEEP} levels below a root"): lambda held: any(
        len(place) >= len(root) + _DEEP
        for place in held.keys
        for _, root in held.roots
        if lies_under(root, place)
    ),
    CoverageItem("keys", f"{_MANY} or more values in one key"): lambda held: (
        max(held.keys.values(), default=0) >= _MANY
    ),
    CoverageItem("keys", "non-ASCII names"): lambda held: any(
        not name.isascii() for place in held.keys for name in place
    ),
    CoverageItem("keys", "a sibling key whose name starts with a root's name"): _has_prefix_sibling,
    CoverageItem("keys", "nested roots"): lambda held: any(
        first != other and (lies_under(first, other) or lies_under(other, first))
        for first, other in _pairs_of_roots(held)
    ),
    CoverageItem("keys", "sibling roots"): lambda held: any(
        not lies_under(first, other) and not lies_under(other, first)
        for first, other in _pairs_of_roots(held)
    ),
    CoverageItem("keys", "a key shared by two resources"): lambda held: any(
        resource != owner and first == other
        for at, (resource, first) in enumerate(held.roots)
        for owner, other in held.roots[at + 1 :]
    ),
}

_EventPredicate = Callable[[Sequence[AnyEvent]], bool]


def _in_order(*kinds: Event) -> _EventPredicate:
    """Return a predicate that tests whether these event types occur as a subsequence."""

    def happened(called: Iterable[AnyEvent]) -> bool:
        left = iter(called)
        return all(any(isinstance(event, kind) for event in left) for kind in kinds)

    return happened


def _recreates_key(called: Sequence[AnyEvent]) -> bool:
    gone: set[str] = set()
    for event in called:
        if isinstance(event, events.RegDeleteTree):
            gone.add(fold(event.key))
        elif isinstance(event, events.RegistryWrite) and fold(event.key) in gone:
            return True
    return False


def _readds_checkpoint(called: Sequence[AnyEvent]) -> bool:
    gone: set[str] = set()
    for event in called:
        if isinstance(event, events.ClusterResourceControl) and event.input is not None:
            root = fold(event.input)
            if control_code(event.code) is ControlCode.DELETE_REGISTRY_CHECKPOINT:
                gone.add(root)
            elif control_code(event.code) is ControlCode.ADD_REGISTRY_CHECKPOINT and root in gone:
                return True
    return False


def _lifecycle_item(name: str, *kinds: Event) -> tuple[CoverageItem, _EventPredicate]:
    return CoverageItem("life cycles", name, frozenset(kinds)), _in_order(*kinds)


_ONLINE, _WRITE = events.OnlineClusterResource, events.RegSetValueEx

_LIFECYCLES: Final[dict[CoverageItem, _EventPredicate]] = dict(
    [
        _lifecycle_item("a change while online", _ONLINE, _WRITE),
        _lifecycle_item("a change while offline", events.OfflineClusterResource, _WRITE, _ONLINE),
        _lifecycle_item("a crash after a change", _ONLINE, _WRITE, events.NodeCrash),
        _lifecycle_item("a move", _ONLINE, events.MoveClusterGroup),
        _lifecycle_item("two moves", _ONLINE, events.MoveClusterGroup, events.MoveClusterGroup),
        _lifecycle_item("two failures", events.FailClusterResource, events.FailClusterResource),
        _lifecycle_item(
            "a node that joins later", events.NodeCrash, events.NodeJoin, events.MoveClusterGroup
        ),
        (
            CoverageItem(
                "life cycles", "a recreated key", frozenset({events.RegDeleteTree, _WRITE})
            ),
            _recreates_key,
        ),
        (
            CoverageItem(
                "life cycles",
                "a checkpoint removed and added again",
                frozenset({events.ClusterResourceControl}),
            ),
            _readds_checkpoint,
        ),
        _lifecycle_item(
            "a resource deleted and created again",
            events.DeleteClusterResource,
            events.CreateClusterResource,
        ),
        _lifecycle_item(
            "a restored backup", events.BackupClusterDatabase, events.RestoreClusterDatabase
        ),
        _lifecycle_item("a key in use during its restore", events.RegOpenKeyEx, _ONLINE),
        _lifecycle_item("an unwritable quorum", events.QuorumChange),
    ]
)

_DEPENDENCIES: Final = CoverageItem("life cycles", "dependencies", frozenset({_ONLINE}))

COVERAGE_ITEMS: Final[tuple[CoverageItem, ...]] = (*_DATA, *_KEYS, _DEPENDENCIES, *_LIFECYCLES)
"""All coverage items, in report order."""
