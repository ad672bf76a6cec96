r"""What `reg query` prints, read as an answer: keys below HKEY_LOCAL_MACHINE with their values.

The format of the lines is in `clusckpt.importers.hives.reg_query`.
"""

import re
from dataclasses import dataclass
from typing import Final

from clusckpt.core.names import Folded, fold
from clusckpt.files.key_checks import value_fault
from clusckpt.files.messages import quoted
from clusckpt.importers.hives.reg_query import (
    DEFAULT_NAMES,
    NOT_FOUND,
    NOT_SET,
    VALUE_LINE,
    printed_bytes,
)
from clusckpt_spec.formats.values import RawValue, WrittenValue

FIRST_WORD: Final = "HKEY_"
"""How the first line of a printed key begins."""

_HIVE: Final = "HKEY_LOCAL_MACHINE\\"
_INDENT: Final = "    "
_NO_CONTENT: Final = re.compile(r"\s*|End of search: .*")


class NotPrinted(ValueError):
    """An answer does not say what was asked; the message is what would."""


@dataclass(frozen=True, slots=True)
class PrintedKey:
    """The values of a key, by their folded names."""

    values: dict[Folded, WrittenValue]

    def tells(self, name: str) -> bool:
        """Whether it says if there is a value: with /v, `reg query` prints no other one.

        >>> PrintedKey({fold("a"): 1}).tells("b"), PrintedKey({}).tells("b")
        (False, True)
        """
        return fold(name) in self.values or len(self.values) != 1


def says_not_found(answer: str) -> bool:
    """Whether an answer is what `reg query` prints for a key that is not there."""
    return answer.casefold() == NOT_FOUND.casefold()


def is_printed(answer: str) -> bool:
    """Whether an answer seems to be what `reg query` prints: keys, or a single value.

    >>> is_printed("Mode    REG_DWORD    0x2"), is_printed('"text"')
    (True, False)
    """
    return answer.startswith(FIRST_WORD) or _is_value(answer)


def _is_value(answer: str) -> bool:
    return answer[:1] not in {'"', "{"} and VALUE_LINE.fullmatch(f"{_INDENT}{answer}") is not None


def printed_keys(answer: str, key: str, name: str | None = None) -> dict[Folded, PrintedKey]:
    r"""The keys of an answer, by their folded paths below HKEY_LOCAL_MACHINE.

    Args:
        answer: what was printed, or a single value of it.
        key: the key that was asked for, which must be among them.
        name: the value that was asked for, if one was; a key that is printed without it has none.

    Raises:
        NotPrinted: if that says nothing about them; with what would.

    >>> printed = printed_keys("Mode    REG_DWORD    0x2", "Software\\Acme", "mode")
    >>> printed[fold("Software\\Acme")].values
    {'MODE': 2}
    """
    alone = _is_value(answer)
    keys = _parsed(f"{_HIVE}{key}\n{_INDENT}{answer}" if alone else answer)
    if fold(key) not in keys:
        message = f"the output of reg query for HKLM\\{key}"
        raise NotPrinted(message)
    values = keys[fold(key)].values
    translated = name == "" and any(one.startswith("(") for one in values)
    if name is not None and fold(name) not in values and (alone or translated):
        message = f"the line for the value {name or '(Default)'}, or its data"
        raise NotPrinted(message)
    return keys


def _parsed(text: str) -> dict[Folded, PrintedKey]:
    keys: dict[Folded, PrintedKey] = {}
    values: dict[Folded, WrittenValue] = {}
    for line in text.split("\n"):
        if line.startswith(_HIVE):
            values = {}
            keys[fold(line.removeprefix(_HIVE).rstrip())] = PrintedKey(values)
        elif found := VALUE_LINE.fullmatch(line):
            name = "" if found["name"] in DEFAULT_NAMES else found["name"]
            if name or found["data"] != NOT_SET:
                values[fold(name)] = _written(found["type"], found["data"] or "", line)
        elif not _NO_CONTENT.fullmatch(line):
            message = f"reg query output, not {quoted(line)}"
            raise NotPrinted(message)
    return keys


def _written(kind: str, data: str, line: str) -> WrittenValue:
    """A value as the formats write it."""
    content = printed_bytes(kind, data)
    if content is not None:
        written: dict[str, WrittenValue] = {
            "REG_SZ": data,
            "REG_DWORD": int.from_bytes(content, "little"),
            "REG_BINARY": RawValue(kind, data.strip()),
        }
        value = written.get(kind, RawValue(kind, content.hex()))
        if value_fault(value) is None:
            return value
    message = f"data that matches the value's type, not {quoted(line)}"
    raise NotPrinted(message)
