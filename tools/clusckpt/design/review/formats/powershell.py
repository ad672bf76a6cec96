"""Render the repairs of a review as a PowerShell script, to be read before it is run.

By default the script changes nothing. `templates/repair.ps1` has the guards and one function for
each kind of step, and this module appends the steps of the verified plans. Text from input files
goes in single quotes or, escaped, in a comment.
"""

from collections.abc import Iterable, Iterator, Mapping
from importlib import resources
from textwrap import wrap
from typing import Final

from clusckpt.design.plans import literal
from clusckpt.design.review.difference_text import (
    DIFFERENCES,
    NOT_IN_CLUSTER,
    difference_text,
    finding_preface,
)
from clusckpt.design.review.formats.script_plans import Calls, Data, ScriptPlans
from clusckpt.design.review.formats.summary import open_findings
from clusckpt.design.review.report import NOT_DECIDED
from clusckpt.files.messages import escaped
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import Finding, ReviewDocument

BYTE_ORDER_MARK: Final = "\ufeff"
"""Without it, Windows PowerShell uses the system code page, where a letter can become a quote."""

WIDTH: Final = 100
INDENT: Final = " " * 4

_TEMPLATE: Final = "repair.ps1"
_UNSAFE: Final = "repair it manually, because a name has an unprintable character or a double quote"
_MAIN: Final = """
try {
    if ($Back) { Invoke-Repair $Undo @() @() } else { Invoke-Repair $Plans $Unrepaired $Missing }
} finally {
    # After Ctrl-C, -File would exit with 0. Line is set at a prompt, which must stay open.
    if ($Run.Status -and -not $MyInvocation.Line) { $Host.SetShouldExit($Run.Status) }
}
exit $Run.Status"""


def powershell(review: ReviewDocument, cluster: Cluster) -> str:
    """Return a script that carries out the repairs of all unaccepted findings.

    Args:
        review: the review.
        cluster: its design.
    """
    head = resources.files("clusckpt.design.review.formats").joinpath("templates", _TEMPLATE)
    lines = "\n".join(_lines(review, cluster))
    return f"{BYTE_ORDER_MARK}{head.read_text(encoding='utf-8')}\n{lines}\n"


def _lines(review: ReviewDocument, cluster: Cluster) -> Iterator[str]:
    yield f"# Design: {escaped(review.cluster)}"
    findings = open_findings(review)
    if review.differences:
        yield f"# {DIFFERENCES}:"
        yield from _comment(*map(difference_text, review.differences))
    for finding in findings:
        yield from _finding(finding)
    missing = [*map(escaped, dict.fromkeys(_missing(review)))]
    if not findings and not missing:
        yield "# There is nothing to repair."
        return
    # The steps for such a finding would change a healthy cluster, or fail halfway.
    proposed = [f for f in findings if f.severity_in_cluster == "none"]
    findings = tuple(f for f in findings if f.severity_in_cluster != "none")
    script = ScriptPlans(findings, cluster)
    plans = [*script.plans()]
    unsafe = [str(plan["Group"]) for plan in plans if not all(map(_is_safe, _texts(plan)))]
    unrepaired = [
        *(f"finding {f.fingerprint}" for f in findings if f.repair and f.repair.refusal),
        *(f"finding {f.fingerprint}: it is {NOT_IN_CLUSTER}" for f in proposed),
        *(f"{escaped(group)}: {_UNSAFE}" for group in unsafe),
    ]
    yield from _array("Plans", (plan for plan in plans if plan["Group"] not in unsafe))
    yield from _array("Undo", (p for p in script.plans(undo=True) if p["Group"] not in unsafe))
    yield from _array("Aliases", script.aliases())
    yield from _array("Unrepaired", unrepaired)
    yield from _array("Missing", missing)
    yield _MAIN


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


def _finding(finding: Finding) -> Iterator[str]:
    """Yield comments that describe a finding and its impact, or the alternatives to a repair."""
    names = ", ".join(map(escaped, finding.resources))
    yield from ("#", f"# {finding.fingerprint}: {names} share {escaped(finding.roots[0])}")
    yield from _comment(*finding_preface(finding))
    repair = finding.repair
    if finding.severity_in_cluster == "none":
        yield from _comment("This script does not repair it. Change the design instead.")
    elif repair is None:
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
