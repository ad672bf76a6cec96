"""Event log entries in a timed log."""

import pytest

from tests.support.checking.ordinary_traces import only
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log


@pytest.mark.parametrize(
    ("entry", "verdict"),
    [
        ({"id": 1024}, "conforms"),
        ({"id": 1024, "resource": "a", "about": KEY.upper()}, "conforms"),
        ({"id": 1024, "about": "Software\\Other"}, "violates"),
    ],
)
def test_only_an_entry_about_the_checkpoint_excuses_a_failed_restore(entry, verdict):
    opened = {"at": 0, "done": 0, "call": "RegOpenKeyEx", "node": "N2", "key": KEY}
    seen = {"logged": [entry], "registry": {"N2": {KEY: {"X": 2}}}}
    move = {"at": 3, "done": 4, "call": "MoveClusterGroup", "group": "G", "node": "N2"}
    log = tiny_log(opened, "1 online A 0", "2 set N1 5", move | {"returned": 0, "observed": seen})

    assert only(log, strict=True).verdict == verdict
