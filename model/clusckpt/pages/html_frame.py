"""The frame of every page: one HTML file that needs no network, and no script to be read.

All that comes from a file is escaped, and characters that would not print, such as bidi overrides,
are written out. No script runs but those of the page, whose digests its policy names.
"""

from base64 import b64encode
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cache
from hashlib import sha256
from importlib import resources
from typing import Final

import jinja2

from clusckpt.files.messages import printable, shortened

SHARED: Final = "pages"
"""The folder of `clusckpt` whose templates, styles and scripts every page can use."""

COLOURS: Final = "colours.css"
"""The style sheet with the colours of every page and picture, in light and in dark."""

PAGE_STYLES: Final = (COLOURS, "page.css")
"""The style sheets of every page."""


@dataclass(frozen=True, slots=True)
class Script:
    """A script of a page, with the digest by which the page's policy lets it run."""

    text: str
    digest: str


def rendered(
    template: str,
    folder: str = SHARED,
    styles: Iterable[str] = (),
    scripts: Iterable[str] = (),
    **shown: object,
) -> str:
    """A page or a picture, made from a template; that of a page extends `frame.html.j2`.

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
