"""Browser tests: the HTML report loads without errors and shows the details of a selected step."""

import re
from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from tests.support.commands import run
from tests.support.pages.browsing import chromium, logged
from tests.support.pages.traces import judged, render_page, unrestored
from tests.support.samples import TEST_DATA

LOST_PORT = TEST_DATA / "traces/violation-diagrams/lost-port-untimed.jsonl"
MOVES = TEST_DATA / "traces/timelines/moves.bad.jsonl"
MERGE = Path(__file__).parents[2] / "docs" / "examples" / "pacemaker" / "traces" / "merge.jsonl"


@pytest.fixture(scope="module")
def browser() -> Iterator[webdriver.Chrome]:
    """A headless browser that can access only local files."""
    with chromium() as driver:
        yield driver


@pytest.fixture
def opened(browser: webdriver.Chrome, tmp_path: Path) -> webdriver.Chrome:
    """The HTML report of a violation, opened from a file."""
    file = tmp_path / "report.html"
    file.write_text(render_page([judged(unrestored())]), encoding="utf-8")
    browser.get(file.as_uri())
    return browser


def panel(driver: webdriver.Chrome) -> str:
    """Return the text about the selected step."""
    return driver.find_element(By.CSS_SELECTOR, ".panel").text


def test_clicking_a_step_shows_its_details(opened: webdriver.Chrome) -> None:
    """The details are the event, its result, the observations and any violation."""
    first, broken = opened.find_elements(By.CSS_SELECTOR, "a.step")
    first.click()
    assert "R is asked to come online" in panel(opened)

    broken.click()

    details = panel(opened)
    assert "Group G is moved to N2 (MoveClusterGroup)" in details
    assert "ERROR_SUCCESS (0)" in details
    assert "Software\\App on N2: v = 'new'" in details
    assert "CKPT-RESTORE-BEFORE-ONLINE" in details
    assert broken.get_attribute("aria-pressed") == "true"
    assert logged(opened) == []


def test_violating_step_is_selected_initially(opened: webdriver.Chrome) -> None:
    assert panel(opened).startswith("Step 2")


def test_keyboard_selects_steps(opened: webdriver.Chrome) -> None:
    """An arrow key moves to the next step, and the space bar selects the focused step."""
    first, broken = opened.find_elements(By.CSS_SELECTOR, "a.step")
    opened.execute_script("arguments[0].focus()", first)

    first.send_keys(Keys.SPACE)
    assert panel(opened).startswith("Step 1")
    first.send_keys(Keys.ARROW_DOWN)

    assert panel(opened).startswith("Step 2")
    assert opened.switch_to.active_element == broken


def test_blocked_script_is_logged_as_an_error(opened: webdriver.Chrome) -> None:
    """A foreign script is blocked and logged, so the check for errors can fail."""
    opened.execute_script(
        "const one = document.createElement('script');"
        "one.textContent = 'document.title = 1';"
        "document.body.append(one);"
    )

    assert any("Content Security Policy" in message for message in logged(opened))
    assert opened.title.startswith("clusckpt check")


@pytest.fixture
def open_report(browser, tmp_path):
    """Check a trace, and open its report in a window of some width."""

    def open_at(width, trace, *options):
        file = tmp_path / "report.html"
        file.write_text(run("check", trace, *options, "--format", "html").stdout, encoding="utf-8")
        size = {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False}
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
        browser.get(file.as_uri())
        return browser

    yield open_at

    browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


def test_first_key_needs_no_sideways_scrolling_on_a_phone(open_report, tmp_path: Path) -> None:
    """The trace has no wrong value, to which the diagram would scroll."""
    *lines, read = LOST_PORT.read_text().splitlines()
    trace = tmp_path / "kept-port.jsonl"
    trace.write_text("\n".join([*lines, re.sub('("Port": ?)1', r"\g<1>2", read)]))
    driver = open_report(420, trace)
    frame, step, key = (
        driver.find_element(By.CSS_SELECTOR, selector).rect
        for selector in (".diagram", ".badge", ".rows .block")
    )

    assert 0 <= frame["x"] <= step["x"] < key["x"]
    assert key["x"] + key["width"] <= frame["x"] + frame["width"] <= 420


IS_VISIBLE = """
const element = document.querySelector(arguments[0]), box = element.getBoundingClientRect();
const [diagram, panel] = [".diagram", ".panel"].map((frame) => element.closest(frame));
const frame = (diagram ?? panel)?.getBoundingClientRect();
const covered = diagram?.querySelector(".heads").getBoundingClientRect().height ?? 0;
const isInside = (top, bottom) => box.top >= top - 2 && box.bottom <= bottom + 2;
const isBetween = (left, right) => box.left >= left - 2 && box.right <= right + 2;
return box.height > 0 && isInside(0, innerHeight)
  && (!frame || isInside(frame.top + covered, frame.bottom))
  && (element.matches(".step") || isBetween(frame?.left ?? 0, frame?.right ?? innerWidth))
  && (Boolean(diagram) || element.scrollHeight <= element.clientHeight + 2);
"""
"""Whether all of an element is in the window and its frame, and below the lanes' headings."""


def hidden(driver, *selectors):
    return [selector for selector in selectors if not driver.execute_script(IS_VISIBLE, selector)]


@pytest.mark.long(keep=["*.bad*"])
@pytest.mark.parametrize("width", [1280, 375])
@pytest.mark.parametrize("trace", [MERGE, MOVES], ids=lambda path: path.stem)
def test_a_page_opens_at_its_verdict_with_a_link_to_the_violation(open_report, trace, width):
    driver = open_report(width, trace, "--strict")

    assert driver.execute_script("return scrollY") == 0
    assert hidden(driver, ".verdict", ".wrong-value") == []
    driver.find_element(By.LINK_TEXT, "go to its row").click()
    assert "violating" in driver.find_element(By.CSS_SELECTOR, ":target").get_attribute("class")
    assert logged(driver) == []


def test_the_selected_step_stays_below_the_headings(open_report):
    driver, selected = open_report(1280, MOVES), '.step[aria-pressed="true"]'
    first, *_, last = steps = driver.find_elements(By.CSS_SELECTOR, "a.step")
    driver.execute_script("arguments[0].focus()", last)

    assert hidden(driver, ".step") == [".step"]  # The first is far above, so the check can fail.

    for _ in steps[1:]:
        driver.switch_to.active_element.send_keys(Keys.ARROW_UP)

        assert hidden(driver, selected) == []
    assert driver.find_element(By.CSS_SELECTOR, selected) == first


def test_a_printed_timeline_does_not_cover_the_text_below_it(open_report):
    driver = open_report(1280, MOVES)
    driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    try:
        rows, legend = (driver.find_element(By.CSS_SELECTOR, x).rect for x in (".rows", ".legend"))
    finally:
        driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": ""})

    assert rows["y"] + rows["height"] <= legend["y"]


def test_lanes_of_nodes_with_similar_names_can_be_told_apart(open_report, tmp_path):
    trace = tmp_path / "trace.jsonl"
    trace.write_text(re.sub(r'"N(\d)"', r'"PRD-EUW-SQLCLUSTER-0\1"', LOST_PORT.read_text()))
    titles = open_report(1280, trace).execute_script(
        "return [...document.querySelectorAll('.lane-title')].map((title) => "
        "[...title.childNodes].filter((node) => node.nodeName !== 'title')"
        ".map((node) => node.textContent).join(''))"
    )

    assert [title[:3] + title[-3:] for title in titles[:2]] == ["PRD-01", "PRD-02"]


OVERFLOW = (
    "return [...document.querySelectorAll('.scroller')].map(e => e.scrollWidth - e.clientWidth)"
)


@pytest.mark.long(keep=["two-lost-writes-375-False"])
@pytest.mark.parametrize(
    ("name", "width", "has_lanes"),
    [
        ("eight-nodes", 1280, False),
        ("two-lost-writes", 1280, True),
        ("two-lost-writes", 375, False),
    ],
)
def test_a_log_needs_no_sideways_scrolling(open_report, name, width, has_lanes):
    driver = open_report(width, TEST_DATA / f"traces/timelines/{name}.jsonl")

    assert {*driver.execute_script(OVERFLOW)} == {0}
    assert driver.find_element(By.CSS_SELECTOR, ".log thead").is_displayed() is has_lanes


def test_a_line_that_is_not_judged_names_the_reading_that_it_violates(open_report):
    driver = open_report(1280, TEST_DATA / "traces/timelines/two-lost-writes.jsonl")
    text = driver.find_element(By.CSS_SELECTOR, ".log").text

    assert "not judged under windows-observed" in text
    assert "violates CKPT-RESTORE-BEFORE-ONLINE under ms-cmrp" in text


@pytest.mark.long
def test_a_pass_names_the_tested_rules_in_words(open_report):
    driver = open_report(1280, TEST_DATA / "traces/clocks/busy-digest-within-skew.ok.jsonl")
    text = driver.find_element(By.CSS_SELECTOR, "main").text

    assert "Restore before online CKPT-RESTORE-BEFORE-ONLINE" in text
    assert "Microsoft's rules not tested: capture (rule 1), offline change (rule 2)" in text


@pytest.mark.long
def test_a_wide_diagram_opens_at_its_steps_and_says_to_scroll(open_report):
    driver = open_report(1280, TEST_DATA / "traces/timelines/eight-nodes-untimed.jsonl")

    assert hidden(driver, ".step.violating .told", ".sideways") == []


def test_a_phone_shows_what_was_allowed_at_the_top(open_report):
    driver = open_report(375, MERGE.parents[2] / "skipped-restore.jsonl")

    assert hidden(driver, ".wrong-value", ".right-value") == []
    assert "Port = 1434" in driver.find_element(By.CSS_SELECTOR, ".right-value").text


@pytest.mark.long
def test_only_the_violating_line_is_red_in_the_overview(open_report):
    driver = open_report(1280, TEST_DATA / "traces/timelines/eight-nodes.jsonl")
    (wrong,) = driver.find_elements(By.CSS_SELECTOR, "line.violating")
    others = driver.find_elements(By.CSS_SELECTOR, "line.named")

    assert wrong.get_attribute("textContent") == "line 23"
    assert wrong.value_of_css_property("stroke") != others[0].value_of_css_property("stroke")


@pytest.mark.long(keep=["0.8.0/trace-instances"])
@pytest.mark.parametrize("name", ["0.8.0/trace-instances", "0.10.0/trace-failure"])
def test_an_allowed_loss_is_beside_the_verdict_and_links_to_its_row(open_report, name):
    driver = open_report(1280, TEST_DATA / f"stored/{name}.jsonl")
    loss = driver.find_element(By.CSS_SELECTOR, ".verdict + .loss")

    assert str(TEST_DATA) not in loss.text
    loss.find_element(By.LINK_TEXT, "go to its row").click()
    assert "lost" in driver.find_element(By.CSS_SELECTOR, ":target").text
