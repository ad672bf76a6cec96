"""Judgements on traces as a page: what draws it is imported for `--format html` only."""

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
    """The page about some traces, each drawn under the reading that tells most of it.

    Args:
        judged: the traces with their judgements.
        chosen: the one reading that judged, if there was one.
    """
    return page(
        [
            _draw_trace(result, chosen or READINGS[result.judgement.deciding_report.reading])
            for result in judged
        ]
    )


def _draw_trace(judged: Judged, reading: Reading) -> Subject:
    """A trace as it stands on the page: what explains its violation, if all is too much to draw."""
    first = tuple(islice(judged.lines, MOST_STEPS + 1))
    if judged.slice is not None and (len(first) > MOST_STEPS or width(judged.header) > MOST_ROOTS):
        return _draw_slice(judged, judged.slice, reading)
    diagram = drawn(judged.header, first[:MOST_STEPS], rulebook(reading))
    if judged.slice is not None and any(step.cells is None for step in diagram.steps):
        return _draw_slice(judged, judged.slice, reading)
    rest = max(0, judged.judgement.deciding_report.explained - len(diagram.steps))
    return Subject(judged, replace(diagram, steps_left_out=rest))


def _draw_slice(judged: Judged, minimized: Slice, reading: Reading) -> Subject:
    """The slice alone, its lines numbered as in the whole trace."""
    lines = [
        msgspec.structs.replace(line, number=number)
        for line, number in zip(minimized.trace.lines, minimized.lines, strict=True)
    ]
    return Subject(judged, drawn(minimized.trace.header, lines, rulebook(reading)), is_slice=True)
