"""The warnings and findings of a review about keys that YAML may have split or joined."""

from collections.abc import Iterable, Mapping, Sequence

from clusckpt.design.advice.definitions import Place
from clusckpt.design.advice.mistakes import DOUBTFUL_KEY
from clusckpt.design.collisions import Conflict
from clusckpt.design.collisions.corrections import PossibleCollision
from clusckpt.design.collisions.overlaps import comparison_key
from clusckpt.files.keys.doubtful_keys import SourceDoubt
from clusckpt_model.names import fold
from clusckpt_spec.formats.cluster import Cluster


def with_source_doubts(
    places: Mapping[str, Sequence[Place]], cluster: Cluster, doubts: Iterable[SourceDoubt]
) -> Mapping[str, Sequence[Place]]:
    r"""Add each likely doubt to the places of the warning about doubtful keys.

    A split key is reported at its last fragment, such as `Inc.\Core`. That usually has a place
    already, so only the text changes, and the fingerprint stays.
    """
    details = {
        (fold(doubt.resource), fold(doubt.written[-1])): doubt.description
        for doubt in doubts
        if doubt.is_likely
    }
    if not details:
        return places
    found = {(place.resource.name, place.entry): place for place in places.get(DOUBTFUL_KEY.id, ())}
    for resource in cluster.resources:
        for entry in (*resource.registry_checkpoints, *resource.required_keys):
            if detail := details.get((fold(resource.name), fold(entry.key))):
                root = comparison_key(entry, cluster.platform)
                found[resource.name, entry] = Place(resource, entry, root, detail)
    return {**places, DOUBTFUL_KEY.id: tuple(found.values())}


def reasons_not_to_repair(
    conflicts: Iterable[Conflict], doubts: Iterable[PossibleCollision]
) -> list[str]:
    """Return the advice for each colliding key that probably nobody wrote."""
    misread = [doubt for doubt in doubts if doubt.collides_as_written]
    if not misread:
        return []
    entries = (entry for pair in conflicts for entry in (pair.first, pair.second))
    colliding = {(entry.resource, fold(entry.given)) for entry in entries}
    return [
        f"YAML has probably split or joined a key of {name}: {doubt.advice}"
        for doubt in misread
        for name in doubt.resources
        if (name, fold(doubt.key)) in colliding
    ]
