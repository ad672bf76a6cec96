r"""Render the Jinja templates, with filters for Markdown escaping, anchors and links.

Markdown drops a backslash before punctuation, so the two in `Type\\Key` must be escaped, but the
one in `Software\Acme` need not be.
"""

import re
from pathlib import Path
from typing import Any, Final

import jinja2

from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.sources import split_at_names

_TEMPLATES: Final = Path(__file__).resolve().parent / "templates"
_PUNCTUATION: Final = r"[!-/:-@\[-`{-~]"
_SPECIAL: Final = re.compile(
    rf"\\(?={_PUNCTUATION}|$)|[*`|<>]|(?<!\w)_|_(?!\w)", flags=re.MULTILINE
)
_AMBIGUITY: Final = re.compile(rf"(?<!\[)\b({'|'.join(reversed(AmbiguityID))})\b")
_NOT_IN_ANCHOR: Final = re.compile(r"[^\w\- ]")


def escaped(text: str) -> str:
    r"""Escape text so that Markdown displays it literally.

    >>> print(escaped(r"1\\AcmeKeys under Software\Acme_X, a*b"))
    1\\\AcmeKeys under Software\Acme_X, a\*b
    """
    return _SPECIAL.sub(lambda match: "\\" + match[0], text)


def linked(text: str) -> str:
    """Turn each ambiguity ID in a text into a link to its section.

    >>> linked("How soon is A1.")
    'How soon is [A1](#a1).'
    """
    return _AMBIGUITY.sub(lambda match: f"[{match[0]}](#{anchor(match[0])})", text)


def with_source_links(text: str) -> str:
    """Escape a text, and turn each name of a source into a link to its entry in the bibliography.

    >>> with_source_links("KB174070 says so.")
    '[KB174070](#kb174070) says so.'
    """
    return "".join(
        f"[{escaped(part)}](#{source.id})" if source else escaped(part)
        for part, source in split_at_names(text)
    )


def anchor(heading: str) -> str:
    """Return the anchor that GitHub gives a heading.

    >>> anchor("Action `write`: what it does")
    'action-write-what-it-does'
    """
    return _NOT_IN_ANCHOR.sub("", heading.lower()).replace(" ", "-")


def render_template(template: str, **content: Any) -> str:  # noqa: ANN401 - whatever a template takes
    """Render the named template. An undefined variable is an error."""
    environment = jinja2.Environment(
        loader=jinja2.FileSystemLoader(_TEMPLATES),
        autoescape=jinja2.select_autoescape(("svg.j2",)),
        undefined=jinja2.StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        keep_trailing_newline=True,
    )
    environment.filters |= {
        "anchor": anchor,
        "cited": with_source_links,
        "escaped": escaped,
        "linked": linked,
    }
    return environment.get_template(template).render(**content)
