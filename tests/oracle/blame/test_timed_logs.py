"""A wrong start is blamed on the rule that it breaks, even if the application wrote in between."""

from pathlib import Path

import pytest

import clusckpt

CASES = Path(__file__).parents[2] / "data" / "logs"


@pytest.mark.parametrize(
    ("case", "rule"),
    [
        ("03", "CKPT-OFFLINE-OVERWRITTEN"),
        ("04", "CKPT-OFFLINE-OVERWRITTEN"),
        ("28", "CKPT-CAPTURE-ONLINE"),
        ("39", "CKPT-CAPTURE-ONLINE"),
        ("43", "CKPT-DELETED-WITH-RESOURCE"),
        ("q06", "CKPT-OFFLINE-OVERWRITTEN"),
    ],
)
def test_rule(case, rule):
    report = clusckpt.check(next(CASES.glob(f"*/{case}-*.bad.jsonl")), strict=True)

    assert str(report).startswith(f"violates {rule} ")


def test_a_group_that_never_left_breaks_the_rule_of_the_move():
    report = clusckpt.check(
        CASES.parent / "concurrent" / "small" / "ignored-move.jsonl", strict=True
    )

    assert str(report).startswith("violates CKPT-MOVE-GROUP ")
