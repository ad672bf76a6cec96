"""Slices written to a folder: `NAME.slice.jsonl` for the oracle, `NAME.vector.json` as a test."""

from dataclasses import dataclass
from pathlib import Path

import msgspec

from clusckpt.core.rules import Rulebook
from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.trace_file import dump_trace
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.vectors.from_trace import NoVector, regression_vector


@dataclass(frozen=True, slots=True)
class WrittenSlice:
    """Where a slice was written; `why_no_vector` says why there is no `vector`."""

    trace: Path
    vector: Path | None = None
    why_no_vector: str = ""


def names_of_files(name: str) -> tuple[str, str]:
    """The names of the two files of a slice that is called so."""
    return f"{name}.slice.jsonl", f"{name}.vector.json"


def write_slice(folder: Path, name: str, found: Slice, rules: Rulebook) -> WrittenSlice:
    """Write a slice, and the regression vector that is made from it.

    Args:
        folder: made if it is not there.
        name: what the files are called.
        found: the slice.
        rules: the rulebook of the reading that finds its violation.

    Raises:
        UnusableInput: if the folder cannot be written to.
    """
    trace, vector = (folder / file for file in names_of_files(name))
    make_folder(folder, "--slice")
    write_file(trace, dump_trace(found.trace).encode(), "--slice")
    try:
        file = regression_vector(found, rules, name)
    except NoVector as reason:
        vector.unlink(missing_ok=True)
        return WrittenSlice(trace, None, str(reason))
    content = msgspec.json.format(msgspec.json.encode(file), indent=1) + b"\n"
    write_file(vector, content, "--slice")
    return WrittenSlice(trace, vector)
