"""Test that a property is used only if its value is shown completely."""

import pytest

from clusckpt.importers.powershell.objects import (
    CmdletObject,
    LostValue,
    make_object,
    node_names_of,
    text_of,
)
from clusckpt.importers.reader import UnclearInput


@pytest.mark.parametrize(
    ("written", "text"),
    [
        (" SQL Server ", "SQL Server"),
        (None, ""),
        (24, "24"),
        ({"Id": "7", "Name": "SQL Server"}, "SQL Server"),
        (["SQL Server"], "SQL Server"),
        (
            "Microsoft Base Cryptographic Provider v1.0",
            "Microsoft Base Cryptographic Provider v1.0",
        ),
        ("System", "System"),
    ],
)
def test_strings_numbers_and_named_objects_are_read_as_text(written: object, text: str) -> None:
    assert text_of(make_object({"Name": written}), "Name") == text


@pytest.mark.parametrize(
    ("written", "reason"),
    [
        (LostValue('is truncated: "SQL..."'), 'the Name is truncated: "SQL..."'),
        (
            "Microsoft.FailoverClusters.PowerShell.ClusterGroup",
            (
                "the Name is a type name instead of a value: "
                '"Microsoft.FailoverClusters.PowerShell.ClusterGroup"'
            ),
        ),
        ("System.Object[]", 'the Name is a type name instead of a value: "System.Object[]"'),
        (
            "System.Collections.Generic.List`1[System.String]",
            (
                "the Name is a type name instead of a value: "
                '"System.Collections.Generic.List`1[System.String]"'
            ),
        ),
        ("@{Name=SQL Server}", 'the Name is a type name instead of a value: "@{Name=SQL Server}"'),
        ({"Id": "7"}, "the Name is an object without a Name"),
        ({"Name": {"Name": "SQL"}}, "the Name is an object without a Name"),
        (["A", "B"], "the Name is an object without a Name"),
        ("A\nB", r'the Name contains a control character: "A\u000aB"'),
    ],
)
def test_truncated_or_missing_text_is_rejected(written: object, reason: str) -> None:
    with pytest.raises(UnclearInput) as refused:
        text_of(make_object({"Name": written}), "Name")

    assert str(refused.value) == reason


@pytest.mark.parametrize(
    ("written", "names"),
    [
        ("{N1, N2}", ("N1", "N2")),
        ("{}", ()),
        ("N1", ("N1",)),
        ("N1 N2", ("N1", "N2")),
        ("N1; N2", ("N1", "N2")),
        ("", None),
        (None, None),
        ([], ()),
        (["N1", {"Name": "N2"}], ("N1", "N2")),
        ({"value": ["N1", "N2"], "Count": 2}, ("N1", "N2")),
    ],
)
def test_node_list_is_read_in_every_notation(
    written: object, names: tuple[str, ...] | None
) -> None:
    """An empty node list is distinct from a missing one."""
    assert node_names_of(make_object({"OwnerNodes": written}), "OwnerNodes") == names


@pytest.mark.parametrize(
    ("written", "reason"),
    [
        ("{N1, N2", 'the OwnerNodes is incomplete: "{N1, N2"'),
        ("{N1 N2, N3}", '"N1 N2" in the OwnerNodes is not a single node name'),
        (["N1", None], '"" in the OwnerNodes is not a single node name'),
        (
            "System.Collections.Specialized.StringCollection",
            (
                "the OwnerNodes is a type name instead of a value: "
                '"System.Collections.Specialized.StringCollection"'
            ),
        ),
        (LostValue('is truncated: "{N1, N..."'), 'the OwnerNodes is truncated: "{N1, N..."'),
    ],
)
def test_truncated_or_missing_node_list_is_rejected(written: object, reason: str) -> None:
    with pytest.raises(UnclearInput) as refused:
        node_names_of(make_object({"OwnerNodes": written}), "OwnerNodes")

    assert str(refused.value) == reason


def test_space_separated_node_names_in_table_are_rejected() -> None:
    """In a printed line, a space may mark a truncated list or the next column."""
    with pytest.raises(UnclearInput, match='"N1 N2" in the OwnerNodes is not a single node name'):
        node_names_of(CmdletObject({"ownernodes": "N1 N2"}, 3, "R  N1 N2"), "OwnerNodes")


def test_display_text_is_source_line_or_property_values() -> None:
    assert CmdletObject({"name": "A"}, 3, "A    Online").display_text() == "A    Online"
    assert CmdletObject({"name": "A", "state": 2, "id": "", "type": "IP"}).display_text() == "A  IP"
