"""Write a slice as a trace (`NAME.slice.jsonl`) and as a test vector (`NAME.vector.json`)."""

from dataclasses import dataclass
from pathlib import Path

import msgspec

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.oracle.verdict import Slice
from clusckpt.testkit.vectors.from_trace import NoVector, regression_vector
from clusckpt_model.rules import Rulebook


@dataclass(frozen=True, slots=True)
class WrittenSlice:
    """The files written for a slice. If `vector` is None, `why_no_vector` gives the reason."""

    trace: Path
    vector: Path | None = None
    why_no_vector: str = ""


def slice_file_names(name: str) -> tuple[str, str]:
    """Return the file names of a slice's trace and test vector."""
    return f"{name}.slice.jsonl", f"{name}.vector.json"


def write_slice(
    folder: Path, name: str, found: Slice, rules: Rulebook, why_no_vector: str = ""
) -> WrittenSlice:
    """Write a slice and the regression vector derived from it.

    Args:
        folder: created if it does not exist.
        name: the base name of the files.
        found: the slice.
        rules: the rulebook of the reading that finds its violation.
        why_no_vector: a reason to write only the slice.

    Raises:
        UnusableInput: if the slice cannot be written. For the vector, a warning is printed.
    """
    trace, vector = (folder / file for file in slice_file_names(name))
    make_folder(folder, "--slice")
    write_file(trace, dump_trace(found.trace).encode(), "--slice")
    with secondary_output(f"write the test vector {vector}") as writing:
        vector.unlink(missing_ok=True)  # An old vector would not belong to the new slice.
        if why_no_vector:
            return WrittenSlice(trace, None, why_no_vector)
        try:
            file = regression_vector(found, rules, name)
        except NoVector as reason:
            return WrittenSlice(trace, None, str(reason))
        content = msgspec.json.format(msgspec.json.encode(file), indent=1) + b"\n"
        write_file(vector, content, "--slice")
    if writing.failed:
        return WrittenSlice(trace, None, "no vector: see the warning above")
    return WrittenSlice(trace, vector)
