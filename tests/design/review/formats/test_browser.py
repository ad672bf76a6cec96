"""In a real browser, clicking a finding in the HTML report shows its details and witness."""

from collections.abc import Callable, Iterator
from pathlib import Path

import pytest
from selenium import webdriver
from selenium.webdriver import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.remote.webelement import WebElement
from selenium.webdriver.support.wait import WebDriverWait

from clusckpt.design.review.formats.page import page
from clusckpt_model.rules import MSCS_PAGE_RULES
from tests.support.browsing import chromium, logged
from tests.support.design.review.formats.designs import (
    Reviewed,
    every_section,
    hostile,
    resource,
    reviewed,
    three_findings,
)
from tests.support.pages.traces import HOSTILE

Open = Callable[[Reviewed], webdriver.Chrome]

PLACE = """
const map = document.querySelector(".drawing");
map.scrollIntoView({block: "center"});
const {x, y} = map._cyreg.cy.nodes(".shared")[arguments[0]].renderedPosition();
return [x - map.clientWidth / 2, y - map.clientHeight / 2];
"""
"""Where the library has drawn what a finding is about, from the middle of the map."""

LEAVING = """
for (const one of document.querySelectorAll("details")) one.open = true;
const inside = (text, box) => text.left >= box.left - 1 && text.right <= box.right + 1;
const left = [];

const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
while (texts.nextNode()) {
  const text = texts.currentNode, range = document.createRange();
  let box = text.parentElement;
  if (box.closest("svg, script, .sr")) continue;
  while (getComputedStyle(box).display === "inline") box = box.parentElement;
  range.selectNodeContents(text);
  const around = box.getBoundingClientRect();
  if (![...range.getClientRects()].every((line) => inside(line, around))) left.push(text.data);
}

const drawing = document.querySelector(".drawing");
for (const node of drawing?._cyreg.cy.nodes() ?? []) {
  const [label, box] = [true, false].map((includeLabels) => node.boundingBox({ includeLabels }));
  if (label.w > box.w + 1) left.push(node.data("label"));
}

// The picture for readers without scripts is there too, and hidden.
document.documentElement.classList.remove("running");
for (const picture of document.querySelectorAll("svg.design-map, svg.heads")) {
  const boxes = [...picture.querySelectorAll("rect")].map((one) => one.getBoundingClientRect());
  for (const line of picture.querySelectorAll("tspan, text.host, text.lane-title")) {
    const text = line.getBoundingClientRect(), middle = (text.left + text.right) / 2;
    const around = boxes.filter((one) => one.left <= middle && middle <= one.right);
    around.sort((one, other) => one.width - other.width);
    if (!inside(text, around[0])) left.push(line.textContent);
  }
}

const page = document.documentElement;
if (page.scrollWidth > page.clientWidth) left.push("the page scrolls sideways");
return left;
"""
"""Every text that leaves the box that it stands in: of the page, the map and the pictures."""

LONG_NAMES = {
    "wide": "W" * 250,
    "German": "Registrierungsdatenbankprüfpunktsicherungsverzeichnis" * 3,
    "Japanese": "非常に長い名前を持つ共有レジストリキー" * 6,
}


@pytest.fixture(scope="module")
def browser() -> Iterator[webdriver.Chrome]:
    """A headless browser that can access only local files."""
    with chromium() as driver:
        yield driver


@pytest.fixture
def opened(browser: webdriver.Chrome, tmp_path: Path) -> Iterator[Open]:
    """Open the HTML report of a review from a file, and check for errors at teardown."""

    def open_page(of: Reviewed) -> webdriver.Chrome:
        file = tmp_path / "review.html"
        file.write_text(page(of.document, of.cluster, MSCS_PAGE_RULES), encoding="utf-8")
        browser.get(file.as_uri())
        return browser

    yield open_page

    assert logged(browser) == []


def one(driver: webdriver.Chrome, selector: str) -> WebElement:
    """The first element that a selector finds."""
    return driver.find_element(By.CSS_SELECTOR, selector)


def selected(driver: webdriver.Chrome) -> str:
    """The line under the map that names the selected finding."""
    return " ".join(one(driver, ".selected").text.split())


def listed(driver: webdriver.Chrome) -> list[str]:
    """The findings that are shown, by what their resources share."""
    found = driver.find_elements(By.CSS_SELECTOR, "#findings .finding summary code")
    return [code.text for code in found if code.is_displayed()]


def test_clicking_a_shared_key_shows_its_details(opened: Open) -> None:
    """The line under the map names the finding, and its witness appears below."""
    driver = opened(three_findings())
    assert selected(driver).startswith("✖ A and B share")

    x, y = driver.execute_script(PLACE, 1)
    ActionChains(driver).move_to_element_with_offset(
        one(driver, ".drawing"), x, y
    ).click().perform()

    assert selected(driver).startswith("▲ C and D share Software\\Then")
    article = one(driver, "details:nth-of-type(2)")
    assert article.get_attribute("open") == "true"
    assert "✖ B lost" in article.text
    assert "overwrote the data of C, which was online there" in article.text


def test_the_map_does_not_repeat_a_finding(opened: Open) -> None:
    """Of several findings the map names the selected one, and of a single one nothing."""
    assert selected(opened(three_findings())) == (
        "✖ A and B share Software\\Now can lose data now Show details"
    )
    assert opened(hostile("")).find_elements(By.CSS_SELECTOR, "#map .selected, #map .panel") == []


def test_the_map_names_both_nested_keys(opened: Open) -> None:
    """The box of a finding has each key in full."""
    driver = opened(
        reviewed(resource("A", "N1", "Software\\X"), resource("B", "N1", "Software\\X\\Y"))
    )
    label = 'return document.querySelector(".drawing")._cyreg.cy.nodes(".shared")[0].data("label")'

    assert driver.execute_script(label) == "✖ Software\\X\nand Software\\X\\Y"


def test_keyboard_selects_findings(opened: Open) -> None:
    """Arrow keys on the map go from finding to finding, and Enter goes to the text."""
    driver = opened(three_findings())
    one(driver, ".drawing").send_keys(Keys.ARROW_DOWN)
    assert selected(driver).startswith("▲ C and D")

    one(driver, ".drawing").send_keys(Keys.ENTER)

    assert driver.switch_to.active_element == one(driver, "details:nth-of-type(2) summary")


def test_clicking_a_finding_selects_it_on_the_map(opened: Open) -> None:
    """A click in the list expands the finding and selects it on the map."""
    driver = opened(three_findings())
    third = one(driver, "details:nth-of-type(3)")
    third.find_element(By.CSS_SELECTOR, "summary").click()

    WebDriverWait(driver, 10).until(lambda _: "E and F" in selected(driver))
    assert third.get_attribute("open") == "true"


def test_filters_hide_findings_in_list_and_map(opened: Open) -> None:
    """Findings can be filtered by severity, node and text."""
    driver = opened(three_findings())
    assert listed(driver) == [r"Software\Now", r"Software\Then", r"Software\Never"]

    one(driver, "[name=severity][value=now]").click()
    assert listed(driver) == [r"Software\Then", r"Software\Never"]
    one(driver, "[name=node] option:nth-child(2)").click()
    assert listed(driver) == [r"Software\Then"]
    one(driver, "[name=text]").send_keys("nothing has this name")

    assert listed(driver) == []
    assert one(driver, ".filters output").text == "0 of 3 findings"


def test_selecting_a_node_shows_effect_of_its_failure(opened: Open) -> None:
    """The report shows where the node's groups move and how much data can be lost."""
    driver = opened(three_findings())
    one(driver, "[name=failure][value='1']").click()

    assert one(driver, ".outcome").text == (
        "Group moves: N2/D to N1 or N3; N2/F cannot fail over. "
        "Collisions: A and B on N1; C and D on N1 (possible)."
    )


def test_script_in_a_name_is_not_executed(opened: Open) -> None:
    """A name that looks like a script is a name on the map and in the text."""
    driver = opened(hostile(HOSTILE))

    shown = HOSTILE.replace("\u202e", "\\u202e")
    assert f"R1{shown}" in one(driver, ".finding summary").text
    label = (
        'return document.querySelector(".drawing")._cyreg.cy.nodes(".resource")[0].data("label")'
    )
    assert driver.execute_script(label).startswith(f"R1{shown[:20]}")


@pytest.fixture(params=[1366, 390])
def width(browser: webdriver.Chrome, request: pytest.FixtureRequest) -> Iterator[int]:
    """The width of a laptop and of a phone."""
    size = {"width": request.param, "height": 800, "deviceScaleFactor": 1, "mobile": False}
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", size)
    yield request.param
    browser.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


@pytest.mark.parametrize("name", LONG_NAMES.values(), ids=LONG_NAMES)
def test_long_names_stay_in_their_boxes(opened: Open, width: int, name: str) -> None:
    """No name leaves its box or makes the page scroll sideways, in any section or picture."""
    driver = opened(every_section(name))

    assert driver.execute_script("return innerWidth") == width
    assert driver.execute_script(LEAVING) == []


def test_overflow_check_detects_overflowing_text(opened: Open) -> None:
    """The check above can fail: for text, for the map and for a picture."""
    driver = opened(three_findings())
    driver.execute_script(
        "document.querySelector('h1').style.cssText = 'width: 1rem; white-space: nowrap';"
        "document.querySelector('.drawing')._cyreg.cy.nodes('.resource')[0]"
        ".data('label', 'a label that is longer than its box is wide');"
        "document.querySelector('.design-map tspan').textContent = 'W'.repeat(50);"
    )

    assert driver.execute_script(LEAVING) == [
        "Example",
        "a label that is longer than its box is wide",
        "W" * 50,
    ]
