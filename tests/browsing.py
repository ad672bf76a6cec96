"""Pages under test: read element by element, and opened in a real browser."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from html.parser import HTMLParser

from selenium import webdriver

from tests.programs import program

VOID = {"meta", "br", "rect", "path", "circle", "input"}


class Reader(HTMLParser):
    """Reads a page: its elements, its text, and whether every element is closed in order."""

    def __init__(self, text: str) -> None:
        """Read a page."""
        super().__init__()
        self.elements: list[tuple[str, dict[str, str | None]]] = []
        self.text: list[str] = []
        self.open: list[str] = []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Note an element; one that has no end is not open."""
        self.elements.append((tag, dict(attrs)))
        if tag not in VOID:
            self.open.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Note an element without content."""
        self.elements.append((tag, dict(attrs)))

    def handle_endtag(self, tag: str) -> None:
        """Close the element that is open."""
        assert self.open.pop() == tag

    def handle_data(self, data: str) -> None:
        """Note text."""
        if data.strip():
            self.text.append(data.strip())

    def all(self, tag: str) -> list[dict[str, str | None]]:
        """The attributes of every element of a kind."""
        return [attributes for name, attributes in self.elements if name == tag]

    def with_class(self, name: str) -> list[dict[str, str | None]]:
        """The attributes of every element of a class."""
        return [one for _, one in self.elements if name in (one.get("class") or "").split()]


BROWSERS = ("chromium", "chromium-browser", "google-chrome")


@contextmanager
def chromium() -> Iterator[webdriver.Chrome]:
    """A browser without a window, which can reach nothing but files."""
    options = webdriver.ChromeOptions()
    options.binary_location = program(*BROWSERS)
    for argument in (
        "--headless=new",
        "--no-sandbox",  # root, as in a container, cannot have one
        "--disable-dev-shm-usage",
        "--disable-background-networking",
        "--host-resolver-rules=MAP * ~NOTFOUND",
        "--window-size=1280,900",
    ):
        options.add_argument(argument)
    service = webdriver.ChromeService(executable_path=program("chromedriver"))
    driver = webdriver.Chrome(options=options, service=service)
    try:
        yield driver
    finally:
        driver.quit()


def logged(driver: webdriver.Chrome) -> list[str]:
    """What the browser wrote to its console."""
    log: Callable[[str], list[dict[str, str]]] = driver.get_log
    return [entry["message"] for entry in log("browser")]
