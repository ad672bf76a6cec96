"""Read Export-Clixml output, which serializes objects down to the given `-Depth`.

An `Obj` holds properties (`Props`, and `MS` for extended ones), a list (`LST` and similar), a
dictionary (`DCT`), or a primitive value with its display text (`ToString`). `Ref` refers to an
earlier, complete object. DTDs, and therefore entities, are rejected; Export-Clixml never writes
them. Source: [MS-PSRP] 2.2.5, Serialization.
"""

import re
from dataclasses import dataclass, field
from io import BytesIO
from typing import NoReturn
from xml.parsers import expat

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.tokens import SURROGATE
from clusckpt.importers.facts import Facts
from clusckpt.importers.powershell.facts_builder import build_facts
from clusckpt.importers.powershell.objects import LostValue, objects_in
from clusckpt.importers.powershell.outputs import CommandOutput
from clusckpt.importers.reader import FileContents, Reader

_ESCAPED = re.compile("(?:_[xX][0-9A-Fa-f]{4}_)+")
_UNIT = re.compile("[0-9A-Fa-f]{4}")


def unescape(text: str) -> str:
    r"""Decode `_xHHHH_` escapes of UTF-16 code units. Unpaired surrogates are preserved.

    >>> unescape("a_x000A_b_x005F_x000A_")
    'a\nb_x000A_'
    """
    return _ESCAPED.sub(_characters, text) if "_" in text else text


def _characters(match: re.Match[str]) -> str:
    units = b"".join(int(unit, 16).to_bytes(2, "little") for unit in _UNIT.findall(match[0]))
    return units.decode("utf-16-le", errors="surrogatepass")


DEPTH_LIMIT = 100
"""The maximum nesting of elements. Export-Clixml uses three levels per unit of -Depth."""

ELEMENT_LIMIT = 2_000_000
"""The maximum number of elements in a file, which bounds memory use."""

_LISTS = {"Objs", "LST", "IE", "QUE", "STK"}
_NAMED = {"Props", "MS", "En"}
_TYPE_TAGS = {"T", "TN", "TNRef"}
_DANGLING_REFERENCE = LostValue("refers to an object that is not fully defined earlier in the file")
_UNPAIRED_SURROGATE = LostValue("contains an unpaired surrogate")


@dataclass(slots=True)
class _Element:
    """An element being parsed. `values` holds the (tag, name, value) of each finished child."""

    attributes: dict[str, str]
    line: int
    text: list[str] = field(default_factory=list)
    values: list[tuple[str, str, object]] = field(default_factory=list)

    def named(self) -> dict[str, object]:
        return {name: value for _, name, value in self.values}

    def dictionary(self) -> dict[str, object]:
        entries = [entry for _, _, entry in self.values if isinstance(entry, dict)]
        return {str(entry.get("Key")): entry.get("Value") for entry in entries}

    def primitive(self, tag: str) -> str | LostValue | None:
        written = unescape("".join(self.text))
        if SURROGATE.search(written):
            return _UNPAIRED_SURROGATE
        return None if tag == "Nil" else written

    def object_value(self) -> object:
        """Return the value of an `Obj`: its list or dictionary, else its properties or its text."""
        parts = {tag: value for tag, _, value in self.values}
        properties, added, printed = (parts.pop(tag, None) for tag in ("Props", "MS", "ToString"))
        plain = next(iter(parts.values()), None)
        if isinstance(plain, dict | list):
            return plain
        if isinstance(properties, dict) and properties:
            return properties | (added if isinstance(added, dict) else {})
        return printed or plain if parts else added or printed


class ClixmlTree:
    """A parsed CLIXML file. `lines` maps the `id` of each dict in `content` to its first line."""

    def __init__(self, text: str, path: str) -> None:
        """Parse the text of a file. `path` is used in messages.

        Raises:
            UnusableInput: The text is not XML, has a DTD, or is too deep or too large.
        """
        self.content: object = None
        self.lines: dict[int, int] = {}
        self._path = path
        self._known: dict[str | None, object] = {}
        self._stack = [_Element({}, 1)]
        self._elements = 0
        self._parser = expat.ParserCreate("utf-8")
        self._parser.buffer_text = True
        self._parser.StartDoctypeDeclHandler = self._reject_doctype
        self._parser.StartElementHandler = self._start
        self._parser.CharacterDataHandler = self._add_text
        self._parser.EndElementHandler = self._end
        try:
            self._parser.ParseFile(BytesIO(text.encode()))
        except expat.ExpatError as error:
            self._reject(f"invalid XML ({expat.ErrorString(error.code)})")
        self.content = self._stack[0].values[0][2]

    def _start(self, _tag: str, attributes: dict[str, str]) -> None:
        self._elements += 1
        if len(self._stack) > DEPTH_LIMIT:
            self._reject(f"XML nested deeper than {DEPTH_LIMIT} elements")
        if self._elements > ELEMENT_LIMIT:
            self._reject(f"more than {ELEMENT_LIMIT} XML elements")
        self._stack.append(_Element(attributes, self._parser.CurrentLineNumber))

    def _add_text(self, text: str) -> None:
        self._stack[-1].text.append(text)

    def _end(self, tag: str) -> None:
        element = self._stack.pop()
        if tag in _TYPE_TAGS:
            return
        reference = element.attributes.get("RefId")
        if tag == "Ref":
            value = self._known.get(reference, _DANGLING_REFERENCE)
        else:
            value = self._value(tag, element)
            if isinstance(value, dict):
                self.lines[id(value)] = element.line
            if reference is not None:
                self._known[reference] = value
        name = unescape(element.attributes.get("N", ""))
        self._stack[-1].values.append((tag, name, value))

    def _value(self, tag: str, element: _Element) -> object:
        if tag == "Obj":
            return element.object_value()
        if tag in _LISTS:
            return [value for _, _, value in element.values]
        if tag in _NAMED:
            return element.named()
        return element.dictionary() if tag == "DCT" else element.primitive(tag)

    def _reject_doctype(self, *_declared: object) -> None:
        self._reject("XML with a document type declaration (DTD)")

    def _reject(self, problem: str) -> NoReturn:
        advice = "check that this is the right file and that it was copied completely"
        line = self._parser.CurrentLineNumber
        raise UnusableInput(self._path, line, problem, "the output of Export-Clixml", advice)


_START = re.compile(r"\s*+(?:<\?xml[^>]*+>\s*+)?<Objs\b")


def _recognises(contents: FileContents) -> bool:
    return _START.match(contents.text) is not None


def _read(contents: FileContents) -> Facts:
    tree = ClixmlTree(contents.text, contents.path)
    output = CommandOutput([*objects_in(tree.content, tree.lines)], exports=[1])
    return build_facts(contents.path, [output])


CLIXML = Reader("Export-Clixml output", _recognises, _read)
