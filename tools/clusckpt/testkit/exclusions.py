"""Leave kinds of input out of a program, so that a run can get past a known defect."""

import re
from collections.abc import Callable, Collection, Container, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby, islice
from typing import Final, get_args

from msgspec.structs import replace

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import did_you_mean, quoted
from clusckpt_model.names import SEPARATOR
from clusckpt_model.registry import Value, value_of
from clusckpt_spec.formats.adapter import EXCLUDES, Capabilities, InputKind, ResetParams
from clusckpt_spec.formats.events import AnyEvent, RegCreateKeyEx, RegSetValueEx
from clusckpt_spec.formats.values import RawValue, RegistryType, WrittenTree, WrittenValue

Predicate = Callable[[str, str, WrittenValue], object]
"""Given a key, a value name and a value, returns true if tests must not write that value."""

type Exclusion = str | Predicate

BY_PREDICATE: Final = "values that match a predicate"
MAX_NAME_LENGTH: Final = 64
MAX_VALUE_BYTES: Final = 1024
MAX_ITEMS: Final = 24
"""The keys of a node, the values of a key, and the consecutive writes in a small tree."""

MAX_DEPTH: Final = 8
MAX_ROOTS: Final = 4

_CONTROL: Final = re.compile("[\x01-\x1f\x7f-\x9f\u2028\u2029]")
_PUNCTUATION: Final = re.compile(r"[!-/:-@\[-`{-~]|^ | $")
_PLAIN: Final = re.compile(r"\d|'([xyz]|old|first|first on \w+)'")
_PLAIN_HEX: Final = re.compile("7[89a](00){0,7}")
_STRINGS: Final = {RegistryType.REG_SZ, RegistryType.REG_EXPAND_SZ}
_TEXT: Final = {*_STRINGS, RegistryType.REG_MULTI_SZ}
COMMON_TYPES: Final = {
    *_TEXT,
    RegistryType.REG_BINARY,
    RegistryType.REG_DWORD,
    RegistryType.REG_QWORD,
}


_NUMBER_BYTES: Final[dict[int, int]] = {
    RegistryType.REG_DWORD: 4,
    RegistryType.REG_DWORD_BIG_ENDIAN: 4,
    RegistryType.REG_QWORD: 8,
}
ORDINARY_KEY: Final = "Software\\App"
_ORDINARY: Final[dict[str, WrittenValue]] = {"v": 1, "Port": "x", "": RawValue("REG_BINARY", "07")}


def as_list(given: Exclusion | Iterable[Exclusion]) -> list[Exclusion]:
    """Return exclusions as a list. A single one need not be in a list."""
    return [given] if isinstance(given, str) or callable(given) else [*given]


def predicates_in(given: Iterable[Exclusion]) -> tuple[Predicate, ...]:
    """Return the exclusions that are not named kinds."""
    return tuple(entry for entry in as_list(given) if callable(entry))


def own_predicates(system: object, capabilities: Capabilities) -> tuple[Predicate, ...]:
    """Return the predicate that a system declares, if any."""
    has_one = EXCLUDES in capabilities.calls
    return (lru_cache(4096)(getattr(system, EXCLUDES)),) if has_one else ()


def is_excluded(
    exclusions: Collection[Exclusion],
    key: str,
    name: str | None = None,
    value: WrittenValue | None = None,
) -> bool:
    """Return whether input is excluded.

    A predicate excludes a key, or a name without a value, if it matches whatever the rest is.
    One that matches the ordinary values in an ordinary key excludes no key, because a test
    without roots would check nothing.
    """

    def matches(test: Predicate, in_key: str) -> bool:
        return all(
            test(in_key, other if name is None else name, data if value is None else value)
            for other, data in _ORDINARY.items()
        )

    is_only_key = name is None and value is None
    return bool(exclusions) and (
        not kinds_of(key, name, value).isdisjoint(exclusions)
        or any(
            matches(test, key) and not (is_only_key and matches(test, ORDINARY_KEY))
            for test in predicates_in(exclusions)
        )
    )


def input_kinds(names: Iterable[Exclusion], option: str) -> tuple[InputKind, ...]:
    """Return the named kinds of input, each once.

    Raises:
        UnusableInput: if a name is unknown.
    """
    known = get_args(InputKind)
    wanted = {name for name in as_list(names) if not callable(name)}
    for name in sorted(map(str, wanted.difference(known))):
        came = f"unknown kind of input {quoted(name)}"
        advice = did_you_mean(name, known, "remove it")
        raise UnusableInput(option, None, came, ", ".join(known), advice)
    return tuple(name for name in known if name in wanted)


def excluding(capabilities: Capabilities, names: Iterable[Exclusion]) -> Capabilities:
    """Add exclusions to those that a system declares."""
    kinds = input_kinds((*capabilities.excluded_inputs, *names), "excluded_inputs")
    return replace(capabilities, excluded_inputs=kinds)


def kinds_of(
    key: str, name: str | None = None, value: WrittenValue | None = None
) -> set[InputKind]:
    r"""Return the kinds of input in a key, a value name and data.

    >>> sorted(kinds_of("Software\\Größe", "", "a\0b"))
    ['non-ascii-names', 'nuls', 'unnamed-values']
    """
    names = [*key.split(SEPARATOR), name or ""]
    data = value_of("", 1 if value is None else value)
    text = data.content.decode("utf-16-le", "replace") if data.type in _TEXT else ""
    # A string has one NUL, at its end. A list has two in a row, at its end.
    end = "\0" if data.type in _STRINGS else "\0\0"
    present: dict[InputKind, object] = {
        "non-ascii-names": not all(map(str.isascii, names)),
        "punctuation-in-names": any(map(_PUNCTUATION.search, names)),
        "control-characters-in-names": any(map(_CONTROL.search, names)),
        "long-names": max(map(len, names)) > MAX_NAME_LENGTH,
        "unnamed-values": name == "",
        "non-ascii-text": not text.isascii(),
        "punctuation-in-text": _PUNCTUATION.search(text.rstrip("\0")),
        "control-characters-in-text": _CONTROL.search(text),
        "nuls": data.type in _TEXT
        and text != "\0"
        and (not text.endswith(end) or end in text[:-1] or text.startswith("\0")),
        "empty-values": not (text.strip("\0") if data.type in _TEXT else data.content),
        "large-values": len(data.content) > MAX_VALUE_BYTES,
        "rare-types": data.type not in COMMON_TYPES,
        "unknown-types": data.type > max(RegistryType),
        "malformed-data": _is_malformed(data, text),
        "large-trees": key.count(SEPARATOR) >= MAX_DEPTH,
    }
    return {kind for kind, is_present in present.items() if is_present}


def is_plain(value: WrittenValue) -> bool:
    """Return whether data is that of an initial registry, or what shrinking uses for any data."""
    if isinstance(value, RawValue):
        return bool(_PLAIN_HEX.fullmatch(value.hex))
    return bool(_PLAIN.fullmatch(repr(value)))


def plain_forms(value: str | RawValue, taken: Container[WrittenValue]) -> Iterator[WrittenValue]:
    """Yield unused plain data: a string, binary data, and data of a value's type in each size."""
    kinds = [("REG_BINARY", 1)] if isinstance(value, RawValue) else []
    kinds += [(value.type, size) for size in (4, 6, 8) if isinstance(value, RawValue)]
    raw = (
        [RawValue(kind, f"7{last}".ljust(2 * size, "0")) for last in "89a"] for kind, size in kinds
    )
    for forms in ("xyz", *raw):
        yield from islice((form for form in forms if form not in taken), 1)


def _is_malformed(data: Value, text: str) -> bool:
    """Return whether data has the wrong size, encoding or terminator for its type."""
    if data.type not in _TEXT:
        return _NUMBER_BYTES.get(data.type, len(data.content)) != len(data.content)
    body = text.removesuffix("\0" if data.type in _STRINGS or text == "\0" else "\0\0")
    is_bad_list = data.type not in _STRINGS and text != "\0" and (not body or text[0] == "\0")
    is_valid = text.encode("utf-16-le") == data.content
    return not is_valid or body == text or body.endswith("\0") or is_bad_list


def start_without(
    kinds: Collection[Exclusion], start: ResetParams, main_roots: Container[str] = ()
) -> ResetParams:
    """Return an initial state without the roots, keys and values of some kinds.

    The awkward data is written below `main_roots`. A predicate removes one of those only if it
    excludes the subkeys too.
    """
    if not kinds:
        return start
    resources = []
    for resource in start.cluster.resources:
        roots = [
            root
            for root in resource.registry_checkpoints
            if not is_excluded(kinds, root.key)
            or (root.key in main_roots and _has_allowed_subkeys(kinds, root.key))
        ]
        kept = roots[: MAX_ROOTS if "large-trees" in kinds else None]
        resources.append(replace(resource, registry_checkpoints=tuple(kept)))
    named = {root.key for resource in resources for root in resource.registry_checkpoints}
    registry = {node: _tree_without(kinds, tree, named) for node, tree in start.registry.items()}
    return replace(
        start, cluster=replace(start.cluster, resources=tuple(resources)), registry=registry
    )


def _has_allowed_subkeys(kinds: Collection[Exclusion], root: str) -> bool:
    """Return whether at most a predicate excludes a root, and none excludes the keys below it."""
    is_of_a_kind = not kinds_of(root).isdisjoint(kinds)
    return not (is_of_a_kind or is_excluded(predicates_in(kinds), f"{root}{SEPARATOR}Data"))


def _tree_without(kinds: Collection[Exclusion], tree: WrittenTree, roots: set[str]) -> WrittenTree:
    limit = MAX_ITEMS if "large-trees" in kinds else None
    kept = WrittenTree()
    for key, values in tree.items():
        allowed = (item for item in values.items() if not is_excluded(kinds, key, *item))
        has_room = limit is None or key in roots or len(kept.keys() - roots) < limit
        if has_room and (key in roots or not is_excluded(kinds, key)):
            # A predicate leaves no empty key: it may not be known yet that those are excluded.
            needs_value = "empty-keys" in kinds or (values and predicates_in(kinds))
            contents = dict(islice(allowed, limit)) or (_filler(kinds, key) if needs_value else {})
            if contents or not needs_value:
                kept[key] = contents
    return kept


def _filler(kinds: Collection[Exclusion], key: str) -> dict[str, WrittenValue]:
    """Return a value for an empty key, unless every ordinary value is excluded."""
    candidates = [("Port", 1), *((name or "Port", data) for name, data in _ORDINARY.items())]
    return dict(islice((item for item in candidates if not is_excluded(kinds, key, *item)), 1))


def calls_without(kinds: Collection[Exclusion], calls: Sequence[AnyEvent]) -> Iterator[AnyEvent]:
    """Yield the calls that have none of some kinds of input."""
    allowed = (call for call in calls if not kinds or not _is_call_excluded(kinds, call))
    for is_write, group in groupby(allowed, lambda call: isinstance(call, RegSetValueEx)):
        yield from islice(group, MAX_ITEMS if is_write and "large-trees" in kinds else None)


def _is_call_excluded(kinds: Collection[Exclusion], call: AnyEvent) -> bool:
    key = getattr(call, "key", None) or getattr(call, "input", None) or ""
    if isinstance(call, RegCreateKeyEx) and "empty-keys" in kinds:
        return True
    name = getattr(call, "name", None)
    value = getattr(call, "value", None)
    return bool(key) and is_excluded(kinds, key, name, value)
