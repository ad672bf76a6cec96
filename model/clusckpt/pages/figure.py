"""A space-time diagram as a page shows it: the picture, and what stands under it."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Final

from clusckpt.pages.diagram import Diagram
from clusckpt.pages.layout import root_numbers
from clusckpt.pages.snapshots import Root
from clusckpt.pages.svg import COLOURS, PATTERNS, Chart, chart

STYLE: Final = "diagram.css"
SCRIPT: Final = "diagram.js"
"""What a page with diagrams has to include, by which a step is told when it is chosen."""


@dataclass(frozen=True, slots=True)
class Figure:
    """A diagram on a page.

    Args:
        id: what the identifiers of its elements begin with.
        diagram: what is drawn.
        chart: where.
        roots: the number of each root in headings and in the legend.
        left_out: what is not drawn.
        marked: the number of the step that it is all about, or 0.
    """

    id: str
    diagram: Diagram
    chart: Chart
    roots: Mapping[Root, int]
    left_out: tuple[str, ...]
    marked: int = 0

    colours = COLOURS
    patterns = PATTERNS


def figure(name: str, diagram: Diagram, marked: int = 0) -> Figure:
    """A diagram made ready for the template `diagram.html.j2`; for the arguments see `Figure`.

    >>> from clusckpt.testkit.predictions.bundled import bundled_trace
    >>> from clusckpt.pages.diagram_builder import drawn
    >>> from clusckpt.core.rules import MSCS_PAGE_RULES
    >>> trace = bundled_trace("rc11-login-mode-flips")
    >>> figure("t1", drawn(trace.header, trace.lines, MSCS_PAGE_RULES)).left_out
    ()
    """
    left_out = tuple(_left_out(diagram))
    return Figure(name, diagram, chart(diagram), root_numbers(diagram), left_out, marked)


def _left_out(diagram: Diagram) -> Iterator[str]:
    counts = {
        "nodes": diagram.scope.nodes_left_out,
        "resources": diagram.scope.resources_left_out,
        "checkpoints": diagram.roots_left_out,
        "steps": diagram.steps_left_out,
    }
    yield from (f"{count} {what}" for what, count in counts.items() if count)
