"""The error for a node, a resource or a group that a watched object's cluster does not have."""

from collections.abc import Iterator, Mapping
from contextlib import contextmanager

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.key_checks import KnownNames
from clusckpt.files.traces.trace_checks import ClusterNames


class UnknownName(UnusableInput, KeyError, ValueError):
    """A name that the cluster does not have. It replaces the class's own KeyError or ValueError."""

    _replaced: Exception | None = None

    def replace(self, raised: Exception) -> None:
        """Take the arguments and the message of the class's exception, which a test may expect."""
        self._replaced = raised
        self.args = raised.args
        self.__notes__ = [*getattr(raised, "__notes__", ()), self.message]

    def __reduce__(self) -> tuple[object, ...]:
        """Copy the exception without its constructor, which does not take the replaced `args`."""
        return type(self).__new__, (type(self),), vars(self) | {"args": self.args}

    def __str__(self) -> str:
        """Return the message of the replaced exception, if there is one."""
        return super().__str__() if self._replaced is None else str(self._replaced)


def reject_unknown_names(method: str, fields: Mapping[str, object], names: ClusterNames) -> None:
    """Raise `UnknownName` if an argument of a call names nothing in the cluster."""
    __tracebackhide__ = True
    if error := _unknown_name(method, fields, names):
        raise error


@contextmanager
def explaining_unknown_names(
    method: str, fields: Mapping[str, object], names: ClusterNames
) -> Iterator[None]:
    """Add the unknown name among the arguments of a call, if any, to an exception of the block."""
    __tracebackhide__ = True
    try:
        yield
    except Exception as raised:
        error = _unknown_name(method, fields, names)
        if error is None or isinstance(raised, UnknownName):
            raise
        if isinstance(error, type(raised)):
            error.replace(raised)
            raise error from raised
        # A test may expect the class's own exception, so that must keep its type.
        raised.add_note(error.message)
        raise


def _unknown_name(
    method: str, fields: Mapping[str, object], names: ClusterNames
) -> UnknownName | None:
    for field in ("node", "group", "resource"):
        name = fields.get(field)
        known: KnownNames = getattr(names, field)
        if isinstance(name, str):
            for _, fault in known.unknown([((field,), name)]):
                advice = f"{fault.advice} (the checkpoint_cluster marker sets the names of a test)"
                return UnknownName(f"{method}()", None, fault.came, fault.allowed, advice)
    return None
