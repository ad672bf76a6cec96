"""Test the parsing of Format-List entries, and where an entry ends."""

import pytest

from clusckpt.importers.powershell.list_format import ListEntry, is_property
from clusckpt.importers.powershell.objects import LostValue

WHOLE = "; print it after setting $FormatEnumerationLimit = -1"


def entry(*lines: str) -> tuple[ListEntry, list[bool]]:
    """An entry, and which of the lines it took."""
    begun = ListEntry(1, lines[0])
    return begun, [begun.add_line(line) for line in lines]


@pytest.mark.parametrize("line", ["Name : A", "Name       : A", "CSDVersion :", "Name : "])
def test_property(line: str) -> None:
    """A name, blanks and a colon make a property, with or without a value."""
    assert is_property(line)


@pytest.mark.parametrize("line", ["", "Name: A", " Name : A", "two words : A", "1 : A", "Name :A"])
def test_no_property(line: str) -> None:
    """Format-List writes blanks around the colon and begins on the left."""
    assert not is_property(line)


def test_entry() -> None:
    """Properties belong together while their colons stand in one column."""
    begun, taken = entry("Name  : A : B", "State :", "Id : 1", "")

    assert taken == [True, True, False, False]
    assert begun.to_object().properties == {"name": "A : B", "state": ""}


def test_second_object_without_a_gap() -> None:
    """A property that is there already begins another object."""
    assert entry("Name  : A", "State : Up", "Name  : B")[1] == [True, True, False]


def test_long_and_cut_values() -> None:
    """A value that goes on below is lost, since nobody can tell whether a blank was there."""
    begun, taken = entry("Name  : Software\\Very long", "        key", "Nodes : {N1, N2...}")

    assert taken == [True, True, True]
    assert begun.to_object().properties == {
        "name": LostValue("spans several lines"),
        "nodes": LostValue('is truncated: "{N1, N2...}"' + WHOLE),
    }


def test_lost_line_break() -> None:
    """A value with the next property in it is not used."""
    begun, _ = entry("Name     : software\\x Type     : ", "Key      : ")

    assert begun.to_object().properties == {"name": LostValue("spans several lines"), "key": ""}


def test_values_that_a_mail_program_broke() -> None:
    """What stands below a value without a gap is the rest of it, and no property is."""
    begun, _ = entry("Name  : Software\\Very long")

    assert [begun.add_continuation(line) for line in ("", "Id : 1", "key")] == [False, False, True]
    assert begun.to_object().properties == {"name": LostValue("spans several lines")}
