"""Test programs, and how to shrink a failing one."""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from hashlib import sha256
from itertools import accumulate, chain, combinations, count, filterfalse
from typing import Final

import msgspec

from clusckpt.files.trace_checks import header_faults
from clusckpt.oracle.explanation import minimal_subsequence, simpler_starts
from clusckpt.testkit.conformance.alphabets import is_value_name
from clusckpt_model.names import SEPARATOR, is_under
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    NodeCrash,
    RegCreateKeyEx,
    RegDeleteValue,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import RawValue, WrittenTree, WrittenValue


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
    rejected: set[bytes] = set()

    def fails(smaller: Program) -> bool:
        digest = sha256(msgspec.json.encode(smaller)).digest()
        if digest not in rejected and not (still_fails(smaller) and still_fails(smaller)):
            rejected.add(digest)
        return digest not in rejected

    before = None
    while program != before:
        before, program = program, _with_fewer_items(_with_fewer_calls(program, fails), fails)
        program = _simplified(program, fails, _with_root_at_the_start, _with_simpler_start)
        program = shrink_calls(program, fails)
    return program


_Fails = Callable[[Program], bool]


def shrink_calls(program: Program, fails: _Fails, own_value: WrittenValue | None = None) -> Program:
    """Remove calls and simplify their names and data. With `own_value`, invent no other data."""
    program = _simplified(_with_fewer_calls(program, fails), fails, _without_detours)
    plain_values = partial(_with_plain_values, own_value=own_value)
    program = _simplified(program, fails, _with_shorter_keys, _with_plain_names, plain_values)
    program = _simplified(program, fails, _with_shorter_names)
    return _simplified(program, fails, _with_shorter_data) if own_value is None else program


def _simplified(
    program: Program, fails: _Fails, *passes: Callable[[Program], Iterable[Program]]
) -> Program:
    for variants in passes:
        while simpler := next(filter(fails, variants(program)), None):
            program = simpler
    return program


def _with_fewer_calls(program: Program, fails: _Fails) -> Program:
    start, calls = program.start, program.events
    return Program(
        start, minimal_subsequence(calls, lambda c: bool(c) and fails(Program(start, c)))
    )


def _with_fewer_items(program: Program, fails: _Fails) -> Program:
    """Remove roots, and then keys and values, from the initial state."""
    first, events = program.start, program.events
    roots = minimal_subsequence(
        _roots(first), lambda fewer: fails(Program(_with_roots(first, fewer), events))
    )
    start = _with_roots(first, roots)
    written = minimal_subsequence(
        _registry_items(start),
        lambda fewer: fails(Program(_with_registry_items(start, fewer), events)),
    )
    return Program(_with_registry_items(start, written), events)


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


def _with_shorter_keys(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which the calls on one key go to a key above it, in a root."""
    roots = [root.key for _, root in _roots(program.start)]
    for key in dict.fromkeys(e.key for e in program.events if isinstance(e, RegSetValueEx)):
        for above in [*accumulate(key.split(SEPARATOR), "{}\\{}".format)][:-1]:
            if any(is_under(root, above) for root in roots):
                calls = (
                    msgspec.structs.replace(call, key=above)
                    if isinstance(call, RegSetValueEx | RegDeleteValue) and call.key == key
                    else call
                    for call in program.events
                )
                yield Program(program.start, tuple(calls))


def _written_names(program: Program) -> list[str]:
    """Return the names of keys and values that the calls add to those of the initial state."""
    keys = [*chain(*program.start.registry.values()), *(r.key for _, r in _roots(program.start))]
    initial = {name for key in keys for name in key.split(SEPARATOR)}
    writes = [event for event in program.events if isinstance(event, RegistryWrite)]
    names = (name for e in writes for name in (*e.key.split(SEPARATOR), getattr(e, "name", "v")))
    return [name for name in dict.fromkeys(names) if name not in initial]


def _with_plain_names(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which one unusual name is replaced wherever it is written."""
    names = _written_names(program)
    plain = next(name for number in count(1) if (name := f"Name{number}") not in names)
    for old in filterfalse(_PLAIN_NAME.fullmatch, names):
        yield Program(program.start, tuple(_renamed(call, old, plain) for call in program.events))


def _with_shorter_names(program: Program) -> Iterator[Program]:
    for old in filterfalse(_PLAIN_NAME.fullmatch, _written_names(program)):
        # A part of a harmless name, such as "a/b", can be one that no adapter should receive.
        for new in filter(is_value_name, _shorter(old)):
            yield Program(program.start, tuple(_renamed(call, old, new) for call in program.events))


_MAX_LENGTH_FOR_GAPS: Final = 12


def _shorter(text: str, unit: int = 1) -> Iterator[str]:
    """Yield a text without half, a quarter and so on at either end, then without one element."""
    length = cut = len(text) // unit
    while cut := cut // 2:
        yield from (text[: -cut * unit], text[cut * unit :])
    for index in range(1, length - 1) if length <= _MAX_LENGTH_FOR_GAPS else ():
        yield text[: index * unit] + text[(index + 1) * unit :]


_PLAIN_NAME: Final = re.compile("[A-Za-z][A-Za-z0-9]{0,11}")


def _renamed(event: AnyEvent, old: str, new: str) -> AnyEvent:
    paths = {
        field: SEPARATOR.join(new if name == old else name for name in path.split(SEPARATOR))
        for field in ("key", "input")
        if (path := getattr(event, field, None))
    }
    name = {"name": new} if getattr(event, "name", None) == old else {}
    return msgspec.structs.replace(event, **paths, **name)


def _written_values(program: Program) -> list[WrittenValue]:
    return [*dict.fromkeys(e.value for e in program.events if isinstance(e, RegSetValueEx))]


def _with_values(program: Program, new: Mapping[WrittenValue, WrittenValue]) -> Program:
    calls = (
        msgspec.structs.replace(call, value=new.get(call.value, call.value))
        if isinstance(call, RegSetValueEx)
        else call
        for call in program.events
    )
    return Program(program.start, tuple(calls))


def _with_plain_values(program: Program, own_value: WrittenValue | None) -> Iterator[Program]:
    """Yield variants of a program in which all values, or else one, are small distinct numbers."""
    values = _written_values(program)
    initial = [
        v for tree in program.start.registry.values() for key in tree.values() for v in key.values()
    ]
    numbers = filterfalse(initial.__contains__, count(1))
    plain = [next(numbers) if own_value is None else own_value for _ in values]
    if values != plain:
        yield _with_values(program, dict(zip(values, plain, strict=True)))
    for old in filterfalse(plain.__contains__, values):
        yield _with_values(program, {old: next(filterfalse(values.__contains__, plain), plain[0])})


def _with_shorter_data(program: Program) -> Iterator[Program]:
    for old in _written_values(program):
        if isinstance(old, str):
            yield from (_with_values(program, {old: new}) for new in _shorter(old))
        elif isinstance(old, RawValue) and old.type in {"REG_BINARY", "REG_NONE"}:
            shorter = (RawValue(old.type, new) for new in _shorter(old.hex, 2))
            yield from (_with_values(program, {old: new}) for new in shorter)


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
