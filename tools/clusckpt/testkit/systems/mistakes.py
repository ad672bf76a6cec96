"""Errors that say what to write, for common mistakes in a class under test.

Each is also the built-in exception that Python would raise, because a test may expect that.
"""

from inspect import isabstract, iscoroutine, iscoroutinefunction
from typing import Any, Final

from clusckpt.files.errors import UnusableInput
from clusckpt_spec.signatures import signature


class WrongCallable(UnusableInput, TypeError):
    """A class or a method cannot be called with the documented arguments."""


class NotInitialized(UnusableInput, AttributeError):
    """A subclass of `Copier` is used before the constructor of its base class has run."""


class AsynchronousMethod(UnusableInput):
    """A method returns a coroutine, so a call of it does none of its work."""


def require_synchronous(name: str, found: object) -> None:
    """Raise `AsynchronousMethod` for an async method, or for the coroutine that one returned."""
    __tracebackhide__ = True
    if iscoroutine(found):
        found.close()  # Otherwise Python warns that it was never awaited.
    elif not iscoroutinefunction(found):
        return
    place = f"{name}()"
    allowed = "a method that returns when its work is done"
    advice = "call it from a plain method, for example with asyncio.run()"
    raise AsynchronousMethod(place, None, "an asynchronous method", allowed, advice)


def reject_wrong_factory(factory: Any) -> None:  # noqa: ANN401 - whatever the user passed
    """Raise `WrongCallable` if something cannot create the object under test."""
    __tracebackhide__ = True
    name = getattr(factory, "__name__", type(factory).__name__)
    if not callable(factory):
        came = f"an object of type {type(factory).__name__}"
        example = name if hasattr(factory, "read_key") else "YourClass"
        advice = f"pass the class itself, as in watch({example}) or create_system = {example}"
        raise WrongCallable(name, None, came, "a class", advice) from None
    if isabstract(factory):
        missing = ", ".join(sorted(factory.__abstractmethods__))
        advice = f"define {missing} in your class, as in docs/reference/classes.md"
        raise WrongCallable(name, None, "an abstract class", "a complete class", advice) from None
    advice = "take exactly those two; as create_system, a function also gets self"
    if isinstance(factory, type):
        advice = (
            "write def __init__(self, cluster, registry), or create the object in a function, "
            f"as in watch(lambda cluster, registry: {name}(...))"
        )
    _reject_other_parameters(name, factory, ("cluster", "registry"), advice)


def reject_wrong_method(target: object, name: str, *parameters: str) -> None:
    """Raise `WrongCallable` if a method cannot take these arguments."""
    __tracebackhide__ = True
    place = f"{type(target).__name__}.{name}"
    advice = f"write def {name}({', '.join(('self', *parameters))})"
    _reject_other_parameters(place, getattr(target, name), parameters, advice)


def _reject_other_parameters(
    place: str,
    function: Any,  # noqa: ANN401 - whatever the user defined
    parameters: tuple[str, ...],
    advice: str,
) -> None:
    __tracebackhide__ = True
    try:
        found = signature(function)
    except TypeError, ValueError:
        return
    try:
        found.bind(*parameters)
    except TypeError as error:
        came = f"the parameters ({', '.join(found.parameters)}): {error}"
        raise WrongCallable(place, None, came, f"({', '.join(parameters)})", advice) from None


class _SetByInit:
    def __get__(self, instance: object, owner: type) -> object:
        __tracebackhide__ = True
        if instance is None:
            return self
        came = "an object whose base class is not initialized"
        allowed = "a call of its __init__ before any other method"
        advice = (
            "call super().__init__(cluster, registry) in your __init__, or "
            "super().__init__(self.cluster, self.registry) in the __post_init__ of a dataclass"
        )
        raise NotInitialized(owner.__name__, None, came, allowed, advice)


SET_BY_INIT: Final[Any] = _SetByInit()
"""A class attribute that raises `NotInitialized` until `__init__` has set it on the object."""
