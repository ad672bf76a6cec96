"""The checkpoint rules as one node implements them, with one small function per rule.

Sources: MsCS/checkpointing (Microsoft's "Checkpointing" page), KB174070, KB897666 (captures use a
timer) and KB188674 (a resource comes online after a failed restore).
"""

import json
from collections.abc import Iterator
from copy import deepcopy
from dataclasses import dataclass
from pathlib import Path

from .names import fold, lies_under, overlap
from .quorum import Database, Entry, Quorum, Resource
from .registry import Registry
from .timer import Timer

RESTORE_FAILED = 1024
SAVE_FAILED = 1080
"""Event IDs for the event log."""


@dataclass(slots=True)
class Host:
    """A node's case-folded name, registry, capture timer and event log, and the shared quorum."""

    name: str
    registry: Registry
    quorum: Quorum
    timer: Timer
    event_log: Path

    def log(self, number: int, resource: Resource, entry: Entry) -> None:
        """Append one line of JSON to the event log."""
        entry_made = json.dumps(
            {"id": number, "resource": resource["name"], "about": entry["given"]}
        )
        with self.event_log.open("a", encoding="ascii") as log:
            log.write(entry_made + "\n")


def when_a_tree_changes(host: Host, key: str, *, is_whole: bool) -> None:
    """Mark for capture each online resource's checkpoint that a change affects.

    The "Checkpointing" page: "Whenever anything changes ... and the resource is online". The call
    that made the change does not wait for the capture (KB897666: "due to timer"). With `is_whole`,
    the change affects the key's whole tree, including any root below it.
    """
    for name, resource in online_here(host, host.quorum.database()):
        for entry in resource["checkpoints"]:
            touched = overlap if is_whole else lies_under
            if touched(fold(entry["root"]), fold(key)):
                host.timer.mark((name, entry["file"]))


def when_the_timer_runs(host: Host) -> None:
    """Capture every changed tree of an online resource, and retry those that fail."""
    due = host.timer.expired()
    if not due:
        return
    for name, resource in online_here(host, host.quorum.database()):
        for entry in resource["checkpoints"]:
            if (name, entry["file"]) in due and not capture_by_timer(host, resource, entry):
                host.timer.mark((name, entry["file"]))


def capture_by_timer(host: Host, resource: Resource, entry: Entry) -> bool:
    """Capture a changed tree; return False if the timer has to run for it again."""
    return capture(host, resource, entry)


def capture_asynchronously(host: Host, resource: Resource, entry: Entry) -> bool:
    """With `--asynchronous`: store what the last run read, and read the tree if it has changed."""
    due = fold(resource["name"]), entry["file"]
    snapshot = host.timer.in_flight.pop(due, None)
    tree = host.registry.tree(entry["root"])
    if snapshot is not None:
        host.quorum.store(resource, entry, snapshot)
    if tree is None or tree == snapshot:
        return True
    host.timer.in_flight[due] = deepcopy(tree)
    return False


def capture(host: Host, resource: Resource, entry: Entry) -> bool:
    """Store the current tree. If the root is missing, keep the last good copy (KB897666)."""
    tree = host.registry.tree(entry["root"])
    if tree is None:
        host.log(SAVE_FAILED, resource, entry)
        return False
    host.timer.in_flight.pop((fold(resource["name"]), entry["file"]), None)
    host.quorum.store(resource, entry, tree)
    return True


def when_a_checkpoint_is_added(host: Host, resource: Resource, entry: Entry) -> bool:
    """Capture in any resource state. KB174070: "the specified key is checkpointed"."""
    return capture(host, resource, entry)


def before_a_resource_is_online(host: Host, resource: Resource) -> None:
    """Restore every tree, on any node, "before the resource is brought online" (Checkpointing)."""
    for entry in resource["checkpoints"]:
        restore(host, resource, entry)


def restore(host: Host, resource: Resource, entry: Entry) -> None:
    """Replace a tree with its stored copy. Without a copy, leave it unchanged (KB278464).

    A failure is logged, and the resource still comes online (KB188674).
    """
    try:
        tree = host.quorum.stored(resource, entry)
    except (OSError, ValueError):
        host.log(RESTORE_FAILED, resource, entry)
        return
    if tree is not None:
        host.registry.replace_tree(entry["root"], tree)


def when_a_resource_goes_offline(host: Host, resource: Resource) -> None:
    """Capture: "all the checkpoints associated with this resource are saved" (KB174070)."""
    for entry in resource["checkpoints"]:
        capture(host, resource, entry)


def when_a_checkpoint_is_deleted(host: Host, resource: Resource, entry: Entry) -> None:
    """Delete the stored copy, and leave the registry unchanged."""
    host.timer.in_flight.pop((fold(resource["name"]), entry["file"]), None)
    host.quorum.drop(resource, entry)


def when_a_resource_is_deleted(host: Host, resource: Resource) -> None:
    """Delete copies: "If the resource is deleted, the checkpoint is deleted" (Checkpointing)."""
    host.quorum.drop_all(resource)


def online_here(host: Host, database: Database) -> Iterator[tuple[str, Resource]]:
    """Yield the resources that are online on this node."""
    for name, resource in database["resources"].items():
        owner = database["groups"][resource["group"]]["owner"]
        if owner == host.name and resource["state"] == "Online":
            yield name, resource
