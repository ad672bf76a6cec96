"""Decide from the true history of a run whether its lines show a fault, or an accident.

Everything that the manual allows is allowed here, with a margin for the clocks. So a fault that is
found here must be a violation in every view. Some faults that a log shows are not found.
"""

from itertools import pairwise
from math import inf

from tests.support.simulation.cluster import BOX, Write


def shows_fault(cluster, operator):
    """Return whether a start has wrong data, or an application runs on two nodes."""
    for old, new in _successions(cluster):
        edits = [edit.writes[0] for edit in operator.edits if edit.resource is old.resource]
        if _is_wrong_start(cluster, old, new, edits):
            return True
    is_split = any(_runs_twice(cluster, survivor) for survivor in operator.survivors)
    return is_split or bool(operator.second_instances) or any(_wrong_after_maintenance(cluster))


def _successions(cluster):
    """Yield each two consecutive processes of a resource whose keys nothing else has changed."""
    for resource in cluster.resources.values():
        processes = [p for p in cluster.processes if p.resource is resource and p.started]
        yield from (pair for pair in pairwise(processes) if _is_undisturbed(cluster, *pair))


def lost_due_write(cluster):
    """Return whether a start lacks a write that was really due, whatever the log shows."""
    for old, new in _successions(cluster):
        # A failure ends the captures up to a second before its application stops.
        captured = (old.stopped or old.ended) - 1 - cluster.settings.capture_delay
        for root, tree in new.versions[0].items():
            due = old.stopped if old.is_saved else captured if root != BOX else 0
            for key, name in ((key, name) for key in tree for name in "XYZ"):
                writes = [write for write in old.writes if (write.key, write.name) == (key, name)]
                is_due = any((write.end or inf) < due for write in writes)
                shown = tree[key].get(name)
                earlier = [old.versions[0][root][key].get(name), *(w.value for w in writes)]
                if is_due and shown in earlier and shown not in _possible_values(writes, due):
                    return True
    return False


def moved_a_write(cluster):
    """Return whether a start on another node has a value that the previous process has changed."""
    return any(
        old.node != new.node
        and write.value == new.versions[0][root].get(write.key, {}).get(write.name) is not None
        and write.value != old.versions[0][root][write.key].get(write.name)
        for old, new in _successions(cluster)
        for write in old.writes
        for root in new.versions[0]
    )


def _wrong_after_maintenance(cluster):
    """Yield the process, key and name of each wrong value at a first start after maintenance."""
    for resource, time, trees in cluster.replacements:
        started = (p for p in cluster.processes if p.resource is resource and p.started)
        process = next((p for p in started if p.started > time), None)
        if process is None:  # The resource keeps no log.
            continue
        for root in trees.keys() - {BOX}:
            for key, values in process.versions[0][root].items():
                for name in "XYZ":
                    if values.get(name) != trees[root][key].get(name):
                        yield process, key, name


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
    replaced = (time for resource, time, _ in cluster.replacements if resource is old.resource)
    if any(old.started < time < new.started for time in replaced):
        return False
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


def shows_fault_to_operator(cluster, operator, sources):
    """Return whether the operator reads a wrong value after a start that its lines show."""
    if hidden_accidents(cluster, sources):
        return False
    # The internal steps show all that periodic polls would.
    polls = [poll for poll in cluster.polls if poll.source in {*sources, "periodic polls"}]
    for new, time in operator.reads:
        latest = time + 2 * cluster.settings.skew
        rewritten = {(write.key, write.name) for write in new.writes if write.begin < latest}
        for process, key, name in _wrong_after_maintenance(cluster):
            if process is new and (key, name) not in rewritten:
                return True
        earlier = [p for p in cluster.processes if p.resource is new.resource and p.started]
        position = earlier.index(new)
        old = earlier[position - 1]
        if position and _is_undisturbed(cluster, old, new):
            edits = [edit.writes[0] for edit in operator.edits if edit.resource is new.resource]
            if _is_wrong_read(cluster, old, new, time, edits, polls):
                return True
    return False


def _is_wrong_read(cluster, old, new, time, edits, polls):
    settings, margin = cluster.settings, 2 * cluster.settings.skew + 0.1
    is_group_polled = "groups" in settings.polled_parts
    label = ("groups", old.group.name) if is_group_polled else ("states", old.resource.name)
    online = [poll for poll in polls if poll.seen[label[0]].get(label[1]) == "Online"]
    old_polls = [poll.time for poll in online if old in poll.processes]
    new_polls = [poll.time for poll in online if new in poll.processes and poll.time <= time]
    if not (old_polls and new_polls and "owners" in settings.polled_parts):
        return False
    between = [a for a in cluster.accidents if old.started < a.time < new.started]
    detection = 60 if settings.pending_timeout == 180 else settings.pending_timeout
    saved = old_polls[-1] - detection - settings.capture_delay - margin
    if old.is_saved and not between:
        requests = [r.begin for r in cluster.requests if r.group is old.group]
        saved = max(begin for begin in requests if begin < old.stopped) - margin
    # A write that no poll of Online precedes may have been overwritten by the restore.
    certain = [write for write in old.writes if write.begin > old_polls[0] + margin]
    # A change that no poll of a stopped resource precedes may have been saved.
    stopped = [p.time for p in polls if p.seen[label[0]].get(label[1]) == "Offline"]
    unsure = [
        edit
        for edit in edits
        if not any(old.ended < seen < edit.begin - margin for seen in stopped)
    ]
    for root, tree in new.versions[0].items():
        for key, values in tree.items():
            for name in "XYZ" if root != BOX else "":
                own = [w for w in certain if (w.key, w.name) == (key, name)]
                is_due = any((write.end or inf) < saved for write in own)
                allowed = _possible_values(own, saved)
                others = [*unsure, *([] if is_due else old.writes)]
                others += [
                    w for w in old.writes if w not in certain and (w.end or inf) > old_polls[0]
                ]
                allowed += [w.value for w in others if (w.key, w.name) == (key, name)]
                allowed += [] if is_due else [old.versions[0][root][key].get(name)]
                is_rewritten = any(
                    (w.key, w.name) == (key, name) and w.begin < time + margin for w in new.writes
                )
                is_known = is_due or old is cluster.processes[0]
                if is_known and not is_rewritten and values.get(name) not in allowed:
                    return True
    return False


def hidden_accidents(cluster, sources):
    """Return the accidents that no line of a view shows, for a view without `Started`."""
    if "accidents" in sources:
        return []
    polls = [poll for poll in cluster.polls if poll.source in sources]
    return [accident for accident in cluster.accidents if not _is_shown(cluster, accident, polls)]


def _is_shown(cluster, accident, polls):
    """Return whether a poll differs from the steady state, before the next accident or request.

    The manual says that a new owner soon after a move that returned 0 needs a poll of Failed.
    """
    group, parts = accident.group, cluster.settings.polled_parts
    later = [other.time for other in cluster.accidents if other.group is group]
    later += [request.begin for request in cluster.requests if request.group is group]
    later += [time for _, time, _ in cluster.replacements]  # A restore stops every resource.
    end = min((time for time in later if time > accident.time), default=inf)
    moves = [r for r in cluster.requests if r.group is group and r.target and r.status == 0]
    later_polls = [poll for poll in polls if accident.time < poll.time < end]
    if accident.is_logged:
        name = accident.resources[0].name
        return any(poll.seen["states"].get(name, "").startswith("Online") for poll in later_polls)
    for poll in later_polls:
        states = {poll.seen["states"].get(resource.name) for resource in accident.resources}
        if "groups" in parts:
            states = {poll.seen["groups"][group.name]} - {"PartialOnline"}
        if "Failed" in states:
            return True
        if "owners" in parts and poll.seen["owners"][group.name] != accident.owner:
            limit = cluster.settings.pending_timeout + 2 * cluster.settings.skew
            return not any(0 < poll.time - move.end < limit for move in moves)
        if states - {"Online"} and "owners" not in parts:
            return True
    if "groups" in parts:
        return any(poll.seen["groups"][group.name] == "Pending" for poll in later_polls)
    members = [name for name, member in cluster.resources.items() if member.group is group]
    labels = (poll.seen["states"].get(name) for poll in later_polls for name in members)
    return "OnlinePending" in labels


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
