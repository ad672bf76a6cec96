"""Generate tiny logs of what follows a restore of the database, with one time for each line."""

from random import Random

from msgspec.structs import replace

from clusckpt_spec.formats.events import RestoreClusterDatabase
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

_CLUSTER = {
    "resources": [
        {"name": "A", "group": "G", "dependencies": ["S"], "registry_checkpoints": [{"key": KEY}]},
        {"name": "S", "group": "G"},
    ]
}
_WAITING = "poll A Offline", "poll S Offline", "poll G Offline"
_ONLINE = "poll A Online", "poll G Online"
_GAPS = 5, 100, 170, 190, 600


def restart_log(seed, **header):
    """Return a log whose reads are right or wrong by chance. The backup has a 1, and N1 a 5.

    No poll of Offline follows a sign of the restart, because a timed log may read it as a failure.
    No write follows a read of the 1, because only in a timed log can an unpolled start be slow.
    """
    rng = Random(seed)  # noqa: S311 - repeatable
    node, old, other = rng.choice([("N1", 5, "N2"), ("N2", 2, "N1")])
    calls = rng.choices([*_WAITING, f"read {node} {old}"], k=rng.randint(0, 3))
    pending = rng.choice([[], [], ["poll A OnlinePending"], ["poll G Pending"]])
    calls += pending
    calls += [f"read {node} {old}"] * rng.randint(0, 1)
    calls.append(rng.choice([f"read {node} {old}", f"set {node} 6", f"read {node} 1"]))
    calls += rng.sample(_ONLINE if pending else [*_ONLINE, "online A 0"], k=rng.randint(0, 1))
    if rng.random() < 0.5:
        calls.insert(rng.randrange(len(calls)), f"NodeJoin {other}")
    calls.append(f"read {node} {rng.choice([1, 1, 1, old, 6])}")

    time = 200
    lines = ["1 online A 0", "10 backup", "15 set N1 5", f"{time} restore {node}"]
    for call in calls:
        time += rng.choice(_GAPS)
        lines.append(f"{time} {call}")
    return without_done(tiny_log(*lines, cluster=_CLUSTER, **header))


def without_done(trace):
    """Return a trace in which each line has only its `at`."""
    return replace(trace, lines=tuple(replace(line, done=None) for line in trace.lines))


def with_longest_restores(trace):
    """Return the timed log in which each restore is done at the next line that is not a read."""
    lines = [*trace.lines]
    for index, line in enumerate(lines[:-1]):
        if isinstance(line.event, RestoreClusterDatabase):
            later = lines[index + 1 :]
            others = (other for other in later if not (other.observed and other.observed.registry))
            lines[index] = replace(line, done=next(others, later[-1]).at)
    return replace(trace, lines=tuple(lines))
