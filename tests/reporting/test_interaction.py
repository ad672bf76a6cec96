"""Every page works by mouse, keyboard and touch, and says what the text report says."""

import pytest
from selenium.webdriver import ActionChains
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.wait import WebDriverWait

from tests.support.commands import run
from tests.support.pages.browsing import chromium, firefox
from tests.support.project.installations import REPOSITORY
from tests.support.samples import TEST_DATA

DRAWN = TEST_DATA / "traces/timelines"
EXAMPLES = REPOSITORY / "docs" / "examples"
MERGE = EXAMPLES / "pacemaker" / "traces" / "merge.jsonl"
SPLIT_BRAIN = TEST_DATA / "traces/several-writers/constructed/split-brain.jsonl"

HIDDEN_PARTS = """
const isHit = (one, x, y) => one.contains(document.elementFromPoint(x, y));
const step = document.querySelector(".step[aria-pressed=true]");
const row = step.getBoundingClientRect();
const badge = step.querySelector(".badge").getBoundingClientRect();
const frame = step.closest(".diagram").getBoundingClientRect();
const panel = step.closest(".explorer").querySelector(".panel");
const box = panel.getBoundingClientRect();
return Object.entries({
  top: isHit(step, frame.left + 60, row.top + 8),
  bottom: isHit(step, frame.left + 60, row.bottom - 8),
  number: innerWidth > 800 || badge.left >= frame.left,
  details: isHit(panel, box.left + 20, box.top + 20),
}).filter(([, isVisible]) => !isVisible).map(([part]) => part);
"""
MAP = "document.querySelector('.drawing')._cyreg.cy"
RESOURCE = f"""
const map = document.querySelector(".drawing");
map.scrollIntoView({{block: "center"}});
const {{x, y}} = {MAP}.nodes(".resource")[0].renderedPosition(), box = map.getBoundingClientRect();
return [box.left + x, box.top + y];
"""


@pytest.fixture(scope="module")
def browser():
    with chromium() as driver:
        yield driver


@pytest.fixture
def opened(browser, tmp_path):
    """Return a function that opens the page of a command in a window of some size."""

    def page(*arguments, size=(1280, 800), has_touch=False):
        file = tmp_path / "report.html"
        file.write_text(run(*arguments, "--format", "html").stdout, "utf-8")
        metrics = {"width": size[0], "height": size[1], "deviceScaleFactor": 1, "mobile": False}
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)
        browser.execute_cdp_cmd("Emulation.setTouchEmulationEnabled", {"enabled": has_touch})
        browser.get(file.as_uri())
        return browser

    return page


def find(driver, selector):
    return driver.find_element(By.CSS_SELECTOR, selector)


def press(driver, *keys):
    ActionChains(driver).send_keys(*keys).perform()


@pytest.mark.long(keep=["wide"])
@pytest.mark.parametrize("size", [(1280, 800), (375, 700)], ids=["wide", "narrow"])
def test_a_diagram_opens_with_the_violating_step_and_its_details(size, opened):
    driver = opened("check", DRAWN / "moves.bad.jsonl", size=size)
    driver.execute_script("document.querySelector('.explorer').scrollIntoView()")

    assert driver.execute_script(HIDDEN_PARTS) == []


@pytest.mark.parametrize("size", [(1280, 800), (375, 700)], ids=["wide", "narrow"])
def test_each_selected_step_is_visible(size, opened):
    driver = opened("check", DRAWN / "moves.ok.jsonl", size=size)
    driver.execute_script("document.querySelector('.step').focus()")
    for key in [Keys.ENTER, *[Keys.DOWN] * 20, *[Keys.UP] * 10]:
        press(driver, key)

        assert driver.execute_script(HIDDEN_PARTS) == []


@pytest.mark.long(keep=["split brain"])
@pytest.mark.parametrize(
    ("trace", "seen", "allowed"),
    [
        (SPLIT_BRAIN, "while it runs on N1", "one node at a time"),
        (DRAWN / "long.bad.jsonl", "Port = 268", "Port = 271"),
    ],
    ids=["split brain", "many states"],
)
def test_the_violating_row_has_what_was_seen_and_allowed(trace, seen, allowed, opened):
    driver = opened("check", trace)
    text = " ".join(find(driver, "tr.violating + tr").get_attribute("textContent").split())

    assert seen in text
    assert allowed in text
    assert "dies" not in text
    assert "states remain possible" not in text


@pytest.mark.long
def test_an_unreadable_file_is_listed_first_and_is_not_scrolled_past(opened):
    driver = opened("check", DRAWN / "three.bad.jsonl", DRAWN / "garbage.jsonl")

    assert "garbage.jsonl" in find(driver, "nav li").text
    assert driver.execute_script("return scrollY") == 0


def test_a_finding_lists_its_pairs(opened):
    driver = opened("review", EXAMPLES / "shared-keys.yaml")
    pairs = [
        li.get_attribute("textContent") for li in driver.find_elements(By.CSS_SELECTOR, ".pairs li")
    ]

    assert pairs
    assert all(" and " in pair and " at " in pair and ", on " in pair for pair in pairs)


@pytest.mark.parametrize("has_touch", [False, True], ids=["click", "tap"])
def test_a_resource_can_be_selected_in_the_only_finding(has_touch, opened):
    driver = opened("review", EXAMPLES / "cluster.yaml", has_touch=has_touch)
    x, y = driver.execute_script(RESOURCE)
    if has_touch:
        for kind, points in ("touchStart", [{"x": x, "y": y}]), ("touchEnd", []):
            driver.execute_cdp_cmd(
                "Input.dispatchTouchEvent", {"type": kind, "touchPoints": points}
            )
    else:
        for kind in ("mouseMoved", "mousePressed", "mouseReleased"):
            event = {"type": kind, "x": x, "y": y, "button": "left", "clickCount": 1}
            driver.execute_cdp_cmd("Input.dispatchMouseEvent", event)
    chosen = f"return {MAP}.nodes('.resource.chosen').length"

    # The library first waits for a second tap.
    assert WebDriverWait(driver, 60, 0.05).until(lambda _: driver.execute_script(chosen)) == 1
    assert ", on N" in find(driver, ".selected").text


def test_enter_opens_the_selected_finding(opened):
    driver = opened("review", EXAMPLES / "shared-keys.yaml")
    find(driver, ".drawing").send_keys(Keys.DOWN)
    press(driver, Keys.ENTER)
    focused = driver.switch_to.active_element

    assert focused.tag_name == "summary"
    assert focused.find_element(By.XPATH, "..").get_attribute("open")


def test_a_swipe_over_the_map_scrolls_the_page(opened):
    driver = opened("review", EXAMPLES / "cluster.yaml", size=(375, 700), has_touch=True)
    x, y = driver.execute_script(RESOURCE)
    state = f"return [scrollY, {MAP}.pan().y]"
    scrolled, panned = driver.execute_script(state)
    for kind, up in ("touchStart", 0), ("touchMove", 40), ("touchMove", 120), ("touchEnd", None):
        points = [] if up is None else [{"x": x, "y": y - up}]
        driver.execute_cdp_cmd("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})

    assert WebDriverWait(driver, 60, 0.05).until(
        lambda _: driver.execute_script(state)[0] > scrolled
    )
    assert driver.execute_script(state)[1] == panned


def test_a_search_finds_a_fingerprint_and_a_selection_keeps_the_zoom(opened):
    driver = opened("review", TEST_DATA / "designs/exit-status/odbc.yaml")
    find(driver, "[aria-label='Zoom in']").click()
    zoom = driver.execute_script(f"return {MAP}.zoom()")
    find(driver, ".drawing").send_keys(Keys.DOWN)

    assert driver.execute_script(f"return {MAP}.zoom()") == zoom

    find(driver, "[name=text]").send_keys(find(driver, ".finding").get_attribute("id")[-12:])

    assert find(driver, ".filters output").text.startswith("1 of")


@pytest.fixture
def fleet(tmp_path):
    folder = tmp_path / "fleet"
    (folder / "east").mkdir(parents=True)
    for name in ("design.yaml", "stop-edit-start/01-plain.bad.ps1"):
        source = TEST_DATA / "scripts/registry-edits" / name
        (folder / "east" / source.name).write_bytes(source.read_bytes())
    return folder


def test_a_fleet_names_the_cluster_of_an_alert_and_reopens_its_entry(fleet, opened):
    driver = opened("review", "--fleet", fleet, "--jobs", "1")

    assert "in east, a start overwrites an edit" in find(driver, ".verdict").text
    assert "a start overwrites an edit" in find(driver, "details summary").text
    for _ in range(2):
        find(driver, "a[href^='#repair-']").click()

        assert find(driver, "details").get_attribute("open")
        find(driver, "details summary").click()


@pytest.mark.long
def test_a_folder_gives_its_name_and_an_unknown_owner_is_no_shared_node(tmp_path, opened):
    (folder := tmp_path / "west").mkdir()
    checkpoints = r"registry_checkpoints: [{key: Software\Acme\App, view: 32}]"
    resources = [
        f"  - {{name: {name}, group: {name}, possible_owners: [N1, N2], {checkpoints}}}"
        for name in "AB"
    ]
    lines = ["format: clusckpt-cluster/1", "nodes: [N1, N2]", "groups: [A, B]", "resources:"]
    (folder / "design.yaml").write_text("\n".join([*lines, *resources]), "utf-8")
    driver = opened("review", folder)

    assert find(driver, "h1").text == "west"
    assert driver.execute_script(f"return {MAP}.$('.live').length") == 0
    assert "32-bit view" in find(driver, ".change").text


@pytest.mark.long
def test_each_kind_of_page_works_in_firefox(fleet, tmp_path):
    pages = {
        ("check", DRAWN / "moves.bad.jsonl"): "return document.querySelector('.panel').textContent",
        ("check", MERGE): "return document.querySelector('table.log').rows.length",
        ("review", EXAMPLES / "cluster.yaml"): f"return {MAP}.nodes('.resource').length",
        ("review", "--fleet", fleet): (
            "document.querySelector('a[href^=\"#repair-\"]').click();"
            "return document.querySelector('details').open"
        ),
    }
    with firefox() as driver:
        for number, (arguments, script) in enumerate(pages.items()):
            file = tmp_path / f"{number}.html"
            file.write_text(run(*arguments, "--format", "html").stdout, "utf-8")
            driver.get(file.as_uri())

            assert driver.execute_script(script), arguments


@pytest.mark.long
def test_a_phone_shows_the_result_of_each_checkpoint(opened):
    driver = opened("review", EXAMPLES / "cluster.yaml", size=(375, 700))
    result = find(driver, '.checkpoints [data-label="Result"]').rect

    assert result["x"] + result["width"] <= 375
