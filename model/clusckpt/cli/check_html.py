"""The HTML report of `clusckpt check`. It is imported only for `--format html`."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import islice

import msgspec

from clusckpt.core.rules import rulebook
from clusckpt.oracle.underspecified import count_checkpoints
from clusckpt.oracle.verdict import Slice
from clusckpt.pages.diagram_builder import MAX_ROOTS, MAX_STEPS, build_diagram
from clusckpt.pages.results import CheckedTrace
from clusckpt.pages.trace_page import TraceSection, render_page
from clusckpt_spec.readings import READINGS, Reading


def html_report(judged: Sequence[CheckedTrace], chosen: Reading | None) -> str:
    """Return the HTML report, with each trace drawn under the reading that decided its verdict.

    Args:
        judged: The traces with their verdicts.
        chosen: The reading that the user selected, if any.
    """
    return render_page(
        [
            _draw_trace(result, chosen or READINGS[result.judgement.deciding_report.reading])
            for result in judged
        ]
    )


def _draw_trace(judged: CheckedTrace, reading: Reading) -> TraceSection:
    """Draw a trace. If it is too large, draw its slice or its first steps."""
    first = tuple(islice(judged.lines, MAX_STEPS + 1))
    if judged.slice is not None and (
        len(first) > MAX_STEPS or count_checkpoints(judged.header) > MAX_ROOTS
    ):
        return _draw_slice(judged, judged.slice, reading)
    diagram = build_diagram(judged.header, first[:MAX_STEPS], rulebook(reading))
    if judged.slice is not None and any(step.cells is None for step in diagram.steps):
        return _draw_slice(judged, judged.slice, reading)
    rest = max(0, judged.judgement.deciding_report.explained - len(diagram.steps))
    return TraceSection(judged, replace(diagram, steps_left_out=rest))


def _draw_slice(judged: CheckedTrace, minimized: Slice, reading: Reading) -> TraceSection:
    """Draw only the slice, with the line numbers of the whole trace."""
    lines = [
        msgspec.structs.replace(line, number=number)
        for line, number in zip(minimized.trace.lines, minimized.lines, strict=True)
    ]
    return TraceSection(
        judged, build_diagram(minimized.trace.header, lines, rulebook(reading)), is_slice=True
    )
