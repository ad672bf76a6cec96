"""Read the parameters of a function, whatever its annotations name."""

import inspect
from annotationlib import Format
from collections.abc import Callable


def signature(function: Callable[..., object]) -> inspect.Signature:
    """Return `inspect.signature(function)`, for a caller that does not need the annotations.

    That call evaluates them, so a name that is imported only under `TYPE_CHECKING` would raise a
    `NameError`.
    """
    return inspect.signature(function, annotation_format=Format.FORWARDREF)
