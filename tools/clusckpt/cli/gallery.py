"""`clusckpt gallery`: check that the kit catches planted bugs and passes valid variants."""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.cli.options import Format, FormatOption, OutputOption
from clusckpt.cli.output import open_output, open_report, write_json_text
from clusckpt.cli.progress import progress
from clusckpt.messages.text import did_you_mean, quoted
from clusckpt.testkit.conformance.generators.search import BadBudget, Budget, budget
from clusckpt.testkit.gallery import (
    GALLERY_CASES,
    UNOBSERVABLE,
    GalleryReport,
    Showing,
    gallery_report,
)
from clusckpt.testkit.gallery.result import dump_gallery, text
from clusckpt.testkit.gallery.runner import run_cases

DEFAULT_PROGRAMS = 200
"""The default budget, which is the same as for `clusckpt conform`."""

MAX_JOBS = 64

OnlyOption = Annotated[
    list[str] | None,
    typer.Option("--only", metavar="NAME", help="Run only this test case. Repeatable."),
]
ListFlag = Annotated[
    bool,
    typer.Option("--list", help="List the test cases: bug is a planted bug, odd a valid variant."),
]
BudgetOption = Annotated[
    list[str] | None,
    typer.Option(
        "--budget",
        metavar="LIMIT",
        help="Limit per test case, in programs (200) or seconds (60s). Repeat to set both.",
        show_default=f"{DEFAULT_PROGRAMS} programs",
    ),
]
SeedOption = Annotated[
    int, typer.Option("--seed", min=0, metavar="N", help="Random seed for generating programs.")
]
JobsOption = Annotated[
    int,
    typer.Option(
        "--jobs", min=1, max=MAX_JOBS, metavar="N", help="Number of test cases to run in parallel."
    ),
]


def gallery(
    only: OnlyOption = None,
    budgets: BudgetOption = None,
    seed: SeedOption = 0,
    jobs: JobsOption = 2,
    form: FormatOption = Format.TEXT,
    output: OutputOption = None,
    listed: ListFlag = False,  # noqa: FBT002 - a command-line switch
) -> None:
    """Check that conformance testing catches planted bugs and passes valid variants.

    Example: clusckpt gallery --only "skip capture" --budget 20

    Each planted bug must be reported under the rule that it violates, or under a related rule
    that its test case lists. The test run does not know the rule in advance. Unusual but valid
    implementations must pass. The report gives both rates, and the median time and program length
    to the first violation.

    Exit status: 0 if every result is as expected, otherwise 1.
    """
    if listed:
        _list_cases(output)
        return
    names = _select_cases(only or [])
    limit = _budget(budgets or [])
    with progress("test cases", len(names)) as done:
        shown = _with_progress(run_cases(names, limit, seed, jobs), done)
        report = gallery_report(shown, limit, seed, None if only else UNOBSERVABLE)
    _write_report(report, form, output)
    raise typer.Exit(0 if report.is_as_it_should_be else 1)


def _list_cases(output: Path | None) -> None:
    with open_output(output) as console:
        for name, exhibit in GALLERY_CASES.items():
            console.out(f"{exhibit.kind:3}  {name}: {exhibit.description}", highlight=False)


def _select_cases(only: Sequence[str]) -> list[str]:
    for name in only:
        if name not in GALLERY_CASES:
            advice = did_you_mean(
                name, GALLERY_CASES, "list the names with clusckpt gallery --list"
            )
            message = f"unknown test case {quoted(name)} ({advice})"
            raise typer.BadParameter(message, param_hint="--only")
    return list(dict.fromkeys(only)) or list(GALLERY_CASES)


def _budget(texts: Sequence[str]) -> Budget:
    try:
        return budget(*texts) if texts else Budget(DEFAULT_PROGRAMS)
    except BadBudget as error:
        raise typer.BadParameter(str(error), param_hint="--budget") from None


def _with_progress(results: Iterator[Showing], done: Callable[[int], None]) -> Iterator[Showing]:
    for number, showing in enumerate(results, 1):
        done(number)
        yield showing


def _write_report(report: GalleryReport, form: Format, output: Path | None) -> None:
    with open_report(output) as console:
        if form is Format.JSON:
            write_json_text(console, dump_gallery(report))
            return
        for line in text(report):
            console.out(line, highlight=False)
