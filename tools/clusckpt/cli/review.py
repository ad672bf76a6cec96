"""`clusckpt review`: find key collisions in a cluster design. For `--fleet`, see `review_fleet`."""

import re
from collections.abc import Callable, Iterable, Mapping
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Annotated

import msgspec
import typer

from clusckpt.cli.options import (
    OutputOption,
    PseudonymsOption,
    ReadingOption,
    ReviewFormat,
    open_pseudonyms,
    resolve_reading,
    save_pseudonyms,
)
from clusckpt.cli.output import open_report, stderr_console, write_json, write_rendered
from clusckpt.cli.progress import activity
from clusckpt.design.fleet.discovery import EVERY_ENTRY
from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import (
    Review,
    ReviewOptions,
    document_of,
    read_design,
    review_design,
    show_review,
)
from clusckpt.design.review.analysis import accepted_on, notes_on
from clusckpt.design.review.inputs.pseudonyms import review_with_pseudonyms
from clusckpt.design.review.options import FailOn
from clusckpt.design.review.report.comparison import compare_with_earlier
from clusckpt.files.designs.baseline_file import load_baseline
from clusckpt.messages.secondary_output import errors_so_far, secondary_output
from clusckpt.messages.text import escaped
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.review import ReviewDocument
from clusckpt_spec.readings import MSCS_PAGE
lazy from clusckpt.cli.review_fleet import FleetOptions, run_fleet_review
lazy from clusckpt.design.fleet.task import Task
lazy from clusckpt.design.review.formats.diff import diff, left_out, renamed_instead
lazy from clusckpt.design.review.formats.graphs import dot, graphml
lazy from clusckpt.design.review.formats.markdown import markdown
lazy from clusckpt.design.review.formats.page import page
lazy from clusckpt.design.review.formats.powershell import repair_script
lazy from clusckpt.design.review.formats.sarif import sarif
lazy from clusckpt.design.review.formats.svg import svg
lazy from clusckpt.design.review.inputs.origins import find_origins

_ANALYSIS_PANEL = "Analysis"
_GATING_PANEL = "Baseline and exit status"

Files = Annotated[
    list[Path] | None,
    typer.Argument(
        metavar="FILE",
        help="Exports of one cluster in any supported format, or folders of exports. "
        "All files are merged.",
        show_default=False,
    ),
]
WitnessOption = Annotated[
    bool,
    typer.Option(
        "--witness",
        help="Show a run on the reference model that loses data, for each finding.",
        rich_help_panel=_ANALYSIS_PANEL,
    ),
]
FailOption = Annotated[
    list[str],
    typer.Option(
        "--fail",
        metavar="NODE",
        help="Simulate the failure of this node. Repeat for nodes that fail together.",
        show_default=False,
        rich_help_panel=_ANALYSIS_PANEL,
    ),
]
RepairOption = Annotated[
    RepairStrategy,
    typer.Option(
        "--repair",
        help="The kind of repair to try first: rename keys or restrict possible owners.",
        rich_help_panel=_ANALYSIS_PANEL,
    ),
]
FailOnOption = Annotated[
    FailOn,
    typer.Option(
        "--fail-on",
        metavar="SEVERITY",
        help=f"The lowest severity that gives exit status 1: {', '.join(FailOn)}.",
        rich_help_panel=_GATING_PANEL,
    ),
]
BaselineOption = Annotated[
    Path | None,
    typer.Option(
        "--baseline",
        metavar="FILE",
        help="Accept the known findings in this clusckpt-baseline/1 file.",
        rich_help_panel=_GATING_PANEL,
    ),
]
SinceOption = Annotated[
    Path | None,
    typer.Option(
        "--since",
        metavar="FILE",
        help="Compare with an earlier review (--format json) or export of this cluster, and list "
        "new, resolved and remaining findings.",
        rich_help_panel=_GATING_PANEL,
    ),
]
FormatOption = Annotated[
    ReviewFormat,
    typer.Option(
        "--format",
        metavar="FORMAT",
        help=(
            f"Output format: {', '.join(ReviewFormat)}. html is a self-contained report, "
            "powershell a script that repairs the cluster, and diff a patch for the design file."
        ),
    ),
]


_FLEET_PANEL = "Fleet (many clusters)"

DEFAULT_TIMEOUT_S = 300.0
"""The default time limit for one cluster of a fleet, in seconds."""

SINGLE_CLUSTER_PARAMETERS = frozenset({"files", "witness", "fail", "reading", "since", "stand_ins"})
FLEET_PARAMETERS = frozenset({"glob", "jobs", "timeout", "scheduler", "parquet"})
"""The parameters that require `--fleet`. Those in neither set apply to both modes."""

FleetOption = Annotated[
    Path | None,
    typer.Option(
        "--fleet",
        metavar="FOLDER",
        help=(
            "Review each file and each subfolder of FOLDER as one cluster. --output then names a "
            "folder for the tables and the HTML report; a later run resumes from it."
        ),
        rich_help_panel=_FLEET_PANEL,
    ),
]
GlobOption = Annotated[
    str,
    typer.Option(
        "--glob",
        metavar="PATTERN",
        help=(
            "Select the entries of the fleet folder, as in --glob=*.json or --glob=*/*. "
            "Use the = form so that the pattern is not expanded on Windows."
        ),
        rich_help_panel=_FLEET_PANEL,
    ),
]
JobsOption = Annotated[
    int | None,
    typer.Option(
        "--jobs",
        min=1,
        metavar="N",
        help="Number of worker processes.",
        show_default="all cores",
        rich_help_panel=_FLEET_PANEL,
    ),
]
TimeoutOption = Annotated[
    float,
    typer.Option(
        "--timeout",
        min=1,
        metavar="SECONDS",
        help="Time limit for each cluster.",
        rich_help_panel=_FLEET_PANEL,
    ),
]
SchedulerOption = Annotated[
    str | None,
    typer.Option(
        "--scheduler",
        metavar="ADDRESS",
        help="Run the reviews on this Dask scheduler, such as tcp://127.0.0.1:8786.",
        rich_help_panel=_FLEET_PANEL,
    ),
]
ParquetOption = Annotated[
    bool,
    typer.Option(
        "--parquet", help="Also write the tables as Parquet.", rich_help_panel=_FLEET_PANEL
    ),
]


def review(  # noqa: PLR0913, PLR0917 - each is an option, and typer passes them by name
    context: typer.Context,
    files: Files = None,
    witness: WitnessOption = False,  # noqa: FBT002 - a command-line switch
    fail: FailOption = [],  # noqa: B006 - typer copies it
    repair: RepairOption = RepairStrategy.NAMES,
    fail_on: FailOnOption = FailOn.TWO_FAILURES,
    baseline: BaselineOption = None,
    since: SinceOption = None,
    reading: ReadingOption = MSCS_PAGE.name,
    form: FormatOption = ReviewFormat.TEXT,
    output: OutputOption = None,
    fleet: FleetOption = None,
    glob: GlobOption = EVERY_ENTRY,
    jobs: JobsOption = None,
    timeout: TimeoutOption = DEFAULT_TIMEOUT_S,
    scheduler: SchedulerOption = None,
    parquet: ParquetOption = False,  # noqa: FBT002 - a command-line switch
    stand_ins: PseudonymsOption = None,
) -> None:
    """Find checkpoint key collisions in a cluster design and propose repairs.

    A collision means that two resources checkpoint the same key and can run on the same node, where
    one overwrites the other's data.

    A loss fails the review too: a missing checkpoint, an edit that a start undoes or, given one
    .reg file per node, a value that the next failover changes. With --fail-on advice, so does
    a warning, such as one about a failed restore.

    Exit status: 0 no key collision and no loss, 1 findings, 2 unusable input, 3 incomplete input
    (the report lists what is missing and how to collect it).

    Example: clusckpt review cluster.yaml --witness
    Example: clusckpt review cluster.yaml --format html --output review.html
    Example: clusckpt review cluster.json NODE1.reg NODE2.reg --fail-on advice
    Example: clusckpt review today.json --since review-of-may.json
    Example: clusckpt review --fleet exports --output results
    """
    validate_options(context)
    known = load_baseline(baseline) if baseline else None
    accepted = accepted_on(known, datetime.now(UTC).date()) if known else {}
    if fleet is not None:
        repeated: tuple[str, ...] = (
            () if repair is RepairStrategy.NAMES else (f"--repair={repair}",)
        )
        repeated += (f"--baseline={baseline}",) if baseline else ()
        options = FleetOptions(
            fleet, glob, jobs, timeout, scheduler, parquet, form, output, known, repeated
        )
        raise typer.Exit(run_fleet_review(options, Task(repair, fail_on, accepted)))
    with activity("reading") as show:
        given = read_design(files or (), stand_ins)
        pseudonyms = open_pseudonyms(stand_ins)
        review_options = ReviewOptions(
            rules=rulebook(resolve_reading(reading)),
            strategy=repair,
            fail_on=fail_on,
            accepted=accepted,
            failed=tuple(fail),
        )
        show("looking for collisions and repairs")
        if pseudonyms is None:
            reviewed = review_design(given, review_options)
        else:
            reviewed = review_with_pseudonyms(given, review_options, pseudonyms)
            given = reviewed.given
            save_pseudonyms(pseudonyms, stand_ins)
        show("writing the report")
        notes = tuple(notes_on(known, reviewed)) if known else ()
        witnessed = witness or form is ReviewFormat.HTML
        document = msgspec.structs.replace(_document(reviewed, witnessed=witnessed), notes=notes)
    if since is not None:
        before = compare_with_earlier(since, reviewed, document)
        document = msgspec.structs.replace(document, since=before, errors=errors_so_far())
    if form in {ReviewFormat.JSON, ReviewFormat.TEXT}:
        with open_report(output) as console:
            if form is ReviewFormat.JSON:
                write_json(console, msgspec.to_builtins(document))
            else:
                show_review(console, document, given.cluster)
    else:
        render = partial(_render, form, document, reviewed)
        write_rendered(
            output, form, render, lambda console: show_review(console, document, given.cluster)
        )
    raise typer.Exit(document.status)


def _document(reviewed: Review, *, witnessed: bool) -> ReviewDocument:
    """Return the document of a review, without witnesses if they cannot be run.

    A witness only illustrates a finding. The findings and the status come from the analysis.
    """
    if witnessed:
        with secondary_output("run the witnesses"):
            return document_of(reviewed, with_witnesses=True)
    return document_of(reviewed)


def validate_options(context: typer.Context) -> None:
    """Check that the options fit together and select either one cluster or a fleet.

    Raises:
        typer.BadParameter: Options conflict, or there is no input.
    """
    sources = {name: context.get_parameter_source(name) for name in context.params}
    given = {name for name, source in sources.items() if source and source.name == "COMMANDLINE"}
    fleet = "fleet" in given
    wrong = sorted(given & (SINGLE_CLUSTER_PARAMETERS if fleet else FLEET_PARAMETERS))
    if wrong:
        names = " and ".join(
            "FILE" if name == "files" else f"--{name.replace('_', '-')}" for name in wrong
        )
        message = f"{names} {'cannot be used' if fleet else 'can only be used'} with --fleet"
        raise typer.BadParameter(message)
    compared = sorted(given & {"baseline", "since"})
    if compared and "stand_ins" in given:
        message = (
            f"--{compared[0]} cannot be used with --stand-ins, because earlier findings use the "
            "real names; run the review once with each option"
        )
        raise typer.BadParameter(message)
    if not fleet and "files" not in given:
        message = "no input: pass the files of one cluster, or a folder of clusters with --fleet"
        raise typer.BadParameter(message)


def _render(form: ReviewFormat, document: ReviewDocument, reviewed: Review) -> str:
    """Return the review in a format other than text and JSON."""
    given = reviewed.given
    renderers: Mapping[ReviewFormat, Callable[[], str]] = {
        ReviewFormat.HTML: lambda: page(
            document, given.cluster, reviewed.options.rules, given.hashes
        ),
        ReviewFormat.MARKDOWN: lambda: markdown(
            document, given.cluster, given.hashes, reviewed.options.rules
        ),
        ReviewFormat.SARIF: lambda: sarif(document, find_origins(given)),
        ReviewFormat.SVG: lambda: svg(document, given.cluster),
        ReviewFormat.DOT: lambda: dot(document, given.cluster),
        ReviewFormat.GRAPHML: lambda: graphml(document, given.cluster),
        ReviewFormat.DIFF: lambda: diff(
            document, given.files, given.outputs() if given.versions else ()
        ),
        ReviewFormat.POWERSHELL: lambda: repair_script(reviewed, document),
    }
    if form is ReviewFormat.DIFF:
        asks_owners = reviewed.options.strategy is RepairStrategy.OWNERS
        for line in (*left_out(document), *(renamed_instead(document) if asks_owners else ())):
            stderr_console().print(line)
    if form not in {ReviewFormat.HTML, ReviewFormat.MARKDOWN, ReviewFormat.SARIF}:
        for note in document.notes:  # These formats have no place for it.
            stderr_console().print(f"baseline: {escaped(note)}")
    return _with_errors(form, renderers[form](), document.errors)


def _with_errors(form: ReviewFormat, text: str, errors: Iterable[str]) -> str:
    """Add each error as a comment, if the format has no other place for it."""
    if form in {ReviewFormat.SVG, ReviewFormat.GRAPHML}:
        return text + "".join(f"<!-- error: {re.sub('-(?=-)', '- ', e)} -->\n" for e in errors)
    comments = "".join(f"# error: {error}\n" for error in errors)
    if form is ReviewFormat.DIFF:
        return comments + text
    return text + comments if form in {ReviewFormat.DOT, ReviewFormat.POWERSHELL} else text
