"""Time `check` on the logs of days and of a month, and `prove`.

    python -m tests.benchmarks.long_logs [PYTHON]

PYTHON is the interpreter of another version, which then runs each command too.
"""

import sys
import tempfile
from pathlib import Path

from tests.benchmarks.scale import DATA, command
from tests.support.checking.long_logs import write_logs

LOGS = {
    "an idle month of one resource": {"hours": 720},
    "an idle day of ten resources": {"hours": 24, "resources": 10},
    "a busy day of 100,000 lines": {"hours": 24, "writes": 41_000, "read_period": 300.3},
    "a day that is polled every 30 seconds": {"hours": 24, "writes": 400, "poll_period": 30},
}


def compare(title, *arguments):
    """Run a command with each version."""
    command(title, *arguments)
    for python in sys.argv[1:]:
        command("  the other version", *arguments, python=python)


def main():
    """Print one line for each measurement."""
    for title, shape in LOGS.items():
        with tempfile.TemporaryDirectory() as folder:
            compare(title, "check", *write_logs(Path(folder), **shape))
    compare("a late violation in 300 lines", "check", "--strict", DATA / "late-violation.jsonl.gz")
    compare("prove --jobs 1", "prove", "--jobs", "1")


if __name__ == "__main__":
    main()
