"""Convert the arguments of `CheckpointOracle.saw` to the fields of a trace line."""

from collections.abc import Iterable, Mapping, Sequence
from typing import Final, cast

from clusckpt.files.conversion import plain
from clusckpt.files.locations import Fault, FileLine
from clusckpt.files.messages import did_you_mean, invalid, listed, quoted
from clusckpt.files.trace_line import CALLS
from clusckpt_spec.formats.events import AnyEvent, Event
from clusckpt_spec.formats.trace import Moment, Observation

OBSERVED: Final = Observation.__struct_fields__
"""The keyword arguments that belong to the observation. No event has a field with these names."""

Fields = dict[str, object]


def fields_told(
    call: AnyEvent | str, observed: Observation | None, told: Fields, source: FileLine
) -> Fields:
    """Return the fields of a trace line: those of the call, and `observed`.

    Args:
        call: an event, or its name.
        observed: the observation made after it.
        keywords: fields of the call and of the observation, by name.
        source: the location to use in error messages.

    Raises:
        UnusableInput: if a field is unknown or is given twice.

    >>> fields_told("NodeCrash", None, {"node": "N1", "owners": {"G": "N2"}}, FileLine("a"))
    {'call': 'NodeCrash', 'node': 'N1', 'observed': {'owners': {'G': 'N2'}}}
    """
    event = _event(call, source)
    if kind := CALLS.get(str(event.get("call"))):
        _refuse_unknown(told, [*kind.__struct_fields__, "returned", "observed", *OBSERVED], source)
    loose = _plain(told, source)
    parts = {name: loose.pop(name) for name in OBSERVED if name in loose}
    seen = _joined({} if observed is None else _plain(observed, source), parts, source)
    return _joined(event, loose, source) | ({"observed": seen} if seen else {})


def _event(call: object, source: FileLine) -> Fields:
    if isinstance(call, str):
        return {"call": call}
    if isinstance(call, Event | Mapping):
        return _plain(call, source)
    allowed = 'an event such as NodeCrash("N1"), or the name of a call'
    raise source.refusal((), Fault(invalid(call), allowed, "pass an event object or a call name"))


def _plain(given: object, source: FileLine) -> Fields:
    return cast("Fields", plain(given, source))


def _refuse_unknown(told: Iterable[str], known: Sequence[str], source: FileLine) -> None:
    for word in told:
        if word not in known and word not in Moment.__struct_fields__:
            advice = did_you_mean(word, known, "remove it")
            fault = Fault(f"unknown field {quoted(word)}", f"the fields {listed(known)}", advice)
            raise source.refusal((), fault)


def _joined(told: Fields, more: Fields, source: FileLine) -> Fields:
    for name in told.keys() & more.keys():
        fault = Fault(f"duplicate field {quoted(name)}", "each field once", "remove one of them")
        raise source.refusal((), fault)
    return told | more
