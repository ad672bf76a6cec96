"""Decide whether a resource type that could not be read may hide a loss or a warning."""

from collections.abc import Iterable, Mapping

from msgspec.structs import replace

from clusckpt.design.advice import places_of_advice
from clusckpt.design.review.inputs.merging import Unreadable
from clusckpt.importers.facts import Unread
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster

_GENERIC_SERVICE = "Generic Service"


def hiding_a_type(cluster: Cluster, parts: Mapping[str, Iterable[Unread]]) -> list[Unreadable]:
    """Return those of each file's unreadable parts whose type can change the warnings."""
    typed = {fold(resource.name) for resource in cluster.resources if resource.type}
    candidates = [
        (path, part)
        for path, unread in parts.items()
        for part in unread
        if part.type_start is not None and fold(part.resource) not in typed
    ]
    # An instance gets a warning if it lacks checkpoints, and a service only for certain keys.
    types = ["SQL Server"]
    if candidates and _matters_for_services(cluster):
        types.append(_GENERIC_SERVICE)
    return [
        Unreadable(path, part.line, part.text, part.reason)
        for path, part in candidates
        if any(fold(name).startswith(fold(part.type_start or "")) for name in types)
    ]


def _matters_for_services(cluster: Cluster) -> bool:
    services = (replace(r, type=r.type or _GENERIC_SERVICE) for r in cluster.resources)
    if_services = places_of_advice(replace(cluster, resources=tuple(services)))
    now = places_of_advice(cluster)
    return any(len(places) > len(now.get(name, ())) for name, places in if_services.items())
