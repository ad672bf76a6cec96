"""`clusckpt rules` and the page on warnings give the sources of everything that they list."""

import json
import re
import sys

import pytest
from typer.testing import CliRunner

import clusckpt.design.review.report.document  # noqa: F401 - defines every warning that a review reports
from clusckpt.cli.app import app
from clusckpt.cli.rules import REVIEW_ADVICE
from clusckpt.design.advice.definitions import AdviceText
from clusckpt.design.review.evidence import ALWAYS_LOSSES
from clusckpt_spec.ambiguities import AMBIGUITIES
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register import RULES
from clusckpt_spec.sources import cited, sources_with_ids
from tests.support.commands import run
from tests.support.project.documents import DOCS, page

SOURCES = {
    **{(str(rule.id),): cited(rule.source) for rule in RULES.values()},
    **{(str(item.id),): sources_with_ids(item.sources) for item in AMBIGUITIES.values()},
    **{("--advice", advice.id): cited(advice.source) for advice in REVIEW_ADVICE},
}


def rules(*arguments: str) -> str:
    """Run `clusckpt rules`, which must succeed, and return its output."""
    result = CliRunner().invoke(app, ["rules", *arguments])
    assert result.exit_code == 0, result.output
    return result.stdout


@pytest.mark.parametrize("arguments", SOURCES, ids=lambda arguments: arguments[-1])
def test_addresses_are_printed(arguments: tuple[str, ...]) -> None:
    """Each rule, ambiguity and warning is shown with unbroken addresses, as text and as JSON."""
    text = rules(*arguments)
    (document,) = json.loads(rules(*arguments, "--format", "json"))
    expected = [(source.id, source.addresses[0].url) for source in SOURCES[arguments]]

    assert [url for name, url in expected if f"  {name}: {url}" not in text] == []
    assert [(s["id"], s["addresses"][0]["url"]) for s in document["sources"]] == expected


@pytest.mark.parametrize(
    ("identifier", "caveat"),
    [
        ("A6", "-add-registry-checkpoint (address not verified)\n"),
        ("A15", "/MsCS (nearest known address) - The address is that of the folder."),
        ("A27", "/Q278464.TXT - Do not follow its procedure"),
    ],
)
def test_address_is_printed_with_its_caveat(identifier: str, caveat: str) -> None:
    """An address that was not seen is marked, and the note of its entry follows it."""
    assert caveat in rules(identifier)


def test_every_defined_warning_is_listed() -> None:
    """No module of the review defines a warning that `clusckpt rules --advice` omits."""
    modules = [module for name, module in sys.modules.items() if name.startswith("clusckpt")]
    values = [value for module in modules for value in vars(module).values()]
    defined = {value.id for value in values if isinstance(value, AdviceText)}

    assert sorted(advice.id for advice in REVIEW_ADVICE) == sorted(defined)


def test_warning_from_evidence_has_no_example_design() -> None:
    """A warning that needs a script or a log is listed without an example."""
    (document,) = json.loads(rules("--advice", "key-recreated", "--format", "json"))

    assert (document["example"], document["places"]) == (None, [])


def test_the_json_list_has_the_warnings_of_the_text() -> None:
    listed = json.loads(rules("--advice", "--format", "json"))

    assert [entry["id"] for entry in listed] == [advice.id for advice in REVIEW_ADVICE]


def test_page_lists_every_warning_with_its_level() -> None:
    """The table in docs/reference/review-warnings.md matches the catalog."""
    rows = re.findall(
        r"^\| `(.+?)` \| (\w+) \| .+ \|$",
        page("reference/review-warnings.md"),
        re.MULTILINE,
    )
    losses = {name for name, level in rows if level == "loss"}
    levels = [(name, "warning" if name in losses else level) for name, level in rows]

    assert levels == sorted((advice.id, advice.level) for advice in REVIEW_ADVICE)
    assert losses == {*ALWAYS_LOSSES, "edit-before-start"}


def test_microsofts_rules_have_their_numbers():
    assert run("rules", "2").stdout.startswith("CKPT-OFFLINE-OVERWRITTEN")
    assert " 7. " in run("rules").stdout
    assert run("rules", "8").returncode == 2
    assert run("rules", "-h").stdout == run("rules", "--help").stdout


@pytest.mark.parametrize("number", range(1, 8))
def test_a_published_rule_is_printed_with_its_formula_and_readings(number):
    """The specification's page has the same formula, and the same result for each reading."""
    specification = (DOCS.parent / "spec/README.md").read_text(encoding="utf-8")
    section = specification.partition(f"\n### {number}. ")[2]
    formula = re.search(r"(?s)```text\n(.*?)```", section)[1]
    (row,) = re.findall(rf"(?m)^\| (?:\d+, )*{number}(?:, \d+)* \| (.+) \|$", specification)
    results = dict(zip(READINGS, row.split(" | "), strict=True))

    printed = run("rules", str(number)).stdout

    assert " ".join(formula.split()) in " ".join(printed.split())
    for label, result in ("Proved", "proved"), ("False", "false"):
        names = ", ".join(re.findall(rf"(?m)^{label} under: (.+)", printed)).split(", ")
        expected = [name for name in results if results[name] == result] or ["no reading"]
        assert sorted(names) == sorted(expected)
