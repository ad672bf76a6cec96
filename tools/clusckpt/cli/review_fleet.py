"""`clusckpt review --fleet`: review many clusters in parallel and summarize the results."""

import os
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import msgspec
import typer
from rich.console import Console

from clusckpt.cli.errors import INTERRUPTED
from clusckpt.cli.options import ReviewFormat
from clusckpt.cli.output import open_output, stderr_console, write_json, write_verbatim
from clusckpt.cli.progress import transient_bar
from clusckpt.design.fleet.discovery import clusters_in
from clusckpt.design.fleet.page import fleet_page
from clusckpt.design.fleet.processes import review_in_processes
from clusckpt.design.fleet.results import (
    Executor,
    Results,
    open_results,
    review_fleet,
    write_json_lines,
)
from clusckpt.design.fleet.summary import fleet_text, summarize
from clusckpt.design.fleet.task import Task
from clusckpt.files.atomic_write import write_file
from clusckpt.files.errors import UnusableInput
from clusckpt.messages.secondary_output import errors_so_far, secondary_output
from clusckpt_spec.formats.baseline import Baseline
from clusckpt_spec.formats.fleet import FleetSummary
lazy from clusckpt.design.fleet.parquet import write_parquet
lazy from clusckpt.design.fleet.scheduler import review_on_scheduler

FORMATS: Final = ReviewFormat.TEXT, ReviewFormat.JSON, ReviewFormat.HTML


@dataclass(frozen=True, slots=True)
class FleetOptions:
    """The options of a fleet review. `output` is the folder for the results."""

    folder: Path
    pattern: str
    jobs: int | None
    timeout_s: float
    scheduler: str | None
    parquet: bool
    form: ReviewFormat
    output: Path | None
    baseline: Baseline | None
    repair_options: tuple[str, ...]


def run_fleet_review(options: FleetOptions, task: Task) -> int:
    """Review a fleet, print the summary and return the exit status.

    Raises:
        UnusableInput: There are no clusters, an optional package is missing, or a file cannot be
            written.
        typer.BadParameter: The format is not supported, or `--parquet` lacks `--output`.
    """
    if options.form not in FORMATS:
        message = f"{options.form} is not available with --fleet; choose from {', '.join(FORMATS)}"
        raise typer.BadParameter(message, param_hint="--format")
    if options.parquet and options.output is None:
        message = "no output folder; specify one with --output"
        raise typer.BadParameter(message, param_hint="--parquet")
    try:
        summary = _review_and_summarize(options, task)
    except KeyboardInterrupt:
        saved = "rerun the command to resume" if options.output else "use --output to save progress"
        stderr_console().print(f"clusckpt: interrupted; {saved}")
        return INTERRUPTED
    with open_output(None) as console:
        _write(console, summary, options)
    return summary.status


def _write(console: Console, summary: FleetSummary, options: FleetOptions) -> None:
    if options.form is ReviewFormat.JSON:
        write_json(console, msgspec.to_builtins(summary))
    elif options.form is ReviewFormat.HTML:
        write_verbatim(console, fleet_page(summary, options.repair_options))
    else:
        console.print(fleet_text(summary), soft_wrap=False)


def _review_and_summarize(options: FleetOptions, task: Task) -> FleetSummary:
    """Review the clusters without a saved result; with `--output`, write tables and the report."""
    reviewers = _reviewers(options, task)
    write_tables = _table_writers(parquet=options.parquet)
    clusters = clusters_in(options.folder, options.pattern, options.output)
    with _results_folder(options.output) as folder, open_results(folder) as results:
        with transient_bar("reviewing", len(clusters)) as advance:
            done = partial(advance, 1, len(clusters))
            review_fleet(options.folder, clusters, task, results, reviewers, done)
        summary = summarize(str(options.folder), results, options.baseline)
        if options.output is not None:
            for write in write_tables:
                with secondary_output("write the result tables"):
                    write(folder, results)
            with secondary_output("write summary.html"):
                page = fleet_page(_with_errors(summary), options.repair_options)
                write_file(folder / "summary.html", page.encode())
    return _with_errors(summary)


def _with_errors(summary: FleetSummary) -> FleetSummary:
    return msgspec.structs.replace(summary, errors=(*errors_so_far(), *summary.errors))


def require_package(package: str, option: str) -> None:
    """Check that an optional package is installed, before any cluster is reviewed.

    Raises:
        UnusableInput: The package is missing.
    """
    if find_spec(package) is None:
        problem = f"missing Python package {package}"
        allowed = 'the optional "fleet" dependencies'
        raise UnusableInput(option, None, problem, allowed, f"run: pip install {package}")


def _reviewers(options: FleetOptions, task: Task) -> Executor:
    if options.scheduler is None:
        jobs = options.jobs or os.cpu_count() or 1
        return partial(review_in_processes, task=task, jobs=jobs, timeout_s=options.timeout_s)
    require_package("distributed", "--scheduler")
    return partial(
        review_on_scheduler, task=task, address=options.scheduler, timeout_s=options.timeout_s
    )


def _table_writers(*, parquet: bool) -> Iterable[Callable[[Path, Results], None]]:
    """Return the functions that write the result tables."""
    if not parquet:
        return (write_json_lines,)
    require_package("pyarrow", "--parquet")
    return write_json_lines, write_parquet


@contextmanager
def _results_folder(output: Path | None) -> Iterator[Path]:
    """Yield the output folder, or a temporary folder if there is none."""
    if output is not None:
        yield output
        return
    with TemporaryDirectory(prefix="clusckpt-") as folder:
        yield Path(folder)
