"""Test programs, and how to shrink a failing one."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import chain, combinations, count
from typing import Final

import msgspec

from clusckpt.files.trace_checks import header_faults
from clusckpt.oracle.minimization.shrinking import minimal_subsequence, simpler_starts
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    NodeCrash,
    RegCreateKeyEx,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenTree


class Program(msgspec.Struct, frozen=True):
    """An initial cluster state and a sequence of calls to make on it."""

    start: ResetParams
    events: tuple[AnyEvent, ...]

    @property
    def header(self) -> Header:
        """The header of the program's trace."""
        start = self.start
        return Header(
            TRACE_FORMAT,
            start.cluster,
            title="a conformance test program",
            registry=start.registry,
            containers=start.containers,
        )


@dataclass(frozen=True, slots=True)
class ProgramNames:
    """The names that the events of a program may use.

    `roots` and `containers` are used as checkpoints, and `keys` are written to. `spare` is a
    resource that does not exist initially and may be created.
    """

    nodes: tuple[str, ...]
    groups: tuple[str, ...]
    resources: tuple[str, ...]
    roots: tuple[str, ...]
    keys: tuple[str, ...]
    containers: tuple[str, ...]
    spare: str = "R9"


def shrink_program(program: Program, still_fails: Callable[[Program], bool]) -> Program:
    """Shrink a program by removing calls, roots and data, and by simplifying names and values.

    Args:
        program: a program that fails.
        still_fails: returns whether a smaller program still fails in the same way. A program is
            accepted if it fails twice, so that the result rarely depends on a race.

    >>> from clusckpt_spec.formats.adapter import ResetParams
    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster
    >>> from clusckpt_spec.formats.events import NodeCrash, NodeJoin
    >>> start = ResetParams(Cluster(CLUSTER_FORMAT, ("N1",), (), ()))
    >>> whole = Program(start, (NodeCrash("N1"), NodeJoin("N1"), NodeJoin("N1")))
    >>> len(shrink_program(whole, lambda item: NodeCrash("N1") in item.events).events)
    1
    """
    return _shrink(program, lambda smaller: still_fails(smaller) and still_fails(smaller))


def _shrink(program: Program, still_fails: Callable[[Program], bool]) -> Program:
    first = program.start
    events = minimal_subsequence(
        program.events, lambda fewer: bool(fewer) and still_fails(Program(first, fewer))
    )
    roots = minimal_subsequence(
        _roots(first),
        lambda fewer: still_fails(Program(_with_roots(first, fewer), events)),
    )
    start = _with_roots(first, roots)
    written = minimal_subsequence(
        _registry_items(start),
        lambda fewer: still_fails(Program(_with_registry_items(start, fewer), events)),
    )
    shorter = Program(_with_registry_items(start, written), events)
    plainer = chain(
        _without_detours(shorter),
        _with_root_at_the_start(shorter),
        _with_plain_names(shorter),
        _with_plain_values(shorter),
        _with_simpler_start(shorter),
    )
    simpler = next((candidate for candidate in plainer if still_fails(candidate)), None)
    return shorter if simpler is None else _shrink(simpler, still_fails)


def _roots(start: ResetParams) -> tuple[tuple[str, RegistryCheckpoint], ...]:
    return tuple(
        (resource.name, root)
        for resource in start.cluster.resources
        for root in resource.registry_checkpoints
    )


def _with_roots(start: ResetParams, roots: Sequence[tuple[str, RegistryCheckpoint]]) -> ResetParams:
    replace = msgspec.structs.replace
    resources = tuple(
        replace(
            resource,
            registry_checkpoints=tuple(root for name, root in roots if name == resource.name),
        )
        for resource in start.cluster.resources
    )
    return replace(start, cluster=replace(start.cluster, resources=resources))


_RegistryItem = tuple[str, str, str | None]
"""A node, a key and a value name. None stands for the key itself."""


def _registry_items(start: ResetParams) -> tuple[_RegistryItem, ...]:
    """Return every key and value of the initial registries."""
    return tuple(
        (node, key, name)
        for node, tree in start.registry.items()
        for key, values in tree.items()
        for name in (None, *values)
    )


def _with_registry_items(start: ResetParams, written: Iterable[_RegistryItem]) -> ResetParams:
    """Return an initial state with only the given keys and values, and the keys of those values."""
    registry: dict[str, WrittenTree] = {}
    for node, key, name in written:
        values = registry.setdefault(node, {}).setdefault(key, {})
        if name is not None:
            values[name] = start.registry[node][key][name]
    return msgspec.structs.replace(start, registry=registry)


_MAX_DETOUR: Final = 4
_MAX_CALLS_LEFT_ALONE: Final = 5


def _without_detours(program: Program) -> Iterator[Program]:
    """Yield variants of a program without a few calls that can only be removed together.

    Examples are a crash with its join, or a move. After those the group is on another node, so the
    later calls are also tried with two nodes exchanged.
    """
    events, nodes = program.events, program.start.cluster.nodes
    for index, event in enumerate(events if len(events) > _MAX_CALLS_LEFT_ALONE else ()):
        before, is_move = events[:index], isinstance(event, MoveClusterGroup | NodeCrash)
        for end in range(index + 1, min(index + _MAX_DETOUR + 1, len(events))):
            if end > index + 1:
                yield Program(program.start, (*before, *events[end:]))
            for pair in combinations(nodes, 2) if is_move else ():
                later = (_with_nodes_exchanged(call, *pair) for call in events[end:])
                yield Program(program.start, (*before, *later))


def _with_nodes_exchanged(event: AnyEvent, first: str, second: str) -> AnyEvent:
    other = {first: second, second: first}.get(getattr(event, "node", ""))
    return event if other is None else msgspec.structs.replace(event, node=other)


def _with_root_at_the_start(program: Program) -> Iterator[Program]:
    """Yield a variant of a program that begins with a root in place of a call that adds it."""
    start, first, rest = program.start, next(iter(program.events), None), program.events[1:]
    if isinstance(first, ClusterResourceControl) and first.code == _ADD and first.input and rest:
        added = first.resource, RegistryCheckpoint(first.input)
        smaller = Program(_with_roots(start, [*_roots(start), added]), rest)
        if next(header_faults(smaller.header), None) is None:
            yield smaller


_ADD: Final = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


def _with_plain_names(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which one unusual name is replaced wherever it is written."""
    writes = [event for event in program.events if isinstance(event, RegistryWrite)]
    names = dict.fromkeys(
        name
        for event in writes
        for name in (*event.key.split(SEPARATOR), getattr(event, "name", "v"))
    )
    initial = {
        name for _, key, _ in _registry_items(program.start) for name in key.split(SEPARATOR)
    }
    plain = next(name for number in count(1) if (name := f"Name{number}") not in names)
    for old in (name for name in names if not (_PLAIN_NAME.fullmatch(name) or name in initial)):
        yield Program(program.start, tuple(_renamed(call, old, plain) for call in program.events))


_PLAIN_NAME: Final = re.compile("[A-Za-z][A-Za-z0-9]{0,11}")


def _renamed(event: AnyEvent, old: str, new: str) -> AnyEvent:
    paths = {
        field: SEPARATOR.join(new if name == old else name for name in path.split(SEPARATOR))
        for field in ("key", "input")
        if (path := getattr(event, field, None))
    }
    name = {"name": new} if getattr(event, "name", None) == old else {}
    return msgspec.structs.replace(event, **paths, **name)


def _with_plain_values(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which one written value is replaced by a small integer."""
    events = program.events
    for index, event in enumerate(events):
        if isinstance(event, RegSetValueEx) and not isinstance(event.value, int):
            plain = msgspec.structs.replace(event, value=index)
            yield Program(program.start, (*events[:index], plain, *events[index + 1 :]))


def _with_simpler_start(program: Program) -> Iterator[Program]:
    return (
        Program(event, program.events) for event in simpler_starts(program.start, program.events)
    )


def continues_burst(calls: Sequence[AnyEvent], index: int) -> bool:
    """Return whether a call and the next are writes on one node, with no observation between."""
    pair = [
        call.node
        for call in calls[index : index + 2]
        if isinstance(call, RegSetValueEx | RegCreateKeyEx)
    ]
    return len(pair) > 1 and pair[0] == pair[1]
