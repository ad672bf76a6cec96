r"""Validate the syntax of names, registry keys, values and crypto checkpoints.

A registry key is relative to HKEY_LOCAL_MACHINE and has no leading backslash (rule
CKPT-ADD-REGISTRY: "Do not use a leading backslash … or the call will fail"). A crypto checkpoint is
`Type\Name\Key`: a decimal provider type, a provider name that may be empty, and the container,
which is everything after the second backslash (A21).

Names are compared case-insensitively (rule CKPT-NAMES-CASELESS); see `clusckpt_model.names`. A
function named `*_fault` returns a fault or None. One named `*_faults` yields faults with their
locations.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import lru_cache

from clusckpt.files.keys.hive_prefixes import HIVE, without_hive
from clusckpt.files.syntax.locations import Fault, LocatedFault, Location
from clusckpt.messages.text import did_you_mean, listed, quoted
from clusckpt_model.containers import container_id
from clusckpt_model.names import MAX_LEVELS, Folded, InvalidPath, fold, join_path, parse_path
from clusckpt_model.registry import (
    MAX_KEY_NAME_LENGTH,
    MAX_VALUE_NAME_LENGTH,
    canonical,
    key_fits,
    value_name_fits,
)
from clusckpt_spec.formats.values import RawValue, RegistryType, WrittenValue

CONTROL_CHARACTER = re.compile("[\x00-\x1f\x7f]")
_BACKSLASH_ADVICE = (
    "double each backslash in JSON and in double-quoted strings; use single backslashes elsewhere"
)

_DECIMAL = re.compile("[0-9]+")
_KEY_ALLOWED = r"a key relative to HKEY_LOCAL_MACHINE, such as Software\Example"
_CRYPTO_EXAMPLE = (
    r"for example, 1\Microsoft Base Cryptographic Provider v1.0\MyKey; Name may be empty"
)


_VALID_COMPONENT = rf"[^\x00-\x1f\x7f\\\U00010000-\U0010ffff]{{1,{MAX_KEY_NAME_LENGTH}}}"
VALID_KEY = re.compile(
    rf"(?!(?i:HKLM:?|HKEY_LOCAL_MACHINE)(?:\\|\Z)){_VALID_COMPONENT}"
    rf"(?:\\{_VALID_COMPONENT}){{0,{MAX_LEVELS - 1}}}"
)
"""Matches only valid keys. It is a fast path, because a design may have a million keys."""


@lru_cache(maxsize=1024)  # A trace repeats a small number of keys.
def key_fault(key: str) -> Fault | None:
    """Return the fault of a key that is malformed or too long, or None."""
    return spelling_fault(key) or length_fault(key)


def spelling_fault(key: str) -> Fault | None:
    r"""Return the fault of a malformed registry key, or None.

    >>> print(spelling_fault(r"\Software\Example").came)
    leading backslash in key "\Software\Example"
    >>> spelling_fault(r"Software\Example") is None
    True
    """
    if key == "":
        return Fault("empty key", _KEY_ALLOWED, "specify the registry key")
    if key.startswith("\\"):
        return Fault(
            f"leading backslash in key {quoted(key)}",
            f"{_KEY_ALLOWED} (CKPT-ADD-REGISTRY: Do not use a leading backslash)",
            f"use {quoted(key.lstrip(chr(92)))}",
        )
    if CONTROL_CHARACTER.search(key):
        return Fault(
            f"control character in key {quoted(key)}",
            f"{_KEY_ALLOWED}, with printable characters only (SysInfo/structure-of-the-registry)",
            _BACKSLASH_ADVICE,
        )
    if "" in key.split("\\"):
        return Fault(
            f"empty component in key {quoted(key)}",
            f"{_KEY_ALLOWED}; other forms are undocumented (A8)",
            "remove the trailing or doubled backslash",
        )
    if prefix := HIVE.match(key):
        return Fault(
            f"hive prefix in key {quoted(key)}",
            f"{_KEY_ALLOWED}, without the hive (CKPT-ADD-REGISTRY, A8)",
            f"remove {quoted(prefix.group())} from the key",
        )
    return _level_fault(key)


def length_fault(key: str) -> Fault | None:
    r"""Return the fault of a key with a component that is too long for the registry, or None.

    >>> print(length_fault("Software\\" + "x" * 256).allowed)
    at most 255 characters between two backslashes (SysInfo/registry-element-size-limits)
    """
    if len(key) <= MAX_KEY_NAME_LENGTH // 2:  # some letters count as two characters
        return None
    part = next((component for component in key.split("\\") if not key_fits((component,))), None)
    if part is None:
        return None
    return Fault(
        f"overlong key component {quoted(part)}",
        f"at most {MAX_KEY_NAME_LENGTH} characters between two backslashes "
        "(SysInfo/registry-element-size-limits)",
        "use the key name as it appears in the registry",
    )


def value_name_fault(name: str) -> Fault | None:
    """Return the fault of a value name that is too long for the registry, or None."""
    if value_name_fits(name):
        return None
    return Fault(
        f"overlong value name {quoted(name)}",
        f"at most {MAX_VALUE_NAME_LENGTH} characters (SysInfo/registry-element-size-limits)",
        "use the value name as it appears in the registry",
    )


def _level_fault(key: str) -> Fault | None:
    levels = key.count("\\") + 1
    if levels <= MAX_LEVELS:
        return None
    return Fault(
        f"a key with {levels} levels",
        f"{_KEY_ALLOWED}, with at most {MAX_LEVELS} levels",
        "remove the key; deeper keys are not supported",
    )


def crypto_fault(container: str, called: str = "crypto checkpoint") -> Fault | None:
    r"""Return the fault of a malformed crypto checkpoint, or None.

    Args:
        container: The string `Type\Name\Key`.
        called: The term for it in the message.

    >>> crypto_fault(r"1\\MyKey") is None
    True
    >>> print(crypto_fault(r"PROV_RSA_FULL\\MyKey").came)
    invalid crypto checkpoint "PROV_RSA_FULL\\MyKey"
    """
    provider_type, _, rest = container.partition("\\")
    key = rest.partition("\\")[2]
    has_control = CONTROL_CHARACTER.search(container)
    if _DECIMAL.fullmatch(provider_type) and key and not has_control:
        return None
    return Fault(
        f"invalid {called} {quoted(container)}",
        r"Type\Name\Key with a decimal provider type (CKPT-ADD-CRYPTO)",
        _BACKSLASH_ADVICE if has_control else _CRYPTO_EXAMPLE,
    )


def duplicate_faults(kind: str, named: Iterable[tuple[Location, str]]) -> Iterator[LocatedFault]:
    """Yield a fault for each repeated name, ignoring case.

    Args:
        kind: What the names identify, for the message.
        named: The names with their locations, in document order.
    """
    first: dict[Folded, str] = {}
    for location, name in named:
        folded = fold(name)
        earlier = first.get(folded)
        if earlier is None:
            first[folded] = name
            continue
        problem = f"duplicate {kind} {quoted(name)} (first defined as {quoted(earlier)})"
        allowed = f"each {kind} at most once; names are case-insensitive (CKPT-NAMES-CASELESS)"
        yield location, Fault(problem, allowed, "remove or rename one of the two")


def invalid_name_faults(kind: str, named: Iterable[tuple[Location, str]]) -> Iterator[LocatedFault]:
    """Yield a fault for each name that is empty or contains a control character."""
    for location, name in named:
        if not name or CONTROL_CHARACTER.search(name):
            problem = f"invalid {kind} name {quoted(name)}"
            allowed = "a non-empty name without control characters"
            yield location, Fault(problem, allowed, f"correct the {kind} name")


class KnownNames:
    """A case-insensitive set of a cluster's node, group or resource names."""

    def __init__(self, kind: str, names: Iterable[str], deleted: KnownNames | None = None) -> None:
        """Store the names in their original spelling. The other arguments are for messages."""
        self._deleted = deleted
        self._kind = kind
        self._spelled = {fold(name): name for name in names}

    def __contains__(self, name: str) -> bool:
        """Return whether the name is known, ignoring case."""
        return fold(name) in self._spelled

    def learn(self, name: str) -> None:
        """Add a name."""
        self._spelled.setdefault(fold(name), name)

    def unknown(self, named: Iterable[tuple[Location, str]]) -> Iterator[LocatedFault]:
        """Yield a fault for each name that is not in the set."""
        for location, name in named:
            if name not in self:
                yield location, self._fault(name)

    def _fault(self, name: str) -> Fault:
        spelled = self._spelled.values()
        allowed = f"a {self._kind} of the cluster: {listed(spelled)}"
        if self._deleted and name in self._deleted:
            came = f"the {self._kind} {quoted(name)}, which was deleted"
            return Fault(came, allowed, "create it again first")
        otherwise = f"correct the name, or add the {self._kind} to the cluster"
        advice = did_you_mean(name, spelled, otherwise)
        return Fault(f"unknown {self._kind} {quoted(name)}", allowed, advice)


def reference_faults(
    field: str, names: Iterable[str], among: KnownNames, kind: str
) -> Iterator[LocatedFault]:
    """Yield a fault for each unknown or repeated name in a field.

    Args:
        field: The field that contains the names.
        names: The names to check.
        among: The valid names.
        kind: What the names identify, for the message.
    """
    named: list[tuple[Location, str]] = [((field, name), name) for name in names]
    if named:
        yield from among.unknown(named)
        yield from duplicate_faults(kind, named)


Tree = Mapping[str, Mapping[str, WrittenValue | None] | None]
"""Registry keys with their values, as in a trace's initial state or in an observation."""

_BYTES = re.compile("[0-9A-Fa-f]*")


def tree_faults(parent: Location, tree: Tree) -> Iterator[LocatedFault]:
    """Yield faults for malformed keys and values, and for names that differ only in case.

    Args:
        parent: The location of the tree in the document.
        tree: The keys with their values.
    """
    # Locating duplicates is slow, so first count the distinct names.
    if len({*map(_canonical_key, tree)}) < len(tree):
        yield from duplicate_faults("key", _with_locations(parent, tree))
        yield from _alias_faults("key", parent, tree, _canonical_key)
    for key, values in tree.items():
        if fault := key_fault(key):
            yield (*parent, key), fault
        if values is None:
            continue
        if len({*map(fold, values)}) < len(values):
            yield from duplicate_faults("value", _with_locations((*parent, key), values))
        for name, value in values.items():
            if fault := value_name_fault(name) or value_fault(value):
                yield (*parent, key, name), fault


def value_fault(value: WrittenValue | None) -> Fault | None:
    """Return the fault of a raw value with an unknown type or invalid data, or None.

    >>> value_fault(RawValue("REG_BINARY", "00FF")) is None
    True
    """
    if not isinstance(value, RawValue):
        return None
    is_number = re.fullmatch("[0-9]{1,10}", value.type) and int(value.type) < 1 << 32
    if value.type not in RegistryType.__members__ and not is_number:
        allowed = f"one of {', '.join(RegistryType.__members__)}, or a 32-bit number"
        return Fault(
            f"unknown registry type {quoted(value.type)}", allowed, "use the name of the type"
        )
    if len(value.hex) % 2 or not _BYTES.fullmatch(value.hex):
        allowed = "two hexadecimal digits for each byte"
        return Fault(
            f"invalid hexadecimal data {quoted(value.hex)}",
            allowed,
            "check for a missing or extra digit",
        )
    return None


def bytes_fault(digits: str | None) -> Fault | None:
    """Return the fault of invalid hexadecimal data; None if the data is valid or absent."""
    return None if digits is None else value_fault(RawValue(RegistryType.REG_BINARY.name, digits))


def container_faults(parent: Location, containers: Iterable[str]) -> Iterator[LocatedFault]:
    """Yield faults for malformed key container names and for duplicates, including aliases."""
    containers = list(containers)
    yield from duplicate_faults("key container", _with_locations(parent, containers))
    yield from _alias_faults("key container", parent, containers, container_id)
    for container in containers:
        if fault := container_fault(container):
            yield (*parent, container), fault


def container_fault(container: str) -> Fault | None:
    """Return the fault of a malformed key container name, or None."""
    return crypto_fault(container, "key container")


def stored_faults(parent: Location, roots: Mapping[str, Tree | None]) -> Iterator[LocatedFault]:
    """Yield faults for malformed roots and for the contents of their stored copies."""
    yield from duplicate_faults(
        "root", _with_locations(parent, (root for root in roots if crypto_fault(root)))
    )
    for root, tree in roots.items():
        fault = key_fault(root)
        if fault and crypto_fault(root):
            yield (*parent, root), fault
        if tree is not None:
            yield from tree_faults((*parent, root), tree)


def _alias_faults(
    kind: str, parent: Location, names: Iterable[str], canonicalize: Callable[[str], Folded]
) -> Iterator[LocatedFault]:
    """Yield a fault for each alias of an earlier name that differs in more than case."""
    first: dict[Folded, str] = {}
    for name in names:
        earlier = first.setdefault(canonicalize(name), name)
        if fold(earlier) != fold(name):
            problem = f"duplicate {kind} {quoted(name)} (an alias of {quoted(earlier)})"
            yield (
                (*parent, name),
                Fault(problem, f"each {kind} at most once", "remove one of the two"),
            )


@lru_cache(maxsize=1024)
def _canonical_key(key: str) -> Folded:
    """Return the canonical path of a key. A malformed key is only case-folded."""
    try:
        return fold(join_path(canonical(parse_path(without_hive(key)))))
    except InvalidPath:
        return fold(key)


def _with_locations(parent: Location, names: Iterable[str]) -> Iterator[tuple[Location, str]]:
    return (((*parent, name), name) for name in names)
