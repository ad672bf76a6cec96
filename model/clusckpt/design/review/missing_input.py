"""What the files of a design do not say: whether lists are whole, and the view of keys (A12).

Each thing that is missing comes with the one command that gets it. The cmdlets are there since
Windows Server 2008 R2; an older cluster can export its database.

A review takes them in the native view, which is where Add-ClusterCheckpoint adds them. Roots that
would overlap only if such a key were in the 32-bit view are not passed, but left undecided.
"""

from collections.abc import Iterator
from typing import Final

import msgspec

from clusckpt.core.names import SEPARATOR, Folded, fold, fold_path
from clusckpt.core.registry import ALTERNATE
from clusckpt.design.collisions import Analysis, Undecided, find_conflicts
from clusckpt.design.collisions.conflicts import has_whole_lists
from clusckpt.design.collisions.overlaps import compared_root
from clusckpt.design.collisions.pairs import PROVIDER_LEFT_OUT
from clusckpt.design.review.inputs import ReviewInput
from clusckpt.importers.powershell.columns import LIST_CHECKPOINTS, LIST_OWNERS
from clusckpt_spec.formats.cluster import Cluster, RegistryCheckpoint, Resource
from clusckpt_spec.formats.review import NotKnown

ASSUMPTION = (
    "The input does not show the registry view of some keys (A12). The review assumes the native "
    "view, which Add-ClusterCheckpoint uses."
)
VIEW_NOT_KNOWN = (
    "the roots overlap if a key is in the 32-bit view, and the input does not show its view (A12)"
)


def perhaps_in_32bit_view(given: ReviewInput, analysis: Analysis) -> tuple[Undecided, ...]:
    """The pairs of resources that overlap only if keys of unknown view are in the 32-bit view.

    Any overlap of a key in one view with a key in the other is also one with both keys in the
    native view or both in the 32-bit view, so two analyses see every pair.
    """
    if not given.listed or not has_32bit_keys(given.cluster):
        return ()
    known = {_names(pair.resources) for pair in (*analysis.conflicts, *analysis.undecided)}
    other = find_conflicts(_in_32bit_view(given))
    found = {
        _names(pair.resources): Undecided(pair.first, pair.second, VIEW_NOT_KNOWN)
        for pair in (*other.conflicts, *other.undecided)
        if _names(pair.resources) not in known
    }
    return tuple(found[names] for names in sorted(found))


def has_32bit_keys(cluster: Cluster) -> bool:
    """Whether any root lies where the 32-bit view keeps its keys.

    Without one, a key that turns out to be in that view meets nothing that it did not meet before.
    """
    alternate = SEPARATOR.join(fold_path(("Software", ALTERNATE)))
    return any(
        compared_root(entry, cluster.platform).startswith(alternate)
        for resource in cluster.resources
        for entry in resource.registry_checkpoints
    )


def _names(resources: tuple[str, str]) -> tuple[Folded, Folded]:
    return fold(resources[0]), fold(resources[1])


def _in_32bit_view(given: ReviewInput) -> Cluster:
    resources = tuple(_resource_in_32bit_view(one, given) for one in given.cluster.resources)
    return msgspec.structs.replace(given.cluster, resources=resources)


def _resource_in_32bit_view(resource: Resource, given: ReviewInput) -> Resource:
    entries = tuple(
        RegistryCheckpoint(entry.key, "32")
        if (fold(resource.name), fold(entry.key)) in given.listed
        else entry
        for entry in resource.registry_checkpoints
    )
    return msgspec.structs.replace(resource, registry_checkpoints=entries)


EXPORT_DATABASE: Final = r"reg.exe export HKLM\Cluster cluster.reg"


def find_missing(given: ReviewInput, analysis: Analysis) -> Iterator[NotKnown]:
    """Say what is missing, with the resources of which nothing is proved without it."""
    cluster, command = given.cluster, _command(given, LIST_CHECKPOINTS)
    if not cluster.resources and "resources" in cluster.not_known:
        yield NotKnown((), "the resources of the cluster, with their checkpoints", command)
    whole = {one.name for one in cluster.resources if has_whole_lists(one)}
    if unlisted := tuple(name for name in analysis.not_known if name not in whole):
        yield NotKnown(unlisted, "the whole list of their checkpoints", command)
    if listed := tuple(name for name in analysis.not_known if name in whole):
        missing = "the checkpoints of all other resources that may run on the same node"
        yield NotKnown(listed, missing, command)


def deciding_command(given: ReviewInput, pair: Undecided) -> str:
    """The command that gets what decides a pair: the possible owners, where they are missing."""
    unpublished = pair.reason in {PROVIDER_LEFT_OUT, VIEW_NOT_KNOWN}
    return "" if unpublished else _command(given, LIST_OWNERS)


def _command(given: ReviewInput, cmdlet: str) -> str:
    """A cmdlet; what does the same on an older Windows if no file shows that there are cmdlets."""
    older = given.facts and all(facts.platform is None for facts in given.facts)
    # An export of the database that is already there did not help.
    exported = any(
        facts.every_resource and any(resource.id for resource in facts.resources)
        for facts in given.facts
    )
    return EXPORT_DATABASE if older and not exported else cmdlet
