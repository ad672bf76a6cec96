"""The pages under docs/, for tests that check them."""

from pathlib import Path

DOCS = Path(__file__).resolve().parents[3] / "docs"


def page(name):
    """Return the text of a page, by its path under docs/."""
    return (DOCS / name).read_text(encoding="utf-8")
