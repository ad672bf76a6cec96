"""Test cluster.exe tables in which long names shift the later columns."""

import pytest

from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts
from clusckpt.importers.reader import FileContents
from tests.support.messages import assert_facts

TABLE = """Resource             Group                Node            Status
-------------------- -------------------- --------------- ------
"""
ALL = "Listing status for all available resources:\n\n"


def read(text: str) -> Facts:
    """Return the facts from console output."""
    return read_contents(FileContents("a.txt", text.encode()))


def row(resource: str, group: str, node: str = "N1") -> str:
    """A line of the table, as wide as its names."""
    return f"{resource:20} {group:20} {node:15} Online\n"


@pytest.mark.parametrize(
    ("resource", "group"),
    [
        ("Cluster Name", "Cluster Group"),
        ("SQL Network Name (DBVS1)", "DBVS1"),
        ("SQL Server Agent One (X)", "DB 1"),
        ("Disk", "SQL Server (MSSQLSERVER)"),
        ("SQL Network Name (DBVS1)", "SQL Server (MSSQLSERVER)"),
    ],
)
def test_cells_shifted_by_long_names_are_read(resource: str, group: str) -> None:
    """If a row is ambiguous, the groups that other lines name resolve it."""
    facts = read(TABLE + row(resource, group) + row("IP", "SQL Server (MSSQLSERVER)"))

    assert (facts.resources[0].name, facts.resources[0].group) == (resource, group)
    assert facts.unread == ()


def test_ambiguous_row_is_reported() -> None:
    """If no other line names the group, the row is reported and no list is complete."""
    doubtful = row("SQL Network Name (DBVS1)", "SQL Server (MSSQLSERVER)")
    facts = read(ALL + TABLE + row("IP", "G") + doubtful)

    assert [(one.line, one.reason) for one in facts.unread] == [
        (6, "the row cannot be split into columns unambiguously")
    ]
    assert not facts.every_resource


def test_listing_is_complete_if_its_heading_says_so() -> None:
    groups = (
        "Group                Node            Status\n-------------------- --------------- ------\n"
    )
    nodes = "Node           Node ID Status\n-------------- ------- ---------------------\n"
    facts = read(
        f"C:\\>cluster db res\n{ALL}{TABLE}{row('A', 'G')}\n"
        f"C:\\>cluster db group\nListing status for all available resource groups:\n\n{groups}"
        "G                    N1              Online\n\n"
        f"C:\\>cluster db node\nListing status for all available nodes:\n\n{nodes}"
        "N1                   1 Up\nN2                   2 Paused\n\nC:\\>"
    )

    assert (facts.nodes, facts.every_group, facts.every_resource) == (("N1", "N2"), True, True)
    assert facts.groups == (GroupFacts("G", owner="N1"),)
    assert (facts.platform, facts.assumed, facts.whole) == (None, (), frozenset())


def test_listing_without_command_is_assumed_complete() -> None:
    """This applies to several resources but not to one, and the assumption is reported."""
    assert not read(TABLE + row("A", "G")).every_resource
    (assumed,) = read(TABLE + row("A", "G") + row("B", "G")).assumed
    assert_facts(assumed, "a.txt:3:", "no command", "complete")
    assert assumed.endswith(": resources")


def test_localized_columns_are_identified_by_width() -> None:
    resources = f"Ressource            Gruppe               Knoten          Status\n{TABLE[65:]}"

    assert read(resources + row("IP", "G")) == read(TABLE + row("IP", "G"))


@pytest.mark.parametrize("quote", ["", "'"])
def test_checkpoint_table_is_read_as_incomplete(quote: str) -> None:
    key = f"{quote}SOFTWARE\\Microsoft\\SQL Server\\A{quote}"
    table = f"Resource             Registry Checkpoint\n{'-' * 20} {'-' * 50}\n"
    facts = read(
        f'C:\\>cluster res "SQL Network Name (X Y)" /checkpoints\n\n{table}'
        f"SQL Network Name (X Y) {key}\n\n"
        f'C:\\>cluster res "SQL" /check\n\n{table}{"SQL":20} {key}\n'
    )

    assert [(one.name, one.whole) for one in facts.resources] == [
        ("SQL Network Name (X Y)", frozenset()),
        ("SQL", frozenset()),
    ]
    assert {one.key for resource in facts.resources for one in resource.registry_checkpoints} == {
        "SOFTWARE\\Microsoft\\SQL Server\\A"
    }
    assert (facts.unread, facts.platform) == ((), None)


def test_listowners_gives_possible_or_preferred_owners() -> None:
    """The single /listowners column has a resource's possible or a group's preferred owners."""
    table = "\nPossible Owner Nodes\n--------------------\nN1\nN2\n\n"
    facts = read(
        f'C:\\>cluster res "A B" /listowners\n{table}C:\\>cluster group G /listowners\n{table}'
    )

    assert facts.resources == (
        ResourceFacts("A B", possible_owners=("N1", "N2"), owners_known=False),
    )
    assert facts.groups == (GroupFacts("G", preferred_owners=("N1", "N2")),)
