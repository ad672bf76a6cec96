"""`python -m tests.support.project.screenshot [FILE]` regenerates the picture in the README.

It needs Chromium, chromedriver and pngquant. A palette makes the file less than half as large.
"""

import base64
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.support.commands import run
from tests.support.pages.browsing import chromium
from tests.support.suite.programs import program

REPOSITORY = Path(__file__).parents[3]
TRACE = REPOSITORY / "docs/examples/skipped-restore.jsonl"
PICTURE = REPOSITORY / "docs/images/lost-write.png"
WIDTH = 916

TIMELINE = """
document.querySelector(".panel").remove();
const box = (selector) => document.querySelector(selector).getBoundingClientRect();
const [diagram, legend] = [box(".diagram"), box(".legend")];
const top = diagram.top - 6;
return {x: diagram.left - 6, y: top, width: diagram.width + 12, height: legend.bottom + 6 - top};
"""
"""A script that hides the details of the selected step, and returns the area to capture."""


def screenshot() -> bytes:
    """Return a PNG of the timeline and its legend in the report on the trace."""
    with TemporaryDirectory() as folder, chromium() as browser:
        page = Path(folder, "report.html")
        page.write_text(run("check", TRACE, "--format", "html").stdout, encoding="utf-8")
        window = {"width": WIDTH, "height": 2 * WIDTH, "deviceScaleFactor": 1, "mobile": False}
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", window)
        browser.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        browser.get(page.as_uri())
        clip = browser.execute_script(TIMELINE) | {"scale": 1.5}
        picture = browser.execute_cdp_cmd("Page.captureScreenshot", {"clip": clip})
    command, png = (
        [program("pngquant"), "--nofs", "--strip", "-"],
        base64.b64decode(picture["data"]),
    )
    return subprocess.run(command, input=png, stdout=subprocess.PIPE, check=True).stdout  # noqa: S603 - a fixed command


if __name__ == "__main__":
    Path(sys.argv[1] if sys.argv[1:] else PICTURE).write_bytes(screenshot())
