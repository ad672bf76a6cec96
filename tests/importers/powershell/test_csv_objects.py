"""Test the Export-Csv reader, including its reports of values that CSV loses."""

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.facts import (
    ALL_KINDS,
    NO_KINDS,
    Facts,
    GroupFacts,
    Kinds,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.csv_objects import CSV
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts

HEAD = '"Name","OwnerGroup"\r\n'


def read(text: str) -> Facts:
    """Read a file in UTF-8."""
    contents = FileContents("a.csv", text.encode())

    assert CSV.recognises(contents)
    return CSV.read(contents)


@pytest.mark.parametrize("delimiter", [",", ";", "\t"])
@pytest.mark.parametrize("above", ["", "#TYPE Selected.System.Object\n", "\n"])
def test_delimiter_is_detected_from_header(delimiter: str, above: str) -> None:
    """Commas, semicolons and tabs are detected, with or without a #TYPE line."""
    text = f'{above}Name{delimiter}"OwnerGroup"\n"A,; ""B"""{delimiter}G\n'

    assert read(text) == Facts(resources=(ResourceFacts('A,; "B"', group="G"),))


def test_type_name_in_place_of_list_is_reported() -> None:
    lists = "System.Collections.Specialized.StringCollection"

    assert read(f"Name,PreferredOwners\nG,{lists}\n") == Facts(
        groups=(GroupFacts("G"),),
        unread=(
            Unread(
                2,
                f"G  {lists}",
                f'the PreferredOwners is a type name instead of a value: "{lists}"',
            ),
        ),
    )


def test_question_mark_is_uncertain_only_in_ascii_file() -> None:
    """In an ASCII file, a question mark may replace any character; elsewhere it is literal."""
    assert read(f'{HEAD}"Gr??e","G"\r\n"B","G"\r\n').unread == (
        Unread(2, "G", 'the Name contains "?", which may replace a non-ASCII character: "Gr??e"'),
    )
    assert read(f'{HEAD}"Wo?","Größe"\r\n').resources == (ResourceFacts("Wo?", group="Größe"),)


def test_row_with_wrong_cell_count_is_reported() -> None:
    """A row with too many or too few cells is reported with the line on which it begins."""
    facts = read(f'{HEAD}"A","G"\r\n\r\n"B\r\nC"\r\n"D","G","x"\r\n"E","G"\r\n')

    assert [one.name for one in facts.resources] == ["A", "E"]
    short, long = facts.unread
    assert (short.line, long.line) == (4, 6)
    assert_facts(short.reason, "row", "1", "header", "2")
    assert_facts(long.reason, "row", "3 cells", "header", "2")


@pytest.mark.parametrize(
    "text",
    [
        "Name,Owner\n",
        "Level,Date and Time,Source\n",
        "Ressource,Name\n",
        "Name,OwnerGroup,name\n",
        "x" * 100_000,
    ],
)
def test_csv_without_known_columns_is_not_recognized(text: str) -> None:
    assert not CSV.recognises(FileContents("a.csv", text.encode()))


@pytest.mark.parametrize(
    ("rows", "came"),
    [
        ('"A","G"\r\n"B', "a.csv:3: got invalid CSV (unexpected end of data)"),
        ('"A"x,"G"\r\n', "a.csv:2: got invalid CSV (',' expected after '\"')"),
        ('"A"\t"G"x\r\n', "a.csv:2: got invalid CSV (',' expected after '\"')"),
        (
            f'"{"A" * 200_000}","G"\r\n',
            "a.csv:2: got invalid CSV (field larger than field limit (131072))",
        ),
    ],
)
def test_unclosed_quote_and_oversized_cell_are_rejected(rows: str, came: str) -> None:
    with pytest.raises(UnusableInput) as refused:
        read(f"{HEAD}{rows}")

    assert_facts(str(refused.value), f"{came};", "Export-Csv", "copied completely")


def test_error_contains_no_raw_tab() -> None:
    with pytest.raises(UnusableInput, match=r"\('\\u0009' expected after '\"'\)"):
        read('Name\tOwnerGroup\n"A"x\tG\n')


@pytest.mark.parametrize(
    "above",
    [
        "sep=,\r\n",
        "Checkpoints of PROD, 12 March\r\n\r\n",
        "Checkpoints,\r\n,\r\n",
        "#TYPE x\r\n\r\n",
    ],
)
def test_lines_above_the_header_are_skipped(above: str) -> None:
    """Excel and users add such lines. Line numbers still count from the top of the file."""
    facts = read(f'{above}{HEAD}"A","G"\r\n  \r\n"B"\r\n')

    assert facts.resources == (ResourceFacts("A", group="G"),)
    assert [one.line for one in facts.unread] == [above.count("\n") + 4]


def test_header_is_searched_only_in_first_lines() -> None:
    assert not CSV.recognises(FileContents("a.csv", ("x\n" * 21 + HEAD).encode()))


CHECKPOINTS = "Resource,Name,Type,Key\n"


def keys(facts: Facts) -> list[str]:
    """The keys of all checkpoints that were read."""
    return [key.key for one in facts.resources for key in one.registry_checkpoints]


def test_trailing_empty_cells_are_ignored() -> None:
    """Excel omits or adds empty cells at the end of a row."""
    facts = read(f"{CHECKPOINTS}A,software\\x\nB,software\\y,,,,\nC,software\\z,,,x\n")

    assert keys(facts) == ["software\\x", "software\\y"]
    assert [one.line for one in facts.unread] == [4]


def test_truncated_last_row_is_reported() -> None:
    """If a file ends inside its last row, the missing cells may not be empty."""
    facts = read(f"{CHECKPOINTS}A,software\\x,,\nB,softw")

    assert keys(facts) == ["software\\x"]
    assert ([one.line for one in facts.unread], facts.whole) == ([3], NO_KINDS)


def test_appended_tables_use_their_own_headers() -> None:
    """Tables that were appended to one file are read each under its own header."""
    types = "#TYPE Selected.ClusterResource\n"
    facts = read(
        f"{CHECKPOINTS}A,software\\x,,\nB,software\\y,,\n{types}Name,OwnerGroup\nA,G\nC,G\n"
    )

    assert (keys(facts), facts.unread) == (["software\\x", "software\\y"], ())
    assert {one.name for one in facts.resources if one.group == "G"} == {"A", "C"}


@pytest.mark.parametrize(
    ("command", "whole"),
    [
        ("Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-ClusterResource SQL* | Get-ClusterCheckpoint", NO_KINDS),
    ],
)
def test_preceding_command_determines_completeness(command: str, whole: Kinds) -> None:
    prompt = f"PS C:\\> {command} | ConvertTo-Csv -NoTypeInformation\n"
    facts = read(f"{prompt}{CHECKPOINTS}A,software\\x,,\nB,software\\y,,\nPS C:\\> ")

    assert (facts.whole, facts.unread, facts.assumed) == (whole, (), ())
