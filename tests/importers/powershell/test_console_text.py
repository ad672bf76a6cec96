"""Test that console output is either read completely or reported line by line."""

from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import (
    ALL_KINDS,
    NO_KINDS,
    Facts,
    GroupFacts,
    Kinds,
    OwnerList,
    ResourceFacts,
    Unread,
)
from clusckpt.importers.powershell.console_text import PRINTED
from clusckpt.importers.reader import FileContents
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from tests.support.messages import assert_facts
from tests.support.samples import TEST_DATA

WHOLE = "; print it with Format-Table -AutoSize | Out-String -Width 4096"

PUBLISHED = TEST_DATA / "published/powershell-outputs.txt"
HEAD = "Resource  Name                Type  Key\n--------  ----                ----  ---\n"
REGISTRY = r"R         software\x"
CRYPTO = "R         Provider            1     Crypto"
LISTED = ResourceFacts(
    "R",
    registry_checkpoints=(RegistryCheckpoint(r"software\x"),),
    views_known=False,
    whole=ALL_KINDS,
)
REGISTRY_ONLY = frozenset({CheckpointKind.REGISTRY})


def read(text: str) -> Facts:
    """Read the output in a text."""
    contents = FileContents("a.txt", text.encode())

    assert PRINTED.recognises(contents)
    return PRINTED.read(contents)


def unread(text: str) -> list[tuple[int | None, str]]:
    """The numbers of the lines that could not be read, with the reasons."""
    return [(entry.line, entry.reason) for entry in read(text).unread]


def test_microsoft_example_is_read_except_truncated_rows() -> None:
    facts = PRINTED.read(FileContents(str(PUBLISHED), PUBLISHED.read_bytes()))

    assert facts.resources == (
        ResourceFacts(
            "Cluster Name",
            registry_checkpoints=(RegistryCheckpoint(r"software\clusname"),),
            crypto_checkpoints=(r"1\Microsoft Base Cryptographic Provider v1.0\Crypto",),
            views_known=False,
            whole=REGISTRY_ONLY,
        ),
    )
    assert facts.whole == REGISTRY_ONLY
    assert [(entry.line, entry.reason) for entry in facts.unread] == [
        (5, 'the Name is truncated: "Microsoft Enhanced Cryptog..."' + WHOLE),
        (11, 'the Name is truncated: "Microsoft Enhanced Cryptog..."' + WHOLE),
    ]


def test_unicode_ellipsis_marks_truncation() -> None:
    """Newer PowerShell versions mark truncation with a single ellipsis character."""
    published = PUBLISHED.read_text(encoding="utf-8")

    assert [line for line, _ in unread(published.replace("...", "\N{HORIZONTAL ELLIPSIS}  "))] == [
        5,
        11,
    ]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_output_is_read_in_every_powershell_encoding(encoding: str) -> None:
    """Each encoding is tested with its own line breaks."""
    raw = f"\n{HEAD}{REGISTRY}\n{CRYPTO}\n\n\n".replace("\n", "\r\n").encode(encoding)
    facts = PRINTED.read(FileContents("a.txt", raw))

    assert facts.resources[0].registry_checkpoints == LISTED.registry_checkpoints
    assert facts.resources[0].crypto_checkpoints == (r"1\Provider\Crypto",)
    assert facts.unread == ()


@pytest.mark.parametrize(
    "line",
    [
        "",
        "   ",
        r"PS C:\>Get-ClusterCheckpoint",
        r"PS C:\Users\Administrator> ",
        "PS> Get-ClusterCheckpoint",
        r"[server]: PS C:\>Get-ClusterCheckpoint",
        ">> -CryptoCheckpointKey x",
        "# a comment",
        "   # a comment",
        "**********************",
        "Windows PowerShell transcript start",
        r"Machine: SQL01 (Microsoft Windows NT 10.0.17763.0)",
        "WSManStackVersion: 3.0",
        r"Transcript started, output file is C:\design.txt",
    ],
)
def test_blank_lines_prompts_and_comments_are_ignored(line: str) -> None:
    facts = read(f"{line}\n{HEAD}{REGISTRY}\n\n{line}\n{line}")

    assert facts.resources[0].registry_checkpoints == LISTED.registry_checkpoints
    assert facts.unread == ()


def test_color_codes_do_not_shift_columns() -> None:
    """PowerShell 7 prints headers with colour codes."""
    coloured = HEAD.replace("Resource  ", "\x1b[32;1mResource  \x1b[0m\x1b[32;1m", 1)

    assert read(f"{coloured}{REGISTRY}").resources == (LISTED,)


def test_prompt_ends_a_table() -> None:
    """After a prompt, lines belong to no table until the next header."""
    assert unread(f"{HEAD}{REGISTRY}\nPS C:\\>cd\n{REGISTRY}\n{HEAD}{REGISTRY}") == [
        (5, "the line is not part of a table or list")
    ]


def test_comment_inside_a_table() -> None:
    """A comment between rows is skipped, unless it could also be a row."""
    text = f"{HEAD}# only text that runs over columns\n#1 Disk   software\\x\n{REGISTRY}"

    assert unread(text) == [(4, "the line may be a comment or a row")]


def test_header_ends_the_previous_table() -> None:
    facts = read(f"Resource    Name\n--------    ----\nQ           software\\y\n{HEAD}{CRYPTO}\n")

    assert [resource.name for resource in facts.resources] == ["Q", "R"]
    assert facts.unread == ()


def test_localized_table_rows_are_reported() -> None:
    text = f"Ressource  Name\n---------  ----\nR          software\\x\n\n{HEAD}{REGISTRY}"

    assert read(text).resources == (LISTED,)
    assert unread(text) == [(3, 'unrecognized object with the properties "ressource", "name"')]


def test_possibly_wrapped_rows_are_not_used() -> None:
    """If a line may continue the row above it, neither of the two is used."""
    text = (
        f"{HEAD}{REGISTRY}\nR         Microsoft Base      1     Crypto\n          Provider v1.0\n"
    )

    assert read(text).resources == (replace(LISTED, whole=frozenset({CheckpointKind.REGISTRY})),)
    ((line, reason),) = unread(text)
    assert line == 4
    assert_facts(reason, "Name", "several lines", "Format-Table")


@pytest.mark.parametrize(
    "table",
    [
        f"{HEAD}R         software\\A long\nname\\x\n",
        "Resource\tName\n--------\t----\nR\tsoftware\\A long\nname\\x\n",
        (
            f"Resource             Registry Checkpoint\n{'-' * 20} {'-' * 50}\n"
            f"{'R':20} software\\A\nname\\x\n"
        ),
    ],
    ids=["blanks", "tabs", "cluster.exe"],
)
def test_row_wrapped_by_email_gives_no_partial_key(table: str) -> None:
    """The first part of a wrapped key is not read as a key."""
    facts = read(f"{HEAD}Q         software\\y\n\n{table}")

    assert [one.name for one in facts.resources if one.registry_checkpoints] == ["Q"]
    assert [entry.line for entry in facts.unread] in ([7], [7, 8])
    assert "name\\x" in facts.unread[-1].text


def test_truncated_cell_does_not_discard_its_row() -> None:
    """Complete cells are used, and a truncated node leaves the node list unknown."""
    text = (
        "Name  State  OwnerGroup  ResourceType\n----  -----  ----------  ------------\n"
        "A     Up     Cluster...  IP Address\n\n"
        "Name  State  Type\n----  -----  ----\nN1    Up     Node\nN...  Up     Node\n"
    )
    facts = read(text)

    assert facts.resources == (ResourceFacts("A", type="IP Address"),)
    assert facts.nodes is None
    assert facts.unread == (
        Unread(
            3,
            "A     Up     Cluster...  IP Address",
            'the OwnerGroup is truncated: "Cluster..."' + WHOLE,
        ),
        Unread(8, "N...  Up     Node", 'the Name is truncated: "N..."' + WHOLE),
    )


def test_owner_lists_are_attributed_by_command() -> None:
    table = "\nClusterObject  OwnerNodes\n-------------  ----------\nSQL            {N1, N2}\n\n"
    facts = read(
        f"PS C:\\>Get-ClusterGroup |\n>> Get-ClusterOwnerNode{table}"
        f'PS C:\\>Get-ClusterOwnerNode -Resource "SQL"{table}PS C:\\>$owners{table}'
    )

    assert facts == Facts(
        platform="x64",
        groups=(GroupFacts("SQL", preferred_owners=("N1", "N2")),),
        resources=(ResourceFacts("SQL", possible_owners=("N1", "N2")),),
        owner_lists=(OwnerList("SQL", ("N1", "N2"), table=13),),
    )


def test_dashed_line_without_header_starts_no_table() -> None:
    dashes, row = unread(f"\n--------  ----\n{REGISTRY}\n\n{HEAD}{REGISTRY}")
    assert (dashes[0], row[0]) == (2, 3)
    assert_facts(dashes[1], "dashed line", "no header")
    assert_facts(row[1], "not part of a table")


@pytest.mark.parametrize(
    "text",
    ["Resource  Name\n", "nodes: [N1]\n---\n", "# x\n\n-- -\n", '{"a": "\n-- --\n"}', "<a/>"],
)
def test_text_without_table_or_list_is_not_recognized(text: str) -> None:
    assert not PRINTED.recognises(FileContents("a.txt", text.encode()))


def test_markdown_table() -> None:
    """A Markdown table is read like a console table, and prose below it is not a row."""
    table = "| Resource | Name |\n|---|---|\n| R | software\\x |\n\nThat was it.\n"

    assert read(table).resources == (LISTED,)
    long, short = unread(table.replace("x |", "x | y |").replace("\n\n", "\n| R | software\\z |\n"))
    assert (long[0], short[0]) == (3, 5)
    assert_facts(long[1], "row", "3 cells", "header", "2")
    assert_facts(short[1], "row", "1", "header", "2")


def test_tabs_are_separators_or_expanded_to_spaces() -> None:
    table = "Resource\tName\tType\tKey\n--------\t----\t----\t---\nLong name\tsoftware\\x\t\t\n"
    blanks = "Resource   Name\n--------   ----\nLong name  software\\x\n"
    listed = (replace(LISTED, name="Long name"),)

    for text in (table, table.replace("\t\t\n", "\n"), blanks, f"\t{blanks}".replace("\n", "\n\t")):
        assert read(text).resources == listed
        assert read_contents(FileContents("a.txt", text.encode())).resources == listed


def test_rows_separated_by_blank_lines_are_read() -> None:
    """Web pages and emails insert blank lines between rows. Prose is not read as a row."""
    prose = "Everything above was copied from the console on N1"

    assert read(f"{HEAD}\n{REGISTRY}\n\n{CRYPTO}\n\n{prose}\n").resources == (
        replace(LISTED, crypto_checkpoints=(r"1\Provider\Crypto",)),
    )


@pytest.mark.parametrize(
    ("command", "kind"), [("Get-ClusterResource", "resources"), ("Get-ClusterGroup", "groups")]
)
def test_command_determines_kind_of_ambiguous_table(command: str, kind: str) -> None:
    facts = read(f"PS C:\\>{command} | ft State, Name\n\nState   Name\n-----   ----\nOnline  A\n")

    assert [one.name for one in getattr(facts, kind)] == ["A"]


@pytest.mark.parametrize(
    "line",
    [
        "SQL01 > {}",
        "C:\\temp # {}",
        "\N{HEAVY RIGHT-POINTING ANGLE QUOTATION MARK ORNAMENT} {}",
        "1) The output of `{}` on SQL01:",
        "**{}**",
    ],
)
def test_command_is_found_in_custom_prompt_or_title(line: str) -> None:
    """A custom prompt or a title can name the command, which may be filtered."""
    table = f"\n{HEAD}{REGISTRY}\nQ         software\\y\n\n"

    for command, whole in (
        ("Get-ClusterCheckpoint", ALL_KINDS),
        ("Get-ClusterCheckpoint | where Name -like s*", NO_KINDS),
        ("$some | Get-ClusterCheckpoint", NO_KINDS),
    ):
        assert read(f"{line.format(command)}\n{table}").whole == whole


def test_prose_around_cmdlet_is_not_parsed_as_command() -> None:
    """Words after a cmdlet are not arguments, and a line quoted in an error is not a command."""
    table = f"\n{HEAD}{REGISTRY}\nQ         software\\y\n\n"

    assert read(f"What Get-ClusterCheckpoint gives on SQL01\n{table}").whole == ALL_KINDS
    assert read(f"Get-ClusterNode: no\n   1 |  Get-ClusterNode\n{table}").whole == NO_KINDS


@pytest.mark.parametrize("header", ["Object    Name   Value", "Resource  Name   Value"])
def test_resource_parameter_is_not_a_checkpoint(header: str) -> None:
    settings = f"{header}\n--------  ----   -----\nR         Path   SOFTWARE\\y\n"

    assert read(f"{HEAD}{REGISTRY}\n\n{settings}") == read(f"{HEAD}{REGISTRY}\n")


LIST = f"PS C:\\> Get-ClusterCheckpoint\n\n{HEAD}"
REMOVE = "PS C:\\> Remove-ClusterCheckpoint -ResourceName R -CheckpointName"


@pytest.mark.parametrize(
    ("console", "keys", "whole"),
    [
        (f"{LIST}{REGISTRY}\n\n{LIST}{REGISTRY[:-1]}y\n\n", ["y"], ALL_KINDS),
        (f"{LIST}{REGISTRY}\n\n{REMOVE} software\\x\n", [], ALL_KINDS),
        (f"{LIST}{REGISTRY}\n\n{REMOVE} software\\x\nRemove-X : no\n", ["x"], ALL_KINDS),
        (f"{LIST}{REGISTRY}\n\nPS C:\\> Add-ClusterCheckpoint R\n\n", ["x"], NO_KINDS),
        (
            f"{LIST}{REGISTRY}\n\nPS C:\\> Add-ClusterCheckpoint R\n\n{HEAD}{REGISTRY[:-1]}y\n\n",
            ["x", "y"],
            ALL_KINDS,
        ),
        (
            f"{LIST}{REGISTRY}\n\nPS C:\\> Add-ClusterCheckpoint R\n\n{HEAD}{REGISTRY[:-1]}...\n\n",
            ["x"],
            frozenset({CheckpointKind.CRYPTO}),
        ),
    ],
    ids=["listed again", "removed", "not removed", "added unseen", "added", "added and cut off"],
)
def test_checkpoint_edits_are_applied_in_order(console: str, keys: list[str], whole: Kinds) -> None:
    """The state after the last command is used, including every addition."""
    facts = read(f"{console}PS C:\\> ")
    (one,) = facts.resources

    assert [checkpoint.key for checkpoint in one.registry_checkpoints] == [
        f"software\\{key}" for key in keys
    ]
    assert facts.whole == whole


def test_last_owner_list_wins_after_a_change() -> None:
    table = "\n\nName  OwnerNode  State\n----  ---------  -----\nG     {}         Online\n\n"
    before, after = f"PS C:\\> Get-ClusterGroup{table}", "PS C:\\> Move-ClusterGroup G -Node N2"

    assert [one.owner for one in read(before.format("N1") + after + table.format("N2")).groups] == [
        None,
        "N2",
    ]
    assert len(read(before.format("N1") + before.format("N2")).groups) == 2


def test_short_last_row_is_treated_as_truncated() -> None:
    """Rows have equal length, so a shorter row at the end of a file was truncated."""
    rows = f"{REGISTRY:39}\nQ         software\\lon"

    assert unread(f"{HEAD}{rows}") == [(4, r'the Name is truncated: "software\lon..."' + WHOLE)]
    assert unread(f"{HEAD}{rows}ger\n") == unread(f"{HEAD}{REGISTRY}") == []


def test_wrapped_value_before_prompt_is_not_used() -> None:
    """A prompt below a list is not part of the value."""
    item = "Resource : R\nName     : software\\x"

    assert read(f"{item}\nPS C:\\> cls").resources == (LISTED,)
    assert unread(f"{item}\ny\n") == [(1, "the Name spans several lines")]


def test_narrow_row_after_blank_line_is_read_or_reported() -> None:
    """After a blank line, a row with single spaces between cells is either read or reported."""
    table = "Resource Name        Type Key\n-------- ----        ---- ---\nSQL (A1) software\\a  \n"
    rows = "SQL (A1) software\\xyz\n\nSQL (A2) P           1    K\n"

    assert [one.name for one in read(f"{table}\n{rows}").resources] == ["SQL (A1)", "SQL (A2)"]
    assert unread(f"{table}\nSQL (A1) software\\b\n\nOf these software\\b is ours\n") == [
        (5, "the line is not part of a table or list")
    ]


def test_output_of_two_clusters_is_not_mixed() -> None:
    node = "\n\nName  State\n----  -----\n{}    Up\n\n"
    here, there = (f"PS C:\\> Get-ClusterNode{more}{node}" for more in ("", " -Cluster C"))
    named = "PS C:\\> Get-ClusterNode | fl *\n\nCluster : C\nName    : N1\nState   : Up\n\n"

    ((line, reason),) = unread(here.format("N1") + there.format("N1"))
    assert line == 11
    assert_facts(reason, "another cluster", '"C"', "instead of", "default cluster", "no -Cluster")
    ((line, reason),) = unread(there.format("N1") + here.format("N1"))
    assert line == 11
    assert_facts(reason, "another cluster", "default cluster", "no -Cluster", "instead of", '"C"')
    assert unread(here.format("N1") + named + there.format("N1")) == []
    with pytest.raises(UnusableInput, match="got a second cluster, with the nodes "):
        read(here.format("N1") + here.format("N2"))


def test_unusable_output_is_rejected_with_first_reason() -> None:
    with pytest.raises(UnusableInput) as refused:
        read("Ressource  Name\n---------  ----\nR          software\\x\n")

    error = refused.value
    assert error.place == "a.txt:3"
    assert_facts(error.came, "no usable data", "unrecognized object", '"ressource", "name"')
    nouns = ("Node", "Group", "Resource", "OwnerNode", "ResourceDependency", "Checkpoint")
    assert_facts(error.allowed, *(f"Get-Cluster{noun}" for noun in nouns))
    assert "ConvertTo-Json" in error.advice
    assert error.advice.endswith(
        "Get-ClusterCheckpoint | Format-Table Resource, Name, Type, Key -AutoSize | "
        "Out-String -Width 4096"
    )


CELLS = st.text("ab\\. -#1ä", max_size=8).map(str.strip)


@given(st.lists(st.tuples(CELLS, CELLS, CELLS, CELLS), max_size=4), st.integers(8, 12))
def test_format_table_output_is_read_exactly_or_not_at_all(
    rows: list[tuple[str, ...]], width: int
) -> None:

    def printed(cells: tuple[str, ...]) -> str:
        cut = [c if len(c) <= width else f"{c[: width - 3]}..." for c in cells]
        return " ".join(f"{cell:{width}}" for cell in cut)

    names = ("Resource", "Name", "Type", "Key")
    dashes = printed(tuple("-" * len(name) for name in names))
    table = "\n".join([printed(names), dashes, *map(printed, rows)])
    facts = read(f"{HEAD}{REGISTRY}\n\n{table}")
    keys = {(row[0].upper(), row[1].upper()) for row in rows} | {("R", r"SOFTWARE\X")}
    containers = {"\\".join((row[2] or "0", row[1], row[3])).upper() for row in rows}

    for resource in facts.resources:
        found = {(resource.name.upper(), one.key.upper()) for one in resource.registry_checkpoints}
        assert found <= keys
        assert {one.upper() for one in resource.crypto_checkpoints} <= containers
