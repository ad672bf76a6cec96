"""The options of `clusckpt review`, of one cluster and of many, and how it can answer."""

from enum import StrEnum
from pathlib import Path
from typing import Annotated

import typer

from clusckpt.design.repairs import Means
from clusckpt.design.review.options import FailOn


class ReviewFormat(StrEnum):
    """How the review is written."""

    TEXT = "text"
    JSON = "json"
    HTML = "html"
    MARKDOWN = "markdown"
    SARIF = "sarif"
    SVG = "svg"
    DOT = "dot"
    GRAPHML = "graphml"
    DIFF = "diff"
    POWERSHELL = "powershell"


ANALYSIS = "Analysis"
GATING = "Baseline and exit status"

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
        rich_help_panel=ANALYSIS,
    ),
]
FailOption = Annotated[
    list[str],
    typer.Option(
        "--fail",
        metavar="NODE",
        help="Simulate the failure of this node. Repeat for nodes that fail together.",
        show_default=False,
        rich_help_panel=ANALYSIS,
    ),
]
RepairOption = Annotated[
    Means,
    typer.Option(
        "--repair",
        help="The kind of repair to try first: rename keys or restrict possible owners.",
        rich_help_panel=ANALYSIS,
    ),
]
FailOnOption = Annotated[
    FailOn,
    typer.Option(
        "--fail-on",
        metavar="SEVERITY",
        help=f"The lowest severity that gives exit status 1: {', '.join(FailOn)}.",
        rich_help_panel=GATING,
    ),
]
BaselineOption = Annotated[
    Path | None,
    typer.Option(
        "--baseline",
        metavar="FILE",
        help="Accept the known findings in this clusckpt-baseline/1 file.",
        rich_help_panel=GATING,
    ),
]
SinceOption = Annotated[
    Path | None,
    typer.Option(
        "--since",
        metavar="FILE",
        help="Compare with an earlier review (--format json) or export of this cluster, and list "
        "new, resolved and remaining findings.",
        rich_help_panel=GATING,
    ),
]
FormatOption = Annotated[
    ReviewFormat,
    typer.Option(
        "--format",
        metavar="FORMAT",
        help=(
            f"Output format: {', '.join(ReviewFormat)}. html is a self-contained report. "
            "powershell is a script that repairs the cluster. diff is a patch for the design file: "
            "apply it with patch -p0 in the current folder, or with patch FILE DIFF."
        ),
    ),
]


PANEL = "Fleet (many clusters)"

LONGEST_REVIEW_S = 300.0
"""How long the review of one cluster may take, in seconds, unless the user says otherwise."""

OF_ONE_CLUSTER = frozenset({"files", "witness", "fail", "reading", "since", "stand_ins"})
OF_A_FLEET = frozenset({"glob", "jobs", "timeout", "scheduler", "parquet"})
"""The arguments that go with one cluster, and with a fleet; the others go with both."""

FleetOption = Annotated[
    Path | None,
    typer.Option(
        "--fleet",
        metavar="FOLDER",
        help=(
            "Review each file and each subfolder of FOLDER as one cluster. --output then names a "
            "folder for the tables and the HTML report; a later run resumes from it."
        ),
        rich_help_panel=PANEL,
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
        rich_help_panel=PANEL,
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
        rich_help_panel=PANEL,
    ),
]
TimeoutOption = Annotated[
    float,
    typer.Option(
        "--timeout",
        min=1,
        metavar="SECONDS",
        help="Time limit for each cluster.",
        rich_help_panel=PANEL,
    ),
]
SchedulerOption = Annotated[
    str | None,
    typer.Option(
        "--scheduler",
        metavar="ADDRESS",
        help="Run the reviews on this Dask scheduler, such as tcp://127.0.0.1:8786.",
        rich_help_panel=PANEL,
    ),
]
ParquetOption = Annotated[
    bool, typer.Option("--parquet", help="Also write the tables as Parquet.", rich_help_panel=PANEL)
]


def require_fitting(context: typer.Context) -> None:
    """Make sure that the arguments are about one cluster or about a fleet, and not about both.

    Raises:
        typer.BadParameter: they are about both, or about neither.
    """
    sources = {one: context.get_parameter_source(one) for one in context.params}
    given = {one for one, source in sources.items() if source and source.name == "COMMANDLINE"}
    if not context.params["files"]:
        given.discard("files")  # some releases of click name the command line as their source
    fleet = "fleet" in given
    wrong = sorted(given & (OF_ONE_CLUSTER if fleet else OF_A_FLEET))
    if wrong:
        told = " and ".join(
            "FILE" if one == "files" else f"--{one.replace('_', '-')}" for one in wrong
        )
        message = f"{told} {'cannot be used' if fleet else 'can only be used'} with --fleet"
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
