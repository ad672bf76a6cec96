"""Runs of a real cluster are checked as they were logged. See `tests/data/histories/README.md`."""

from pathlib import Path

import clusckpt

HISTORIES = Path(__file__).parents[1] / "data" / "histories"


def test_ordinary_order_is_the_order_of_the_times():
    report = clusckpt.check(HISTORIES / "skew-concatenated-lost-write.jsonl", strict=True)

    assert report.status == 1
