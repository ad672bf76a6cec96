"""A wrong start is blamed on the rule that it breaks, even if the application wrote in between."""

import pytest

import clusckpt
from tests.support.samples import TEST_DATA, matching

CASES = TEST_DATA / "traces/starts-and-deaths"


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
    report = clusckpt.check(matching(CASES, f"*/{case}-*.bad.jsonl")[0], strict=True)

    assert str(report).startswith(f"violates {rule} ")


def test_a_group_that_never_left_breaks_the_rule_of_the_move():
    report = clusckpt.check(
        TEST_DATA / "traces/several-writers/constructed/ignored-move.jsonl", strict=True
    )

    assert str(report).startswith("violates CKPT-MOVE-GROUP ")
