"""Browser tests: the HTML report loads without errors and shows the details of a selected step."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from tests.support.browsing import chromium, logged
from tests.support.commands import run
from tests.support.pages.traces import judged, render_page, unrestored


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


def test_first_key_needs_no_sideways_scrolling_on_a_phone(
    browser: webdriver.Chrome, tmp_path: Path
) -> None:
    trace = Path(__file__).parents[1] / "data" / "pictures" / "lost-port.jsonl"
    file = tmp_path / "report.html"
    file.write_text(run("check", trace, "--format", "html").stdout, encoding="utf-8")
    phone = {"width": 420, "height": 900, "deviceScaleFactor": 1, "mobile": False}
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", phone)
    try:
        browser.get(file.as_uri())
        frame, step, key = (
            browser.find_element(By.CSS_SELECTOR, selector).rect
            for selector in (".diagram", ".badge", ".rows .block")
        )
    finally:
        browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})

    assert 0 <= frame["x"] <= step["x"] < key["x"]
    assert key["x"] + key["width"] <= frame["x"] + frame["width"] <= phone["width"]
