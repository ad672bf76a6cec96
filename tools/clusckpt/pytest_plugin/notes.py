"""Notes for pytest's summary about a test that may not check what its author configured."""

from collections.abc import Iterator, Sequence
from typing import Final, NamedTuple

from clusckpt.messages.text import quoted
from clusckpt.oracle.common import IN_A_TEST
from clusckpt.oracle.conclusion import Writes
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_spec.formats.trace import Header, Trace
from clusckpt_spec.readings import Reading

NOTHING_TESTED: Final = (
    "nothing was tested because no result was recorded; pass saw() a return value "
    "(returned=...) or an observation (states=..., registry=...)"
)
NO_OPERATION: Final = (
    "nothing was tested because the test called no operation of the watched object; "
    "call one, such as online(), set_value() or move()"
)

IF_INTENDED: Final = f"if that is intended, use {IN_A_TEST.untested}"

_TIME_FIELDS: Final = ("skew", "capture_delay", "pending_timeout")


class FallbackCluster(NamedTuple):
    """The cluster that `watch` uses instead of a project's fixture, and the note that says why."""

    cluster: SmallCluster
    note: str


def trace_notes(traces: Sequence[Trace]) -> Iterator[str]:
    """Yield the notes on all traces of one test."""
    for trace in traces:
        if all(line.at is None for line in trace.lines):
            for name in _TIME_FIELDS:
                if getattr(trace.header, name) is not None:
                    yield f"the header's {quoted(name)} does not apply, because no event has a time"


def why_no_write_had_to_survive(traces: Sequence[Writes], readings: Sequence[Reading]) -> str:
    """Return the reason with its remedy, or "" if one had to, or none was under a checkpoint."""
    if any(writes.has_write_in_first_copy for writes in traces):
        return ""  # The readings differ on when the first copy is taken.
    changed = [writes for writes in traces if writes.has_change]
    endings = {*writes.endings for writes in changed}
    # One reading that allows the loss is enough for a pass.
    if any(all(_captures(reading, ending) for reading in readings) for ending in endings):
        return ""
    if endings and any(reading.may_skip_capture for reading in readings):
        return "the reading never requires a capture; to test one, select another reading"
    if endings:
        return (
            "the resource stopped before the write had to be captured; to test that it survives, "
            "call wait() before crash() or another stop"
        )
    return _why_no_start_follows(traces, changed)


def _why_no_start_follows(traces: Sequence[Writes], changed: Sequence[Writes]) -> str:
    if any(writes.has_discarded_write for writes in changed):
        return (
            "its checkpoint, root or stored copy was removed or replaced; to test that it "
            "survives, call move() before that, or wait() before back_up()"
        )
    if changed:
        return (
            "no start followed the write; to test that it survives, call move() to another node, "
            "or offline() and online()"
        )
    if any(writes.has_counted_write for writes in traces):
        return "the write changed nothing; to test that it survives, write a new value"
    if any(writes.first_write and not writes.keys_if_all_outside for writes in traces):
        return (
            "the resource was offline or on another node; to test an online change, call online() "
            "first, and write on its node"
        )
    return ""


def _captures(reading: Reading, ending: str) -> bool:
    """Return whether a change must be stored if one of `Writes.endings` follows it."""
    if ending == "stop" and reading.saves_at_offline:
        return True
    return reading.captures_immediately or (ending == "wait" and not reading.may_skip_capture)


def watch_notes(system: object, header: Header) -> Iterator[str]:
    """Yield a note for each setting that `watch` was given but cannot use."""
    has_crypto = any(resource.crypto_checkpoints for resource in header.cluster.resources)
    if header.containers or has_crypto:
        yield (
            "key containers do not apply to watch if the cluster starts with some, so none is "
            'checked; start without any and declare "containers" in checkpoint_features, or use saw'
        )
    if header.conform is not None:
        yield 'the header\'s "conform" does not apply to watch, which replaces it'
    if getattr(system, "excluded_inputs", None):
        yield "excluded_inputs does not apply to watch, which checks every call that the test makes"
