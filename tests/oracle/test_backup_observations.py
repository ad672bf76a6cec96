"""Backup files are compared by name, whatever characters a resource name contains."""

import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import BackupClusterDatabase
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine

KEY = "Software\\Acme"
FIXED = ("Clusbackup.dat", "chk0001.tmp", "quolog.log")


GUID = "3f0d9f0e-6b0e-4f0e-9b3c-0a6a3f1d2c11"


@pytest.mark.parametrize(
    ("known", "folder", "expected"),
    [
        (GUID, GUID, VerdictKind.CONFORMS),
        (GUID, "R", VerdictKind.VIOLATES),
        ("SQL [1]", "SQL 1", VerdictKind.VIOLATES),
        ("SQL *", "SQL 1", VerdictKind.VIOLATES),
        ("", "R", VerdictKind.CONFORMS),
        ("", GUID, VerdictKind.CONFORMS),
    ],
)
def test_backup_folder_must_match_the_resource_guid(
    known: str, folder: str, expected: VerdictKind
) -> None:
    """The folder is named after the resource's GUID; without a GUID, it may have any name."""
    roots = (RegistryCheckpoint(KEY),)
    resource = Resource("R", group="G", id=known, registry_checkpoints=roots)
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (resource,))
    header = Header(TRACE_FORMAT, cluster, registry={"N1": {KEY: {}}})
    seen = Observation(backup_files={"D:/B": (*FIXED, f"{folder}\\00000001.CPT")})
    line = TraceLine(2, BackupClusterDatabase("D:/B"), 0, seen)

    assert replay(header, [line], MSCS_PAGE_RULES).kind is expected


def test_backup_of_resources_with_and_without_a_guid_conforms() -> None:
    """A resource without a GUID does not claim the files of another resource."""
    roots = (RegistryCheckpoint(KEY),)
    known = Resource("SQL", group="G", id=GUID, registry_checkpoints=roots)
    unknown = Resource("Web", group="G", registry_checkpoints=roots)
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (known, unknown))
    header = Header(TRACE_FORMAT, cluster, registry={"N1": {KEY: {}}})
    files = (f"{GUID}\\00000001.CPT", "Web\\00000001.CPT")
    seen = Observation(backup_files={"D:/B": (*FIXED, *files)})
    line = TraceLine(2, BackupClusterDatabase("D:/B"), 0, seen)

    assert replay(header, [line], MSCS_PAGE_RULES).kind is VerdictKind.CONFORMS
