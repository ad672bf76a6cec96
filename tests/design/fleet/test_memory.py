"""Worker processes limit their memory."""

import subprocess
import sys

import pytest

from clusckpt.design.fleet.processes import MIN_ADDRESS_SPACE

TAKES = f"""
from mmap import MAP_ANONYMOUS, MAP_PRIVATE, mmap
from clusckpt.design.fleet.processes import bound_memory
{{}}
try:
    print(len(mmap(-1, {MIN_ADDRESS_SPACE}, MAP_PRIVATE | MAP_ANONYMOUS)))
except OSError as error:
    print(error.strerror)
"""


@pytest.mark.long(keep=["*-Cannot allocate memory"])
@pytest.mark.parametrize(
    ("before", "told"),
    [("", str(MIN_ADDRESS_SPACE)), ("bound_memory(jobs=1_000_000)", "Cannot allocate memory")],
)
def test_process_cannot_exceed_its_memory_limit(before: str, told: str) -> None:
    """The same allocation succeeds without the limit."""
    command = [sys.executable, "-c", TAKES.format(before)]
    done = subprocess.run(command, capture_output=True, text=True, check=True)  # noqa: S603 - ours

    assert done.stdout == f"{told}\n"
