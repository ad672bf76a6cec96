r"""The files that the people of the cluster in incident RC17 would have, made from its design.

Two instances of SQL Server have one machine-wide key in common. Beside the cluster database, as a
hive and as a `.reg` file, there is the saved checkpoint of that key of instance B, and what
instance A has there on N1: when B fails over to N1, it replaces the one with the other. The values
in the key are made up.
"""

from collections.abc import Mapping
from importlib import resources
from pathlib import Path

from clusckpt.core.names import join_path, parse_path
from clusckpt.core.registry import RegistryKey, put_key
from clusckpt.core.registry.serialization import key_from_written
from clusckpt.files.cluster_file import load_cluster
from clusckpt.importers.hives.reg_writer import reg_file
from clusckpt_spec.formats.cluster import Resource
from tests.hives.cluster_database import cluster_database, identifier
from tests.hives.hive_writer import hive_file

FOLDER = Path(__file__).parents[1] / "data" / "exports" / "sql-key-management"
SHARED_KEY = parse_path(r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider")
MACHINE = "HKEY_LOCAL_MACHINE"


def key_management_files() -> Mapping[str, bytes]:
    """Every file by its path in `FOLDER`."""
    path = resources.files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml")
    design = load_cluster(str(path))
    database = cluster_database(design)
    instance = next(one for one in design.resources if one.name == "SQL Server (B)")
    return {
        "CLUSDB": hive_file(database, name="Cluster"),
        "cluster.reg": reg_file(database, (MACHINE, "Cluster")),
        _saved_at(instance): hive_file(_provider("B"), name=SHARED_KEY[-1]),
        "N1.reg": reg_file(_provider("A"), (MACHINE, *SHARED_KEY)),
    }


def _saved_at(resource: Resource) -> str:
    """Where the checkpoint of the shared key lies in a backup."""
    keys = [checkpoint.key for checkpoint in resource.registry_checkpoints]
    return f"{identifier(resource)}/{keys.index(join_path(SHARED_KEY)) + 1:08d}.CPT"


def _provider(instance: str) -> RegistryKey:
    """What an instance keeps in the shared key."""
    vault = f"https://vault-{instance.lower()}.example/"
    provider = key_from_written({"Vault": vault, "Version": 1})
    master = key_from_written({"Credential": f"Key of {instance}"})
    return put_key(provider, ("Keys", f"Master{instance}"), master)
