"""The programs that look for a limit on subkeys, values or captures."""

from collections.abc import Collection, Iterator
from itertools import cycle
from typing import Final

from msgspec.structs import replace

from clusckpt.testkit.conformance.generators.awkward_data import subject_of
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.exclusions import Exclusion
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Capabilities, ResetParams
from clusckpt_spec.formats.values import WrittenTree

WIDE_KEY: Final = 1100
"""Subkeys of one key. Tools that list them in one batch stop at 512, 1,000 or 1,024."""

_LONG_HISTORY: Final = 300
"""Captured changes of one value. Tables of versions and counters end at 100 or 256."""

_CHANGES_BETWEEN_MOVES: Final = 60

_SIZE_NOTE: Final = 'this failed in a test with {}; to leave that test out, exclude "large-trees"'
WIDE_KEY_NOTE: Final = _SIZE_NOTE.format(f"{WIDE_KEY:,} subkeys and as many values in one key")
LONG_HISTORY_NOTE: Final = _SIZE_NOTE.format(f"{_LONG_HISTORY} captured changes of one value")


def is_too_slow_for_large_programs(system: Capabilities) -> bool:
    """Return whether a system is `ClusterAdapter.ps1`, whose requests go to a real cluster."""
    return system.implementation.name == "Windows failover cluster"


def wide_programs(start: ResetParams, exclusions: Collection[Exclusion]) -> Iterator[Program]:
    """Yield a program that moves a key with many subkeys. It reads them once, to stay quick."""
    if "large-trees" in exclusions or (subject := subject_of(start)) is None:
        return
    resource, owner = subject
    root = resource.registry_checkpoints[0].key
    tree: WrittenTree = {f"{root}\\Key{number:04}": {"v": 1} for number in range(WIDE_KEY)}
    tree[root] = {f"Value{number:04}": number for number in range(WIDE_KEY)}
    online = events.OnlineClusterResource(resource.name)
    for node in [node for node in start.cluster.nodes if node != owner][:1]:
        calls = online, events.MoveClusterGroup(resource.group, node)
        yield Program(replace(start, registry={owner: tree}), calls, reads_at_end=True)


def long_programs(
    start: ResetParams, operations: Collection[str], exclusions: Collection[Exclusion]
) -> Iterator[Program]:
    """Yield a program with many captures, which now and then moves the data to another node."""
    if "large-trees" in exclusions or (subject := subject_of(start)) is None:
        return
    resource, owner = subject
    root = resource.registry_checkpoints[0].key
    nodes = cycle([*(node for node in start.cluster.nodes if node != owner), owner])
    online = events.OnlineClusterResource(resource.name)
    restart = events.OfflineClusterResource(resource.name), online
    capture = (events.CaptureDelayPasses(),) if "wait" in operations else restart
    calls: list[events.AnyEvent] = [online]
    for count in range(1, _LONG_HISTORY + 1):
        calls += events.RegSetValueEx(owner, root, "Port", 1 + count), *capture
        if count % _CHANGES_BETWEEN_MOVES == 0 and "move" in operations:
            owner = next(nodes)
            calls.append(events.MoveClusterGroup(resource.group, owner))
    yield Program(start, tuple(calls))
