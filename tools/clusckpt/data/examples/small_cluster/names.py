r"""Case-insensitive names, and registry paths relative to HKEY_LOCAL_MACHINE.

Keys that the 32-bit view shares with the native view, and the `System\CurrentControlSet` link, are
not implemented.
"""

from typing import Final

SEPARATOR: Final = "\\"
MAX_KEY_NAME_LENGTH: Final = 255
MAX_LEVELS: Final = 512
_HIVES: Final = ("HKLM", "HKEY_LOCAL_MACHINE")


def fold(name: str) -> str:
    """Return the form in which a name is compared: upper case, character by character.

    >>> fold("Software"), fold("straße")
    ('SOFTWARE', 'STRAßE')
    """
    if name.isascii():
        return name.upper()
    return "".join(upper if len(upper := one.upper()) == 1 else one for one in name)


def length(name: str) -> int:
    """Return the length of a name in UTF-16 code units, as Windows counts it.

    >>> length("Acme"), length("😀")
    (4, 2)
    """
    return len(name.encode("utf-16-le", "surrogatepass")) // 2


def is_key(text: str) -> bool:
    r"""Return whether a string is a valid registry key path.

    >>> is_key("Software\\Acme"), is_key("\\Software"), is_key("Software\\\\Acme")
    (True, False, False)
    """
    parts = text.split(SEPARATOR)
    fits = all(0 < length(part) <= MAX_KEY_NAME_LENGTH for part in parts)
    return fits and len(parts) <= MAX_LEVELS and "\0" not in text


def is_root(text: str) -> bool:
    r"""Return whether a string is a valid checkpoint root: a key path without a hive prefix.

    >>> is_root("Software\\Acme"), is_root("HKLM\\Software\\Acme")
    (True, False)
    """
    return is_key(text) and fold(text.partition(SEPARATOR)[0]) not in _HIVES


def located(key: str, view: str, platform: str) -> str:
    r"""Resolve a key in a view. On x64, the 32-bit view of Software is under Wow6432Node.

    >>> located("Software\\Acme", "32", "x64")
    'Software\\Wow6432Node\\Acme'
    >>> located("Software\\Acme", "32", "x86"), located("System\\Acme", "32", "x64")
    ('Software\\Acme', 'System\\Acme')
    """
    if view != "32" or platform != "x64" or not lies_under("SOFTWARE", fold(key)):
        return key
    if lies_under("SOFTWARE\\WOW6432NODE", fold(key)):
        return key
    first, *below = key.split(SEPARATOR)
    return SEPARATOR.join((first, "Wow6432Node", *below))


def lies_under(root: str, key: str) -> bool:
    r"""Return whether a folded key is equal to a root or is one of its subkeys.

    >>> lies_under("A", "A\\B"), lies_under("A", "AB")
    (True, False)
    """
    return key == root or key.startswith(root + SEPARATOR)


def overlap(one: str, other: str) -> bool:
    r"""Return whether the trees under two folded roots have a key in common.

    >>> overlap("A\\B", "A"), overlap("A\\B", "A\\C")
    (True, False)
    """
    return lies_under(one, other) or lies_under(other, one)
