"""Convert parsed data to msgspec structures, with readable validation errors.

msgspec decides whether the data is valid. This module rewrites its error message: it looks up the
value and the expected type, and finds the mapping key that msgspec shows only as `[...]`.
"""

import re
from collections.abc import Mapping
from copy import copy
from functools import cache
from typing import Final, cast

import msgspec

from clusckpt.files.syntax.locations import (
    Fault,
    LocatedFault,
    Location,
    PythonCall,
    Source,
    value_at,
)
from clusckpt.messages.text import did_you_mean, invalid, invalid_argument, listed, quoted
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.values import RawValue


@cache
def _type_info(kind: type) -> msgspec.inspect.Type:
    return msgspec.inspect.type_info(kind)


def type_at(kind: type, location: Location) -> msgspec.inspect.Type:
    """Return the type that a structure expects at a location.

    >>> from clusckpt_spec.formats.cluster import Cluster
    >>> expectation(type_at(Cluster, ("nodes", 0)))
    'text'
    """
    info = _type_info(kind)
    for step in location:
        inner = _child_type(info, step)
        if inner is None:
            break
        info = inner
    return info


def fields_of(info: msgspec.inspect.Type) -> list[str]:
    """Return the field names of a structure, tag first; for a union, those of all its members."""
    if isinstance(info, msgspec.inspect.UnionType):
        return [*fields_of(member) for member in info.types]
    if not isinstance(info, msgspec.inspect.StructType):
        return []
    tag = [] if info.tag_field is None else [info.tag_field]
    return tag + [field.encode_name for field in info.fields]


_DOCUMENT_TYPES: Final[Mapping[type, str]] = {
    msgspec.inspect.StrType: "text",
    msgspec.inspect.IntType: "an integer",
    msgspec.inspect.FloatType: "a number",
    msgspec.inspect.BoolType: "true or false",
    msgspec.inspect.NoneType: "null",
    msgspec.inspect.DictType: "an object",
    msgspec.inspect.VarTupleType: "a list",
    msgspec.inspect.ListType: "a list",
}
_PYTHON_TYPES: Final[Mapping[type, str]] = {
    **_DOCUMENT_TYPES,
    msgspec.inspect.BoolType: "True or False",
    msgspec.inspect.NoneType: "None",
    msgspec.inspect.DictType: "a dict",
    RawValue: f"a {RawValue.__module__}.RawValue",
    Cluster: f"a {Cluster.__module__}.Cluster",
}


def expectation(  # noqa: PLR0911 - one for each type
    info: msgspec.inspect.Type, names: Mapping[type, str] = _DOCUMENT_TYPES
) -> str:
    """Describe in words which values a type accepts. `names` has the words for the simple types.

    >>> expectation(msgspec.inspect.type_info(str | None))
    'text or null'
    """
    match info:
        case msgspec.inspect.UnionType():
            return " or ".join(expectation(member, names) for member in info.types)
        case msgspec.inspect.LiteralType(values=values) | msgspec.inspect.EnumType(cls=values):
            return listed(str(getattr(value, "value", value)) for value in values)
        case msgspec.inspect.StrType(pattern=str() as pattern):
            return f"text that matches {pattern}"
        case msgspec.inspect.IntType(ge=int() as minimum, le=int() as maximum):
            return f"an integer from {minimum} to {maximum}"
        case msgspec.inspect.FloatType(gt=int() | float() as limit):
            return f"a number above {limit:g}"
        case msgspec.inspect.StructType(cls=structure) if structure in names:
            return names[structure]
        case msgspec.inspect.StructType():
            needed = [name for name in fields_of(info) if name not in _optional_fields(info)]
            return f"an object with the fields {listed(needed)}" if needed else "an object"
        case _:
            return names.get(type(info), "a JSON value")


def _optional_fields(info: msgspec.inspect.StructType) -> set[str]:
    return {field.encode_name for field in info.fields if not field.required}


def _child_type(info: msgspec.inspect.Type, step: str | int) -> msgspec.inspect.Type | None:
    """Return the type of a field or item; None if the type has no such child."""
    match info:
        case msgspec.inspect.UnionType():
            children = (_child_type(member, step) for member in info.types)
            return next((inner for inner in children if inner is not None), None)
        case msgspec.inspect.StructType():
            named = {field.encode_name: field.type for field in info.fields}
            return named.get(step) if isinstance(step, str) else None
        case msgspec.inspect.DictType():
            return info.value_type if isinstance(step, str) else None
        case msgspec.inspect.VarTupleType() | msgspec.inspect.ListType():
            return info.item_type if isinstance(step, int) else None
        case _:
            return None


SEE_FORMAT_DOCS = "see docs/reference/formats.md for the format"
_MAKE_A_LIST = "put the value in square brackets to make it a list"

_PATH = re.compile(r" - at `(\$[^`]*)`$")
_PATH_PART = re.compile(r"\.(?P<field>\w+)|\[(?P<index>\d+)\]|(?P<entry>\[\.\.\.\])")
_MISSING = re.compile(r"Object missing required field `(.*?)`")
_UNKNOWN = "Object contains unknown field `"


def to_struct[Structure](content: object, kind: type[Structure], source: Source) -> Structure:
    """Convert parsed data to a structure, without type coercion.

    Raises:
        UnusableInput: The data does not match the structure.

    >>> from clusckpt_spec.formats.cluster import Group
    >>> from clusckpt.files.syntax.locations import FileLine
    >>> to_struct({"name": "G"}, Group, FileLine("a.json"))
    Group(name='G', owner=None, preferred_owners=())
    """
    try:
        return msgspec.convert(content, kind)
    except msgspec.ValidationError as error:
        message = str(error)
        raise source.refusal(*_explain(message, content, kind, source)) from error


def plain(value: object, source: Source) -> object:
    """Convert Python objects to dicts, lists and scalars, which `to_struct` can then validate.

    Raises:
        UnusableInput: A value cannot be serialized.

    >>> from clusckpt.files.syntax.locations import FileLine
    >>> from clusckpt_spec.formats.cluster import Group
    >>> plain([Group("G", owner="N1")], FileLine("a"))
    [{'name': 'G', 'owner': 'N1'}]
    """
    try:
        return msgspec.to_builtins(
            value, builtin_types=(bytes, bytearray, memoryview), str_keys=True
        )
    except (TypeError, ValueError, RecursionError) as error:
        allowed = "strings, numbers, lists and mappings"
        fault = Fault(
            f"a value that cannot be serialized ({error})",
            allowed,
            "convert the value to one of these types",
        )
        raise source.refusal((), fault) from error


def _explain(message: str, content: object, kind: type, source: Source) -> LocatedFault:
    """Turn a msgspec error message into a fault and its location."""
    location = _location(message, content, kind)
    expected = type_at(kind, location)
    is_call = isinstance(source, PythonCall)
    allowed = expectation(expected, _PYTHON_TYPES if is_call else _DOCUMENT_TYPES)
    if missing := _MISSING.match(message):
        problem = f"missing field {quoted(missing.group(1))}"
        return location, Fault(problem, allowed, f"add the field; {SEE_FORMAT_DOCS}")
    if message.startswith(_UNKNOWN):
        return _unknown_field(message, content, kind, location)
    value = value_at(content, location)
    if isinstance(source, PythonCall):
        return location, _argument_fault(value, expected, source)
    return location, Fault(invalid(value), allowed, _advice(value, allowed))


def _argument_fault(value: object, expected: msgspec.inspect.Type, call: PythonCall) -> Fault:
    """Return the fault for a wrong type or range, in the terms of Python."""
    came = invalid_argument(value)
    allowed = expectation(expected, _PYTHON_TYPES)
    if _PYTHON_TYPES[RawValue] in allowed:
        if call.converts_values:
            allowed += " or bytes or a list of str"
        return Fault(came, allowed, "use a RawValue for any other type, such as REG_QWORD")
    if allowed == "a list" and isinstance(value, str):
        return Fault(came, allowed, _MAKE_A_LIST)
    return Fault(came, allowed, "correct the argument")


def _unknown_field(message: str, content: object, kind: type, parent: Location) -> LocatedFault:
    """Return the fault for an unknown field, even if its name imitates msgspec's message."""
    location = parent if _unknown_names(message, content, kind, parent) else ()
    name = max(_unknown_names(message, content, kind, location), key=len, default="")
    fields = fields_of(type_at(kind, location))
    advice = did_you_mean(name, fields, f"remove the field; {SEE_FORMAT_DOCS}")
    every = ", ".join(map(quoted, fields)) or "none"
    fault = Fault(f"unknown field {quoted(name)}", f"the fields {every}", advice)
    return (*location, name), fault


def _unknown_names(message: str, content: object, kind: type, parent: Location) -> list[str]:
    """Return the unknown fields of an object that match the message."""
    value = value_at(content, parent)
    present = (
        set(value) - set(fields_of(type_at(kind, parent))) if isinstance(value, dict) else set()
    )
    return [name for name in present if message.startswith(f"{_UNKNOWN}{name}`")]


def _advice(value: object, allowed: str) -> str:
    wants_text = allowed.startswith(("text", '"')) and "integer" not in allowed
    if wants_text and isinstance(value, (bool, int, float)):
        return "put the value in double quotes; unquoted numbers, yes and no are not read as text"
    if allowed == "a list" and isinstance(value, str):
        return _MAKE_A_LIST
    return f"correct the value; {SEE_FORMAT_DOCS}"


def _location(message: str, content: object, kind: type) -> Location:
    """Parse msgspec's path, such as `$.registry[...]`, and find the key behind each `[...]`."""
    path = _PATH.search(message)
    location: Location = ()
    for step in _PATH_PART.finditer(path.group(1) if path else ""):
        if step["field"] is not None:
            location += (step["field"],)
        elif step["index"] is not None:
            location += (int(step["index"]),)
        else:
            entry = _failing_entry(message, content, location, kind)
            if entry is None:
                break
            content = _keep_only(content, location, {entry})
            location += (entry,)
    return location


def _failing_entry(message: str, content: object, location: Location, kind: type) -> str | None:
    """Return the first key of an object that causes this error message, by bisection."""
    entries = value_at(content, location)
    names = list(entries) if isinstance(entries, dict) else []
    while len(names) > 1:
        half = names[: len(names) // 2]
        try:
            msgspec.convert(_keep_only(content, location, set(half)), kind)
        except msgspec.ValidationError as error:
            names = half if str(error) == message else names[len(half) :]
        else:
            names = names[len(half) :]
    return names[0] if names else None


def _keep_only(content: object, location: Location, names: set[str]) -> object:
    """Return a copy of a document in which the object at a location has only these keys."""
    container = cast("dict[str | int, object]", content)  # a list is indexed in the same way
    if not location:
        return {name: container[name] for name in container if name in names}
    changed = copy(container)
    changed[location[0]] = _keep_only(container[location[0]], location[1:], names)
    return changed
