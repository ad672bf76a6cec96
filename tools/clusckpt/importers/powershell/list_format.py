"""Parse one object in Format-List output: a line per property, with the colons aligned.

A long value wraps onto further lines. PowerShell breaks it at a space, but within a word that is
longer than a line, and in some languages at any character. The lines are joined only if every break
is shown to be at a space. Otherwise the value is not used.
"""

import re
from dataclasses import dataclass, field, replace
from itertools import pairwise

from clusckpt.importers.powershell.columns import cell_value
from clusckpt.importers.powershell.objects import WRAPPED, CmdletObject

_PROPERTY = re.compile(r"(?P<name>[^\W\d]\w*+) ++:(?: (?P<value>.*+))?")
_ANOTHER = re.compile(r"\w  +:(?: |$)")
"""A second property inside a value, which shows that a line break was lost."""
_UNRELIABLE = re.compile(rf"{_ANOTHER.pattern}|[\u1100-\u11ff\u2e80-\U0010ffff]")
"""A second property, or a character that may take two columns."""
_MAX_JOINED = 100_000


def is_property(line: str) -> bool:
    """Return whether a line has the form "Name : value" and so may start an object.

    >>> is_property("Name       : Cluster Name"), is_property("Host Name: N1")
    (True, False)
    """
    return _PROPERTY.fullmatch(line) is not None


@dataclass(slots=True)
class ListEntry:
    """An object being parsed. It starts at `line`, and `colon` is the column of its colons."""

    line: int
    text: str
    colon: int = 0
    properties: dict[str, object] = field(default_factory=dict)
    is_joined: bool = False
    _value: str = ""
    _lines: dict[str, list[str]] = field(default_factory=dict)

    def add_line(self, line: str) -> bool:
        """Add a line if it belongs to this object, and return whether it does."""
        match = _PROPERTY.fullmatch(line)
        if match and (not self.properties or line.find(":") == self.colon):
            name = match["name"].lower()
            if name in self.properties:
                return False
            self.colon = line.find(":")
            self._value = value = match["value"] or ""
            self._lines[name] = [" " * (self.colon + 2) + value]
            self.properties[name] = WRAPPED if _ANOTHER.search(value) else cell_value(value)
            return True
        return line[: self.colon + 2].isspace() and self.add_continuation(line)

    def add_continuation(self, line: str) -> bool:
        """Extend the last value if the line continues it, and return whether it does.

        Any non-blank line other than a property counts. The console indents continuation lines, but
        an email program does not.
        """
        if not line.strip() or is_property(line):
            return False
        value = self._value.strip()
        self.is_joined = value.startswith("{") and value.endswith(",") and len(value) < _MAX_JOINED
        self._value = f"{value} {line.strip()}" if self.is_joined else ""
        name = next(reversed(self.properties))
        self.properties[name] = cell_value(self._value) if self.is_joined else WRAPPED
        self._lines[name].append(line)
        return True

    def to_object(self) -> CmdletObject:
        """Return the parsed object."""
        for name, lines in self._lines.items():
            if lines[1:] and _breaks_at_spaces(lines, self.colon + 2):
                self.properties[name] = cell_value(" ".join(map(str.strip, lines)))
            elif lines[1:] and self.properties[name] == WRAPPED:
                self.properties[name] = replace(WRAPPED, shown=" ".join(map(str.strip, lines)))
        return CmdletObject(self.properties, self.line, self.text)


def _breaks_at_spaces(lines: list[str], indent: int) -> bool:
    """Return whether every line of a value is known to end at a space."""
    parts = [line.strip() for line in lines]
    text = "\n".join(parts)
    is_aligned = all(len(line) - len(line.lstrip()) == indent for line in lines)
    if not is_aligned or not all(parts) or len(text) > _MAX_JOINED or _UNRELIABLE.search(text):
        return False
    width = max(map(len, parts))
    # A break at any character fills every line but the last, except for one trimmed space.
    by_word = any(len(part) < width - 1 for part in parts[:-1])
    for line, (above, below) in zip(lines, pairwise(parts), strict=False):
        end = above.rpartition(" ")[2]
        start = below.partition(" ")[0]
        fits = len(end + start) <= width or len(above) < width - 1
        around = end.rpartition("\\")[2], start.partition("\\")[0].rstrip(",}")
        is_repeated = all(around) and " ".join(around) in text and "".join(around) not in text
        is_kept = line.endswith(" ") and not lines[-1].endswith(" ")
        is_between_items = text.startswith("{") and end.endswith(",")
        is_shown = not end.endswith("-") and ((by_word and fits) or is_repeated)
        if not (is_between_items or is_kept or is_shown):
            return False
    return True
