"""Test cluster.exe tables in which long names shift the later columns."""

import pytest

from clusckpt.importers.detection import read_contents
from clusckpt.importers.facts import Facts, GroupFacts, ResourceFacts
from clusckpt.importers.reader import FileContents

TABLE = """Resource             Group                Node            Status
-------------------- -------------------- --------------- ------
"""
ALL = "Listing status for all available resources:\n\n"


def read(text: str) -> Facts:
    """What a console says."""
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
def test_long_names(resource: str, group: str) -> None:
    """Each cell is found, in doubt with the groups that other lines name."""
    facts = read(TABLE + row(resource, group) + row("IP", "SQL Server (MSSQLSERVER)"))

    assert (facts.resources[0].name, facts.resources[0].group) == (resource, group)
    assert facts.unread == ()


def test_doubtful_names() -> None:
    """If no other line names the group, the line is reported and nothing is whole."""
    doubtful = row("SQL Network Name (DBVS1)", "SQL Server (MSSQLSERVER)")
    facts = read(ALL + TABLE + row("IP", "G") + doubtful)

    assert [(one.line, one.reason) for one in facts.unread] == [
        (6, "the row cannot be split into columns unambiguously")
    ]
    assert not facts.every_resource


def test_every_listing() -> None:
    """Resources, groups and nodes are all there are if the line above says so."""
    groups = (
        "Group                Node            Status\n-------------------- --------------- ------\n"
    )
    nodes = "Node           Node ID Status\n-------------- ------- ---------------------\n"
    facts = read(
        f"C:\\>cluster db res\n{ALL}{TABLE}{row('A', 'G')}\n"
        f"C:\\>cluster db group\nListing status for all available resource groups:\n\n{groups}"
        "G                    N1              Online\n\n"
        f"C:\\>cluster db node\nListing status for all available nodes:\n\n{nodes}"
        "N1                   1 Up\nN2                   2 Paused\n"
    )

    assert (facts.nodes, facts.every_group, facts.every_resource) == (("N1", "N2"), True, True)
    assert facts.groups == (GroupFacts("G", owner="N1"),)
    assert (facts.platform, facts.assumed, facts.whole) == (None, (), frozenset())


def test_without_the_line_above() -> None:
    """Several resources without a command are taken for all, which is said; one is not."""
    assert not read(TABLE + row("A", "G")).every_resource
    assert read(TABLE + row("A", "G") + row("B", "G")).assumed == (
        "a.txt:3: no command is shown, so these lists are assumed to be complete: resources",
    )


def test_any_language() -> None:
    """The widths of the columns tell what they are, whatever they are called."""
    resources = f"Ressource            Gruppe               Knoten          Status\n{TABLE[65:]}"

    assert read(resources + row("IP", "G")) == read(TABLE + row("IP", "G"))


@pytest.mark.parametrize("quote", ["", "'"])
def test_checkpoints(quote: str) -> None:
    """Keys in a table of resources and checkpoints are read; that there are no more is not."""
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


def test_owners() -> None:
    """The one column below /listowners can host a resource, or are preferred by a group."""
    table = "\nPossible Owner Nodes\n--------------------\nN1\nN2\n\n"
    facts = read(
        f'C:\\>cluster res "A B" /listowners\n{table}C:\\>cluster group G /listowners\n{table}'
    )

    assert facts.resources == (
        ResourceFacts("A B", possible_owners=("N1", "N2"), owners_known=False),
    )
    assert facts.groups == (GroupFacts("G", preferred_owners=("N1", "N2")),)
