"""Render a `CheckReport` as terminal text."""

from collections.abc import Sequence
from typing import Final

from rich.console import Console
from rich.markup import escape

from clusckpt.checking.descriptions import (
    allowing_readings,
    consistent_readings,
    deciding_report,
    deciding_reports,
    describe_assumptions,
    describe_counterexample,
    describe_coverage,
    describe_untested,
    describe_warnings,
    microsoft_rules,
    other_readings_note,
    qualification,
    question_of,
    reading_reports,
)
from clusckpt.checking.inputs import unreadable_error
from clusckpt.checking.line_names import describe_line, for_readers, locate
from clusckpt.messages.text import escaped, shell_command
from clusckpt.reporting.causes import CauseText
from clusckpt.reporting.console import printed, wrapped
from clusckpt.reporting.descriptions import describe_other_rule
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.check import (
    CheckReport,
    EvidenceRecord,
    LogFile,
    ReadingReport,
    TogetherReport,
    TraceReport,
    ViolationRecord,
)
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID

_DATA_RULES: Final = (
    RuleID.CAPTURE_ONLINE,
    RuleID.KB_SAVE_AT_OFFLINE,
    RuleID.RESTORE_BEFORE_ONLINE,
)


def as_text(report: CheckReport) -> str:
    """Return the report as `str` shows it."""
    return printed(lambda console: show_report(console, report))


def show_report(console: Console, report: CheckReport, *, diagnose: bool = False) -> None:
    """Print each trace's verdict and, with several readings, which readings allow all traces.

    The diagnosis of a lost setting is printed only with `diagnose`.
    """
    by_several = any(len(trace.deciding) > 1 for trace in report.traces)
    for trace in map(for_readers, report.traces):
        show_verdict(console, trace)
        coverage = describe_coverage(trace.rests_on, trace.files)
        for heading, text in (*describe_assumptions(trace), *coverage):
            _print(console, f"  {heading:<13}  {text}")
        for text in (*microsoft_rules(trace.rests_on), *trace.advice):
            _print(console, f"  {text}")
        if by_several:
            _print_readings(console, trace)
        if trace.evidence is not None:
            _print_evidence(console, trace.evidence)
        if diagnose:
            _print_recovery_steps(console, trace)
        elif _may_have_diagnosis(trace):
            console.print("  to look for a lost setting and its recovery steps, add --diagnose")
    if by_several and report.together is not None:
        _print_together(console, report, report.together)
    for entry in report.unreadable:
        console.print(f"[red]unreadable[/red] {_literal(unreadable_error(entry).message)}")
    _print_untested(console, report)


def _print_untested(console: Console, report: CheckReport) -> None:
    for required, advice in describe_untested(report):
        console.print(f"[yellow]required, but not tested:[/yellow] {required}")
        _print(console, f"  {advice}")


def _literal(text: str) -> str:
    """Escape markup and line breaks, with which a name in a trace could forge a verdict."""
    return escape(escaped(text))


def _print(console: Console, *lines: str) -> None:
    for line in wrapped(lines, console.width):
        console.print(line, markup=False, emoji=False)


def _print_warnings(console: Console, trace: TraceReport) -> None:
    for text in describe_warnings(trace):
        console.print(f"[yellow]warning[/yellow] {_literal(text)}")


def _print_together(console: Console, report: CheckReport, together: TogetherReport) -> None:
    names = _literal(consistent_readings(together))
    console.print(f"all {len(report.traces)} traces together are consistent with {names}")
    reports = {
        (trace.trace, entry.reading): (entry, trace.files)
        for trace in map(for_readers, report.traces)
        for entry in reading_reports(trace)
    }
    for against in together.against:
        rejection = _rejection_line(*reports[against.trace, against.reading])
        console.print(_literal(f"{rejection}, {against.trace}"))


def _may_have_diagnosis(trace: TraceReport) -> bool:
    """Return whether a trace violates a rule that moves data, under the reading of a diagnosis."""
    deciding = [report.reading for report in deciding_reports(trace)]
    has_verdict = trace.verdict in {"violates", "undecided"}
    return (
        has_verdict
        and deciding == [WINDOWS_OBSERVED.name]
        and any(violation.rule in _DATA_RULES for violation in trace.violations)
    )


def _print_recovery_steps(console: Console, trace: TraceReport) -> None:
    """Print how to recover a lost setting, or only the command that prints those steps."""
    if trace.recovery:
        console.print()
        console.out("\n".join(map(escaped, trace.recovery)), highlight=False)
    elif trace.lost_setting:
        command = shell_command(("clusckpt", "explain", "--file", trace.trace))
        if trace.files or trace.warnings or trace.trace.endswith((".gz", "-")):
            command = f"{trace.again} --diagnose"  # `explain` reads only plain, complete traces
        console.print(f"  a setting was lost; for recovery steps, run: {_literal(command)}")


def show_verdict(console: Console, trace: TraceReport) -> None:
    """Print the verdict on one trace, and the defects of its log. Scripts read the first line."""
    name = _literal(trace.trace)
    deciding = deciding_report(trace)
    but = qualification(trace)
    extent = f"{deciding.explained} {'event' if deciding.explained == 1 else 'events'}"
    match trace.verdict:
        case "conforms":
            by = _literal(f", {deciding.reading}") if len(deciding_reports(trace)) == 1 else ""
            console.print(f"[green]conforms[/green] {name} ({extent}{by}){but}")
        case "allowed only under readings":
            listed = _literal(f"{{{allowing_readings(trace)}}}")
            console.print(f"[yellow]allowed only under readings[/yellow] {listed} {name}{but}")
        case "unspecified":
            _print_open_choices(console, trace)
            _print_violations(console, trace)
        case "undecided":
            _print_undecided(console, name, deciding)
            if deciding.violations:
                _print_violations(console, trace)
        case "violates":
            _print_violations(console, trace)
    if not deciding.violations or trace.verdict == "allowed only under readings":
        _print_warnings(console, trace)


def _print_undecided(console: Console, name: str, report: ReadingReport) -> None:
    code = report.reason and f": {_literal(report.reason)}"  # A report of 0.18.0 has none.
    console.print(f"[yellow]undecided[/yellow] {name}{code}")
    cause, has_remedy, remedy = report.decisive.rpartition("; to decide, ")
    if has_remedy:
        _print(console, f"  cause    {cause}", f"  remedy   to decide, {remedy}")
    else:
        _print(console, f"  cause    {report.decisive}")


def _print_open_choices(console: Console, trace: TraceReport) -> None:
    name = _literal(trace.trace)
    console.print(f"[yellow]unspecified[/yellow] {name}: the sources do not rule it out")
    for option in trace.silences or ():
        chosen = f"{option.choice} (a variant of {option.reading})"
        _print(
            console, f"  {option.ambiguity}  {question_of(option)}", f"       Allowed by: {chosen}"
        )
        _print(console, f"       {AMBIGUITIES[AmbiguityID(option.ambiguity)].evidence}")
    console.print("  no built-in reading makes that choice; without it:")


def _print_violations(console: Console, trace: TraceReport) -> None:
    report = deciding_report(trace)
    for index, violation in enumerate(report.violations):
        where = f"{locate(trace.trace, trace.files, violation.line)} ({report.reading})"
        if trace.verdict == "undecided":
            console.print(f"  may violate {violation.rule} at {_literal(where)}")
        else:
            console.print(f"[red]violates {violation.rule}[/red] {_literal(where)}")
        if seen := CauseText.of(violation.cause).seen:
            _print(console, f"  {seen}")
        if index == 0:  # A defect of the log could explain the violation.
            _print_warnings(console, trace)
        _print_violation(console, violation)
    if len(report.violations) > 1:
        console.print(
            f"  {len(report.violations)} violations; checking resumed from each observed state"
        )
    if trace.strict:
        _print(
            console,
            "  strict   each operation is taken as finished unless the trace shows otherwise",
        )
    if not trace.all_choices_tried:
        console.print("  a limit was reached, so not every choice for ambiguous rules was tried")
    if also := other_readings_note(trace):
        _print(console, f"  note     {also}")
    if trace.slice is not None:
        heading, *lines = describe_counterexample(trace.slice, trace.files)
        _print(console, f"  slice    {heading}", *(f"           {line}" for line in lines))
    console.print(f"  rerun    {_literal(trace.again)}")


def _print_violation(console: Console, violation: ViolationRecord) -> None:
    cause = CauseText.of(violation.cause)
    if not cause.seen.endswith(f": {violation.got}."):
        _print(console, f"  got      {violation.event}: {violation.got}")
    for number, allowed in enumerate(violation.allowed):
        _print(console, f"  {'allowed' if number == 0 else 'or     '}  {allowed}")
    _print(console, *cause.lines("  "))
    for broken in cause.quoted_rules(violation.rule):
        _print(console, f"  because  {broken.title}: {broken.citation}")
        _print(console, f"           {broken.source}")
    if violation.or_else and not cause.causes:
        _print(console, f"  or rule  {describe_other_rule(violation.or_else)}")
    quoted = [broken.id for broken in cause.quoted_rules(violation.rule)]
    console.print(f"  rule     clusckpt rules {quoted[-1] if quoted else violation.rule}")


def _print_readings(console: Console, trace: TraceReport) -> None:
    names = ", ".join(trace.consistent_with or ()) or "none of the readings"
    console.print(f"  consistent with  {_literal(names)}")
    for report in reading_reports(trace):
        if report.verdict != "conforms":
            console.print(_literal(_rejection_line(report, trace.files)))


def _rejection_line(report: ReadingReport, files: Sequence[LogFile]) -> str:
    """Return a line that gives the reason why a reading rejects a trace or is undecided."""
    if not report.violations:
        return f"  undecided under  {report.reading}: {report.decisive}"
    first = report.violations[0]
    return (
        f"  rejected by      {report.reading}: {first.rule} at {describe_line(first.line, files)}"
    )


def _print_evidence(console: Console, evidence: EvidenceRecord) -> None:
    if evidence.next_to is None:
        console.print("  no evidence: no reading allows the trace")
        return
    if evidence.outcome == "inferred":
        console.print("  the outcome was inferred, not reported, so this is not evidence:")
    if not evidence.ambiguities:
        console.print(
            f"  no evidence for or against any choice (base: {_literal(evidence.next_to)})"
        )
    for item in evidence.ambiguities:
        console.print(f"  {item.ambiguity}  {_literal(item.question)}")
        console.print(f"       supported  {', '.join(item.supported)}")
        console.print(f"       refuted    {', '.join(item.refuted)}")
