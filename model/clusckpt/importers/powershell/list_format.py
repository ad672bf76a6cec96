"""Parse one object in Format-List output: a line per property, with the colons aligned.

A long value wraps onto further lines. A list that wraps between two items is joined. After any
other break, the text does not show whether there was a space, so the value is not used.
"""

import re
from dataclasses import dataclass, field

from clusckpt.importers.powershell.columns import cell_value
from clusckpt.importers.powershell.objects import WRAPPED, CmdletObject

_PROPERTY = re.compile(r"(?P<name>[^\W\d]\w*+) ++:(?: (?P<value>.*+))?")
_ANOTHER = re.compile(r"\w  +:(?: |$)")
"""A second property inside a value, which shows that a line break was lost."""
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

    def add_line(self, line: str) -> bool:
        """Add a line if it belongs to this object, and return whether it does."""
        match = _PROPERTY.fullmatch(line)
        if match and (not self.properties or line.find(":") == self.colon):
            name = match["name"].lower()
            if name in self.properties:
                return False
            self.colon = line.find(":")
            self._value = value = match["value"] or ""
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
        return True

    def to_object(self) -> CmdletObject:
        """Return the parsed object."""
        return CmdletObject(self.properties, self.line, self.text)
