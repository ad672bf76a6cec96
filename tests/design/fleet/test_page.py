"""The fleet's HTML report is complete without JavaScript, escaped and sortable."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By

from clusckpt.design.fleet.page import fleet_page
from clusckpt.design.fleet.results import open_results
from clusckpt.design.fleet.summary import summarize
from clusckpt.design.fleet.task import Task
from clusckpt.design.fleet.worker import review_cluster
from clusckpt_spec.formats.fleet import FLEET_FORMAT, FleetSummary
from tests.support.browsing import HtmlReader, chromium, logged
from tests.support.design.fleet.cases import KEY, cluster, colliding, sound

HOSTILE = "<script>alert(1)</script>\u202e"
TITLES = [
    "Fleet all",
    "Findings by severity",
    "Keys shared in several clusters",
    "Worst clusters",
    "Open clusters",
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
    """The report has all sections in order, and every finding with its repair commands."""
    page = HtmlReader(fleet(tmp_path))
    text = " ".join(page.text)
    places = [text.index(title) for title in TITLES]

    assert page.open == []
    assert places[1:] == sorted(places[1:])
    assert KEY in page.text
    assert "Stop-ClusterResource -Name 'B'" in page.text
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

    assert (ascending, clusters()) == (["a", "b", "c"], ["c", "b", "a"])

    name = first.text
    first.click()

    assert browser.find_element(By.CSS_SELECTOR, "details[open] summary").text.startswith(
        f"{name} "
    )
    assert logged(browser) == []
