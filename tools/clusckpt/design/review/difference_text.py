"""The words for the differences between a design and the cluster's output, in every format."""

from collections.abc import Iterator
from pathlib import PurePath
from typing import Final

from clusckpt.design.review.descriptions import MAX_NAMES, SEVERITY_TEXT, abbreviated_list
from clusckpt_model.names import fold
from clusckpt_spec.formats.review import Difference, Finding, Severity

DIFFERENCES: Final = "Differences between the design and the cluster"
NOT_IN_CLUSTER: Final = "not in the cluster yet"
WORST_IS_PROPOSED: Final = f"the worst finding is {NOT_IN_CLUSTER}"

IF_APPLIED: Final[dict[Severity, str]] = {
    "now": "would lose data if the design were applied",
    "one-failure": "would lose data if the design were applied and one node failed",
    "two-failures": "would lose data if the design were applied and two nodes failed",
}
"""The description of a severity that the cluster does not have yet."""


def risk_text(finding: Finding) -> str:
    """Describe the severity of a finding, without claiming more than the cluster has."""
    today = finding.severity_in_cluster
    if today is None:
        return SEVERITY_TEXT[finding.severity]
    if today == "none":
        return IF_APPLIED[finding.severity]
    return f"{SEVERITY_TEXT[today]}, and {IF_APPLIED[finding.severity]}"


def finding_preface(finding: Finding) -> Iterator[str]:
    """Yield the sentences that come first in a finding that rests on differences."""
    if finding.needs_both:
        first = finding.differences[0]
        design, output = _file_names(first)
        yield f"This finding needs both {design} and {output}: neither has it alone."
    yield from map(difference_text, finding.differences[:MAX_NAMES])
    if (more := len(finding.differences) - MAX_NAMES) > 0:
        yield f"Further differences that concern this finding: {more}."
    if finding.severity_in_cluster == "none":
        yield (
            "The cluster does not have this collision and needs no repair for it. "
            "The design may be a proposal, or may be out of date."
        )


def difference_text(difference: Difference) -> str:
    """Describe a difference in a sentence that names both files.

    >>> difference_text(Difference("resource", "Fax", "a.yaml", "b.txt", in_design=("Fax",)))
    'The cluster does not have the resource Fax yet: it is in a.yaml, but not in b.txt.'
    """
    design, output = _file_names(difference)
    match difference.kind:
        case "registry checkpoint" | "crypto checkpoint" | "resource":
            what = _object_name(difference)
            if difference.in_design:
                where = f"it is in {design}, but not in {output}"
                return f"The cluster does not have {what} yet: {where}."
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
            f"The cluster does not allow {subject} on {proposed} yet: {design} allows that, "
            f"but {output} does not."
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
