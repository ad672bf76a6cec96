"""Which tests are the main ones, and the pytest plugin that restricts a run to them.

`bash .ci/test` loads the plugin; `bash .ci/test --all` and a plain `pytest` do not.
"""

from pathlib import Path
from typing import Final

import pytest

MAIN: Final = (
    # The specification, and its proofs under mscs-page.
    "spec",
    "tests/spec/api",
    "tests/spec/prose/test_notation.py",
    "tests/spec/prose/test_pages.py",
    "tests/spec/system/test_compiler.py",
    "tests/spec/test_ambiguities.py",
    "tests/spec/test_incidents.py",
    "tests/spec/test_readings.py",
    "tests/spec/test_register.py",
    "tests/spec/test_sources.py",
    "tests/proofs/test_engine.py",
    "tests/proofs/test_seven_rules.py",
    "tests/proofs/test_survival.py",
    # The reference model, and its agreement with the specification.
    "model/clusckpt_model",
    "tests/model",
    "tests/proofs/agreement/test_comparison.py",
    # The state machine.
    "tests/stateful/test_machine.py",
    # The oracle.
    "tests/checking/test_check.py",
    "tests/checking/test_histories.py",
    "tests/oracle/ordering/test_linearizability.py",
    "tests/oracle/test_api.py",
    "tests/oracle/blame",
    "tests/oracle/decision/test_judgement.py",
    "tests/oracle/decision/test_passes.py",
    "tests/oracle/preparation",
    "tests/oracle/test_replay.py",
    "tests/pytest_plugin",
    # The review.
    "tests/design/advice",
    "tests/design/collisions/test_conflicts.py",
    "tests/design/collisions/test_properties.py",
    "tests/design/coverage",
    "tests/design/review/test_designs.py",
    "tests/design/review/test_export_samples.py",
    "tests/design/review/test_missing.py",
    "tests/design/review/test_report.py",
    # Each command.
    "tests/cli/test_every_command.py",
)
"""Files and folders. Their tests need only pytest and the dependencies of clusckpt itself."""

_PATHS: Final = tuple(Path(__file__).resolve().parents[2] / name for name in MAIN)


def case(*values, thorough):
    """Return one case for `parametrize`, which is marked if it is one of the slowest."""
    return pytest.param(*values, marks=[pytest.mark.thorough] if thorough else [])


def sampled(values, *kept):
    """Return cases for `parametrize`. The gate runs only the kept ones."""
    assert all(value in values for value in kept)
    return [
        value if value in kept else pytest.param(value, marks=pytest.mark.repeated)
        for value in values
    ]


def is_main(item):
    """Return whether `bash .ci/test` runs a test."""
    return _has_main_tests(item.path) and not any(
        map(item.get_closest_marker, ("thorough", "repeated"))
    )


def _has_main_tests(path):
    path = path.resolve()
    return any(path.is_relative_to(main) or main.is_relative_to(path) for main in _PATHS)


def pytest_configure(config):
    """Reject an argument that names no main test, because its imports may not be installed."""
    if config.args_source is pytest.Config.ArgsSource.ARGS:
        for argument in config.args:
            path = config.invocation_params.dir / argument.partition("::")[0]
            if path.exists() and not _has_main_tests(path):
                message = f"{argument} has no main tests; add --all to run it"
                raise pytest.UsageError(message)


def pytest_ignore_collect(collection_path):
    """Skip the other files without importing them."""
    return None if _has_main_tests(collection_path) else True


def pytest_collection_modifyitems(config, items):
    """Deselect the tests that are marked as `thorough` or `repeated`."""
    slow = dict.fromkeys(item for item in items if not is_main(item))
    config.hook.pytest_deselected(items=list(slow))
    items[:] = [item for item in items if item not in slow]


def pytest_report_header():
    """Say that this run is not complete."""
    return "selection: the main tests; `bash .ci/test --all` runs every test"
