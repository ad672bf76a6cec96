"""Format a conformance report as JUnit XML."""

from itertools import chain
from xml.etree import ElementTree as ET

from clusckpt.pages.junit import replace_invalid_xml
from clusckpt.testkit.conformance.reports.text import caveats
from clusckpt_spec.formats.conformance import CaseRecord, ConformanceReport, RuleResult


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
        _add_suite_case(suite, record, document.suite)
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
        ).text = replace_invalid_xml("\n".join(chain(lines, *(f.story for f in document.faults))))
    if notes := caveats(document):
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


def _add_suite_case(suite: ET.Element, record: CaseRecord, name: str) -> None:
    case = ET.SubElement(suite, "testcase", classname=f"clusckpt.{name}", name=record.name)
    detail = replace_invalid_xml(record.detail)
    if record.earlier:
        properties = ET.SubElement(case, "properties")
        ET.SubElement(properties, "property", name="earlier", value=record.earlier)
    if tag := {"violates": "failure", "undecided": "error", "skipped": "skipped"}.get(
        record.verdict
    ):
        ET.SubElement(case, tag, message=detail.partition("\n")[0]).text = detail
    elif detail:
        ET.SubElement(case, "system-out").text = detail


def _add_rule_case(suite: ET.Element, rule: RuleResult, document: ConformanceReport) -> None:
    case = ET.SubElement(suite, "testcase", classname="clusckpt", name=rule.rule)
    if rule.verdict == "not exercised":
        ET.SubElement(case, "skipped", message=replace_invalid_xml(rule.reason))
    if rule.verdict == "violates":
        findings = (*document.findings, *document.refutations)
        record = next(record for record in findings if record.rule == rule.rule)
        failure = ET.SubElement(case, "failure", message=replace_invalid_xml(record.got))
        failure.text = replace_invalid_xml("\n".join(filter(None, (*record.story, record.check))))
