"""Tests for the geometry of a diagram's columns, rows, bars and arrows."""

from clusckpt.reporting.svg import Chart, chart
from clusckpt_spec.formats.events import AnyEvent
from tests.support.pages.traces import CRASH, MOVE, ONLINE, diagram, trace, unrestored, write


def picture(*events: AnyEvent) -> Chart:
    """Return the SVG diagram of a trace."""
    return chart(diagram(trace(*events)))


def test_there_is_a_lane_for_each_node_and_the_quorum() -> None:
    """The quorum comes last, and no lane covers another."""
    drawn = picture(ONLINE)

    assert [lane.title for lane in drawn.lanes] == ["N1", "N2", "Stored copy"]
    assert all(
        left.x + left.width < right.x
        for left, right in zip(drawn.lanes, drawn.lanes[1:], strict=False)
    )
    assert drawn.lanes[-1].x + drawn.lanes[-1].width < drawn.width


def test_rows_are_contiguous() -> None:
    """Each row begins where the one above ends; the first is the start."""
    drawn = picture(ONLINE, write("x"), MOVE)

    assert [row.step and row.step.number for row in drawn.rows] == [None, 1, 2, 3]
    assert all(
        upper.y + upper.height == lower.y
        for upper, lower in zip(drawn.rows, drawn.rows[1:], strict=False)
    )


def test_bar_is_in_the_lane_of_the_owner() -> None:
    drawn = picture(ONLINE, MOVE)
    lanes = [
        lane.title
        for row in drawn.rows
        for bar in row.bars
        for lane in drawn.lanes
        if lane.x < bar.x < lane.x + lane.width
    ]

    assert lanes == ["N1", "N1", "N2"]


def test_unknown_owner_is_a_question_mark_in_every_lane() -> None:
    *_, last = picture(ONLINE, CRASH).rows

    assert [bar.label for bar in last.bars] == ["?", "?"]
    assert [mark.label for mark in last.marks] == ["down"]


def test_arrows_point_where_the_data_goes() -> None:
    """A restore goes from the quorum to a node, a capture the other way."""
    drawn = picture(ONLINE, write("x"))
    arrows = [arrow for row in drawn.rows for arrow in row.arrows]

    assert [(arrow.label, arrow.x1 > arrow.x2) for arrow in arrows] == [
        ("restore A", True),
        ("capture C", False),
    ]


def test_violation_row_shows_rule_and_allowed_data() -> None:
    *_, last = chart(diagram(unrestored())).rows

    assert last.text[-1] == "✖ CKPT-RESTORE-BEFORE-ONLINE"
    assert [(block.label, block.allowed) for block in last.blocks if block.allowed] == [("B", "A")]


def test_a_node_that_never_owns_a_resource_has_no_column_for_its_state() -> None:
    """The column appears when the resource moves there."""
    stays, moves = picture(ONLINE), picture(ONLINE, MOVE)

    assert [len(lane.columns) for lane in stays.lanes] == [2, 1, 1]
    assert [len(lane.columns) for lane in moves.lanes] == [2, 2, 1]
