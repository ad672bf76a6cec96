"""The failing programs that `--database` keeps, so that the next run begins with them."""

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Final

import msgspec

from clusckpt.files.atomic_write import make_folder, write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_checks import ClusterNames, event_faults, header_faults
from clusckpt.messages.secondary_output import secondary_output
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.sandbox import DEFAULT_SANDBOX, Sandbox
from clusckpt.testkit.conformance.suites.result import Finding
from clusckpt_spec.register import RuleID

MAX_SAVED_PROGRAM_BYTES: Final = 2**20
"""The maximum size of a saved program, in bytes."""


def save_last_program(directory: Path | None, findings: Sequence[Finding]) -> None:
    """Save the program of a run's last finding over that of an earlier run, or print a warning."""
    if directory is None:
        return
    last = findings[-1]
    number = sum(finding.rule is last.rule for finding in findings)
    path = directory / (f"{last.rule}-{number}.json" if number > 1 else f"{last.rule}.json")
    with secondary_output(f"save the program that violates {last.rule}"):
        make_folder(directory, "--database")
        write_file(path, msgspec.json.encode(last.execution.program), "--database")


def saved_programs(directory: Path, sandbox: Sandbox = DEFAULT_SANDBOX) -> Iterator[Program]:
    """Yield the programs saved in a directory, in rule order.

    Raises:
        UnusableInput: if a file does not contain a valid program.
    """
    for rule in RuleID:
        for path in (directory / f"{rule}.json", *sorted(directory.glob(f"{rule}-[0-9].json"))):
            if path.is_file():
                yield _load_program(path, sandbox)


def _load_program(path: Path, sandbox: Sandbox) -> Program:
    try:
        with path.open("rb") as stream:
            program = msgspec.json.decode(stream.read(MAX_SAVED_PROGRAM_BYTES), type=Program)
    except (OSError, msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise _unusable(path, f"an invalid saved program ({error})") from error
    names = ClusterNames.of(program.start.cluster)
    errors = [fault for _, fault in header_faults(program.header)]
    for event in program.events:
        errors += [fault for _, fault in event_faults(event, names)]
        names.learn(event)
    if errors:
        raise _unusable(path, errors[0].came)
    sandbox.confine(program, str(path))
    return program


def _unusable(path: Path, came: str) -> UnusableInput:
    allowed = "a program saved by clusckpt conform --database"
    return UnusableInput(
        str(path), None, came, allowed, "delete the file, or choose another --database"
    )
