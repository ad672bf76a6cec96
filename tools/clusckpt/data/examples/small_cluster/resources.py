"""Resource requests: create, online, offline, fail and delete.

The owner node executes them. A resource's providers come online before it, and its dependents go
offline before it (MsCS/resource-dependencies).
"""

from collections.abc import Iterable
from graphlib import TopologicalSorter
from typing import Any

from . import status
from .members import NodeProcess
from .membership import Membership
from .names import fold
from .quorum import Database
from .refusal import Refusal
from .start import new_resource

Parameters = dict[str, Any]


def served(members: Membership) -> Database:
    """Return the database, provided that some node is up.

    Raises:
        Refusal: no node is up.
    """
    if not members.up:
        raise Refusal(status.SERVER_UNAVAILABLE)
    return members.quorum.database()


def known(members: Membership, name: str) -> Database:
    """Return the database, provided that it has a resource with this folded name.

    Raises:
        Refusal: no node is up, or there is no such resource.
    """
    database = served(members)
    if name not in database["resources"]:
        raise Refusal(status.RESOURCE_NOT_FOUND)
    return database


def owner(database: Database, name: str) -> str:
    """Return the node that owns a resource."""
    return database["groups"][database["resources"][name]["group"]]["owner"]


def host(members: Membership, database: Database, name: str) -> NodeProcess:
    """Return the process of a resource's owner.

    Raises:
        Refusal: the owner is down, or not a possible one.
    """
    node = owner(database, name)
    if node not in members.up:
        raise Refusal(status.HOST_NODE_NOT_AVAILABLE)
    if node not in database["resources"][name]["possible_owners"]:
        raise Refusal(status.NODE_CANNOT_HOST_RESOURCE)
    return members.up[node]


def in_order(database: Database, group: str) -> list[str]:
    """Return the resources of a group, with providers before their dependents."""
    members = {
        name: sorted(resource["dependencies"])
        for name, resource in sorted(database["resources"].items())
        if resource["group"] == group
    }
    return [name for name in TopologicalSorter(members).static_order() if name in members]


def bring_online(members: Membership, name: str) -> None:
    """Bring a resource online, after all its providers.

    Raises:
        Refusal: the owner cannot host one of them.
    """
    database = members.quorum.database()
    resources = database["resources"]
    order = in_order(database, resources[name]["group"])
    above = {name}
    for one in reversed(order):
        if one in above:
            above.update(resources[one]["dependencies"])
    coming = [one for one in order if one in above and resources[one]["state"] != "Online"]
    for one, process in [(one, host(members, database, one)) for one in coming]:
        process.ask("online", resource=one)


def take_offline(members: Membership, database: Database, names: Iterable[str]) -> None:
    """Take the named resources offline in the given order, skipping those that are not online."""
    for name in names:
        if database["resources"][name]["state"] == "Online":
            members.up[owner(database, name)].ask("offline", resource=name)


def create_resource(members: Membership, parameters: Parameters) -> int:
    """Handle CreateClusterResource. The resource is offline, and every node can host it."""
    name = fold(parameters["resource"])
    group = fold(parameters["group"])
    database = served(members)
    if group not in database["groups"]:
        return status.GROUP_NOT_FOUND
    if name in database["resources"]:
        return status.OBJECT_ALREADY_EXISTS
    if database["groups"][group]["owner"] not in members.up:
        return status.HOST_NODE_NOT_AVAILABLE
    folder = f"{database['next_folder']:04d}"
    made = new_resource(parameters["resource"], group, database["nodes"], folder)
    database["resources"][name] = made
    database["next_folder"] += 1
    members.quorum.keep(database)
    return status.SUCCESS


def online_resource(members: Membership, parameters: Parameters) -> int:
    """Handle OnlineClusterResource. The persistent state becomes Online even if this fails."""
    name = fold(parameters["resource"])
    _persist(members, name, wanted=True)
    bring_online(members, name)
    return status.SUCCESS


def offline_resource(members: Membership, parameters: Parameters) -> int:
    """Handle OfflineClusterResource. The persistent state becomes Offline."""
    name = fold(parameters["resource"])
    database = _persist(members, name, wanted=False)
    if database["resources"][name]["state"] == "Failed":
        return status.RESOURCE_FAILED
    if database["resources"][name]["state"] == "Offline":
        return status.SUCCESS
    going = {name}
    order = in_order(database, database["resources"][name]["group"])
    for one in order:
        if going & set(database["resources"][one]["dependencies"]):
            going.add(one)
    take_offline(members, database, [one for one in reversed(order) if one in going])
    return status.SUCCESS


def fail_resource(members: Membership, parameters: Parameters) -> int:
    """Handle FailClusterResource. Only an online resource can fail."""
    name = fold(parameters["resource"])
    database = known(members, name)
    if database["resources"][name]["state"] != "Online":
        return status.RESOURCE_NOT_ONLINE
    members.up[owner(database, name)].ask("fail", resource=name)
    return status.SUCCESS


def delete_resource(members: Membership, parameters: Parameters) -> int:
    """Handle DeleteClusterResource. The resource must not be online or have dependents."""
    name = fold(parameters["resource"])
    database = known(members, name)
    if database["resources"][name]["state"] == "Online":
        return status.RESOURCE_ONLINE
    if any(name in other["dependencies"] for other in database["resources"].values()):
        return status.DEPENDENT_RESOURCE_EXISTS
    anybody = next(iter(members.up.values()))
    members.up.get(owner(database, name), anybody).ask("delete", resource=name)
    return status.SUCCESS


def _persist(members: Membership, name: str, *, wanted: bool) -> Database:
    database = known(members, name)
    database["resources"][name]["wanted"] = wanted
    members.quorum.keep(database)
    return database
