"""`clusckpt check`: check traces against the reference model.

This module reads the traces, runs the oracle and minimizes violations. `check_report` and
`check_html` format the results.
"""

from collections.abc import Iterator, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from enum import StrEnum
from itertools import islice, starmap
from os.path import normcase
from pathlib import Path
from typing import Annotated, Final

import typer
from rich.console import Console

from clusckpt.cli.check_report import (
    add_junit_errors,
    is_review_input,
    print_results,
    print_unreadable,
    results_json,
    review_input_error,
    unreadable_json,
    warn_of_unreadable,
)
from clusckpt.cli.errors import UNUSABLE
from clusckpt.cli.options import (
    OutputOption,
    PseudonymsOption,
    open_pseudonyms,
    resolve_reading,
    save_pseudonyms,
)
from clusckpt.cli.output import open_report, stderr_console, write_json, write_rendered
from clusckpt.core.rules import rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt.files.secondary_output import secondary_output
from clusckpt.files.trace_file import TraceFile, trace_file
from clusckpt.oracle import (
    WINDOWS_READINGS,
    Judgement,
    JudgementKind,
    evidence,
    judge,
    with_open_choices,
)
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.resource_failures import WithImpliedFailures
from clusckpt.oracle.rule_coverage import VerdictBasis, verdict_basis
from clusckpt.oracle.saved_by_conform import judge_as_saved, rulebook_for, tolerance_notes
from clusckpt.oracle.underspecified import count_checkpoints
from clusckpt.pages.descriptions import RECREATED_KEY_ADVICE
from clusckpt.pages.junit import junit
from clusckpt.pages.results import CheckedTrace, TraceEvidence
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import RegDeleteTree
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED, Reading

EXIT_STATUS = {
    JudgementKind.CONFORMS: 0,
    JudgementKind.ALLOWED_ONLY_UNDER: 0,
    JudgementKind.VIOLATES: 1,
    JudgementKind.UNSPECIFIED: 3,
    JudgementKind.UNDECIDED: 3,
}


SLICEABLE: Final = (JudgementKind.VIOLATES, JudgementKind.UNSPECIFIED)
"""The verdicts for which a slice is computed: no built-in reading allows the trace."""

MAX_SMALL_TRACE: Final = 20
"""If a trace has more lines or checkpoints, the other readings check only its slice."""

MAX_FAILURE_NOTES: Final = 3
"""The maximum number of notes about failed resources for one trace."""

QUICK_SLICE_WORK: Final = 3_000
"""The minimization budget, in lines times states, for a slice that is only printed."""


class CheckFormat(StrEnum):
    """The output formats of `clusckpt check`."""

    TEXT = "text"
    JSON = "json"
    JUNIT = "junit"
    HTML = "html"


FormatOption = Annotated[
    CheckFormat,
    typer.Option(
        "--format",
        help="Output format. html writes one file with a diagram of each trace.",
    ),
]
Traces = Annotated[
    list[Path],
    typer.Argument(help="Trace files in clusckpt-trace/1 format (JSON Lines).", show_default=False),
]
ALL: Final = "all"
"""The value of `--reading` that selects every built-in reading."""

EVERY_READING: Final = tuple(READINGS.values())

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
        "--evidence", help="Show which choices for ambiguous rules each trace supports or refutes."
    ),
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


def check(
    traces: Traces,
    reading: ReadingOption = None,
    form: FormatOption = CheckFormat.TEXT,
    output: OutputOption = None,
    *,
    with_evidence: WithEvidence = False,
    slices: SliceFolder = None,
    stand_ins: PseudonymsOption = None,
) -> None:
    """Check traces against the reference model and report rule violations.

    Example: clusckpt check trace.jsonl
    Example: clusckpt check trace.jsonl --format html --output report.html

    The default reading is windows-observed, which is based on published field reports. The report
    notes when another reading would allow a rejected trace.

    Each violation shows the observed result (got), the valid results (allowed), and the rule with
    its source (because). For a conforming trace, the report lists the rules that were tested. If a
    setting was lost, it adds recovery steps, even when the rules allow the loss.

    Exit status: 0 conforms, 1 violation, 2 unreadable trace (the others are still checked),
    3 undecided or unspecified.
    """
    if slices is not None:
        reject_overwriting_traces(traces, slices)
    by_all = reading == ALL
    chosen = None if by_all or reading is None else resolve_reading(reading)
    named = None if chosen is None else reading
    # Each reading costs a full replay, and the text report needs the others only for a violation.
    is_brief = reading is None and form is CheckFormat.TEXT and not with_evidence
    readings = (WINDOWS_OBSERVED,) if is_brief else EVERY_READING
    judged, unreadable, pseudonyms = [], [], open_pseudonyms(stand_ins)
    for path in traces:
        try:
            trace = read_trace(path) if pseudonyms is None else pseudonyms.trace(read_trace(path))
            result = check_trace(
                trace,
                chosen,
                named,
                readings,
                by_all=by_all,
                with_evidence=with_evidence,
                writes_slice=slices is not None,
            )
            if is_brief:
                with secondary_output(f"check {path} under other readings", requested=False):
                    result = _with_other_readings(result)
            judged.append(result)
        except UnusableInput as error:
            if pseudonyms is not None:
                raise
            unreadable.append(error)
    save_pseudonyms(pseudonyms, stand_ins)
    is_human_readable = form in {CheckFormat.TEXT, CheckFormat.HTML}
    if judged or not is_human_readable:
        _write_report(output, form, judged, unreadable, chosen)
    if output is not None or form is not CheckFormat.TEXT or not judged:
        warn_of_unreadable(unreadable)
    if slices is not None:
        write_slices(judged, slices, chosen)
    raise typer.Exit(UNUSABLE if unreadable else exit_status(judged))


def read_trace(path: Path) -> TraceFile:
    """Open a trace. For a design, an export or a log, the error suggests `review`.

    Raises:
        UnusableInput: The file has no valid trace header.
    """
    try:
        return trace_file(path)
    except UnusableInput as error:
        if is_review_input(path):
            raise review_input_error(path) from error
        raise


def _write_report(
    output: Path | None,
    form: CheckFormat,
    judged: Sequence[CheckedTrace],
    unreadable: Sequence[UnusableInput],
    chosen: Reading | None,
) -> None:
    def as_text(console: Console) -> None:
        print_results(console, judged)
        print_unreadable(console, unreadable)

    def render() -> str:
        if form is CheckFormat.JUNIT:
            return add_junit_errors(junit(judged), unreadable)
        from clusckpt.cli.check_html import html_report  # noqa: PLC0415 - Jinja is slow to import

        return html_report(judged, chosen)

    if form in {CheckFormat.JUNIT, CheckFormat.HTML}:
        write_rendered(output, form, render, as_text)
        return
    with open_report(output) as console:
        if form is CheckFormat.JSON:
            write_json(console, results_json(judged) | unreadable_json(unreadable))
        else:
            as_text(console)


def check_trace(
    trace: TraceFile,
    chosen: Reading | None = None,
    reading: str | None = None,
    readings: Sequence[Reading] = EVERY_READING,
    *,
    by_all: bool = False,
    with_evidence: bool = False,
    writes_slice: bool = False,
) -> CheckedTrace:
    """Check one trace and return its verdict with advice, rule coverage and slice.

    Args:
        trace: The trace.
        chosen: The only reading to use. If None, the results of other readings are included.
        reading: The value of `--reading` that selected it, for the rerun command.
        readings: The readings to replay the trace under if none was chosen.
        by_all: Whether the trace passes if any Windows reading allows it, if none was chosen.
        with_evidence: Whether to report which ambiguity choices the trace supports or refutes.
        writes_slice: Whether the slice will be written, which gives it a larger budget.

    Raises:
        UnusableInput: A line of the trace is invalid.
    """
    file, with_failures = trace, WithImpliedFailures(trace.lines)
    if chosen is not None:
        readings = (chosen,)
        judgement = judge_as_saved(trace.header, trace.lines, readings, readings)
    else:
        deciding = WINDOWS_READINGS if by_all else (WINDOWS_OBSERVED,)
        if not by_all and trace.header.conform is None:
            trace = replace(trace, lines=with_failures)
        judgement = judge_as_saved(trace.header, trace.lines, readings, deciding)
    weighed = grounds = None
    if with_evidence:
        with _addition("collect the evidence", trace, requested=True):
            weighed = _collect_evidence(trace, judgement, readings)
    with _addition("list the tested rules", trace):
        grounds = _rule_coverage(trace, judgement, readings)
    advice = list(islice(starmap(_failure_note, with_failures.failures.items()), MAX_FAILURE_NOTES))
    advice += tolerance_notes(trace.header, judgement.deciding_report.reading)
    is_explained = WINDOWS_OBSERVED.name in judgement.consistent
    with _addition("look for a recreated key", trace):
        if is_explained and file.has(RegDeleteTree) and _loses_recreated_key(trace):
            advice.append(RECREATED_KEY_ADVICE)
    judged = CheckedTrace(
        trace.path,
        trace.header,
        trace.lines,
        judgement,
        reading,
        weighed,
        advice=tuple(advice),
        grounds=grounds,
    )
    with _addition("build the slice", trace, requested=writes_slice):
        judged = with_slice(judged, chosen, is_written=writes_slice)
    if chosen is not None or trace.header.conform is not None:
        return judged
    # Choices that field reports have settled are not varied, even if the documents leave them open.
    settled = () if by_all else WINDOWS_OBSERVED.reasons
    # Not the slice itself: it lacks events that matter only under another choice.
    minimized = judged.slice.related if judged.slice else None
    judgement = with_open_choices(
        judgement, trace.header, trace.lines, deciding, settled, minimized
    )
    return replace(judged, judgement=judgement)


def _addition(
    action: str, trace: TraceFile, *, requested: bool = False
) -> AbstractContextManager[object]:
    """Guard a part of the report other than the verdict. An invalid line is still an error."""
    return secondary_output(
        f"{action} for {trace.path}", requested=requested, reraise=(UnusableInput,)
    )


def _with_other_readings(judged: CheckedTrace) -> CheckedTrace:
    """Add the results of the other Windows readings to a violation."""
    judgement = judged.judgement
    if judgement.kind is not JudgementKind.VIOLATES:
        return judged
    others = [other for other in WINDOWS_READINGS if other.name not in judgement.reports]
    if judged.slice is not None:
        short = judged.slice.trace
        allowing = judge(short.header, short.lines, others, goes_on=False).consistent
        others = [reading for reading in others if reading.name in allowing]
        is_long = next(islice(judged.lines, MAX_SMALL_TRACE, None), None) is not None
        if allowing and (is_long or count_checkpoints(judged.header) > MAX_SMALL_TRACE):
            names = ", ".join(allowing)
            note = f"{names} would allow these lines, but observed Windows behaviour differs"
            return replace(judged, advice=(note, *judged.advice))
    reports = judge(judged.header, judged.lines, others, goes_on=False).reports
    return replace(judged, judgement=replace(judgement, reports={**reports, **judgement.reports}))


def _failure_note(resource: str, line: int) -> str:
    return (
        f"{resource} was Failed after line {line}; this is treated as an unrelated resource "
        "failure, which the checkpoint rules allow"
    )


def _rule_coverage(
    trace: TraceFile, judgement: Judgement, readings: Sequence[Reading]
) -> VerdictBasis | None:
    """Return which rules a conforming trace tested; None for any other verdict."""
    if judgement.kind is not JudgementKind.CONFORMS:
        return None
    deciding = next(
        reading for reading in readings if reading.name == judgement.deciding_report.reading
    )
    return verdict_basis(trace.header, trace.lines, rulebook_for(trace.header, deciding))


def _loses_recreated_key(trace: TraceFile) -> bool:
    """Return whether a trace conforms only because changes to a recreated key are not captured."""
    followed = [with_choice(WINDOWS_OBSERVED, AmbiguityID.A45, "followed")]
    return not judge_as_saved(trace.header, trace.lines, followed, goes_on=False).consistent


def _collect_evidence(
    trace: TraceFile, judgement: Judgement, readings: Sequence[Reading]
) -> TraceEvidence:
    """Return the ambiguity choices that a trace supports or refutes, relative to a base reading."""
    inferred = trace.header.outcome == "inferred"
    base = _base_reading(readings, judgement.consistent)
    if base is None:
        return TraceEvidence(inferred=inferred)
    whole = Trace(trace.header, tuple(trace.lines))
    return TraceEvidence(tuple(evidence(whole, base)), base.name, inferred)


def exit_status(judged: Sequence[CheckedTrace]) -> int:
    """Return 1 if any trace violates a rule, else 3 if any is undecided or unspecified, else 0."""
    statuses = {EXIT_STATUS[result.judgement.kind] for result in judged}
    return next((status for status in (1, 3) if status in statuses), 0)


def _base_reading(readings: Sequence[Reading], consistent: Sequence[str]) -> Reading | None:
    """Return a reading that allows the trace, preferring windows-observed, then mscs-page."""
    by_name = {reading.name: reading for reading in readings}
    preferred = [WINDOWS_OBSERVED.name, MSCS_PAGE.name, *consistent]
    return next((by_name[name] for name in preferred if name in consistent), None)


def with_slice(judged: CheckedTrace, chosen: Reading | None, *, is_written: bool) -> CheckedTrace:
    """Add the slice of the first violation, if the trace has one.

    Args:
        judged: The trace with its verdict.
        chosen: The reading that the user selected, if any.
        is_written: Whether the slice will be written, which gives it a larger budget.
    """
    violation = judged.judgement.deciding_report.violation
    if judged.judgement.kind not in SLICEABLE or violation is None:
        return judged
    from clusckpt.oracle.minimization import NotViolated, minimize_trace  # noqa: PLC0415 - for violations only
    from clusckpt.oracle.minimization.trials import MAX_WORK  # noqa: PLC0415 - as above

    reading = chosen or READINGS[judged.judgement.deciding_report.reading]
    rules = rulebook_for(judged.header, reading)
    with stderr_console().status("minimizing") as status:
        try:
            minimized = minimize_trace(
                judged.header,
                judged.lines,
                rules,
                violation,
                max_work=MAX_WORK if is_written else QUICK_SLICE_WORK,
                progress=lambda trial, left: status.update(
                    f"minimizing: {left} lines, run {trial}"
                ),
            )
        except NotViolated:
            # The violation depends on unlogged events, or on lines whose order is unknown.
            return judged
    return replace(judged, slice=minimized)


def write_slices(judged: Sequence[CheckedTrace], folder: Path, chosen: Reading | None) -> None:
    """Write the slices, and print their paths and rerun commands to standard error.

    Args:
        judged: The traces with their slices.
        folder: The output folder.
        chosen: The reading that the user selected, if any.
    """
    from clusckpt.testkit.regression_files import write_slice  # noqa: PLC0415 - slow to import

    console = stderr_console()
    for result, name in zip(judged, _unique_stems([result.path for result in judged]), strict=True):
        if result.judgement.kind not in SLICEABLE:
            continue
        if result.slice is None:
            console.print(
                f"{result.path}: no slice: the violation depends on unlogged events or timing, "
                "or minimization failed"
            )
            continue
        rules = rulebook(chosen or READINGS[result.judgement.deciding_report.reading])
        with secondary_output(f"write the slice of {result.path}") as writing:
            written = write_slice(folder, name, result.slice, rules)
        if writing.failed:
            continue
        console.print(
            f"{result.path}:{result.slice.lines[-1]} minimized to {len(result.slice.lines)} lines"
        )
        console.print(f"   slice    {written.trace}")
        console.print(f"   vector   {written.vector or written.why_no_vector}")
        reading = result.reading or result.judgement.deciding_report.reading
        rerun = replace(result, path=str(written.trace), reading=reading).again
        console.print(f"   rerun    {rerun}")


def reject_overwriting_traces(traces: Sequence[Path], folder: Path) -> None:
    """Reject a slice folder in which a slice would overwrite an input trace.

    Raises:
        UnusableInput: A slice would overwrite a trace.
    """
    from clusckpt.testkit.regression_files import slice_file_names  # noqa: PLC0415 - slow to import

    written = [folder / file for name in _unique_stems(traces) for file in slice_file_names(name)]
    for path in filter(Path.exists, written):
        if any(trace.exists() and trace.samefile(path) for trace in traces):
            problem, allowed = "an input trace that a slice would overwrite", "a separate folder"
            raise UnusableInput(
                str(path), None, problem, allowed, "choose another folder for --slice"
            )


def _unique_stems(traces: Sequence[str | Path]) -> Iterator[str]:
    """Yield the stem of each file name, with a number appended to duplicates."""
    taken: set[str] = set()
    for path in traces:
        stem, number = Path(path).stem, 1
        name = stem
        while normcase(name) in taken:
            number += 1
            name = f"{stem}-{number}"
        taken.add(normcase(name))
        yield name
