"""A wrong start is blamed on the rule that it breaks, even if the application wrote in between."""

from pathlib import Path

import pytest

import clusckpt

CASES = Path(__file__).parents[2] / "data" / "logs" / "cases"


@pytest.mark.parametrize(
    ("case", "rule"),
    [
        ("03", "CKPT-OFFLINE-OVERWRITTEN"),
        ("04", "CKPT-OFFLINE-OVERWRITTEN"),
        ("28", "CKPT-CAPTURE-ONLINE"),
        ("39", "CKPT-RESTORE-BEFORE-ONLINE"),
        ("43", "CKPT-DELETED-WITH-RESOURCE"),
    ],
)
def test_rule(case, rule):
    report = clusckpt.check(next(CASES.glob(f"{case}-*.bad.jsonl")), strict=True)

    assert str(report).startswith(f"violates {rule} ")
