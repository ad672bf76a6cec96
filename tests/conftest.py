"""How Hypothesis runs here, and which tests are left to a run of their own."""

import gc

import pytest
from hypothesis import settings

from tests.thorough import THOROUGH

# The profile that Hypothesis chose is the parent: in CI it is derandomized, and stays so. Without
# deadlines, because a loaded machine is not a bug.
settings.register_profile("untimed", parent=settings.default, deadline=None)
settings.load_profile("untimed")

collect_ignore = [
    "data/other_project",  # it has tests of its own, which tests/test_other_project.py runs
    "hives/hivex_program.py",  # it runs under Debian's own Python, which has hivex
]


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Mark the tests that take long."""
    for item in items:
        if item.name in THOROUGH:
            item.add_marker("thorough")


def pytest_collection_finish() -> None:
    """Spare the garbage collector the tests themselves, which stay to the end."""
    gc.freeze()
    gc.set_threshold(100_000, 50)
