"""A failed example: its steps are printed within limits, and files hold the rest."""

import os
from collections.abc import Sequence
from dataclasses import dataclass
from hashlib import sha256
from itertools import count, starmap
from pathlib import Path
from typing import Final

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import cut, escaped, printable, shell_command
from clusckpt.files.trace_file import dump_trace
from clusckpt.stateful.printing import call_text
from clusckpt_spec.formats.trace import Trace

Call = tuple[str, dict[str, object]]
"""The name of a method of the machine, and its arguments."""

_MAX_LINES: Final = 16
_MAX_CHARACTERS: Final = 2000
_CUT_WIDTH: Final = 100


@dataclass(frozen=True)
class Failure:
    """An error, with what led to it. `start` and `calls` lack the steps of a subclass's rules."""

    error: Exception
    trace: Trace
    start: Sequence[str]
    calls: Sequence[Call]

    def steps(self, machine: str) -> list[str]:
        """Return Python source that reproduces the error."""
        calls = starmap(call_text, self.calls)
        return [f"state = {machine}()", *self.start, *calls, "state.teardown()"]


@dataclass(frozen=True)
class Artifacts:
    """The folder for the files of a failure, and the options that `clusckpt check` needs."""

    folder: str | Path | None
    check_options: Sequence[str] = ()

    def trace_notes(self, trace: Trace) -> list[str]:
        """Save a trace, and return the line that points to it."""
        try:
            path = self._save(dump_trace(trace), ".jsonl")
        except (OSError, UnusableInput, ValueError) as error:
            return [f"The full trace could not be saved: {cut(str(error), 200)}"]
        command = shell_command(("clusckpt", "check", *self.check_options, str(path)))
        return [f"Full trace: {escaped(command)}"] if path else []

    def short_steps(self, steps: Sequence[str]) -> list[str]:
        """Return the steps if they fit on a screen. Otherwise save them, and return an excerpt."""
        lines = [line for step in steps for line in printable(step).split("\n")]
        if len(lines) <= _MAX_LINES and sum(map(len, lines)) <= _MAX_CHARACTERS:
            return lines
        try:
            path = self._save("".join(f"{step}\n" for step in steps), ".py")
        except (OSError, UnusableInput, ValueError):  # `trace_notes` gives the reason
            path = None
        if (hidden := len(lines) - _MAX_LINES) > 1:
            lines[4 : 4 + hidden] = [f"# … {hidden} more lines"]
        where = f"; all are in {escaped(str(path))}" if path else ""
        return [*(cut(line, _CUT_WIDTH) for line in lines), f"# These steps are abbreviated{where}"]

    def _save(self, text: str, suffix: str) -> Path | None:
        """Write a file that is named after its content. An existing file is never changed."""
        if self.folder is None:
            return None
        folder, content = Path(self.folder).absolute(), text.encode()
        make_folder(folder)
        for number in count():
            digest = sha256(content + bytes(number)).hexdigest()
            path = folder / f"failure-{digest[:10]}{suffix}"
            if not os.path.lexists(path):
                write_file(path, content)
            if path.is_file() and path.read_bytes() == content:
                break
        return path
