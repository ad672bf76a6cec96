"""Advice about input that is valid but probably wrong: doubtful keys and impossible owners."""

from collections.abc import Iterator

from msgspec.structs import replace

from clusckpt.design.advice.definitions import Advice, Place, example_design
from clusckpt.design.collisions.corrections import doubtful_containers, doubtful_entries
from clusckpt.design.collisions.hosts import stranded_resources
from clusckpt.design.collisions.overlaps import comparison_key
from clusckpt.design.collisions.roots import Entry
from clusckpt.files.doubtful_keys import Doubt
from clusckpt.files.messages import quoted
from clusckpt_spec.formats.cluster import Cluster


def _doubtful_keys(cluster: Cluster) -> Iterator[Place]:
    for resource in cluster.resources:
        entries = (*resource.registry_checkpoints, *resource.required_keys)
        doubts: dict[Entry, Doubt] = dict(doubtful_entries(entries))
        doubts.update(doubtful_containers(resource))
        for entry, doubt in doubts.items():
            yield Place(resource, entry, comparison_key(entry, cluster.platform), doubt.description)


DOUBTFUL_KEY = Advice(
    id="doubtful-key",
    title="The key is valid, but probably not the key that was meant",
    reason=(
        "The review compares keys as they are written, and only a backslash separates their "
        "components. A misspelt key is a different key, which can hide a collision."
    ),
    advice=(
        "Write the key as the registry editor shows it below HKEY_LOCAL_MACHINE, without "
        "wildcards or variables. Write a key container as Type\\Provider\\Name, with single "
        "backslashes."
    ),
    source='win32 SysInfo/structure-of-the-registry; MsCS "Checkpointing"',
    example=example_design("Software/Acme"),
    find=_doubtful_keys,
)


def _impossible_owners(cluster: Cluster) -> Iterator[Place]:
    for resource, owner in stranded_resources(cluster):
        detail = f"owns its group {quoted(resource.group)} but is not one of its possible owners"
        yield Place(resource, owner, "", detail)


_ON_N1 = example_design()

OWNER_NOT_POSSIBLE = Advice(
    id="owner-not-possible",
    title="A group is on a node that one of its resources cannot run on",
    reason=(
        "The resource cannot come online where its group is, so it is offline or the input is out "
        "of date. If the list of possible owners is wrong, a collision on that node is hidden."
    ),
    advice=(
        "Correct the owner of the group or the possible owners of the resource, or move the group "
        "to a node that can host it."
    ),
    source="MsCS/groups",
    example=replace(_ON_N1, resources=(replace(_ON_N1.resources[0], possible_owners=("N2",)),)),
    find=_impossible_owners,
)
