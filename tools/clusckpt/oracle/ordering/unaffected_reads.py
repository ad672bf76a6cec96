"""Reduce a log to what one read depends on, so that the guards may cover it after all.

A choice can matter to a log, and still not to the read that is wrong. For example, `exclude-keys`
leaves out a cache, and the read shows that a value beside the cache was lost. Without the lines
about the cache, the guards cover the log, and can prove that no run explains the read.
"""

from dataclasses import replace

from msgspec import structs

from clusckpt.oracle.ordering.covered_choices import is_left_out
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.names import SEPARATOR, FoldedPath, fold, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine


def reduced_to_read(
    trace: PreparedTrace, log: Log, read: Moment, node: str, key: str
) -> PreparedTrace | None:
    """Return a trace in which only one key is read, or None if another choice may affect that."""
    path = key_path(key)
    covering = [checkpoint for checkpoint in log.checkpoints if overlap(checkpoint.path, path)]
    if trace.history is None or len(covering) != 1 or is_left_out(log, path):
        return None
    root = covering[0].path
    # Through an overlapping root, or a restore of all roots or none, others could reach the key.
    is_alone = sum(overlap(checkpoint.path, root) for checkpoint in log.checkpoints) == 1
    if not is_alone or trace.rules.reading.restores_all_or_nothing:
        return None
    later = {moment.line.number for moment in log.moments if precedes(read, moment)}
    later -= {moment.line.number for moment in log.moments if not precedes(read, moment)}
    lines = []
    for line in trace.history.lines:
        if line.number == read.line.number and line.observed:
            only = {node: {key: line.observed.registry[node][key]}}
            seen = structs.replace(_without_data(line.observed), registry=only)
            lines.append(structs.replace(line, observed=seen))
        elif not _is_unrelated(log, line, root, is_later=line.number in later):
            lines.append(
                structs.replace(line, observed=line.observed and _without_data(line.observed))
            )
    registry = {
        name: {
            text: values for text, values in tree.items() if not is_left_out(log, key_path(text))
        }
        for name, tree in trace.header.registry.items()
    }
    reduced = prepare(structs.replace(trace.header, registry=registry), lines, trace.rules)
    return replace(reduced, exceptions=trace.exceptions, allows_failures=trace.allows_failures)


def _without_data(seen: Observation) -> Observation:
    return Observation(seen.states, seen.owners, groups=seen.groups, logged=seen.logged)


def _is_unrelated(log: Log, line: TraceLine, root: FoldedPath, *, is_later: bool) -> bool:
    """Return whether a line is of a kind that choices apply to, and cannot affect the read."""
    event = line.event
    if isinstance(event, events.RegistryWrite):
        return is_left_out(log, key_path(event.key, event.view, log.start.platform))
    if isinstance(event, events.ClusterResourceControl) and not is_later:
        # Whatever the view or the spelling, a root above or below this one has one of its names.
        names = [name for name in fold(event.input or "").split(SEPARATOR) if name]
        may_overlap = not names or names[-1] in root or root[-1] in names
        return "CRYPTO" in control_code(event.code).name or not may_overlap
    return is_later and isinstance(
        event, events.ClusterResourceControl | events.DeleteClusterResource
    )
