"""The buffers of a control code, in bytes: the string that goes in, the list that comes out.

Sources: MsCS/clusterresourcecontrol and the pages of the codes; the choices are A8 and A15 to A18.

The size of the buffer counts bytes, terminator included (MsCS/
clusctl-resource-add-crypto-checkpoint). What becomes of any other bytes is not published (A8):
they are refused, or what can be repaired is repaired, or they are taken as they are.

Whether that last one is there is A18. An empty list has forms of its own (A16), all of them
nothing but terminators.

"ERROR_MORE_DATA: lpcbBytesReturned has the required size"; "If lpOutBuffer is NULL and
cbOutBufferSize is zero, then ERROR_SUCCESS may be returned, not ERROR_MORE_DATA" (the pages of
both list codes). The remark allows and does not ask: A17.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from enum import StrEnum

from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.status import Status
from clusckpt_spec.readings import Reading

__all__ = [
    "Ending",
    "Flaw",
    "InputString",
    "ListResult",
    "Listing",
    "MalformedList",
    "OutputBuffer",
    "accepted_text",
    "allowed_sizes",
    "answers",
    "decoded",
    "encoded",
    "read_string",
    "size_of",
    "written_string",
]


_ENCODING = "utf-16-le"
_KEEP_SURROGATES = "surrogatepass"
"""The error handler that keeps half a surrogate pair, which Windows does not mind, as it is."""

_CHAR_SIZE = 2
"""The bytes of one UTF-16 unit."""

_TERMINATOR = b"\0\0"


class Flaw(StrEnum):
    """What can be wrong with the bytes of a string."""

    EMPTY = "there is no character before the terminator, or no buffer"
    ODD_SIZE = "the last byte is half a character"
    NOT_TERMINATED = "there is no terminator"
    CONTINUED = "something follows the terminator"
    LONE_SURROGATE = "there is half a surrogate pair"


_REPAIRABLE = frozenset({Flaw.ODD_SIZE, Flaw.NOT_TERMINATED, Flaw.CONTINUED})
"""Flaws at the end of the buffer: the string before them is whole."""


@dataclass(frozen=True, slots=True)
class InputString:
    """What a buffer holds: the text up to its terminator or its end, and its flaws."""

    text: str
    flaws: frozenset[Flaw] = frozenset()


def written_string(text: str) -> bytes:
    r"""The bytes of a string with its terminator.

    >>> written_string("A")
    b'A\x00\x00\x00'
    """
    return text.encode(_ENCODING, _KEEP_SURROGATES) + _TERMINATOR


def read_string(data: bytes) -> InputString:
    r"""What a program finds in a buffer that should hold one string.

    Args:
        data: the bytes of the buffer; empty for a NULL pointer or size 0.

    >>> read_string(b"A\0\0\0").text, sorted(flaw.name for flaw in read_string(b"A\0B").flaws)
    ('A', ['NOT_TERMINATED', 'ODD_SIZE'])
    """
    whole = data[: len(data) - len(data) % _CHAR_SIZE]
    end = _find_terminator(whole)
    text = whole[:end].decode(_ENCODING, _KEEP_SURROGATES)
    checks = {
        Flaw.EMPTY: not text,
        Flaw.ODD_SIZE: len(whole) != len(data),
        Flaw.NOT_TERMINATED: end is None,
        Flaw.CONTINUED: end is not None and end + _CHAR_SIZE < len(whole),
        Flaw.LONE_SURROGATE: any("\ud800" <= char <= "\udfff" for char in text),
    }
    return InputString(text, frozenset(flaw for flaw, present in checks.items() if present))


def _find_terminator(data: bytes) -> int | None:
    """The place of the first NUL character; a zero byte alone is half of another character."""
    offsets = range(0, len(data), _CHAR_SIZE)
    return next(
        (offset for offset in offsets if data[offset : offset + _CHAR_SIZE] == _TERMINATOR), None
    )


def accepted_text(string: InputString, choice: str) -> str | None:
    r"""The text that a call goes on with, or None if it fails (A8).

    An empty string names nothing and cannot stand in a list, so no choice accepts it. What
    follows a whole string can be cut off, and a missing terminator supplied; half a surrogate
    pair cannot be mended.

    Args:
        string: the decoded input buffer.
        choice: the choice of the reading for A8.

    >>> unterminated = read_string(b"A\0")
    >>> accepted_text(unterminated, "refused"), accepted_text(unterminated, "normalised")
    (None, 'A')
    """
    tolerated = {
        "refused": frozenset[Flaw](),
        "normalised": _REPAIRABLE,
        "stored-as-given": _REPAIRABLE | {Flaw.LONE_SURROGATE},
    }
    return string.text if string.flaws <= tolerated[choice] else None


_NUL = "\0"
_MAX_EMPTY_SIZE = 4
"""The bytes of the longest form of an empty list."""


class Ending(StrEnum):
    """How a list ends, by the choices of A18."""

    DOUBLE = "double-terminator"
    SINGLE = "single-terminator"


class MalformedList(ValueError):
    """Bytes that are no MULTI_SZ; the message says why."""


def encoded(strings: Iterable[str], ending: Ending = Ending.DOUBLE) -> bytes:
    r"""The bytes of a list, in the order given.

    Raises:
        MalformedList: if a string is empty or contains a NUL.

    >>> encoded(["A", "B"])
    b'A\x00\x00\x00B\x00\x00\x00\x00\x00'
    """
    text = ""
    for string in strings:
        if not string or _NUL in string:
            message = f"invalid MULTI_SZ item {string!r}: it must not be empty or contain NUL"
            raise MalformedList(message)
        text += string + _NUL
    return (text + _NUL * (ending is Ending.DOUBLE)).encode(_ENCODING, _KEEP_SURROGATES)


def decoded(data: bytes, ending: Ending = Ending.DOUBLE) -> tuple[str, ...]:
    r"""The strings of a list, in the order of the bytes.

    Raises:
        MalformedList: if the bytes are not a list with the given ending.

    >>> decoded(b"A\0\0\0B\0\0\0\0\0"), decoded(b"\0\0")
    (('A', 'B'), ())
    """
    if len(data) % _CHAR_SIZE:
        message = f"odd buffer size for UTF-16: {len(data)} bytes"
        raise MalformedList(message)
    if len(data) <= _MAX_EMPTY_SIZE and not any(data):
        return ()
    text = data.decode(_ENCODING, _KEEP_SURROGATES)
    expected = _NUL * (2 if ending is Ending.DOUBLE else 1)
    if not text.endswith(expected):
        message = f"the buffer does not end with {len(expected)} NUL terminators"
        raise MalformedList(message)
    strings = tuple(text.removesuffix(expected).split(_NUL))
    if not all(strings):
        message = "the list contains an empty string before its end"
        raise MalformedList(message)
    return strings


def size_of(strings: Iterable[str], ending: Ending = Ending.DOUBLE) -> int:
    r"""The bytes that a list takes, which do not depend on its order.

    >>> size_of(["Software\\Acme"])
    30
    """
    return len(encoded(strings, ending))


Ranks = tuple[tuple[str, ...], ...]
"""The strings of a list: those of a rank come before those of the next, and in any order."""

_EMPTY_SIZES = {
    "any-empty-form": frozenset({0, 2, 4}),
    "no-bytes": frozenset({0}),
    "one-terminator": frozenset({2}),
    "two-terminators": frozenset({4}),
}
"""The bytes of an empty list, by the choices of A16."""


@dataclass(frozen=True, slots=True)
class Listing:
    """The lists that an answer admits.

    `allowed_sizes` are what lpcbBytesReturned may be, in bytes, and `is_written` whether the list is in
    the buffer. An answer that only tells the size leaves the buffer alone.
    """

    ranks: Ranks
    sizes: frozenset[int]
    ending: Ending
    is_written: bool

    @property
    def strings(self) -> tuple[str, ...]:
        """Every string, in one of the orders that are admitted."""
        return tuple(string for rank in self.ranks for string in rank)

    @property
    def example(self) -> bytes:
        """One of the contents of the buffer that are admitted; the shortest of an empty list."""
        if not self.is_written:
            return b""
        return encoded(self.strings, self.ending) if self.strings else bytes(min(self.sizes))

    def admits(self, strings: tuple[str, ...]) -> bool:
        """Whether a list has these strings, each as often as it should, in an admitted order."""
        start = 0
        for rank in self.ranks:
            if sorted(strings[start : start + len(rank)]) != sorted(rank):
                return False
            start += len(rank)
        return start == len(strings)

    def fault(self, data: bytes) -> str | None:
        """What is wrong with the form of the bytes in the buffer, whatever they list; or None."""
        try:
            strings = decoded(data, self.ending)
        except MalformedList as fault:
            return str(fault)
        if not strings and len(data) not in self.sizes and not self.strings:
            return f"an empty list of {len(data)} bytes"
        return None


def allowed_sizes(ranks: Ranks, reading: Reading) -> frozenset[int]:
    r"""The bytes that a list may take (A16, A18).

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> sorted(allowed_sizes((("Software\\Acme",),), MSCS_PAGE)), sorted(allowed_sizes((), MSCS_PAGE))
    ([30], [0, 2, 4])
    """
    strings = [string for rank in ranks for string in rank]
    if not strings:
        return _EMPTY_SIZES[reading[AmbiguityID.A16]]
    return frozenset({size_of(strings, ending_of(reading))})


def ending_of(reading: Reading) -> Ending:
    """How lists end under a reading (A18)."""
    return Ending(reading[AmbiguityID.A18])


_STATUSES_WITHOUT_BUFFER = {
    "either": (Status.ERROR_SUCCESS, Status.ERROR_MORE_DATA),
    "success": (Status.ERROR_SUCCESS,),
    "more-data": (Status.ERROR_MORE_DATA,),
}
"""What is answered to NULL and zero, by the choices of A17."""


@dataclass(frozen=True, slots=True)
class OutputBuffer:
    """The output buffer of a call: its size in bytes, if it is known, and whether it is NULL.

    A NULL buffer whose size is not known has the size zero.
    """

    size: int | None = None
    is_null: bool = False


@dataclass(frozen=True, slots=True)
class ListResult:
    """What a list code may answer, with the listing that goes with it; None if it fails."""

    status: Status
    listing: Listing | None


def answers(ranks: Ranks, buffer: OutputBuffer, reading: Reading) -> Iterator[ListResult]:
    r"""Every answer of a list code that has something to list, each status once.

    Args:
        ranks: the strings to be listed.
        buffer: the caller's output buffer. If its size is unknown, it may be too small.
        reading: decides A16, A17 and A18.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> ranks = (("Software\\Acme",),)
    >>> [answer.status.name for answer in answers(ranks, OutputBuffer(30), MSCS_PAGE)]
    ['ERROR_SUCCESS']
    >>> [answer.status.name for answer in answers(ranks, OutputBuffer(29), MSCS_PAGE)]
    ['ERROR_MORE_DATA']
    """
    if buffer.is_null:
        yield from _null_buffer_results(ranks, buffer, reading)
        return
    possible = allowed_sizes(ranks, reading)
    known = buffer.size
    fitting = {size for size in possible if known is None or size <= known}
    short = {size for size in possible if size and (known is None or size > known)}
    if fitting:
        yield _list_result(Status.ERROR_SUCCESS, ranks, fitting, reading, is_written=True)
    if short:
        yield _list_result(Status.ERROR_MORE_DATA, ranks, short, reading)


def _null_buffer_results(
    ranks: Ranks, buffer: OutputBuffer, reading: Reading
) -> Iterator[ListResult]:
    """The answers to a NULL buffer; with a size that is not zero, the call fails.

    Success may tell the size that is required, or that nothing was written.
    """
    if buffer.size:
        yield ListResult(Status.UNSPECIFIED_FAILURE, None)
        return
    required = {size for size in allowed_sizes(ranks, reading) if size}
    statuses = _STATUSES_WITHOUT_BUFFER[reading[AmbiguityID.A17]]
    if Status.ERROR_SUCCESS in statuses:
        yield _list_result(Status.ERROR_SUCCESS, ranks, {0, *required}, reading)
    elif 0 in allowed_sizes(ranks, reading):
        yield _list_result(Status.ERROR_SUCCESS, ranks, {0}, reading)
    if Status.ERROR_MORE_DATA in statuses and required:
        yield _list_result(Status.ERROR_MORE_DATA, ranks, required, reading)


def _list_result(
    status: Status, ranks: Ranks, allowed: set[int], reading: Reading, *, is_written: bool = False
) -> ListResult:
    return ListResult(status, Listing(ranks, frozenset(allowed), ending_of(reading), is_written))
