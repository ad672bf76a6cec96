"""The Windows adapter, and the mock cluster that its tests start from."""

from importlib.resources import files

from msgspec.structs import replace

from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.powershell.harness import Registry

ADAPTER = files("clusckpt").joinpath("data", "adapters", "windows", "ClusterAdapter.ps1")
KEY, SUB, FOREIGN = r"Software\Acme", r"Software\Acme\Sub", r"Software\Else"
HERE = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("Cluster Group", "N1"),),
    (Resource("Name", "Cluster Group", registry_checkpoints=(RegistryCheckpoint(FOREIGN),)),),
)
"""The cluster before the adapter starts."""

REGISTRY: Registry = {node: {FOREIGN: {"Kept": "yes"}} for node in HERE.nodes}
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G [1]", "N2"),),
        (Resource("R [1]", "G [1]", registry_checkpoints=(RegistryCheckpoint(KEY),)),),
    ),
    registry={"N2": {KEY: {"": "default", "Mode": "old", "Number": 7}}},
)


SCRIPT = ADAPTER.read_text(encoding="utf-8")
SERVICE = r"System\CurrentControlSet\Services\ClusSvc"
CLUSTER = replace(HERE, groups=(Group("Cluster Group", "N2"),))
