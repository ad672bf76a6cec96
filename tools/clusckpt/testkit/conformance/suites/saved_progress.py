"""The progress file of the quick suite, and the conditions for resuming from it.

A report must be about the build that ran. So the file identifies the run, and is deleted as soon
as the last case has finished.
"""

from collections.abc import Collection, Iterable
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import msgspec

from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.suites.quick_cases import EARLIER_SUITES, SUITE, Case
from clusckpt_spec.formats.adapter import Capabilities

PROGRESS_FILE: Final = "progress.json"

_CODE = "ClusterResourceControl"
_MOVE = "MoveClusterGroup"
_EARLIER_NEEDS: Final = {"dependency-order": _CODE, "32-bit-view": _MOVE, "key-container": _MOVE}
"""The calls that cases no longer need since quick/4."""


class Progress(msgspec.Struct):
    """The identity of a run, and each finished case's trace, refused calls and time.

    `run` names the suite, the implementation and the key prefix. `command` has the arguments that
    affect the run, and `files` the size and modification time of each file among them. Releases up
    to 0.5.0 wrote only the first four fields.
    """

    run: str
    traces: dict[str, str] = {}
    refused: dict[str, dict[str, int]] = {}
    refusals: dict[str, dict[str, str]] = {}
    times: dict[str, str] = {}
    capabilities: Capabilities | None = None
    command: tuple[str, ...] = ()
    files: dict[str, tuple[int, int]] = {}

    @property
    def suite(self) -> str:
        """The suite with which the run began. A resumed run claims no later one."""
        return self.run.partition(" ")[0]

    def add(self, name: str, execution: Execution) -> None:
        """Record a finished case."""
        if not self.traces:
            # A file that changes during the first case is an output of the adapter, such as a log.
            self.files = dict(file_stamps(self.files).items() & self.files.items())
        self.traces[name] = dump_trace(execution.trace)
        self.refused[name] = dict(+execution.unsupported)
        self.refusals[name] = dict(execution.refusals)
        self.times[name] = _timestamp(datetime.now(UTC))

    def difference(self, new: Progress, *, selects: bool) -> str:
        """Return why a new run is not a continuation of this one, or an empty string.

        `selects` is true if the new run names cases, which no earlier release could do.
        """
        if self.run not in {new.run.replace(SUITE, name, 1) for name in (SUITE, *EARLIER_SUITES)}:
            return f"the saved progress is of {self.run}"
        if self.capabilities not in (None, new.capabilities):
            return "the adapter declares other capabilities than in the saved run"
        if self.command != new.command if self.capabilities else selects:
            return "the saved run had another command line"
        changed = [name for name, stamp in self.files.items() if new.files.get(name) != stamp]
        return f"{', '.join(changed)} changed since the saved run" if changed else ""


def load_progress(path: Path) -> Progress:
    """Read a progress file.

    Raises:
        UnusableInput: if it cannot be read.
    """
    try:
        saved = msgspec.json.decode(path.read_bytes(), type=Progress)
        written = _timestamp(datetime.fromtimestamp(path.stat().st_mtime, UTC))
    except (OSError, ValueError, RecursionError, msgspec.DecodeError) as error:
        advice = "delete it to start again, or use another --artifacts"
        raise UnusableInput(
            str(path), None, f"an unreadable file ({error})", "saved progress", advice
        ) from error
    saved.times = {name: saved.times.get(name, written) for name in saved.traces}
    return saved


def ran_in(suite: str, case: Case, calls: Collection[str]) -> bool:
    """Return whether an earlier suite ran a case that the current one runs with these calls."""
    needed = _EARLIER_NEEDS.get(case.name)
    return case.since <= int(suite.partition("/")[2]) and (needed is None or needed in calls)


def file_stamps(words: Iterable[str]) -> dict[str, tuple[int, int]]:
    """Return the size and modification time of each file that a word of a command names."""
    stamps = {}
    for word in words:
        with suppress(OSError, ValueError):  # the word is not a valid path
            if (path := Path(word)).is_file():
                stamps[word] = path.stat().st_size, path.stat().st_mtime_ns
    return stamps


def _timestamp(moment: datetime) -> str:
    return moment.strftime("%Y-%m-%dT%H:%M:%SZ")
