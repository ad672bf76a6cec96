"""The fields that logging libraries add to a line. Any other unknown field is an error."""

from functools import lru_cache
from typing import Final

_NAMES: Final = {
    "call": (
        "level levelname levelno loglevel lvl severity @l msg message messagetemplate "
        "renderedmessage event eventid @m @mt @i @r logger loggername category sourcecontext "
        "thread threadid threadname tid taskname pid process processid processname host hostname "
        "machinename caller source file filename pathname module func funcname function line "
        "lineno traceid spanid @tr @sp app application service env environment v @version"
    ),
    "at": "time timestamp ts t @t @timestamp asctime created msecs relativecreated date datetime",
    "returned": "error err exception excinfo exctext stack stackinfo stacktrace @x",
}
"""By the field that the line must have too: a time or an error could be meant in its place."""

LOGGER_FIELDS: Final = {name: ours for ours, names in _NAMES.items() for name in names.split()}


@lru_cache(maxsize=256)
def required_beside(name: str) -> str:
    """Return the field that a logger's field needs beside it; empty for any other name.

    >>> required_beside("Thread_ID"), required_beside("ts"), required_beside("retuned")
    ('call', 'at', '')
    """
    return LOGGER_FIELDS.get(name.lower().replace("_", "").replace(".", ""), "")


def without_logger_fields(fields: dict[str, object]) -> dict[str, object]:
    """Return the other fields of a line. A control call has a `caller` of its own."""
    return {
        name: value
        for name, value in fields.items()
        if not (ours := required_beside(name))
        or (value is not None and fields.get(ours) is None)
        or (name == "caller" and fields.get("call") == "ClusterResourceControl")
    }
