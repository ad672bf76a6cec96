"""Run the tests that execute our scripts in PowerShell 7 against a mock cluster."""

import shutil
import sys
from pathlib import Path

import pytest

from tests.support.samples import matching

TESTS = Path(__file__).parents[2] / "project" / "powershell"


def main(*arguments: str) -> int:
    """Run the tests, passing the arguments to pytest. Without `pwsh`, report that none ran."""
    if shutil.which("pwsh") is None:
        print("no script ran: pwsh is not on the path", file=sys.stderr)  # noqa: T201
        return 2
    return pytest.main([*map(str, matching(TESTS, "test_run_*.py")), *arguments])


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
