"""Render the repairs of a review as a PowerShell script, to be read before it is run.

By default the script changes nothing. `templates/repair.ps1` has the guards and one function for
each kind of step, `templates/placement.ps1` finds out whether a start or a move can succeed, and
`templates/check.ps1` has the check before the first change. This module appends their data. Text
from input files goes in single quotes or, escaped, in a comment.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from importlib import resources
from textwrap import wrap
from typing import Final

from clusckpt.design.plans import literal
from clusckpt.design.review.analysis import NOT_DECIDED, Review
from clusckpt.design.review.drift.versions import Versions
from clusckpt.design.review.formats.design_facts import DesignFacts
from clusckpt.design.review.formats.script_checks import ScriptChecks, collisions
from clusckpt.design.review.formats.script_plans import Calls, Data, NodeNames, ScriptPlans
from clusckpt.design.review.formats.summary import open_findings
from clusckpt.design.review.inputs.sources import computer_names
from clusckpt.design.review.report.difference_text import (
    DIFFERENCES,
    NOT_IN_CLUSTER,
    disagreement_text,
    finding_preface,
    other_differences,
    standing,
)
from clusckpt.design.review.report.document import document_of
from clusckpt.importers.pasted_text import is_printable
from clusckpt.messages.text import escaped
from clusckpt_spec.formats.review import Finding, ReviewDocument

BYTE_ORDER_MARK: Final = "\ufeff"
"""Without it, Windows PowerShell uses the system code page, where a letter can become a quote."""

WIDTH: Final = 100
INDENT: Final = " " * 4

_UNSAFE: Final = "repair it manually, because a name has an unprintable character or a double quote"
_ONLY_REAL: Final = "This script repairs only what the cluster has. Change the rest in the design."
_MAIN: Final = """
try {
    if ($Back) { Invoke-Repair $Undo @() @() } else { Invoke-Repair $Plans $Unrepaired $Missing }
} finally {
    # After Ctrl-C, -File would exit with 0. Line is set at a prompt, which must stay open.
    if ($Run.Status -and -not $MyInvocation.Line) { $Host.SetShouldExit($Run.Status) }
}
exit $Run.Status"""


def repair_script(review: Review, document: ReviewDocument) -> str:
    """Return the script for a review and its document. It repairs only the cluster that exists."""
    real = review.real or review
    node_names = computer_names(real.given.cluster.nodes, review.given.facts)
    preface: list[str] = []
    elsewhere: list[Finding] = []
    if versions := review.given.versions:
        facts = DesignFacts(versions.from_design, real.given.cluster, node_names)
        known = {finding.fingerprint for finding in real.findings if finding.conflicts}
        others = [f for f in open_findings(document) if f.conflicts and f.fingerprint not in known]
        preface = [*_preface(document, versions, facts, others)]
        elsewhere = [finding for finding in others if not finding.in_cluster]
        document = document_of(real)
    lines = (
        _template("repair.ps1") + _template("placement.ps1") + _template("check.ps1"),
        f"# Design: {escaped(document.cluster)}",
        *preface,
        *_lines(real, document, node_names, elsewhere),
    )
    return BYTE_ORDER_MARK + "\n".join(lines) + "\n"


def _preface(
    document: ReviewDocument, versions: Versions, facts: DesignFacts, others: Sequence[Finding]
) -> Iterator[str]:
    """Yield comments on the design, and on the findings that the cluster does not have in full."""
    yield from _comment(*map(disagreement_text, versions.disagreements))
    if document.differences:
        yield f"# {DIFFERENCES}:"
        yield from _comment(*other_differences(document, others))
    if sentences := [*facts.sentences()]:
        yield "# Taken from the design, because the output does not show it:"
        yield from _comment(*sentences)
    for finding in others:
        yield from _heading(finding)
        yield from _comment(*finding_preface(finding), _ONLY_REAL)


def _template(name: str) -> str:
    path = resources.files("clusckpt.design.review.formats").joinpath("templates", name)
    return path.read_text(encoding="utf-8")


def _lines(
    real: Review, document: ReviewDocument, node_names: NodeNames, elsewhere: Sequence[Finding]
) -> Iterator[str]:
    """Yield the data of the script. `elsewhere` has the findings that the real cluster lacks."""
    findings = open_findings(document)
    for finding in findings:
        yield from _finding(finding)
    missing = [*map(escaped, dict.fromkeys(_missing(document)))]
    if not (findings or missing or elsewhere):
        yield "# There is nothing to repair."
        return
    repairable = [f for f in findings if f.repair and not f.repair.refusal]
    unsafe = _unsafe_repairs(real, repairable, node_names)
    unrepaired = [
        *(f"finding {f.fingerprint}" for f in findings if f.repair and f.repair.refusal),
        *(f"finding {name}, in {escaped(group)}: {_UNSAFE}" for name, group in unsafe.items()),
    ]
    left_out = [*map(_why_left_out, elsewhere)]
    notes = []
    if unrepaired or any(standing(f).label != NOT_IN_CLUSTER for f in elsewhere):
        unrepaired += left_out
    else:  # The cluster needs nothing more, so the script can succeed.
        notes = [f"NOTE: {reason}. Change the design or its script." for reason in left_out]
    yield from _repairs(real, [f for f in repairable if f.fingerprint not in unsafe], node_names)
    yield from _array("Unrepaired", unrepaired)
    yield from _array("Missing", missing)
    yield from (f"Write-Host {literal(note)}" for note in notes)
    yield _MAIN


def _repairs(real: Review, findings: Sequence[Finding], node_names: NodeNames) -> Iterator[str]:
    """Yield the checks and the plans of some findings. No plan is written without its check."""
    cluster = real.given.cluster
    # A document has only the first pairs of a finding, and the review has the others too.
    fingerprints = {finding.fingerprint for finding in findings}
    checked = [finding for finding in real.findings if finding.fingerprint in fingerprints]
    yield from _array("Colliding", ScriptChecks(cluster, node_names).colliding(checked))
    yield from _array("Collisions", collisions(checked))
    script = ScriptPlans(findings, cluster, node_names)
    yield from _array("Plans", script.plans())
    yield from _array("Undo", script.plans(undo=True))
    yield from _array("Aliases", script.aliases())


def _unsafe_repairs(
    real: Review, findings: Sequence[Finding], node_names: NodeNames
) -> dict[str, str]:
    """Map each finding whose plan or check has an unusable name to the group with that name.

    Such a finding is left out in all its groups, because part of a repair leaves the collision.
    """
    unsafe: dict[str, str] = {}
    checks = ScriptChecks(real.given.cluster, node_names)
    reviewed = {finding.fingerprint: finding for finding in real.findings}
    for finding in findings:
        for resource in checks.colliding([reviewed[finding.fingerprint]]):
            if not all(map(is_printable, _texts(resource))):
                unsafe[finding.fingerprint] = str(resource["Group"] or resource["Name"])
    script = ScriptPlans(findings, real.given.cluster, node_names)
    for plan in script.plans():
        if not all(map(_is_safe, _texts(plan))):
            group = str(plan["Group"])
            unsafe |= dict.fromkeys(script.findings_of(group), group)
    return unsafe


def _why_left_out(finding: Finding) -> str:
    where = standing(finding).label or "in one listing"
    source = ", according to the design" if finding.rests_on_design else ""
    return f"finding {finding.fingerprint}: it is {where}{source}"


def _missing(review: ReviewDocument) -> Iterator[str]:
    """Yield what the review would need in order to rule out other collisions."""
    gaps = [(gap.missing, gap.command) for gap in review.not_known]
    gaps += [(pair.reason, pair.command) for pair in review.undecided]
    yield from (
        f"{what}. Collect it with: {command}" if command else what for what, command in gaps
    )
    if review.status == NOT_DECIDED:
        for part in review.unreadable:
            yield f"{part.file}{f', line {part.line}' if part.line else ''}: {part.reason}"
        yield from (
            f"the effect of moving {move.group}" for move in review.failovers if move.unknown
        )


def _array(name: str, items: Iterable[Data]) -> Iterator[str]:
    yield f"\n${name} = {_literal([*items])}"


def _heading(finding: Finding) -> Iterator[str]:
    names = ", ".join(map(escaped, finding.resources))
    yield from ("#", f"# {finding.fingerprint}: {names} share {escaped(finding.roots[0])}")


def _finding(finding: Finding) -> Iterator[str]:
    """Yield comments that describe a finding and its impact, or the alternatives to a repair."""
    yield from _heading(finding)
    repair = finding.repair
    if repair is None:
        yield from _comment(
            "No repair is needed: their possible owners keep them on different nodes."
        )
    elif repair.refusal:
        yield from _comment(f"This script does not repair it: {repair.refusal}.", *repair.choices)
    else:
        yield from _comment(*repair.costs)


def _comment(*sentences: str) -> Iterator[str]:
    for sentence in sentences:
        lines = wrap(escaped(sentence), WIDTH - 4, break_long_words=False, break_on_hyphens=False)
        yield from (f"{'#   ' if index else '# - '}{line}" for index, line in enumerate(lines))


def _texts(data: Data) -> Iterator[str]:
    if isinstance(data, str):
        yield data
    elif isinstance(data, Calls):
        yield from _texts([arguments for _, arguments in data.calls])
    else:
        for item in data.values() if isinstance(data, Mapping) else data:
            yield from _texts(item)


def _is_safe(text: str) -> bool:
    """Return whether text is printable and can be passed to reg.exe, which drops double quotes."""
    return is_printable(text) and '"' not in text


def _literal(data: Data) -> str:
    """Format data as a PowerShell literal, on one line if it fits, or else one item per line."""
    if isinstance(data, str):
        return literal(data)
    if isinstance(data, Calls):
        calls = (" ".join([name, *map(_literal, arguments)]) for name, arguments in data.calls)
        return "{" + "".join(f"\n{INDENT}{call}" for call in calls) + "\n}"
    if isinstance(data, Mapping):
        opening = "@{"
        separator = "; "
        parts = [f"{k} = {_literal(v)}" for k, v in data.items()]
    else:
        opening = "@("
        separator = ", "
        parts = [_literal(item) for item in data]
    closing = "}" if isinstance(data, Mapping) else ")"
    line = separator.join(parts)
    if len(line) <= WIDTH and "\n" not in line:
        return f"{opening}{line}{closing}"
    inner = "\n".join(parts).replace("\n", f"\n{INDENT}")
    return f"{opening}\n{INDENT}{inner}\n{closing}"
