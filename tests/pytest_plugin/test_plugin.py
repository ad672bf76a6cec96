"""Tests of the pytest plugin's fixtures, options and terminal summary."""

import re
import subprocess
import sys
from importlib.metadata import entry_points
from pathlib import Path

import pytest

from clusckpt import pytest_plugin

# The runs below are in this process, and forget what they were the first to import.
from clusckpt.pytest_plugin.oracle import CheckpointOracle
from clusckpt.pytest_plugin.summary import summary_lines
from clusckpt_spec.readings import MSCS_PAGE, READINGS

pytest_plugins = ["pytester"]

EXAMPLE = (Path(__file__).parents[2] / "docs/examples/test_tool.py").read_text(encoding="utf-8")
FORGETFUL = re.sub(r"\S.*# without this line the test fails", "pass", EXAMPLE)
"""The documented example, and a version of its tool that forgets to save a change."""

DELAYED = """
def test_a_change_is_captured_later(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
    key = "Software\\\\Acme"
    old = {"SQL": {key: {key: {"Port": 1}}}}
    checkpoint_oracle.saw("RegSetValueEx", node="N1", key=key, name="Port", value=2, stored=old)
    assert "mscs-page" not in checkpoint_oracle.consistent_readings
    assert "windows-observed" in checkpoint_oracle.consistent_readings
"""
"""A test that windows-observed explains, and mscs-page does not."""

SWALLOWED = """
def test_of_a_system_that_swallows(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)
    try:
        checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=5)
    except Exception:
        pass
"""
"""A test that ends well, although a rule was broken."""

WARN = "-o", "clusckpt_fail_undecided=false"
BEGIN = "checkpoint_oracle.begin(checkpoint_cluster)"
ONLINE = '"OnlineClusterResource", resource="SQL"'
NOTHING = (
    "checkpoint_oracle: nothing was tested because no result was recorded; pass saw() a "
    "return value (returned=...) or an observation (states=..., registry=...); "
    "if that is intended, use the marker checkpoint_untested"
)

OLDER = """
import pytest

for name in "CallInfo Config Parser Stash StashKey TerminalReporter TestReport".split():
    vars(pytest).pop(name, None)
"""
"""Takes away what pytest has named since 6.2, before it loads the plugins that are installed."""


def test_fixture_types_are_importable_from_the_plugin() -> None:
    """Tests can use them in type annotations."""
    assert pytest_plugin.CheckpointOracle is CheckpointOracle
    assert pytest_plugin.SmallCluster.__module__ == "clusckpt.testkit.systems.small_cluster"
    assert {pytest_plugin.RuleBroken.__name__, pytest_plugin.UndecidedWarning.__name__} == {
        "RuleBroken",
        "UndecidedWarning",
    }
    assert not hasattr(pytest_plugin, "pytest_plugins")


def test_plugin_is_registered_as_a_pytest11_entry_point() -> None:
    """Installing clusckpt enables the plugin."""
    (entry,) = [one for one in entry_points(group="pytest11") if one.name == "clusckpt"]

    assert entry.value == "clusckpt.pytest_plugin"


@pytest.mark.parametrize("expected", ["CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE"])
def test_breaks_accepts_capture_or_restore_if_ambiguous(
    pytester: pytest.Pytester, expected: str
) -> None:
    """Without an observation of the stored copy, either rule can be the violated one."""
    last, block = "    oracle.saw(MoveClusterGroup(", f'    with oracle.breaks("{expected}"):\n    '
    pytester.makepyfile(FORGETFUL.replace(last, block + last))

    pytester.runpytest_inprocess().assert_outcomes(passed=1)


def test_plugin_works_without_newer_pytest_names(pytester: pytest.Pytester) -> None:
    """Tests run on an older pytest, whether or not they use the fixtures."""
    other = "def test_other():\n    pass"
    pytester.makepyfile(older=OLDER, test_tool=EXAMPLE, test_bad=FORGETFUL, test_other=other)
    without_others = "-p", "no:xdist", "-p", "no:pytest_cov", "-p", "no:timeout"
    result = pytester.runpytest_subprocess("-p", "older", *without_others)

    result.assert_outcomes(passed=2, failed=1)
    result.stdout.fnmatch_lines(["2 traces checked: 1 conforms, 1 violates"])


@pytest.mark.parametrize(
    ("arguments", "passed"),
    [
        ((), 1),
        (("--clusckpt-reading", "mscs-page"), 0),
        (("--clusckpt-reading", "mscs-page", "--clusckpt-reading", "windows-observed"), 1),
        (("-o", "clusckpt_reading=mscs-page mscs-page"), 0),
    ],
)
def test_option_or_ini_setting_selects_the_readings(
    pytester: pytest.Pytester, arguments: tuple[str, ...], passed: int
) -> None:
    """A test fails if no selected reading allows its trace."""
    pytester.makepyfile(DELAYED)
    result = pytester.runpytest_inprocess(*arguments)

    result.assert_outcomes(passed=passed, failed=1 - passed)


def test_unknown_reading_is_a_usage_error(pytester: pytest.Pytester) -> None:
    """The message lists the valid readings."""
    pytester.makepyfile(DELAYED)
    result = pytester.runpytest_inprocess("--clusckpt-reading", "windows")

    assert result.ret == pytest.ExitCode.USAGE_ERROR
    result.stderr.fnmatch_lines(
        [
            (
                f"ERROR: --clusckpt-reading: unknown reading 'windows'; "
                f"expected one of {', '.join(READINGS)}"
            )
        ]
    )


def test_swallowed_violation_still_fails_the_test(pytester: pytest.Pytester) -> None:
    """The test catches the exception, and still fails."""
    pytester.makepyfile(SWALLOWED)
    result = pytester.runpytest_inprocess()

    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["* CKPT-* is violated*", "1 trace checked: 1 violates"])


def test_plugin_imports_only_three_modules() -> None:
    """Modules of pytest and the standard library are not counted."""
    program = (
        "import sys, pytest; before = set(sys.modules); import clusckpt.pytest_plugin; "
        "new = set(sys.modules) - before; "
        "print(*sorted(one for one in new if one.split('.')[0] not in sys.stdlib_module_names))"
    )
    loaded = subprocess.run([sys.executable, "-c", program], stdout=subprocess.PIPE, check=True)  # noqa: S603 - our own

    assert loaded.stdout.split() == [b"clusckpt", b"clusckpt.pytest_plugin"]


def test_run_without_the_fixtures_prints_no_summary(pytester: pytest.Pytester) -> None:
    """The plugin also imports nothing more until a test requests a fixture."""
    pytester.makepyfile(
        """
        import sys

        def test_nothing():
            loaded = {name.partition(".")[0] for name in sys.modules}
            assert "clusckpt" in loaded
            assert not loaded & {"z3", "hypothesis", "rich", "networkx", "msgspec"}
            assert "clusckpt.pytest_plugin.oracle" not in sys.modules
        """
    )
    result = pytester.runpytest_subprocess("-p", "no:cacheprovider", "-p", "no:xdist")

    result.assert_outcomes(passed=1)
    assert " checked: " not in result.stdout.str()


def test_the_marker_changes_the_cluster(pytester: pytest.Pytester) -> None:
    """The nearest marker wins for each field, and an unknown field is rejected."""
    pytester.makepyfile(
        """
        import pytest

        @pytest.mark.checkpoint_cluster(nodes=("A", "B"), resources={"Web": ["Software\\\\Web"]})
        class TestCluster:
            @pytest.mark.checkpoint_cluster(nodes=("C",))
            def test_of_a_marker(self, checkpoint_cluster):
                cluster = checkpoint_cluster.header.cluster
                assert cluster.nodes == ("C",)
                assert [one.name for one in cluster.resources] == ["Web"]

            @pytest.mark.checkpoint_cluster(node="A")
            def test_of_a_field_that_there_is_not(self, checkpoint_cluster):
                pass
        """
    )
    result = pytester.runpytest_inprocess("--strict-markers")

    result.assert_outcomes(passed=1, errors=1)
    result.stdout.fnmatch_lines(
        ['*UnusableInput: checkpoint_cluster: got unknown field "node"; allowed: nodes, *']
    )


def test_undecided_trace_fails_or_gets_a_warning(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The trace has too many possible states."""
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 0)
    pytester.makepyfile(
        """
        def test_much(checkpoint_cluster, checkpoint_oracle):
            checkpoint_oracle.begin(checkpoint_cluster)
            checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", owners={"G": "N2"})
        """
    )
    default = pytester.runpytest_inprocess()
    result = pytester.runpytest_inprocess("-W", "default", *WARN)

    default.assert_outcomes(failed=1)
    default.stdout.fnmatch_lines(["E *AssertionError: checkpoint_oracle: undecided: too many *"])
    result.assert_outcomes(passed=1, warnings=1)
    result.stdout.fnmatch_lines(["*UndecidedWarning: checkpoint_oracle: undecided: too many *"])


@pytest.mark.parametrize(
    "told",
    ["pass", BEGIN, f"{BEGIN}; checkpoint_oracle.saw({ONLINE})"],
)
def test_trace_that_tests_no_rule_fails_or_gets_a_warning(
    pytester: pytest.Pytester, told: str
) -> None:
    """The warning says what to record. With `-W error`, the test fails."""
    pytester.makepyfile(f"def test_it(checkpoint_cluster, checkpoint_oracle):\n    {told}")
    default = pytester.runpytest_inprocess()
    result = pytester.runpytest_inprocess("-W", "default", *WARN)
    strict = pytester.runpytest_inprocess("-W", "error", *WARN)

    default.assert_outcomes(failed=1)
    default.stdout.fnmatch_lines([f"E *AssertionError: {NOTHING}"])
    result.assert_outcomes(passed=1, warnings=1)
    result.stdout.fnmatch_lines([f"*UndecidedWarning: {NOTHING}"])
    strict.assert_outcomes(failed=1)
    strict.stdout.fnmatch_lines([f"E *UndecidedWarning: {NOTHING}"])


def test_summary_ignores_unrelated_properties() -> None:
    """Only clusckpt properties are counted, and no properties give no summary."""
    oracle = CheckpointOracle([MSCS_PAGE])
    properties: list[tuple[str, object]] = [("clusckpt", "conforms: "), ("owner", "clusckpt")]

    assert oracle.verdicts() == []
    assert summary_lines([("a", properties)]) == [
        "1 trace checked: 1 conforms",
        "0 rules exercised",
    ]
    assert summary_lines([]) == []


UNDECIDED = """
from clusckpt.oracle import VerdictKind
from clusckpt.oracle.common import Reason, ReasonCode
from clusckpt.oracle.following.follower import BaseFollower
from clusckpt.oracle.following.rejection import FollowerResult

def test_undecided(checkpoint_cluster, checkpoint_oracle, monkeypatch):
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
    reason = Reason(ReasonCode.TOO_MANY_STATES, "observe more")
    result = FollowerResult("windows-observed", VerdictKind.UNDECIDED, 0, (), reason)
    with monkeypatch.context() as patch:
        patch.setattr(BaseFollower, "result", lambda _: result)
        checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=0)

def test_without_results(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)

def test_failure(checkpoint_cluster, checkpoint_oracle):
    checkpoint_oracle.begin(checkpoint_cluster)
    checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", states={"SQL": "Failed"})
"""
"""Tests with an undecided first trace, with no result, and with an unlogged failure."""


@pytest.mark.parametrize(
    ("options", "failed"),
    [
        ((), 3),
        (WARN, 0),
        (("--clusckpt-fail-undecided", *WARN), 3),
        (("-o", "clusckpt_fail_undecided=true"), 3),
    ],
)
def test_undecided_tests_fail_unless_the_ini_setting_is_false(pytester, options, failed):
    """The failure or the warning has the reason."""
    unread = 'checkpoint_oracle.saw("RegCreateKeyEx", node="N1", key="Software\\\\Acme\\\\New")'
    pytester.makepyfile(f"{UNDECIDED}    {unread}")
    result = pytester.runpytest("--clusckpt-assume-failures", "-W", "default", *options)

    result.assert_outcomes(passed=3 - failed, failed=failed, warnings=3 - failed)
    assert "undecided: observe more" in result.stdout.str()
    assert NOTHING in result.stdout.str()


@pytest.mark.parametrize(("value", "verdict"), [("true", "conforms"), ("false", "violates")])
def test_ini_setting_assumes_failures(pytester, value, verdict):
    """A start that the test itself shows as `Failed` remains a pass."""
    read = 'checkpoint_oracle.saw("Observe", registry={"N1": {"Software\\\\Acme": {"Port": 1}}})'
    pytester.makepyfile(f"{UNDECIDED}    {read}")
    options = "-k", "test_failure", "-o", f"clusckpt_assume_failures={value}"
    result = pytester.runpytest_inprocess(*options)

    result.assert_outcomes(**{"passed" if verdict == "conforms" else "failed": 1})
    assert f"1 trace checked: 1 {verdict}" in result.outlines
