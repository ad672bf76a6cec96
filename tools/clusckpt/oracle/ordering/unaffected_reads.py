"""Reduce a log to what one read depends on, so that the guards may cover it after all.

A choice can matter to a log, and still not to the read that is wrong. For example, `exclude-keys`
leaves out a cache, and the read shows that a value beside the cache was lost. Without the lines
about the cache, the guards cover the log, and can prove that no run explains the read.
"""

from dataclasses import replace

from msgspec import structs

from clusckpt.oracle.ordering.covered_choices import is_left_out
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt_model.key_filters import fold_paths
from clusckpt_model.logs.cluster import Log
from clusckpt_model.logs.moments import Moment, precedes
from clusckpt_model.names import SEPARATOR, FoldedPath, fold, lies_under, overlap
from clusckpt_model.registry import key_path
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.formats.values import WrittenTree


def reduced_to_read(
    trace: PreparedTrace, log: Log, read: Moment, node: str, key: str
) -> PreparedTrace | None:
    """Return a trace in which only one key is read, or None if another choice may affect that."""
    root = _independent_root(log, read.line, node, key)
    if trace.history is None or root is None:
        return None
    later = {moment.line.number for moment in log.moments if precedes(read, moment)}
    later -= {moment.line.number for moment in log.moments if not precedes(read, moment)}
    lines = []
    for line in trace.history.lines:
        seen = line.observed and _without_data(line.observed)
        if line.observed and line.number == read.line.number:
            seen = _only_key(line.observed, node, key)
        elif _is_unrelated(line, root, is_later=line.number in later):
            continue
        if (event := _kept_effect(log, line.event)) is not None:
            lines.append(structs.replace(line, event=event, observed=seen))
    registry = {name: _kept_tree(log, tree) for name, tree in trace.header.registry.items()}
    reduced = prepare(structs.replace(trace.header, registry=registry), lines, trace.rules)
    return replace(reduced, exceptions=trace.exceptions, allows_failures=trace.allows_failures)


def _independent_root(log: Log, read: TraceLine, node: str, key: str) -> FoldedPath | None:
    """Return the root that covers a key, if no other root or choice can affect a read of it."""
    path = key_path(key)
    covering = [checkpoint for checkpoint in log.checkpoints if overlap(checkpoint.path, path)]
    if len(covering) != 1 or is_left_out(log, path):
        return None
    root = covering[0].path
    # Through an overlapping root, or a restore of all roots or none, others could reach the key.
    is_alone = sum(overlap(checkpoint.path, root) for checkpoint in log.checkpoints) == 1
    if not is_alone or log.reading.restores_all_or_nothing:
        return None
    excluded = fold_paths(log.reading.product.exclude_keys)
    is_above_excluded = path != root and any(lies_under(path, below) for below in excluded)
    if is_above_excluded and not _shows_value(read, node, key):
        return None  # A restore keeps such a key, but none of its values.
    return root


def _kept_effect(log: Log, event: events.AnyEvent) -> events.AnyEvent | None:
    r"""Return an event without its effect on the keys that are left out, or None if that is all.

    If `App\Cache` is left out, a write to `App\Cache\Old` still creates `App`.
    """
    if not (isinstance(event, events.RegistryWrite) and is_left_out(log, _path(log, event))):
        return event
    if not isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx):
        return None
    return events.RegCreateKeyEx(
        event.node, _kept_part(log, event.key, event.view), view=event.view
    )


def _kept_tree(log: Log, tree: WrittenTree) -> WrittenTree:
    parents: WrittenTree = {_kept_part(log, key): {} for key in tree}
    return parents | {key: tree[key] for key in tree if not is_left_out(log, key_path(key))}


def _shows_value(line: TraceLine, node: str, key: str) -> bool:
    """Return whether a line shows some value of a key, and not only whether the key exists."""
    seen = _only_key(line.observed or Observation(), node, key)
    values = seen.registry.get(node, {}).get(key) or {}
    return any(data is not None for data in values.values())


def _path(log: Log, write: events.RegistryWrite) -> FoldedPath:
    return key_path(write.key, write.view, log.start.platform)


def _kept_part(log: Log, key: str, view: View = "native") -> str:
    """Return the nearest key, at or above one, that the product does not leave out."""
    while SEPARATOR in key and is_left_out(log, key_path(key, view, log.start.platform)):
        key = key.rpartition(SEPARATOR)[0]
    return key


def _only_key(seen: Observation, node: str, key: str) -> Observation:
    """Return what an observation says of one key, which a whole tree can show by leaving it out."""
    tree = seen.registry.get(node, {})
    path = key_path(key)
    listed = {key_path(text): values for text, values in tree.items()}
    if path not in listed and not seen.whole_tree:
        return _without_data(seen)
    is_above = any(lies_under(path, other) and listed[other] is not None for other in listed)
    values = listed.get(path, {} if is_above else None)
    is_exact = seen.exact or seen.whole_tree
    return structs.replace(_without_data(seen), registry={node: {key: values}}, exact=is_exact)


def _without_data(seen: Observation) -> Observation:
    return Observation(seen.states, seen.owners, groups=seen.groups, logged=seen.logged)


def _is_unrelated(line: TraceLine, root: FoldedPath, *, is_later: bool) -> bool:
    """Return whether a line is of a kind that choices apply to, and cannot affect the read."""
    event = line.event
    if isinstance(event, events.ClusterResourceControl) and not is_later:
        # Whatever the view or the spelling, a root above or below this one has one of its names.
        names = [name for name in fold(event.input or "").split(SEPARATOR) if name]
        may_overlap = not names or names[-1] in root or root[-1] in names
        return "CRYPTO" in control_code(event.code).name or not may_overlap
    return is_later and isinstance(
        event, events.ClusterResourceControl | events.DeleteClusterResource
    )
