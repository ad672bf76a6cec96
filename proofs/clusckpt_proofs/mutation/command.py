"""The command line of `python -m clusckpt_proofs.mutation`."""

import json
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from enum import StrEnum
from io import TextIOWrapper
from pathlib import Path
from typing import Annotated

import typer
from rich.console import Console
from rich.progress import Progress

from clusckpt.files.atomic_write import atomic_writer
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.mutation.report import document, show
from clusckpt_proofs.mutation.score import ProgressCallback, run_mutation_tests
from clusckpt_proofs.mutation.tasks import plan_tasks
from clusckpt_proofs.recheck.expectation import SPECIFICATIONS
from clusckpt_spec.readings import READINGS
from clusckpt_spec.system.workers import WorkerCrashed

_UNUSABLE = 2
_UNKNOWN = 3
_PLAIN_WIDTH = 100


class Format(StrEnum):
    """The formats of the report."""

    TEXT = "text"
    JSON = "json"


def mutate(
    *,
    reading: Annotated[
        list[str] | None,
        typer.Option(metavar="NAME", help="Use only this reading. Can be repeated. Default: all."),
    ] = None,
    action: Annotated[
        list[str] | None,
        typer.Option(
            metavar="NAME", help="Mutate only this action. Can be repeated. Default: all."
        ),
    ] = None,
    sample: Annotated[
        int,
        typer.Option(
            metavar="N",
            min=0,
            show_default=False,
            help="Test a random sample of N mutants per action. Default: 0, which tests all.",
        ),
    ] = 0,
    quick: Annotated[
        bool,
        typer.Option(
            "--quick",
            help="Skip the proofs for mutants that the reference model kills, and check the "
            "obligations about one step in a small finite scope only.",
        ),
    ] = False,
    seed: Annotated[int, typer.Option(metavar="N", help="Random seed for --sample.")] = 0,
    jobs: Annotated[
        int,
        typer.Option(
            metavar="N",
            min=1,
            show_default=False,
            help="Number of worker processes. Default: one per CPU core.",
        ),
    ] = os.cpu_count() or 1,
    form: Annotated[Format, typer.Option("--format", help="Output format.")] = Format.TEXT,
    output: Annotated[
        Path | None, typer.Option(metavar="FILE", help="Write to FILE instead of standard output.")
    ] = None,
) -> None:
    """Run mutation testing on the specification's actions and report the score.

    Example: python -m clusckpt_proofs.mutation --reading mscs-page --action delete

    A mutant is killed if an obligation of `clusckpt prove` fails, or if it disagrees with the
    reference model on a small cluster. Equivalent mutants are not scored. Mutants of history
    variables get a separate score.

    Exit status: 0 all mutants are killed or equivalent, 1 a mutant survived, 2 invalid input,
    3 none survived but some are unknown.
    """
    _require_known("--reading", reading or [], list(READINGS))
    known = {
        known_action.name: None
        for entry in SPECIFICATIONS.values()
        for known_action in entry.actions
    }
    _require_known("--action", action or [], list(known))
    readings = [READINGS[name] for name in reading or READINGS]
    tasks = plan_tasks(readings, action or (), sample=sample, seed=seed, quick=quick)
    with _open_output(output) as console:
        with _progress() as report:
            score = run_mutation_tests(tasks, jobs=jobs, progress=report)
        if form is Format.JSON:
            console.file.write(json.dumps(document(score, seed), indent=2) + "\n")
        else:
            show(console, score, seed)
    raise typer.Exit(score.exit_status)


def main() -> None:
    """Run the command. Exit with status 2 for invalid input, or 3 if a worker process crashed."""
    app = typer.Typer(add_completion=False)
    app.command()(mutate)
    try:
        app()
    except (UnusableInput, WorkerCrashed) as fault:
        lines = fault.lines if isinstance(fault, UnusableInput) else (str(fault),)
        sys.stderr.writelines(f"{line}\n" for line in lines)
        sys.exit(_UNUSABLE if isinstance(fault, UnusableInput) else _UNKNOWN)


def _require_known(option: str, chosen: list[str], allowed: list[str]) -> None:
    for name in chosen:
        if name not in allowed:
            message = (
                f"unknown {option.removeprefix('--')} {name!r}; use one of: {', '.join(allowed)}"
            )
            raise typer.BadParameter(message, param_hint=option)


@contextmanager
def _open_output(path: Path | None) -> Iterator[Console]:
    """Yield a console for standard output, or for a file that is replaced atomically at the end."""
    if path is None:
        yield Console(highlight=False, soft_wrap=True, width=_PLAIN_WIDTH)
        return
    with atomic_writer(path) as file, TextIOWrapper(file, "utf-8", newline="\n") as stream:
        yield Console(file=stream, highlight=False, soft_wrap=True, width=_PLAIN_WIDTH)


@contextmanager
def _progress() -> Iterator[ProgressCallback]:
    """Yield a callback that updates a progress bar on a terminal."""
    terminal = Console(stderr=True)
    with Progress(console=terminal, transient=True, disable=not terminal.is_terminal) as progress:
        bar = progress.add_task("preparing mutants", total=None)

        def report(what: str, done: int, total: int) -> None:
            progress.update(bar, description=what, completed=done, total=total)

        yield report
