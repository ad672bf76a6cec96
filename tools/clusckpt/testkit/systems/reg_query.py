r"""Parse `reg query` output that a person pastes as an answer.

`clusckpt.importers.hives.reg_query` defines the format of the lines.
"""

import re
from dataclasses import dataclass
from typing import Final

from clusckpt.files.keys.key_checks import value_fault
from clusckpt.importers.hives.reg_query import (
    DEFAULT_NAMES,
    NOT_FOUND,
    NOT_SET,
    VALUE_LINE,
    printed_bytes,
)
from clusckpt.messages.text import quoted
from clusckpt_model.names import Folded, fold
from clusckpt_spec.formats.values import RawValue, WrittenValue

KEY_PREFIX: Final = "HKEY_"
"""The prefix of the line that starts a key."""

_HIVE: Final = "HKEY_LOCAL_MACHINE\\"
_INDENT: Final = "    "
_NO_CONTENT: Final = re.compile(r"\s*|End of search: .*")


class RegQueryError(ValueError):
    """The pasted output does not answer the question. The message describes what is expected."""


@dataclass(frozen=True, slots=True)
class PrintedKey:
    """The values that `reg query` printed for one key, by case-folded name."""

    values: dict[Folded, WrittenValue]

    def covers(self, name: str) -> bool:
        """Return whether the output shows if a value exists. With /v, only one value is printed.

        >>> PrintedKey({fold("a"): 1}).covers("b"), PrintedKey({}).covers("b")
        (False, True)
        """
        return fold(name) in self.values or len(self.values) != 1


def is_not_found_message(answer: str) -> bool:
    """Return whether an answer is the error that `reg query` prints for a missing key."""
    return answer.casefold() == NOT_FOUND.casefold()


def is_reg_query_output(answer: str) -> bool:
    """Return whether an answer looks like `reg query` output: keys, or a single value line.

    >>> is_reg_query_output("Mode    REG_DWORD    0x2"), is_reg_query_output('"text"')
    (True, False)
    """
    return answer.startswith(KEY_PREFIX) or _is_value(answer)


def _is_value(answer: str) -> bool:
    return answer[:1] not in {'"', "{"} and VALUE_LINE.fullmatch(f"{_INDENT}{answer}") is not None


def printed_keys(answer: str, key: str, name: str | None = None) -> dict[Folded, PrintedKey]:
    r"""Parse an answer into keys, by case-folded path relative to HKEY_LOCAL_MACHINE.

    Args:
        answer: the output, or a single value line from it.
        key: the key that was asked for, which must be among them.
        name: the value that was asked for, if one was; a key that is printed without it has none.

    Raises:
        RegQueryError: if the output does not cover the requested key or value.

    >>> printed = printed_keys("Mode    REG_DWORD    0x2", "Software\\Acme", "mode")
    >>> printed[fold("Software\\Acme")].values
    {'MODE': 2}
    """
    alone = _is_value(answer)
    keys = _parse_output(f"{_HIVE}{key}\n{_INDENT}{answer}" if alone else answer)
    if fold(key) not in keys:
        message = f"the output of reg query for HKLM\\{key}"
        raise RegQueryError(message)
    values = keys[fold(key)].values
    translated = name == "" and any(value_name.startswith("(") for value_name in values)
    if name is not None and fold(name) not in values and (alone or translated):
        message = f"the line for the value {name or '(Default)'}, or its data"
        raise RegQueryError(message)
    return keys


def _parse_output(text: str) -> dict[Folded, PrintedKey]:
    keys: dict[Folded, PrintedKey] = {}
    values: dict[Folded, WrittenValue] = {}
    for line in text.split("\n"):
        if line.startswith(_HIVE):
            values = {}
            keys[fold(line.removeprefix(_HIVE).rstrip())] = PrintedKey(values)
        elif match := VALUE_LINE.fullmatch(line):
            name = "" if match["name"] in DEFAULT_NAMES else match["name"]
            if name or match["data"] != NOT_SET:
                values[fold(name)] = _parse_value(match["type"], match["data"] or "", line)
        elif not _NO_CONTENT.fullmatch(line):
            message = f"reg query output, not {quoted(line)}"
            raise RegQueryError(message)
    return keys


def _parse_value(kind: str, data: str, line: str) -> WrittenValue:
    """Convert a printed value to its representation in traces."""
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
    raise RegQueryError(message)
