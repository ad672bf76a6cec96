"""Decide from the true history of a run whether the application's own lines show a fault.

Everything that the manual allows is allowed here, with a margin for the clocks. So a fault that is
found here must be a violation in every view. Some faults that a log shows are not found.
"""

from itertools import pairwise
from math import inf

from tests.support.simulation.cluster import BOX, Write


def shows_fault(cluster, operator):
    """Return whether a start has wrong data, or an application runs on two nodes."""
    for resource in cluster.resources.values():
        processes = [p for p in cluster.processes if p.resource is resource and p.started]
        for old, new in pairwise(processes):
            edits = [edit.writes[0] for edit in operator.edits if edit.resource is resource]
            if _is_undisturbed(cluster, old, new) and _is_wrong_start(cluster, old, new, edits):
                return True
    return any(_runs_twice(cluster, survivor) for survivor in operator.survivors)


def _runs_twice(cluster, survivor):
    """Return whether a write on the old node certainly lies within a run on another."""
    (write,), margin = survivor.writes, 2 * cluster.settings.skew
    return any(
        process.started + margin < write.begin
        and (write.end or inf) + margin < (process.stopped or process.ended or cluster.now)
        for process in cluster.processes
        if process.resource is survivor.resource and process.started
        if process.node != survivor.node and not _rivals(cluster, process)
    )


def _rivals(cluster, process):
    return [p for p in cluster.processes if p.resource in cluster.rivals(process.resource)]


def _is_undisturbed(cluster, old, new):
    """Return whether nothing else may have changed the keys between two starts."""
    margin = cluster.settings.pending_timeout + cluster.settings.poll_period
    begin, end = old.started - margin, new.started + margin
    return not any(begin < time < end for time in cluster.excuses) and not any(
        rival.node in {old.node, new.node}
        and (rival.started or begin) < end + margin
        and (rival.ended or inf) > begin
        for rival in _rivals(cluster, old)
    )


def _is_wrong_start(cluster, old, new, edits):
    settings = cluster.settings
    # A change soon after the last sign of a stop may be a part of the shutdown.
    shutdown = old.ended + settings.pending_timeout + 5 + 2 * settings.skew
    edits = [edit for edit in edits if old.started < edit.begin < min(shutdown, new.started)]
    # A write shows that captures went on, unless the stop or the failure may have come first.
    end = (old.stopped or old.ended) - 1 - 2 * settings.skew
    alive = max([old.started, *(write.begin for write in old.writes if write.begin < end)])
    saved = old.stopped if old.is_saved else alive - settings.capture_delay - 2 * settings.skew
    for root, tree in new.versions[0].items():
        for key, values in tree.items():
            for name in "XYZ":
                first = Write(key, name, old.versions[0][root][key].get(name), 0, 0)
                writes = [w for w in (first, *old.writes, *edits) if (w.key, w.name) == (key, name)]
                due = saved if old.is_saved or root != BOX else 0
                if values.get(name) not in _possible_values(writes, due):
                    return True
        # Writes that do not overlap have one order, and a copy is one of the trees in that order.
        is_serial = all((a.end or inf) < b.begin for a, b in pairwise(old.writes))
        is_whole = is_serial and not edits and all(write.end for write in old.writes)
        if is_whole and tree not in [version[root] for version in old.versions]:
            return True
    return False


def _possible_values(writes, saved):
    """Return the values that no write overwrote before a time."""
    return [
        write.value
        for write in writes
        if not any(
            write.end is not None and write.end < later.begin and (later.end or inf) < saved
            for later in writes
        )
    ]
