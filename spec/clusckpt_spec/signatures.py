"""Read the parameters of a function, whatever its annotations name."""

import inspect
import sys
from collections.abc import Callable

if sys.version_info >= (3, 14):
    from annotationlib import Format


def signature(function: Callable[..., object]) -> inspect.Signature:
    """Return `inspect.signature(function)`, for a caller that does not need the annotations.

    From Python 3.14 on, that call evaluates them, so a name that is imported only under
    `TYPE_CHECKING` would raise a `NameError`.
    """
    if sys.version_info >= (3, 14):
        return inspect.signature(function, annotation_format=Format.FORWARDREF)
    return inspect.signature(function)
