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
class Kind:
    """One coverage item, with its group in the report and the calls that it requires."""

    group: str
    name: str
    calls: frozenset[Event] = frozenset()


def kinds_tried(start: ResetParams, called: Sequence[AnyEvent]) -> frozenset[Kind]:
    """Return the coverage items that a sequence of calls covers from an initial state.

    Data and keys count only if they are under a root and some resource was brought online.
    """
    found = {kind for kind, happened in _LIFE.items() if happened(called)}
    if any(isinstance(one, events.OnlineClusterResource) for one in called):
        held = _Held.of(Program(start, tuple(called)))
        found |= {kind for kind, is_among in _DATA.items() if any(map(is_among, held.values))}
        found |= {kind for kind, is_so in _KEYS.items() if is_so(held)}
    return frozenset(found)


_Named = tuple[str, WrittenValue]


@dataclass(frozen=True, slots=True)
class _Held:
    """The roots of a program, and the keys and values under them."""

    values: tuple[_Named, ...]
    keys: dict[FoldedPath, int]
    """Each key with the number of its values at the start."""
    roots: tuple[tuple[str, FoldedPath], ...]
    """Each root with its resource."""
    beside: tuple[FoldedPath, ...]
    """The keys that are not under any root."""

    @staticmethod
    def of(program: Program) -> "_Held":
        platform = program.start.cluster.platform
        roots = tuple(
            (fold(resource), fold_path(canonical(parse_path(key), view, platform=platform)))
            for resource, key, view in named_roots(program)
        )
        values: list[_Named] = []
        keys: dict[FoldedPath, int] = {}
        beside: list[FoldedPath] = []
        for key, held in _written(program):
            place = fold_path(canonical(parse_path(key), platform=platform))
            if any(lies_under(root, place) for _, root in roots):
                values += held.items()
                keys[place] = max(len(held), keys.get(place, 0))
            else:
                beside.append(place)
        return _Held(tuple(values), keys, roots, tuple(beside))


def _written(program: Program) -> Iterator[tuple[str, dict[str, WrittenValue]]]:
    for tree in program.start.registry.values():
        yield from tree.items()
    for event in program.events:
        if isinstance(event, events.RegSetValueEx):
            yield event.key, {event.name: event.value}


def _of_type(*names: str) -> Callable[[_Named], bool]:
    return lambda named: isinstance(named[1], RawValue) and named[1].type in names


_LONG: Final = 1000
_MOST_NUMBER: Final = 0xFFFFFFFF

_DATA: Final[dict[Kind, Callable[[_Named], bool]]] = {
    Kind("data", "text"): lambda named: isinstance(named[1], str),
    Kind("data", "empty text"): lambda named: named[1] == "",
    Kind("data", f"text of more than {_LONG} characters"): lambda named: (
        isinstance(named[1], str) and len(named[1]) > _LONG
    ),
    Kind("data", "non-ASCII text"): lambda named: (
        isinstance(named[1], str) and not named[1].isascii()
    ),
    Kind("data", "REG_EXPAND_SZ"): _of_type("REG_EXPAND_SZ"),
    Kind("data", "REG_MULTI_SZ"): _of_type("REG_MULTI_SZ"),
    Kind("data", "REG_DWORD at its limits"): lambda named: named[1] in (0, _MOST_NUMBER),
    Kind("data", "REG_QWORD"): _of_type("REG_QWORD"),
    Kind("data", "REG_BINARY"): _of_type("REG_BINARY"),
    Kind("data", "rare types"): _of_type(
        "REG_NONE", "REG_LINK", "REG_DWORD_BIG_ENDIAN", "REG_RESOURCE_LIST"
    ),
    Kind("data", "unnamed values"): lambda named: named[0] == "",
    Kind("data", "names with spaces, dots or backslashes"): lambda named: any(
        one in named[0] for one in " .\\"
    ),
}

_DEEP: Final = 4
_MANY: Final = 10


def _pairs_of_roots(held: _Held) -> Iterator[tuple[FoldedPath, FoldedPath]]:
    return (
        (one, other)
        for at, (resource, one) in enumerate(held.roots)
        for owner, other in held.roots[at + 1 :]
        if resource == owner
    )


def _begins_alike(held: _Held) -> bool:
    """Return whether the name of a root's sibling key starts with the root's name."""
    return any(
        place[:-1] == root[:-1] and place[-1].startswith(root[-1])
        for place in held.beside
        for _, root in held.roots
    )


_KEYS: Final[dict[Kind, Callable[[_Held], bool]]] = {
    Kind("keys", "empty keys"): lambda held: 0 in held.keys.values(),
    Kind("keys", f"{_DEEP} levels below a root"): lambda held: any(
        len(place) >= len(root) + _DEEP
        for place in held.keys
        for _, root in held.roots
        if lies_under(root, place)
    ),
    Kind("keys", f"{_MANY} or more values in one key"): lambda held: (
        max(held.keys.values(), default=0) >= _MANY
    ),
    Kind("keys", "non-ASCII names"): lambda held: any(
        not name.isascii() for place in held.keys for name in place
    ),
    Kind("keys", "a sibling key whose name starts with a root's name"): _begins_alike,
    Kind("keys", "nested roots"): lambda held: any(
        one != other and (lies_under(one, other) or lies_under(other, one))
        for one, other in _pairs_of_roots(held)
    ),
    Kind("keys", "sibling roots"): lambda held: any(
        not lies_under(one, other) and not lies_under(other, one)
        for one, other in _pairs_of_roots(held)
    ),
    Kind("keys", "a key shared by two resources"): lambda held: any(
        resource != owner and one == other
        for at, (resource, one) in enumerate(held.roots)
        for owner, other in held.roots[at + 1 :]
    ),
}

_Life = Callable[[Sequence[AnyEvent]], bool]


def _in_order(*kinds: Event) -> _Life:
    """Return a predicate that tests whether these event types occur as a subsequence."""

    def happened(called: Iterable[AnyEvent]) -> bool:
        left = iter(called)
        return all(any(isinstance(event, kind) for event in left) for kind in kinds)

    return happened


def _made_anew(called: Sequence[AnyEvent]) -> bool:
    gone: set[str] = set()
    for event in called:
        if isinstance(event, events.RegDeleteTree):
            gone.add(fold(event.key))
        elif isinstance(event, events.RegistryWrite) and fold(event.key) in gone:
            return True
    return False


def _added_again(called: Sequence[AnyEvent]) -> bool:
    gone: set[str] = set()
    for event in called:
        if isinstance(event, events.ClusterResourceControl) and event.input is not None:
            root = fold(event.input)
            if control_code(event.code) is ControlCode.DELETE_REGISTRY_CHECKPOINT:
                gone.add(root)
            elif control_code(event.code) is ControlCode.ADD_REGISTRY_CHECKPOINT and root in gone:
                return True
    return False


def _life(name: str, *kinds: Event) -> tuple[Kind, _Life]:
    return Kind("life cycles", name, frozenset(kinds)), _in_order(*kinds)


_ONLINE, _WRITE = events.OnlineClusterResource, events.RegSetValueEx

_LIFE: Final[dict[Kind, _Life]] = dict(
    [
        _life("a change while online", _ONLINE, _WRITE),
        _life("a change while offline", events.OfflineClusterResource, _WRITE, _ONLINE),
        _life("a crash after a change", _ONLINE, _WRITE, events.NodeCrash),
        _life("a move", _ONLINE, events.MoveClusterGroup),
        _life("two moves", _ONLINE, events.MoveClusterGroup, events.MoveClusterGroup),
        _life("two failures", events.FailClusterResource, events.FailClusterResource),
        _life(
            "a node that joins later", events.NodeCrash, events.NodeJoin, events.MoveClusterGroup
        ),
        (
            Kind("life cycles", "a recreated key", frozenset({events.RegDeleteTree, _WRITE})),
            _made_anew,
        ),
        (
            Kind(
                "life cycles",
                "a checkpoint removed and added again",
                frozenset({events.ClusterResourceControl}),
            ),
            _added_again,
        ),
        _life(
            "a resource deleted and created again",
            events.DeleteClusterResource,
            events.CreateClusterResource,
        ),
        _life("a restored backup", events.BackupClusterDatabase, events.RestoreClusterDatabase),
        _life("a key in use during its restore", events.RegOpenKeyEx, _ONLINE),
        _life("an unwritable quorum", events.QuorumChange),
    ]
)

KINDS: Final[tuple[Kind, ...]] = (*_DATA, *_KEYS, *_LIFE)
"""All coverage items, in report order."""
