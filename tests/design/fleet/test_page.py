"""The fleet's HTML report is complete without JavaScript, escaped and sortable."""

import json
import re
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By

from clusckpt.design.fleet import summary as limits
from clusckpt.design.fleet.page import fleet_page
from clusckpt.design.fleet.results import open_results
from clusckpt.design.fleet.summary import summarize
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt_spec.formats.fleet import FLEET_FORMAT, FleetSummary
from tests.support.commands import run
from tests.support.design.fleet.cases import KEY, cluster, colliding, sound, written
from tests.support.messages import assert_facts
from tests.support.pages.browsing import HtmlReader, chromium, logged
from tests.support.project.documents import DOCS
from tests.support.samples import TEST_DATA

EXAMPLES = DOCS / "examples"
ODBC = (TEST_DATA / "designs/exit-status/odbc.yaml").read_bytes()
HOSTILE = "<script>alert(1)</script>\u202e"
TITLES = [
    "Fleet all",
    "Clusters that need attention",
    "Findings by severity",
    "Keys shared in several clusters",
    "Missing or unreadable information",
    "Other clusters, which passed",
    "Duplicate cluster names",
    "Repairs",
]


def html(folder: Path, **contents: bytes) -> str:
    """Return the HTML report of a fleet with these files."""
    with open_results(folder) as results:
        for place, raw in contents.items():
            results.add(review_cluster(cluster(place, raw), Task()))
        return fleet_page(summarize("all", results))


def fleet(folder: Path) -> str:
    """The HTML report of a fleet with content in every section."""
    hostile = colliding(HOSTILE, owners=("N1",))
    return html(folder, a=colliding("B"), b=colliding("b"), c=hostile, d=b"", e=sound())


def test_report_is_complete_without_javascript(tmp_path: Path) -> None:
    """The report has all sections in order, and every finding with its repair in words."""
    page = HtmlReader(fleet(tmp_path))
    text = " ".join(page.text)
    places = [text.index(title) for title in TITLES]

    assert page.open == []
    assert places[1:] == sorted(places[1:])
    assert KEY in page.text
    assert f"give B its own key: {KEY} (B)" in page.text
    assert "5 clusters: 3 failed, 1 undecided (1 could not be read), 1 passed" in page.text


def test_text_from_input_files_is_escaped(tmp_path: Path) -> None:
    """Markup in names is shown literally, and unprintable characters are escaped."""
    page = HtmlReader(fleet(tmp_path))

    assert "<script>alert(1)</script>\\u202e" in page.text
    assert len(page.all("script")) == 1


def test_passing_fleet_has_no_empty_sections() -> None:
    """The report states that the fleet passes."""
    summary = FleetSummary(FLEET_FORMAT, "all", 0, 3, fail=0, open=0, hold=3, unusable=0)
    page = HtmlReader(fleet_page(summary))

    assert page.text.count("3 clusters: 3 passed") == 1
    assert page.all("section") == page.all("table") == []


def text_of(page: str) -> str:
    return " ".join(HtmlReader(page).text)


def test_the_page_has_no_command_that_changes_a_cluster(tmp_path: Path) -> None:
    contents = {"odbc.yaml": ODBC, "a": colliding()}
    results = (review_cluster(cluster(*entry), Task()) for entry in contents.items())
    commands = [text for result in results for row in result.findings for text in row.repair]
    changing = re.compile(r"reg\.exe|\b(?:Add|Remove|Set|Start|Stop|Move)-Cluster")
    text = text_of(html(tmp_path, **contents))

    assert any(map(changing.search, commands))
    assert changing.findall(text) == []
    assert [command for command in commands if command in text] == []
    assert_facts(text, "LegacyAgent", "its own key", "Software\\Contoso (LegacyAgent)")


@pytest.mark.parametrize("name", ["odbc.yaml", "site 1 (Bob's).yaml"])
def test_the_command_on_the_page_writes_the_repair_script(name, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    written(tmp_path / "all", **{name: ODBC})
    page = HtmlReader(html(tmp_path, **{name: ODBC}))
    (command,) = (text for text in page.text if "repair.ps1" in text)

    assert run(*shlex.split(command)[1:]).returncode == 1
    assert "\\Contoso (LegacyAgent)" in (tmp_path / "repair.ps1").read_text("utf-8-sig")


def test_every_cluster_has_its_result_in_the_words_of_the_text_report(tmp_path: Path) -> None:
    page = html(
        tmp_path,
        lossy=colliding(),
        apart=with_pairs(1, owners=["N1"], other_owners=["N2"]),
        unknown=colliding(owners=None),
        empty=b"",
        healthy=sound(),
    )
    rows = re.findall(r'<bdi>(\w+)</bdi>(?:</a>)?</th><td class="is-\w+">(\w+)<', page)

    assert rows == [
        ("lossy", "failed"),
        ("empty", "undecided"),
        ("unknown", "undecided"),
        ("apart", "passed"),
    ]
    assert "Other clusters, which passed healthy" in text_of(page)
    assert re.findall(r"\b(?:hold|open|fail)\b", " ".join(body_text(page))) == []
    assert "Not shown" not in page
    assert "leaves out" not in page


def body_text(page: str) -> list[str]:
    return HtmlReader(re.search("(?s)<main.*</main>", page)[0]).text


def with_pairs(count, owners=("N1", "N2"), other_owners=("N1", "N2")) -> bytes:
    """Return a design in which each of some pairs of resources shares a key."""
    sides = {"A": ("N1", owners), "B": ("N2", other_owners)}
    resources = [
        {"name": f"{side}{number}", "group": side, "possible_owners": possible}
        | {"registry_checkpoints": [{"key": f"Software\\Pair{number}"}]}
        for number in range(count)
        for side, (_, possible) in sides.items()
    ]
    groups = [{"name": side, "owner": owner} for side, (owner, _) in sides.items()]
    design = {"nodes": ["N1", "N2"], "groups": groups, "resources": resources}
    return json.dumps({"format": "clusckpt-cluster/1", **design}).encode()


@pytest.mark.parametrize(("count", "left_out"), [(20, []), (25, ["5"])])
def test_findings_that_are_left_out_are_counted(count, left_out, tmp_path):
    page = html(tmp_path, a=with_pairs(count))

    assert len(HtmlReader(page).with_class("reasons")) == 20
    assert re.findall(r"Not shown: (\d+) more of its findings", page) == left_out


def test_clusters_and_keys_that_are_left_out_are_counted(tmp_path, monkeypatch):
    for name, limit in {"MAX_CLUSTERS": 4, "MAX_DETAILED": 1, "MAX_KEYS": 1}.items():
        monkeypatch.setattr(limits, name, limit)
    failing = dict.fromkeys("abc", with_pairs(3))

    text = text_of(html(tmp_path, **failing, **dict.fromkeys("def", sound())))

    assert_facts(text, "2 more keys", "which passed d Repairs", "2 more clusters")
    assert_facts(text, "worst 4 clusters", "leaves out 2", "clusters.jsonl")


@pytest.fixture(scope="module")
def browser() -> Iterator[webdriver.Chrome]:
    """A headless browser that can access only local files."""
    with chromium() as driver:
        yield driver


def test_clicks_sort_columns_and_expand_repairs(browser: webdriver.Chrome, tmp_path: Path) -> None:
    """A second click on a column reverses the order, and a link expands a repair."""
    file = tmp_path / "summary.html"
    file.write_text(fleet(tmp_path), encoding="utf-8")
    browser.get(file.as_uri())
    button, first = (
        browser.find_element(By.CSS_SELECTOR, f".worst {where}")
        for where in ("thead button", "tbody a")
    )

    def clusters() -> list[str]:
        return [one.text for one in browser.find_elements(By.CSS_SELECTOR, ".worst tbody th")]

    button.click()
    ascending = clusters()
    button.click()

    assert (ascending, clusters()) == (["a", "b", "c", "d"], ["d", "c", "b", "a"])

    name = first.text
    first.click()

    assert browser.find_element(By.CSS_SELECTOR, "details[open] summary").text.startswith(
        f"{name} "
    )
    assert logged(browser) == []


@pytest.mark.long(keep=["a", "PRD-EUW-SQLCLUSTER-01.contoso.example.json"])
@pytest.mark.parametrize("name", ["a", "PRD-EUW-SQLCLUSTER-01.contoso.example.json", "W" * 60])
def test_a_phone_shows_the_result_of_a_cluster_without_scrolling(browser, name, tmp_path):
    file = tmp_path / "summary.html"
    file.write_text(html(tmp_path, **{name: colliding()}), encoding="utf-8")
    phone = {"width": 375, "height": 800, "deviceScaleFactor": 1, "mobile": False}
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", phone)
    try:
        browser.get(file.as_uri())
        result = browser.find_element(By.CSS_SELECTOR, ".worst tbody td")
        cell, frame = result.rect, browser.find_element(By.CSS_SELECTOR, ".worst .scroller").rect
    finally:
        browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})

    assert result.text == "failed"
    assert cell["x"] + cell["width"] <= frame["x"] + frame["width"] <= phone["width"]


@pytest.mark.long
def test_a_finding_has_its_nodes_and_an_undecided_pair_its_names(tmp_path):
    page = html(tmp_path, lossy=colliding(), unknown=colliding(owners=None))

    assert "<dt>nodes</dt><dd><bdi>N1</bdi>, <bdi>N2</bdi>" in page
    assert f"A and B may collide at {KEY}: " in page


def test_the_worst_cluster_comes_first_under_the_name_of_the_folder(tmp_path, monkeypatch):
    designs = ("shared-keys.yaml", "sql-server.yaml")
    written(tmp_path / "estate", **{name: (EXAMPLES / name).read_bytes() for name in designs})
    monkeypatch.chdir(tmp_path / "estate")

    text = text_of(run("review", "--fleet", ".", "--format", "html").stdout)

    assert "Fleet estate" in text
    assert "2 failed; shared-keys.yaml can lose data now; in sql-server.yaml, " in text


def test_folded_findings_are_printed(browser, tmp_path):
    file = tmp_path / "summary.html"
    file.write_text(fleet(tmp_path), encoding="utf-8")
    browser.get(file.as_uri())
    is_visible = "return document.querySelector('.repairs .reasons').checkVisibility()"

    assert not browser.execute_script(is_visible)

    browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    try:
        assert browser.execute_script(is_visible)
    finally:
        browser.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})
