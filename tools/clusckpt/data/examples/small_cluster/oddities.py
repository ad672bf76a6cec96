"""Valid variants: unusual behaviours that no rule forbids, each replacing one function.

A variant is active only if the cluster is started with `--odd NAME`.
"""

from typing import Any, Final

from . import control_codes, groups, requests, rules
from .membership import Membership
from .planted import Planted
from .quorum import Database, Resource
from .refusal import Refusal
from .resources import Parameters
from .rules import Host
from .timer import Due, Timer

_noticed_by_rule = rules.when_a_tree_changes
_restored_by_rule = rules.before_a_resource_is_online
_answered_by_rule = control_codes.answered
_read_by_rule = control_codes.root_given
_stopped_by_rule = requests.stop
_hosts_by_rule = groups.hosts_of

_INVALID_DATA: Final = 13


def captures_at_once(host: Host, key: str, *, is_whole: bool) -> None:
    """Capture a change before its call returns. No rule requires a delay."""
    delay = host.timer.delay
    host.timer.delay = 0.0
    _noticed_by_rule(host, key, is_whole=is_whole)
    host.timer.delay = delay
    rules.when_the_timer_runs(host)


def captures_every_tree(host: Host, _: str, *, is_whole: bool) -> None:
    """Capture every tree on any change. No rule forbids an extra capture."""
    del is_whole
    for name, resource in rules.online_here(host, host.quorum.database()):
        for entry in resource["checkpoints"]:
            host.timer.mark((name, entry["file"]))


def captures_at_online(host: Host, resource: Resource) -> None:
    """Capture every tree immediately after its restore, even one that had no copy."""
    _restored_by_rule(host, resource)
    for entry in resource["checkpoints"]:
        rules.capture(host, resource, entry)


def restores_the_last_root_first(host: Host, resource: Resource) -> None:
    """Restore the roots of a resource in reverse order. No order is documented."""
    for entry in reversed(resource["checkpoints"]):
        rules.restore(host, resource, entry)


def notices_what_a_restore_changed(host: Host, resource: Resource) -> None:
    """Treat a restore as a change for each online resource with the same key."""
    _restored_by_rule(host, resource)
    for entry in resource["checkpoints"]:
        _noticed_by_rule(host, entry["root"], is_whole=True)


def saves_what_has_failed(host: Host, name: str, state: str) -> None:
    """Capture pending changes when a resource fails. A capture may happen at any time."""
    database = host.quorum.database()
    resource = database["resources"][name]
    if state == "Failed":
        for entry in resource["checkpoints"]:
            if (name, entry["file"]) in host.timer.due:
                rules.capture(host, resource, entry)
    _stopped_by_rule(host, name, state)


def prefers_the_last_node(members: Membership, database: Database, group: str) -> list[str]:
    """Prefer the last possible owner if no node is given. The choice is unspecified."""
    return _hosts_by_rule(members, database, group)[::-1]


def refuses_otherwise(parameters: Parameters) -> str:
    """Reject an invalid root with ERROR_INVALID_DATA. The documents require only a failure."""
    try:
        return _read_by_rule(parameters)
    except Refusal as refusal:
        raise Refusal(_INVALID_DATA) from refusal


def starts_anew_at_each_change(timer: Timer, changed: Due) -> None:
    """Restart the timer at each change, so that one capture covers many changes."""
    timer.due.add(changed)
    timer.at = timer.clock() + timer.delay


def lists_backwards(strings: list[str], parameters: Parameters) -> dict[str, Any]:
    """List the newest checkpoint first. No order is documented."""
    return _answered_by_rule(strings[::-1], parameters)


def ends_an_empty_list_twice(strings: list[str], parameters: Parameters) -> dict[str, Any]:
    """End an empty list with two terminators. Its format is not documented."""
    size = parameters.get("output_size")
    fits = size is None or size >= len(_TWO_TERMINATORS)
    if strings or parameters.get("output_null") or not fits:
        return _answered_by_rule(strings, parameters)
    length = len(_TWO_TERMINATORS)
    return {"returned": 0, "output": _TWO_TERMINATORS.hex(), "bytes_returned": length}


_TWO_TERMINATORS: Final = bytes(4)

ODDITIES: Final = {
    "captures at once": Planted(rules, "when_a_tree_changes", captures_at_once),
    "captures every tree": Planted(rules, "when_a_tree_changes", captures_every_tree),
    "captures at online": Planted(rules, "before_a_resource_is_online", captures_at_online),
    "restores the last root first": Planted(
        rules, "before_a_resource_is_online", restores_the_last_root_first
    ),
    "notices what a restore changed": Planted(
        rules, "before_a_resource_is_online", notices_what_a_restore_changed
    ),
    "saves what has failed": Planted(requests, "stop", saves_what_has_failed),
    "prefers the last node": Planted(groups, "hosts_of", prefers_the_last_node),
    "refuses with another number": Planted(control_codes, "root_given", refuses_otherwise),
    "puts captures off": Planted(Timer, "mark", starts_anew_at_each_change),
    "lists backwards": Planted(control_codes, "answered", lists_backwards),
    "ends an empty list twice": Planted(control_codes, "answered", ends_an_empty_list_twice),
}
