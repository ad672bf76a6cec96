"""`python -m tests.screenshot [FILE]` regenerates the README's picture of the HTML review.

It needs Chromium, chromedriver and pngquant. A palette makes the file less than half as large.
"""

import base64
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.support.browsing import chromium
from tests.support.commands import run
from tests.support.programs import program

REPOSITORY = Path(__file__).parents[2]
DESIGN = REPOSITORY / "docs/examples/cluster.yaml"
PICTURE = REPOSITORY / "docs/images/review.png"
WIDTH = 1280

LEGEND_END = "return document.querySelector('.legend').getBoundingClientRect().bottom"


def screenshot() -> bytes:
    """Return a PNG of the example's review, from its top to the legend of the timeline."""
    with TemporaryDirectory() as folder, chromium() as browser:
        page = Path(folder, "review.html")
        page.write_text(run("review", DESIGN, "--format", "html").stdout, encoding="utf-8")
        window = {"width": WIDTH, "height": 2 * WIDTH, "deviceScaleFactor": 1, "mobile": False}
        browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", window)
        browser.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        browser.get(page.as_uri())
        height = round(browser.execute_script(LEGEND_END)) + 6
        clip = {"x": 0, "y": 0, "width": WIDTH, "height": height, "scale": 1}
        picture = browser.execute_cdp_cmd("Page.captureScreenshot", {"clip": clip})
    command, png = (
        [program("pngquant"), "--nofs", "--strip", "-"],
        base64.b64decode(picture["data"]),
    )
    return subprocess.run(command, input=png, stdout=subprocess.PIPE, check=True).stdout  # noqa: S603 - a fixed command


if __name__ == "__main__":
    Path(sys.argv[1] if sys.argv[1:] else PICTURE).write_bytes(screenshot())
