"""Find where a design and the cluster's own output differ.

A design may be a proposal, or out of date, so a difference is not an error. One side lacks a
resource or a checkpoint only if one of its files claims to have the whole list.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import permutations
from typing import Final

from msgspec.structs import replace

from clusckpt.design.collisions.conflicts import has_complete_lists
from clusckpt.design.review.inputs.merging import DesignMerger
from clusckpt.design.review.inputs.partial_objects import PartialObject
from clusckpt.design.review.inputs.sources import is_listing, is_output, lists_every_resource
from clusckpt.importers.facts import Facts
from clusckpt_model.hosts import possible_owners
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Resource
from clusckpt_spec.formats.review import Difference, DifferenceKind

_KINDS: Final[dict[CheckpointKind, DifferenceKind]] = {
    CheckpointKind.REGISTRY: "registry checkpoint",
    CheckpointKind.CRYPTO: "crypto checkpoint",
}


@dataclass(frozen=True, slots=True)
class _Listed:
    """A checkpoint in a file. `is_32bit` is None if the file does not show the view (A12)."""

    path: str
    name: str
    is_32bit: bool | None = None


@dataclass(slots=True)
class _Side:
    """What all designs, or all outputs, list. The values that are strings are paths of files."""

    resources: dict[Folded, str] = field(default_factory=dict)
    checkpoints: dict[tuple[Folded, CheckpointKind, Folded], list[_Listed]] = field(
        default_factory=lambda: defaultdict(list)
    )
    has_every_resource: str = ""
    has_whole_list: dict[tuple[Folded | None, CheckpointKind], str] = field(default_factory=dict)
    """By resource and kind. None stands for any resource."""

    def add(self, path: str, facts: Facts, merger: DesignMerger) -> None:
        """Add the facts of one file."""
        if facts.every_resource:
            self.has_every_resource = self.has_every_resource or path
        if facts.is_unfiltered or facts.every_resource:
            for kind in facts.whole:
                self.has_whole_list.setdefault((None, kind), path)
        for resource in facts.resources:
            name = fold(merger.name_of(resource))
            self.resources.setdefault(name, path)
            for kind in resource.whole | facts.whole:
                self.has_whole_list.setdefault((name, kind), path)
            for entry in resource.registry_checkpoints:
                is_32bit = entry.view == "32" if resource.views_known else None
                listed = _Listed(path, entry.key, is_32bit)
                self.checkpoints[name, CheckpointKind.REGISTRY, fold(entry.key)].append(listed)
            for container in resource.crypto_checkpoints:
                listed = _Listed(path, container)
                self.checkpoints[name, CheckpointKind.CRYPTO, fold(container)].append(listed)
        for owners in facts.owner_lists:  # It may be a group's, but then the name is no difference.
            if fold(owners.name) in merger.resources:
                self.resources.setdefault(fold(owners.name), path)


def find_differences(files: Mapping[str, Facts], merger: DesignMerger) -> Iterator[Difference]:
    """Yield the differences: checkpoints first, then resources, then their properties."""
    if {facts.is_design for facts in files.values()} != {True, False}:
        return
    design = _Side()
    output = _Side()
    for path, facts in files.items():
        (design if facts.is_design else output).add(path, facts, merger)
        if facts.owner_table:
            output.has_every_resource = output.has_every_resource or path
    names = {folded: resource.name for folded, resource in merger.resources.items()}
    yield from _checkpoints_only_in(design, output, names)
    sketched = _sketched(files.values(), merger)
    for difference in _checkpoints_only_in(output, design, names):
        if fold(difference.subject) not in sketched:
            yield _reversed(difference)
    yield from _resources_only_in(design, output, names)
    yield from map(_reversed, _resources_only_in(output, design, names))
    yield from _properties([*merger.resources.values(), *merger.groups.values(), merger.cluster])


def _sketched(files: Iterable[Facts], merger: DesignMerger) -> set[Folded]:
    """Return the designed resources whose group has no checkpoint in any design.

    Such a design is about something else, such as `required_keys` or owners. It does not propose
    to remove the checkpoints that the group has.
    """
    designed = [*facts.resources for facts in files if facts.is_design]
    groups = {
        fold(resource.group or "")
        for resource in designed
        if resource.registry_checkpoints or resource.crypto_checkpoints
    }
    return {fold(merger.name_of(r)) for r in designed if fold(r.group or "") not in groups}


def find_disagreements(files: Mapping[str, Facts], merger: DesignMerger) -> Iterator[Difference]:
    """Yield what one complete listing has and another lacks, the first in the design's place."""
    listings = {path: _Side() for path, facts in files.items() if is_listing(facts)}
    if len(listings) <= 1:
        return
    for path, side in listings.items():
        side.add(path, files[path], merger)
    names = {folded: resource.name for folded, resource in merger.resources.items()}
    for side, other in permutations(listings.values(), 2):
        yield from _checkpoints_only_in(side, other, names)
        yield from _resources_only_in(side, other, names)


def script_differences(
    files: Mapping[str, Facts], real: Cluster, before: Cluster, after: Cluster
) -> Iterator[Difference]:
    """Yield what the scripts add to a design, if the real cluster is known to lack it.

    `before` and `after` are the design without and with the scripts. If a script adds the keys K
    and L to a resource that has K in the real cluster, only L is a difference. If the output shows
    only some of its checkpoints, there is none, because it may have L too.
    """
    outputs = [path for path, facts in files.items() if is_output(facts)]
    output = next((path for path in outputs if is_listing(files[path])), outputs[0])
    scripts = {fold(c.resource): path for path, facts in files.items() for c in facts.changes}
    existing = {fold(resource.name): resource for resource in real.resources}
    earlier = {fold(resource.name): resource for resource in before.resources}
    for resource in after.resources:
        name = fold(resource.name)
        # A resource that an incomplete list lacks may still exist, with any checkpoints.
        if name not in scripts or (name not in existing and "resources" in real.not_known):
            continue
        place = resource.name, scripts[name], output
        today = existing.get(name) or Resource(resource.name, resource.group)
        old = earlier.get(name, today)
        if name not in earlier and any(map(lists_every_resource, files.values())):
            yield Difference("resource", *place, (resource.name,))
        if has_complete_lists(today):
            yield from _added_checkpoints(resource, (old, today), place)
        # The design's own list is not the script's change, and the cluster's is no difference.
        unchanged = possible_owners(old), possible_owners(today)
        if possible_owners(today).known and possible_owners(resource) not in unchanged:
            lists = resource.possible_owners or (), today.possible_owners or ()
            yield Difference("possible owners", *place, *lists)


def _added_checkpoints(
    resource: Resource, earlier: Sequence[Resource], place: tuple[str, str, str]
) -> Iterator[Difference]:
    keys = {fold(entry.key) for old in earlier for entry in old.registry_checkpoints}
    containers = {fold(name) for old in earlier for name in old.crypto_checkpoints}
    for entry in resource.registry_checkpoints:
        if fold(entry.key) not in keys:
            added = Difference("registry checkpoint", *place, (entry.key,))
            yield replace(added, view="32") if entry.view == "32" else added
    for name in resource.crypto_checkpoints:
        if fold(name) not in containers:
            yield Difference("crypto checkpoint", *place, (name,))


def by_subject(differences: Iterable[Difference]) -> dict[Folded, list[Difference]]:
    """Return the differences of each resource."""
    found: dict[Folded, list[Difference]] = defaultdict(list)
    for difference in differences:
        if difference.kind not in {"nodes", "preferred owners"}:
            found[fold(difference.subject)].append(difference)
    return found


def without_checkpoints(resource: Resource, differences: Sequence[Difference]) -> Resource:
    """Return a resource without the checkpoints that some of its differences are about."""
    if not differences:
        return resource
    absent = {
        (difference.kind, fold(name), difference.view == "32")
        for difference in differences
        for name in (*difference.in_design, *difference.in_output)
    }
    keys = (
        entry
        for entry in resource.registry_checkpoints
        if ("registry checkpoint", fold(entry.key), entry.view == "32") not in absent
    )
    containers = (
        name
        for name in resource.crypto_checkpoints
        if ("crypto checkpoint", fold(name), False) not in absent
    )
    return replace(resource, registry_checkpoints=tuple(keys), crypto_checkpoints=tuple(containers))


def _checkpoints_only_in(
    side: _Side, other: _Side, names: Mapping[Folded, str]
) -> Iterator[Difference]:
    """Yield each checkpoint that the other side lacks, with `side` in the place of the design."""
    for (resource, kind, key), entries in side.checkpoints.items():
        whole = other.has_whole_list
        lacking_file = whole.get((resource, kind)) or whole.get((None, kind))
        other_views = {entry.is_32bit for entry in other.checkpoints.get((resource, kind, key), ())}
        for entry in {entry.is_32bit: entry for entry in reversed(entries)}.values():
            if entry.is_32bit is None:
                is_missing = not other_views
            else:
                is_missing = other_views.isdisjoint({entry.is_32bit, None})
            if lacking_file and is_missing:
                yield Difference(
                    _KINDS[kind],
                    names.get(resource, resource),
                    entry.path,
                    lacking_file,
                    in_design=(entry.name,),
                    view="32" if entry.is_32bit else "native",
                )


def _resources_only_in(
    side: _Side, other: _Side, names: Mapping[Folded, str]
) -> Iterator[Difference]:
    """Yield each resource that the other side lacks, with `side` in the place of the design."""
    if other.has_every_resource:
        for resource, path in side.resources.items():
            if resource not in other.resources:
                name = names.get(resource, resource)
                yield Difference(
                    "resource", name, path, other.has_every_resource, in_design=(name,)
                )


def _reversed(difference: Difference) -> Difference:
    """Exchange the design and the output."""
    return Difference(
        difference.kind,
        difference.subject,
        difference.output_file,
        difference.design_file,
        in_design=difference.in_output,
        in_output=difference.in_design,
        view=difference.view,
    )


def _properties(objects: Iterable[PartialObject]) -> Iterator[Difference]:
    for known in objects:
        for kind, designed, reported in known.differences():
            files = designed.path, reported.path
            yield Difference(kind, known.name, *files, designed.values, reported.values)
