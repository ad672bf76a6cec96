"""Format a conformance report as plain text or as JUnit XML."""

import textwrap
from collections.abc import Iterable, Iterator, Mapping
from itertools import groupby
from textwrap import wrap
from xml.etree import ElementTree as ET

from clusckpt.pages.junit import replace_invalid_xml
from clusckpt_spec.formats.conformance import (
    ConformanceReport,
    DecidedRecord,
    FindingRecord,
    RuleResult,
)
from clusckpt_spec.register import RuleID

RARELY_TRIED = 5
"""Coverage items with fewer programs than this are listed as rarely tried."""


RESUMED = "resumed: some results come from an earlier, unfinished run"

_ESSENTIAL_RULES = {"capture": RuleID.CAPTURE_ONLINE, "restore": RuleID.RESTORE_BEFORE_ONLINE}
"""A pass that did not test one of these means little, so it gets a warning."""


def text(document: ConformanceReport, *, coverage: bool = False) -> tuple[str, ...]:
    """Return the lines of the plain-text report. `coverage` adds the lists of what was tested."""
    return (
        _headline(document),
        *_findings(document),
        *_faults(document),
        "",
        *_details(document),
        *_extent(document),
        *_cases(document),
        *_other_readings(document),
        *((*_coverage(document), *_pairs(document), *_rules(document)) if coverage else ()),
        "",
        *_warnings(document),
        _summary(document) + ("" if coverage else "; --coverage lists what was tested"),
    )


def _headline(document: ConformanceReport) -> str:
    implementation = document.implementation
    name = " ".join(part for part in (implementation.name, implementation.version) if part)
    return f"{document.verdict}: {name}" + ("" if document.findings else f" ({_scope(document)})")


def _warnings(document: ConformanceReport) -> Iterator[str]:
    untested = {
        rule.rule: rule.reason for rule in document.rules if rule.verdict == "not exercised"
    }
    for name, rule in _ESSENTIAL_RULES.items():
        if rule in untested and not document.findings:
            yield f"warning: {name} was never tested ({rule}): {untested[rule]}"
    yield from (f"error: {error}" for error in document.errors)


def _summary(document: ConformanceReport) -> str:
    broken = ", ".join(dict.fromkeys(finding.rule for finding in document.findings))
    size = _plural(document.programs, "case" if document.suite else "program")
    return (
        f"{document.verdict} {broken}".rstrip()
        + " (resumed)" * document.resumed
        + f": {size} in {document.seconds:.1f} s, {_rules_tested(document)}"
    )


def _rules_tested(document: ConformanceReport) -> str:
    tested = sum(rule.verdict != "not exercised" for rule in document.rules)
    return f"{tested} of {len(document.rules)} rules tested"


def _details(document: ConformanceReport) -> Iterator[str]:
    if document.resumed:
        yield f"  {RESUMED}"
    if document.required_not_tested:
        yield f"  required, but not tested: {', '.join(document.required_not_tested)}"
    if document.consistent:
        verb = "is" if len(document.consistent) == 1 else "are each"
        yield f"  {', '.join(document.consistent)} {verb} consistent with all observations"
        for choice in document.own_choices:
            yield f"  implementation choice (left open by the documents): {choice}"
    elif document.findings:
        asked = ", ".join(entry.reading for entry in document.readings)
        yield f"  no reading is consistent with all observations; checked: {asked}"


def _extent(document: ConformanceReport) -> Iterator[str]:
    if document.undecided:
        in_part = f"{document.undecided} of {document.executions} executions"
        yield f"  {in_part} were only partly checked: too many possible states"
    if document.interrupted:
        yield "  interrupted before the budget was used up; results are partial"
    rate = document.executions / document.seconds if document.seconds else 0.0
    yield (
        f"  {_plural(document.programs, 'program')}, {_plural(document.executions, 'execution')} "
        f"in {document.seconds:.1f} s ({rate:.0f} per second); budget {document.budget}, seed "
        f"{document.seed}"
    )
    if document.programs_not_run:
        yield f"  {document.programs_not_run} more programs were refused or interrupted"
    if document.kit:
        yield f"  tested by clusckpt {document.kit} on {document.date}"
    if document.check:
        yield f"  check the saved traces: {document.check}"


def _scope(document: ConformanceReport) -> str:
    parts = [_rules_tested(document)]
    if document.without_status:
        parts.append(f"status never reported: {', '.join(document.without_status)}")
    if document.always_refused:
        parts.append(
            f"always refused: {', '.join(name.split()[-1] for name in document.always_refused)}"
        )
    return "; ".join(parts)


def _cases(document: ConformanceReport) -> Iterator[str]:
    if not document.suite:
        return
    yield from ("", f"suite {document.suite}")
    for case in document.cases:
        reason = case.detail.partition("\n")[0]
        yield f"  {case.verdict:10} {case.name}" + (reason and f": {reason}")
    yield ""
    for entry in document.decided:
        if entry.refuted:
            yield f"decided {entry.ambiguity}: {entry.question}"
            choices = f"{' or '.join(entry.possible)}, not {' or '.join(entry.refuted)}"
            yield f"  {choices}{_difference_from_windows(entry)}"
    yield from _wrapped_list(
        "not decided", (entry.ambiguity for entry in document.decided if not entry.refuted)
    )


def _difference_from_windows(entry: DecidedRecord) -> str:
    if entry.tolerated:
        return "; no document decides this, so it is allowed"
    return "; this contradicts windows-observed" if entry.specified in entry.refuted else ""


_MAX_PAIRS = 12


def _pairs(document: ConformanceReport) -> Iterator[str]:
    missing = [" + ".join(pair) for pair in document.pairs_not_covered]
    if total := document.pairs_covered + len(missing):
        yield from ("", f"covered {document.pairs_covered} of {total} pairs of features")
    if len(missing) > _MAX_PAIRS:
        missing[_MAX_PAIRS:] = [f"and {len(missing) - _MAX_PAIRS} more (see --format json)"]
    if missing and not document.findings:
        yield from _wrapped_list("pairs not covered", missing)
    if document.features_not_supported:
        yield from _wrapped_list(
            "features that the adapter does not support", document.features_not_supported
        )


def _findings(document: ConformanceReport) -> Iterator[str]:
    for finding in document.findings:
        whole = len(document.readings) > len(finding.readings)
        what = "the closest reading does not allow" if whole else "no reading allows"
        yield ""
        yield f"violates {finding.rule}: {what} the result of this program ({_calls(finding)})"
        yield from finding.story
        if finding.instead_of:
            rules = ", ".join(finding.instead_of)
            yield (
                f"   With what the adapter can observe, this is how a violation of {rules} appears."
            )
        if not finding.steady:
            yield "   Not reproducible: the implementation behaved differently on a rerun."
        if finding.check:
            yield f"   check    {finding.check}"


def _calls(finding: FindingRecord) -> str:
    return _plural(len(finding.trace) - 1, "call")


def _plural(number: int, noun: str) -> str:
    return f"{number} {noun}{'s' * (number != 1)}"


def _faults(document: ConformanceReport) -> Iterator[str]:
    for fault in document.faults:
        yield ""
        yield f"fault: {fault.kind} at {fault.method} (count: {fault.times}): {fault.detail}"
        yield f"  hint: {fault.advice}"


def _coverage(document: ConformanceReport) -> Iterator[str]:
    """Yield the coverage of data, keys and life cycles, with the reason for each gap."""
    if not document.tried:
        return
    yield ""
    for group, kinds in groupby(document.tried, key=lambda item: item.group):
        yield from _wrapped_list(f"tried {group}", [item.kind for item in kinds if item.programs])
    reasons: dict[str, list[str]] = {}
    for item in document.tried:
        if not item.programs:
            reasons.setdefault(item.reason, []).append(item.kind)
    for reason, names in reasons.items():
        yield from _wrapped_list(f"not tried ({reason})", names)
    seldom = [item.kind for item in document.tried if 0 < item.programs < RARELY_TRIED]
    if seldom and not document.suite and document.verdict == "conforms":
        yield from _wrapped_list("rarely tried (increase --budget for more coverage)", seldom)


def _rules(document: ConformanceReport) -> Iterator[str]:
    tested = [rule for rule in document.rules if rule.verdict != "not exercised"]
    yield ""
    yield f"exercised {len(tested)} of {len(document.rules)} rules"
    for rule in tested:
        yield f"  {rule.rule:28} {rule.executions:5} execution{'s' * (rule.executions != 1)}"
    reasons: dict[str, list[str]] = {}
    for rule in document.rules:
        if rule.verdict == "not exercised":
            reasons.setdefault(rule.reason, []).append(rule.rule)
    for reason, rules in reasons.items():
        yield f"  not exercised: {reason}"
        yield from _wrapped_list("", rules)
    yield from _wrapped_list("calls", _counted(document.calls))
    if document.unsupported:
        yield from _wrapped_list(
            "skipped as unsupported or refused", _counted(document.unsupported)
        )


def _other_readings(document: ConformanceReport) -> Iterator[str]:
    """Yield the readings that failed while another one conformed, which is not a violation."""
    if not document.refutations:
        return
    yield ""
    yield "Note: the implementation differs from these other readings. This is not a violation."
    for finding in document.refutations:
        yield f"  {finding.readings[0]}, after {_calls(finding)} ({finding.rule}):"
        yield f"    got      {textwrap.shorten(finding.got, 200)}"
        yield f"    allowed  {textwrap.shorten(' or '.join(finding.allowed), 200)}"
        if finding.check:
            yield f"    check    {finding.check}"


def _counted(calls: Mapping[str, int]) -> list[str]:
    return [f"{name} {count}" for name, count in calls.items()]


def _wrapped_list(title: str, items: Iterable[str]) -> Iterator[str]:
    """Yield a title and its comma-separated items, wrapped to the line width."""
    listed = ", ".join(items) or "none"
    yield from wrap(
        f"{title}: {listed}" if title else listed,
        width=100,
        initial_indent="" if title else "    ",
        subsequent_indent="    ",
        break_long_words=False,
        break_on_hyphens=False,
    )


def junit(document: ConformanceReport) -> str:
    """Return JUnit XML with one test case per rule, or per case of a fixed suite."""
    rules = () if document.suite else document.rules
    suite = ET.Element(
        "testsuite",
        name=replace_invalid_xml(f"clusckpt conform {document.implementation.name}".strip()),
        time=str(document.seconds),
    )
    if document.resumed:
        ET.SubElement(ET.SubElement(suite, "properties"), "property", name="resumed", value="true")
    for rule in rules:
        _add_rule_case(suite, rule, document)
    for record in document.cases:
        case = ET.SubElement(
            suite, "testcase", classname=f"clusckpt.{document.suite}", name=record.name
        )
        if tag := {"violates": "failure", "undecided": "error", "skipped": "skipped"}.get(
            record.verdict
        ):
            ET.SubElement(
                case, tag, message=replace_invalid_xml(record.detail.partition("\n")[0])
            ).text = replace_invalid_xml(record.detail)
    for required in document.required_not_tested:
        case = ET.SubElement(suite, "testcase", classname="clusckpt", name=f"--require {required}")
        ET.SubElement(case, "error", message="the rule was not tested")
    if document.faults:
        case = ET.SubElement(
            suite, "testcase", classname="clusckpt", name="the implementation answers"
        )
        lines = [
            f"{fault.kind}: {fault.method}: {fault.detail} ({fault.times})"
            for fault in document.faults
        ]
        ET.SubElement(
            case, "error", message=replace_invalid_xml(lines[0])
        ).text = replace_invalid_xml("\n".join(lines))
    if notes := [*[RESUMED] * document.resumed, *_warnings(document)]:
        ET.SubElement(suite, "system-out").text = replace_invalid_xml("\n".join(notes))
    for count, tag in (
        ("tests", "testcase"),
        ("failures", "failure"),
        ("errors", "error"),
        ("skipped", "skipped"),
    ):
        suite.set(count, str(len(suite.findall(f".//{tag}"))))
    ET.indent(suite)
    return ET.tostring(suite, encoding="unicode", xml_declaration=True) + "\n"


def _add_rule_case(suite: ET.Element, rule: RuleResult, document: ConformanceReport) -> None:
    case = ET.SubElement(suite, "testcase", classname="clusckpt", name=rule.rule)
    if rule.verdict == "not exercised":
        ET.SubElement(case, "skipped", message=replace_invalid_xml(rule.reason))
    if rule.verdict == "violates":
        findings = (*document.findings, *document.refutations)
        record = next(record for record in findings if record.rule == rule.rule)
        failure = ET.SubElement(case, "failure", message=replace_invalid_xml(record.got))
        failure.text = replace_invalid_xml("\n".join(filter(None, (*record.story, record.check))))
