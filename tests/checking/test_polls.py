"""A true poll hides no fault, and a pass says what it inferred."""

from pathlib import Path

import pytest

import clusckpt

DATA = Path(__file__).parents[1] / "data" / "polls"
LOGS = sorted([*DATA.glob("keep/**/*.jsonl")])


def checked(trace, **options):
    report = clusckpt.check(trace, **{"strict": True, "other_readings": False} | options)
    assert not report.unreadable
    assert not report.traces[0].errors
    return report.traces[0]


@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_stored_log(path):
    reading = "mscs-page" if path.parent.name == "mscs-page" else None
    strict, default = checked(path, reading=reading), checked(path, reading=reading, strict=False)

    if path.stem.endswith(".ok"):
        assert (strict.verdict, default.verdict) == ("conforms", "conforms")
        assert not default.assumptions
    else:
        assert strict.verdict == "violates"
        assert default.verdict == "violates" or default.assumptions
