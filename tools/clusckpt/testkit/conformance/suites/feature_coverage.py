"""Track which kinds of data, keys and life cycles the executed programs covered.

A verdict is only as strong as its coverage, so the report lists every kind, including those that no
program covered. A kind counts only where it could have changed a response: data must be observed
after a capture or restore has transferred it, and calls must come before such an observation.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations, product
from typing import Final

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.testkit.conformance.execution.transfers import Transfer, transfers
from clusckpt.testkit.conformance.execution.walk_state import KnownCluster
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.roots import named_roots
from clusckpt_model.names import FoldedPath, fold, is_under, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.formats.values import RawValue, WrittenValue

Event = type[AnyEvent]


@dataclass(frozen=True, slots=True)
class CoverageItem:
    """One coverage item, with its group in the report and the calls that it requires."""

    group: str
    name: str
    calls: frozenset[Event] = frozenset()


def covered_items(start: ResetParams, lines: Sequence[TraceLine]) -> frozenset[CoverageItem]:
    """Return the coverage items that the lines of a trace cover from an initial state."""
    program = Program(start, tuple(line.event for line in lines if has_succeeded(line)))
    moved = list(transfers(start, lines))
    data = _CheckpointedData.of(program, moved)
    covered = {kind for kind, is_among in _DATA.items() if any(map(is_among, data.values))}
    covered |= {kind for kind, is_so in _KEYS.items() if is_so(data)}
    cluster = KnownCluster(start.cluster)
    called = list[AnyEvent]()
    is_quorum_full = False
    end = moved[-1].line + 1 if moved else 0
    for index, line in enumerate(lines[:end]):
        if has_succeeded(line) and _has_effect(line.event, cluster, data):
            called.append(line.event)
        if isinstance(line.event, events.QuorumChange) and has_succeeded(line):
            is_quorum_full = line.event.quorum == "full"
        if isinstance(line.event, events.RegSetValueEx) and has_succeeded(line):
            later = (transfer for transfer in moved if transfer.line >= index)
            covered.update(_at_write(line.event, cluster, later, is_quorum_full=is_quorum_full))
        cluster.follow(line)
    covered |= {kind for kind, happened in _LIFECYCLES.items() if happened(called)}
    return frozenset(covered | {*_at_starts(start, lines)})


_NamedValue = tuple[str, WrittenValue]


@dataclass(frozen=True, slots=True)
class _CheckpointedData:
    """The keys and values that were transferred, and the roots above them."""

    values: tuple[_NamedValue, ...]
    keys: dict[FoldedPath, int]
    """Each key with the largest number of values that were transferred at once."""
    empty: frozenset[FoldedPath]
    roots: tuple[tuple[str, FoldedPath], ...]
    """Each root with its resource."""
    beside: tuple[FoldedPath, ...]
    """The written keys that are not under any root."""

    @staticmethod
    def of(program: Program, moved: Sequence[Transfer]) -> _CheckpointedData:
        platform = program.start.cluster.platform
        roots = dict.fromkeys(
            (fold(resource), key_path(key, view, platform))
            for resource, key, view in named_roots(program)
        )
        keys: dict[FoldedPath, int] = {}
        for transfer in moved:
            if transfer.values or transfer.is_empty:
                keys[transfer.key] = max(len(transfer.values), keys.get(transfer.key, 0))
        above = {key[:length] for key in keys for length in range(len(key))}
        written = {key_path(key, platform=platform) for key in _written_keys(program)}
        return _CheckpointedData(
            tuple(named for transfer in moved for named in transfer.values.items()),
            keys,
            frozenset(transfer.key for transfer in moved if transfer.is_empty) - above,
            tuple((name, root) for name, root in roots if root in keys or root in above),
            tuple(key for key in written if not any(lies_under(root, key) for _, root in roots)),
        )


def _written_keys(program: Program) -> Iterator[str]:
    for tree in program.start.registry.values():
        yield from tree
    yield from (event.key for event in program.events if isinstance(event, events.RegSetValueEx))


def _has_effect(event: AnyEvent, cluster: KnownCluster, data: _CheckpointedData) -> bool:
    """Return False for a write outside the roots, and for a move to the present owner."""
    if isinstance(event, events.RegistryWrite):
        path = key_path(event.key, event.view)
        return any(lies_under(root, path) for _, root in data.roots)
    if isinstance(event, events.MoveClusterGroup):
        return event.node != cluster.owners.get(event.group)
    return True


def _at_write(
    write: events.RegSetValueEx,
    cluster: KnownCluster,
    later: Iterable[Transfer],
    *,
    is_quorum_full: bool,
) -> Iterator[CoverageItem]:
    """Yield the circumstances of a write that was later seen to be captured or overwritten."""
    key = key_path(write.key, write.view)
    watched, stopped = (
        [root for _, root in hosted if lies_under(key_path(root), key)]
        for hosted in (cluster.hosted_roots(write.node, online=online) for online in (True, False))
    )
    seen = [transfer.values.get(fold(write.name)) for transfer in later if transfer.key == key]
    if stopped and not watched and seen and seen[0] != write.value:
        yield _CHANGE_OFFLINE
    if not watched or write.value not in seen:
        return
    yield _CHANGE_ONLINE
    if is_quorum_full:
        yield _UNWRITABLE_QUORUM
    for block, root in product(cluster.blocks, watched):
        if block.node == write.node and is_under(root, block.key):
            yield _BLOCKED["capture", block.is_denial, is_under(block.key, root)]


def _at_starts(start: ResetParams, lines: Sequence[TraceLine]) -> Iterator[CoverageItem]:
    """Yield the circumstances of each call that starts a resource, if its result was observed."""
    cluster = KnownCluster(start.cluster)
    dependents = {entry.name for entry in start.cluster.resources if entry.dependencies}
    for line in lines:
        event = line.event
        seen = line.observed
        running = {block.node: cluster.hosted_roots(block.node) for block in cluster.blocks}
        stopped = dependents - cluster.online
        cluster.follow(line)
        if seen is None:
            continue
        if stopped & cluster.online and (seen.states or seen.registry):
            yield _DEPENDENCIES
        asked = event.resource if isinstance(event, events.OnlineClusterResource) else None
        for block in cluster.blocks:
            if block.node not in running or block.node not in seen.registry:
                continue
            # A resource that was asked to start counts even if the block has made it fail.
            failed = {at for at in cluster.hosted_roots(block.node, online=False) if at[0] == asked}
            for _, root in (cluster.hosted_roots(block.node) | failed) - running[block.node]:
                if is_under(root, block.key) and not isinstance(event, _CONTROL):
                    yield _BLOCKED["restore", block.is_denial, is_under(block.key, root)]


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
    pairs = combinations(data.roots, 2)
    return ((first, other) for (resource, first), (owner, other) in pairs if resource == owner)


def _has_prefix_sibling(data: _CheckpointedData) -> bool:
    """Return whether the name of a root's sibling key starts with the root's name."""
    return any(
        place[:-1] == root[:-1] and place[-1].startswith(root[-1])
        for place in data.beside
        for _, root in data.roots
    )


_KEYS: Final[dict[CoverageItem, Callable[[_CheckpointedData], bool]]] = {
    CoverageItem("keys", "empty keys"): lambda held: bool(held.empty),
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
        for (resource, first), (owner, other) in combinations(held.roots, 2)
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


_ONLINE = events.OnlineClusterResource
_WRITE = events.RegSetValueEx
_CONTROL = events.ClusterResourceControl

_LIFECYCLES: Final[dict[CoverageItem, _EventPredicate]] = dict(
    [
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
    ]
)

_DEPENDENCIES: Final = CoverageItem("life cycles", "dependencies", frozenset({_ONLINE}))
_CHANGE_ONLINE: Final = CoverageItem(
    "life cycles", "a change while online", frozenset({_ONLINE, _WRITE})
)
_CHANGE_OFFLINE: Final = CoverageItem(
    "life cycles", "a change while offline", frozenset({_ONLINE, _WRITE})
)
_UNWRITABLE_QUORUM: Final = CoverageItem(
    "life cycles", "an unwritable quorum", frozenset({events.QuorumChange})
)
_BLOCKED: Final = {
    (step, is_denial, is_root): CoverageItem(
        "open and denied keys",
        f"{'a denied' if is_denial else 'an open'} {'root' if is_root else 'subkey'} at a {step}",
        frozenset({events.RegSetKeySecurity if is_denial else events.RegOpenKeyEx}),
    )
    for step in ("capture", "restore")
    for is_denial in (False, True)
    for is_root in (True, False)
}

COVERAGE_ITEMS: Final[tuple[CoverageItem, ...]] = (
    *_DATA,
    *_KEYS,
    _DEPENDENCIES,
    _CHANGE_ONLINE,
    _CHANGE_OFFLINE,
    *_LIFECYCLES,
    _UNWRITABLE_QUORUM,
    *_BLOCKED.values(),
)
"""All coverage items, in report order."""
