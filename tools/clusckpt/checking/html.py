"""Render a `CheckReport` as one HTML file, with a space-time diagram of each trace."""

from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from itertools import islice
from typing import Final

from clusckpt.checking import descriptions
from clusckpt.checking.inputs import unreadable_error
from clusckpt.checking.line_names import describe_line, for_readers
from clusckpt.checking.results import CheckedTrace
from clusckpt.oracle import JudgementKind, Violation
from clusckpt.oracle.common import Step, default_budget, is_planned, source_of, work_budget
from clusckpt.oracle.decision import count_checkpoints
from clusckpt.oracle.following import follower_for
from clusckpt.reporting.causes import CauseText
from clusckpt.reporting.descriptions import describe_other_rule
from clusckpt.reporting.diagram import Diagram, DiagramStep
from clusckpt.reporting.diagram_builder import MAX_ROOTS, MAX_STEPS, build_diagram
from clusckpt.reporting.figure import SCRIPT, STYLE, figure
from clusckpt.reporting.html_frame import PAGE_STYLES, render_template
from clusckpt_spec.formats.check import CheckReport, ReadingReport, TraceReport
from clusckpt_spec.formats.trace import Header, TraceLine

DIAGRAM_SHARE: Final = 0.5
"""The budget of a diagram, relative to the full search. The steps past it are left blank."""

SYMBOLS: Final = {
    "violates": "✖",
    "unreadable": "?",
    "undecided": "?",
    "unspecified": "?",
    "allowed only under readings": "◐",
    "conforms": "✔",
}
"""The symbol of each result, the worst first."""


@dataclass(frozen=True, slots=True)
class Drawing:
    """What the HTML report shows of a trace itself, next to the report on it.

    Attributes:
        header: the first line of the trace, for its title and source.
        diagram: the diagram of the trace under the reading of the deciding report.
        is_slice: whether the diagram shows only the slice that reproduces the violation.
    """

    header: Header
    diagram: Diagram
    is_slice: bool = False


def draw_trace(checked: CheckedTrace) -> Drawing:
    """Draw the run that the oracle accepted. If it is too large, draw its slice or a part."""
    header = checked.header
    report = checked.judgement.by_the_rules.deciding_report
    # A pass is drawn with every state that the rules allow, also in strict mode. A long or
    # planned history has too many, and is drawn as it was followed.
    follower = checked.follower if report.violation else follower_for
    run = report.run or ()
    if checked.findings and (len(run) > MAX_STEPS // 4 or any(map(is_planned, run))):
        follower = checked.findings.follower
    shown = filter(_is_drawn(report.run or ()), report.run or checked.lines)
    # Without a slice, the whole run is replayed, so that the steps up to the violation are drawn.
    limit = None if report.violation and checked.slice is None else MAX_STEPS
    first = tuple(islice(shown, limit))
    is_large = next(shown, None) is not None or count_checkpoints(header) > MAX_ROOTS
    logged = {step.number: source_of(step) for step in run if source_of(step) is not step}
    draw = partial(build_diagram, logged=logged if report.violation else None)
    units = default_budget(0, DIAGRAM_SHARE * max(1, checked.options.budget))
    if checked.slice is None or not is_large:
        with work_budget(units):
            diagram = draw(header, first, checked.rules, follower)
        if checked.slice is None or all(step.cells is not None for step in diagram.steps):
            rest = max(0, report.explained - len(diagram.steps))
            return Drawing(header, _with_verdict(replace(diagram, steps_left_out=rest), checked))
    with work_budget(units):
        diagram = draw(
            checked.slice.trace.header, checked.numbered_slice(), checked.rules, follower
        )
    return Drawing(header, _with_verdict(diagram, checked), is_slice=True)


def _with_verdict(diagram: Diagram, checked: CheckedTrace) -> Diagram:
    """Mark the violations and losses of the report, and no others. The replay has the cells."""
    report = checked.judgement.by_the_rules.deciding_report
    # A line can have several steps. The first that the replay rejects is marked, or else the last.
    places = {step.line: step.number for step in diagram.steps}
    places |= {step.line: step.number for step in reversed(diagram.steps) if step.violation}
    violations = {places.get(found.line): found for found in reversed(report.violations)}
    losses = {places.get(line): text for line, text in _losses(checked)}
    steps = (
        _marked(step, violations.get(step.number), losses.get(step.number, ""))
        for step in diagram.steps
    )
    is_certain = checked.judgement.kind is JudgementKind.VIOLATES
    return replace(diagram, steps=tuple(steps), is_doubtful=not is_certain)


def _losses(checked: CheckedTrace) -> Iterator[tuple[int, str]]:
    for loss in checked.losses:
        read = describe_line(loss.shown_by, checked.files)
        yield from ((write, f"this write, as {read} shows") for write in loss.writes)
        if not loss.writes:
            yield loss.shown_by, "the data of another instance, which this start overwrites"


def _marked(step: DiagramStep, violation: Violation | None, loss: str) -> DiagramStep:
    if violation is None:
        return replace(step, violation=None, wrong={}, loss=loss)
    if step.wrong:
        return replace(step, violation=violation)
    # The model's cells would show a state that it allows, such as one owner for a split brain.
    return replace(step, violation=violation, cells=None, moves=(), why_blank="")


def _is_drawn(run: Iterable[TraceLine]) -> Callable[[TraceLine], bool]:
    """A call that took effect at once needs no step for its end."""
    opened = {step.thread for step in run if isinstance(step, Step) and step.opens}
    return lambda line: not (isinstance(line, Step) and line.closes) or line.thread in opened


def html_report(report: CheckReport, drawings: Sequence[Drawing]) -> str:
    """Return the HTML report. `drawings` has one entry for each trace of the report."""
    pairs = enumerate(zip(map(for_readers, report.traces), drawings, strict=True), start=1)
    return render_template(
        "page.html.j2",
        styles=[*PAGE_STYLES, STYLE],
        scripts=[SCRIPT],
        subjects=[_template_context(f"t{number}", *pair) for number, pair in pairs],
        worst=_worst_result(report),
        together=report.together,
        untested=[*descriptions.describe_untested(report)],
        unreadable=[unreadable_error(entry) for entry in report.unreadable],
        symbols=SYMBOLS,
        describe_other_rule=describe_other_rule,
        cause_text=CauseText.of,
        words=descriptions,
    )


def _worst_result(report: CheckReport) -> str:
    results: set[str] = {trace.verdict for trace in report.traces}
    if report.unreadable:
        results.add("unreadable")
    if any(descriptions.describe_untested(report)):
        results.add("undecided")
    return min(results, key=[*SYMBOLS].index, default="unreadable")


def _template_context(name: str, trace: TraceReport, drawing: Drawing) -> Mapping[str, object]:
    deciding = descriptions.deciding_report(trace)
    readings = descriptions.reading_reports(trace)
    others = [report for report in readings if report.violations not in ((), deciding.violations)]
    return {
        "id": name,
        "report": trace,
        "header": drawing.header,
        "deciding_report": deciding,
        "readings": readings,
        "is_slice": drawing.is_slice,
        "outcomes": _grouped(sorted(readings, key=lambda report: report != deciding), _outcome),
        "others": _grouped(others, lambda report: report.violations),
        "figure": figure(name, drawing.diagram),
        "steps": {step.line: step.number for step in drawing.diagram.steps},
    }


def _outcome(report: ReadingReport) -> Hashable:
    """Return what a row of the table of readings shows."""
    first = next(((violation.rule, violation.line) for violation in report.violations), None)
    return report.verdict, report.explained, first or report.decisive


def _grouped(
    reports: Iterable[ReadingReport], key: Callable[[ReadingReport], Hashable]
) -> list[tuple[ReadingReport, list[str]]]:
    """Return the first report for each key, with the names of all readings that have that key."""
    groups: dict[Hashable, tuple[ReadingReport, list[str]]] = {}
    for report in reports:
        groups.setdefault(key(report), (report, []))[1].append(report.reading)
    return list(groups.values())
