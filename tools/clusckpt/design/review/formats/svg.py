"""Render the map of a design as a standalone SVG image with light and dark themes.

Each node is a box that contains its resources. Lines connect resources to the keys they share.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from statistics import fmean
from typing import Final

from clusckpt.design.review.formats.design_map import (
    DesignMap,
    MappedFinding,
    MappedResource,
    design_map,
)
from clusckpt.design.review.formats.summary import SYMBOLS
from clusckpt.messages.text import shortened
from clusckpt.reporting.html_frame import COLOURS, render_template
from clusckpt.reporting.text_wrap import BOLD, TEXT_SIZE, wrap_name
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import ReviewDocument

MAX_FINDINGS: Final = 20
"""Limit on the findings drawn, most severe first."""

MAX_RESOURCES_PER_PANEL: Final = 14
"""With more resources than this, each finding is drawn in its own panel."""

WIDTH: Final = 250
GAP: Final = 170
MARGIN: Final = 30
ROW: Final = 58
HEIGHT: Final = 46
PAD: Final = 10
LINE: Final = 16

STYLE: Final = "map.css"
"""The style sheet of the image, also used when it is embedded in the HTML report."""


@dataclass(frozen=True, slots=True)
class Box:
    """A labelled box with coordinates in pixels; `kind` is its CSS class."""

    x: float
    y: float
    height: float
    lines: tuple[str, ...]
    kind: str

    width = WIDTH

    @property
    def middle(self) -> float:
        """The y coordinate of the centre."""
        return self.y + self.height / 2

    @property
    def end(self) -> float:
        """The y coordinate of the bottom edge."""
        return self.y + self.height


@dataclass(frozen=True, slots=True)
class Connector:
    """A line from a resource to a key or container that it shares."""

    resource: Box
    shared: Box
    kind: str


@dataclass(frozen=True, slots=True)
class Panel:
    """Findings that are drawn together: node boxes, resource and key boxes, and connectors."""

    hosts: tuple[Box, ...]
    boxes: tuple[Box, ...]
    ties: tuple[Connector, ...]
    end: float


@dataclass(frozen=True, slots=True)
class Picture:
    """The complete image; `left_out` counts the findings that are not drawn."""

    height: float
    parts: tuple[Panel, ...]
    left_out: int

    width = 2 * (WIDTH + MARGIN) + GAP


def svg(review: ReviewDocument, cluster: Cluster) -> str:
    """Render the findings of a review as SVG.

    Args:
        review: the review.
        cluster: its design, which gives the owners of groups.
    """
    return render_template(
        "picture.svg.j2",
        folder="design/review/formats",
        styles=[COLOURS, STYLE],
        picture=picture_of(review, cluster),
        title=shortened(review.cluster),
    )


def picture_of(review: ReviewDocument, cluster: Cluster) -> Picture:
    """Lay out the findings in one panel, or in one panel each if there are many resources."""
    shown = review.findings[:MAX_FINDINGS]
    map_ = design_map(review, cluster, shown)
    together = 0 < len(map_.resources) <= MAX_RESOURCES_PER_PANEL
    parts: list[Panel] = []
    for shared in [map_.shared] if together else [(finding,) for finding in map_.shared]:
        parts.append(_panel(map_, shared, parts[-1].end if parts else MARGIN))
    return Picture(
        height=parts[-1].end if parts else MARGIN,
        parts=tuple(parts),
        left_out=len(review.findings) - len(shown),
    )


def _panel(map_: DesignMap, shared: Iterable[MappedFinding], top: float) -> Panel:
    """Lay out some findings, starting at the y coordinate `top`."""
    findings = tuple(shared)
    hosts, resources = _hosts(map_, findings, top)
    middles = [
        fmean(resources[index].middle for index in finding.resources) for finding in findings
    ]
    boxes: list[Box] = []
    ties: list[Connector] = []
    for middle, finding in sorted(zip(middles, findings, strict=True), key=lambda pair: pair[0]):
        boxes.append(_key_box(finding, middle, boxes[-1].end + PAD if boxes else top))
        ties += (
            Connector(resources[index], boxes[-1], _css_class(finding, live=index in finding.live))
            for index in finding.resources
        )
    end = max(box.end for box in (*hosts, *boxes)) + 2 * MARGIN
    return Panel(tuple(hosts), (*resources.values(), *boxes), tuple(ties), end)


def _hosts(
    map_: DesignMap, findings: Iterable[MappedFinding], top: float
) -> tuple[list[Box], dict[int, Box]]:
    """Return vertically stacked node boxes, and the resource boxes inside them."""
    by_node: dict[int | None, list[int]] = {}
    for index in sorted({*finding.resources for finding in findings}):
        by_node.setdefault(map_.resources[index].node, []).append(index)
    hosts: list[Box] = []
    resources: dict[int, Box] = {}
    for node in sorted(by_node, key=lambda owner: (owner is None, owner)):
        title = "unknown owner" if node is None else map_.nodes[node]
        y = hosts[-1].end + 2 * MARGIN if hosts else top
        lines = _lines(title, map_.nodes, 1, TEXT_SIZE * BOLD)
        hosts.append(Box(MARGIN, y, ROW * len(by_node[node]) + PAD, lines, "host"))
        for row, index in enumerate(by_node[node]):
            label = _resource_lines(map_.resources[index], map_.resources)
            resources[index] = Box(MARGIN, y + PAD + ROW * row, HEIGHT, label, "resource")
    return hosts, resources


def _resource_lines(resource: MappedResource, others: Sequence[MappedResource]) -> tuple[str, ...]:
    names = (other.name for other in others)
    if resource.group == resource.name:
        return _lines(resource.name, names, 2)
    groups = (f"in {other.group}" for other in others)
    return (*_lines(resource.name, names, 1), *_lines(f"in {resource.group}", groups, 1))


def _key_box(finding: MappedFinding, middle: float, top: float) -> Box:
    """Return the box for a shared key, centred on its resources if there is room."""
    first, *others = finding.label
    texts = (f"{SYMBOLS[finding.severity]} {first}", *others)
    lines = tuple(line for text in texts for line in _lines(text, texts, 3))
    height = HEIGHT + LINE * (len(lines) - 1)
    y = max(top, middle - height / 2)
    return Box(MARGIN + WIDTH + GAP, y, height, lines, _css_class(finding, live=bool(finding.live)))


def _css_class(finding: MappedFinding, *, live: bool) -> str:
    return f"{finding.severity}{' accepted' if finding.accepted else ' live' if live else ''}"


def _lines(
    text: str, others: Iterable[str], max_lines: int, size: float = TEXT_SIZE
) -> tuple[str, ...]:
    return tuple(wrap_name(text, others, WIDTH - PAD, max_lines, size))
