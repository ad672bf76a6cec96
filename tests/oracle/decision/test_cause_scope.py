"""The cause of a violation is sought in the lines up to that violation."""

from tests.support.checking.ordinary_traces import KEY, online, only, trace_file


def test_a_later_pause_does_not_change_the_reported_capture_delay(tmp_path):
    """A write is lost an hour after it was made. The idle days after that show nothing more."""
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "v", "value": 2, "at": 0}
    crash = {"call": "NodeCrash", "node": "N1", "at": 3600}
    old = {"call": "Observe", "observed": {"registry": {"N2": {KEY: {"v": 1}}}}}
    reads = [old | {"at": at} for at in (3601, 100_000, 200_000, 300_000)]

    report = only(trace_file(tmp_path, online(), write, crash, *reads))

    (assumption,) = report.assumptions
    assert (report.verdict, assumption.kind, assumption.line) == ("undecided", "late capture", 5)
    assert "not captured in 60 minutes" in assumption.text
