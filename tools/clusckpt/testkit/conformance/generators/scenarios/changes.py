"""Scenarios for registry changes: captured while online, and overwritten while offline."""

from typing import Final

from clusckpt.testkit.conformance.generators.scenarios.builder import (
    CAPTURE_RULES,
    RESTORE_RULES,
    Scenario,
    ScenarioBuilder,
)
from clusckpt_spec.formats.events import (
    ClusterResourceControl,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegSetValueEx,
)
from clusckpt_spec.register import RuleID

CHANGES: Final = (
    Scenario(
        "change then crash",
        {OnlineClusterResource, RegSetValueEx, NodeCrash},
        {*CAPTURE_RULES, RuleID.FAILOVER},
        lambda s: s.online().write().then(NodeCrash(s.node), NodeJoin(s.node)),
    ),
    Scenario(
        "shared key",
        {OnlineClusterResource, ClusterResourceControl},
        {RuleID.INSTANCES, RuleID.KB_CAPTURE_AT_ADD},
        lambda s: (
            s.add_checkpoint()
            .add_checkpoint(resource=s.other)
            .online()
            .write()
            .online(s.other)
            .restart()
        ),
    ),
    # At each move, a capture is still pending.
    Scenario(
        "moved before the capture",
        {OnlineClusterResource, RegSetValueEx, MoveClusterGroup},
        CAPTURE_RULES,
        lambda s: s.online().write().move(s.second).write("on the way", node=s.second).move(s.node),
    ),
    # The value and the key must not reappear on the next node.
    Scenario(
        "deletions follow a move",
        {OnlineClusterResource, RegDeleteValue, RegDeleteTree, MoveClusterGroup},
        CAPTURE_RULES,
        lambda s: (
            s.online()
            .move(s.second)
            .then(RegDeleteValue(s.second, s.root, s.name))
            .delete_key(f"{s.root}\\Sub", node=s.second)
            .wait()
            .move(s.node)
        ),
    ),
    # The new contents of the subkey must be captured.
    Scenario(
        "subkey recreated",
        {OnlineClusterResource, RegDeleteTree, RegSetValueEx},
        CAPTURE_RULES,
        lambda s: (
            s.online()
            .delete_key(f"{s.root}\\Sub")
            .write(key=f"{s.root}\\Sub")
            .wait()
            .write("anew", key=f"{s.root}\\Sub")
            .wait()
            .then(NodeCrash(s.node))
        ),
    ),
    Scenario(
        "root recreated",
        {OnlineClusterResource, RegDeleteTree, RegSetValueEx},
        {RuleID.ROOT_DELETED},
        lambda s: (
            s.online()
            .delete_key(s.root)
            .write(key=s.root)
            .wait()
            .restart()
            .write("followed again", key=s.root)
            .wait()
        ),
    ),
    # The second root is a subkey of the first, so it is deleted together with its parent.
    Scenario(
        "parent deleted",
        {OnlineClusterResource, RegDeleteTree},
        {RuleID.ROOT_DELETED, *CAPTURE_RULES},
        lambda s: (
            s.add_checkpoint(s.roots[1]).online().delete_key(s.roots[0]).online(s.other).wait()
        ),
    ),
    # The last root is in no initial state, so it has no stored copy until something changes.
    Scenario(
        "no copy at first",
        {OnlineClusterResource, RegSetValueEx},
        {RuleID.KB_CAPTURE_AT_ADD, *CAPTURE_RULES},
        lambda s: (
            s.write(key=s.roots[-1])
            .online()
            .write(key=s.roots[-1])
            .then(RegCreateKeyEx(s.node, s.roots[-1]))
            .wait()
            .write("changed", key=s.roots[-1])
            .wait()
        ),
    ),
)


def _nested_copies_differ(s: ScenarioBuilder) -> ScenarioBuilder:
    """Move after deleting a nested root, whose copy stays, so that the order of restores matters.

    If the resource is online too early, the inner restore causes a capture of the stale outer tree.
    That needs one particular order, so there are several moves.
    """
    outer, nested, *_ = s.roots
    s.add_checkpoint(outer).add_checkpoint(nested).online()
    for number, (source, target) in enumerate([(s.node, s.second), (s.second, s.node)] * 2, 1):
        s.delete_key(nested, node=source)
        s.write(f"before move {number}", key=outer, node=source).move(target)
    return s


RESTORES: Final = (
    Scenario(
        "offline edit",
        {OnlineClusterResource, OfflineClusterResource, RegSetValueEx},
        {*RESTORE_RULES, RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_SAVE_AT_OFFLINE},
        lambda s: s.online().offline().write().online(),
    ),
    Scenario(
        "edit before online",
        {OnlineClusterResource, RegSetValueEx},
        {*RESTORE_RULES, RuleID.OFFLINE_OVERWRITTEN},
        lambda s: s.write().online(),
    ),
    Scenario(
        "move and move back",
        {OnlineClusterResource, RegSetValueEx, MoveClusterGroup},
        {*RESTORE_RULES, RuleID.MOVE_GROUP, RuleID.INSTANCES},
        lambda s: s.online().write().move(s.second).write("there", node=s.second).move(s.node),
    ),
    Scenario(
        "root deleted",
        {OnlineClusterResource, RegDeleteTree},
        {*RESTORE_RULES, RuleID.ROOT_DELETED},
        lambda s: s.online().delete_key(s.key).restart().then(RegCreateKeyEx(s.node, s.key)),
    ),
    Scenario(
        "failed without its root",
        {OnlineClusterResource, RegDeleteTree, FailClusterResource},
        {*RESTORE_RULES, RuleID.ROOT_DELETED},
        lambda s: s.online().write().wait().delete_key(s.key).fail(),
    ),
    Scenario(
        "nested copies differ",
        {OnlineClusterResource, RegDeleteTree, RegSetValueEx, MoveClusterGroup},
        {*RESTORE_RULES, RuleID.ROOT_DELETED},
        _nested_copies_differ,
    ),
)
