"""Shrink a failing program: fewer calls, a smaller cluster, and plain names and values."""

import re
from collections.abc import Callable, Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from hashlib import sha256
from itertools import (
    accumulate,
    chain,
    combinations,
    count,
    filterfalse,
    groupby,
    islice,
    takewhile,
)
from typing import Any, Final

import msgspec
from msgspec.structs import astuple, replace

from clusckpt.files.traces.trace_checks import header_faults
from clusckpt.oracle.minimization import minimal_subsequence, simpler_starts
from clusckpt.reporting.abbreviation import counted_runs
from clusckpt.testkit.conformance.programs.alphabets import is_key_name, is_value_name
from clusckpt.testkit.conformance.programs.contents import NAME_POOL
from clusckpt.testkit.conformance.programs.program import TEST_KEYS, Program
from clusckpt.testkit.exclusions import is_plain, kinds_of, plain_forms
from clusckpt_model.names import SEPARATOR, fold, is_under
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    NodeCrash,
    RegistryWrite,
    RegSetValueEx,
)
from clusckpt_spec.formats.values import RawValue, WrittenTree, WrittenValue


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
    attempts = _Attempts(fails)
    while program != before and not attempts.has_stalled:
        before = program
        program = _with_fewer_items(_with_fewer_calls(program, attempts), attempts)
        passes = _with_root_at_the_start, _with_simpler_start, _with_plain_roots
        program = _shrunk_calls(_simplified(program, attempts, *passes), attempts, None)
    return program


_MAX_WASTED: Final = 2000
_MAX_WEIGHT: Final = 50
"""A pass stalls when the attempts since its last success have `_MAX_WASTED` calls and entries.

One attempt counts for at most `_MAX_WEIGHT`, so that bisection can get through a long program.
"""

_MAX_WASTED_AFTER_STALL: Final = 8 * _MAX_WEIGHT


@dataclass
class _Attempts:
    """Tests smaller programs, and limits the work that is spent on those that do not fail.

    A shrinking pass *stalls* if it wastes too much work without a success. After that, the later
    passes have a lower limit.
    """

    fails: Callable[[Program], bool]
    has_stalled: bool = False
    wasted: int = 0

    def may_continue(self, _: object = None) -> bool:
        return self.wasted < (_MAX_WASTED_AFTER_STALL if self.has_stalled else _MAX_WASTED)

    def __call__(self, program: Program) -> bool:
        if not self.may_continue():
            return False
        size = min(len(program.events) + len(_registry_items(program.start)), _MAX_WEIGHT)
        is_success = self.fails(program)
        self.wasted = 0 if is_success else self.wasted + size
        self.has_stalled |= self.wasted >= _MAX_WASTED
        return is_success


def shrink_calls(
    program: Program, fails: Callable[[Program], bool], own_value: WrittenValue | None = None
) -> Program:
    """Remove calls, and simplify names and data. With `own_value`, invent no other data."""
    return _shrunk_calls(program, _Attempts(fails), own_value)


def _shrunk_calls(program: Program, fails: _Attempts, own_value: WrittenValue | None) -> Program:
    program = _with_fewer_calls(program, fails)
    program = _simplified(program, fails, _with_uniform_writes, _without_detours)
    plain_values = partial(_with_plain_values, own_value=own_value)
    passes = _with_shorter_keys, _with_plain_names, plain_values, _with_simpler_names
    return _simplified(
        program, fails, *passes, *([_with_simpler_data] if own_value is None else [])
    )


def _simplified(
    program: Program, fails: _Attempts, *passes: Callable[[Program], Iterable[Program]]
) -> Program:
    def is_better(new: Program) -> bool:
        """Return whether a changed program still fails, and is valid: its names may now clash."""
        is_valid = new.start == program.start or not next(header_faults(new.header), None)
        return new != program and is_valid and fails(new)

    for variants in passes:
        fails.wasted = 0
        while new := next(
            filter(is_better, takewhile(fails.may_continue, variants(program))), None
        ):
            program = new
    return program


def _with_fewer_calls(program: Program, fails: _Attempts) -> Program:
    start = program.start
    calls = _with_fewer_writes(program, fails).events
    fails.wasted = 0
    return Program(
        start, minimal_subsequence(calls, lambda c: bool(c) and fails(Program(start, c)))
    )


def is_mostly_writes(calls: Sequence[AnyEvent]) -> bool:
    """Return whether there are over 20 writes for each other call.

    A timer can capture during so long a series of writes. If a move were removed first, the
    failure would depend on that timer, and the writes could no longer be removed.
    """
    writes = sum(call.traits.is_write for call in calls)
    return writes > 20 * (len(calls) - writes)


def _with_fewer_writes(program: Program, fails: _Attempts) -> Program:
    """Remove writes from a program that has little else, and keep every other call."""
    calls = program.events
    if not is_mostly_writes(calls):
        return program
    writes = [index for index, call in enumerate(calls) if call.traits.is_write]
    others = set(range(len(calls))).difference(writes)

    def with_only(kept: Iterable[int]) -> Program:
        return Program(program.start, tuple(calls[index] for index in sorted(others.union(kept))))

    fails.wasted = 0
    needed = minimal_subsequence(writes, lambda kept: bool(kept) and fails(with_only(kept)))
    return with_only(needed)


def _with_fewer_items(program: Program, fails: _Attempts) -> Program:
    """Remove roots, and then keys and values, from the initial state."""
    first = program.start
    events = program.events
    fails.wasted = 0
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
    return replace(start, registry=registry)


_MAX_RUNS_LEFT_ALONE: Final = 4


def _with_uniform_writes(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which a long burst writes numbered values, or numbered keys.

    If only the number of changes matters, no call can go, but a report can then show one loop.
    """
    calls = program.events
    for is_write, group in groupby(
        enumerate(calls), lambda item: isinstance(item[1], RegSetValueEx)
    ):
        indices, writes = zip(*group, strict=True)
        if is_write and len([*counted_runs([*map(astuple, writes)])]) > _MAX_RUNS_LEFT_ALONE:
            first = writes[0]
            numbers = range(1, len(writes) + 1)
            values = [replace(first, name=f"Name{number}") for number in numbers]
            keys = [replace(first, key=f"{first.key}\\Key{number}") for number in numbers]
            for burst in (values, keys):
                yield Program(
                    program.start, (*calls[: indices[0]], *burst, *calls[indices[-1] + 1 :])
                )


_MAX_DETOUR: Final = 4
_MAX_CALLS_LEFT_ALONE: Final = 5


def _without_detours(program: Program) -> Iterator[Program]:
    """Yield variants of a program without a few calls that can only be removed together.

    Examples are a crash with its join, or a move. After those the group is on another node, so the
    later calls are also tried with two nodes exchanged.
    """
    events = program.events
    nodes = program.start.cluster.nodes
    if len(events) <= _MAX_CALLS_LEFT_ALONE:
        return
    for index, event in enumerate(events):
        before = events[:index]
        is_move = isinstance(event, MoveClusterGroup | NodeCrash)
        for end in range(index + 1, min(index + _MAX_DETOUR + 1, len(events))):
            if end > index + 1:
                yield Program(program.start, (*before, *events[end:]))
            if is_move:
                for pair in combinations(nodes, 2):
                    later = (_with_nodes_exchanged(call, *pair) for call in events[end:])
                    yield Program(program.start, (*before, *later))


def _with_nodes_exchanged(event: AnyEvent, first: str, second: str) -> AnyEvent:
    other = {first: second, second: first}.get(getattr(event, "node", ""))
    return event if other is None else replace(event, node=other)


def _with_root_at_the_start(program: Program) -> Iterator[Program]:
    """Yield variants of a program that begin with a root in place of a call that adds it."""
    start = program.start
    events = program.events
    for index, call in enumerate(events):
        if isinstance(call, ClusterResourceControl) and call.code == _ADD and call.input:
            added = call.resource, RegistryCheckpoint(call.input)
            if rest := (*events[:index], *events[index + 1 :]):
                yield Program(_with_roots(start, [*_roots(start), added]), rest)


_ADD: Final = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


def _rewritten(
    program: Program,
    key: Callable[[str], str] = str,
    names: Mapping[str, str] | None = None,
    values: Mapping[WrittenValue, WrittenValue] | None = None,
) -> Program:
    """Replace keys, value names and data everywhere. Plain data of the initial state stays."""
    names = names or {}
    values = values or {}
    fields: dict[str, Callable[[Any], object]] = {
        **dict.fromkeys(("key", "input", "checkpoint"), key),
        "name": lambda old: names.get(old, old),
        "value": lambda old: values.get(old, old),
    }
    calls = (
        replace(
            call,
            **{
                field: new(old)
                for field, new in fields.items()
                if (old := getattr(call, field, None)) is not None
            },
        )
        for call in program.events
    )
    registry: dict[str, WrittenTree] = {}
    for node, path, name in _registry_items(program.start):
        named = registry.setdefault(node, {}).setdefault(key(path), {})
        if name is not None:
            old = program.start.registry[node][path][name]
            named[names.get(name, name)] = old if is_plain(old) else values.get(old, old)
    roots = [(name, replace(root, key=key(root.key))) for name, root in _roots(program.start)]
    return Program(replace(_with_roots(program.start, roots), registry=registry), tuple(calls))


def _entries(program: Program) -> list[tuple[str, str | None]]:
    """Return the keys and value names of the writes, and then those of the initial state."""
    writes = (event for event in program.events if isinstance(event, RegistryWrite))
    return [
        *((write.key, getattr(write, "name", None)) for write in writes),
        *((key, name) for _, key, name in _registry_items(program.start)),
    ]


def _with_shorter_keys(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which a key, with its subkeys, moves up within its root."""
    roots = [root.key for _, root in _roots(program.start)]
    for key in dict.fromkeys(key for key, _ in _entries(program)):
        bases = [root for root in roots if is_under(root, key)] or [SEPARATOR.join(_top(key))]
        old = re.compile(rf"^{re.escape(key)}(?=\\|\Z)")
        for above in [*accumulate(key.split(SEPARATOR), "{}\\{}".format)][:-1]:
            is_inside = any(is_under(base, above) for base in bases)
            if is_inside and not any(is_under(key, root) for root in roots):
                yield _rewritten(program, partial(old.sub, above.replace("\\", "\\\\")))


def _top(key: str) -> list[str]:
    """Return the names in a key that the sandbox prescribes: its prefix, and a test key."""
    names = key.split(SEPARATOR)
    is_test_key = [fold(name) in _FOLDED_TEST_KEYS for name in names]
    # The prefix may end with the name of a test key.
    last = (i for i, found in enumerate(is_test_key) if found and not any(is_test_key[i + 1 :][:1]))
    return names[: next(last, 1) + 1]


_FOLDED_TEST_KEYS: Final = frozenset(map(fold, TEST_KEYS))
_PLAIN_NAME: Final = re.compile("[A-Za-z][A-Za-z0-9]{0,11}")
_DESCRIPTIVE_NAMES: Final = frozenset(name for name in NAME_POOL if len(name) > 1)
"""A name such as `None` or `Empty` describes sample data, and misleads once that has shrunk."""

_MAX_NAMES_LEFT_ALONE: Final = 8


def _free_names(program: Program) -> dict[str, str]:
    """Return the names that may change, each with the word that a plain name for it starts with."""
    entries = _entries(program)
    found = dict[str, str]()
    roots = [root.key for _, root in _roots(program.start)]
    outside = (key for key in dict(entries) if not any(is_under(root, key) for root in roots))
    fixed = {*map(fold, chain(*(root.split(SEPARATOR) for root in roots), *map(_top, outside)))}
    for key, name in entries:
        found |= dict.fromkeys(key.split(SEPARATOR), "Key") | (
            {} if name is None else {name: "Name"}
        )
    return {name: word for name, word in found.items() if fold(name) not in fixed}


def _renamed(program: Program, names: Mapping[str, str]) -> Program:
    def key(path: str) -> str:
        return SEPARATOR.join(name and names.get(name, name) for name in path.split(SEPARATOR))

    return _rewritten(program, key, names)


def _with_plain_roots(program: Program) -> Iterator[Program]:
    """Yield variants of a program with a simpler name for a test key, or in the path of a root.

    Only a test key gets the name of a test key. Below one, that name would make the one above it
    look like a part of the sandbox's prefix, which is never renamed.
    """
    roots = [root.key for _, root in _roots(program.start)]
    keys = [*roots, *(key for key, _ in _entries(program))]
    spellings: dict[str, list[str]] = {}
    for name in dict.fromkeys(name for key in keys for name in key.split(SEPARATOR)):
        spellings.setdefault(fold(name), []).append(name)
    inner = [*root.split(SEPARATOR)[len(_top(root)) :] for root in roots]
    tops = [name for key in keys if fold(name := _top(key)[-1]) in _FOLDED_TEST_KEYS]
    for old in filterfalse(_PLAIN_NAME.fullmatch, dict.fromkeys((*tops, *inner))):
        plain = filter(_PLAIN_NAME.fullmatch, TEST_KEYS) if old in tops else _numbered("Root")
        for new in islice((name for name in plain if fold(name) not in spellings), 1):
            yield _renamed(program, dict.fromkeys(spellings[fold(old)], new))
            yield _renamed(program, _in_other_cases(spellings[fold(old)], new))
    for old in filterfalse(_PLAIN_NAME.fullmatch, dict.fromkeys(inner)):
        for new in filter(is_key_name, _simpler(old)):
            if kinds_of(new) <= kinds_of(old) and fold(new) not in spellings:
                yield _renamed(program, dict.fromkeys(spellings[fold(old)], new))


def _numbered(word: str) -> Iterator[str]:
    return map(f"{word}{{}}".format, count(1))


def _in_other_cases(spellings: Iterable[str], new: str) -> dict[str, str]:
    """Map names that differ only in case to spellings of a new name that also do."""
    return dict(zip(spellings, (new, new.upper(), new.lower(), new.swapcase()), strict=False))


def _with_plain_names(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which all unusual names, or else one, are plain.

    Many names are numbered in order, even plain ones, so that a report can show a loop.
    """
    words = _free_names(program)
    spellings = dict[str, list[str]]()
    for name in words:
        spellings.setdefault(fold(name), []).append(name)

    def numbered(groups: Iterable[list[str]], taken: Container[str]) -> Program:
        fresh = {word: _numbered(word) for word in ("Key", "Name")}
        names: dict[str, str] = {}
        for group in groups:
            new = next(name for name in fresh[words[group[0]]] if fold(name) not in taken)
            names |= _in_other_cases(group, new)
        return _renamed(program, names)

    unusual = [
        group
        for group in spellings.values()
        if group[0] in _DESCRIPTIVE_NAMES or not _PLAIN_NAME.fullmatch(group[0])
    ]
    if len(spellings) > _MAX_NAMES_LEFT_ALONE:
        yield numbered(spellings.values(), ())
    yield from (numbered(groups, spellings) for groups in (unusual, *zip(unusual)))


def _with_simpler_names(program: Program) -> Iterator[Program]:
    for old in filterfalse(_PLAIN_NAME.fullmatch, _free_names(program)):
        # A part of a harmless name, such as "a/b", can be one that no adapter should receive.
        for new in filter(is_value_name, _simpler(old)):
            if kinds_of("", new) <= kinds_of("", old):
                yield _renamed(program, {old: new})


_MAX_LENGTH_FOR_GAPS: Final = 12
_UNUSUAL_CHARACTERS: Final = ("[^\0-\x7f]", "[\0-\x1f\x7f]", "[ -/:-@\\[-`{-~]")


def _simpler(text: str, unit: int = 1) -> Iterator[str]:
    """Yield a text without half, a quarter and so on at either end, then without one element.

    Finally each class of unusual characters is replaced, in case only the length matters.
    """
    length = cut = len(text) // unit
    while cut := cut // 2:
        yield from (text[: -cut * unit], text[cut * unit :])
    if length <= _MAX_LENGTH_FOR_GAPS:
        for index in range(1, length - 1):
            yield text[: index * unit] + text[(index + 1) * unit :]
    yield from (re.sub(characters, "x", text) for characters in _UNUSUAL_CHARACTERS)


def _values(program: Program) -> tuple[list[WrittenValue], list[WrittenValue]]:
    """Return the data that may change, and the plain data of the initial state, which stays."""
    trees = program.start.registry.values()
    initial = [*key.values() for tree in trees for key in tree.values()]
    written = (event.value for event in program.events if isinstance(event, RegSetValueEx))
    free = dict.fromkeys(chain(written, filterfalse(is_plain, initial)))
    return [*free], [*filter(is_plain, initial)]


def _with_plain_values(program: Program, own_value: WrittenValue | None) -> Iterator[Program]:
    """Yield variants of a program in which all values, or else one, are small distinct numbers."""
    values, initial = _values(program)
    numbers = filterfalse(initial.__contains__, count(1))
    plain = [next(numbers) if own_value is None else own_value for _ in values]
    yield _rewritten(program, values=dict(zip(values, plain, strict=True)))
    for old in filterfalse(plain.__contains__, values):
        new = next(filterfalse(values.__contains__, plain), plain[0])
        yield _rewritten(program, values={old: new})


def _with_simpler_data(program: Program) -> Iterator[Program]:
    """Yield variants of a program in which a value is plain data of its type, or is shorter."""
    values, initial = _values(program)

    def rank(value: WrittenValue) -> tuple[int, bool]:
        return len(kinds_of("", "v", value)), not is_plain(value)

    for old in (value for value in values if not isinstance(value, int)):
        simpler = [new for new in plain_forms(old, {*values, *initial}) if rank(new) < rank(old)]
        if isinstance(old, str) and not is_plain(old):
            simpler += _simpler(old)
        elif isinstance(old, RawValue) and old.type in _BYTES and not is_plain(old):
            simpler += (RawValue(old.type, new) for new in _simpler(old.hex, 2))
        for new in simpler:
            if kinds_of("", "v", new) <= kinds_of("", "v", old):
                yield _rewritten(program, values={old: new})


_BYTES: Final = ("REG_BINARY", "REG_NONE")


def _with_simpler_start(program: Program) -> Iterator[Program]:
    return (
        Program(event, program.events) for event in simpler_starts(program.start, program.events)
    )
