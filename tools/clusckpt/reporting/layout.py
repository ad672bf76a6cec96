"""Compute the horizontal layout of a diagram: its lanes and columns, in pixels."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from clusckpt.messages.text import escaped
from clusckpt.reporting.diagram import Diagram
from clusckpt.reporting.snapshots import NOWHERE, UNCERTAIN, Place, Root, first_of_name
from clusckpt.reporting.text_wrap import BOLD, wrap_name
from clusckpt_model.names import Folded

TEXT_WIDTH: Final = 336
"""The width of the column that describes the steps."""

NARROW_CUT: Final = 152
"""By how much `diagram.css` narrows that column on a small screen."""

COLUMN: Final = 86
PAD: Final = 8
GAP: Final = 12
HEADING: Final = 84

HEADING_SIZE: Final = 12
TITLE_SIZE: Final = 16
"""The font sizes of column headings and lane titles."""


@dataclass(frozen=True, slots=True)
class Column:
    """A column that shows the state of a resource or the contents of a root.

    `place` identifies its cells, `x` is its centre, and `heading` is its name wrapped into lines.
    """

    place: Place
    x: float
    heading: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Lane:
    """The group of columns for one node, or for the quorum."""

    node: Folded
    title: str
    x: float
    width: float
    columns: tuple[Column, ...]

    @property
    def middle(self) -> float:
        """The x coordinate of the centre of the lane."""
        return self.x + self.width / 2

    def short_title(self, others: Iterable[Lane]) -> str:
        """Return the title, truncated to the width of the lane."""
        titles = (escaped(lane.title) for lane in others)
        return wrap_name(escaped(self.title), titles, self.width, 1, TITLE_SIZE * BOLD)[0]


def lanes(diagram: Diagram) -> tuple[Lane, ...]:
    """Return one lane for each node, followed by the lane of the quorum.

    >>> from clusckpt.testkit.predictions.verdicts import bundled_trace
    >>> from clusckpt.reporting.diagram_builder import build_diagram
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> trace = bundled_trace("rc11-login-mode-flips")
    >>> diagram = build_diagram(trace.header, trace.lines, MSCS_PAGE_RULES)
    >>> [lane.title for lane in lanes(diagram)]
    ['NODE1', 'NODE2', 'Stored copy']
    """
    node_lanes: list[Lane] = []
    trees = first_of_name(diagram.roots).values()
    # The first key is then near the steps, where a small screen shows it.
    resources = sorted(
        diagram.scope.resources, key=lambda name: all(root.resource != name for root in trees)
    )
    for node in diagram.scope.nodes:
        places = [
            place
            for resource in resources
            if resource in diagram.names
            for place in (
                *([Place("state", resource)] if _may_own(diagram, node, resource) else []),
                *(Place("tree", node, root) for root in trees if root.resource == resource),
            )
        ]
        node_lanes.append(_lane(diagram, node, diagram.names[node], places, node_lanes))
    copies = [Place("copy", NOWHERE, root) for root in diagram.roots]
    return (*node_lanes, _lane(diagram, NOWHERE, "Stored copy", copies, node_lanes))


def width(columns: Sequence[Lane]) -> float:
    """Return the width of the whole diagram.

    >>> width([Lane(NOWHERE, "Stored copy", 352, 108, ())])
    472
    """
    return columns[-1].x + columns[-1].width + GAP


def root_numbers(diagram: Diagram) -> dict[Root, int]:
    """Number the roots from 1, for use in the headings and the legend.

    >>> from clusckpt.testkit.predictions.verdicts import bundled_trace
    >>> from clusckpt.reporting.diagram_builder import build_diagram
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> trace = bundled_trace("rc11-login-mode-flips")
    >>> diagram = build_diagram(trace.header, trace.lines, MSCS_PAGE_RULES)
    >>> list(root_numbers(diagram).values())
    [1]
    """
    return {root: number for number, root in enumerate(diagram.roots, start=1)}


def _may_own(diagram: Diagram, node: Folded, resource: Folded) -> bool:
    """Return whether a node may own a resource at some step. If not, its column would be empty."""
    rows = (diagram.start, *(step.cells or {} for step in diagram.steps))
    return any(row.get(Place("owner", resource)) in (node, UNCERTAIN) for row in rows)


def _lane(
    diagram: Diagram, node: Folded, title: str, places: list[Place], left: list[Lane]
) -> Lane:
    x = left[-1].x + left[-1].width + GAP if left else TEXT_WIDTH
    pad = PAD if node or len(places) > 1 else 2 * PAD  # "Stored copy" is wider than one column.
    columns = tuple(
        Column(place, x + pad + COLUMN * (index + 0.5), _heading(diagram, place))
        for index, place in enumerate(places)
    )
    return Lane(node, title, x, max(len(columns), 1) * COLUMN + 2 * pad, columns)


def _heading(diagram: Diagram, place: Place) -> tuple[str, ...]:
    if place.root is None:
        name = escaped(diagram.names[place.subject])
        return tuple(wrap_name(name, map(escaped, diagram.names.values()), COLUMN, 3, HEADING_SIZE))
    numbers = _numbers(diagram, place.root, alone=place.kind == "copy")
    ends = {
        root: escaped(given).rstrip("\\").rsplit("\\", 1)[-1]
        for root, given in diagram.roots.items()
    }
    (short,) = wrap_name(ends[place.root], ends.values(), COLUMN, 1, HEADING_SIZE)
    # The checkpoints of two resources have two numbers, but on a node they are one key.
    noun = place.root.noun
    listed = " = ".join(numbers)
    # "container" leaves no room for a number in a column.
    return (f"{noun} {listed}", short) if place.root.noun == "key" else (noun, listed, short)


def _numbers(diagram: Diagram, shown: Root, *, alone: bool) -> list[str]:
    """Return the number of a root and, unless `alone`, those of other roots of the same name."""
    return [
        str(number)
        for root, number in root_numbers(diagram).items()
        if root == shown or (not alone and root.name == shown.name)
    ]
