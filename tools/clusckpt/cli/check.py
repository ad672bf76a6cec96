"""`clusckpt check`: check traces against the reference model. `clusckpt.checking` does the work."""

from collections.abc import Callable, Sequence
from enum import StrEnum
from functools import partial
from pathlib import Path
from typing import Annotated

import msgspec
import typer
from rich.console import Console

from clusckpt.checking import CheckedTrace, CheckOptions, check_trace, document_of, read_trace
from clusckpt.checking.options import ALL, checked_budget
from clusckpt.checking.text import show_report
from clusckpt.cli.errors import print_error
from clusckpt.cli.options import (
    OutputOption,
    PseudonymsOption,
    open_pseudonyms,
    resolve_reading,
    save_pseudonyms,
)
from clusckpt.cli.output import open_report, stderr_console, write_json, write_rendered
from clusckpt.cli.progress import activity
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.logs import Log, grouped
from clusckpt.files.traces.trace_file import TraceFile
from clusckpt.oracle.coverage import NUMBERED
from clusckpt_spec.formats.check import CheckReport
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import rule
lazy from clusckpt.checking import html
lazy from clusckpt.checking import pseudonyms as hidden
lazy from clusckpt.checking import slices as slice_files
lazy from clusckpt.checking.diagnosis import with_diagnoses
lazy from clusckpt.checking.junit import junit


class CheckFormat(StrEnum):
    """The output formats of `clusckpt check`."""

    TEXT = "text"
    JSON = "json"
    JUNIT = "junit"
    HTML = "html"


_ADVANCED = "Advanced"

FormatOption = Annotated[
    CheckFormat,
    typer.Option(
        "--format",
        help="Output format. html writes one file with a diagram of each trace.",
    ),
]
Traces = Annotated[
    list[Path],
    typer.Argument(
        help="Trace files in clusckpt-trace/1 format (JSON Lines), or a header and the logs of "
        "the nodes. Files may be compressed with gzip, and - is standard input.",
        show_default=False,
    ),
]
ReadingOption = Annotated[
    str | None,
    typer.Option(
        "--reading",
        help=f"Use only this reading (interpretation of the rules): {', '.join(READINGS)}, or a "
        f"TOML file. '{ALL}' uses every built-in reading and passes a trace that any Windows "
        "reading allows.",
    ),
]
WithEvidence = Annotated[
    bool,
    typer.Option(
        "--evidence",
        help="Show which choices for ambiguous rules each trace supports or refutes.",
        rich_help_panel=_ADVANCED,
    ),
]


AssumeFailures = Annotated[
    bool,
    typer.Option(
        "--assume-failures",
        help="If a start shows its resource as Failed, assume that it failed for a reason of its "
        "own. This is the default under windows-observed, except with --strict.",
        rich_help_panel=_ADVANCED,
    ),
]
NoAssumeFailures = Annotated[
    bool,
    typer.Option(
        "--no-assume-failures",
        help="Reject every failure or refused request that the trace does not explain. This "
        "overrides --assume-failures.",
        rich_help_panel=_ADVANCED,
    ),
]
Strict = Annotated[
    bool,
    typer.Option(
        "--strict",
        help="Report a violation where only a slow cluster or an unseen event could excuse it. Use "
        "this if you waited for each operation and logged every event.",
    ),
]
Require = Annotated[
    list[str] | None,
    typer.Option(
        "--require",
        metavar="RULE",
        help="Exit with status 3 if no trace tested this rule, given by its ID or by a number "
        "from 1 to 7. Repeatable.",
    ),
]
AllowUntested = Annotated[
    bool,
    typer.Option(
        "--allow-untested",
        help="Pass a trace that the rules allow even if it shows nothing, as a smoke test does. "
        "Every other undecided trace stays undecided.",
    ),
]
BudgetFactor = Annotated[
    float,
    typer.Option(
        "--budget",
        metavar="FACTOR",
        help="Multiply the work after which a trace is undecided.",
        rich_help_panel=_ADVANCED,
    ),
]
Diagnose = Annotated[
    bool,
    typer.Option("--diagnose", help="If a setting was lost, print why and how to recover it."),
]
SliceFolder = Annotated[
    Path | None,
    typer.Option(
        "--slice",
        metavar="FOLDER",
        help="For each trace that violates a rule, write a minimized trace (slice) and a test "
        "vector to FOLDER.",
        show_default=False,
    ),
]


def check(  # noqa: PLR0913 - each parameter is an option
    traces: Traces,
    *,
    strict: Strict = False,
    reading: ReadingOption = None,
    require: Require = None,
    allow_untested: AllowUntested = False,
    diagnose: Diagnose = False,
    form: FormatOption = CheckFormat.TEXT,
    output: OutputOption = None,
    slices: SliceFolder = None,
    stand_ins: PseudonymsOption = None,
    assume_failures: AssumeFailures = False,
    no_assume_failures: NoAssumeFailures = False,
    with_evidence: WithEvidence = False,
    budget: BudgetFactor = 1,
) -> None:
    """Check traces against the reference model and report rule violations.

    Example: clusckpt check trace.jsonl
    Example: clusckpt check header.jsonl N1.jsonl N2.jsonl.gz
    Example: clusckpt check trace.jsonl --format html --output report.html

    The default reading is windows-observed, which is based on published field reports. The report
    notes when another reading would allow a rejected trace.

    Each violation shows the observed result (got), the valid results (allowed), and the rule with
    its source (because). A pass lists the rules that were tested, and an undecided trace says
    what to log. The rules allow some losses, such as that of an offline change, so --diagnose can
    find a lost setting in a conforming trace too.

    Exit status: 0 conforms, 1 violation, 2 unreadable trace (the others are still checked),
    3 undecided, unspecified, or a required rule was not tested.
    """
    if slices is not None:
        slice_files.reject_overwriting_traces(traces, slices)
    chosen = None if reading is None or reading == ALL else resolve_reading(reading)
    options = CheckOptions(
        chosen,
        None if chosen is None else reading,
        by_all=reading == ALL,
        assume_failures=False if no_assume_failures else assume_failures or None,
        # Each reading costs a full replay, and only these formats list them all for a pass.
        other_readings=form in {CheckFormat.JSON, CheckFormat.HTML},
        evidence=with_evidence,
        writes_slice=slices is not None,
        strict=strict,
        budget=checked_budget("--budget", budget),
        required=frozenset(rule(NUMBERED.get(name, name)).id for name in require or ()),
        allow_untested=allow_untested,
    )
    groups = grouped([*map(Log, traces)])
    pseudonyms = open_pseudonyms(stand_ins)
    with activity("reading") as show:
        if pseudonyms is None:
            checked, errors = _check_all(groups, options, show)
            unreadable = errors
        else:
            check_one = partial(_check_with_progress, show=show)
            checked, errors = hidden.check_with_pseudonyms(groups, options, pseudonyms, check_one)
            unreadable = [hidden.without_names(error, pseudonyms) for error in errors]
            save_pseudonyms(pseudonyms, stand_ins)
        show("writing the report")
        report = _document(checked, unreadable, form, diagnose=diagnose)
    if checked or form not in {CheckFormat.TEXT, CheckFormat.HTML}:
        _write_report(output, form, report, checked, diagnose=diagnose)
    if output is not None or form is not CheckFormat.TEXT or not checked or pseudonyms:
        for problem in errors:
            print_error(*problem.printed)
    if slices is not None:
        for line in slice_files.write_slices(checked, slices):
            stderr_console().print(line)
    raise typer.Exit(report.status)


def _check_all(
    groups: Sequence[Sequence[Log]], options: CheckOptions, show: Callable[[str], None]
) -> tuple[list[CheckedTrace], list[UnusableInput]]:
    """Return the results of the readable traces, and the errors of the others."""
    checked = []
    errors = []
    for number, logs in enumerate(groups, 1):

        def show_with_place(text: str, number: int = number) -> None:
            show(f"trace {number} of {len(groups)}: {text}" if groups[1:] else text)

        try:
            show_with_place("reading")
            checked.append(_check_with_progress(read_trace(logs), options, show_with_place))
        except UnusableInput as error:
            errors.append(error)
    return checked, errors


def _check_with_progress(
    trace: TraceFile, options: CheckOptions, show: Callable[[str], None]
) -> CheckedTrace:
    def searching(spent: int, units: int) -> None:
        if spent > units // 20:  # most checks end before that
            show(f"searching: {spent / units:.0%} of the work budget")

    show("checking")
    return check_trace(
        trace,
        options,
        lambda trial, left: show(f"minimizing: {left} lines, run {trial}"),
        searching,
    )


def _document(
    checked: Sequence[CheckedTrace],
    unreadable: Sequence[UnusableInput],
    form: CheckFormat,
    *,
    diagnose: bool,
) -> CheckReport:
    if diagnose or form is CheckFormat.JSON:
        checked = with_diagnoses(checked, is_requested=diagnose)
    return document_of(checked, unreadable)


def _write_report(
    output: Path | None,
    form: CheckFormat,
    report: CheckReport,
    checked: Sequence[CheckedTrace],
    *,
    diagnose: bool,
) -> None:
    def as_text(console: Console) -> None:
        show_report(console, report, diagnose=diagnose)

    def render() -> str:
        if form is CheckFormat.JUNIT:
            return junit(report)
        return html.html_report(report, [html.draw_trace(result) for result in checked])

    if form in {CheckFormat.JUNIT, CheckFormat.HTML}:
        write_rendered(output, form, render, as_text)
        return
    with open_report(output) as console:
        if form is CheckFormat.JSON:
            write_json(console, msgspec.to_builtins(report))
        else:
            as_text(console)
