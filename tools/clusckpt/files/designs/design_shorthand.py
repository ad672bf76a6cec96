"""Expand the short forms of a hand-written design, so that the format's structures can read it."""

import re
from copy import deepcopy
from typing import Final

from clusckpt.files.syntax.locations import Fault, Location, Source, value_at
from clusckpt.messages.text import invalid, quoted

KEY_LISTS: Final = ("registry_checkpoints", "required_keys")

_FIELD_IN_TEXT: Final = re.compile(
    r"(?:^|[\s,;({])(?:key|path|root|view|name|owner|preferred_owners)\s*[:=]", re.IGNORECASE
)
r"""YAML reads `key:Software\Acme` as one string. As a key, that would collide with nothing."""


def expanded(content: object, source: Source) -> object:
    """Return a copy of a parsed design with an object for each group and key, and views as text.

    Raises:
        UnusableInput: A string looks like a mistyped object, or a name is not read as a string.

    >>> from clusckpt.files.syntax.locations import FileLine
    >>> expanded({"groups": ["G1"]}, FileLine("a.yaml"))
    {'groups': [{'name': 'G1'}]}
    """
    content = deepcopy(content)
    _expand_strings(content, ("groups",), "name", source)
    for index in range(len(items_at(content, ("resources",)))):
        for field in KEY_LISTS:
            location = ("resources", index, field)
            _expand_strings(content, location, "key", source)
            for entry in items_at(content, location):
                # YAML reads `view: 32` as a number.
                if isinstance(entry, dict) and type(entry.get("view")) is int:
                    entry["view"] = str(entry["view"])
    return content


def _expand_strings(content: object, location: Location, field: str, source: Source) -> None:
    """Replace each string in the list at a location by an object with this one field."""
    items = items_at(content, location)
    for index, item in enumerate(items):
        if isinstance(item, bool | int | float):
            fault = Fault(
                invalid(item),
                f"the {field} as text, or an object",
                f"put the {field} in single quotes (double quotes in JSON); "
                "unquoted numbers, yes and no are not read as text",
            )
            raise source.refusal((*location, index), fault)
        if not isinstance(item, str):
            continue
        if _FIELD_IN_TEXT.search(item):
            fault = Fault(
                f"a field inside the text {quoted(item)}",
                f"only the {field}, or an object",
                "put a colon and a space between a field and its value",
            )
            raise source.refusal((*location, index), fault)
        items[index] = {field: item}
    parent = value_at(content, location[:-1])
    if items and isinstance(parent, dict):
        parent[location[-1]] = items


def items_at(content: object, location: Location) -> list[object]:
    """Return a copy of the list at a location, or an empty list if there is none."""
    items = value_at(content, location)
    return [*items] if isinstance(items, list | tuple) else []
