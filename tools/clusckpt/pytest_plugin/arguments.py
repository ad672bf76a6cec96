"""Convert the arguments of `CheckpointOracle` to the header and the lines of a trace."""

from collections.abc import Iterable, Mapping, Sequence
from os import PathLike, fspath
from typing import Final, cast

from clusckpt.files.designs.cluster_file import load_cluster
from clusckpt.files.syntax.conversion import plain
from clusckpt.files.syntax.locations import Fault, FileLine
from clusckpt.files.traces.trace_line import LINE_CALLS
from clusckpt.messages.text import did_you_mean, invalid_argument, listed, quoted
from clusckpt.oracle.api import checked_header
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.events import AnyEvent, Event
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Moment, Observation

OBSERVATION_FIELDS: Final = Observation.__struct_fields__
"""The keyword arguments that belong to the observation. No event has a field with these names."""

Fields = dict[str, object]

AnyCluster = SmallCluster | Header | Cluster | str | PathLike[str]
"""Everything that a trace can begin with."""


def header_of(cluster: AnyCluster) -> Header:
    """Return the validated header for a cluster in any form."""
    if isinstance(cluster, SmallCluster):
        return cluster.header
    if isinstance(cluster, str | PathLike):
        cluster = load_cluster(fspath(cluster))
    header = Header(TRACE_FORMAT, cluster) if isinstance(cluster, Cluster) else cluster
    return checked_header("checkpoint_oracle", header)


def line_fields(
    call: AnyEvent | str, observed: Observation | None, keywords: Fields, source: FileLine
) -> Fields:
    """Return the fields of a trace line: those of the call, and `observed`.

    Args:
        call: an event, or its name.
        observed: the observation made after it.
        keywords: fields of the call and of the observation, by name.
        source: the location to use in error messages.

    Raises:
        UnusableInput: if a field is unknown or is given twice.

    >>> line_fields("NodeCrash", None, {"node": "N1", "owners": {"G": "N2"}}, FileLine("a"))
    {'call': 'NodeCrash', 'node': 'N1', 'observed': {'owners': {'G': 'N2'}}}
    """
    event = _event_fields(call, source)
    if kind := LINE_CALLS.get(str(event.get("call"))):
        _reject_unknown_fields(
            keywords, [*kind.__struct_fields__, "returned", "observed", *OBSERVATION_FIELDS], source
        )
    call_fields = _plain(keywords, source)
    parts = {name: call_fields.pop(name) for name in OBSERVATION_FIELDS if name in call_fields}
    seen = _merge_fields({} if observed is None else _plain(observed, source), parts, source)
    return _merge_fields(event, call_fields, source) | ({"observed": seen} if seen else {})


def _event_fields(call: object, source: FileLine) -> Fields:
    if isinstance(call, str):
        return {"call": call}
    if isinstance(call, Event | Mapping):
        return _plain(call, source)
    allowed = 'an event such as NodeCrash("N1"), or the name of a call'
    raise source.refusal(
        (), Fault(invalid_argument(call), allowed, "pass an event object or a call name")
    )


def _plain(given: object, source: FileLine) -> Fields:
    return cast("Fields", plain(given, source))


def _reject_unknown_fields(names: Iterable[str], known: Sequence[str], source: FileLine) -> None:
    for name in names:
        if name not in known and name not in Moment.__struct_fields__:
            advice = did_you_mean(name, known, "remove it")
            fault = Fault(f"unknown field {quoted(name)}", f"the fields {listed(known)}", advice)
            raise source.refusal((), fault)


def _merge_fields(fields: Fields, more: Fields, source: FileLine) -> Fields:
    for name in fields.keys() & more.keys():
        fault = Fault(f"duplicate field {quoted(name)}", "each field once", "remove one of them")
        raise source.refusal((), fault)
    return fields | more
