"""Test column detection from the dashed line, and the rejection of misaligned rows."""

import pytest

from clusckpt.importers.powershell.columns import (
    COLUMN_LIMIT,
    Columns,
    cell_value,
    empty_required_column,
    is_dashed,
)
from clusckpt.importers.powershell.objects import LostValue
from clusckpt.importers.reader import UnclearInput

PRINT_WHOLE = "Format-Table -AutoSize | Out-String -Width 4096"

HEADER = "Resource      Name          Type  Key"
DASHED = "--------      ----          ----  ---"
COLUMNS = Columns.of(HEADER, DASHED)


def refusal(line: str, columns: Columns = COLUMNS) -> str:
    """Return the reason why a line cannot be split into cells."""
    with pytest.raises(UnclearInput) as refused:
        columns.cells(line)
    return str(refused.value)


@pytest.mark.parametrize("line", [DASHED, "--  --", "  ----  ---  "])
def test_dashed_line_is_recognized(line: str) -> None:
    """Two or more groups of dashes make a dashed line."""
    assert is_dashed(line)


@pytest.mark.parametrize("line", ["", "---", "- -", "---- x", "-" * 10_000_000, "-- " * 999 + "x"])
def test_other_lines_are_not_dashed_lines(line: str) -> None:
    """One group, single dashes or dashes with other text are not a dashed line."""
    assert not is_dashed(line)


def test_columns_come_from_header_and_dashes() -> None:
    assert Columns(("resource", "name", "type", "key"), (0, 14, 28, 34), (8, 18, 32, 37)) == COLUMNS


@pytest.mark.parametrize(
    ("line", "cells"),
    [
        (
            "Cluster Name  Provider v1.0 1     Crypto",
            ("Cluster Name", "Provider v1.0", "1", "Crypto"),
        ),
        ("Größe         software\\x", ("Größe", "software\\x", "", "")),
        ("R             P             24    " + "k" * 99, ("R", "P", "24", "k" * 99)),
        ("R             P                1  K", ("R", "P", "1", "K")),
        ("", ("", "", "", "")),
    ],
)
def test_aligned_row_is_split_into_cells(line: str, cells: tuple[str, ...]) -> None:
    """Missing cells are empty."""
    assert COLUMNS.cells(line) == dict(zip(COLUMNS.names, cells, strict=True))


@pytest.mark.parametrize(
    "line",
    [
        "Cluster Name with more  software\\x",
        "R            software\\x",
        " R            software\\x",
        "R              software\\x",
    ],
)
def test_misaligned_row_is_rejected(line: str) -> None:
    """Text that crosses the start of a column, or is offset from it, is not split into cells."""
    assert refusal(line) == "the columns do not line up with the dashed line"


def test_indented_table() -> None:
    columns = Columns.of(f"    {HEADER}", f"    {DASHED}")

    assert columns.cells("    R             software\\x") == COLUMNS.cells(
        "R             software\\x"
    )
    assert refusal("  R             software\\x", columns) == (
        "the columns do not line up with the dashed line"
    )


@pytest.mark.parametrize("line", ["R\tsoftware\\x", "R             a\x1b[0m", "R  \u202e"])
def test_control_characters_make_columns_uncertain(line: str) -> None:
    """Tabs and control characters make columns uncertain."""
    assert refusal(line).startswith("the row contains a tab or another non-printing character")


@pytest.mark.parametrize("name", ["クラスター", "e\N{COMBINING ACUTE ACCENT}"])
def test_wide_and_zero_width_characters_are_read_in_any_column(name: str) -> None:
    """These columns are padded by characters."""
    assert COLUMNS.cells(f"{name:14}software\\x")["resource"] == name
    assert isinstance(COLUMNS.cells(f"R             P             1     {name}"), dict)


def test_right_aligned_cells_are_read() -> None:
    """Numbers and states may be right-aligned, and then be longer than their column names."""
    columns = Columns.of("Name         ID   State OwnerGroup", "----         --   ----- ----------")

    assert columns.cells("IP Address 1  7  Online Group") == {
        "name": "IP Address 1",
        "id": "7",
        "state": "Online",
        "ownergroup": "Group",
    }
    assert columns.cells("IP Address 1  7 Offline Group")["state"] == "Offline"
    assert columns.cells("IP Address 1  7      Up Group")["state"] == "Up"
    for line in ("IP Address 1  7 OfflinePending Group", "IP Address 1  7  Online  Group"):
        assert refusal(line, columns) == "the columns do not line up with the dashed line"


def test_trailing_empty_cells_may_be_omitted() -> None:
    columns = Columns.of("Resource | Name | Type | Key", "---|---|---|---")

    assert columns.cells("R | P") == {"resource": "R", "name": "P", "type": "", "key": ""}


def test_duplicate_columns_are_ignored() -> None:
    """If two columns have the same name, neither is used."""
    assert refusal("R     a", Columns.of("Name  NAME", "----  ----")) == (
        "two columns have the same name"
    )


def test_number_of_columns_is_limited() -> None:
    """A table with more columns than any cmdlet prints would make each row slow to parse."""
    names = " ".join(f"N{at:03}" for at in range(COLUMN_LIMIT + 1))
    columns = Columns.of(names, "---- " * (COLUMN_LIMIT + 1))

    assert refusal("a", columns) == "the table has more than 100 columns"
    assert Columns.of(names[5:], "---- " * COLUMN_LIMIT).cells("a")["n001"] == "a"


@pytest.mark.parametrize(
    "cell", ["Cluste...", "...clusname", "Microsoft Enh…", "{N1, N2...}", "{N1, N2…}", "a…b"]
)
def test_ellipsis_marks_a_truncated_cell(cell: str) -> None:
    """The ellipsis may be at either end of a cell, and also marks a truncated list."""
    again = "after setting $FormatEnumerationLimit = -1" if "}" in cell else f"with {PRINT_WHOLE}"

    assert cell_value(f" {cell} ") == LostValue(f'is truncated: "{cell}"; print it {again}')


@pytest.mark.parametrize("cell", ["", r"software\a...b", "{N1, N2}", "a.."])
def test_dots_inside_a_key_are_not_truncation(cell: str) -> None:
    assert cell_value(f"{cell}  ") == cell


def test_empty_required_column_is_detected() -> None:
    """Some columns are never empty in a complete row, and others may be."""
    assert empty_required_column({"resource": "R", "name": "", "type": ""}) == "Name"
    assert empty_required_column({"clusterobject": "", "ownernodes": "{}"}) == "ClusterObject"
    assert empty_required_column({"resource": "R", "name": "P", "type": "", "key": ""}) is None
    assert empty_required_column({"resource": "R", "dependencyexpression": ""}) is None


def test_markdown_row_is_split_at_pipes() -> None:
    columns = Columns.of("| Resource | Name |", "|:---|---:|")

    assert columns.cells(r"| A | `SOFTWARE\X` |") == {"resource": "A", "name": r"SOFTWARE\X"}
    assert columns.cells(r"A|SOFTWARE\a\|b") == {"resource": "A", "name": "SOFTWARE\\a|b"}
    assert refusal("| A |", columns) == "the row has 1 cell but the header has 2"
