"""The input and output buffers of the checkpoint control codes, at the byte level.

Sources: MsCS/clusterresourcecontrol and the page of each control code.

The input is a UTF-16 string whose size in bytes includes the terminator
(MsCS/clusctl-resource-add-crypto-checkpoint). Malformed input is not documented: depending on the
reading, it is refused, repaired or used as it is (A8).

The output is a MULTI_SZ: a sequence of NUL-terminated strings. The reading decides their order
(A15), the size of an empty list (A16), and whether an extra terminator ends the list (A18).

The pages of both GET codes say "ERROR_MORE_DATA: lpcbBytesReturned has the required size" and "If
lpOutBuffer is NULL and cbOutBufferSize is zero, then ERROR_SUCCESS may be returned, not
ERROR_MORE_DATA". The second sentence permits success but does not require it (A17).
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
    "decode_list",
    "encode_list",
    "encode_string",
    "list_results",
    "read_string",
    "size_of",
]


_ENCODING = "utf-16-le"
_KEEP_SURROGATES = "surrogatepass"
"""The codec error handler that preserves unpaired surrogates, which Windows accepts."""

_CHAR_SIZE = 2
"""The size of a UTF-16 code unit in bytes."""

_TERMINATOR = b"\0\0"


class Flaw(StrEnum):
    """A defect in the bytes of an input string."""

    EMPTY = "there is no character before the terminator, or no buffer"
    ODD_SIZE = "the last byte is half a character"
    NOT_TERMINATED = "there is no terminator"
    CONTINUED = "something follows the terminator"
    LONE_SURROGATE = "there is half a surrogate pair"


_REPAIRABLE = frozenset({Flaw.ODD_SIZE, Flaw.NOT_TERMINATED, Flaw.CONTINUED})
"""Flaws at the end of the buffer, which leave the preceding text intact."""


@dataclass(frozen=True, slots=True)
class InputString:
    """A decoded input buffer: the text before the first terminator, and any flaws."""

    text: str
    flaws: frozenset[Flaw] = frozenset()


def encode_string(text: str) -> bytes:
    r"""Encode a string as UTF-16 with a terminator.

    >>> encode_string("A")
    b'A\x00\x00\x00'
    """
    return text.encode(_ENCODING, _KEEP_SURROGATES) + _TERMINATOR


def read_string(data: bytes) -> InputString:
    r"""Decode a buffer that should contain one string, and record its flaws.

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
    """Return the byte offset of the first NUL character, or None. One zero byte is not a NUL."""
    offsets = range(0, len(data), _CHAR_SIZE)
    return next(
        (offset for offset in offsets if data[offset : offset + _CHAR_SIZE] == _TERMINATOR), None
    )


def accepted_text(string: InputString, choice: str) -> str | None:
    r"""Return the text that the call uses, or None if the call fails (A8).

    Every choice rejects an empty string, which names nothing and cannot appear in a list. Trailing
    bytes and a missing terminator can be repaired; an unpaired surrogate cannot.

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
"""The maximum size of an empty list in bytes."""


class Ending(StrEnum):
    """The number of terminators at the end of a list. The values are the choices of A18."""

    DOUBLE = "double-terminator"
    SINGLE = "single-terminator"


class MalformedList(ValueError):
    """The data is not a valid MULTI_SZ."""


def encode_list(strings: Iterable[str], ending: Ending = Ending.DOUBLE) -> bytes:
    r"""Encode strings as a MULTI_SZ, in the given order.

    Raises:
        MalformedList: if a string is empty or contains a NUL.

    >>> encode_list(["A", "B"])
    b'A\x00\x00\x00B\x00\x00\x00\x00\x00'
    """
    text = ""
    for string in strings:
        if not string or _NUL in string:
            message = f"invalid MULTI_SZ item {string!r}: it must not be empty or contain NUL"
            raise MalformedList(message)
        text += string + _NUL
    return (text + (_NUL if ending is Ending.DOUBLE else "")).encode(_ENCODING, _KEEP_SURROGATES)


def decode_list(data: bytes, ending: Ending = Ending.DOUBLE) -> tuple[str, ...]:
    r"""Decode a MULTI_SZ into its strings.

    Raises:
        MalformedList: if the bytes are not a list with the given ending.

    >>> decode_list(b"A\0\0\0B\0\0\0\0\0"), decode_list(b"\0\0")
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
    r"""Return the size of the encoded list in bytes.

    >>> size_of(["Software\\Acme"])
    30
    """
    return len(encode_list(strings, ending))


Ranks = tuple[tuple[str, ...], ...]
"""A partially ordered list: the groups (ranks) are in order, the strings within a rank are not."""

_EMPTY_SIZES = {
    "any-empty-form": frozenset({0, 2, 4}),
    "no-bytes": frozenset({0}),
    "one-terminator": frozenset({2}),
    "two-terminators": frozenset({4}),
}
"""The allowed sizes of an empty list in bytes, for each choice of A16."""


@dataclass(frozen=True, slots=True)
class Listing:
    """The output that a GET control code is allowed to return.

    Attributes:
        ranks: the strings and the constraints on their order.
        sizes: the allowed values of lpcbBytesReturned.
        ending: how the list is terminated.
        is_written: false if the call reports only the size and leaves the buffer unchanged.
    """

    ranks: Ranks
    sizes: frozenset[int]
    ending: Ending
    is_written: bool

    @property
    def strings(self) -> tuple[str, ...]:
        """All strings, in one of the allowed orders."""
        return tuple(string for rank in self.ranks for string in rank)

    @property
    def example(self) -> bytes:
        """One allowed content of the buffer. An empty list has its shortest form."""
        if not self.is_written:
            return b""
        return encode_list(self.strings, self.ending) if self.strings else bytes(min(self.sizes))

    def admits(self, strings: tuple[str, ...]) -> bool:
        """Return whether a list has exactly the expected strings, in an allowed order."""
        start = 0
        for rank in self.ranks:
            if sorted(strings[start : start + len(rank)]) != sorted(rank):
                return False
            start += len(rank)
        return start == len(strings)

    def fault(self, data: bytes) -> str | None:
        """Return a description of an encoding error in the buffer, or None if there is none."""
        try:
            strings = decode_list(data, self.ending)
        except MalformedList as fault:
            return str(fault)
        if not strings and len(data) not in self.sizes and not self.strings:
            return f"an empty list of {len(data)} bytes"
        return None


def allowed_sizes(ranks: Ranks, reading: Reading) -> frozenset[int]:
    r"""Return the allowed sizes of the encoded list in bytes (A16, A18).

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> sorted(allowed_sizes((("Software\\Acme",),), MSCS_PAGE))
    [30]
    >>> sorted(allowed_sizes((), MSCS_PAGE))
    [0, 2, 4]
    """
    strings = [*rank for rank in ranks]
    if not strings:
        return _EMPTY_SIZES[reading[AmbiguityID.A16]]
    return frozenset({size_of(strings, ending_of(reading))})


def ending_of(reading: Reading) -> Ending:
    """Return how lists are terminated under a reading (A18)."""
    return Ending(reading[AmbiguityID.A18])


_STATUSES_WITHOUT_BUFFER = {
    "either": (Status.ERROR_SUCCESS, Status.ERROR_MORE_DATA),
    "success": (Status.ERROR_SUCCESS,),
    "more-data": (Status.ERROR_MORE_DATA,),
}
"""The allowed statuses for a NULL buffer of size zero, for each choice of A17."""


@dataclass(frozen=True, slots=True)
class OutputBuffer:
    """The caller's output buffer: its size in bytes (None if unknown) and whether it is NULL.

    A NULL buffer of unknown size is treated as having size zero.
    """

    size: int | None = None
    is_null: bool = False


@dataclass(frozen=True, slots=True)
class ListResult:
    """An allowed result of a GET control code. `listing` is None if the buffer is invalid."""

    status: Status
    listing: Listing | None


def list_results(ranks: Ranks, buffer: OutputBuffer, reading: Reading) -> Iterator[ListResult]:
    r"""Yield every allowed result of a GET control code, one for each status.

    Args:
        ranks: the strings to be listed.
        buffer: the caller's output buffer. If its size is unknown, it may be too small.
        reading: decides A16, A17 and A18.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> ranks = (("Software\\Acme",),)
    >>> [answer.status.name for answer in list_results(ranks, OutputBuffer(30), MSCS_PAGE)]
    ['ERROR_SUCCESS']
    >>> [answer.status.name for answer in list_results(ranks, OutputBuffer(29), MSCS_PAGE)]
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
    """Yield the results for a NULL buffer. The call fails if the size is not zero.

    A successful call may report either the required size or zero bytes.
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
