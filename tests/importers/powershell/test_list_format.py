"""Test the parsing of Format-List entries, and where an entry ends."""

import pytest

from clusckpt.importers.powershell.list_format import ListEntry, is_property
from clusckpt.importers.powershell.objects import LostValue

WHOLE = "; print it after setting $FormatEnumerationLimit = -1"


def entry(*lines: str) -> tuple[ListEntry, list[bool]]:
    """Return an entry and the lines that it consumed."""
    begun = ListEntry(1, lines[0])
    return begun, [begun.add_line(line) for line in lines]


@pytest.mark.parametrize("line", ["Name : A", "Name       : A", "CSDVersion :", "Name : "])
def test_property_line_is_parsed(line: str) -> None:
    """A property is a name, spaces and a colon, with or without a value."""
    assert is_property(line)


@pytest.mark.parametrize("line", ["", "Name: A", " Name : A", "two words : A", "1 : A", "Name :A"])
def test_other_lines_are_not_properties(line: str) -> None:
    """Format-List writes spaces around the colon, and starts in the first column."""
    assert not is_property(line)


def test_properties_with_aligned_colons_form_one_entry() -> None:
    begun, taken = entry("Name  : A : B", "State :", "Id : 1", "")

    assert taken == [True, True, False, False]
    assert begun.to_object().properties == {"name": "A : B", "state": ""}


def test_repeated_property_starts_a_new_object() -> None:
    assert entry("Name  : A", "State : Up", "Name  : B")[1] == [True, True, False]


def test_wrapped_and_truncated_values_are_not_used() -> None:
    """A wrapped value is dropped, because the line break may have replaced a space."""
    begun, taken = entry("Name  : Software\\Very long", "        key", "Nodes : {N1, N2...}")

    assert taken == [True, True, True]
    assert begun.to_object().properties == {
        "name": LostValue("spans several lines"),
        "nodes": LostValue('is truncated: "{N1, N2...}"' + WHOLE),
    }


def test_value_containing_next_property_is_not_used() -> None:
    begun, _ = entry("Name     : software\\x Type     : ", "Key      : ")

    assert begun.to_object().properties == {"name": LostValue("spans several lines"), "key": ""}


def test_unindented_continuation_marks_value_as_wrapped() -> None:
    """Text directly below a value continues it, unless it is a property."""
    begun, _ = entry("Name  : Software\\Very long")

    assert [begun.add_continuation(line) for line in ("", "Id : 1", "key")] == [False, False, True]
    assert begun.to_object().properties == {"name": LostValue("spans several lines")}
