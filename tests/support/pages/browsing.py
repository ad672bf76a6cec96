"""Helpers for testing HTML reports: a structural parser and a headless browser."""

from collections.abc import Callable
from contextlib import contextmanager
from html.parser import HTMLParser

from tests.support.suite.programs import program

VOID = {"meta", "br", "rect", "path", "circle", "input"}


class HtmlReader(HTMLParser):
    """An HTML parser that records elements and text, and checks that tags are properly nested."""

    def __init__(self, text: str) -> None:
        """Parse an HTML document."""
        super().__init__()
        self.elements: list[tuple[str, dict[str, str | None]]] = []
        self.text: list[str] = []
        self.open: list[str] = []
        self.feed(text)
        self.close()

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Record an element, and mark it as open unless it is a void element."""
        self.elements.append((tag, dict(attrs)))
        if tag not in VOID:
            self.open.append(tag)

    def handle_startendtag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        """Record a self-closing element."""
        self.elements.append((tag, dict(attrs)))

    def handle_endtag(self, tag: str) -> None:
        """Close the element that is open."""
        assert self.open.pop() == tag

    def handle_data(self, data: str) -> None:
        """Record text."""
        if data.strip():
            self.text.append(data.strip())

    def all(self, tag: str) -> list[dict[str, str | None]]:
        """Return the attributes of every element with this tag."""
        return [attributes for name, attributes in self.elements if name == tag]

    def with_class(self, name: str) -> list[dict[str, str | None]]:
        """Return the attributes of every element with this class."""
        return [one for _, one in self.elements if name in (one.get("class") or "").split()]


BROWSERS = ("chromium", "chromium-browser", "google-chrome")


@contextmanager
def chromium():
    """Yield a headless browser that can access only local files."""
    from selenium import webdriver  # noqa: PLC0415 - the tests that only parse HTML run without it

    options = webdriver.ChromeOptions()
    options.binary_location = program(*BROWSERS)
    for argument in (
        "--headless=new",
        "--no-sandbox",  # the sandbox does not work as root, as in a container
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


@contextmanager
def firefox():
    """Yield a headless Firefox that resolves no host name."""
    from selenium import webdriver  # noqa: PLC0415 - as above

    options = webdriver.FirefoxOptions()
    options.add_argument("-headless")
    options.set_preference("network.dns.disabled", value=True)
    service = webdriver.FirefoxService(executable_path=program("geckodriver"))
    # geckodriver rejects that request, and Selenium leaves the response open, which is a warning.
    service.send_remote_shutdown_command = lambda: None
    driver = webdriver.Firefox(options=options, service=service)
    try:
        yield driver
    finally:
        driver.quit()


def logged(driver) -> list[str]:
    """Return the messages in the browser's console."""
    log: Callable[[str], list[dict[str, str]]] = driver.get_log
    return [entry["message"] for entry in log("browser")]
