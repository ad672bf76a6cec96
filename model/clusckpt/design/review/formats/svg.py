"""The map of a design as a picture that stands alone (SVG), in light and in dark.

A box for each node holds the resources that it owns; lines lead to what they share.
"""

from collections.abc import Iterable
from dataclasses import dataclass
from statistics import fmean
from typing import Final

from clusckpt.design.review.formats.design_map import DesignMap, MappedResource, Shared, design_map
from clusckpt.design.review.formats.summary import SYMBOLS
from clusckpt.files.messages import shortened
from clusckpt.pages.html_frame import COLOURS, rendered
from clusckpt.pages.text_wrap import BOLD, TEXT_SIZE, fitted
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.review import ReviewDocument

MOST_FINDINGS: Final = 20
"""No more findings are drawn, the most severe first."""

MOST_TOGETHER: Final = 14
"""So many resources can be read in one map; of more, each finding has a map of its own."""

WIDTH: Final = 250
GAP: Final = 170
MARGIN: Final = 30
ROW: Final = 58
HEIGHT: Final = 46
PAD: Final = 10
LINE: Final = 16

STYLE: Final = "map.css"
"""The style sheet of the picture, by itself and on a page."""


@dataclass(frozen=True, slots=True)
class Box:
    """A box with its text, in pixels; `kind` says how it looks."""

    x: float
    y: float
    height: float
    lines: tuple[str, ...]
    kind: str

    width = WIDTH

    @property
    def middle(self) -> float:
        """Where its middle is, from the top."""
        return self.y + self.height / 2

    @property
    def end(self) -> float:
        """Where it ends, from the top."""
        return self.y + self.height


@dataclass(frozen=True, slots=True)
class Tie:
    """A line from a resource to what it shares."""

    resource: Box
    shared: Box
    kind: str


@dataclass(frozen=True, slots=True)
class Part:
    """Findings that are drawn together: boxes of nodes, what is in and beside them, and lines."""

    hosts: tuple[Box, ...]
    boxes: tuple[Box, ...]
    ties: tuple[Tie, ...]
    end: float


@dataclass(frozen=True, slots=True)
class Picture:
    """A whole picture; `left_out` findings are not on it."""

    height: float
    parts: tuple[Part, ...]
    left_out: int

    width = 2 * (WIDTH + MARGIN) + GAP


def svg(review: ReviewDocument, cluster: Cluster) -> str:
    """The picture of a review's findings.

    Args:
        review: the review.
        cluster: its design, which says where groups are.
    """
    return rendered(
        "picture.svg.j2",
        folder="design/review/formats",
        styles=[COLOURS, STYLE],
        picture=picture_of(review, cluster),
        title=shortened(review.cluster),
    )


def picture_of(review: ReviewDocument, cluster: Cluster) -> Picture:
    """What is drawn of a review, and where: all findings together, or one below the other."""
    shown = review.findings[:MOST_FINDINGS]
    map_ = design_map(review, cluster, shown)
    together = 0 < len(map_.resources) <= MOST_TOGETHER
    parts: list[Part] = []
    for shared in [map_.shared] if together else [(one,) for one in map_.shared]:
        parts.append(_part(map_, shared, parts[-1].end if parts else MARGIN))
    return Picture(
        height=parts[-1].end if parts else MARGIN,
        parts=tuple(parts),
        left_out=len(review.findings) - len(shown),
    )


def _part(map_: DesignMap, shared: Iterable[Shared], top: float) -> Part:
    """Some findings, drawn from `top` downward."""
    findings = tuple(shared)
    hosts, resources = _hosts(map_, findings, top)
    middles = [fmean(resources[place].middle for place in one.resources) for one in findings]
    boxes: list[Box] = []
    ties: list[Tie] = []
    for middle, one in sorted(zip(middles, findings, strict=True), key=lambda pair: pair[0]):
        boxes.append(_shared(one, middle, boxes[-1].end + PAD if boxes else top))
        ties += (
            Tie(resources[place], boxes[-1], _kind(one, live=place in one.live))
            for place in one.resources
        )
    end = max(box.end for box in (*hosts, *boxes)) + 2 * MARGIN
    return Part(tuple(hosts), (*resources.values(), *boxes), tuple(ties), end)


def _hosts(
    map_: DesignMap, findings: Iterable[Shared], top: float
) -> tuple[list[Box], dict[int, Box]]:
    """The boxes of nodes, one below the other, and in them those of their resources."""
    by_node: dict[int | None, list[int]] = {}
    for place in sorted({place for one in findings for place in one.resources}):
        by_node.setdefault(map_.resources[place].node, []).append(place)
    hosts: list[Box] = []
    resources: dict[int, Box] = {}
    for node in sorted(by_node, key=lambda one: (one is None, one)):
        title = "unknown owner" if node is None else map_.nodes[node]
        y = hosts[-1].end + 2 * MARGIN if hosts else top
        lines = _lines(title, 1, TEXT_SIZE * BOLD)
        hosts.append(Box(MARGIN, y, ROW * len(by_node[node]) + PAD, lines, "host"))
        for at, place in enumerate(by_node[node]):
            told = _resource_lines(map_.resources[place])
            resources[place] = Box(MARGIN, y + PAD + ROW * at, HEIGHT, told, "resource")
    return hosts, resources


def _resource_lines(resource: MappedResource) -> tuple[str, ...]:
    if resource.group == resource.name:
        return _lines(resource.name, 2)
    return (*_lines(resource.name, 1), *_lines(f"in {resource.group}", 1))


def _shared(one: Shared, middle: float, top: float) -> Box:
    """The box of what is shared, beside the middle of its resources if there is room."""
    lines = _lines(f"{SYMBOLS[one.severity]} {one.key}", 3)
    height = HEIGHT + LINE * (len(lines) - 1)
    y = max(top, middle - height / 2)
    return Box(MARGIN + WIDTH + GAP, y, height, lines, _kind(one, live=bool(one.live)))


def _kind(one: Shared, *, live: bool) -> str:
    return f"{one.severity}{' accepted' if one.accepted else ' live' if live else ''}"


def _lines(text: str, most: int, size: float = TEXT_SIZE) -> tuple[str, ...]:
    return tuple(fitted(text, WIDTH - PAD, most, size))
