"""Validate registry API calls, resolve their view and forward them to a node."""

from . import status
from .membership import Membership
from .names import fold, is_key, located
from .resources import Parameters


def registry_call(members: Membership, parameters: Parameters) -> int:
    """Handle RegCreateKeyEx, RegSetValueEx, RegDeleteValue or RegDeleteTree, as `call` selects.

    Raises:
        ValueError: there is no such node.
    """
    node = fold(parameters["node"])
    key = parameters["key"]
    if node not in members.nodes:
        allowed = ", ".join(members.nodes.values())
        message = f"unknown node {parameters['node']!r}; expected one of {allowed}"
        raise ValueError(message)
    if not is_key(key):
        return status.INVALID_PARAMETER
    platform = members.quorum.database()["platform"]
    place = located(key, parameters.get("view", "native"), platform)
    return members.change_registry(node, {**parameters, "key": place})
