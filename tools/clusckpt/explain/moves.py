"""Decide whether a repair may move a group, and to which node.

If the files show possible owners, a role moves only to a node on which it can certainly run, or
back to its last node unless a complete list excludes that.
"""

from typing import Final

from clusckpt.design.plans import Placeholder
from clusckpt.explain.topology import Topology
from clusckpt_model.names import Folded, fold
from clusckpt_model.placement import GroupPlacement, place_groups

_USE_SQL_SERVER: Final = "which Microsoft says to move only with SQL Server's own tools"


def objection_to_move(
    topology: Topology, group: str, target: str | None, *, has_run_there: bool = False
) -> str:
    """Return why a group must stay, or an empty string. Without a target, the cluster picks one.

    A node on which the group has just run can host it, unless a complete list excludes that node.
    """
    placements = _placements(topology)
    placement = placements.get(fold(group))
    if placement is None:
        if any(other.has_availability_group for other in placements.values()):
            return f"The role is unknown and may have an availability group, {_USE_SQL_SERVER}."
        return ""
    if placement.has_availability_group:
        return f"The role {group} has an availability group, {_USE_SQL_SERVER}."
    if all(member.possible_owners is None for member in placement.members.values()):
        return ""
    allowed = placement.targets.at_most if has_run_there else placement.targets.at_least
    if allowed is None:
        return ""
    if target is None:
        can_move = len(allowed) > 1
    elif isinstance(target, Placeholder):
        nodes = topology.design.nodes if topology.design else ()
        can_move = allowed.issuperset(map(fold, nodes))
    else:
        can_move = fold(target) in allowed
    where = target or "another node"
    return "" if can_move else f"The files do not show that the role {group} can run on {where}."


def condition_of_move(topology: Topology, group: str) -> str:
    """Return what the user must check before a move, because no file shows it."""
    placement = _placements(topology).get(fold(group))
    if placement and all(member.type for member in placement.members.values()):
        return ""
    return f" Do not use this repair if that role has an availability group, {_USE_SQL_SERVER}."


def node_for_guest(topology: Topology, owner: str) -> str:
    """Return a node for the other service, away from `owner`; preferably the one that it is on."""
    placement = _placements(topology).get(fold(topology.guest))
    if not (owner and placement and topology.design):
        return ""
    allowed = placement.targets.at_least - {fold(owner)}
    nodes = [node for node in topology.design.nodes if fold(node) in allowed]
    return min(nodes, key=lambda node: fold(node) != placement.owner, default="")


def _placements(topology: Topology) -> dict[Folded, GroupPlacement]:
    return place_groups(topology.design) if topology.design else {}
