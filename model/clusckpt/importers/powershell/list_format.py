"""Parse one object in Format-List output: a line per property, with the colons aligned.

A long value wraps onto further lines. The original text cannot be recovered reliably, so such a
value is not used.
"""

import re
from dataclasses import dataclass, field

from clusckpt.importers.powershell.columns import cell_value
from clusckpt.importers.powershell.objects import CmdletObject, LostValue

_PROPERTY = re.compile(r"(?P<name>[^\W\d]\w*+) ++:(?: (?P<value>.*+))?")
_ANOTHER = re.compile(r"\w  +:(?: |$)")
"""A second property inside a value, which shows that a line break was lost."""
_BROKEN = LostValue("spans several lines")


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

    def add_line(self, line: str) -> bool:
        """Add a line if it belongs to this object, and return whether it does."""
        match = _PROPERTY.fullmatch(line)
        if match and (not self.properties or line.find(":") == self.colon):
            name = match["name"].lower()
            if name in self.properties:
                return False
            self.colon = line.find(":")
            value = match["value"] or ""
            self.properties[name] = _BROKEN if _ANOTHER.search(value) else cell_value(value)
            return True
        return line[: self.colon + 2].isspace() and self.add_continuation(line)

    def add_continuation(self, line: str) -> bool:
        """Mark the last value as wrapped if the line continues it, and return whether it does.

        Any non-blank line other than a property counts. The console indents continuation lines, but
        an email program does not.
        """
        if not line.strip() or is_property(line):
            return False
        self.properties[next(reversed(self.properties))] = _BROKEN
        return True

    def to_object(self) -> CmdletObject:
        """Return the parsed object."""
        return CmdletObject(self.properties, self.line, self.text)
