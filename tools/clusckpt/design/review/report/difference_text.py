"""The words for the differences between a design and the cluster's output, in every format."""

from collections.abc import Iterable, Iterator, Sequence
from pathlib import PurePath
from typing import Final, NamedTuple

from clusckpt.design.review.report.descriptions import MAX_NAMES, SEVERITY_TEXT, abbreviated_list
from clusckpt_model.names import fold
from clusckpt_spec.formats.review import (
    Condition,
    Difference,
    Finding,
    ReviewDocument,
    Severity,
)

DIFFERENCES: Final = "Differences between the design and the cluster"
NOT_IN_CLUSTER: Final = "not in the cluster yet"
MAY_BE_IN_CLUSTER: Final = "not known to be in the cluster"
WORST_IS_PROPOSED: Final = f"the worst finding is {NOT_IN_CLUSTER}"

_CONDITIONS: Final[dict[Condition, str]] = {
    "applied": "would lose data if the design were applied",
    "partly applied": "could lose data if the design were only partly applied",
    "design alone": "would lose data if only the resources of the design existed",
    "all listings": "would lose data if the checkpoints of all listings existed together",
}
_FAILURES: Final = {"one-failure": " and one node failed", "two-failures": " and two nodes failed"}


class Standing(NamedTuple):
    """What the formats print about the cluster that a finding is in.

    `label` marks a collision that the cluster is not known to have. `worst` describes the
    finding's own severity, and `risk` also the milder ones that come before it. `is_current` is
    true if the cluster has that severity today.
    """

    risk: str
    worst: str
    subject: str = "design"
    label: str = ""
    is_current: bool = True


def standing(finding: Finding) -> Standing:
    """Describe a finding, without claiming more than each cluster has."""
    differs_from_cluster = finding.condition is not None or finding.severity_in_cluster is not None
    if not differs_from_cluster:
        text = SEVERITY_TEXT[finding.severity]
        is_real = finding.in_cluster or finding.differences
        return Standing(text, text, "cluster" if is_real else "design")
    # A stored review of an earlier release has no condition.
    worst = _conditional(finding.condition or "applied", finding.severity)
    risks = [worst]
    if finding.severity_if_applied and finding.severity_if_applied != finding.severity:
        risks.insert(0, _conditional("applied", finding.severity_if_applied))
    label = ""
    match finding.severity_in_cluster:
        case None:  # The output does not show whether the cluster has the collision.
            label = MAY_BE_IN_CLUSTER
        case "none":  # It shows that the cluster does not have it.
            label = NOT_IN_CLUSTER
        case milder:
            risks.insert(0, SEVERITY_TEXT[milder])
    return Standing(", and ".join(risks), worst, "cluster", label, is_current=False)


def _conditional(condition: Condition, severity: Severity) -> str:
    return _CONDITIONS[condition] + _FAILURES.get(severity, "")


def risk_text(finding: Finding) -> str:
    """Describe the severity of a finding."""
    return standing(finding).risk


def finding_preface(finding: Finding) -> Iterator[str]:
    """Yield the sentences that come first in a finding that rests on differences."""
    if finding.needs_both and finding.differences:
        design, output = _file_names(finding.differences[0])
        yield f"This finding needs both {design} and {output}: neither has it alone."
    yield from difference_sentences(finding.differences[:MAX_NAMES])
    if (more := len(finding.differences) - MAX_NAMES) > 0:
        yield f"Further differences that cause this finding: {more}."
    yield from cluster_sentences(finding)


def cluster_sentences(finding: Finding) -> Iterator[str]:
    """Yield what the cluster has of a finding, unless it has all of it."""
    label = standing(finding).label
    if label == MAY_BE_IN_CLUSTER:
        yield "The output is too incomplete to show whether the cluster has this collision."
    elif label and finding.condition == "all listings":
        yield "The listings of the cluster disagree, and none has this collision alone."
    elif label and finding.rests_on_design:
        yield (
            "According to the design, this collision is not in the cluster yet. The output is too "
            "incomplete to confirm that."
        )
    elif label:
        yield (
            "The cluster does not have this collision and needs no repair for it. "
            "The design may be a proposal, or may be out of date."
        )
    elif finding.resources_in_cluster:
        names = abbreviated_list(finding.resources_in_cluster)
        yield f"The cluster's output shows this collision only for {names}."


def other_differences(review: ReviewDocument, shown: Iterable[Finding]) -> Iterator[str]:
    """Describe the differences that the prefaces of some findings do not."""
    described = {*finding.differences[:MAX_NAMES] for finding in shown}
    yield from difference_sentences([d for d in review.differences if d not in described])
    if described:
        yield "The differences that cause a finding are listed with it."


def difference_sentences(differences: Sequence[Difference]) -> Iterator[str]:
    """Describe differences. A resource that one side lacks shares a sentence with its keys."""
    checkpoints: dict[str, list[str]] = {d.subject: [] for d in differences if d.kind == "resource"}
    remaining = []
    for difference in differences:
        if difference.kind.endswith("checkpoint") and difference.subject in checkpoints:
            checkpoints[difference.subject] += difference.in_design or difference.in_output
        else:
            remaining.append(difference)
    for difference in remaining:
        yield difference_text(difference, checkpoints.get(difference.subject, ()))


def disagreement_text(difference: Difference) -> str:
    """Describe something that one complete listing of the cluster has and another lacks."""
    having, lacking = _file_names(difference)
    return (
        f"Two listings of the cluster disagree: {_object_name(difference)} is in {having}, but "
        f"not in {lacking}. The review assumes that either may be right."
    )


def difference_text(difference: Difference, checkpoints: Sequence[str] = ()) -> str:
    """Describe a difference in a sentence that names both files, and a resource's `checkpoints`.

    >>> difference_text(Difference("resource", "Fax", "a.yaml", "b.txt", in_design=("Fax",)))
    'The cluster does not have the resource Fax yet: it is in a.yaml, but not in b.txt.'
    """
    design, output = _file_names(difference)
    match difference.kind:
        case "registry checkpoint" | "crypto checkpoint" | "resource":
            what = _object_name(difference)
            if checkpoints:
                what += f" (which checkpoints {abbreviated_list(checkpoints)})"
            if difference.in_design:
                where = f"it is in {design}, but not in {output}"
                return f"{_the_cluster(difference)} does not have {what} yet: {where}."
            return f"The design does not have {what}: it is in {output}, but not in {design}."
        case "possible owners":
            return " ".join(_owner_sentences(difference))
        case _:
            designed = abbreviated_list(difference.in_design) or "none"
            reported = abbreviated_list(difference.in_output) or "none"
            return (
                f"The {difference.kind} of {difference.subject}: {designed} in {design}, "
                f"but {reported} in {output}."
            )


def _the_cluster(difference: Difference) -> str:
    return "According to the design, the cluster" if difference.rests_on_design else "The cluster"


def _object_name(difference: Difference) -> str:
    if difference.kind == "resource":
        return f"the resource {difference.subject}"
    (name,) = difference.in_design or difference.in_output
    view = " (32-bit view)" if difference.view == "32" else ""
    return f"the checkpoint {name}{view} of {difference.subject}"


def _owner_sentences(difference: Difference) -> Iterator[str]:
    design, output = _file_names(difference)
    subject = difference.subject
    if proposed := _only_in(difference.in_design, difference.in_output):
        yield (
            f"{_the_cluster(difference)} does not allow {subject} on {proposed} yet: "
            f"{design} allows that, but {output} does not."
        )
    if actual := _only_in(difference.in_output, difference.in_design):
        yield (
            f"The possible owners of {subject} include {actual}: {output} allows that, "
            f"but {design} does not."
        )


def _only_in(nodes: tuple[str, ...], others: tuple[str, ...]) -> str:
    known = {*map(fold, others)}
    return abbreviated_list([node for node in nodes if fold(node) not in known])


def _file_names(difference: Difference) -> tuple[str, str]:
    """Return the names of the design and the output, with their folders if those are needed."""
    paths = difference.design_file, difference.output_file
    design, output = (PurePath(path).name for path in paths)
    return paths if design == output else (design, output)
