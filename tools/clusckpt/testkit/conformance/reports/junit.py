"""Format a conformance report as JUnit XML."""

from itertools import chain
from typing import Final
from xml.etree import ElementTree as ET

from clusckpt.reporting.junit import add, suite_text
from clusckpt.testkit.conformance.reports.text import caveats
from clusckpt_spec.formats.conformance import CaseRecord, ConformanceReport, RuleResult

_TAGS: Final = {"violates": "failure", "undecided": "error", "skipped": "skipped"}


def junit(document: ConformanceReport) -> str:
    """Return JUnit XML with one test case per rule, or per case of a fixed suite."""
    name = f"clusckpt conform {document.implementation.name}".strip()
    suite = ET.Element("testsuite", name=name, time=str(document.seconds))
    if document.resumed:
        add(add(suite, "properties"), "property", name="resumed", value="true")
    if not document.suite:
        for rule in document.rules:
            _add_result(_add_case(suite, rule.rule), rule, document)
    for record in document.cases:
        _add_record(_add_case(suite, record.name, f"clusckpt.{document.suite}"), record)
    for required in document.required_not_tested:
        add(_add_case(suite, f"--require {required}"), "error", message="the rule was not tested")
    if lines := [f"{f.kind}: {f.method}: {f.detail} ({f.times})" for f in document.faults]:
        text = "\n".join(chain(lines, *(fault.story for fault in document.faults)))
        add(_add_case(suite, "the implementation answers"), "error", text, message=lines[0])
    # A CI server sees only the test cases, so one of them must show that the run did not pass.
    if document.status and not (suite.findall("*/failure") or suite.findall("*/error")):
        message = f"{document.verdict}: {'; '.join(document.undecided_because)}"
        add(_add_case(suite, "the run reaches a verdict"), "error", message=message)
    if notes := caveats(document):
        add(suite, "system-out", "\n".join(notes))
    return suite_text(suite)


def _add_case(suite: ET.Element, name: str, classname: str = "clusckpt") -> ET.Element:
    return add(suite, "testcase", classname=classname, name=name)


def _add_record(case: ET.Element, record: CaseRecord) -> None:
    if record.earlier:
        add(add(case, "properties"), "property", name="earlier", value=record.earlier)
    if tag := _TAGS.get(record.verdict):
        add(case, tag, record.detail, message=record.detail.partition("\n")[0])
    elif record.detail:
        add(case, "system-out", record.detail)


def _add_result(case: ET.Element, rule: RuleResult, document: ConformanceReport) -> None:
    if rule.verdict == "not exercised":
        add(case, "skipped", message=rule.reason)
    if rule.verdict == "violates":
        found = next(f for f in (*document.findings, *document.refutations) if f.rule == rule.rule)
        text = "\n".join(filter(None, (*found.story, found.check)))
        add(case, "failure", text, message=found.got)
