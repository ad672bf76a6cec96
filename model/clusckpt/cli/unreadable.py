"""Traces that cannot be read: each format tells them beside the verdicts on the others."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any, Final
from xml.etree import ElementTree as ET

from rich.console import Console
from rich.markup import escape

from clusckpt.cli.app import tell
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import typed
from clusckpt.files.trace_file import TraceFile, trace_file
from clusckpt.pages.junit import DECLARATION, clean
from clusckpt_spec.formats.trace import TRACE_FORMAT

MAX_SNIFFED_BYTES: Final = 1 << 20
"""How much of a file is read to recognize its format."""


def read_trace(path: Path) -> TraceFile:
    """Open a trace; for a design, an export or a log, the error suggests `review`.

    Raises:
        UnusableInput: if the file has no valid trace header.
    """
    try:
        return trace_file(path)
    except UnusableInput as error:
        if not _is_review_input(path):
            raise
        problem = "a cluster design, export or log instead of a trace"
        advice = (
            f"run {typed(('clusckpt', 'review', str(path)))}; "
            "to convert a log to a trace, run clusckpt export DESIGN LOG --to trace"
        )
        raise UnusableInput(str(path), None, problem, f"a {TRACE_FORMAT} file", advice) from error


def _is_review_input(path: Path) -> bool:
    from clusckpt.importers.detection import EVERY_READER  # noqa: PLC0415 - as above
    from clusckpt.importers.reader import Contents  # noqa: PLC0415 - slow, and for errors only

    try:
        if not path.is_file():  # A pipe cannot be read twice.
            return False
        with path.open("rb") as file:
            contents = Contents(str(path), file.read(MAX_SNIFFED_BYTES))
        if any(reader.recognises(contents) for reader in EVERY_READER if reader.binary):
            return True
        # A damaged trace keeps its own error.
        if "clusckpt-trace" in contents.text or '"call"' in contents.text:
            return False
        return any(reader.recognises(contents) for reader in EVERY_READER)
    except (OSError, ValueError, UnusableInput):
        return False


def show_unreadable(console: Console, unreadable: Sequence[UnusableInput]) -> None:
    """Write why each of them cannot be read."""
    for reason in unreadable:
        console.print(f"[red]unreadable[/red] {escape(reason.message)}")


def described_unreadable(unreadable: Sequence[UnusableInput]) -> dict[str, Any]:
    """The same as a field of a report, if there are any."""
    told = [
        {"trace": one.path, "got": one.came, "allowed": one.allowed, "next": one.advice}
        | ({} if one.line is None else {"line": one.line})
        for one in unreadable
    ]
    return {"unreadable": told} if told else {}


def with_errors(suite: str, unreadable: Sequence[UnusableInput]) -> str:
    """A JUnit suite with one case more, an error, for each of them."""
    if not unreadable:
        return suite
    whole = ET.fromstring(suite)  # noqa: S314 - our own document
    for count in ("tests", "errors"):
        whole.set(count, str(int(whole.get(count, "0")) + len(unreadable)))
    for one in unreadable:
        case = ET.SubElement(whole, "testcase", classname="clusckpt check", name=clean(one.path))
        ET.SubElement(case, "error", type="unreadable", message=clean(one.message))
    ET.indent(whole)
    return f"{DECLARATION}\n{ET.tostring(whole, encoding='unicode')}\n"


def warn_of_unreadable(unreadable: Sequence[UnusableInput]) -> None:
    """Tell them on standard error, as any input that cannot be used."""
    for reason in unreadable:
        tell(*reason.lines)
