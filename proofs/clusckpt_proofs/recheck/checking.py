"""Check one certificate file: solve or execute it, and compare it with the specification."""

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import msgspec

from clusckpt_proofs.recheck.directory import content_of
from clusckpt_proofs.recheck.execution import execution_fault
from clusckpt_proofs.recheck.expectation import required_obligations
from clusckpt_proofs.recheck.findings import Finding, Status, difference, disagreement
from clusckpt_proofs.recheck.records import Certificate, File, Run
from clusckpt_proofs.recheck.solvers import SOLVERS, unsafe_reason, with_assertions
from clusckpt_proofs.recheck.statement import FormulaMatcher, equations


@dataclass(frozen=True)
class Task:
    """A file to check and the obligations that use it (`serves`).

    For a satisfiable formula, `runs` holds the runs that must satisfy it.
    """

    directory: Path
    file: File
    runs: tuple[File, ...]
    serves: tuple[Certificate, ...]
    milliseconds: int


_COMPARISON = FormulaMatcher()


def check_files(tasks: list[Task]) -> list[Finding]:
    """Return the findings for a batch of files."""
    return [*_check_file(task) for task in tasks]


def _check_file(task: Task) -> Iterator[Finding]:
    content = content_of(task.directory, task.file)
    if content is None:
        return  # `file_faults` reports the missing file.
    if task.file.expected == "executes":
        yield from _run_faults(task, content)
        return
    text = content.decode("ascii", "replace")
    reason = unsafe_reason(text)
    if reason is not None:
        yield disagreement(task.file.path, reason)
        return
    answers = list(_solver_faults(task, text))
    yield from answers
    if any(finding.status is Status.DISAGREES for finding in answers):
        return
    if task.file.expected == "unsat":
        yield from _formula_faults(task, text)
    for file in task.runs:
        yield from _model_faults(task, text, file)


def _solver_faults(task: Task, text: str) -> Iterator[Finding]:
    """Yield a finding for each solver that does not return the expected result."""
    about = f" (obligation {task.serves[0].name})" if task.serves else ""
    for name, answer_of in SOLVERS.items():
        answer = answer_of(text, task.milliseconds)
        if answer.startswith("unknown"):
            yield Finding(Status.UNKNOWN, task.file.path, f"{name} returned {answer}{about}")
        elif answer != task.file.expected:
            message = f"{name} returned {answer}, expected {task.file.expected}{about}"
            yield disagreement(task.file.path, message)


def _formula_faults(task: Task, text: str) -> Iterator[Finding]:
    """Yield a finding for each required obligation whose formula differs from the file's."""
    for entry in task.serves:
        required = required_obligations(entry.reading).get(entry.name)
        if required is not None and (
            required.refutation is None or not _COMPARISON.matches(text, required.refutation())
        ):
            yield difference(entry.name, f"{task.file.path} does not match the specification")


def _run_faults(task: Task, content: bytes) -> Iterator[Finding]:
    run = _decode_run(content)
    if run is None:
        yield disagreement(task.file.path, "invalid run file")
        return
    fault = execution_fault(run)
    if fault is not None:
        # A run that the current specification does not require may use older clauses.
        known = any(entry.name in required_obligations(entry.reading) for entry in task.serves)
        yield (disagreement if known else difference)(task.file.path, fault)
    for entry in task.serves:
        required = required_obligations(entry.reading).get(entry.name)
        same_system = (run.reading, run.specification) == (entry.reading, entry.specification)
        if not same_system or (
            required is not None and not (required.shows and required.shows(run))
        ):
            message = f"{task.file.path} is not a run for this obligation"
            yield Finding(Status.DISAGREES, entry.name, message, file=task.file.path)


def _model_faults(task: Task, text: str, file: File) -> Iterator[Finding]:
    """Yield a finding unless the run in `file` satisfies the formula in `text`."""
    run = _decode_run(content_of(task.directory, file) or b"")
    if run is None or execution_fault(run) is not None:
        return  # The check of the run file reports this.
    answer = SOLVERS["z3"](with_assertions(text, equations(run, text)), task.milliseconds)
    if answer.startswith("unknown"):
        yield Finding(
            Status.UNKNOWN, file.path, f"z3 returned {answer} for this run and {task.file.path}"
        )
    elif answer != "sat":
        yield disagreement(file.path, f"the run does not satisfy the formula in {task.file.path}")


def _decode_run(content: bytes) -> Run | None:
    try:
        return msgspec.json.decode(content, type=Run)
    except msgspec.DecodeError, UnicodeDecodeError, RecursionError:
        return None
