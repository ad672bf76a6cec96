"""Read `clusckpt-reading/1` files: user-defined readings in TOML.

A file names a built-in reading as its base and lists the differences, each with a reason. Each
check yields its faults in document order, and `parse_reading` reports the first.
"""

import re
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path

import msgspec

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.hive_prefixes import without_hive
from clusckpt.files.keys.key_checks import key_fault
from clusckpt.files.syntax.conversion import SEE_FORMAT_DOCS, expectation, to_struct, type_at
from clusckpt.files.syntax.format_field import check_format
from clusckpt.files.syntax.locations import Fault, LocatedFault, Location, Source, value_at
from clusckpt.files.syntax.source_text import empty_file_error
from clusckpt.files.syntax.toml_text import load_toml
from clusckpt.messages.text import did_you_mean, invalid, listed, quoted
from clusckpt_spec.ambiguities import AMBIGUITIES, LATER_QUESTIONS, AmbiguityID
from clusckpt_spec.formats.reading import LONGEST_SUMMARY, READING_FORMAT, ProductTable, ReadingFile
from clusckpt_spec.readings import READINGS, Product, Reading, dimension
from clusckpt_spec.readings.consistency import contradictions

READING_SUFFIX = ".toml"

_TYPOGRAPHY = re.compile("[\u00a0\u00ad\u1680\u2000-\u200d\u202f\u205f\u2060\u3000]")
"""Matches the spaces, joiners and soft hyphen of ordinary text, which `isprintable` rejects."""

_AMBIGUITIES = f"{AmbiguityID.A1} to {list(AmbiguityID)[-1]}"


def reading_faults(file: ReadingFile) -> Iterator[LocatedFault]:
    """Yield every fault of a reading file that matches the schema."""
    yield from _name_faults(file)
    yield from _choice_faults(file)
    yield from _reason_faults(file)


def contradiction_faults(file: ReadingFile, reading: Reading) -> Iterator[LocatedFault]:
    """Yield a fault for each choice that conflicts with another in the resulting reading."""
    for ambiguity, allowed in contradictions(reading.choices, reading.product):
        origin = "" if ambiguity in file.choices else f" inherited from {quoted(file.base)}"
        problem = f"conflicting choice {quoted(reading[ambiguity])}{origin} for {ambiguity}"
        advice = (
            "select compatible choices and give a reason for each; to see the choices, run: "
            f"clusckpt rules {ambiguity}"
        )
        yield ("choices", ambiguity.value), Fault(problem, allowed, advice)


def _name_faults(file: ReadingFile) -> Iterator[LocatedFault]:
    own = "choose another name for the reading"
    if not file.name.isprintable():
        # The schema's pattern ends in `$`, which accepts a trailing line break.
        allowed = "lowercase letters, digits and hyphens"
        yield ("name",), Fault(f"invalid reading name {quoted(file.name)}", allowed, own)
    if file.name in READINGS:
        problem = f"reserved name {quoted(file.name)} (used by a built-in reading)"
        yield ("name",), Fault(problem, f"a name other than {listed(READINGS)}", own)
    summary = file.summary
    plain = _TYPOGRAPHY.sub(" ", summary)
    if not plain.strip() or not plain.isprintable() or len(summary) > LONGEST_SUMMARY:
        allowed = f"one line of 1 to {LONGEST_SUMMARY} characters"
        advice = "describe the reading in one line"
        yield ("summary",), Fault(f"invalid summary {quoted(summary)}", allowed, advice)
    if file.base not in READINGS:
        problem = f"unknown base reading {quoted(file.base)}"
        otherwise = "use the closest built-in reading as the base"
        advice = did_you_mean(file.base, READINGS, otherwise)
        yield ("base",), Fault(problem, f"a built-in reading: {listed(READINGS)}", advice)


def _choice_faults(file: ReadingFile) -> Iterator[LocatedFault]:
    for name, choice in file.choices.items():
        location = ("choices", name)
        if name not in AMBIGUITIES:
            problem = f"unknown ambiguity {quoted(name)}"
            advice = "to see an ambiguity and its choices, run: clusckpt rules A1"
            yield location, Fault(problem, _AMBIGUITIES, advice)
            continue
        ambiguity = AMBIGUITIES[AmbiguityID(name)]
        allowed = [option.name for option in ambiguity.choices]
        if choice not in allowed:
            problem = f"unknown choice {quoted(choice)} for {name} ({ambiguity.question})"
            advice = did_you_mean(choice, allowed, "use one of these choices, or remove the entry")
            yield location, Fault(problem, listed(allowed), advice)


def _reason_faults(file: ReadingFile) -> Iterator[LocatedFault]:
    decided = dict.fromkeys(file.choices, "choices") | {
        dimension(name): "product"
        for name, value in msgspec.structs.asdict(file.product).items()
        if value is not msgspec.UNSET
    }
    for name, table in decided.items():
        if not file.reasons.get(name, "").strip():
            problem = f"missing reason for {quoted(name)}"
            allowed = "a reason, with its source, for each entry in [choices] and [product]"
            yield (table, name), Fault(problem, allowed, f"add {name} to the [reasons] table")
    for name in file.reasons:
        if name not in decided:
            problem = f"unused reason for {quoted(name)}"
            allowed = f"reasons only for entries in [choices] and [product]: {listed(decided)}"
            yield (
                ("reasons", name),
                Fault(problem, allowed, "add the matching entry, or remove the reason"),
            )


_PRODUCT_TABLE = "product"

_FIELDS = {field.encode_name: field.type for field in msgspec.structs.fields(ProductTable)}
_KEY_LISTS = ("exclude-keys", "ignore-subkeys")


def product_faults(content: object) -> Iterator[LocatedFault]:
    """Yield the faults in the `[product]` table of parsed TOML.

    Its field names contain hyphens, so each field is looked up in `ProductTable` and checked alone.
    """
    table = value_at(content, (_PRODUCT_TABLE,))
    if not isinstance(table, dict):
        return
    for name, value in table.items():
        yield from _field_faults(content, str(name), value)
    for name in _KEY_LISTS:
        for index, key in enumerate(table.get(name, ())):
            if fault := key_fault(without_hive(key)):
                yield (_PRODUCT_TABLE, name, index), fault


def _field_faults(content: object, name: str, value: object) -> Iterator[LocatedFault]:
    if name not in _FIELDS:
        problem = f"unknown field {quoted(name)}"
        advice = did_you_mean(name, _FIELDS, f"remove the field; {SEE_FORMAT_DOCS}")
        yield (_PRODUCT_TABLE, name), Fault(problem, f"the fields {listed(_FIELDS)}", advice)
        return
    try:
        msgspec.convert(value, _FIELDS[name])
    except msgspec.ValidationError:
        location = (_PRODUCT_TABLE, name, *_first_non_string(value))
        allowed = expectation(type_at(ReadingFile, location))
        advice = f"correct the value; {SEE_FORMAT_DOCS}"
        yield location, Fault(invalid(value_at(content, location)), allowed, advice)


def _first_non_string(value: object) -> Location:
    """Return the index of a list's first non-string item as a location; otherwise an empty one."""
    entries = value if isinstance(value, list) else []
    indexes = (index for index, entry in enumerate(entries) if not isinstance(entry, str))
    return tuple(index for index in [next(indexes, None)] if index is not None)


def is_reading_path(name: str) -> bool:
    r"""Return whether the name of a reading is a path. Only its spelling decides, not what exists.

    >>> [is_reading_path(chosen) for chosen in ("mscs-page", "ours.toml", "./ours", "c:\\ours")]
    [False, True, True, True]
    """
    return name.lower().endswith(READING_SUFFIX) or "/" in name or "\\" in name


def require_distinct_names(place: str, readings: Iterable[Reading]) -> None:
    """Check that readings with one name make the same choices. Results are stored by name.

    Raises:
        UnusableInput: Two different readings have the same name.
    """
    by_name: dict[str, Reading] = {}
    for reading in readings:
        first = by_name.setdefault(reading.name, reading)
        if (first.choices, first.product) != (reading.choices, reading.product):
            problem = f"two different readings with the name {quoted(reading.name)}"
            advice = 'change the "name" of one of them'
            raise UnusableInput(place, None, problem, "a different name for each reading", advice)


def load_reading(path: str | Path) -> Reading:
    """Read and validate a reading file.

    Raises:
        UnusableInput: The file is not a valid reading.
    """
    try:
        document = load_toml(path)
    except UnusableInput as unusable:
        raise _reword_empty_file(unusable, path) from unusable
    return parse_reading(document.content, document)


def parse_reading(content: object, source: Source) -> Reading:
    """Convert parsed TOML to a validated reading.

    Args:
        content: The parsed data.
        source: Its origin, for errors.

    Raises:
        UnusableInput: The data is not a valid reading.

    >>> from clusckpt.files.syntax.locations import FileLine
    >>> plain = {"format": "clusckpt-reading/1", "name": "late", "summary": "The page, late."}
    >>> decided = {"choices": {"A1": "eventual"}, "reasons": {"A1": "Seen in our log."}}
    >>> parse_reading(plain | {"base": "mscs-page"} | decided, FileLine("a.toml"))[AmbiguityID.A1]
    'eventual'
    """
    check_format(content, READING_FORMAT, source)
    if located := next(product_faults(content), None):
        raise source.refusal(*located)
    file = to_struct(content, ReadingFile, source)
    if located := next(reading_faults(file), None):
        raise source.refusal(*located)
    reading = _apply_to_base(file)
    if located := next(contradiction_faults(file, reading), None):
        raise source.refusal(*located)
    return reading


def _apply_to_base(file: ReadingFile) -> Reading:
    """Return the base reading with the file's differences applied.

    Ambiguities added after the format was released take fixed defaults, not the base's choices.
    Otherwise the meaning of an existing file would change.
    """
    base = READINGS[file.base]
    decided = {AmbiguityID(name): choice for name, choice in file.choices.items()}
    known = {name: why for name, why in base.reasons.items() if name not in LATER_QUESTIONS}
    return Reading(
        name=file.name,
        summary=file.summary,
        choices=frozendict({**base.choices, **LATER_QUESTIONS, **decided}),
        reasons=frozendict({**known, **file.reasons}),
        product=_apply_to_product(base.product, file.product),
    )


def _apply_to_product(product: Product, table: ProductTable) -> Product:
    fields = msgspec.structs.asdict(table).items()
    stated = {name: value for name, value in fields if value is not msgspec.UNSET}
    for name in ("exclude_keys", "ignore_subkeys"):
        if name in stated:
            stated[name] = tuple(map(without_hive, stated[name]))
    return replace(product, **stated)


def _reword_empty_file(unusable: UnusableInput, path: str | Path) -> UnusableInput:
    """Make the error for an empty file ask for a reading. Return any other error unchanged."""
    if unusable.came != empty_file_error(path).came:
        return unusable
    allowed = f"a reading in {READING_FORMAT}"
    return UnusableInput(
        unusable.path, None, unusable.came, allowed, "add the definition of the reading to the file"
    )
