"""`clusckpt gallery`: is every planted bug caught, and nothing accused that is only odd?"""

from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.cli.answers import opened, write_json_text
from clusckpt.cli.options import Format, FormatOption, OutputOption
from clusckpt.cli.progress import progress
from clusckpt.files.wording import did_you_mean, quoted
from clusckpt.testkit.conformance.search import BadBudget, Budget, budget
from clusckpt.testkit.gallery import EXHIBITS, UNSEEN, GalleryReport, Showing, gallery_report
from clusckpt.testkit.gallery.result import dump_gallery, text
from clusckpt.testkit.gallery.showing import showings

PROGRAMS = 200
"""As many programs as `clusckpt conform` tries by default."""

MOST_JOBS = 64

OnlyOption = Annotated[
    list[str] | None,
    typer.Option("--only", help="Run the exhibit of this name only; give it again for more."),
]
ListFlag = Annotated[bool, typer.Option("--list", help="Print the names of the exhibits.")]
BudgetOption = Annotated[
    list[str] | None,
    typer.Option(
        "--budget",
        help="What each exhibit may use: programs (200), seconds (60s), or both.",
        show_default=f"{PROGRAMS} programs",
    ),
]
SeedOption = Annotated[int, typer.Option("--seed", min=0, help="The same seed, the same programs.")]
JobsOption = Annotated[
    int, typer.Option("--jobs", min=1, max=MOST_JOBS, help="So many exhibits at a time.")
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
    """Run the conformance kit on implementations with a planted bug, and on odd ones.

    A bug must be caught for the rule that it breaks, or for one that its exhibit names as broken
    along with it; the kit is not told which. What is odd and allowed must not be accused. Both
    rates are printed, with the median time and program length to the first finding. The status is
    0 if all is as it should be, else 1.

    Example: clusckpt gallery --only "skip capture" --budget 20
    """
    if listed:
        _list(output)
        return
    names = _chosen(only or [])
    chosen = _budget(budgets or [])
    with progress("test cases", len(names)) as done:
        shown = _each(showings(names, chosen, seed, jobs), done)
        report = gallery_report(shown, chosen, seed, None if only else UNSEEN)
    _write(report, form, output)
    raise typer.Exit(0 if report.is_as_it_should_be else 1)


def _list(output: Path | None) -> None:
    with opened(output) as console:
        for name, exhibit in EXHIBITS.items():
            console.out(f"{exhibit.kind:3}  {name}: {exhibit.description}", highlight=False)


def _chosen(only: Sequence[str]) -> list[str]:
    for name in only:
        if name not in EXHIBITS:
            advice = did_you_mean(name, EXHIBITS, "take a name that clusckpt gallery --list prints")
            message = f"{quoted(name)} is not an exhibit; next: {advice}"
            raise typer.BadParameter(message, param_hint="--only")
    return list(dict.fromkeys(only)) or list(EXHIBITS)


def _budget(texts: Sequence[str]) -> Budget:
    try:
        return budget(*texts) if texts else Budget(PROGRAMS)
    except BadBudget as error:
        raise typer.BadParameter(str(error), param_hint="--budget") from None


def _each(coming: Iterator[Showing], done: Callable[[int], None]) -> Iterator[Showing]:
    for number, showing in enumerate(coming, 1):
        done(number)
        yield showing


def _write(report: GalleryReport, form: Format, output: Path | None) -> None:
    with opened(output) as console:
        if form is Format.JSON:
            write_json_text(console, dump_gallery(report))
            return
        for line in text(report):
            console.out(line, highlight=False)
