"""Replace one function of the cluster at run time, in order to test a checker.

The checker must report a violation for `--bug NAME`, and must not report one for `--odd NAME`.
"""

from collections.abc import Mapping
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Planted:
    """A replacement for the attribute `name` of the module or class `where`."""

    where: object
    name: str
    replacement: object


def plant(kept: Mapping[str, Planted], name: str) -> None:
    """Install the named replacement for the lifetime of this process.

    Raises:
        KeyError: there is none of that name.
    """
    planted = kept[name]
    setattr(planted.where, planted.name, planted.replacement)
