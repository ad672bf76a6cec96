"""Format the results of `clusckpt check` as text and JSON, and report unreadable traces."""

from collections.abc import Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any, Final
from xml.etree import ElementTree as ET

import msgspec
from rich.console import Console
from rich.markup import escape

from clusckpt.cli.errors import print_error
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import shell_command
from clusckpt.files.secondary_output import secondary_output
from clusckpt.oracle import (
    Assumption,
    Evidence,
    Judgement,
    JudgementKind,
    OpenChoice,
    Report,
    Violation,
)
from clusckpt.pages.descriptions import (
    allowing_readings,
    assumptions,
    describe_counterexample,
    describe_coverage,
    describe_slice,
    other_readings_note,
)
from clusckpt.pages.junit import DECLARATION, replace_invalid_xml
from clusckpt.pages.results import CheckedTrace, TraceEvidence, combine_results
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.formats.check import CHECK_FORMAT
from clusckpt_spec.formats.trace import TRACE_FORMAT
from clusckpt_spec.register import rule

MAX_SNIFFED_BYTES: Final = 1 << 20
"""How much of a file is read to recognize its format."""


MAX_SEARCHED_LINES: Final = 100
"""If a trace has no slice, only this many lines are searched for a lost setting."""


def print_results(console: Console, judged: Sequence[CheckedTrace]) -> None:
    """Print each trace's verdict and, with several readings, which readings allow all traces."""
    by_several = any(len(result.judgement.deciding) > 1 for result in judged)
    for result in judged:
        print_verdict(console, result)
        for heading, text in describe_coverage(result.grounds):
            console.print(f"  {heading:<14} {escape(text)}")
        for text in (*assumptions(result.judgement.deciding_report), *result.advice):
            console.print(f"  {escape(text)}")
        if by_several:
            _print_readings(console, result.judgement)
        if result.weighed is not None:
            _print_evidence(console, result.weighed)
        if result.reading is None and not by_several:
            _print_recovery_steps(console, result, in_full=len(judged) == 1)
    combined = combine_results(judged) if by_several else None
    if combined is not None:
        names = ", ".join(combined.consistent) or "none of the readings"
        console.print(f"all {len(judged)} traces together are consistent with {escape(names)}")
        for result, report in combined.against.values():
            console.print(escape(f"{_rejection_line(report)}, {result.path}"))


def _print_recovery_steps(console: Console, judged: CheckedTrace, *, in_full: bool) -> None:
    """Print how to recover a lost setting, or only the command that prints those steps."""
    from clusckpt.explain.answer import explain  # noqa: PLC0415 - for text only
    from clusckpt.explain.output import format_answer  # noqa: PLC0415 - as above
    from clusckpt.explain.traces import incident_in_trace  # noqa: PLC0415 - as above

    # In a long trace, search only the slice.
    is_long = judged.judgement.deciding_report.explained > MAX_SEARCHED_LINES
    lines = judged.slice.trace.lines if judged.slice and is_long else judged.lines
    with secondary_output(f"build recovery steps for {judged.path}", requested=False) as building:
        incident = incident_in_trace(judged.header, lines, MAX_SEARCHED_LINES)
        steps = format_answer(explain(incident)) if incident and in_full else ""
    if building.failed or incident is None:
        return
    if in_full:
        console.print()
        console.out(steps, highlight=False, end="")
    else:
        command = shell_command(("clusckpt", "explain", "--file", judged.path))
        console.print(f"  a setting was lost; for recovery steps, run: {escape(command)}")


def print_verdict(console: Console, judged: CheckedTrace) -> None:
    """Print the verdict on one trace."""
    judgement, name = judged.judgement, escape(judged.path)
    deciding = judgement.deciding_report
    extent = f"{deciding.explained} {'event' if deciding.explained == 1 else 'events'}"
    match judgement.kind:
        case JudgementKind.CONFORMS:
            by = f", {deciding.reading}" if len(judgement.deciding) == 1 else ""
            nothing = judged.grounds is not None and judged.grounds.tested_nothing
            but = ", but no rule was tested" if nothing else ""
            console.print(f"[green]conforms[/green] {name} ({extent}{by}){but}")
        case JudgementKind.ALLOWED_ONLY_UNDER:
            listed = escape(f"{{{allowing_readings(judgement)}}}")
            console.print(f"[yellow]allowed only under readings[/yellow] {listed} {name}")
        case JudgementKind.UNSPECIFIED:
            _print_open_choices(console, name, judgement.open_choices)
            _print_violations(console, judged)
        case JudgementKind.UNDECIDED:
            console.print(f"[yellow]undecided[/yellow] {name}: {escape(deciding.decisive)}")
        case JudgementKind.VIOLATES:
            _print_violations(console, judged)


def _print_open_choices(console: Console, name: str, open_choices: Sequence[OpenChoice]) -> None:
    console.print(f"[yellow]unspecified[/yellow] {name}: the sources do not rule it out")
    for option in open_choices:
        record = AMBIGUITIES[option.ambiguity]
        chosen = f"{option.choice} (a variant of {option.reading})"
        console.print(
            f"  {option.ambiguity}  {escape(record.question)} Allowed by: {escape(chosen)}"
        )
        console.print(f"       {escape(record.evidence)}")
    console.print("  no built-in reading makes that choice; without it:")


def _print_violations(console: Console, judged: CheckedTrace) -> None:
    report = judged.judgement.deciding_report
    for violation in report.violations:
        where = f"{judged.path}:{violation.line} ({report.reading})"
        _print_violation(console, escape(where), violation)
    if len(report.violations) > 1:
        console.print(
            f"  {len(report.violations)} violations; checking resumed from each observed state"
        )
    if not judged.judgement.all_tried:
        console.print("  the trace is long, so not every choice for ambiguous rules was tried")
    if also := other_readings_note(judged.judgement):
        console.print(f"  note     {escape(also)}")
    if judged.slice is not None:
        heading, *lines = describe_counterexample(judged.slice)
        console.print(f"  slice    {heading}")
        for line in lines:
            console.print(f"           {escape(line)}")
    console.print(f"  rerun    {escape(judged.again)}")


def _print_violation(console: Console, where: str, violation: Violation) -> None:
    broken = rule(violation.rule)
    console.print(f"[red]violates {broken.id}[/red] {where}")
    console.print(f"  got      {violation.event}: {escape(violation.got)}")
    for number, allowed in enumerate(violation.allowed):
        console.print(f"  {'allowed' if number == 0 else 'or     '}  {escape(allowed)}")
    console.print(f"  because  {broken.title}: “{escape(broken.sentence)}”")
    console.print(f"           {escape(broken.source)}")
    if violation.or_else is not None:
        console.print(f"  or else  {escape(str(violation.or_else))}")
    console.print(f"  rule     clusckpt rules {broken.id}")


def _print_readings(console: Console, judgement: Judgement) -> None:
    names = ", ".join(judgement.consistent) or "none of the readings"
    console.print(f"  consistent with  {escape(names)}")
    for name, report in judgement.reports.items():
        if name not in judgement.consistent:
            console.print(escape(_rejection_line(report)))


def _rejection_line(report: Report) -> str:
    """Return a line that gives the reason why a reading rejects a trace or is undecided."""
    if report.violation is None:
        return f"  undecided under  {report.reading}: {report.decisive}"
    first = report.violation
    return f"  rejected by      {report.reading}: {first.rule} at line {first.line}"


def _print_evidence(console: Console, weighed: TraceEvidence) -> None:
    if weighed.next_to is None:
        console.print("  no evidence: no reading allows the trace")
        return
    if weighed.inferred:
        console.print("  the outcome was inferred, not reported, so this is not evidence:")
    if not weighed.evidence:
        console.print(f"  no evidence for or against any choice (base: {escape(weighed.next_to)})")
    for item in weighed.evidence:
        question = AMBIGUITIES[item.ambiguity].question
        console.print(f"  {item.ambiguity}  {escape(question)}")
        console.print(f"       supported  {', '.join(sorted(item.supported))}")
        console.print(f"       refuted    {', '.join(sorted(item.refuted))}")


def results_json(judged: Sequence[CheckedTrace]) -> dict[str, Any]:
    """Return the JSON report; for several traces, it includes their combined result."""
    document: dict[str, Any] = {
        "format": CHECK_FORMAT,
        "traces": [_trace_json(result) for result in judged],
    }
    combined = combine_results(judged)
    if combined is not None:
        document["together"] = {
            "consistent_with": list(combined.consistent),
            "against": [
                {"reading": name, "trace": result.path, "verdict": report.kind.value}
                for name, (result, report) in combined.against.items()
            ],
        }
    return document


def _trace_json(judged: CheckedTrace) -> dict[str, Any]:
    """Return the entry for one trace: a single reading's report, or a list with one per reading."""
    judgement = judged.judgement
    document: dict[str, Any] = {"trace": judged.path}
    if len(judgement.reports) == 1:
        document |= _report_json(judgement.deciding_report)
    else:
        document["verdict"] = judgement.kind.value
        document["consistent_with"] = list(judgement.consistent)
        document["silences"] = [
            {"reading": item.reading, "ambiguity": item.ambiguity.value, "choice": item.choice}
            for item in judgement.open_choices
        ]
        document["readings"] = [_report_json(report) for report in judgement.reports.values()]
    if judged.grounds is not None and (judged.grounds.rules or judged.grounds.is_whole):
        document["rests_on"] = {
            "rules": list(judged.grounds.rules),
            "not_looked_at": [asdict(item) for item in judged.grounds.unread],
        }
    if judged.advice:
        document["advice"] = list(judged.advice)
    document["again"] = judged.again
    if judged.slice is not None:
        document["slice"] = {
            "is_shortest": judged.slice.is_shortest,
            "lines": [
                {"line": number, "told": text} for number, text in describe_slice(judged.slice)
            ],
        }
    if judged.weighed is not None:
        document["evidence"] = {
            "next_to": judged.weighed.next_to,
            "outcome": "inferred" if judged.weighed.inferred else "reported",
            "ambiguities": [_evidence_json(evidence) for evidence in judged.weighed.evidence],
        }
    return document


def _report_json(report: Report) -> dict[str, Any]:
    document: dict[str, Any] = {
        "reading": report.reading,
        "verdict": report.kind.value,
        "explained": report.explained,
    }
    if report.violations:
        document["violations"] = [_violation_json(item) for item in report.violations]
    if report.assumed:
        document["assumed"] = [_assumption_json(item) for item in report.assumed]
    if report.decisive:
        document["decisive"] = report.decisive
    return document


def _assumption_json(assumed: Assumption) -> dict[str, Any]:
    events = [msgspec.to_builtins(event) for event in assumed.events]
    return {"line": assumed.line, "before": assumed.before, "events": events}


def _violation_json(violation: Violation) -> dict[str, Any]:
    return {
        "rule": violation.rule.value,
        "line": violation.line,
        "event": violation.event,
        "got": violation.got,
        "allowed": list(violation.allowed),
        "sentence": rule(violation.rule).sentence,
        "source": rule(violation.rule).source,
        **({"or_else": asdict(violation.or_else)} if violation.or_else else {}),
    }


def _evidence_json(evidence: Evidence) -> dict[str, Any]:
    return {
        "ambiguity": evidence.ambiguity.value,
        "question": AMBIGUITIES[evidence.ambiguity].question,
        "supported": sorted(evidence.supported),
        "refuted": sorted(evidence.refuted),
    }


def print_unreadable(console: Console, unreadable: Sequence[UnusableInput]) -> None:
    """Print the error for each unreadable trace."""
    for error in unreadable:
        console.print(f"[red]unreadable[/red] {escape(error.message)}")


def unreadable_json(unreadable: Sequence[UnusableInput]) -> dict[str, Any]:
    """Return the `unreadable` field of the JSON report, or no field if all traces were read."""
    entries = [
        {"trace": error.path, "got": error.came, "allowed": error.allowed, "next": error.advice}
        | ({} if error.line is None else {"line": error.line})
        for error in unreadable
    ]
    return {"unreadable": entries} if entries else {}


def add_junit_errors(suite: str, unreadable: Sequence[UnusableInput]) -> str:
    """Add a test case with an error to a JUnit suite for each unreadable trace."""
    if not unreadable:
        return suite
    root = ET.fromstring(suite)  # noqa: S314 - our own document
    for count in ("tests", "errors"):
        root.set(count, str(int(root.get(count, "0")) + len(unreadable)))
    for error in unreadable:
        case = ET.SubElement(
            root, "testcase", classname="clusckpt check", name=replace_invalid_xml(error.path)
        )
        ET.SubElement(case, "error", type="unreadable", message=replace_invalid_xml(error.message))
    ET.indent(root)
    return f"{DECLARATION}\n{ET.tostring(root, encoding='unicode')}\n"


def warn_of_unreadable(unreadable: Sequence[UnusableInput]) -> None:
    """Print the error for each unreadable trace to standard error."""
    for error in unreadable:
        print_error(*error.lines)


def is_review_input(path: Path) -> bool:
    """Return whether an importer recognizes the start of a file."""
    from clusckpt.importers.detection import ALL_READERS  # noqa: PLC0415 - for errors only
    from clusckpt.importers.reader import FileContents  # noqa: PLC0415 - as above

    try:
        if not path.is_file():  # A pipe cannot be read twice.
            return False
        with path.open("rb") as file:
            contents = FileContents(str(path), file.read(MAX_SNIFFED_BYTES))
        if any(reader.recognises(contents) for reader in ALL_READERS if reader.binary):
            return True
        # A damaged trace keeps its own error.
        if "clusckpt-trace" in contents.text or '"call"' in contents.text:
            return False
        return any(reader.recognises(contents) for reader in ALL_READERS)
    except (OSError, ValueError, UnusableInput):
        return False


def review_input_error(path: Path) -> UnusableInput:
    """Return the error for a design, an export or a log that was passed as a trace."""
    problem = "a cluster design, export or log instead of a trace"
    advice = (
        f"run {shell_command(('clusckpt', 'review', str(path)))}; "
        "to convert a log to a trace, run clusckpt export DESIGN LOG --to trace"
    )
    return UnusableInput(str(path), None, problem, f"a {TRACE_FORMAT} file", advice)
