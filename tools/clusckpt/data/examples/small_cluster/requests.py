"""The handlers for requests to a node, selected by the `ask` field. Results are JSON values."""

from collections.abc import Callable
from typing import Any

from . import rules, status
from .names import SEPARATOR, fold
from .quorum import Entry
from .registry import seen
from .rules import Host

Request = dict[str, Any]
"""A decoded JSON request. It comes from the service, which has validated it."""


def write(host: Host, request: Request) -> int:
    """Make a registry call and, if it changes anything, schedule a capture."""
    key = request["key"]
    before = host.registry.changes
    answer = change_registry(host, request)
    if host.registry.changes != before:
        rules.when_a_tree_changes(host, key, is_whole=request["call"] == "RegDeleteTree")
    return answer


def change_registry(host: Host, request: Request) -> int:
    """Make a registry call without scheduling a capture."""
    key = request["key"]
    registry = host.registry
    match request["call"]:
        case "RegCreateKeyEx":
            return registry.create_key(key)
        case "RegSetValueEx":
            return registry.set_value(key, request["name"], request["value"])
        case "RegDeleteValue":
            return registry.delete_value(key, request["name"])
        case _:
            return registry.delete_tree(key)


def look(host: Host, request: Request) -> dict[str, Any]:
    """Read the requested keys and values from the registry."""
    keys = host.registry.keys
    return {key: seen(keys.get(fold(key)), names) for key, names in request["keys"].items()}


def subkeys(host: Host, request: Request) -> list[str]:
    """Return the names of a key's direct subkeys."""
    parent = fold(request["key"])
    keys = host.registry.keys
    return [key["name"] for path, key in keys.items() if path.rpartition(SEPARATOR)[0] == parent]


def bring_online(host: Host, request: Request) -> None:
    """Restore a resource's checkpoints and bring it online."""
    database = host.quorum.database()
    resource = database["resources"][request["resource"]]
    rules.before_a_resource_is_online(host, resource)
    resource["state"] = "Online"
    host.quorum.keep(database)


def take_offline(host: Host, request: Request) -> None:
    """Save a resource's checkpoints and take it offline."""
    database = host.quorum.database()
    resource = database["resources"][request["resource"]]
    rules.when_a_resource_goes_offline(host, resource)
    stop(host, request["resource"], "Offline")


def fail(host: Host, request: Request) -> None:
    """Fail a resource without saving anything."""
    stop(host, request["resource"], "Failed")


def stop(host: Host, name: str, state: str) -> None:
    """Set a resource to Offline or Failed, and cancel its pending captures."""
    database = host.quorum.database()
    database["resources"][name]["state"] = state
    host.quorum.keep(database)
    host.timer.forget(name)


def add(host: Host, request: Request) -> int:
    """Add a checkpoint and capture it. Fail if its root does not exist."""
    database = host.quorum.database()
    resource = database["resources"][request["resource"]]
    file = f"{resource['next_file']:08d}.cpt"
    entry = Entry(given=request["given"], root=request["root"], file=file)
    if not rules.when_a_checkpoint_is_added(host, resource, entry):
        return status.FILE_NOT_FOUND
    resource["next_file"] += 1
    resource["checkpoints"].append(entry)
    host.quorum.keep(database)
    return status.SUCCESS


def remove(host: Host, request: Request) -> int:
    """Remove a checkpoint from the list, and delete its stored copy."""
    database = host.quorum.database()
    resource = database["resources"][request["resource"]]
    named = [one for one in resource["checkpoints"] if fold(one["given"]) == request["folded"]]
    if not named:
        return status.FILE_NOT_FOUND
    for entry in named:
        resource["checkpoints"].remove(entry)
        rules.when_a_checkpoint_is_deleted(host, resource, entry)
    host.quorum.keep(database)
    return status.SUCCESS


def delete(host: Host, request: Request) -> None:
    """Remove a resource from the database, and delete its stored copies."""
    database = host.quorum.database()
    resource = database["resources"].pop(request["resource"])
    host.quorum.keep(database)
    rules.when_a_resource_is_deleted(host, resource)
    host.timer.forget(request["resource"])


def timer(host: Host, _: Request) -> dict[str, float | int | None]:
    """Report how often the timer has expired, and when it will expire next."""
    return {
        "runs": host.timer.runs,
        "in_flight": len(host.timer.in_flight),
        "seconds": host.timer.seconds_left(),
    }


REQUESTS: dict[str, Callable[[Host, Request], object]] = {
    "write": write,
    "look": look,
    "subkeys": subkeys,
    "online": bring_online,
    "offline": take_offline,
    "fail": fail,
    "add": add,
    "remove": remove,
    "delete": delete,
    "timer": timer,
}
