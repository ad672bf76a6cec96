"""The export script."""

from importlib.resources import files

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

SCRIPT = files("clusckpt").joinpath("data", "powershell", "Export-ClusterDesign.ps1")


KEY = r"Software\Acme"
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("SQL [1]", "N2", ("N2",)), Group("Empty")),
    (
        Resource("Disk", "SQL [1]"),
        Resource(
            "SQL* Server",
            "SQL [1]",
            possible_owners=("N2",),
            dependencies=("Disk",),
            registry_checkpoints=(RegistryCheckpoint(KEY),),
            crypto_checkpoints=(r"1\Provider\Box",),
        ),
    ),
)
