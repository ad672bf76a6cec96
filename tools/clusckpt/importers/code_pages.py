"""Read lines that are not UTF-8 as Windows-1252, and report signs of another code page.

A file does not record its code page. A wrong guess matters only in a name, so a name is reported if
it does not look like Western European text, or if another code page turns a word of the file into
a name that the rest of the input uses.
"""

import re
from codecs import BOM_UTF8
from collections.abc import Iterator, Mapping
from dataclasses import replace
from io import BytesIO, RawIOBase
from typing import TYPE_CHECKING, BinaryIO, Final

from clusckpt.files.messages import cut, escaped, quoted
from clusckpt.importers.facts import Facts, Unread
from clusckpt_model.names import Folded, fold

if TYPE_CHECKING:
    from _typeshed import WriteableBuffer

MAX_WORDS: Final = 50_000
"""The number of distinct non-ASCII words in one file that are checked."""
_CHUNK: Final = 64 * 1024
_WINDOWS_1252 = "".join(
    bytes([code]).decode("cp1252", "ignore") or chr(code) for code in range(256)
)
"""Like Windows, this table maps the five unassigned bytes to control characters."""
_OTHER_PAGES = (437, 850, 852, 857, 866, 874, 932, 936, 949, 950, 1250, 1251, *range(1253, 1259))
_WORD = re.compile(rb"(?<![A-Za-z])[A-Za-z]*+(?:[\x80-\xff][@-~]?+[A-Za-z]*+)++")
"""A word with a non-ASCII byte. In East Asian code pages, the next byte may be punctuation."""
_LETTERS = re.compile(r"[^\W\d_]+")
_NOT_WESTERN = re.compile(
    r"[^\0-\x7fÀ-ÖØ-öø-ÿŠšŒœŽžŸ\u2013\u2014\u2018\u2019“”«»®©™€£°§ºª·µ]|[^\0-\x7f]{3}|[a-z][À-ÞŠŒŽŸ]"
    r"|[a-z][“”«»£§][a-z]|(?<![A-Za-z])[À-ÿ]{2}(?![A-Za-z])"
)
_QUOTE_IN_WORD = re.compile(rb"[A-Za-z][\x82\x84\x91\x93\x94][a-z\xe1]")
"""A letter of a console code page that would end a string, and so change the code after it."""
_COMMENT = re.compile(rb"\s*+(?:#|::|@?rem\b)", re.IGNORECASE)
_ADVICE = "save the file as UTF-8"


class Transcoder(RawIOBase):
    """A stream that converts the lines of another stream to UTF-8 where they are not.

    `words` maps each word that needed the conversion to its first line.
    """

    def __init__(self, source: BinaryIO | None = None) -> None:
        """Wrap a stream that is not UTF-16. `convert` needs none."""
        self.words: dict[bytes, int] = {}
        self._source = source or BytesIO()
        self._line = 1
        self._pending = memoryview(b"")
        self._unread: dict[str, Unread] = {}

    def readable(self) -> bool:
        """Return True."""
        return True

    def readinto(self, buffer: "WriteableBuffer") -> int:
        """Fill the buffer with converted text, and return the number of bytes."""
        if not self._pending:
            chunk = self._source.read(_CHUNK) + self._source.readline(16 * _CHUNK)
            self._pending = memoryview(self.convert(chunk))
        target = memoryview(buffer)
        size = min(len(target), len(self._pending))
        target[:size] = self._pending[:size]
        self._pending = self._pending[size:]
        return size

    def convert(self, raw: bytes) -> bytes:
        """Convert the next whole lines."""
        first = self._line
        self._line = self._line + raw.count(b"\n")
        if is_utf8(raw):
            return raw
        lines = enumerate(raw.removeprefix(BOM_UTF8).split(b"\n"), first)
        return b"\n".join(line if is_utf8(line) else self._guess(at, line) for at, line in lines)

    def _guess(self, number: int, line: bytes) -> bytes:
        text = _as_1252(line)
        if not _COMMENT.match(line):
            if len(self.words) <= MAX_WORDS:
                for word in _WORD.findall(line):
                    self.words.setdefault(word, number)
            if len(self.words) > MAX_WORDS or _QUOTE_IN_WORD.search(line):
                reason = f"the line may not be Windows-1252 text; {_ADVICE}"
                self._unread.setdefault(reason, Unread(number, cut(text.strip()), reason))
        return text.encode()

    def _line_of(self, name: str) -> int | None:
        """Return the first converted line that has a non-ASCII character of a name."""
        letters = {letter for letter in name if not letter.isascii()}
        lines = (line for word, line in self.words.items() if letters & {*_as_1252(word)})
        return next(lines, None) if letters <= {*_WINDOWS_1252} else None

    def checked(self, facts: Facts, path: str) -> Facts:
        """Return the facts of the converted text, with the assumption and the doubtful names."""
        if not self.words:
            return facts
        names = [name for name in _names(facts) if not name.isascii()]
        unread = [*self._unread.values()]
        for name in filter(_NOT_WESTERN.search, names):
            if line := self._line_of(name):
                reason = f"the name is neither UTF-8 nor likely to be Windows-1252; {_ADVICE}"
                unread.append(Unread(line, cut(name), reason))
                break
        note = f"{escaped(path)}: the file is not UTF-8, and is read as Windows-1252"
        return replace(
            facts,
            unread=(*facts.unread, *unread),
            assumed=(*facts.assumed, note) if names or facts.keys else facts.assumed,
            guessed_words=tuple(self.words.items()),
        )


def is_utf8(raw: bytes) -> bool:
    r"""Return whether bytes are valid UTF-8.

    >>> is_utf8("Größe".encode()), is_utf8(b"Gr\xf6\xdfe")
    (True, False)
    """
    try:
        return raw.isascii() or bool(raw.decode())
    except UnicodeDecodeError:
        return False


def with_misread_names(files: Mapping[str, Facts]) -> Mapping[str, Facts]:
    """Report each file in which another code page would give a name that some file uses."""
    if not any(facts.guessed_words for facts in files.values()):
        return files
    known = {word for facts in files.values() for name in _names(facts) for word in _words(name)}
    return {
        path: replace(facts, unread=(*facts.unread, *_misread(facts, known)))
        for path, facts in files.items()
    }


def _misread(facts: Facts, known: set[Folded]) -> Iterator[Unread]:
    if known:
        for raw, line in facts.guessed_words:
            for page in _OTHER_PAGES:
                other = raw.decode(f"cp{page}", "ignore")
                if (_words(other) - _words(_as_1252(raw))) & known:
                    reason = f"in code page {page}, this text is {quoted(other)}; {_ADVICE}"
                    yield Unread(line, _as_1252(raw), reason)
                    return


def _as_1252(raw: bytes) -> str:
    return raw.decode("latin-1").translate(_WINDOWS_1252)


def _words(text: str) -> set[Folded]:
    return {fold(word) for word in _LETTERS.findall(text) if not word.isascii()}


def _names(facts: Facts) -> Iterator[str]:
    """Yield the names in a file that a review compares or prints."""
    yield from (facts.cluster, *(facts.nodes or ()))
    yield from (named.name for named in facts.groups)
    for owners in facts.owner_lists:
        yield from (owners.name, *owners.nodes)
    for resource in facts.resources:
        yield from (resource.name, resource.group or "", *(resource.possible_owners or ()))
        yield from (entry.key for entry in resource.registry_checkpoints)
        yield from resource.crypto_checkpoints
    yield from (level for export in facts.keys for level in export.key or ())
    yield from (name for seen in facts.sightings for name in (seen.resource, seen.about))
