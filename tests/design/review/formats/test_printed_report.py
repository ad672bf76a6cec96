"""The printed HTML report is complete, and its counts add up."""

import base64
import hashlib
import json
import re
import subprocess
from importlib import metadata

import pytest

from tests.support.commands import run
from tests.support.pages.browsing import HtmlReader, chromium
from tests.support.samples import TEST_DATA
from tests.support.suite.programs import program

DESIGN = TEST_DATA / "designs/spellings-and-mistakes/thirty.yaml"


@pytest.fixture(scope="module")
def document():
    """The review as JSON."""
    return json.loads(run("review", DESIGN, "--witness", "--format", "json").stdout)


@pytest.fixture(scope="module")
def report():
    """The review as HTML, with a fixed date."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("SOURCE_DATE_EPOCH", "1700000000")
        return run("review", DESIGN, "--format", "html").stdout


def printed_text(browser, pdf):
    """Print the open page, and return its text with a form feed after each page."""
    pdf.write_bytes(base64.b64decode(browser.print_page()))
    command = [program("pdftotext"), pdf, "-"]
    return subprocess.run(command, capture_output=True, encoding="utf-8", check=True).stdout  # noqa: S603


@pytest.mark.long
@pytest.mark.parametrize("state", ["as opened", "filtered", "without scripts"])
def test_the_printout_has_every_finding_and_no_empty_page(tmp_path, report, document, state):
    """Collapsed and filtered findings are printed too."""
    html, pdf = tmp_path / "review.html", tmp_path / "review.pdf"
    scripts = re.compile("<script>.*?</script>", re.DOTALL)
    html.write_text(scripts.sub("", report) if state == "without scripts" else report, "utf-8")
    with chromium() as browser:
        browser.get(html.as_uri())
        if state == "filtered":
            browser.find_element("name", "text").send_keys("Fax")
        text = printed_text(browser, pdf)
    findings, body = document["findings"], text.partition("What was reviewed")[0]

    assert "Map of shared keys" in body
    assert min(len(page.split()) for page in text.split("\f")[:-1]) > 15
    assert text.count("executed a run") == sum("witness" in each for each in findings) >= 6
    assert "Initial state" not in text
    assert [body.count(finding["fingerprint"]) for finding in findings] == [2] * len(findings)
    assert f"Reviewed on 2023-11-14 with clusckpt {metadata.version('clusckpt')}." in text


def test_the_printout_can_be_signed(tmp_path):
    """Each page has its number, and the last one identifies what is approved."""
    design, html = TEST_DATA / "designs/repairs/two-rooms.yaml", tmp_path / "review.html"
    html.write_text(run("review", design, "--format", "html").stdout, "utf-8")
    with chromium() as browser:
        browser.get(html.as_uri())
        text = printed_text(browser, tmp_path / "review.pdf")
    pages = text.split("\f")[:-1]
    signed = pages[-1].partition("Approval")[2]

    assert all(f"Page {n} of {len(pages)}" in page for n, page in enumerate(pages, 1))
    assert "PRD-CL01" in signed
    assert "can lose data after one node fails" in signed
    assert hashlib.sha256(design.read_bytes()).hexdigest() in signed
    assert "signature" in signed
    assert "Current owner" in text
    # No part of a key, and no name of a node, is split between lines.
    assert text.count("SQLServerAgent") == 2
    assert "CertSvc" in text
    assert not re.search(r"PRD-?\n|PRDN", text)


@pytest.mark.long
def test_the_counts_add_up(report, document):
    """Each resource and each finding is counted once."""
    text = " ".join(HtmlReader(report).text)

    def number(pattern):
        return int(re.search(pattern, text)[1])

    free = number(r"(\d+) other resources are proved")
    losing = number(r"(\d+) can lose data,")
    assert number(r"(\d+) resources share") + free == 30
    assert number(r"No key collision (\d+)") == free
    assert losing + number(r"(\d+) kept apart") == number(r"Findings (\d+)")
    assert number(r"Findings (\d+)") == len(document["findings"])
    assert number(r"of the (\d+) findings that can lose data") == losing


@pytest.mark.parametrize("value", ["yesterday", "1e9", "9" * 30])
def test_an_invalid_source_date_is_rejected(monkeypatch, value):
    """The message names the variable."""
    monkeypatch.setenv("SOURCE_DATE_EPOCH", value)
    result = run("review", DESIGN.with_name("witness-now.yaml"), "--format", "html")

    assert result.returncode == 2
    assert "SOURCE_DATE_EPOCH" in result.stderr
