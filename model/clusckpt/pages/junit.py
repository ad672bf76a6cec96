"""The JUnit XML report of `clusckpt check`, with one test case for each trace."""

import re
from collections.abc import Iterator, Sequence
from typing import Final
from xml.etree import ElementTree as ET

from clusckpt.oracle import Judgement, JudgementKind, Report
from clusckpt.pages.descriptions import (
    assumptions,
    describe_counterexample,
    describe_coverage,
    describe_violation,
)
from clusckpt.pages.results import CheckedTrace, combine_results

_NOT_IN_XML: Final = re.compile("[^\t\n\r\x20-\ud7ff\ue000-\ufffd\U00010000-\U0010ffff]")


def replace_invalid_xml(text: str) -> str:
    r"""Replace each character that XML cannot represent with U+FFFD.

    >>> replace_invalid_xml("a\x00b") == "a\ufffdb"
    True
    """
    return _NOT_IN_XML.sub("\ufffd", text)


DECLARATION: Final = '<?xml version="1.0" encoding="UTF-8"?>'

INCONCLUSIVE: Final = (JudgementKind.UNSPECIFIED, JudgementKind.UNDECIDED)
"""The verdicts that are neither a pass nor a failure. They are reported as errors."""


def junit(judged: Sequence[CheckedTrace]) -> str:
    """Return a test suite in which a violation is a failure and an inconclusive trace an error.

    >>> print(junit([]).splitlines()[-1])
    <testsuite name="clusckpt check" tests="0" failures="0" errors="0" skipped="0" />
    """
    kinds = [trace.judgement.kind for trace in judged]
    suite = ET.Element(
        "testsuite",
        name="clusckpt check",
        tests=str(len(kinds)),
        failures=str(kinds.count(JudgementKind.VIOLATES)),
        errors=str(sum(kind in INCONCLUSIVE for kind in kinds)),
        skipped="0",
    )
    combined = combine_results(judged)
    if combined is not None:
        names = ", ".join(combined.consistent) or "none of the readings"
        properties = ET.SubElement(suite, "properties")
        ET.SubElement(properties, "property", name="together consistent with", value=names)
    for trace in judged:
        _add_test_case(suite, trace)
    ET.indent(suite)
    return f"{DECLARATION}\n{ET.tostring(suite, encoding='unicode')}\n"


def _add_test_case(suite: ET.Element, judged: CheckedTrace) -> None:
    case = ET.SubElement(
        suite, "testcase", classname="clusckpt check", name=replace_invalid_xml(judged.path)
    )
    judgement = judged.judgement
    deciding = judgement.deciding_report
    explained = () if judged.slice is None else describe_counterexample(judged.slice)
    lines = (*_violation_lines(judged.path, deciding), *explained, f"rerun: {judged.again}")
    details = replace_invalid_xml("\n".join(lines))
    if judgement.kind is JudgementKind.VIOLATES:
        first = deciding.violations[0]
        message = f"{first.rule} at line {first.line} ({deciding.reading}): {first.got}"
        failure = ET.SubElement(
            case, "failure", type=first.rule.value, message=replace_invalid_xml(message)
        )
        failure.text = details
    if judgement.kind in INCONCLUSIVE:
        kind, message = (
            judgement.kind.value,
            deciding.decisive or "the sources do not rule it out",
        )
        ET.SubElement(case, "error", type=kind, message=replace_invalid_xml(message)).text = details
    coverage = (f"{heading}: {text}" for heading, text in describe_coverage(judged.grounds))
    out = (*_reading_lines(judgement), *coverage, *judged.advice)
    ET.SubElement(case, "system-out").text = replace_invalid_xml("\n".join(out))


def _violation_lines(path: str, report: Report) -> Iterator[str]:
    for violation in report.violations:
        yield f"{path}:{violation.line} {violation.event} violates {violation.rule}"
        yield from describe_violation(violation)


def _reading_lines(judgement: Judgement) -> Iterator[str]:
    for name, report in judgement.reports.items():
        first = report.violation
        where = "" if first is None else f" {first.rule} at line {first.line}"
        yield f"{name}: {report.kind.value}{where}"
    yield from assumptions(judgement.deciding_report)
