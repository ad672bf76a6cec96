"""The assumptions of a review that has both the cluster's output and a design or a script."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from clusckpt.design.review.drift.real_cluster import FactKind
from clusckpt.design.review.drift.versions import Versions
from clusckpt.design.review.findings import Finding
from clusckpt.design.review.report.descriptions import MAX_NAMES, abbreviated_list
from clusckpt.design.review.report.difference_text import disagreement_text


def version_notes(versions: Versions, findings: Sequence[Finding]) -> Iterator[str]:
    """Yield what the results rest on, given the findings of the union."""
    yield from map(disagreement_text, versions.disagreements[:MAX_NAMES])
    if (more := len(versions.disagreements) - MAX_NAMES) > 0:
        yield f"Further disagreements between the listings: {more}."
    subjects: dict[FactKind, list[str]] = defaultdict(list)
    for kind, subject in versions.from_design:
        subjects[kind].append(subject or "the cluster")
    if subjects.pop("resources", None):
        # If the output has all checkpoints, another resource can only restrict its own group.
        has_all_keys = "resources" not in versions.shown.not_known
        which = "of its groups" if has_all_keys else "that the output does not show"
        yield (
            "The output has no complete list of the resources. The review assumes that the design "
            f"lists every resource {which}."
        )
    if "resources" in versions.real.not_known:
        # The review can still pass, if none of the listed resources has a checkpoint to lose.
        yield "No file lists every resource. Those that are not listed may collide."
    if roles := subjects.pop("members", None):
        yield (
            f"The design has no resource for these roles of the output: {', '.join(roles)}. The "
            "review assumes that they have no further checkpoint. Add their resources."
        )
    if subjects:
        facts = (f"the {kind} of {abbreviated_list(names)}" for kind, names in subjects.items())
        yield (
            f"The output does not show {'; '.join(facts)}. The review assumes that the design has "
            f"the right {'values' if len(subjects) > 1 else next(iter(subjects))}."
        )
    if any(map(_exceeds_cluster, findings)):
        yield (
            "The common nodes, node failures and witnesses are those of a cluster with the "
            "checkpoints and possible owners of all files together."
        )


def _exceeds_cluster(finding: Finding) -> bool:
    """Return whether a finding has pairs or common nodes that the real cluster does not."""
    in_union = sum(len(pair.nodes) for pair in finding.cause.conflicts)
    real = sum(len(pair.nodes) for part in finding.real_parts for pair in part.cause.conflicts)
    return in_union > real or finding.condition is not None
