"""Generate the registry files for the cluster in incident RC17 from its design.

Two SQL Server instances share one machine-wide key. The files are the cluster database, as a hive
and as a `.reg` file; instance B's stored copy of the key; and instance A's live key on N1. When B
fails over to N1, its copy overwrites A's data. The values in the key are invented.
"""

from collections.abc import Mapping
from importlib import resources

from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.importers.hives.reg_writer import format_reg_file
from clusckpt_model.names import join_path, parse_path
from clusckpt_model.registry import RegistryKey, put_key
from clusckpt_model.registry.serialization import key_from_written
from clusckpt_spec.formats.cluster import Resource
from tests.support.hives.cluster_database import cluster_database, identifier
from tests.support.hives.hive_writer import hive_file
from tests.support.samples import TEST_DATA

FOLDER = TEST_DATA / "cluster-output/exports/sql-key-management"
SHARED_KEY = parse_path(r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider")
MACHINE = "HKEY_LOCAL_MACHINE"


def key_management_files() -> Mapping[str, bytes]:
    """Return the contents of each file by its path in `FOLDER`."""
    path = resources.files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml")
    design = load_cluster(str(path))
    database = cluster_database(design)
    instance = next(one for one in design.resources if one.name == "SQL Server (B)")
    return {
        "CLUSDB": hive_file(database, name="Cluster"),
        "cluster.reg": format_reg_file(database, (MACHINE, "Cluster")),
        _saved_at(instance): hive_file(_provider("B"), name=SHARED_KEY[-1]),
        "N1.reg": format_reg_file(_provider("A"), (MACHINE, *SHARED_KEY)),
    }


def _saved_at(resource: Resource) -> str:
    """Return the path of the shared key's stored copy in a backup."""
    keys = [checkpoint.key for checkpoint in resource.registry_checkpoints]
    return f"{identifier(resource)}/{keys.index(join_path(SHARED_KEY)) + 1:08d}.CPT"


def _provider(instance: str) -> RegistryKey:
    """Return an instance's data in the shared key."""
    vault = f"https://vault-{instance.lower()}.example/"
    provider = key_from_written({"Vault": vault, "Version": 1})
    master = key_from_written({"Credential": f"Key of {instance}"})
    return put_key(provider, ("Keys", f"Master{instance}"), master)
