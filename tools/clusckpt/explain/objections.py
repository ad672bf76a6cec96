"""Check the checkpoints that a repair adds or removes against the advice of `review`."""

from collections.abc import Iterator, Sequence
from typing import Final

from msgspec.structs import replace

from clusckpt.design.advice import ALL_ADVICE, Advice, Place, catalog, places_of_advice
from clusckpt.design.advice.definitions import example_design
from clusckpt.design.collisions.overlaps import comparison_key
from clusckpt.design.plans import key_path, physical_key
from clusckpt.design.plans.required import required_by
from clusckpt.explain.topology import Holder, Topology
from clusckpt_model.names import fold, overlap
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource

NEVER_CHECKPOINTED: Final = (
    catalog.INSTALLED_PROGRAMS,
    catalog.NODE_IDENTITY_KEY,
    catalog.NODE_SPECIFIC_KEY,
    catalog.SHARED_BRANCH,
)
"""The warnings whose remedy is to do without the checkpoint."""

OWN_KEYS: Final = (
    "a vendor's key under SOFTWARE (outside Microsoft, Policies, Classes, Clients, ODBC and "
    "RegisteredApplications), a subkey of Services\\NAME if the service's cluster resource has "
    "that same name, or a key that the product requires on the checkpoint list"
)
"""What `is_own_key` accepts, for the report."""

_SHARED_BRANCHES: Final = frozenset(
    {"MICROSOFT", "POLICIES", "CLASSES", "CLIENTS", "ODBC", "REGISTEREDAPPLICATIONS"}
)
_WARNINGS: Final = {advice.id: advice for advice in ALL_ADVICE if advice.level == "warning"}


def is_in_cluster_database(key: str) -> bool:
    """Return whether a key is in the cluster database, or in its copy on the witness disk."""
    design = example_design(key.removeprefix("0."))
    return bool(places_of_advice(design, [catalog.CLUSTER_DATABASE_KEY]))


def is_own_key(key: str, service: str) -> bool:
    """Return whether a key is known to belong to the application, and not to the node."""
    path = key_path(key)
    if required_by(path):
        return True
    match [part for part in path if part != "WOW6432NODE"]:
        case ["SOFTWARE", vendor, *_]:
            return vendor not in _SHARED_BRANCHES
        case ["SYSTEM", "CURRENTCONTROLSET", "SERVICES", name, _, *_]:
            return name == fold(service)
    return False


def describe(advice: Advice) -> str:
    """Return a warning in the words of `review`."""
    return f"{advice.title} ({advice.id}). {advice.reason} {advice.advice}"


def warning_against(
    topology: Topology, *, add: Sequence[Holder] = (), remove: Sequence[Holder] = ()
) -> Advice | None:
    """Return a warning about an added checkpoint, or one that only the changed design has."""
    empty = Cluster(CLUSTER_FORMAT, (), (), (), platform=topology.platform)
    design = topology.design or replace(empty, not_known=("nodes", "resources"))
    design = _changed(design, topology.group, add=remove)
    before = {(name, place.resource.name, place.root) for name, place in _warnings(design)}
    added = {(name, comparison_key(entry, topology.platform)) for name, entry in add}
    for name, place in _warnings(_changed(design, topology.group, add, remove)):
        where = place.resource.name, place.root
        if where in added or (name, *where) not in before:
            return _WARNINGS[name]
    return None


def colliding_resource(topology: Topology) -> str:
    """Return a resource of another group whose checkpoint overlaps the key, if there is one."""
    path = key_path(topology.key)
    if topology.design:
        for resource in topology.design.resources:
            for entry in resource.registry_checkpoints:
                root = key_path(physical_key(entry.key, entry.view, topology.platform))
                if fold(resource.group) != fold(topology.group) and overlap(root, path):
                    return resource.name
    return ""


def _warnings(design: Cluster) -> Iterator[tuple[str, Place]]:
    whole = "resources" not in design.not_known
    for name, places in places_of_advice(design, _WARNINGS.values(), whole=whole).items():
        yield from ((name, place) for place in places)


def _changed(
    design: Cluster, group: str, add: Sequence[Holder], remove: Sequence[Holder] = ()
) -> Cluster:
    """Return the design after the changes. A resource that it lacks is added to `group`."""
    resources = {resource.name: resource for resource in design.resources}
    for name, _ in (*remove, *add):
        resource = resources.get(name) or Resource(name, group, not_known=("registry_checkpoints",))
        entries = [entry for entry in resource.registry_checkpoints if (name, entry) not in remove]
        entries += (entry for holder, entry in add if holder == name and entry not in entries)
        resources[name] = replace(resource, registry_checkpoints=tuple(entries))
    is_known = any(fold(known.name) == fold(group) for known in design.groups)
    groups = design.groups if is_known else (*design.groups, Group(group))
    return replace(design, groups=groups, resources=tuple(resources.values()))
