"""Read what is left of a JSON object that a crash cut short."""

import json
import re
from contextlib import suppress
from typing import Any, Final, NamedTuple

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.json_text import parse_json

_TOKEN: Final = re.compile(r'"(?:[^"\\]++|\\.?)*+(?P<closed>")?|[][{}:,]|[^][{}:,"\s]++')
_REVERSED_TOKEN: Final = re.compile(r'"(?:[^"]++|"(?=\\))*+"|[{}]')
_CUT_ESCAPE: Final = re.compile(r"(\\u[dD][89abAB]..)?(\\(u[0-9a-fA-F]{0,3})?)?$")
_MAX_CUT_TOKEN: Final = 12
"""The length of two escapes, which one character can take."""


class CutObject(NamedTuple):
    """The `whole` fields of an object, and the `field` that was cut, with its `start`."""

    whole: dict[str, Any]
    field: str = ""
    start: str = ""


def object_in(text: str) -> dict[str, Any] | None:
    """Return the object that a text is, if it is one."""
    with suppress(UnusableInput):
        if isinstance(content := parse_json(text, ""), dict):
            return content
    return None


def split_glued(text: str) -> list[str]:
    """Separate the complete events at the end of a line from what precedes them.

    >>> split_glued('{"call": "Sto{"call": "Observe"}')
    ['{"call": "Sto', '{"call": "Observe"}']
    """
    parts = []
    depth = 0
    end = len(text)
    for token in _REVERSED_TOKEN.finditer(text[::-1]):
        depth += (token[0] == "}") - (token[0] == "{")
        if depth <= 0:
            start = len(text) - token.end()
            if "call" not in (object_in(text[start:end]) or ()):
                break
            parts.append(text[start:end])
            end = start
    return [part for part in (text[:end], *reversed(parts)) if part.strip()]


def cut_object(text: str) -> CutObject | None:
    """Return what is left of an object, or None if no valid object starts with this text.

    >>> cut_object('{"name": "Port", "value": 14'), cut_object('{"name" "Port"')
    (CutObject(whole={'name': 'Port'}, field='value', start='14'), None)
    """
    if _has_early_error(text):
        return None
    closers = list[str]()
    comma = 0
    colon = 0
    last = None
    for last in _TOKEN.finditer(text):
        if last[0] in "{[":
            closers.append("}" if last[0] == "{" else "]")
        elif last[0] in "}]":
            del closers[-1:]
        elif len(closers) == 1 and last[0] in ",:":
            comma, colon = (last.start(), 0) if last[0] == "," else (comma, last.end())
    if last is None or not closers:
        return None
    # The text is a valid start if one of these endings completes it.
    closed = text
    closing = "".join(reversed(closers))
    if last[0].startswith('"') and not last["closed"]:
        closed = text[: last.start()] + _CUT_ESCAPE.sub("", last[0].replace("\\\\", "/")) + '…"'
    words = (word.removeprefix(last[0]) for word in ("true", "false", "null"))
    if all(object_in(closed + end + closing) is None for end in ("", "0", ":0", '"":0', *words)):
        return None
    if not text[-1].isdigit() and (whole := object_in(text + "}")) is not None:
        return CutObject(whole)
    field = [*json.loads(text[:colon] + "0}")][-1] if colon else ""
    start = text[colon:].lstrip() if colon else ""
    return CutObject(object_in(text[:comma] + "}") or {}, field, start)


def _has_early_error(text: str) -> bool:
    """Return whether a text is invalid well before its end. That is quick, unlike the tokens."""
    try:
        json.loads(text)
    except json.JSONDecodeError as error:
        is_cut_string = error.msg.startswith("Unterminated string")
        return not is_cut_string and error.pos < len(text.rstrip()) - _MAX_CUT_TOKEN
    except RecursionError, ValueError:  # The text is nested too deeply, or has a huge number.
        return True
    return False
