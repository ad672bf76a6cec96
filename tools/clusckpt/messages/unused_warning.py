"""The warning about options and keywords that have no effect."""

import sys
from collections.abc import Container, Iterable, Mapping

from clusckpt.messages.text import escaped

Unused = Mapping[str, Container[str]]
"""Options by the condition under which they have no effect, such as "with --diff"."""


def warn_of_unused(unused: Unused, given: Iterable[str]) -> None:
    """Name each given option that is unused, under its first condition, on standard error.

    This is no error, because scripts pass such options. Nor is it a Python warning, which
    `-W error` would raise.
    """
    remaining = dict.fromkeys(given)
    for condition, options in unused.items():
        names = [name for name in remaining if name in options]
        for name in names:
            del remaining[name]
        if names:
            sys.stderr.write(escaped(f"warning: not used {condition}: {', '.join(names)}") + "\n")
