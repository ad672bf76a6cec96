"""The fields that logging libraries add to a line. Any other unknown field is an error."""

import re
from functools import lru_cache
from typing import Final, get_args

from clusckpt_spec.formats.events import AnyEvent, RunEvent

_NAMES: Final = {
    "call": (
        "level levelname levelno loglevel lvl severity @l msg message messagetemplate "
        "renderedmessage event eventid @m @mt @i @r logger loggername category sourcecontext "
        "thread threadid threadname tid taskname pid process processid processname host hostname "
        "machinename caller source file filename pathname module func funcname function line "
        "lineno traceid spanid @tr @sp app application service env environment v @version "
        "qualmodule qualname args"
    ),
    "at": "time timestamp ts t @t @timestamp asctime created msecs relativecreated date datetime",
    "returned": "error err exception excinfo exctext stack stackinfo stacktrace @x",
}
"""By the field that the line must have too: a time or an error could be meant in its place."""

LOGGER_FIELDS: Final = {name: ours for ours, names in _NAMES.items() for name in names.split()}

_VALUE_CALLS: Final = ("RegSetValueEx", "RegDeleteValue")
_CALLS: Final = tuple(event.__name__ for event in get_args(AnyEvent | RunEvent))
_NAMELESS_CALLS: Final = tuple(call for call in _CALLS if call not in _VALUE_CALLS)
_MESSAGES: Final = {"msg", "message", "messagetemplate", "renderedmessage", "event", "@m", "@mt"}
_OURS: Final = {"call", "observed", "returned", "value_name"}

_PYTHON_BYTES: Final = re.compile(r""""value": *"(?:bytearray\()?b(?:'|\\")""")
_LOGGER_AS_NAME: Final = re.compile(r'"levelno"|"name": *"root"')


def logger_mistake(text: str) -> str:
    """Describe how Python's `logging` has probably changed the write in a line; empty if not.

    Such a line is valid, so this is only a warning.
    """
    if _PYTHON_BYTES.search(text):
        return (
            "the value looks like printed Python bytes, and was read as text; log bytes as "
            '{"type": "REG_BINARY", "hex": value.hex()}'
        )
    is_unnamed = '"level' in text and '"value_name"' not in text and _LOGGER_AS_NAME.search(text)
    if is_unnamed and any(f'"{call}"' in text for call in _VALUE_CALLS):
        return (
            '"name" was read as the name of the value, but Python\'s logging puts the name of the '
            'logger there; name the value in "value_name"'
        )
    return ""


@lru_cache(maxsize=256)
def required_beside(name: str) -> str:
    """Return the field that a logger's field needs beside it; empty for any other name.

    >>> required_beside("Thread_ID"), required_beside("ts"), required_beside("retuned")
    ('call', 'at', '')
    """
    return LOGGER_FIELDS.get(name.lower().replace("_", "").replace(".", ""), "")


def without_logger_fields(fields: dict[str, object]) -> dict[str, object]:
    """Return the other fields of a line. A control call has a `caller` of its own.

    Python's `logging` reserves `name` for the logger, so a value can be named in `value_name`.
    """
    call = fields.get("call")
    fields = dict(fields)
    if call in _VALUE_CALLS and "value_name" in fields:
        fields["name"] = fields.pop("value_name")
    elif call in _NAMELESS_CALLS and (call != "RegDeleteTree" or any(map(required_beside, fields))):
        fields.pop("name", None)  # Without a logger, that call with a name means RegDeleteValue.
    return {
        name: value
        for name, value in fields.items()
        if not (ours := required_beside(name))
        or (value is not None and fields.get(ours) is None)
        or (name == "caller" and fields.get("call") == "ClusterResourceControl")
    }


def is_other_message(fields: dict[str, object]) -> bool:
    """Return whether a line is an ordinary message of the application, and no event in disguise.

    >>> is_other_message({"msg": "ready"}), is_other_message({"msg": "", "cal": "Started"})
    (True, False)
    """
    names = {name.lower() for name in fields if fields[name] is not None}
    if names.isdisjoint(_MESSAGES) or names & _OURS or names >= {"node", "key"}:
        return False
    # A message can be the word "Started", but then it names no resource.
    values = (
        v for name, v in fields.items() if "resource" in names or name.lower() not in _MESSAGES
    )
    is_nested = any("'call':" in str(v) or '"call"' in str(v) for v in fields.values())
    return not (is_nested or any(value in _CALLS for value in values))
