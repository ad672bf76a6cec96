"""Intercept the method calls of one object, without replacing it or changing its type.

The functions of its classes are wrapped until the test ends. Unlike a proxy, that also sees
`self.move(...)` and `super().move(...)`. Calls on other objects pass straight through.
"""

from collections import Counter
from collections.abc import Callable, Collection
from contextlib import ExitStack
from functools import partial, wraps
from inspect import getattr_static, isfunction
from types import MethodType
from typing import Any, Final

Method = Callable[..., Any]
"""A handler is one too: it takes the name of a method, the bound method and its arguments."""

_HANDLERS: Final[dict[int, Method]] = {}
_ORIGINALS: Final[dict[Method, Method]] = {}
_USERS: Final = Counter[Method]()


def wrap_classes(kind: type, undo: ExitStack) -> None:
    """Wrap the public methods of a class and its bases."""
    for owner in kind.__mro__:
        for name, found in [*vars(owner).items()]:
            if isfunction(found) and not name.startswith("_"):
                wrapper = found if found in _ORIGINALS else _wrapper(name, found)
                _ORIGINALS.setdefault(wrapper, found)
                _USERS[wrapper] += 1
                setattr(owner, name, wrapper)
                undo.callback(_unwrap, owner, name, wrapper)


def _wrapper(name: str, function: Method) -> Method:
    @wraps(function)
    def wrapper(*arguments: object, **keywords: object) -> object:
        __tracebackhide__ = True
        if arguments and (handler := _HANDLERS.get(id(arguments[0]))):
            return handler(name, MethodType(function, arguments[0]), *arguments[1:], **keywords)
        return function(*arguments, **keywords)

    return wrapper


def _unwrap(owner: type, name: str, wrapper: Method) -> None:
    _USERS[wrapper] -= 1
    if not _USERS[wrapper]:
        del _USERS[wrapper]
        original = _ORIGINALS.pop(wrapper)
        if vars(owner).get(name) is wrapper:
            setattr(owner, name, original)


def intercept(target: object, names: Collection[str], handler: Method, undo: ExitStack) -> None:
    """Send an object's calls to a handler. The methods in `names` need not be in its class.

    Raises:
        AttributeError: if such a method cannot be replaced.
    """
    _HANDLERS[id(target)] = handler
    undo.callback(_HANDLERS.pop, id(target), None)
    wrap_classes(type(target), undo)
    for name in names:
        if not is_intercepted(target, name):
            method = getattr(target, name)
            object.__setattr__(target, name, _Attribute(handler, name, method))
            undo.callback(object.__setattr__, target, name, method)


class _Attribute(partial[Any]):
    """Replaces a method that is an attribute of the object, or is delegated to another one."""


def is_intercepted(target: object, name: str) -> bool:
    """Return whether a call of a method reaches the handler."""
    found = getattr_static(target, name, None)
    return (isfunction(found) and found in _ORIGINALS) or isinstance(
        getattr(target, name, None), _Attribute
    )
