"""Render the repairs of a review as a PowerShell script, to be read before it is run.

By default the script changes nothing. `templates/repair.ps1` has the guards and one function for
each kind of step, and this module appends the steps of the verified plans. Text from input files
goes in single quotes or, escaped, in a comment.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from importlib import resources
from textwrap import wrap
from typing import Final

from clusckpt.design.plans import literal
from clusckpt.design.review.difference_text import (
    DIFFERENCES,
    NOT_IN_CLUSTER,
    disagreement_text,
    finding_preface,
    other_differences,
    standing,
)
from clusckpt.design.review.document import document_of
from clusckpt.design.review.formats.design_facts import DesignFacts, member_checks
from clusckpt.design.review.formats.script_plans import Calls, Data, NodeNames, ScriptPlans
from clusckpt.design.review.formats.summary import open_findings
from clusckpt.design.review.inputs import ReviewInput
from clusckpt.design.review.report import NOT_DECIDED, Review
from clusckpt.design.review.sources import computer_names, is_output
from clusckpt.design.review.versions import Versions
from clusckpt.files.messages import escaped
from clusckpt_spec.formats.cluster import UNKNOWN_GROUP, Cluster
from clusckpt_spec.formats.review import Finding, ReviewDocument

BYTE_ORDER_MARK: Final = "\ufeff"
"""Without it, Windows PowerShell uses the system code page, where a letter can become a quote."""

WIDTH: Final = 100
INDENT: Final = " " * 4

_UNSAFE: Final = "repair it manually, because a name has an unprintable character or a double quote"
_ONLY_REAL: Final = "This script repairs only what the cluster has. Change the rest in the design."
_MAIN: Final = """
try {
    if ($Back) { Invoke-Repair $Undo @() @() } else { Invoke-Repair $Plans $Unrepaired $Missing%s }
} finally {
    # After Ctrl-C, -File would exit with 0. Line is set at a prompt, which must stay open.
    if ($Run.Status -and -not $MyInvocation.Line) { $Host.SetShouldExit($Run.Status) }
}
exit $Run.Status"""


@dataclass(frozen=True, slots=True)
class ScriptContext:
    """What a script needs to know about the files that its cluster was read from.

    `preface` has comment lines. `left_out` has the findings that this cluster does not have.
    `facts` and `members` are the data of the two checks that run before any change.
    """

    preface: Sequence[str] = ()
    left_out: Sequence[Finding] = ()
    facts: Sequence[Data] = ()
    members: Sequence[Data] = ()
    node_names: NodeNames = field(default_factory=dict)


def repair_script(review: Review, document: ReviewDocument) -> str:
    """Return the script for a review and its document. It repairs only the cluster that exists."""
    real = review.real or review
    cluster = real.given.cluster
    repaired = [f for f in real.findings if f.repair and not (f.repair.refusal or f.accepted)]
    context = ScriptContext(
        members=() if _shows_members(review.given, cluster) else [*member_checks(repaired)],
        node_names=computer_names(cluster.nodes, review.given.facts),
    )
    versions = review.given.versions
    if versions is None:
        return powershell(document, cluster, context)
    facts = DesignFacts(versions.from_design, cluster, context.node_names)
    known = {finding.fingerprint for finding in real.findings if finding.conflicts}
    others = [f for f in open_findings(document) if f.conflicts and f.fingerprint not in known]
    context = replace(
        context,
        preface=[*_preface(document, versions, facts, others)],
        left_out=[finding for finding in others if not finding.in_cluster],
        facts=[*facts.checks(repaired)],
    )
    return powershell(document_of(real), cluster, context)


def _shows_members(given: ReviewInput, real: Cluster) -> bool:
    """Return whether the cluster's own output says which members limit each group."""
    taken = {fact.kind for fact in given.versions.from_design} if given.versions else set()
    return (
        any(is_output(facts) and facts.every_resource for facts in given.facts)
        and taken.isdisjoint({"group", "possible owners"})
        and not any(resource.group.startswith(UNKNOWN_GROUP) for resource in real.resources)
    )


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


def powershell(
    review: ReviewDocument, cluster: Cluster, context: ScriptContext | None = None
) -> str:
    """Return a script that carries out the repairs of all unaccepted findings of one cluster."""
    context = context or ScriptContext()
    title = f"# Design: {escaped(review.cluster)}"
    lines = "\n".join((title, *context.preface, *_lines(review, cluster, context)))
    return f"{BYTE_ORDER_MARK}{_template('repair.ps1')}\n{lines}\n"


def _template(name: str) -> str:
    path = resources.files("clusckpt.design.review.formats").joinpath("templates", name)
    return path.read_text(encoding="utf-8")


def _lines(review: ReviewDocument, cluster: Cluster, context: ScriptContext) -> Iterator[str]:
    findings = open_findings(review)
    for finding in findings:
        yield from _finding(finding)
    missing = [*map(escaped, dict.fromkeys(_missing(review)))]
    if not (findings or missing or context.left_out):
        yield "# There is nothing to repair."
        return
    script = ScriptPlans(findings, cluster, context.node_names)
    plans = [*script.plans()]
    unsafe = [str(plan["Group"]) for plan in plans if not all(map(_is_safe, _texts(plan)))]
    unrepaired = [
        *(f"finding {f.fingerprint}" for f in findings if f.repair and f.repair.refusal),
        *(f"{escaped(group)}: {_UNSAFE}" for group in unsafe),
    ]
    left_out = [*map(_why_left_out, context.left_out)]
    notes = []
    if unrepaired or any(standing(f).label != NOT_IN_CLUSTER for f in context.left_out):
        unrepaired += left_out
    else:  # The cluster needs nothing more, so the script can succeed.
        notes = [f"NOTE: {reason}. Change the design or its script." for reason in left_out]
    yield from _array("Plans", (plan for plan in plans if plan["Group"] not in unsafe))
    yield from _array("Undo", (p for p in script.plans(undo=True) if p["Group"] not in unsafe))
    yield from _array("Aliases", script.aliases())
    yield from _array("Unrepaired", unrepaired)
    yield from _array("Missing", missing)
    yield from (f"Write-Host {literal(note)}" for note in notes)
    yield from _checks_and_main(context)


def _why_left_out(finding: Finding) -> str:
    where = standing(finding).label or "in one listing"
    source = ", according to the design" if finding.rests_on_design else ""
    return f"finding {finding.fingerprint}: it is {where}{source}"


def _checks_and_main(context: ScriptContext) -> Iterator[str]:
    """Yield the data and the code of each check that is needed, and the call that runs all."""
    functions = []
    for function, template, variable, checks in (
        ("Get-WrongFact", "design_facts.ps1", "FromDesign", context.facts),
        ("Get-MemberProblem", "group_members.ps1", "Collisions", context.members),
    ):
        if printable := [check for check in checks if all(map(str.isprintable, _texts(check)))]:
            yield from _array(variable, printable)
            yield f"\n{_template(template).rstrip()}"
            functions.append(function)
    yield _MAIN % (f" {{ {'; '.join(functions)} }}" if functions else "")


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
    return text.isprintable() and '"' not in text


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
