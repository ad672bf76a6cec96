"""A failed example: its steps are printed within limits, and files hold the rest."""

import os
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from hashlib import sha256
from itertools import count
from pathlib import Path
from traceback import walk_tb
from typing import Final

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.messages.text import cut, escaped, printable, shell_command
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.stateful.printing import call_text, event_text
from clusckpt.stateful.reduction import Case
from clusckpt.testkit.next_steps import (
    MAX_SHOWN_TEST,
    PASTE_TITLE,
    ClassUnderTest,
    exclusion_advice,
    regression_test,
)
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Trace, TraceLine

NO_STEPS: Final = "# There are no steps to paste, because they would read after each call."

_MAX_LINES: Final = 16
_MAX_CHARACTERS: Final = 2000
_CUT_WIDTH: Final = 100


@dataclass(frozen=True)
class Failure:
    """An error, with what led to it. `case` and `start` lack the steps of a subclass's rules."""

    error: Exception
    trace: Trace
    case: Case
    start: Sequence[str]
    is_shrunk: bool = False
    decide: Callable[[], RuleBroken] | None = None
    """Tries the open choices on a violation, if that has yet to be done."""

    def decided(self) -> Failure:
        """Return the failure with the error that remains after the open choices are tried."""
        if self.decide is None:
            return self
        return replace(self, error=self.decide(), decide=None)

    def has_other_steps_than(self, original: Failure) -> bool:
        """Return whether the printed steps of an original failure no longer fit this one."""
        return self.is_shrunk or self.trace is not original.trace

    def steps(self, machine: str) -> list[str]:
        """Return Python source that reproduces the error."""
        if self.case.reads_at_end:
            return [NO_STEPS]
        calls = map(event_text, self.case.events)
        return [f"state = {machine}()", *self.start, *calls, "state.teardown()"]

    @property
    def cause(self) -> object:
        """What a simpler failure must have in common with this one."""
        if isinstance(self.error, RuleBroken):
            return type(self.error)
        if isinstance(self.error, SystemFault):
            return self.error.fault.kind
        frames = [(frame.f_code, line) for frame, line in walk_tb(self.error.__traceback__)]
        return type(self.error), frames[-1:]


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

    def next_steps(self, failure: Failure, factory: ClassUnderTest) -> list[str]:
        """Return the exclusion that skips a failure and, for a class, a regression test."""
        header = failure.trace.header
        calls = failure.case.events
        roots = [root.key for r in header.cluster.resources for root in r.registry_checkpoints]
        notes = exclusion_advice(header, calls, roots) if failure.is_shrunk else []
        if factory.name and not failure.case.reads_at_end:
            notes += self._regression_test_notes(failure, factory)
        return notes

    def _regression_test_notes(self, failure: Failure, factory: ClassUnderTest) -> list[str]:
        lines = list(failure.trace.lines)
        if not isinstance(failure.error, RuleBroken):
            # The trace lacks a call that raised an exception.
            lines += (TraceLine(0, call) for call in failure.case.events[-1:])
        test = "\n".join(regression_test(Trace(failure.trace.header, tuple(lines)), factory))
        if not test:
            return []
        if len(test) <= MAX_SHOWN_TEST:
            return [f"{PASTE_TITLE}\n{test}"]
        path = self._save_if_possible(f"{test}\n", ".txt")
        if path is None:
            return []
        return [f"A pytest test for it is in {escaped(str(path))}"]

    def short_steps(self, steps: Sequence[str]) -> list[str]:
        """Return the steps if they fit on a screen. Otherwise save them, and return an excerpt."""
        lines = [*printable(step).split("\n") for step in steps]
        fits_on_screen = len(lines) <= _MAX_LINES and sum(map(len, lines)) <= _MAX_CHARACTERS
        if fits_on_screen:
            return lines
        path = self._save_if_possible("".join(f"{step}\n" for step in steps), ".py")
        hidden = len(lines) - _MAX_LINES
        if hidden > 1:  # The first lines set up the cluster, and the last ones fail.
            lines[4 : 4 + hidden] = [f"# … {hidden} more lines"]
        where = f"; all are in {escaped(str(path))}" if path else ""
        return [*(cut(line, _CUT_WIDTH) for line in lines), f"# These steps are abbreviated{where}"]

    def _save_if_possible(self, text: str, suffix: str) -> Path | None:
        try:
            return self._save(text, suffix)
        except OSError, UnusableInput, ValueError:  # `trace_notes` gives the reason.
            return None

    def _save(self, text: str, suffix: str) -> Path | None:
        """Write a file that is named after its content. An existing file is never changed."""
        if self.folder is None:
            return None
        folder = Path(self.folder).absolute()
        content = text.encode()
        make_folder(folder)
        for number in count():
            digest = sha256(content + bytes(number)).hexdigest()
            path = folder / f"failure-{digest[:10]}{suffix}"
            if not os.path.lexists(path):
                write_file(path, content)
            if path.is_file() and path.read_bytes() == content:
                break
        return path


def start_lines(case: Case, default: Cluster, left_out: Sequence[str]) -> list[str]:
    """Return the printed steps that set up a case. The machine's default cluster needs none."""
    lines = []
    if case.is_empty:
        lines.append(call_text("reset", {"cluster": case.cluster, "registry": {}}))
    elif case.cluster != default:
        lines.append(call_text("reset", {"cluster": case.cluster}))
    if case.large_tree:
        lines.append(call_text("reset_with_large_tree", case.large_tree))
    lines.append(f"# skipped operations: {', '.join(left_out) or 'none'}")
    return lines
