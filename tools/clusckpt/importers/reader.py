"""The interface of a reader, and the exceptions that readers raise for unusable input."""

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import PurePath
from typing import BinaryIO, Final, Literal

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.locations import Fault
from clusckpt.files.syntax.source_text import decoded_text
from clusckpt.importers.facts import Facts, Unread
from clusckpt.importers.pasted_text import PROMPT, normalize_text, strip_markup
from clusckpt.messages.text import describe

Language = Literal["powershell", "batch"]

SCRIPT_SUFFIXES: Final[dict[str, Language]] = {
    ".ps1": "powershell",
    ".psm1": "powershell",
    ".bat": "batch",
    ".cmd": "batch",
}


@dataclass(frozen=True)
class FileContents:
    """The bytes of an input file, with lazily decoded text. `path` names the file in messages.

    A reader with `by_line` set adds the number of each line that it uses to `understood`.
    """

    path: str
    raw: bytes
    understood: set[int] = field(default_factory=set, compare=False, repr=False)

    @cached_property
    def written(self) -> str:
        """The decoded text, without email quoting and Markdown fences.

        Raises:
            UnusableInput: the file is not text, or contains only whitespace.
        """
        return strip_markup(decoded_text(self.raw, self.path))

    @cached_property
    def text(self) -> str:
        """The text of `written`, with look-alike and invisible characters normalized.

        Raises:
            UnusableInput: the file is not text, or contains only whitespace.
        """
        return normalize_text(self.written)

    @cached_property
    def has_prompt(self) -> bool:
        """Whether a line starts with the prompt of a console."""
        return any(PROMPT.match(line.strip()) for line in self.text.split("\n"))

    @cached_property
    def may_have_prose(self) -> bool:
        """Whether this is pasted text or Markdown, and not a file that a shell runs."""
        is_script = PurePath(self.path).suffix.lower() in SCRIPT_SUFFIXES
        return not is_script and not self.text.lstrip().lower().startswith("@echo off")


@dataclass(frozen=True, slots=True)
class Reader:
    """A supported input format.

    `name` describes the format in messages. `recognises` inspects the text (or the bytes, if
    `binary`); it must be fast and must not raise. `read` raises UnusableInput if nothing in the
    file is usable, and otherwise reports unreadable parts in `Facts.unread`.

    `stream` is set for formats whose files may not fit in memory. It takes an open file and its
    path, and the format must be recognizable from the start of the file.

    `by_line` is set if the reader skips text. The backstop then checks every line that is not in
    `FileContents.understood`.
    """

    name: str
    recognises: Callable[[FileContents], bool]
    read: Callable[[FileContents], Facts]
    binary: bool = False
    stream: Callable[[BinaryIO, str], Facts] | None = None
    by_line: bool = False


class NoUsableData(UnusableInput):
    """The input has no usable object. `unread` holds the parts that could not be read.

    `is_harmless` is true if it is known to say nothing about checkpoints or owners.
    """

    unread: tuple[Unread, ...] = ()
    is_harmless: bool = False


class UnclearInput(Exception):
    """A part of the input is ambiguous, incomplete or invalid. The message gives the reason."""


def reject_if(condition: object, reason: str) -> None:
    """Raise `UnclearInput` with the given reason if the condition is true."""
    if condition:
        raise UnclearInput(reason)


def reject_fault(fault: Fault | None) -> None:
    """Raise `UnclearInput` if the validation of a key or container found a fault."""
    if fault is not None:
        raise UnclearInput(describe_fault(fault))


def describe_fault(fault: Fault) -> str:
    """Return the full message for a fault: the problem, what is allowed and what to do next."""
    return describe(fault.came, fault.allowed, fault.advice)
