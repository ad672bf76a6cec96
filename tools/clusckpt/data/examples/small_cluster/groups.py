"""Group ownership: moves, node crashes, failover and nodes that rejoin."""

from contextlib import suppress

from . import status
from .membership import Membership
from .names import fold
from .quorum import Database
from .refusal import Refusal
from .resources import Parameters, bring_online, in_order, served, take_offline


def move_group(members: Membership, parameters: Parameters) -> int:
    """Handle MoveClusterGroup: move to the given node, or else to the most preferred host."""
    group = fold(parameters["group"])
    database = served(members)
    if group not in database["groups"]:
        return status.GROUP_NOT_FOUND
    owner = database["groups"][group]["owner"]
    hosts = hosts_of(members, database, group)
    if parameters.get("node") is None:
        hosts = [node for node in hosts if node != owner]
    else:
        hosts = [node for node in hosts if node == fold(parameters["node"])]
        if fold(parameters["node"]) == owner:
            return status.SUCCESS
    if not hosts:
        return status.NODE_CANNOT_HOST_RESOURCE
    give(members, group, hosts[0])
    return status.SUCCESS


def hosts_of(members: Membership, database: Database, group: str) -> list[str]:
    """Return the active nodes that can host a whole group, preferred ones first."""
    resources = [one for one in database["resources"].values() if one["group"] == group]
    order = [*database["groups"][group]["preferred"], *database["nodes"]]
    return [
        node
        for node in dict.fromkeys(order)
        if node in members.up and all(node in one["possible_owners"] for one in resources)
    ]


def give(members: Membership, group: str, node: str) -> None:
    """Take a group offline, change its owner, and return it to its persistent state."""
    database = members.quorum.database()
    take_offline(members, database, reversed(in_order(database, group)))
    database = members.quorum.database()
    database["groups"][group]["owner"] = node
    members.quorum.keep(database)
    return_to_persistent_state(members, group)


def return_to_persistent_state(members: Membership, group: str) -> None:
    """Bring online each resource that should be online and that the owner can host."""
    database = members.quorum.database()
    for name in in_order(database, group):
        if database["resources"][name]["wanted"]:
            with suppress(Refusal):
                bring_online(members, name)


def crash_node(members: Membership, parameters: Parameters) -> None:
    """Handle NodeCrash: kill the node's process and fail its groups over.

    Raises:
        ValueError: the node is down already, or unknown.
    """
    node = fold(parameters["node"])
    if node not in members.up:
        message = f"node {parameters['node']!r} is not up; expected one of {', '.join(members.up)}"
        raise ValueError(message)
    members.kill(node)
    database = members.quorum.database()
    for resource in database["resources"].values():
        owned = database["groups"][resource["group"]]["owner"] == node
        if owned and resource["state"] == "Online":
            resource["state"] = "Offline"
    members.quorum.keep(database)
    fail_over(members)


def join_node(members: Membership, parameters: Parameters) -> None:
    """Handle NodeJoin: restart the node and bring up the groups that were waiting for one.

    Raises:
        ValueError: the node is up already, or unknown.
    """
    node = fold(parameters["node"])
    down = [one for one in members.nodes if one not in members.up]
    if node not in down:
        message = f"node {parameters['node']!r} is not down; expected one of {', '.join(down)}"
        raise ValueError(message)
    members.join(node)
    take_part(members, node)


def take_part(members: Membership, node: str) -> None:
    """Restart the groups of a node that has just joined, and fail over groups without a host."""
    for group, entry in members.quorum.database()["groups"].items():
        if entry["owner"] == node:
            return_to_persistent_state(members, group)
    fail_over(members)


def fail_over(members: Membership) -> None:
    """Move each group whose owner is down to a node that can host it, if there is one."""
    database = members.quorum.database()
    for group, entry in database["groups"].items():
        hosts = hosts_of(members, database, group)
        if entry["owner"] not in members.up and hosts:
            give(members, group, hosts[0])
