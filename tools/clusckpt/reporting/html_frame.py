"""Render self-contained HTML reports, which are readable without a network or JavaScript.

All input text is escaped, and unprintable characters such as bidi overrides are made visible. The
Content Security Policy allows only the report's own scripts, identified by their hashes.
"""

import os
from base64 import b64encode
from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, date, datetime
from functools import cache
from hashlib import sha256
from importlib import resources
from typing import Final

import jinja2

from clusckpt.files.errors import UnusableInput
from clusckpt.messages.text import printable, quoted, shortened

SHARED: Final = "reporting"
"""The subpackage of `clusckpt` whose templates, styles and scripts every report can use."""

COLOURS: Final = "colours.css"
"""The style sheet that defines the light and dark colours of all reports and diagrams."""

PAGE_STYLES: Final = (COLOURS, "page.css")
"""The style sheets of every HTML report."""


@dataclass(frozen=True, slots=True)
class Script:
    """An inline script, with the SHA-256 hash that the Content Security Policy lists."""

    text: str
    digest: str


def report_date() -> date:
    """Return today's date in UTC, or that of `SOURCE_DATE_EPOCH` for a reproducible report.

    Raises:
        UnusableInput: the variable is not a time.
    """
    if not (seconds := os.environ.get("SOURCE_DATE_EPOCH")):
        return datetime.now(UTC).date()
    try:
        return datetime.fromtimestamp(int(seconds), UTC).date()
    except ValueError, OverflowError, OSError:
        place = "SOURCE_DATE_EPOCH"
        problem = f"invalid time {quoted(seconds)}"
        allowed = "whole seconds since 1970-01-01"
        advice = "correct or unset the variable"
        raise UnusableInput(place, None, problem, allowed, advice) from None


def render_template(
    template: str,
    folder: str = SHARED,
    styles: Iterable[str] = (),
    scripts: Iterable[str] = (),
    **shown: object,
) -> str:
    """Render an HTML or SVG template. HTML templates extend `frame.html.j2`.

    Args:
        template: the file name of the template.
        folder: the subpackage of `clusckpt` whose `templates` folder is searched first, before the
            shared one.
        styles: the names of the style sheets. For HTML, start with `PAGE_STYLES`.
        scripts: names of scripts, in the order in which they run.
        shown: the template variables.
    """
    text = (
        _environment(folder)
        .get_template(template)
        .render(
            styles=[_read_asset(folder, name) for name in styles],
            scripts=[_load_script(folder, name) for name in scripts],
            **shown,
        )
    )
    return printable(text)


def _load_script(folder: str, name: str) -> Script:
    text = printable(_read_asset(folder, name))
    return Script(text, b64encode(sha256(text.encode()).digest()).decode())


def _read_asset(folder: str, name: str) -> str:
    for owner in (folder, SHARED):
        file = resources.files("clusckpt").joinpath(owner, "templates", name)
        if file.is_file():
            return file.read_text(encoding="utf-8")
    raise jinja2.TemplateNotFound(name)


@cache
def _environment(folder: str) -> jinja2.Environment:
    environment = jinja2.Environment(
        loader=jinja2.FunctionLoader(lambda name: _read_asset(folder, name)),
        autoescape=True,
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.filters["shortened"] = shortened
    return environment
