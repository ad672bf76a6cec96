"""The HTML report is complete without JavaScript, correctly ordered and escaped."""

import json
import unicodedata
from collections.abc import Callable
from functools import cache

import msgspec
import pytest

from clusckpt.design.review.formats.page import page
from clusckpt.design.review.report.descriptions import NOT_CAPTURED
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.review import (
    Acceptance,
    Advice,
    Overwritten,
    Restore,
    ReviewDocument,
    Seen,
    UndecidedPair,
    Unread,
)
from tests.support.design.review.formats.designs import (
    LONG,
    Reviewed,
    hostile,
    resource,
    reviewed,
    sql_server,
    three_findings,
)
from tests.support.pages.browsing import HtmlReader
from tests.support.pages.traces import HOSTILE


def html(of: Reviewed, document: ReviewDocument | None = None) -> str:
    """Return the HTML report of a review, optionally with another document."""
    return page(of.document if document is None else document, of.cluster, MSCS_PAGE_RULES)


@cache
def read() -> HtmlReader:
    """The HTML report for two SQL Server instances."""
    return HtmlReader(html(sql_server()))


def test_sections_are_ordered_verdict_map_finding() -> None:
    text = read().text
    order = [
        "This design can lose data after one node fails",
        "Map of shared keys",
        "Finding",
    ]
    order += ["A run that loses data", "Rule"]
    places = [text.index(one) for one in order]

    assert places == sorted(places)


def test_finding_shows_loss_witness_rule_and_source() -> None:
    """The finding also explains why there is no repair."""
    told = " ".join(read().text)

    assert "on that node. SQL Server (A) and SQL Server (B) at SOFTWARE" in told
    assert "At step 5, restoring SOFTWARE\\Microsoft\\SQL Server Cryptographic Provider" in told
    assert "✖ lost" in told
    assert "of SQL Server (B) cannot be renamed: SQL Server expects this name" in told
    assert "alternatives Possible owners: give SQL Server (A) and SQL Server (B) separate" in told
    assert "CKPT-INSTANCES" in told
    assert 'MsCS "Checkpointing"' in told


def test_repair_shows_new_name_impact_and_commands() -> None:
    of = reviewed(resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X"))
    told = " ".join(HtmlReader(html(of)).text)

    assert "repair give B its own key: Software\\X (B)" in told
    assert (
        "container. Offline during the repair: B. You must configure the application of B" in told
    )
    assert "Stop-ClusterResource -Name 'B'" in told
    assert "Do not type these commands on a production cluster. Generate a script" in told


def test_steps_of_a_witness_have_no_line_numbers() -> None:
    """The witness is a run of the model, so it has no file, observations or expectations."""
    labels = [step["aria-label"] or "" for step in read().with_class("step")]

    assert [label.partition(":")[0] for label in labels] == [f"Step {at}" for at in range(1, 6)]
    assert [
        text for text in read().text if text.startswith(("(line ", "recorded", "expected"))
    ] == []


def test_report_loads_no_external_resources() -> None:
    """No element refers to another file, and the content security policy forbids loading one."""
    loaded = [one[name] for _, one in read().elements for name in ("src", "data") if name in one]
    links = [one["href"] or "" for _, one in read().elements if "href" in one]
    (policy,) = [one["content"] for one in read().all("meta") if one.get("http-equiv") is not None]

    assert loaded == []
    assert all(link.startswith("#") for link in links)
    assert policy is not None
    assert policy.startswith("default-src 'none'; ")
    assert read().all("link") == []


@pytest.mark.parametrize("of", [sql_server, three_findings])
def test_ids_are_unique_and_references_resolve(of: Callable[[], Reviewed]) -> None:
    """Every element is closed, every ID is unique, and every label and link has a target."""
    reader = HtmlReader(html(of()))
    ids = [one["id"] for _, one in reader.elements if "id" in one]
    labels = [one["aria-labelledby"] for _, one in reader.elements if "aria-labelledby" in one]
    links = [(one["href"] or "").removeprefix("#") for _, one in reader.elements if "href" in one]

    assert len(ids) == len(set(ids))
    assert {*labels, *links} <= set(ids)
    assert reader.open == []


def test_hostile_names_are_escaped() -> None:
    """Names that look like markup, scripts or templates are rendered as plain text."""
    text = html(hostile(HOSTILE))
    reader = HtmlReader(text)
    hidden = {letter for letter in text if unicodedata.category(letter) in ("Cc", "Cf", "Cs")}

    assert len(reader.all("script")) == len(read().all("script"))
    assert reader.all("img") == []
    assert not any(name.startswith("on") for _, one in reader.elements for name in one)
    assert f"1{HOSTILE}".replace("\u202e", "\\u202e") in reader.text
    assert reader.open == []
    assert hidden == {"\n"}


def test_hostile_names_are_escaped_in_embedded_json() -> None:
    """No name can close the element that contains the JSON data."""
    text = html(hostile(HOSTILE))
    start = text.index('<script type="application/json"')
    data = text[text.index(">", start) + 1 : text.index("</script>", start)]

    assert "<" not in data
    assert json.loads(data)["nodes"][0] == f"1{HOSTILE}".replace("\u202e", "\\u202e")


def test_long_names_are_truncated() -> None:
    """A name of 10,000 characters is truncated wherever it appears."""
    assert len(html(hostile(LONG))) - len(html(hostile("L"))) < 100_000


def test_advice_logs_overwrites_and_unknowns_have_sections() -> None:
    of = sql_server()
    root = of.document.findings[0].conflicts[0].roots[0]
    told = msgspec.structs.replace(
        of.document,
        advice=(
            Advice("a1", "SERVICE-KEY", "A service key", ("A: S",), "It broke.", "Move it.", "KB"),
        ),
        seen=(Seen("log.txt", "once", "A copy was not made.", "Look at the disk.", "KB", 7),),
        restores=(Restore("SQL", "K", "N1.reg", (Overwritten("K", "v", "old", "new"),)),),
        undecided=(UndecidedPair((root, root), "K", "owners are not known"),),
        unreadable=(Unread("t.txt", "cut off", 3, "A..."),),
        assumptions=("Taken in the native view.",),
        notes=("Remove it.",),
    )
    text = HtmlReader(html(of, told)).text

    for one in ("A service key", "A copy was not made.", "old", "owners are not known", "cut off"):
        assert one in " ".join(text)
    assert "Taken in the native view." in text
    assert NOT_CAPTURED in text
    assert "Warnings and notes" not in HtmlReader(html(reviewed(resource("A", "N1")))).text


def test_accepted_findings_are_marked() -> None:
    """An accepted finding shows its reason and expiry date."""
    resources = resource("A", "N1", r"Software\X"), resource("B", "N1", r"Software\X")
    (finding,) = reviewed(*resources).document.findings
    accepted = {finding.fingerprint: Acceptance("never written", "2030-01-01", "now")}
    text = HtmlReader(html(reviewed(*resources, accepted=accepted))).text

    assert "until 2030-01-01:" in text
    assert "never written" in text


def test_a_design_without_findings_has_no_map() -> None:
    """The report states that nothing is shared, and lists what is proved."""
    reader = HtmlReader(html(reviewed(resource("A", "N1", r"Software\X"))))

    assert "No key collision" in reader.text
    assert "Map of shared keys" not in reader.text
    assert "No key collision" in reader.text


def test_omitted_findings_are_counted(monkeypatch: pytest.MonkeyPatch) -> None:
    """With very many findings, the report shows some and counts the rest."""
    monkeypatch.setattr("clusckpt.design.review.formats.page.MAX_FINDINGS", 1)
    text = " ".join(HtmlReader(html(three_findings())).text)

    assert "2 more findings are not shown" in text
