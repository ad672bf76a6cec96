"""List every value that a failed program of awkward data has damaged.

A shrunk failure has one value, which does not show how far a defect reaches. The trace of the whole
program has the others, so the list needs no further call.
"""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from functools import cache
from typing import Final, get_args

from clusckpt.files.traces.trace_line import has_succeeded
from clusckpt.messages.text import counted, escaped
from clusckpt.oracle import Violation
from clusckpt.reporting.abbreviation import without_middle
from clusckpt.testkit.conformance.generators.awkward_data import ORDINARY, catalogue
from clusckpt.testkit.exclusions import kinds_of
from clusckpt_model.names import fold, is_under
from clusckpt_model.registry import describe_value, value_of
from clusckpt_model.registry.serialization import type_name
from clusckpt_spec.formats.conformance import DamagedValue, Symptom
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.formats.trace import Header, Observation, ObservedTree, Trace
from clusckpt_spec.formats.values import WrittenValue

ORDINARY_FAILS: Final = "an ordinary value failed too, so no awkward values are listed"

_MAX_SHOWN: Final = 6
_MAX_NAME_CHARACTERS: Final = 60


def damaged_values(trace: Trace, violation: Violation) -> list[DamagedValue]:
    """Compare the tree that a violation is about with what the program has written."""
    lines = [line for line in trace.lines if line.number <= violation.line]
    writes = [line.event for line in lines if isinstance(line.event, RegSetValueEx)]
    tree = _wrong_tree(lines[-1].observed or Observation(), violation)
    if not (writes and tree):
        return []
    root = root_of(trace.header)
    # Before its first start, every node has the data that the owner had at the reset.
    initial = trace.header.registry.get(writes[0].node, {}).get(root, {})
    written = {(fold(root), fold(name)): (root, name, data) for name, data in initial.items()}
    for line in lines:
        if isinstance(write := line.event, RegSetValueEx) and has_succeeded(line):
            written[fold(write.key), fold(write.name)] = write.key, write.name, write.value
    lost_keys = [key for key, values in tree.items() if values is None]
    seen = {
        (fold(key), fold(name)): (key, name, data)
        for key, values in tree.items()
        for name, data in (values or {}).items()
        if is_under(root, key)
    }
    found = []
    for place, (key, name, data) in written.items():
        if place in seen:
            found.append(_damage(root, key, name, data, seen[place][2]))
        elif any(is_under(lost, key) for lost in lost_keys):  # Otherwise it was not observed.
            found.append(_damage(root, key, name, data, None))
    for place, (key, name, arrived) in seen.items():
        if place not in written:
            found.append(_damage(root, key, name, None, arrived))
    return [*filter(None, found)]


def root_of(header: Header) -> str:
    """Return the root below which the awkward data is written."""
    resources = header.cluster.resources
    return next(root.key for resource in resources for root in resource.registry_checkpoints)


def is_ordinary(key: str, root: str) -> bool:
    """Return whether a key is one of those that have only ordinary values."""
    return any(key == root + below for below, _, _ in ORDINARY)


def has_ordinary(values: Iterable[DamagedValue], root: str) -> bool:
    """Return whether an ordinary value is among some."""
    return any(is_ordinary(value.key, root) and value.symptom != "new" for value in values)


def _wrong_tree(seen: Observation, violation: Violation) -> ObservedTree | None:
    match violation.mismatch.place if violation.mismatch else ():
        case ("registry", node, *_):
            return seen.registry[node]
        case ("stored", resource, root, *_):
            return seen.stored[resource][root] or {root: None}
    return None


def _damage(
    root: str, key: str, name: str, written: WrittenValue | None, arrived: WrittenValue | None
) -> DamagedValue | None:
    if written is None:
        if arrived is None:
            return None
        return DamagedValue("new", key, name, _type_of(arrived), arrived=arrived)
    symptom: Symptom = "missing"
    if arrived is not None:
        if value_of("", written) == value_of("", arrived):
            return None
        symptom = "changed data" if _type_of(written) == _type_of(arrived) else "changed type"
    kind = _narrowest_kind(key[len(root) :], name, written)
    return DamagedValue(symptom, key, name, _type_of(written), written, arrived, kind)


def raising_value(root: str, write: RegSetValueEx, error: str) -> DamagedValue:
    """Return the record of a value that makes a class raise an exception."""
    kind = _narrowest_kind(write.key[len(root) :], write.name, write.value)
    kept = write.key, write.name, _type_of(write.value), write.value
    return DamagedValue("exception", *kept, kind=kind, error=error)


def _type_of(value: WrittenValue) -> str:
    return type_name(value_of("", value).type)


@cache
def _sizes_of_kinds() -> Counter[str]:
    return Counter(kind for entry in catalogue() for kind in kinds_of(*entry))


def _narrowest_kind(below: str, name: str, value: WrittenValue) -> str:
    """Return the kind of input that excludes a value, and the fewest others of the catalogue."""
    sizes = _sizes_of_kinds()
    return min(sorted(kinds_of(below, name, value)), key=sizes.__getitem__, default="")


def in_report_order(values: Iterable[DamagedValue]) -> list[DamagedValue]:
    """Group values by symptom. In each group, every defect has a value before any has a second.

    Then come different types, and different kinds. Malformed data comes last among equals, because
    few real registries have it.
    """
    earlier = Counter[tuple[object, ...]]()
    ranks = {}
    for value in sorted(dict.fromkeys(values), key=_is_malformed):
        of_type = value.symptom, value.type
        alike = *of_type, value.kind, value.error.partition(":")[0]
        change = value.symptom, "change", _kind_of_change(value)
        # A message may quote the value, so only its beginning tells two defects apart.
        message = *change, re.split(r"[\d'\"]", value.error)[0]
        repeats = [earlier[group] > 0 for group in (change, message, of_type)]
        ranks[value] = get_args(Symptom).index(value.symptom), repeats, earlier[alike]
        earlier.update((change, message, of_type, alike))
    return sorted(ranks, key=ranks.__getitem__)


def _kind_of_change(value: DamagedValue) -> object:
    """Return what the values of one defect are likely to have in common."""
    if value.written is None or value.arrived is None:
        return value.error.partition(":")[0] or value.kind
    if value.symptom == "changed type":
        return value.type, _type_of(value.arrived)
    old, new = (value_of("", data).content for data in (value.written, value.arrived))
    short, long = sorted((old.rstrip(b"\0"), new.rstrip(b"\0")), key=len)
    return len(new) < len(old), len(new) > len(old), long.startswith(short), long.endswith(short)


def _is_malformed(value: DamagedValue) -> bool:
    return "malformed-data" in kinds_of("", "v", value.written)


def damage_lines(values: Sequence[DamagedValue]) -> Iterator[str]:
    """Yield a few values of each symptom, and count the rest. They are `in_report_order`."""
    for symptom in get_args(Symptom):
        if own := [value for value in values if value.symptom == symptom]:
            yield f"awkward data, {symptom}: {counted(len(own), 'value')}"
            yield from (escaped(f"  {_described(value)}") for value in own[:_MAX_SHOWN])
            if own[_MAX_SHOWN:]:
                yield f"  and {len(own) - _MAX_SHOWN} more"


def _described(value: DamagedValue) -> str:
    key = without_middle(value.key, _MAX_NAME_CHARACTERS)
    name = without_middle(repr(value.name), _MAX_NAME_CHARACTERS)
    facts = []
    if value.written is not None:
        facts.append(f"wrote {_data(value.written, value.type)}")
    if value.arrived is not None:
        facts.append(f"got {_data(value.arrived, value.type)}")
    if value.error:
        facts.append(f"raised {without_middle(value.error, 2 * _MAX_NAME_CHARACTERS)}")
    kind = f" (kind: {value.kind})" if value.kind else ""
    label = f"type {value.type}" if value.type.isdigit() else value.type
    return f"{label} {name} in {key}: {', '.join(facts)}{kind}"


def _data(value: WrittenValue, known_type: str) -> str:
    """Describe data, with its type only if that is not the known one."""
    own = _type_of(value)
    text = describe_value(value).removeprefix(f"{own} ").removeprefix(f"type {own} ")
    return text if own == known_type else f"{own} {text}"
