"""Designs and registry exports for the coverage tests."""

import json

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.commands import run
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "cluster-output/missing-checkpoints"
HEALTHY = DATA / "29-sql-default.json"
NO_CHECKPOINTS = DATA / "30-sql-no-checkpoints.json"
TWO_VERSIONS = DATA / "32-sql-old-and-new-version.json"
OTHER_GROUP = DATA / "34-sql-key-in-other-group.json"
DRIFT = DATA / "33-drift-NODE1.reg", DATA / "33-drift-NODE2.reg"
SQL = r"SOFTWARE\Microsoft\Microsoft SQL Server"
SETTINGS_OF_B = rf"{SQL}\MSSQL15.B\MSSQLServer"


def resource(name, group, *keys, needs=(), **fields):
    """Return a resource with checkpoints and required keys."""
    return Resource(
        name,
        group,
        registry_checkpoints=tuple(map(RegistryCheckpoint, keys)),
        required_keys=tuple(map(RegistryCheckpoint, needs)),
        **fields,
    )


def cluster(*resources, nodes=("N1", "N2"), owners=None, **fields):
    """Return a cluster whose groups are on the first node, unless `owners` names another."""
    names = dict.fromkeys(each.group for each in resources)
    groups = tuple(Group(name, (owners or {}).get(name, nodes[0])) for name in names)
    return Cluster(CLUSTER_FORMAT, nodes, groups, resources, **fields)


def reg_file(path, keys, encoding="utf-16"):
    """Write string values as regedit exports them."""
    lines = ["Windows Registry Editor Version 5.00"]
    for key, values in keys.items():
        lines += ["", rf"[HKEY_LOCAL_MACHINE\{key}]", *(f'"{n}"="{v}"' for n, v in values.items())]
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes("\r\n".join([*lines, ""]).encode(encoding))
    return path


def review_json(*arguments):
    """Run the review and return its JSON document."""
    done = run("review", *arguments, "--format", "json")
    assert done.stdout, done.stderr
    return json.loads(done.stdout)


def advice_ids(document):
    """Return the IDs of the advice in a JSON review."""
    return [advice["id"] for advice in document.get("advice", ())]
