"""What a reader is, and how it says what it does not take."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from typing import BinaryIO

from clusckpt.files.errors import UnusableInput
from clusckpt.files.locations import Fault
from clusckpt.files.messages import describe
from clusckpt.files.source_text import decoded_text
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import normalize_text, strip_markup


@dataclass(frozen=True)
class Contents:
    """What stands in a file, named by `path` in messages.

    A reader that works `by_line` adds the number of each line that it uses to `understood`.
    """

    path: str
    raw: bytes
    understood: set[int] = field(default_factory=set, compare=False, repr=False)

    @cached_property
    def written(self) -> str:
        """The text as somebody wrote it, without what mail and Markdown put around it.

        Raises:
            UnusableInput: the bytes are no text, or nothing but blanks.
        """
        return strip_markup(decoded_text(self.raw, self.path))

    @cached_property
    def text(self) -> str:
        """The text with plain characters for those that only look like others.

        Raises:
            UnusableInput: the bytes are no text, or nothing but blanks.
        """
        return normalize_text(self.written)


@dataclass(frozen=True, slots=True)
class Reader:
    """One format that people have.

    `name` is what messages call it ("the output of Get-ClusterCheckpoint"). `recognises` looks at
    text (or at bytes, if `binary`), is quick, and never raises. `read` raises UnusableInput if
    nothing of the file can be used; what it cannot read of a usable file is in `Facts.unread`.

    `stream` is there for formats whose files may be larger than memory: it reads an open file, of
    the path that messages name. Such a reader recognises its format by the beginning alone.

    A reader works `by_line` if it skips text. The backstop then checks every line that is not in
    `Contents.understood`.
    """

    name: str
    recognises: Callable[[Contents], bool]
    read: Callable[[Contents], Facts]
    binary: bool = False
    stream: Callable[[BinaryIO, str], Facts] | None = None
    by_line: bool = False


class NoUsableData(UnusableInput):
    """A text has no usable object; `unread` is what could not be read in it."""

    unread: tuple[Unread, ...] = ()


class UnclearInput(Exception):
    """Something that a file does not say for certain; the text is the reason."""


def reject_if(condition: object, reason: str) -> None:
    """Raise `UnclearInput` with the reason if something is so that leaves a doubt."""
    if condition:
        raise UnclearInput(reason)


def reject_fault(fault: Fault | None) -> None:
    """Raise `UnclearInput` if a key or container is written as none in a cluster can be."""
    if fault is not None:
        raise UnclearInput(told(fault))


def told(fault: Fault) -> str:
    """Say the whole of a fault: what came, what is allowed, what to do next."""
    return describe(fault.came, fault.allowed, fault.advice)
