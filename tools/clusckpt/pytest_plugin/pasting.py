"""Print the code in the failure of a `CheckpointMachine` once, and without pytest's `E` prefix."""

from __future__ import annotations

from traceback import walk_tb
from typing import Final

import pytest

_STEPS: Final = ("state = ", "state.", "# skipped operations", "# … ", "# These steps")
_STEP_TITLE: Final = "Failing test case:"


def pytest_runtest_makereport(
    item: pytest.Item, call: pytest.CallInfo[None]
) -> pytest.TestReport | None:
    """Move the code from the notes of the exception to a section below the traceback.

    This is a plugin of its own because it must run after the hook that finds the exception of a
    `unittest.TestCase`, and the main plugin's hook runs before that.
    """
    error = call.excinfo.value if call.excinfo else None
    if error is None or (machine := _failed_machine(error)) is None:
        return None
    from clusckpt.testkit.next_steps import (  # noqa: PLC0415 - slow to import
        NOT_REPRODUCIBLE,
        PASTE_TITLE,
    )

    notes: list[str] = getattr(error, "__notes__", [])
    steps = [note for note in notes if note.startswith(_STEPS)]
    tests = [note for note in notes if note.startswith(PASTE_TITLE)]
    if not steps and not tests:
        return None
    error.__notes__ = [note for note in notes if note not in {*steps, *tests, _STEP_TITLE}]
    try:
        report = pytest.TestReport.from_item_and_call(item, call)
    finally:
        error.__notes__ = notes
    if not hasattr(report.longrepr, "addsection"):
        return None
    # The test creates the class directly, so it lacks any preparation by `create_system`.
    has_calls = any(step.startswith("state.") for step in steps)
    if has_calls and not (tests and isinstance(getattr(machine, "create_system", None), type)):
        is_rare = NOT_REPRODUCIBLE in notes
        title = "The steps that failed:" if is_rare else "To repeat it with the machine:"
        report.longrepr.addsection(title, "\n".join(steps))  # type: ignore[union-attr]
    for test in tests:
        report.longrepr.addsection(*test.split("\n", 1))  # type: ignore[union-attr]
    return report


def _failed_machine(error: BaseException) -> object:
    """Return the machine that raised an error at the end of an example, or None."""
    frames = (frame for frame, _ in walk_tb(error.__traceback__))
    ours = (frame for frame in frames if frame.f_code.co_qualname == "Ending.teardown")
    return next((frame.f_locals.get("self") for frame in ours), None)
