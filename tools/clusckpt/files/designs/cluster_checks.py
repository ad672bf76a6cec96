"""Validate a cluster design: names are unique, references exist and keys are well formed.

Each check yields its faults in document order, and the reader reports the first.
"""

from collections.abc import Iterator
from graphlib import CycleError, TopologicalSorter

from clusckpt.files.keys.key_checks import (
    VALID_KEY,
    KnownNames,
    crypto_fault,
    duplicate_faults,
    invalid_name_faults,
    key_fault,
)
from clusckpt.files.syntax.locations import Fault, LocatedFault, Location
from clusckpt.messages.text import listed, quoted
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster, Resource


def checkpoint_faults(resource: Resource, parent: Location) -> Iterator[LocatedFault]:
    """Yield the faults in a resource's checkpoints.

    Args:
        resource: The resource.
        parent: The location of the resource in the document.
    """
    yield from _registry_faults(resource, parent)
    yield from _crypto_faults(resource, parent)


def _registry_faults(resource: Resource, parent: Location) -> Iterator[LocatedFault]:
    if _are_valid_and_unique([entry.key for entry in resource.registry_checkpoints]):
        return
    named: list[tuple[Location, str]] = [
        ((*parent, "registry_checkpoints", index, "key"), checkpoint.key)
        for index, checkpoint in enumerate(resource.registry_checkpoints)
    ]
    for location, key in named:
        if fault := key_fault(key):
            yield location, fault
    for location, fault in duplicate_faults("key", named):
        allowed = (
            "each key at most once per resource, ignoring case and registry view "
            "(CKPT-ADD-REGISTRY: ERROR_ALREADY_EXISTS 183; A10)"
        )
        yield location, fault._replace(allowed=allowed, advice="remove one of the two checkpoints")


def _are_valid_and_unique(keys: list[str]) -> bool:
    """Return whether all keys are valid and distinct. This is the fast path for the usual case."""
    return all(map(VALID_KEY.fullmatch, keys)) and len(set(map(fold, keys))) == len(keys)


def _crypto_faults(resource: Resource, parent: Location) -> Iterator[LocatedFault]:
    seen: set[str] = set()
    for index, checkpoint in enumerate(resource.crypto_checkpoints):
        location: Location = (*parent, "crypto_checkpoints", index)
        if fault := crypto_fault(checkpoint):
            yield location, fault
        if checkpoint in seen:
            problem = f"duplicate crypto checkpoint {quoted(checkpoint)}"
            allowed = "each crypto checkpoint at most once per resource"
            yield location, Fault(problem, allowed, "remove one of the two checkpoints")
        seen.add(checkpoint)


LocatedNames = list[tuple[Location, str]]


def cluster_faults(cluster: Cluster) -> Iterator[LocatedFault]:
    """Yield every fault of a cluster that matches the schema."""
    yield from _name_faults(cluster)
    yield from _group_faults(cluster)
    owners = {fold(resource.name): fold(resource.group) for resource in cluster.resources}
    nodes = KnownNames("node", cluster.nodes)
    groups = KnownNames("group", (group.name for group in cluster.groups))
    resources = KnownNames("resource", (resource.name for resource in cluster.resources))
    for index, resource in enumerate(cluster.resources):
        parent: Location = ("resources", index)
        yield from groups.unknown([((*parent, "group"), resource.group)])
        yield from _possible_owner_faults(resource, parent, nodes)
        yield from _dependency_faults(resource, parent, resources, owners)
        yield from checkpoint_faults(resource, parent)
        for key_index, required in enumerate(resource.required_keys):
            if fault := key_fault(required.key):
                yield (*parent, "required_keys", key_index, "key"), fault
    yield from _cycle_faults(cluster)


def _name_faults(cluster: Cluster) -> Iterator[LocatedFault]:
    kinds: dict[str, LocatedNames] = {
        "node": [(("nodes", index), name) for index, name in enumerate(cluster.nodes)],
        "group": [
            (("groups", index, "name"), group.name) for index, group in enumerate(cluster.groups)
        ],
        "resource": [
            (("resources", index, "name"), resource.name)
            for index, resource in enumerate(cluster.resources)
        ],
    }
    if not cluster.nodes and "nodes" not in cluster.not_known:
        advice = "list the nodes; collisions cannot be analyzed without them"
        yield ("nodes",), Fault("a cluster without nodes", "at least one node", advice)
    for kind, named in kinds.items():
        yield from invalid_name_faults(kind, named)
        yield from duplicate_faults(kind, named)
    identified = [
        (("resources", index, "id"), resource.id)
        for index, resource in enumerate(cluster.resources)
        if resource.id
    ]
    yield from duplicate_faults("resource id", identified)


def _group_faults(cluster: Cluster) -> Iterator[LocatedFault]:
    nodes = KnownNames("node", cluster.nodes)
    for index, group in enumerate(cluster.groups):
        if group.owner is not None:
            yield from nodes.unknown([(("groups", index, "owner"), group.owner)])
        preferred: LocatedNames = [
            (("groups", index, "preferred_owners", position), name)
            for position, name in enumerate(group.preferred_owners)
        ]
        yield from nodes.unknown(preferred)
        yield from duplicate_faults("preferred owner", preferred)


def _possible_owner_faults(
    resource: Resource, parent: Location, nodes: KnownNames
) -> Iterator[LocatedFault]:
    if resource.possible_owners is None:
        return
    if not resource.possible_owners:
        yield (
            (*parent, "possible_owners"),
            Fault(
                f"no possible owners for the resource {quoted(resource.name)}",
                "at least one node, or no such field if the possible owners are unknown",
                "list the nodes that can host the resource, or remove the field",
            ),
        )
    named: LocatedNames = [
        ((*parent, "possible_owners", index), name)
        for index, name in enumerate(resource.possible_owners)
    ]
    yield from nodes.unknown(named)
    yield from duplicate_faults("possible owner", named)


def _dependency_faults(
    resource: Resource, parent: Location, resources: KnownNames, groups: dict[Folded, Folded]
) -> Iterator[LocatedFault]:
    # The sets come first, because `dependencies` has their names even if the file does not.
    for position, names in enumerate(resource.dependency_sets or ()):
        location = (*parent, "dependency_sets", position)
        if not names:
            yield location, Fault("an empty dependency set", "at least one name", "remove the set")
        yield from _provider_faults(resource, names, location, resources, groups)
    flat = (*parent, "dependencies")
    yield from _provider_faults(resource, resource.dependencies, flat, resources, groups)


def _provider_faults(
    resource: Resource,
    names: tuple[str, ...],
    parent: Location,
    resources: KnownNames,
    groups: dict[Folded, Folded],
) -> Iterator[LocatedFault]:
    named: LocatedNames = [((*parent, index), name) for index, name in enumerate(names)]
    yield from resources.unknown(named)
    yield from duplicate_faults("dependency", named)
    for location, name in named:
        if groups.get(fold(name)) not in {None, fold(resource.group)}:
            yield (
                location,
                Fault(
                    f"dependency {quoted(name)} in another group",
                    f"dependencies within the group {quoted(resource.group)}",
                    "remove the dependency, or put both resources in the same group",
                ),
            )


def _cycle_faults(cluster: Cluster) -> Iterator[LocatedFault]:
    """Yield a fault for a dependency cycle, whose resources could never come online."""
    places = {fold(resource.name): index for index, resource in enumerate(cluster.resources)}
    sorter = TopologicalSorter(
        {
            fold(resource.name): [fold(name) for name in resource.dependencies]
            for resource in cluster.resources
        }
    )
    try:
        sorter.prepare()
    except CycleError as error:
        cycle: list[Folded] = error.args[1]
        names = [cluster.resources[places[name]].name for name in cycle]
        yield (
            ("resources", places[cycle[0]], "dependencies"),
            Fault(
                f"dependency cycle: {listed(names)}",
                "no cycles, because a resource comes online after all its dependencies "
                "(MsCS/resource-dependencies)",
                "remove one of these dependencies",
            ),
        )
