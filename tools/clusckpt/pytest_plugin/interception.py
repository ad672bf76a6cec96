"""Intercept the method calls of one object, without replacing it or changing its type.

The functions of its classes are wrapped until the test ends. Unlike a proxy, that also sees
`self.move(...)` and `super().move(...)`. Calls on other objects pass straight through.

These calls are not seen:

- One of a function that was taken from the class before `watch`, as with `parametrize("operation",
  [Mine.wait])` or `flush = Base.wait`.
- One after `checkpoint_oracle.close()`, or of a helper of an object that a proxy holds only in a
  closure.
- One after a patch of the class's own operation was undone. Keep such a patch until the test ends.

A warning that a watched method issues with `stacklevel` points into clusckpt, and a mock of a
reader, such as `read_key`, also counts the reads of `watch`.
"""

from collections import Counter
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, suppress
from functools import partial
from inspect import getattr_static, isfunction
from types import MethodType
from typing import Any, Final, SupportsIndex

Method = Callable[..., Any]
"""A handler is one too: it takes the name of a method, the bound method and its arguments."""

EXITS: Final = ("__exit__", "__aexit__")

_HANDLERS: Final[dict[int, Method]] = {}
_USERS: Final = Counter[int]()
"""By the `id` of a wrapper, how many calls of `wrap_function` still need it."""


class _Wrapper:
    """Replaces the call of a function, and forwards its attributes, including `__class__`.

    So `inspect` still recognizes an async function, and a mock still has its count.
    """

    def __init__(self, original: Method, call: Method) -> None:
        object.__setattr__(self, "__wrapped__", original)
        object.__setattr__(self, "_replacement", call)

    def __getattribute__(self, name: str) -> Any:  # noqa: ANN401 - of the user's function
        if name in {"__wrapped__", "_replacement", "__call__", "__get__", "__reduce_ex__"}:
            return object.__getattribute__(self, name)
        return getattr(self.__wrapped__, name)

    def __setattr__(self, name: str, value: object) -> None:
        setattr(self.__wrapped__, name, value)

    def __delattr__(self, name: str) -> None:
        delattr(self.__wrapped__, name)

    def __eq__(self, other: object) -> bool:
        """Keep a bound method that the object has stored equal to one that it takes later."""
        return bool(self.__wrapped__ == other)

    def __hash__(self) -> int:
        return hash(self.__wrapped__)

    def __repr__(self) -> str:
        return repr(self.__wrapped__)

    def __reduce_ex__(self, protocol: SupportsIndex) -> str | tuple[Any, ...]:
        original = self.__wrapped__  # A function is copied and pickled by its name.
        return original.__qualname__ if isfunction(original) else original.__reduce_ex__(protocol)

    def __call__(self, /, *arguments: object, **keywords: object) -> object:
        __tracebackhide__ = True
        return self._replacement(*arguments, **keywords)


class _ClassWrapper(_Wrapper):
    """A wrapper that is bound to an object, as a function in a class is."""

    def __get__(self, instance: object, owner: type | None = None) -> Method:
        return self if instance is None else MethodType(self, instance)


def wrap_function(owner: type, name: str, call: Method, undo: ExitStack) -> None:
    """Send the calls of a class's function to `call`, which first gets that function."""
    wrapper = vars(owner)[name]
    if type(wrapper) is not _ClassWrapper:
        wrapper = _ClassWrapper(wrapper, partial(call, wrapper))
        setattr(owner, name, wrapper)
    _USERS[id(wrapper)] += 1
    undo.callback(_unwrap, owner, name, wrapper)


def _unwrap(owner: type, name: str, wrapper: _Wrapper) -> None:
    _USERS[id(wrapper)] -= 1
    if not _USERS[id(wrapper)]:
        del _USERS[id(wrapper)]
        if vars(owner).get(name) is wrapper:
            setattr(owner, name, wrapper.__wrapped__)


def _wrap_classes(kind: type, undo: ExitStack) -> None:
    """Wrap the public methods of a class and its bases, and their `EXITS`."""
    for owner in kind.__mro__:
        for name, found in [*vars(owner).items()]:
            if (name in EXITS or not name.startswith("_")) and isfunction(found):
                wrap_function(owner, name, partial(_dispatch, owner, name), undo)


def _dispatch(
    owner: type,
    name: str,
    function: Any,  # noqa: ANN401 - a function, or a decorator's object that binds like one
    /,
    *arguments: object,
    **keywords: object,
) -> object:
    __tracebackhide__ = True
    if arguments and (handler := _HANDLERS.get(id(arguments[0]))):
        return handler(name, function.__get__(arguments[0], owner), *arguments[1:], **keywords)
    return function.__get__(None, owner)(*arguments, **keywords)


def wrap_candidates(factory: object, undo: ExitStack) -> None:
    """Wrap each class whose object a factory may return, because it may store bound methods.

    A function does not say what it creates, so every class with `read_key` is a candidate.
    """
    kind = factory.func if isinstance(factory, partial) else factory
    if isinstance(kind, type) and hasattr(kind, "read_key"):
        _wrap_classes(kind, undo)
        return
    readers = [base for base in _subclasses([object]) if "read_key" in vars(base)]
    for candidate in _subclasses(readers):
        with suppress(AttributeError, TypeError):  # An unrelated class may be immutable.
            _wrap_classes(candidate, undo)


def _subclasses(pending: list[type]) -> Iterator[type]:
    """Yield some classes and all their descendants, each once."""
    seen = set()
    while pending:
        kind = pending.pop()
        if id(kind) not in seen:
            seen.add(id(kind))
            pending += type.__subclasses__(kind)
            yield kind


def intercept_classes(target: object, handler: Method, undo: ExitStack) -> None:
    """Send an object's calls of the public methods of its classes to a handler."""
    _HANDLERS[id(target)] = handler
    undo.callback(_HANDLERS.pop, id(target), None)
    _wrap_classes(type(target), undo)


def intercept(target: object, names: Collection[str], handler: Method, undo: ExitStack) -> None:
    """Also send the calls of methods that are attributes of the object, or that it forwards.

    Raises:
        AttributeError: if such a method cannot be replaced.
        TypeError: the same, if the object's class is written in C.
    """
    for name in names:
        if not is_intercepted(target, name):
            method = getattr(target, name)
            object.__setattr__(target, name, _Wrapper(method, partial(handler, name, method)))
            undo.callback(object.__setattr__, target, name, method)


def is_intercepted(target: object, name: str) -> bool:
    """Return whether a call of a method reaches the handler."""
    method = getattr(target, name, None)
    if type(method) is MethodType and id(method.__self__) in _HANDLERS:
        method = method.__func__
    return isinstance(method, _Wrapper) or isinstance(getattr_static(target, name, None), _Wrapper)
