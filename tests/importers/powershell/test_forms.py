"""Test that every export format of the same cluster gives the same facts."""

from collections.abc import Iterator
from dataclasses import fields
from pathlib import Path

import pytest

from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts, GroupFacts, ResourceFacts
from clusckpt.importers.powershell import READERS
from clusckpt.importers.reader import FileContents
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from tests.support.samples import TEST_DATA, matching

EXPORTS = TEST_DATA / "cluster-output/exports/powershell"
FORMS = {
    "tables": "PowerShell output formatted as tables or lists",
    "lists": "PowerShell output formatted as tables or lists",
    "json-5.1": "ConvertTo-Json output",
    "json-7": "ConvertTo-Json output",
    "csv": "Export-Csv output",
    "clixml": "Export-Clixml output",
    "script": "ConvertTo-Json output",
}
"""The folders of the same cluster, and the reader that takes the files in each."""

BOTH = ("SQL01", "SQL02")
SHARED = RegistryCheckpoint(r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider")


def own_key(instance: str) -> RegistryCheckpoint:
    """The key that only one instance of SQL Server has."""
    return RegistryCheckpoint(
        rf"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.{instance}\MSSQLServer"
    )


GROUPS = {
    "Cluster Group": {"owner": "SQL01", "preferred_owners": BOTH},
    "SQL Server (A)": {"owner": "SQL01", "preferred_owners": ("SQL01",)},
    "SQL Server (B)": {"owner": "SQL02"},
}
RESOURCES = {
    "Cluster IP Address": {
        "type": "IP Address",
        "group": "Cluster Group",
        "possible_owners": BOTH,
    },
    "Cluster Name": {
        "type": "Network Name",
        "group": "Cluster Group",
        "possible_owners": BOTH,
        "dependencies": ("Cluster IP Address",),
        "dependency_sets": (("Cluster IP Address",),),
        "expression": "([Cluster IP Address])",
        "crypto_checkpoints": (
            (
                r"1\Microsoft Enhanced Cryptographic Provider v1.0"
                r"\b5a571f2-c28b-48fa-b82f-a8f5c9d1e2f3"
            ),
        ),
    },
    "SQL Server (A)": {
        "type": "SQL Server",
        "group": "SQL Server (A)",
        "possible_owners": BOTH,
        "registry_checkpoints": (own_key("A"), SHARED),
        "views_known": False,
    },
    "SQL Server (B)": {
        "type": "SQL Server",
        "group": "SQL Server (B)",
        "possible_owners": ("SQL02",),
        "registry_checkpoints": (own_key("B"), SHARED),
        "views_known": False,
    },
}
NOT_COMPARED = {"name", "id", "whole", "online", "shows_dependencies"}
"""Some exports have no row for a resource without dependencies."""


def read(path: Path) -> Facts:
    """Read a file with the one reader that takes it."""
    contents = FileContents(str(path), path.read_bytes())
    readers = [reader for reader in READERS if reader.recognises(contents)]

    assert [reader.name for reader in readers] == [FORMS[path.parent.name]]
    return readers[0].read(contents)


def facts_by_name(
    entries: Iterator[GroupFacts] | Iterator[ResourceFacts],
) -> dict[str, dict[str, object]]:
    """Return the facts for each name, without identifiers, states and empty values."""
    by_name: dict[str, dict[str, object]] = {}
    for entry in entries:
        known = by_name.setdefault(entry.name, {})
        for field in fields(entry):
            said = getattr(entry, field.name)
            if field.name not in NOT_COMPARED and said not in {field.default, ()}:
                assert known.setdefault(field.name, said) == said
    return by_name


@pytest.mark.parametrize("form", FORMS)
def test_every_export_format_gives_the_same_facts(form: str) -> None:
    every = [read(path) for path in matching(EXPORTS / form, "*")]
    resources = facts_by_name(one for facts in every for one in facts.resources)

    assert [facts.unread for facts in every] == [()] * len(every)
    assert [facts.owner_lists for facts in every] == [()] * len(every)
    assert {facts.nodes for facts in every} - {None} == {BOTH}
    assert any(facts.every_group for facts in every)
    assert any(facts.every_resource for facts in every)
    assert {facts.whole for facts in every} - {NO_KINDS} == {ALL_KINDS}
    assert facts_by_name(one for facts in every for one in facts.groups) == GROUPS
    assert resources == RESOURCES
