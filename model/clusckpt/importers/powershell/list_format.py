"""One object as Format-List prints it: a line for each property, all colons in one column.

A value longer than the line goes on below, and where it was broken cannot be told, so such a value
is not used.
"""

import re
from dataclasses import dataclass, field

from clusckpt.importers.powershell.columns import cell_value
from clusckpt.importers.powershell.objects import CmdletObject, LostValue

_PROPERTY = re.compile(r"(?P<name>[^\W\d]\w*+) ++:(?: (?P<value>.*+))?")
_ANOTHER = re.compile(r"\w  +:(?: |$)")
"""What a value holds if the line break before the next property was lost."""
_BROKEN = LostValue("spans several lines")


def is_property(line: str) -> bool:
    """Whether a line may begin an object.

    >>> is_property("Name       : Cluster Name"), is_property("Host Name: N1")
    (True, False)
    """
    return _PROPERTY.fullmatch(line) is not None


@dataclass(slots=True)
class ListEntry:
    """An object on the way, that begins at `line`; `colon` is the column of its colons."""

    line: int
    text: str
    colon: int = 0
    properties: dict[str, object] = field(default_factory=dict)

    def add_line(self, line: str) -> bool:
        """Add a line to the object if it belongs to it."""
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
        """Take a line that is no property for the rest of the value above it, if it is not blank.

        The console indents it, and a mail program does not.
        """
        if not line.strip() or is_property(line):
            return False
        self.properties[next(reversed(self.properties))] = _BROKEN
        return True

    def to_object(self) -> CmdletObject:
        """Give the object."""
        return CmdletObject(self.properties, self.line, self.text)
