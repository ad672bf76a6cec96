"""The capture delay binds each root by itself, in a log that is never quiet."""

from random import Random

import pytest

from tests.support.checking.busy_logs import LAYOUTS, A, busy_log, busy_trace
from tests.support.checking.ordinary_traces import only


def compare(folder, name, seed):
    """Check one log, and return whether a capture was late."""
    lines, late = busy_log(Random(seed), LAYOUTS[name]["R"])  # noqa: S311 - seeded
    report = only(busy_trace(folder, LAYOUTS[name], lines), strict=True)

    assert report.verdict == ("violates" if late else "conforms"), seed
    assert late is None or report.violations[0].line == late, seed
    return late is not None


@pytest.mark.long(keep=["shared"])
@pytest.mark.parametrize("name", LAYOUTS)
def test_strict_mode_rejects_exactly_the_late_captures(tmp_path, name):
    """The expected line comes from a separate model of one stored copy."""
    assert {compare(tmp_path, name, seed) for seed in range(12)} == {True, False}


def test_root_that_is_never_quiet_needs_an_assumption(tmp_path):
    """No write is a minute older than the next one."""
    never_saved = {"stored": {"R": {A: {A: {"v": 0}}}}}
    write = {"call": "RegSetValueEx", "node": "N1", "key": A, "name": "v", "observed": never_saved}
    lines = [write | {"value": at, "at": at} for at in range(10, 200, 10)]
    online = {"call": "OnlineClusterResource", "resource": "R", "at": 0}

    report = only(busy_trace(tmp_path, LAYOUTS["separate"], [online, *lines]))

    assert report.verdict == "undecided"
    assert [(entry.kind, entry.line) for entry in report.assumptions] == [("late capture", 10)]
