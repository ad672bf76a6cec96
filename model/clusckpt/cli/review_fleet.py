"""`clusckpt review --fleet`: thousands of clusters, each reviewed by itself."""

import os
from collections.abc import Callable, Iterable, Iterator, Mapping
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
from clusckpt.cli.output import notes, opened, write_exactly, write_json
from clusckpt.cli.progress import transient_bar
from clusckpt.design.fleet.discovery import clusters_in
from clusckpt.design.fleet.page import fleet_page
from clusckpt.design.fleet.processes import review_in_processes
from clusckpt.design.fleet.results import Results, open_results, write_json_lines
from clusckpt.design.fleet.run import Reviewers, review_fleet
from clusckpt.design.fleet.summary import fleet_text, summarised
from clusckpt.design.fleet.task import Task
from clusckpt.files.atomic_write import write_file
from clusckpt.files.errors import UnusableInput
from clusckpt_spec.formats.fleet import FleetSummary

FORMS: Final[Mapping[str, Callable[[Console, FleetSummary], None]]] = {
    ReviewFormat.TEXT: lambda console, told: console.print(fleet_text(told), soft_wrap=False),
    ReviewFormat.JSON: lambda console, told: write_json(console, msgspec.to_builtins(told)),
    ReviewFormat.HTML: lambda console, told: write_exactly(console, fleet_page(told)),
}
"""The forms in which a summary can be written."""


@dataclass(frozen=True, slots=True)
class FleetOptions:
    """The options of a fleet, as the user gave them; `output` is a folder for the results."""

    folder: Path
    pattern: str
    jobs: int | None
    timeout_s: float
    scheduler: str | None
    parquet: bool
    form: ReviewFormat
    output: Path | None


def fleet_status(asked: FleetOptions, task: Task) -> int:
    """Review a fleet and write what it came to; the exit status.

    Raises:
        UnusableInput: there is no cluster, an extra is missing, or a file cannot be written.
        typer.BadParameter: a fleet has no answer in that form, or tables have no folder.
    """
    if asked.form not in FORMS:
        message = f"{asked.form} is not available with --fleet; choose from {', '.join(FORMS)}"
        raise typer.BadParameter(message, param_hint="--format")
    if asked.parquet and asked.output is None:
        message = "no output folder; specify one with --output"
        raise typer.BadParameter(message, param_hint="--parquet")
    try:
        summary = _summary(asked, task)
    except KeyboardInterrupt:
        saved = "rerun the command to resume" if asked.output else "use --output to save progress"
        notes().print(f"clusckpt: interrupted; {saved}")
        return INTERRUPTED
    with opened(None) as console:
        FORMS[asked.form](console, summary)
    return summary.status


def _summary(asked: FleetOptions, task: Task) -> FleetSummary:
    """Review what is new, and write the tables and the page if a folder is named for them."""
    reviewers = _reviewers(asked, task)
    write_tables = _tables(parquet=asked.parquet)
    clusters = clusters_in(asked.folder, asked.pattern, asked.output)
    with _results_folder(asked.output) as folder, open_results(folder) as results:
        with transient_bar("reviewing", len(clusters)) as advance:
            done = partial(advance, 1, len(clusters))
            review_fleet(asked.folder, clusters, task, results, reviewers, done)
        summary = summarised(str(asked.folder), results)
        if asked.output is not None:
            for write in write_tables:
                write(folder, results)
            write_file(folder / "summary.html", fleet_page(summary).encode())
    return summary


def require(package: str, option: str) -> None:
    """Make sure that a package of the extra is there, before anything is reviewed.

    Raises:
        UnusableInput: it is not installed.
    """
    if find_spec(package) is None:
        came, allowed = f"missing Python package {package}", 'the optional "fleet" dependencies'
        raise UnusableInput(option, None, came, allowed, f"run: pip install {package}")


def _reviewers(asked: FleetOptions, task: Task) -> Reviewers:
    if asked.scheduler is None:
        jobs = asked.jobs or os.cpu_count() or 1
        return partial(review_in_processes, task=task, jobs=jobs, timeout_s=asked.timeout_s)
    require("distributed", "--scheduler")
    from clusckpt.design.fleet.scheduler import review_on_scheduler

    return partial(
        review_on_scheduler, task=task, address=asked.scheduler, timeout_s=asked.timeout_s
    )


def _tables(*, parquet: bool) -> Iterable[Callable[[Path, Results], None]]:
    """What writes the tables."""
    if not parquet:
        return (write_json_lines,)
    require("pyarrow", "--parquet")
    from clusckpt.design.fleet.parquet import write_parquet

    return write_json_lines, write_parquet


@contextmanager
def _results_folder(output: Path | None) -> Iterator[Path]:
    """The folder that the user named, or one that is gone afterwards."""
    if output is not None:
        yield output
        return
    with TemporaryDirectory(prefix="clusckpt-") as folder:
        yield Path(folder)
