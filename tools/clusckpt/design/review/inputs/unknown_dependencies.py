"""Mark the resources whose dependencies no file shows, where that can give a group more nodes."""

import re
from collections.abc import Collection, Iterator
from typing import Final

from msgspec.structs import replace

from clusckpt.importers.facts import Facts
from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import place_groups
from clusckpt_spec.formats.cluster import Cluster, Resource

_CUT: Final = re.compile(ELLIPSIS)


def without_known_dependencies(files: Collection[Facts]) -> frozenset[Folded]:
    """Return the resources that an output lists, and whose expression is not shown in full."""
    entries = [(facts, own) for facts in files if not facts.changes for own in facts.resources]
    in_output = {fold(own.name) for facts, own in entries if not facts.is_design}
    shown = {
        fold(own.name)
        for facts, own in entries
        if own.shows_dependencies
        # A design without the field does not say that the real resource has no dependencies.
        if not (facts.is_design and not own.dependencies and fold(own.name) in in_output)
    }
    listed = {fold(own.name) for _, own in entries}
    return frozenset((listed - shown).union(_contradicted(files, listed)))


def _contradicted(files: Collection[Facts], listed: Collection[Folded]) -> Iterator[Folded]:
    """Yield the resource of each damaged row with which no whole row agrees."""
    rows = [
        (fold(resource.name), _squeezed(resource.name + resource.expression))
        for facts in files
        for resource in facts.resources
        if resource.expression
    ]
    lost = {part.lost_expression for facts in files for part in facts.unread}
    for name, text in filter(None, lost):
        whole = (row for own, row in rows if not name or own == fold(name))
        if not any(_agrees(_squeezed(text), row) for row in whole):
            yield from [fold(name)] if name else listed


def _squeezed(text: str) -> str:
    """A line can break anywhere, so spaces do not count."""
    return fold("".join(text.split()))


def _agrees(left: str, whole: str) -> bool:
    """Return whether a whole row has what is left of one, and more wherever that is cut."""
    return re.search(".+".join(map(re.escape, _CUT.split(left))), whole) is not None


def with_unknown_dependencies(cluster: Cluster, names: Collection[Folded]) -> Cluster:
    """Return a design that says so of some resources, in the groups in which it matters."""
    if not names:
        return cluster
    marked = tuple(_marked(own) if fold(own.name) in names else own for own in cluster.resources)
    groups = place_groups(replace(cluster, resources=marked))
    resources = tuple(
        new if groups[fold(old.group)].unclear_members else old
        for old, new in zip(cluster.resources, marked, strict=True)
    )
    return replace(cluster, resources=resources)


def _marked(resource: Resource) -> Resource:
    not_known = (*resource.not_known, "dependencies")
    return replace(resource, dependencies=(), dependency_sets=None, not_known=not_known)
