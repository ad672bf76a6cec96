"""Load the bundled traces, which record field incidents and cases from articles and blogs."""

from functools import cache
from importlib import resources
from importlib.resources.abc import Traversable
from typing import Final

from clusckpt.files.trace_file import load_trace
from clusckpt_spec.formats.trace import Trace

SUFFIX: Final = ".jsonl"


def data_file(name: str) -> Traversable:
    """Return a file or folder in the package's data directory."""
    return resources.files("clusckpt").joinpath("data", name)


def bundled_names() -> list[str]:
    """Return the sorted names of the bundled traces."""
    files = data_file("incidents").iterdir()
    return sorted(file.name.removesuffix(SUFFIX) for file in files if file.name.endswith(SUFFIX))


@cache
def bundled_trace(name: str) -> Trace:
    """Load a bundled trace by name.

    >>> bundled_trace("rc03-optimizer-edits-lost").header.incident
    'RC03'
    """
    with resources.as_file(data_file("incidents").joinpath(name + SUFFIX)) as path:
        return load_trace(path)
