"""Find where each piece of advice applies, in one pass over the checkpoints of a design."""

import re
from collections.abc import Iterable, Mapping

from clusckpt.design.advice.catalog import ALL_ADVICE, NODE_IDENTITY_KEY, UNCOVERED_KEY
from clusckpt.design.advice.definitions import Advice, Place
from clusckpt.design.collisions.overlaps import comparison_key
from clusckpt.design.collisions.roots import entries_of
from clusckpt.design.coverage.gaps import coverage_gaps
from clusckpt_model.names import fold, join_path
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint
from clusckpt_spec.readings import MSCS, Product


def places_of_advice(
    cluster: Cluster,
    every: Iterable[Advice] = ALL_ADVICE,
    *,
    whole: bool = True,
    product: Product = MSCS,
) -> Mapping[str, tuple[Place, ...]]:
    r"""Map the ID of each applicable piece of advice to the places where it applies.

    Args:
        cluster: the design.
        every: the advice to look for.
        whole: whether the design lists every checkpoint of the cluster. The coverage check uses
            `not_known` instead, which gives this per group.
        product: the product's settings, which may leave a required key out of a checkpoint.

    >>> from clusckpt.design.advice.definitions import example_design
    >>> service = r"System\CurrentControlSet\Services\Acme"
    >>> [str(place) for place in places_of_advice(example_design(service))["service-root-key"]]
    ['Service: System\\CurrentControlSet\\Services\\Acme']
    """
    applicable = [advice for advice in every if whole or not advice.on_absence]
    combined = re.compile("|".join(f"(?:{advice.roots})" for advice in applicable) or "(?!)")
    candidates = [
        Place(resource, entry, root)
        for resource in cluster.resources
        for entry in entries_of(resource)
        if combined.fullmatch(root := comparison_key(entry, cluster.platform))
    ]
    places = {advice.id: tuple(_matches(advice, cluster, candidates)) for advice in applicable}
    if identities := places.get(NODE_IDENTITY_KEY.id):
        # One warning for a checkpoint is enough, and a baseline may have accepted the other.
        warned = {
            (place.resource.name, place.root)
            for advice in applicable
            if advice.level == "warning" and advice is not NODE_IDENTITY_KEY
            for place in places[advice.id]
        }
        places[NODE_IDENTITY_KEY.id] = tuple(
            place for place in identities if (place.resource.name, place.root) not in warned
        )
    reported = {place.root for place in places.get(UNCOVERED_KEY.id, ())}
    gaps: dict[str, dict[tuple[str, str], Place]] = {}
    for gap, key in coverage_gaps(cluster, product):
        path = join_path(key.path)
        if gap in places and fold(path) not in reported:
            place = Place(key.resource, RegistryCheckpoint(path), fold(path))
            gaps.setdefault(gap, {}).setdefault((key.resource.name, place.root), place)
    places |= {name: tuple(matches.values()) for name, matches in gaps.items()}
    return {name: matches for name, matches in places.items() if matches}


def _matches(advice: Advice, cluster: Cluster, candidates: Iterable[Place]) -> Iterable[Place]:
    if advice.find is not None:
        return advice.find(cluster)
    roots = re.compile(advice.roots)
    matches = [place for place in candidates if roots.fullmatch(place.root)]
    return advice.among(cluster, matches) if matches else ()
