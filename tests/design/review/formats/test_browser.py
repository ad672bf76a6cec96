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
from tests.support.commands import run
from tests.support.design.review.formats.designs import (
    Reviewed,
    every_section,
    hostile,
    resource,
    reviewed,
    three_findings,
)
from tests.support.pages.browsing import chromium, logged
from tests.support.pages.traces import HOSTILE
from tests.support.samples import TEST_DATA

ODBC = TEST_DATA / "designs/exit-status/odbc.yaml"

Open = Callable[[Reviewed], webdriver.Chrome]

PLACE = """
const map = document.querySelector(".drawing");
map.scrollIntoView({block: "center"});
const {x, y} = map._cyreg.cy.nodes(arguments[0])[arguments[1]].renderedPosition();
return [x - map.clientWidth / 2, y - map.clientHeight / 2];
"""
"""Where the library has drawn one of the boxes of a kind, from the middle of the map."""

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


def click_on_map(driver: webdriver.Chrome, selector: str, index: int = 0) -> None:
    """Click one of the boxes that a selector of the drawing library finds."""
    x, y = driver.execute_script(PLACE, selector, index)
    drawing = one(driver, ".drawing")
    ActionChains(driver).move_to_element_with_offset(drawing, x, y).click().perform()


def test_clicking_a_shared_key_shows_its_details(opened: Open) -> None:
    """The line under the map names the finding, and its witness appears below."""
    driver = opened(three_findings())
    assert selected(driver).startswith("✖ A and B share")

    click_on_map(driver, ".shared", 1)

    assert selected(driver).startswith("▲ C and D share Software\\Then")
    article = one(driver, "details:nth-of-type(2)")
    assert article.get_attribute("open") == "true"
    assert "✖ lost" in article.text
    assert "overwrote the data of C, which was online there" in article.text


def test_the_map_does_not_repeat_a_finding(opened: Open) -> None:
    """Of several findings the map names the selected one, and of a single one nothing."""
    assert selected(opened(three_findings())) == (
        "✖ A and B share Software\\Now can lose data now Show details"
    )
    assert selected(opened(hostile(""))) == ""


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
    start, end = driver.execute_script(label).splitlines()[0].split("…")
    assert start.startswith("R1\"'><script")
    assert f"R1{shown}".startswith(start)
    assert end == ""  # The start tells the two names apart.


def test_a_cut_label_keeps_the_end_that_tells_it_from_another(opened: Open) -> None:
    """That also holds for a name that looks like a script."""
    names = [f"{HOSTILE}{number}" for number in (1, 2)]
    pair = (
        resource(name, node, "Software\\X") for name, node in zip(names, ("N1", "N2"), strict=True)
    )
    driver = opened(reviewed(*pair))
    label = (
        'return document.querySelector(".drawing")._cyreg.cy.nodes(".resource")[0].data("label")'
    )

    start, end = driver.execute_script(label).splitlines()[0].split("…")

    assert HOSTILE.startswith(start)
    assert end
    assert names[0].endswith(end)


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


@pytest.fixture(scope="module")
def odbc_page(tmp_path_factory):
    """The address of a report with two findings, which both have JobScheduler."""
    file = tmp_path_factory.mktemp("odbc") / "review.html"
    run("review", ODBC, "--format", "html", "--output", file)
    return file.as_uri()


@pytest.fixture
def odbc(browser, odbc_page):
    browser.get("about:blank")
    browser.get(odbc_page)

    yield browser

    assert logged(browser) == []


def findings(driver):
    return driver.find_elements(By.CSS_SELECTOR, "#findings .finding")


def test_the_page_matches_its_controls_after_going_back(odbc):
    def state():
        failure = one(odbc, "[name=failure]:checked").get_attribute("value")
        text = one(odbc, "[name=text]").get_attribute("value")
        shown = sum(finding.is_displayed() for finding in findings(odbc))
        return failure, bool(one(odbc, ".outcome").text), text, shown

    one(odbc, "[name=failure][value='0']").click()
    one(odbc, "[name=text]").send_keys("Contoso")
    assert state() == ("0", True, "Contoso", 1)

    # A page with this listener is not kept in the browser's cache, so going back loads it again.
    odbc.execute_script("addEventListener('unload', () => {}); window.isOld = true")
    odbc.get("about:blank")
    odbc.back()

    assert odbc.execute_script("return window.isOld") is None
    assert state() in {("0", True, "Contoso", 1), ("", False, "", 2)}


def test_clicking_a_resource_selects_its_finding(odbc):
    for name in "SQL Server", "LegacyAgent":
        assert name not in selected(odbc)

        click_on_map(odbc, f".resource[label ^= '{name}']")

        assert name in selected(odbc)


def test_a_click_on_a_resource_shows_all_its_findings(odbc):
    first = selected(odbc)
    click_on_map(odbc, ".resource[label ^= 'JobScheduler']")

    assert selected(odbc).startswith("JobScheduler")
    assert first in selected(odbc)
    assert selected(odbc).count("Show details") == 2


def test_show_details_opens_a_collapsed_finding_each_time(odbc):
    """The second click does not change the address."""
    first = findings(odbc)[0]
    for _ in range(2):
        first.find_element(By.CSS_SELECTOR, "summary").click()
        assert first.get_attribute("open") is None

        odbc.find_element(By.LINK_TEXT, "Show details").click()

        assert first.get_attribute("open") == "true"


@pytest.mark.long
def test_the_search_finds_a_key_with_any_spelling_of_its_hive(odbc):
    expected = {
        "HKLM\\SOFTWARE\\ODBC": 1,
        "HKLM:\\Software\\Contoso": 1,
        "Computer\\HKEY_LOCAL_MACHINE\\SOFTWARE\\ODBC\\ODBC.INI": 1,
        "HKLM\\": 2,
        "HKLM\\SOFTWARE\\Litware": 0,
    }
    found = {}
    for text in expected:
        one(odbc, "[name=text]").clear()
        one(odbc, "[name=text]").send_keys(text)
        found[text] = sum(finding.is_displayed() for finding in findings(odbc))

    assert found == expected


@pytest.mark.long
def test_names_that_differ_only_at_the_end_can_be_told_apart(opened: Open) -> None:
    """That holds for the map, and for the picture that replaces it without scripts."""
    nodes = "PRD-EUW-SQLCLUSTER-NODE-01", "PRD-EUW-SQLCLUSTER-NODE-02"
    names = [f"PRD-EUW-SQLCLUSTER-PAYROLL-INSTANCE-OF-THE-HEAD-OFFICE-0{n}" for n in (1, 2)]
    pair = (
        resource(*entry, "Software\\X", owners=nodes) for entry in zip(names, nodes, strict=True)
    )
    driver = opened(reviewed(*pair, nodes=nodes))
    labels = (
        'return document.querySelector(".drawing")._cyreg.cy.nodes(arguments[0])'
        '.map((node) => node.data("label"))'
    )
    picture = "return [...document.querySelectorAll('.design-map tspan')].map((x) => x.textContent)"
    cut = [line for line in driver.execute_script(picture) if "…" in line]

    for kind in ".host", ".resource":
        assert len({*driver.execute_script(labels, kind)}) == 2
    assert {line.removesuffix("…")[-2:] for line in cut} == {"01", "02"}
