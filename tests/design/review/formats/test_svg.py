"""The SVG map shows nodes with their resources, connected to the keys they share."""

from itertools import pairwise
from xml.etree import ElementTree as ET

import pytest

from clusckpt.design.review.formats.svg import Picture, picture_of, svg
from tests.support.design.review.formats.designs import (
    LONG,
    Reviewed,
    hostile,
    resource,
    reviewed,
    three_findings,
)
from tests.support.pages.traces import HOSTILE

NAMES = [f"R{place:02}" for place in range(50)]


def picture(of: Reviewed) -> Picture:
    """Return the SVG map of a review."""
    return picture_of(of.document, of.cluster)


def test_resources_are_drawn_inside_their_owner_node() -> None:
    (part,) = picture(three_findings()).parts
    inside = {
        host.lines[0]: [
            box.lines[0]
            for box in part.boxes
            if host.y < box.y < host.end and box.kind == "resource"
        ]
        for host in part.hosts
    }

    assert inside == {"N1": ["A", "B", "C", "E"], "N2": ["D", "F"]}


def test_truncated_map_shows_resources_of_every_node() -> None:
    """No node looks empty because the others took all the room."""
    resources = [resource(f"R{at}", f"N{at // 10 + 1}", r"Software\X") for at in range(30)]
    (part,) = picture(reviewed(*resources)).parts

    assert [box.lines[0] for box in part.boxes if box.kind == "resource"] == [
        f"R{at}" for node in (0, 10, 20) for at in range(node, node + 4)
    ]


def test_only_live_conflicts_have_thick_lines() -> None:
    """Resources that already share a node have different lines from those that do not."""
    (part,) = picture(three_findings()).parts

    assert [(tie.resource.lines[0], tie.kind) for tie in part.ties] == [
        ("A", "now live"),
        ("B", "now live"),
        ("C", "one-failure"),
        ("D", "one-failure"),
        ("E", "owner-change"),
        ("F", "owner-change"),
    ]


def test_large_design_gets_one_map_per_finding() -> None:
    """If a single map would be unreadable, each of the first findings gets its own."""
    resources = [
        resource(name, "N1", rf"Software\{name[:2]}{at // 2}") for at, name in enumerate(NAMES)
    ]
    drawn = picture(reviewed(*resources))

    assert (len(drawn.parts), drawn.left_out) == (20, 5)
    assert all(
        one.end <= other.hosts[0].y
        for one, other in zip(drawn.parts, drawn.parts[1:], strict=False)
    )


def test_boxes_do_not_touch() -> None:
    """The boxes of shared keys stay apart, although they all connect to the same resources."""
    resources = [resource(name, "N1", *(rf"Software\{key}" for key in "XYZ")) for name in "AB"]
    (part,) = picture(reviewed(*resources)).parts
    shared = [box for box in part.boxes if box.kind != "resource"]

    assert len(shared) == 3
    assert all(one.end < other.y for one, other in pairwise(shared))


@pytest.mark.parametrize("name", [HOSTILE, LONG, "\x01\x1b"])
def test_hostile_names_keep_the_svg_valid_and_inert(name: str) -> None:
    """The SVG is well-formed XML, with nothing that loads or runs."""
    of = hostile(name)
    root = ET.fromstring(svg(of.document, of.cluster))  # noqa: S314 - we wrote it

    assert {one.tag.rpartition("}")[2] for one in root.iter()} == {
        "svg",
        "title",
        "style",
        "rect",
        "path",
        "text",
        "tspan",
    }
    assert len(svg(of.document, of.cluster)) < 20_000


@pytest.mark.long(keep=["2-rest0"])
@pytest.mark.parametrize(
    ("depth", "rest"),
    [
        (2, ["and Software\\X\\X"]),
        (3, ["and Software\\X\\X", "and Software\\X\\X\\X"]),
        (4, ["and Software\\X\\X", "and 2 more keys"]),
    ],
)
def test_nested_keys_are_named_or_counted(depth: int, rest: list[str]) -> None:
    """A count replaces two keys or more, never a single one."""
    nested = [resource(f"R{at}", "N1", "Software" + "\\X" * at) for at in range(1, depth + 1)]
    (part,) = picture(reviewed(*nested)).parts

    assert list(part.boxes[-1].lines) == ["✖ Software\\X", *rest]
