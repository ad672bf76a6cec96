"""Keys that a resource needs and that no checkpoint of its group covers."""

from collections.abc import Iterator
from enum import StrEnum

from clusckpt.design.coverage.checkpoints import Checkpoints, ResourceKey
from clusckpt.design.coverage.sql_server import SETTINGS, Instance, SqlServer, may_be_instance
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.readings import MSCS, Product


class Gap(StrEnum):
    """The kinds of gap. Each value is the ID of the advice that reports it."""

    MISSING = "missing-checkpoint"
    OTHER_GROUP = "checkpoint-in-other-group"
    SIBLING = "sibling-key-missing"
    VERSIONS = "mixed-versions"


def coverage_gaps(cluster: Cluster, product: Product = MSCS) -> Iterator[tuple[Gap, ResourceKey]]:
    """Yield each gap where the checkpoint lists are known to be complete.

    For `OTHER_GROUP` the result is the misplaced checkpoint, otherwise the key and who needs it.
    """
    if not any(r.required_keys or may_be_instance(r) for r in cluster.resources):
        return
    checkpoints = Checkpoints(cluster, product)
    for resource in cluster.resources:
        for key in checkpoints.keys(resource, resource.required_keys):
            yield from _uncovered(checkpoints, key, Gap.MISSING)
    sql_server = SqlServer(checkpoints)
    for instance in sql_server.instances:
        yield from _instance_gaps(checkpoints, sql_server, instance)


def _instance_gaps(
    checkpoints: Checkpoints, sql_server: SqlServer, instance: Instance
) -> Iterator[tuple[Gap, ResourceKey]]:
    resource = instance.resource
    current = instance.key
    yield from _uncovered(
        checkpoints, ResourceKey(resource, (*current.path, SETTINGS)), Gap.MISSING
    )
    for _, root in instance.roots:
        if root.group != fold(resource.group):
            yield from _uncovered(checkpoints, ResourceKey(resource, root.path), Gap.OTHER_GROUP)
    if not instance.roots:
        return  # One warning is enough for an instance without any checkpoint.
    for subkey in sql_server.sibling_subkeys(instance, current.version):
        key = ResourceKey(resource, (*current.path, *subkey))
        yield from _uncovered(checkpoints, key, Gap.SIBLING)
    versions = {key.version: ResourceKey(resource, key.path) for key, _ in instance.roots}
    if len(versions) > 1 and all(map(checkpoints.is_complete, versions.values())):
        yield from ((Gap.VERSIONS, versions[version]) for version in sorted(versions))


def _uncovered(
    checkpoints: Checkpoints, key: ResourceKey, gap: Gap
) -> Iterator[tuple[Gap, ResourceKey]]:
    if checkpoints.is_covered(key) or not checkpoints.is_complete(key):
        return
    elsewhere = [root for root in checkpoints.index.covering(key.path) if root.group != key.group]
    yield from ((Gap.OTHER_GROUP, root) for root in elsewhere)
    if not elsewhere:
        yield gap, key
