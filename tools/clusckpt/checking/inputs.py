"""Open trace files, and explain why a file is not a trace."""

from collections.abc import Sequence
from pathlib import Path
from typing import Final

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.logs import Log, read_logs
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.messages.text import shell_command
from clusckpt_spec.formats.check import UnreadableTrace
from clusckpt_spec.formats.trace import TRACE_FORMAT
lazy from clusckpt.importers.detection import ALL_READERS
lazy from clusckpt.importers.reader import FileContents

MAX_SNIFFED_BYTES: Final = 1 << 20
"""How much of a file is read to recognize its format."""


def read_trace(logs: Sequence[Log]) -> TraceFile:
    """Open a trace. For a design, an export or a log, the error suggests `review`.

    Raises:
        UnusableInput: The file has no valid trace header.
    """
    try:
        return read_logs(logs)
    except UnusableInput as error:
        if is_review_input(path := Path(error.path)):
            raise review_input_error(path) from error
        if error.came.startswith("an event instead of"):
            error.advice = f"also pass one file that has only the header, or {error.advice}"
        raise


def unreadable_error(entry: UnreadableTrace) -> UnusableInput:
    """Return the error that an entry of the report describes."""
    return UnusableInput(
        entry.trace, entry.line, entry.got, entry.allowed, entry.next, entry.summary
    )


def is_review_input(path: Path) -> bool:
    """Return whether an importer recognizes the start of a file."""
    try:
        if not path.is_file():  # A pipe cannot be read twice.
            return False
        with path.open("rb") as file:
            contents = FileContents(str(path), file.read(MAX_SNIFFED_BYTES))
        if any(reader.recognises(contents) for reader in ALL_READERS if reader.binary):
            return True
        # A damaged trace keeps its own error.
        if "clusckpt-trace" in contents.text or '"call"' in contents.text:
            return False
        return any(reader.recognises(contents) for reader in ALL_READERS)
    except OSError, ValueError, UnusableInput:
        return False


def review_input_error(path: Path) -> UnusableInput:
    """Return the error for a design, an export or a log that was passed as a trace."""
    problem = "a cluster design, export or log instead of a trace"
    advice = (
        f"run {shell_command(('clusckpt', 'review', str(path)))}; "
        "to convert a log to a trace, run clusckpt export DESIGN LOG --to trace"
    )
    return UnusableInput(str(path), None, problem, f"a {TRACE_FORMAT} file", advice)
