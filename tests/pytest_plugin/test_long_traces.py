"""A failed test points to its full trace, and prints it only if it is short."""

import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.pytest_plugin.descriptions import TRACE_SECTION

pytest_plugins = ["pytester"]

TEST = """
    def test_violation(checkpoint_cluster, checkpoint_oracle):
        checkpoint_oracle.begin(checkpoint_cluster)
        for value in range(0, 2 * {writes}, 2):
            checkpoint_oracle.saw("RegSetValueEx", node="N1", key="Other", name="v", value=value)
        checkpoint_oracle.saw("CaptureDelayPasses", states=dict(SQL="Online"))
"""


def failure(pytester, writes, *options):
    """Return the message and the trace section of a test that fails after some writes."""
    pytester.makepyfile(TEST.format(writes=writes))
    (report,) = pytester.inline_run(*options).getfailures()
    (section,) = (text for title, text in report.sections if TRACE_SECTION in title)
    return report.longreprtext, section


def test_long_trace_is_saved_in_a_file(pytester):
    message, section = failure(pytester, 100, f"--basetemp={pytester.path / 'temp'}")
    (path,) = pytester.path.glob("temp/clusckpt0/trace.jsonl")

    assert TRACE_SECTION in message
    assert "not shown: 100 of 101 calls" in message
    assert len(section.splitlines()) == 1
    assert str(path) in section
    assert len(load_trace(str(path)).lines) == 101


@pytest.mark.parametrize(("writes", "options"), [(2, ()), (100, ("-p", "no:tmpdir"))])
def test_trace_is_printed_if_it_is_short_or_cannot_be_saved(pytester, writes, options):
    _, section = failure(pytester, writes, *options)

    assert len(section.splitlines()) == writes + 2
