r"""Find the keys of a YAML design that the syntax may have split, joined or cut short.

    registry_checkpoints: [Software\Acme, Inc.\Core]    # two keys, where one was meant
    registry_checkpoints:
      - Software\Acme\Log                               # one key, where two were meant
        Software\Acme\Core
      - Software\Acme\Line #2                           # the key ends before the number

Only the source shows this. As for any doubtful key, the design is read as it is written.

Only unquoted keys are checked. The same forgotten dash in two resources goes unnoticed if both
lines look folded.
"""

import re
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import Final, NamedTuple

from clusckpt.files.designs.design_shorthand import KEY_LISTS, items_at
from clusckpt.files.documents import Document, is_json
from clusckpt.files.keys.doubtful_keys import SourceDoubt, doubt_about, is_rooted, looks_rooted
from clusckpt.files.keys.written_keys import read_key
from clusckpt.files.syntax.locations import Location, scalars, value_at
from clusckpt.files.syntax.tokens import Token
from clusckpt.files.syntax.yaml_text import yaml_tokens
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats.cluster import View

FOLD_COLUMN: Final = 80
"""YAML writers fold long text at the first space after this column, or at the last one before."""

_MAX_BREAKS: Final = 4
"""Commas or comments in one key. It keeps the number of spellings linear."""

_LINE_BREAK: Final = re.compile(r"\r\n|[\r\n]")
_MIN_LEVELS: Final = 3
_NEXT_KEY: Final = re.compile(
    r"(?<![,\s]) ++(?=(?:SOFTWARE|SYSTEM|HKLM:?|HKEY_LOCAL_MACHINE)\\)", re.IGNORECASE
)
_NUMBER_SIGN: Final = re.compile(r" #\S")
_CUT_OFF: Final = re.compile(r" ++#\S(?:[^\r\n#]|(?<![ \t])#)*+")
"""A comment with no space after its sign, up to the next comment or the end of the line."""

_COMPANY_SUFFIX: Final = re.compile(
    r"(?:Inc|Ltd|LLC|LLP|Corp|Co|GmbH|L\.?P|S\.?A|N\.?V|B\.?V)\.?(?:\\|\Z)", re.IGNORECASE
)


class _KeyList(NamedTuple):
    """One list of keys: the text of its file, the name of its resource, and its field."""

    text: str
    resource: str
    field: str


def source_doubts(document: Document) -> Iterator[SourceDoubt]:
    """Yield the doubts about the unquoted keys of a design, which need not be valid."""
    text = document.text
    if is_json(text):
        return
    if _NUMBER_SIGN.search(text):
        yield from _cut_by_comments(document)
    lists: dict[Location, list[Token]] = {place: [] for place in _suspect_lists(document.content)}
    if not lists:  # Most designs need no second pass over their text.
        return
    for location, token in scalars(yaml_tokens(text, document.path)):
        if location[:-1] in lists and _is_unquoted(text, token):
            lists[location[:-1]].append(token)
        elif location[:-2] in lists and location[-1] == "key" and _is_unquoted(text, token):
            for doubt in _joined(_key_list(document, location[:-2]), token):
                yield doubt._replace(view=_view(document, location))
    for location, tokens in lists.items():
        key_list = _key_list(document, location)
        for index, token in enumerate(tokens):
            yield from _joined(key_list, token)
            yield from _without_comma(key_list, token)
            yield from _split(key_list, tokens[index : index + _MAX_BREAKS + 1])


def _key_list(document: Document, location: Location) -> _KeyList:
    resource = value_at(document.content, (*location[:-1], "name"))
    return _KeyList(document.text, str(resource), str(location[-1]))


def _view(document: Document, key: Location) -> View:
    view = value_at(document.content, (*key[:-1], "view"))
    return "32" if str(view) == "32" else "native"


def _is_unquoted(text: str, token: Token) -> bool:
    return isinstance(token.value, str) and text[token.start] not in "'\"|>"


def _cut_by_comments(document: Document) -> Iterator[SourceDoubt]:
    """Yield the doubts about keys before a comment, in the short form or as the field `key`."""
    for location, token in scalars(yaml_tokens(document.text, document.path)):
        match location:
            case ("resources", index, field, _) | ("resources", index, field, _, "key"):
                if field in KEY_LISTS and _is_unquoted(document.text, token):
                    key_list = _key_list(document, ("resources", index, field))
                    yield from _cut(key_list, token, _view(document, location))


def _cut(key_list: _KeyList, token: Token, view: View) -> Iterator[SourceDoubt]:
    """Yield each key that a comment may continue: `A #1` and `A #1 #old` for `A #1 #old`.

    None is likely, because real comments are written that way too.
    """
    whole = str(token.value)
    end = token.end
    for _ in range(_MAX_BREAKS):
        comment = _CUT_OFF.match(key_list.text, end)
        if comment is None:
            return
        rest = comment[0].rstrip()
        whole += rest
        end += len(rest)
        yield SourceDoubt(
            key_list.resource,
            key_list.field,
            written=(read_key(str(token.value)).key,),
            meant=(read_key(whole.removesuffix(",")).key,),
            advice=f"{_quote_advice(whole, token.line)}, or a space after # if that is a comment",
            is_likely=False,
            view=view,
        )


def _quote_advice(key: str, line: int) -> str:
    return f"put single quotes around the whole key on line {line}{_apostrophe_advice(key)}"


def _apostrophe_advice(key: str) -> str:
    return " (and double each apostrophe in it)" if "'" in key else ""


def _suspect_lists(content: object) -> Iterator[Location]:
    """Yield the lists with a string that may have had a line break, or may be a fragment."""
    for index in range(len(items_at(content, ("resources",)))):
        for field in KEY_LISTS:
            location = ("resources", index, field)
            items = items_at(content, location)
            written = (item.get("key") if isinstance(item, dict) else item for item in items)
            keys = (key for key in written if isinstance(key, str))
            if any(len(key.split()) > 1 or not is_rooted(key) for key in keys):
                yield location


def _split(key_list: _KeyList, tokens: Sequence[Token]) -> Iterator[SourceDoubt]:
    r"""Yield each key that the first token may begin: `A, B` and `A, B, C` for `[A, B, C]`.

    Such a key is likely only if its fragments look like fragments. `[App, Data]` and
    `[Software\A, Sofware\B]` are two keys, unless another resource has the key with the comma.
    """
    whole = str(tokens[0].value)
    fragments = [read_key(whole).key]
    is_likely = True
    for before, token in pairwise(tokens):
        comma = key_list.text[before.end : token.start]
        fragment = str(token.value)
        if comma.strip() != "," or is_rooted(fragment):
            return
        ends_line = bool(_LINE_BREAK.search(comma))
        has_suffix = bool(_COMPANY_SUFFIX.match(fragment))
        lacks_root = bool(doubt_about(fragment)) and not looks_rooted(fragment)
        is_likely &= has_suffix or (is_rooted(whole) and lacks_root and not ends_line)
        whole += (", " if ends_line else comma) + fragment
        fragments.append(read_key(fragment).key)
        yield SourceDoubt(
            key_list.resource,
            key_list.field,
            written=tuple(fragments),
            meant=(read_key(whole).key,),
            advice=_quote_advice(whole, tokens[0].line),
            is_likely=is_likely,
        )


def _without_comma(key_list: _KeyList, token: Token) -> Iterator[SourceDoubt]:
    r"""Yield the doubt about two keys on one line, as in `[Software\A\Log Software\A\Core]`.

    The first must have three components, because `Software\Acme Software\App` is a usual key.
    """
    text = key_list.text[token.start : token.end]
    keys = _NEXT_KEY.split(text, _MAX_BREAKS)
    is_whole = all(len(read_key(key).key.split(SEPARATOR)) >= _MIN_LEVELS for key in keys[:-1])
    if len(keys) > 1 and is_whole and not _LINE_BREAK.search(text):
        yield SourceDoubt(
            key_list.resource,
            key_list.field,
            written=(read_key(text).key,),
            meant=tuple(read_key(key).key for key in keys),
            advice=f"add a comma between the keys on line {token.line}, or quote a single key",
            is_likely=False,
        )


def _joined(key_list: _KeyList, token: Token) -> Iterator[SourceDoubt]:
    """Yield the doubt about a string on several lines, unless each of its breaks is a fold."""
    text = key_list.text
    first, *lines = _LINE_BREAK.split(text[token.start : token.end])
    if not lines:
        return
    before = text[max(0, token.start - FOLD_COLUMN) : token.start]
    is_block = before.rstrip().endswith(("-", "- key:"))
    column = len(_LINE_BREAK.split(before)[-1] + first.rstrip())
    keys = [first.strip()]
    remedies = []
    is_likely = False
    for number, line in enumerate(lines, token.line + 1):
        if not (rest := line.strip()):
            continue
        key = rest.removeprefix("-").lstrip()
        has_dash = key != rest
        # Some writers fold before a word that would not fit, so such a break needs more evidence.
        had_room = column + len(" ") + len(rest.split()[0]) <= FOLD_COLUMN
        if not (had_room or looks_rooted(key)):
            keys[-1] += f" {rest}"
        else:
            # Any writer folds a line of this length, also in `Software\Acme Software\App`.
            if column <= FOLD_COLUMN:
                is_likely |= _is_likely_join(keys[-1], key, had_room=had_room, has_dash=has_dash)
            keys.append(key)
            remedies.append(_remedy(number, is_block=is_block, has_dash=has_dash))
        column = len(line.rstrip())
    if remedies:
        quote = f"put single quotes around the text{_apostrophe_advice(str(token.value))}"
        yield SourceDoubt(
            key_list.resource,
            key_list.field,
            written=(read_key(str(token.value)).key,),
            meant=tuple(read_key(key.removesuffix(",")).key for key in keys),
            advice=f"{', '.join(remedies)}, or {quote} if it is one key",
            is_likely=is_likely,
        )


def _is_likely_join(above: str, below: str, *, had_room: bool, has_dash: bool) -> bool:
    r"""Return whether two lines are more probably two keys than one that is wrapped.

    `Software\Acme` above `Tools\App` is probably wrapped, because only one line has a root. So is
    a full line that ends within a name of several words, above `Software\App`.
    """
    if has_dash:
        return True
    if not looks_rooted(below):
        return not looks_rooted(above)
    return had_room or " " not in above.rpartition(SEPARATOR)[2]


def _remedy(line: int, *, is_block: bool, has_dash: bool) -> str:
    if not is_block:
        return f"add a comma before the key on line {line}"
    if has_dash:
        return f"align the dash on line {line} with the one above"
    return f"add a dash before the key on line {line}"
