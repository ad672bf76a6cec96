"""Notes for pytest's summary about a test that may not check what its author configured."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import Final, NamedTuple, get_args

from clusckpt.files.messages import listed, quoted
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_model.names import FoldedPath, InvalidPath, lies_under
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Header, Trace

NOTHING_TESTED: Final = (
    "nothing was tested because no result was recorded; pass saw() a return value "
    "(returned=...) or an observation (states=..., registry=...)"
)
NO_OPERATION: Final = (
    "nothing was tested because the test called no operation of the watched object; "
    "call one, such as online(), set_value() or move()"
)
_ADVICE: Final = "; to get a verdict, "
_SHORTER_TEST: Final = (
    "split the test into shorter ones, or save checkpoint_oracle.text() in a file and run "
    "clusckpt check --budget 10 on it"
)
_TIME_FIELDS: Final = ("skew", "capture_delay", "pending_timeout")


class FallbackCluster(NamedTuple):
    """The cluster that `watch` uses instead of a project's fixture, and the note that says why."""

    cluster: SmallCluster
    note: str


def advice_for_a_test(why: str, *, is_watched: bool) -> str:
    """Return why a trace is undecided, without advice that only the author of a log can follow."""
    problem, _, advice = why.partition(_ADVICE)
    # pytest has no option for the budget, and `watch` chooses what to record.
    is_for_logs = advice and (is_watched or "--budget" in advice)
    return f"{problem}{_ADVICE}{_SHORTER_TEST}" if is_for_logs else why


def trace_notes(traces: Sequence[Trace]) -> Iterator[str]:
    """Yield the notes on all traces of one test."""
    if keys := keys_if_all_outside(traces):
        roots = dict.fromkeys(
            root.key
            for trace in traces
            for resource in trace.header.cluster.resources
            for root in resource.registry_checkpoints
        )
        yield (
            f"the test wrote only outside every checkpoint: it wrote {listed(keys)}, and the "
            f"checkpoints are {listed(roots)}; name your key with the checkpoint_cluster marker"
        )
    for trace in traces:
        if all(line.at is None for line in trace.lines):
            for name in _TIME_FIELDS:
                if getattr(trace.header, name) is not None:
                    yield f"the header's {quoted(name)} does not apply, because no event has a time"


def keys_if_all_outside(traces: Sequence[Trace]) -> list[str]:
    """Return the written keys if every write was outside every checkpoint, and otherwise none."""
    if any(map(_writes_to_a_checkpoint, traces)):
        return []
    calls = (line.event for trace in traces for line in trace.lines)
    return [*dict.fromkeys(call.key for call in calls if isinstance(call, events.RegistryWrite))]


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


def _writes_to_a_checkpoint(trace: Trace) -> bool:
    """Return whether a write can have changed a key container, or a root or something below it."""
    roots = [*checkpoint_roots(trace)]
    for line in trace.lines:
        event = line.event
        if isinstance(event, events.CryptGenKey):
            return True
        if isinstance(event, events.RegistryWrite):
            key = key_path(event.key, event.view, trace.header.cluster.platform)
            deletes_subkeys = isinstance(event, events.RegDeleteTree)
            for root in roots:
                if lies_under(root, key) or (deletes_subkeys and lies_under(key, root)):
                    return True
    return False


def checkpoint_roots(trace: Trace) -> Iterator[FoldedPath]:
    """Yield the roots in the header, and in both views every key that a control code names."""
    cluster = trace.header.cluster
    for resource in cluster.resources:
        for root in resource.registry_checkpoints:
            yield key_path(root.key, root.view, cluster.platform)
    for line in trace.lines:
        if isinstance(line.event, events.ClusterResourceControl) and line.event.input:
            for view in get_args(View):
                with suppress(InvalidPath):
                    yield key_path(line.event.input, view, cluster.platform)
