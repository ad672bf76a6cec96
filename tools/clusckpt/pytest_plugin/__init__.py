"""The pytest plugin: fixtures for a small test cluster and for an oracle that checks a test.

Installing clusckpt registers the plugin. A test starts `checkpoint_oracle` with
`checkpoint_cluster`, and then records what its system did:

    from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster

    def test_failover(checkpoint_cluster: SmallCluster, checkpoint_oracle: CheckpointOracle):
        system = MySystem(checkpoint_cluster.nodes)
        checkpoint_oracle.begin(checkpoint_cluster)
        status = system.online("SQL")
        checkpoint_oracle.saw("OnlineClusterResource", resource="SQL", returned=status)

The fixtures' classes are in the modules `oracle` and `clusckpt.testkit.systems.small_cluster`,
which are imported on first use.

Every pytest run in the environment imports this module, whatever the pytest version. It therefore
uses only long-standing pytest names at run time; newer names appear only in annotations.
The `__future__` import keeps pytest from evaluating those, which would resolve the lazy imports.
"""

from __future__ import annotations

import sys
from collections.abc import Generator, Sequence
from contextlib import suppress
from functools import partial
from importlib import import_module
from typing import Any, Final

import pytest

lazy from clusckpt.oracle.decision import Unspecified
lazy from clusckpt.oracle.verdict import RuleBroken
lazy from clusckpt.pytest_plugin.configuration import built_in_cluster, configured_cluster
lazy from clusckpt.pytest_plugin.final_checks import CheckedTest
lazy from clusckpt.pytest_plugin.oracle import DEFAULT_READINGS, CheckpointOracle, UndecidedWarning
lazy from clusckpt.pytest_plugin.summary import (
    MACHINE_PROPERTY,
    add_general_note,
    add_note,
    summary_lines,
)
lazy from clusckpt.testkit.systems.small_cluster import SmallCluster
lazy from clusckpt_spec.readings import READINGS, Reading

__all__ = ["CheckpointOracle", "RuleBroken", "SmallCluster", "UndecidedWarning", "Unspecified"]

DEFAULT_READING: Final = "windows-observed"

_OPTION = "--clusckpt-reading"
_INI = "clusckpt_reading"
_SWITCHES: Final = {
    "clusckpt_fail_undecided": "fail a test that checkpoint_oracle cannot decide, or that shows "
    "nothing (default: true; false in the ini file gives a warning)",
    "clusckpt_assume_failures": "let checkpoint_oracle assume that a resource that is observed as "
    "Failed may have failed for a reason of its own",
    "clusckpt_strict": "let checkpoint_oracle check only the ordinary run, so that a test "
    "violates a rule if only a slow cluster or an unseen event explains it",
}
"""The help for each switch, by its ini name. Its command-line option has hyphens."""

_MARKER = (
    "checkpoint_cluster(nodes=..., resources=..., groups=..., owners=..., registry=..., "
    "containers=...): override fields of the checkpoint_cluster fixture for this test"
)
_UNTESTED: Final = (
    "checkpoint_untested: let this test pass although it shows checkpoint_oracle nothing, as a "
    "smoke test does"
)
_MARKER_ON_A_MACHINE: Final = (
    "the checkpoint_cluster marker does not apply to a CheckpointMachine; set its `cluster`"
)
_READING_OF_A_MACHINE: Final = f"{_OPTION} does not apply to a CheckpointMachine; set its `reading`"
_RUNNING: Final[dict[pytest.Item, CheckedTest]] = {}
"""The running tests that use the `checkpoint_oracle` fixture."""


def __dir__() -> list[str]:
    """List only the hooks and fixtures. pytest reads each listed name, which would import it."""
    return [name for name in globals() if name.startswith(("pytest_", "checkpoint_"))]


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the command-line and ini options."""
    text = (
        "reading (interpretation of the rules) that checkpoint_oracle uses; if repeated, a test "
        f"fails only when every reading rejects its trace (default: {DEFAULT_READING})"
    )
    group = parser.getgroup("clusckpt")
    group.addoption(_OPTION, action="append", default=[], metavar="NAME", help=text)
    parser.addini(_INI, f"default readings for {_OPTION}", type="args", default=[])
    for name, description in _SWITCHES.items():
        group.addoption(f"--{name.replace('_', '-')}", action="store_true", help=description)
        parser.addini(name, description, type="bool", default=name == "clusckpt_fail_undecided")


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers, and reject an unknown reading before any test runs.

    Raises:
        pytest.UsageError: if no built-in reading has a selected name.
    """
    config.addinivalue_line("markers", _MARKER)
    config.addinivalue_line("markers", _UNTESTED)
    config.pluginmanager.register(import_module(".pasting", __name__))
    if _selected_names(config):
        _selected_readings(config)


@pytest.fixture
def checkpoint_cluster(request: pytest.FixtureRequest) -> SmallCluster:
    """A small test cluster. To customize it, call it or use the checkpoint_cluster marker."""
    return built_in_cluster(request.node)


@pytest.fixture
def checkpoint_oracle(request: pytest.FixtureRequest) -> CheckpointOracle:
    """A test oracle. Call begin(cluster), then saw(...) per event; a violation fails the test."""
    oracle = CheckpointOracle(
        _selected_readings(request.config) or DEFAULT_READINGS,
        assume_failures=_is_on(request.config, "clusckpt_assume_failures"),
        strict=_is_on(request.config, "clusckpt_strict"),
        allow_untested=request.node.get_closest_marker("checkpoint_untested") is not None,
        default_cluster=partial(configured_cluster, request),
    )
    fail_undecided = _is_on(request.config, "clusckpt_fail_undecided")
    test = CheckedTest(request.node, oracle, fail_undecided=fail_undecided)
    _RUNNING[request.node] = test
    request.addfinalizer(oracle.close)  # noqa: PT021 - the fixture returns the oracle
    with suppress(pytest.FixtureLookupError):  # -p no:tmpdir
        test.temp_folders = request.getfixturevalue("tmp_path_factory")
    return oracle


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Check the verdict again after a test passes, in case it caught the oracle's exception."""
    __tracebackhide__ = True
    if item in _RUNNING:
        _RUNNING[item].after_call()


@pytest.hookimpl(trylast=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """Check the verdict for the last time, when no fixture can record another event."""
    __tracebackhide__ = True
    if item in _RUNNING:
        _RUNNING[item].after_teardown()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> Generator[None, Any]:
    """Attach the oracle's verdicts to a test before pytest creates its report."""
    test = _RUNNING.pop(item, None) if call.when == "teardown" else _RUNNING.get(item)
    if test:
        test.before_report(call.when, has_raised=call.excinfo is not None)
    # Not imported, because it is loaded already if the test ran a `CheckpointMachine`.
    if call.when == "call" and (machines := sys.modules.get("clusckpt.stateful.coverage")):
        _record_machines(item, machines.take_reports())
    outcome = yield
    if test and outcome.excinfo is None:
        test.after_report(outcome.get_result(), call.excinfo.value if call.excinfo else None)


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Print how many traces were checked and which rules they exercised."""
    # A test has one report of its teardown, with all properties, however many subtests it has.
    tests = [
        (report.nodeid, report.user_properties)
        for reports in terminalreporter.stats.values()
        for report in reports
        if getattr(report, "when", None) == "teardown"
    ]
    lines = summary_lines(tests, verbose=terminalreporter.config.getoption("verbose") > 0)
    if lines:
        terminalreporter.section("clusckpt")
    for line in lines:
        terminalreporter.write_line(line)


def _record_machines(item: pytest.Item, reports: Sequence[str]) -> None:
    """Attach the reports of the machines that a test ran, and the settings that they ignore."""
    item.user_properties += [(MACHINE_PROPERTY, report) for report in reports]
    if not reports:
        return
    if item.get_closest_marker("checkpoint_cluster"):
        add_note(item, _MARKER_ON_A_MACHINE)
    if _selected_names(item.config):
        add_general_note(item, _READING_OF_A_MACHINE)


def _is_on(config: pytest.Config, name: str) -> bool:
    return bool(config.getoption(name) or config.getini(name))


def _selected_names(config: pytest.Config) -> Sequence[str]:
    chosen: list[str] = config.getoption(_OPTION) or config.getini(_INI)
    return chosen


def _selected_readings(config: pytest.Config) -> list[Reading]:
    """Return the readings that the user named.

    Raises:
        pytest.UsageError: if no built-in reading has a selected name.
    """
    names = _selected_names(config)
    for name in names:
        if name not in READINGS:
            message = f"{_OPTION}: unknown reading {name!r}; expected one of {', '.join(READINGS)}"
            raise pytest.UsageError(message)
    return [READINGS[name] for name in dict.fromkeys(names)]
