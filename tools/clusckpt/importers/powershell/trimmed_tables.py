r"""Parse checkpoint tables that were trimmed by people or reformatted by web pages.

The dashed line may be missing, and runs of spaces may have collapsed. Column
positions are then meaningless, but a row can still be split by its contents: a key starts with
`SOFTWARE\` or `SYSTEM\`, and a provider is followed by its type and its container. A container of
three characters may have been cut, and only its column could show that.
"""

import re

from clusckpt.importers.powershell.columns import cell_value

_KEY = re.compile(r"(?<!\S)(?:SOFTWARE|SYSTEM)\\", re.IGNORECASE)
_CRYPTO = re.compile(
    r"(?P<resource>.*?) *(?P<name>Microsoft (?:(?!Microsoft)[\w -]){1,60} Provider(?: v1\.0)?+)"
    r"(?: ++(?P<type>[0-9]{1,2}) ++|  ++)(?P<key>\S{4,}+)"
)
_RULE = re.compile(r"[ -]*+[\u2012-\u2015][ \u2012-\u2015-]*+")
_SENTENCE = re.compile(r"(?:[,:?!]|(?<!\.)\.)\Z")
_MAX_ROW = 2_000


def with_plain_dashes(line: str) -> str:
    """Undo what a blog does to a dashed line: three hyphens become an em dash, two an en dash.

    >>> with_plain_dashes("\N{EM DASH}\N{EN DASH} \N{EM DASH}-")
    '----- ----'
    """
    if line.isascii() or not _RULE.fullmatch(line):
        return line
    return re.sub("[\u2012\u2013]", "--", re.sub("[\u2014\u2015]", "---", line))


def checkpoint_row(line: str) -> dict[str, object] | None:
    r"""Split a row by its contents, or return None if that is ambiguous. The resource is optional.

    >>> checkpoint_row(r"SQL Server (A) Software\A B")
    {'resource': 'SQL Server (A)', 'name': 'Software\\A B'}
    """
    line = line.strip()
    if len(line) > _MAX_ROW or not line.isprintable() or _SENTENCE.search(line):
        return None
    starts = [match.start() for match in _KEY.finditer(line)]
    if len(starts) == 1:
        cells = {"resource": line[: starts[0]].rstrip(), "name": line[starts[0] :]}
    elif not starts and (crypto := _CRYPTO.fullmatch(line)):
        cells = crypto.groupdict("")
    else:
        return None
    if any("  " in cell for cell in cells.values()) or line.startswith("#"):
        return None
    return {name: cell_value(cell) for name, cell in cells.items() if cell or name != "resource"}
