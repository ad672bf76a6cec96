"""Planted bugs, each of which replaces one function and violates one rule.

A bug is active only if the cluster is started with `--bug NAME`.
"""

import hashlib
import shutil
from pathlib import Path
from typing import Final

from . import control_codes, requests, rules, status
from .membership import Membership
from .names import fold, lies_under
from .planted import Planted
from .quorum import Database, Entry, Quorum, Resource
from .registry import Content, Keys, Registry
from .resources import Parameters
from .rules import Host
from .timer import Due, Timer

_delete_by_rule = control_codes.delete


def captures_nothing(host: Host) -> None:
    """Discard the pending changes when the timer expires."""
    host.timer.expired()


def watches_only_the_root(host: Host, key: str, *, is_whole: bool) -> None:
    """Ignore changes in the subkeys of a root."""
    for name, resource in rules.online_here(host, host.quorum.database()):
        for entry in resource["checkpoints"]:
            if is_whole or fold(entry["root"]) == fold(key):
                host.timer.mark((name, entry["file"]))


def captures_offline_too(host: Host, key: str, *, is_whole: bool) -> None:
    """Capture each change immediately, regardless of the resource's state."""
    del is_whole
    for resource in host.quorum.database()["resources"].values():
        for entry in resource["checkpoints"]:
            tree = host.registry.tree(entry["root"])
            if tree is not None and lies_under(fold(entry["root"]), fold(key)):
                host.quorum.store(resource, entry, tree)


def merges(registry: Registry, root: str, tree: Keys) -> None:
    """Merge the stored copy into the existing tree instead of replacing it."""
    kept = registry.tree(root) or {}
    for below, key in tree.items():
        there = kept.get(below, key)
        kept[below] = {"name": key["name"], "values": {**there["values"], **key["values"]}}
    registry.keys.update({fold(root) + below: key for below, key in kept.items()})
    registry.set_value(root, "merged", 1)
    registry.delete_value(root, "merged")


def restores_the_first_only(host: Host, resource: Resource) -> None:
    """Restore only the first checkpoint of a resource."""
    for entry in resource["checkpoints"][:1]:
        rules.restore(host, resource, entry)


def saves_nothing_at_offline(_: Host, __: Resource) -> None:
    """Skip the save at an orderly offline."""


def copies_nothing_at_add(host: Host, _: Resource, entry: Entry) -> bool:
    """Add a root to the list without capturing its tree."""
    return host.registry.tree(entry["root"]) is not None


def one_file_for_a_key(quorum: Quorum, _: Resource, entry: Entry) -> Path:
    """Name a copy's file after its key, so that resources with the same key share it."""
    name = hashlib.sha256(fold(entry["given"]).encode("utf-8", "surrogatepass")).hexdigest()
    return quorum.directory / "shared" / f"{name}.cpt"


def backs_up_no_copies(quorum: Quorum, path: str) -> None:
    """Back up the database without the stored copies."""
    backup = quorum.backup(path)
    shutil.rmtree(backup, ignore_errors=True)
    shutil.copytree(quorum.directory, backup, ignore=shutil.ignore_patterns("*.new", "*.cpt"))


def compared_with_case(listed: str, given: str) -> bool:
    """Compare roots case-sensitively."""
    return listed == given


def deletes_what_is_not_listed(
    members: Membership, database: Database, name: str, parameters: Parameters
) -> int:
    """Return success for deleting a root that is not listed."""
    answer = _delete_by_rule(members, database, name, parameters)
    return status.SUCCESS if answer == status.FILE_NOT_FOUND else answer


_watch = rules.when_a_tree_changes
_set_value = Registry.set_value
_store = Quorum.store
_stop = requests.stop


def watches_the_native_view(host: Host, key: str, *, is_whole: bool) -> None:
    """A root in the 32-bit view is saved and restored, but its changes are not noticed."""
    if "WOW6432NODE" not in key.upper():
        _watch(host, key, is_whole=is_whole)


def watches_63_roots(host: Host, key: str, *, is_whole: bool) -> None:
    """Only the first 63 roots of a resource are watched."""
    _watch(host, key, is_whole=is_whole)
    for name, resource in rules.online_here(host, host.quorum.database()):
        host.timer.due -= {(name, entry["file"]) for entry in resource["checkpoints"][63:]}


def drops_the_end_of_a_burst(host: Host, key: str, *, is_whole: bool) -> None:
    """The first change is captured at once, and others are ignored until the timer has run."""
    if host.timer.at is None:
        _watch(host, key, is_whole=is_whole)
        for name, resource in rules.online_here(host, host.quorum.database()):
            for entry in resource["checkpoints"]:
                if (name, entry["file"]) in host.timer.due:
                    rules.capture(host, resource, entry)
        host.timer.due.clear()


def keeps_old_backup_files(quorum: Quorum, path: str) -> None:
    """A second backup to a folder does not replace the stored copies of the first."""

    def copy(source: str, target: str) -> None:
        if Path(source).parent == quorum.directory or not Path(target).exists():
            shutil.copy(source, target)

    ignored = shutil.ignore_patterns("*.new")
    shutil.copytree(
        quorum.directory,
        quorum.backup(path),
        ignore=ignored,
        copy_function=copy,
        dirs_exist_ok=True,
    )


def stops_watching_after_a_failure(host: Host, name: str, state: str) -> None:
    """Once a resource has failed on a node, that node's timer never starts again."""
    _stop(host, name, state)
    if state == "Failed":
        host.timer = _StoppedTimer(host.timer.delay, host.timer.clock)


class _StoppedTimer(Timer):
    def mark(self, changed: Due) -> None:
        """Ignore the change."""


def restores_dependents_first(host: Host, resource: Resource) -> None:
    """The trees of a resource's providers are restored after its own."""
    known = host.quorum.database()["resources"]
    for member in (resource, *(known[name] for name in resource["dependencies"])):
        for entry in member["checkpoints"]:
            rules.restore(host, member, entry)


def misses_another_case(registry: Registry, key: str, name: str, content: Content) -> int:
    """A write to an existing value in another letter case does not count as a change."""
    known = registry.keys.get(fold(key))
    old = known["values"].get(fold(name)) if known else None
    changes = registry.changes
    answer = _set_value(registry, key, name, content)
    if old is not None and old["name"] != name:
        registry.changes = changes
    return answer


def stores_100_keys(quorum: Quorum, resource: Resource, entry: Entry, tree: Keys) -> None:
    """A stored copy is cut off after 100 keys."""
    _store(quorum, resource, entry, dict(sorted(tree.items())[:100]))


BUGS: Final = {
    "watches the native view": Planted(rules, "when_a_tree_changes", watches_the_native_view),
    "watches 63 roots": Planted(rules, "when_a_tree_changes", watches_63_roots),
    "drops the end of a burst": Planted(rules, "when_a_tree_changes", drops_the_end_of_a_burst),
    "keeps old backup files": Planted(Quorum, "back_up", keeps_old_backup_files),
    "stops watching after a failure": Planted(requests, "stop", stops_watching_after_a_failure),
    "restores dependents first": Planted(
        rules, "before_a_resource_is_online", restores_dependents_first
    ),
    "misses another letter case": Planted(Registry, "set_value", misses_another_case),
    "stores 100 keys": Planted(Quorum, "store", stores_100_keys),
    "captures nothing": Planted(rules, "when_the_timer_runs", captures_nothing),
    "watches only the root": Planted(rules, "when_a_tree_changes", watches_only_the_root),
    "captures while offline": Planted(rules, "when_a_tree_changes", captures_offline_too),
    "merges at restore": Planted(Registry, "replace_tree", merges),
    "restores the first root only": Planted(
        rules, "before_a_resource_is_online", restores_the_first_only
    ),
    "saves nothing at offline": Planted(
        rules, "when_a_resource_goes_offline", saves_nothing_at_offline
    ),
    "copies nothing at add": Planted(rules, "when_a_checkpoint_is_added", copies_nothing_at_add),
    "keeps one file for a key": Planted(Quorum, "file", one_file_for_a_key),
    "backs up no copies": Planted(Quorum, "back_up", backs_up_no_copies),
    "compares roots with case": Planted(control_codes, "is_same_root", compared_with_case),
    "deletes what is not listed": Planted(control_codes, "delete", deletes_what_is_not_listed),
    "adds the native view for the 32-bit one": Planted(
        control_codes, "ADDED_VIEWS", {**control_codes.ADDED_VIEWS, 0x014000C2: "native"}
    ),
}
