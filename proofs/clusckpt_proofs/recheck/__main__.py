"""The command line of `python -m clusckpt_proofs.recheck DIRECTORY`."""

import argparse
import os
import sys
from collections.abc import Sequence
from importlib.util import find_spec
from pathlib import Path

from rich.console import Console
from rich.progress import Progress

from clusckpt_proofs.recheck.findings import Finding, Status, Unusable, overall
from clusckpt_proofs.recheck.older_versions import (
    accept_differences,
    completeness_faults,
    induction_faults,
    summarize_differences,
)
from clusckpt_spec.system.workers import WorkerCrashed, in_parallel
lazy from clusckpt_proofs.recheck import coverage
lazy from clusckpt_proofs.recheck.checking import check_files
lazy from clusckpt_proofs.recheck.directory import file_faults, load
lazy from clusckpt_proofs.recheck.expectation import fingerprint, required_obligations
lazy from clusckpt_proofs.recheck.solvers import versions

DESCRIPTION = """Verify the certificates written by `clusckpt prove --certificates`, independently
of the proof engine. Run Z3 and cvc5 on every SMT-LIB file, replay every run, and compare the
results with the manifest, the rule register and the specification. Certificates from an earlier
version are verified against the specification that they were generated from; differences from the
current specification are reported but are not failures. A set that may be incomplete fails."""
STATUSES = """Exit status: 0 all certificates are valid, 1 a check failed, 2 invalid input or cvc5
is not installed, 3 a solver returned unknown or timed out."""
TIMEOUT_SECONDS = 20.0
INTERRUPTED = 130
"""The conventional exit status after Ctrl-C."""


def main(arguments: Sequence[str] | None = None) -> int:
    """Check a directory, print the findings and return the exit status."""
    options = _parser().parse_args(arguments)
    console = Console(highlight=False, soft_wrap=True)
    try:
        _require_cvc5()
        findings = recheck(options.directory, options.jobs, round(options.timeout * 1000), console)
    except (Unusable, OSError) as error:
        print(f"recheck: {error}", file=sys.stderr)  # noqa: T201 - the command's message
        return Status.UNUSABLE
    except WorkerCrashed as error:
        print(f"recheck: {error}", file=sys.stderr)  # noqa: T201 - the command's message
        return Status.UNKNOWN
    except KeyboardInterrupt:
        return INTERRUPTED
    for line in summarize_differences(item for item in findings if item.status is Status.AGREES):
        console.print(line, markup=False)
    findings = [item for item in findings if item.status is not Status.AGREES]
    for finding in findings:
        console.print(f"{finding.status.name.lower():9} {finding}", markup=False)
    status = overall(findings)
    noun = "finding" if len(findings) == 1 else "findings"
    console.print(f"recheck: {len(findings)} {noun}; {status.name.lower()}")
    return status


def recheck(directory: Path, jobs: int, milliseconds: int, console: Console) -> list[Finding]:
    """Check all certificates, showing a progress bar on a terminal.

    Raises:
        Unusable: if the manifest is missing or invalid.
        WorkerCrashed: if a worker process exits unexpectedly.
    """
    manifest = load(directory)
    coverage.require_readings(manifest)
    solver_versions = ", ".join(f"{name} {version}" for name, version in versions().items())
    extra = len(coverage.unrequired_obligations(manifest))
    console.print(
        f"recheck: {len(manifest.obligations)} obligations ({extra} not required by the current "
        f"specification) under {', '.join(manifest.readings)}, "
        f"{len(manifest.files)} files, {solver_versions}"
    )
    findings = [
        *file_faults(directory, manifest),
        *coverage.obligation_faults(manifest),
        *coverage.rule_faults(manifest),
    ]
    batches = coverage.tasks(directory, manifest, milliseconds)
    results: dict[int, list[Finding]] = {}
    terminal = Console(stderr=True)
    with Progress(console=terminal, transient=True, disable=not terminal.is_terminal) as progress:
        bar = progress.add_task("checking", total=len(manifest.files))
        for number, batch_findings in in_parallel(check_files, batches, jobs):
            results[number] = batch_findings
            progress.advance(bar, len(batches[number]))
    findings += [*results[number] for number in sorted(results)]
    if manifest.specification == fingerprint(manifest.readings):
        return findings
    for reading in manifest.readings:
        findings += completeness_faults(manifest, reading, required_obligations(reading))
    return [*induction_faults(directory, manifest), *accept_differences(manifest, findings)]


def _require_cvc5() -> None:
    if find_spec("cvc5") is None:
        message = "cvc5 is not installed; install it with: python -m pip install cvc5"
        raise Unusable(message)


def _parser() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(
        prog="python -m clusckpt_proofs.recheck", description=DESCRIPTION, epilog=STATUSES
    )
    parser.add_argument("directory", type=Path, metavar="FOLDER", help="the folder of certificates")
    cores = os.cpu_count() or 1
    parser.add_argument(
        "--jobs",
        type=int,
        default=cores,
        metavar="N",
        help="number of worker processes (default: one per CPU core)",
    )
    parser.add_argument(
        "--timeout",
        type=float,
        default=TIMEOUT_SECONDS,
        metavar="SECONDS",
        help="time limit for each solver on each file (default: %(default)g)",
    )
    return parser


if __name__ == "__main__":
    sys.exit(main())
