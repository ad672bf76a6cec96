r"""Convert a registry key as a person or a tool writes it to the key below HKEY_LOCAL_MACHINE.

`read_key` removes every prefix that can only mean that hive, and rejects what cannot be a key of
it. A key that is valid but probably not what its author meant is returned as written; the review
finds it in the merged design with `doubtful_keys`. Traces use the stricter `hive_prefixes`.
"""

import re
from collections.abc import Iterable
from string import ascii_letters, digits
from typing import Final, NamedTuple

from clusckpt.files.keys.key_checks import key_fault
from clusckpt.files.syntax.locations import Fault
from clusckpt.messages.text import quoted
from clusckpt_model.names import SEPARATOR, fold
from clusckpt_spec.formats.cluster import RegistryCheckpoint

TOP_LEVEL_KEYS: Final = frozenset(
    {"SOFTWARE", "SYSTEM", "CLUSTER", "0.CLUSTER", "HARDWARE", "SAM", "SECURITY"}
    | {"BCD00000000", "COMPONENTS", "DRIVERS", "SCHEMA"}
)
"""The subkeys of HKEY_LOCAL_MACHINE on a cluster node, including hives that load on demand."""

_BEFORE_HIVE: Final = r"""
    (?: (?:Microsoft\.PowerShell\.Core\\)? Registry:: \\?  # a PowerShell provider path
      | \\\\ [^\\]+ \\                                     # \\NODE
      | (?P<computer> [^\\]+ ) \\                          # regedit's "Computer", in any language
    )??
"""
_LOCAL_MACHINE: Final = re.compile(
    rf"""(?: {_BEFORE_HIVE} (?:HKLM|HKEY_LOCAL_MACHINE) (?: :[\\/]? | \\ | \Z )
           | \\REGISTRY\\MACHINE (?:\\|\Z) )""",
    re.IGNORECASE | re.VERBOSE,
)
_OTHER_HIVE: Final = re.compile(
    rf"""(?: {_BEFORE_HIVE} (?: HK(?:CU|CR|CC|U|PD)(?:32|64)? | HKEY_(?:USERS|CURRENT_USER
             |CLASSES_ROOT|CURRENT_CONFIG|PERFORMANCE_DATA) ) | \\REGISTRY\\USER ) (?:[:\\/]|\Z)""",
    re.IGNORECASE | re.VERBOSE,
)
_ESCAPED: Final = re.compile("[\x00-\x1f\x7f-\x9f\u2028\u2029]")
_YAML_ESCAPES: Final = dict(
    zip("\0\a\b\t\n\v\f\r\x1b\x85\u2028\u2029", "0abtnvfreNLP", strict=True)
)

_PLAIN: Final = (ascii_letters + digits + "_-(){}").encode()
_SHAPE: Final = bytes(
    ord(" " if byte in b"\\\n ." else "a" if byte in _PLAIN else "!") for byte in range(256)
)
"""Maps each byte to its class, so that a few substring searches can check many keys at once."""

_ODD_SHAPE: Final = re.compile(r"\{(?:\{|\d\})|BIT(?: VIEW)?\)")


class WrittenKey(NamedTuple):
    """A key relative to HKEY_LOCAL_MACHINE, or the reason why the text is not one."""

    key: str
    fault: Fault | None = None


def read_key(text: str) -> WrittenKey:
    r"""Return the key that the text names.

    >>> print(read_key(r"Computer\HKEY_LOCAL_MACHINE\Software\Acme").key)
    Software\Acme
    >>> print(read_key(r"HKCU:\Software\Acme").fault.came)
    key "HKCU:\Software\Acme" in another hive
    """
    if escape := _ESCAPED.search(text):
        return WrittenKey(text, _escape_fault(text, escape.group()))
    # A .reg file puts each key in square brackets.
    bare = text[1:-1] if text[:3].upper() == "[HK" and text.endswith("]") else text
    if (prefix := _hive_at_start(_LOCAL_MACHINE, bare)) and _is_prefix(prefix):
        key = bare[prefix.end() :]
        return WrittenKey(key, key_fault(key)) if key else WrittenKey(text, _hive_alone(text))
    if _hive_at_start(_OTHER_HIVE, bare):
        fault = Fault(
            f"key {quoted(text)} in another hive",
            r"a key in HKEY_LOCAL_MACHINE, such as Software\Example (CKPT-ADD-REGISTRY)",
            "only keys in HKEY_LOCAL_MACHINE can be checkpointed; check where the key is",
        )
        return WrittenKey(text, fault)
    return WrittenKey(text, key_fault(text))


def are_plain(entries: Iterable[RegistryCheckpoint]) -> bool:
    """Return true only if no key has a prefix or is doubtful. This is the fast path of both checks.

    A line feed inside a key can pass, so this does not replace validation.
    """
    keys = [entry.key for entry in entries]
    if not keys:
        return True
    text = "\n".join(["", *keys, ""])
    if not text.isascii():
        return False
    text = text.upper()
    shape = text.encode().translate(_SHAPE)
    rooted = text.count("\nSOFTWARE\\")
    return (
        (rooted == len(keys) or rooted + text.count("\nSYSTEM\\") == len(keys))
        and b"!" not in shape
        # Two keys in one entry, as in "Software\A and Software\B" or "Software\A HKLM\System".
        and not any(joint in text for joint in (" AND S", " HK"))
        and b"  " not in shape
        and not (("{" in text or ")" in text) and _ODD_SHAPE.search(text))
    )


def _hive_at_start(hive: re.Pattern[str], text: str) -> re.Match[str] | None:
    r"""Match a hive, except in a key such as `Software\HKLM`, where it is an ordinary name."""
    is_relative = fold(text.partition(SEPARATOR)[0]) in TOP_LEVEL_KEYS
    return None if is_relative else hive.match(text)


def _is_prefix(match: re.Match[str]) -> bool:
    r"""Return whether a name before the hive can be regedit's word for the computer.

    In `Acme\HKLM\Settings` it is more likely a key, because HKLM has no subkey `Settings`.
    """
    word = match["computer"]
    if word is None or fold(word) == "COMPUTER":
        return True
    below = fold(match.string[match.end() :].partition(SEPARATOR)[0])
    is_invalid = not below or below.startswith("HK")  # `read_key` reports it
    return not _OTHER_HIVE.match(word) and (is_invalid or below in TOP_LEVEL_KEYS)


def _hive_alone(text: str) -> Fault:
    return Fault(
        f"hive without a key {quoted(text)}",
        r"a key below HKEY_LOCAL_MACHINE, such as Software\Example",
        "add the path of the key",
    )


def _escape_fault(text: str, character: str) -> Fault:
    cause = ""
    if letter := _YAML_ESCAPES.get(character):
        cause = f"in double quotes, \\{letter} is an escape for U+{ord(character):04X}: "
    return Fault(
        f"control character in key {quoted(text)}",
        r"a key with printable characters only, such as Software\Example",
        f"{cause}double each backslash in JSON and in double-quoted strings; use single "
        "backslashes elsewhere",
    )
