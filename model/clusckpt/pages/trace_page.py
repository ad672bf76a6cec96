"""The HTML report of `clusckpt check`: verdicts, reasons and space-time diagrams in one file."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from clusckpt.oracle import Judgement, JudgementKind, Report, VerdictKind
from clusckpt.pages.descriptions import (
    allowing_readings,
    assumptions,
    describe_coverage,
    describe_slice,
    other_readings_note,
)
from clusckpt.pages.diagram import Diagram
from clusckpt.pages.figure import SCRIPT, STYLE, figure
from clusckpt.pages.html_frame import PAGE_STYLES, render_template
from clusckpt.pages.results import CheckedTrace, combine_results
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.register import rule

SYMBOLS: Final = {
    JudgementKind.CONFORMS: "✔",
    JudgementKind.ALLOWED_ONLY_UNDER: "◐",
    JudgementKind.VIOLATES: "✖",
    JudgementKind.UNSPECIFIED: "?",
    JudgementKind.UNDECIDED: "?",
    VerdictKind.CONFORMS: "✔",
    VerdictKind.VIOLATES: "✖",
    VerdictKind.UNDECIDED: "?",
}


@dataclass(frozen=True, slots=True)
class TraceSection:
    """The part of the HTML report that shows one trace.

    Attributes:
        judged: the trace with its result.
        diagram: the diagram of the trace under the reading of the deciding report.
        is_slice: whether the diagram shows only the slice that reproduces the violation.
    """

    judged: CheckedTrace
    diagram: Diagram
    is_slice: bool = False


def render_page(subjects: Sequence[TraceSection]) -> str:
    """Return the HTML report for the given traces.

    >>> render_page([]).splitlines()[0]
    '<!DOCTYPE html>'
    """
    return render_template(
        "page.html.j2",
        styles=[*PAGE_STYLES, STYLE],
        scripts=[SCRIPT],
        subjects=[
            _template_context(number, subject) for number, subject in enumerate(subjects, start=1)
        ],
        together=combine_results([subject.judged for subject in subjects]),
        symbols=SYMBOLS,
        rule=rule,
        allowing=allowing_readings,
        assumptions=assumptions,
        also_allowing=other_readings_note,
        resting_on=describe_coverage,
        questions={ambiguity: AMBIGUITIES[ambiguity].question for ambiguity in AMBIGUITIES},
    )


def _template_context(number: int, subject: TraceSection) -> Mapping[str, object]:
    judgement = subject.judged.judgement
    deciding = judgement.deciding_report
    return {
        "id": f"t{number}",
        "subject": subject.judged,
        "judgement": judgement,
        "deciding_report": deciding,
        "slice_lines": list(describe_slice(subject.judged.slice)) if subject.judged.slice else [],
        "is_slice": subject.is_slice,
        "others": [report for report in _other_reports(judgement, deciding) if report.violations],
        "figure": figure(f"t{number}", subject.diagram),
        "steps": {step.line: step.number for step in subject.diagram.steps},
    }


def _other_reports(judgement: Judgement, deciding: Report) -> list[Report]:
    return [report for report in judgement.reports.values() if report is not deciding]
