"""Configure Hypothesis and test collection."""

import gc
import os
import sys
from unittest.mock import patch

import hypothesis
import pytest
from hypothesis import HealthCheck, given, settings, strategies
from hypothesis.internal.conjecture import providers

from clusckpt.messages.secondary_output import RAISE_VARIABLE

pytest_plugins = [
    "tests.support.suite.selection",
    "tests.support.suite.costs",
    "tests.support.suite.missing_tools",
]

# Deadlines are off, because a loaded machine is not a bug.
_COMMON = {
    "database": None,
    "deadline": None,
    "print_blob": True,
    "suppress_health_check": [HealthCheck.too_slow],
}
settings.register_profile("seeded", derandomize=True, **_COMMON)
settings.register_profile("random", derandomize=False, **_COMMON)
settings.load_profile("seeded")

# A pytest subprocess does not read this file. With CI set, Hypothesis seeds its tests too.
os.environ.setdefault("CI", "true")

# In a user's run, an internal error in a secondary output is only reported.
os.environ[RAISE_VARIABLE] = "1"

# Hypothesis also draws literals from every project module that is imported, so the examples of a
# seeded test would depend on the tests that ran before it in the same worker. There is no setting
# for this.
_NO_CONSTANTS = providers.Constants()
providers._get_local_constants = lambda: _NO_CONSTANTS  # noqa: SLF001 - see above

# Hypothesis keeps pytest from rewriting it, so a nested pytest would warn that it comes too late.
hypothesis.__doc__ += "PYTEST_DONT_REWRITE"

_GENERATING = "tests/routes/", "tests/stateful/", "tests/testkit/"
_AWKWARD_PROGRAMS = [
    *(
        f"{module}.{kind}_programs"
        for module in (
            "clusckpt.stateful.fixed_runner",
            "clusckpt.testkit.conformance.suites.search_loop",
        )
        for kind in ("wide", "long", "update")
    ),
    "clusckpt.stateful.fixed_runner.catalogue_programs",
    "clusckpt.testkit.conformance.suites.awkward_search.catalogue_programs",
]

collect_ignore = [
    "data/queries",  # they are query files, and some import their neighbours
    "data/classes/downstream-project",  # test_other_project.py runs its tests
    "support/hives/hivex_program.py",  # it runs under Debian's own Python, which has hivex
]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_logreport(report):
    """Keep our plugin's summary out of the output. It would describe the gaps of test doubles."""
    report.user_properties.clear()


def pytest_collection_finish() -> None:
    """Exclude the collected tests from garbage collection, since they live until the end."""
    # Hypothesis warns if its first test comes after `gc.freeze`, which hides its own references.
    given(strategies.none())(lambda _: None)()
    gc.freeze()
    gc.set_threshold(100_000, 50)


def pytest_runtest_logfinish():
    """Free what a test left behind.

    The oracle's caches are cyclic. With the high thresholds above, those of hundreds of tests
    would otherwise pile up. The young generations are enough, and cost little to scan.
    """
    gc.collect(1)


@pytest.fixture
def machine_steps(monkeypatch):
    """Let a machine print its calls on `state`, as it does if no pytest test fits in the report."""
    monkeypatch.setattr("clusckpt.stateful.failures.MAX_SHOWN_TEST", 0)


@pytest.fixture
def generous_patience(monkeypatch):
    """On a busy machine, a correct thread under `watch` can make no progress for ten seconds."""
    monkeypatch.setattr("clusckpt.pytest_plugin.writers.PATIENCE", 60)


@pytest.fixture
def no_slices(monkeypatch):
    """Do not minimize a violating trace, which takes a third of a check."""
    monkeypatch.setattr("clusckpt.checking.additions.with_slice", lambda checked, _: checked)


@pytest.fixture
def awkward_data():
    """Let `conform` and the machine run their awkward data and large programs, as users do."""


@pytest.fixture(autouse=True)
def _no_awkward_data(request):
    """Leave those programs out unless a test asks for them. They take most of a short run."""
    if request.node.nodeid.startswith(_GENERATING) and "awkward_data" not in request.fixturenames:
        monkeypatch = request.getfixturevalue("monkeypatch")
        for name in _AWKWARD_PROGRAMS:
            monkeypatch.setattr(name, lambda *_, **__: [])


@pytest.fixture(autouse=True, scope="session")
def _captured_progress():
    """Let pytest capture the progress lines of machines, whose violations are expected here."""
    with patch("clusckpt.stateful.shrinking.print_uncaptured", _print_to_stderr):
        yield


def _print_to_stderr(text):
    sys.stderr.write(f"{text}\n")
