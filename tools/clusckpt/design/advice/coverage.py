"""Advice about missing checkpoints. `clusckpt.design.coverage.gaps` finds the places."""

from typing import Final

from msgspec.structs import replace

from clusckpt.design.advice.definitions import Advice, example_design
from clusckpt.design.coverage.gaps import Gap
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint

_SQL: Final = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL"


def _instances(**keys: tuple[str, ...]) -> Cluster:
    """Return a design with one SQL Server instance per argument."""
    cluster = example_design(
        type="SQL Server", instances=tuple(f"SQL Server ({name})" for name in keys)
    )
    resources = tuple(
        replace(resource, registry_checkpoints=tuple(RegistryCheckpoint(_SQL + k) for k in own))
        for resource, own in zip(cluster.resources, keys.values(), strict=True)
    )
    return replace(cluster, resources=resources)


MISSING_CHECKPOINT = Advice(
    id=Gap.MISSING.value,
    title="No checkpoint in the group covers a key that the resource needs",
    reason=(
        "A change to this key stays on the node where it was made. After a failover the "
        "application runs with the other node's settings, such as an old login mode."
    ),
    advice=(
        "Export the key on every node and compare the files. Add the checkpoint only while the "
        "group is on the node with the correct settings, because its copy replaces the others."
    ),
    source="KB912397; KB958734; field report, CSS SQL Server engineers",
    example=_instances(A=()),
)

CHECKPOINT_IN_OTHER_GROUP = Advice(
    id=Gap.OTHER_GROUP.value,
    title="This checkpoint covers a key that a resource in another group needs",
    reason=(
        "The key follows the group that checkpoints it, not the application that needs it. When "
        "that group moves to the application's node, an old copy replaces the live settings."
    ),
    advice=(
        "Export the key on the application's node before any group moves. The checkpoint belongs "
        "on a resource in the application's own group."
    ),
    source='MsCS "Checkpointing"; KB958734',
    example=_instances(A=(r"15.A\MSSQLServer", r"15.B\MSSQLServer"), B=()),
)

SIBLING_KEY_MISSING = Advice(
    id=Gap.SIBLING.value,
    title="Another SQL Server instance checkpoints this key, but this one does not",
    reason=(
        "The checkpoint may have been removed for maintenance and never added again. A missing "
        "Replication key has stopped an instance from starting after a failover."
    ),
    advice=(
        "Compare the lists with Get-ClusterCheckpoint. If the difference is not intended, export "
        "the key on every node and find the correct copy before you add the checkpoint."
    ),
    source="mssqltips 3440 (a missing Replication key, from which the comparison is inferred)",
    example=_instances(A=(r"15.A\MSSQLServer", r"15.A\Replication"), B=(r"15.B\MSSQLServer",)),
)

MIXED_VERSIONS = Advice(
    id=Gap.VERSIONS.value,
    title="Keys of two SQL Server versions are checkpointed for one instance",
    reason=(
        "An instance reads the keys of one version. The other checkpoints are probably left from "
        "an upgrade, and they restore their keys each time the resource comes online."
    ),
    advice=(
        "Check which version runs, and that its keys are all checkpointed. Export the other "
        "version's keys before you remove their checkpoints."
    ),
    source='MsCS "Checkpointing" (inferred from its rules, without a published case)',
    example=_instances(A=(r"11.A\MSSQLServer", r"15.A\MSSQLServer")),
)
