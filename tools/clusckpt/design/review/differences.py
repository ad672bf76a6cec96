"""Find where a design and the cluster's own output differ.

A design may be a proposal, or out of date, so a difference is not an error. One side lacks a
resource or a checkpoint only if one of its files claims to have the whole list.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Final

from clusckpt.design.review.merging import DesignMerger
from clusckpt.design.review.partial_objects import PartialObject
from clusckpt.importers.facts import Facts
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import CheckpointKind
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
    stated = {path: facts for path, facts in files.items() if not facts.changes}
    if {facts.is_design for facts in stated.values()} != {True, False}:
        return
    design = _Side()
    output = _Side()
    for path, facts in stated.items():
        (design if facts.is_design else output).add(path, facts, merger)
    names = {folded: resource.name for folded, resource in merger.resources.items()}
    yield from _checkpoints_only_in(design, output, names)
    yield from map(_reversed, _checkpoints_only_in(output, design, names))
    yield from _resources_only_in(design, output, names)
    yield from map(_reversed, _resources_only_in(output, design, names))
    yield from _properties([*merger.resources.values(), *merger.groups.values(), merger.cluster])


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
