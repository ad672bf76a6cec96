"""The HTML report of `clusckpt check`. It is imported only for `--format html`."""

from collections.abc import Sequence
from dataclasses import replace
from itertools import islice

import msgspec

from clusckpt.core.rules import rulebook
from clusckpt.oracle.underspecified import width
from clusckpt.oracle.verdict import Slice
from clusckpt.pages.diagram_builder import MOST_ROOTS, MOST_STEPS, drawn
from clusckpt.pages.results import Judged
from clusckpt.pages.trace_page import Subject, page
from clusckpt_spec.readings import READINGS, Reading


def html_report(judged: Sequence[Judged], chosen: Reading | None) -> str:
    """Return the HTML report, with each trace drawn under the reading that decided its verdict.

    Args:
        judged: The traces with their verdicts.
        chosen: The reading that the user selected, if any.
    """
    return page(
        [
            _draw_trace(result, chosen or READINGS[result.judgement.deciding_report.reading])
            for result in judged
        ]
    )


def _draw_trace(judged: Judged, reading: Reading) -> Subject:
    """Draw a trace. If it is too large, draw its slice or its first steps."""
    first = tuple(islice(judged.lines, MOST_STEPS + 1))
    if judged.slice is not None and (len(first) > MOST_STEPS or width(judged.header) > MOST_ROOTS):
        return _draw_slice(judged, judged.slice, reading)
    diagram = drawn(judged.header, first[:MOST_STEPS], rulebook(reading))
    if judged.slice is not None and any(step.cells is None for step in diagram.steps):
        return _draw_slice(judged, judged.slice, reading)
    rest = max(0, judged.judgement.deciding_report.explained - len(diagram.steps))
    return Subject(judged, replace(diagram, steps_left_out=rest))


def _draw_slice(judged: Judged, minimized: Slice, reading: Reading) -> Subject:
    """Draw only the slice, with the line numbers of the whole trace."""
    lines = [
        msgspec.structs.replace(line, number=number)
        for line, number in zip(minimized.trace.lines, minimized.lines, strict=True)
    ]
    return Subject(judged, drawn(minimized.trace.header, lines, rulebook(reading)), is_slice=True)
