"""Configure Hypothesis, test collection and the marking of slow tests."""

import gc

import pytest
from hypothesis import settings

from tests.programs import perl
from tests.thorough import THOROUGH

# Inherit from the profile that Hypothesis chose, so that CI stays derandomized. Deadlines are off,
# because a loaded machine is not a bug.
settings.register_profile("untimed", parent=settings.default, deadline=None)
settings.load_profile("untimed")

collect_ignore = [
    "data/other_project",  # it has tests of its own, which tests/test_other_project.py runs
    "hives/hivex_program.py",  # it runs under Debian's own Python, which has hivex
]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the slow tests as `thorough`."""
    for item in items:
        if item.name in THOROUGH:
            item.add_marker("thorough")


def pytest_runtest_setup(item):
    """Require Perl for the released command line that runs the Perl adapter."""
    if hasattr(item, "callspec") and " -- perl " in str(item.callspec.params.get("line")):
        perl()


def pytest_collection_finish() -> None:
    """Exclude the collected tests from garbage collection, since they live until the end."""
    gc.freeze()
    gc.set_threshold(100_000, 50)
