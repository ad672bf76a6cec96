"""Case-insensitive, case-preserving names of registry keys and cluster objects.

Windows compares registry key names by converting each character to upper case (win32
SysInfo/structure-of-the-registry: names "are not case sensitive"). This module calls that folding.
Unicode case folding would be wrong, because it equates `ß` with `ss`.
"""

from functools import lru_cache
from typing import NewType

Folded = NewType("Folded", str)
"""A name that `fold` has normalized for comparison."""

Path = tuple[str, ...]
"""The components of a registry path below HKEY_LOCAL_MACHINE, in their original case."""

FoldedPath = tuple[Folded, ...]
"""The components of a registry path, normalized for comparison."""

SEPARATOR = "\\"

MAX_LEVELS = 400
"""The maximum depth of a key in an input file. Windows allows 512 levels.

States are compared and hashed recursively, so Python's recursion limit bounds the depth.
"""


class InvalidPath(ValueError):
    """A registry path that the control codes do not accept."""


@lru_cache(maxsize=4096)
def fold(name: str) -> Folded:
    """Normalize a name for case-insensitive comparison.

    >>> fold("Software") == fold("SOFTWARE"), fold("straße") == fold("STRASSE")
    (True, False)
    """
    return Folded(name.upper() if name.isascii() else _fold_non_ascii(name))


def _fold_non_ascii(name: str) -> str:
    """Convert to upper case, except for characters that would become several characters."""
    return "".join(upper if len(upper := char.upper()) == 1 else char for char in name)


@lru_cache(maxsize=4096)
def fold_path(path: Path) -> FoldedPath:
    """Normalize a path for case-insensitive comparison.

    >>> fold_path(("Software", "Acme"))
    ('SOFTWARE', 'ACME')
    """
    return tuple(map(fold, path))


def parse_path(text: str) -> Path:
    r"""Split a path relative to HKEY_LOCAL_MACHINE into its components.

    Raises:
        InvalidPath: for an empty path, an empty component (a leading, trailing or doubled
            backslash) or a NUL (CKPT-ADD-REGISTRY, A7, A8).

    >>> parse_path("Software\\Acme")
    ('Software', 'Acme')
    """
    components = tuple(text.split(SEPARATOR))
    if not all(components):
        message = (
            f"{text!r} is not a path relative to HKEY_LOCAL_MACHINE: it must not be empty and "
            "must have no leading, trailing or doubled backslash"
        )
        raise InvalidPath(message)
    if "\0" in text:
        message = f"{text!r} contains a NUL character"
        raise InvalidPath(message)
    return components


def join_path(path: Path) -> str:
    r"""Join the components of a path with backslashes.

    >>> join_path(("Software", "Acme"))
    'Software\\Acme'
    """
    return SEPARATOR.join(path)


def lies_under(root: FoldedPath, key: FoldedPath) -> bool:
    """Return whether `key` is `root` or one of its subkeys, at any depth.

    >>> root = fold_path(("Software", "Acme"))
    >>> [lies_under(root, key) for key in (root, (*root, root[0]), root[:1])]
    [True, True, False]
    """
    return key[: len(root)] == root


def is_under(root: str, key: str) -> bool:
    r"""Return `lies_under` for two paths that are given as text.

    >>> is_under(r"Software\A", r"SOFTWARE\a\B"), is_under(r"Software\A", r"Software\AB")
    (True, False)
    """
    return (fold(key) + SEPARATOR).startswith(fold(root) + SEPARATOR)


def overlap(first: FoldedPath, second: FoldedPath) -> bool:
    """Return whether two roots are the same key or one is a subkey of the other.

    >>> acme, inner, other = (fold_path(path) for path in (("A",), ("A", "B"), ("AB",)))
    >>> overlap(inner, acme), overlap(acme, other)
    (True, False)
    """
    return lies_under(first, second) or lies_under(second, first)
