"""Relate the findings of a review to the differences between the design and the cluster."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace

from clusckpt.design.collisions import find_conflicts
from clusckpt.design.collisions.failures import failures_until_live
from clusckpt.design.collisions.hosts import owners_of_groups
from clusckpt.design.collisions.pairs import Pair
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.inputs import ReviewInput
from clusckpt.design.review.versions import by_subject
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import SEVERITIES, Difference, Severity


def with_differences(
    findings: Sequence[Finding], given: ReviewInput, *, replicates: bool
) -> Iterator[Finding]:
    """Add to each finding the differences that it rests on, and what each version has of it."""
    if given.versions is None:
        yield from findings
        return
    in_design = _failures_by_root(given.versions.designed, replicates=replicates)
    in_cluster = _failures_by_root(given.versions.reported, replicates=replicates)
    of_resource = by_subject(given.differences)
    of_group = _placement_differences(given)
    for finding in findings:
        pairs: Sequence[Pair] = finding.cause.conflicts or finding.cause.apart
        entries = dict.fromkeys(entry for pair in pairs for entry in (pair.first, pair.second))
        related: dict[Difference, None] = {}
        for entry in entries:
            for difference in of_resource[fold(entry.resource)]:
                if fold(entry.given) in map(fold, (*difference.in_design, *difference.in_output)):
                    related[difference] = None
        for group in dict.fromkeys(fold(entry.group) for entry in entries):
            related |= dict.fromkeys(of_group[group])
        if not related:
            yield finding
            continue
        # What the cluster lacks comes first.
        differences = tuple(sorted(related, key=lambda difference: not _is_proposed(difference)))
        if not finding.conflicts:
            yield replace(finding, differences=differences)
            continue
        today = _severity(pairs, in_cluster)
        yield replace(
            finding,
            differences=differences,
            severity_in_cluster=None if today == finding.severity else today or "none",
            needs_both=today is None and _severity(pairs, in_design) is None,
        )


def _is_proposed(difference: Difference) -> bool:
    return not {*map(fold, difference.in_design)} <= {*map(fold, difference.in_output)}


def _placement_differences(given: ReviewInput) -> dict[Folded, list[Difference]]:
    """Return the differences that can change where each group runs, or what a finding is about."""
    members = {fold(resource.name): resource for resource in given.cluster.resources}
    found: dict[Folded, list[Difference]] = defaultdict(list)
    for difference in given.differences:
        member = members.get(fold(difference.subject))
        if member and difference.kind in {"resource", "possible owners", "group"}:
            found[fold(member.group)].append(difference)
        if difference.kind == "group":
            found[fold(difference.in_design[0])].append(difference)
    return found


def _failures_by_root(cluster: Cluster, *, replicates: bool) -> dict[object, int]:
    """Return for each checkpoint that may collide the fewest node failures that make it do so.

    Checkpoints are compared and not pairs, because a large finding lists only some of its pairs.
    """
    analysis = find_conflicts(cluster, replicates=replicates)
    owners = owners_of_groups(cluster)
    ranked: list[tuple[int, Pair]] = [(0, pair) for pair in analysis.undecided]
    ranked += [(failures_until_live(pair, owners), pair) for pair in analysis.conflicts]
    fewest: dict[object, int] = {}
    for failures, pair in ranked:
        for entry in pair.first, pair.second:
            checkpoint = fold(entry.resource), entry.root
            fewest[checkpoint] = min(failures, fewest.get(checkpoint, failures))
    return fewest


def _severity(pairs: Sequence[Pair], failures: dict[object, int]) -> Severity | None:
    """Return the severity that the checkpoints of some pairs have in one version, if any."""
    entries = (entry for pair in pairs for entry in (pair.first, pair.second))
    counts = (failures.get((fold(entry.resource), entry.root)) for entry in entries)
    known = [count for count in counts if count is not None]
    return SEVERITIES[min(known)] if known else None
