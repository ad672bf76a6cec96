"""Scenarios for registry changes: captured while online, and overwritten while offline."""

from typing import Final

from clusckpt.testkit.conformance.scenarios import (
    CAPTURE_RULES,
    RESTORE_RULES,
    Scenario,
    ScenarioParams,
    control,
    restart,
    scenario,
    write,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureDelayPasses,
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


@scenario({OnlineClusterResource, RegSetValueEx, NodeCrash}, {*CAPTURE_RULES, RuleID.FAILOVER})
def _change_then_crash(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        write(params),
        NodeCrash(params.node),
        NodeJoin(params.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl}, {RuleID.INSTANCES, RuleID.KB_CAPTURE_AT_ADD}
)
def _shared_key(params: ScenarioParams) -> list[AnyEvent]:
    return [
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        ClusterResourceControl(
            params.other, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", params.root
        ),
        OnlineClusterResource(params.resource),
        write(params),
        OnlineClusterResource(params.other),
        *restart(params),
    ]


@scenario({OnlineClusterResource, RegSetValueEx, MoveClusterGroup}, CAPTURE_RULES)
def _moved_before_the_capture(params: ScenarioParams) -> list[AnyEvent]:
    """Move a group twice in a row, each time with a capture still pending."""
    return [
        OnlineClusterResource(params.resource),
        write(params),
        MoveClusterGroup(params.group, params.second),
        write(params, params.second, "on the way"),
        MoveClusterGroup(params.group, params.node),
    ]


@scenario({OnlineClusterResource, RegDeleteValue, RegDeleteTree, MoveClusterGroup}, CAPTURE_RULES)
def _deletions_follow_a_move(params: ScenarioParams) -> list[AnyEvent]:
    """Delete a value and a key, which must not reappear on the next node."""
    return [
        OnlineClusterResource(params.resource),
        MoveClusterGroup(params.group, params.second),
        RegDeleteValue(params.second, params.root, params.name),
        RegDeleteTree(params.second, f"{params.root}\\Sub"),
        CaptureDelayPasses(),
        MoveClusterGroup(params.group, params.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree, RegSetValueEx}, CAPTURE_RULES)
def _subkey_recreated(params: ScenarioParams) -> list[AnyEvent]:
    """Delete and recreate a subkey of the root. Its new contents must be captured."""
    below = f"{params.root}\\Sub"
    return [
        OnlineClusterResource(params.resource),
        RegDeleteTree(params.node, below),
        RegSetValueEx(params.node, below, params.name, params.value),
        CaptureDelayPasses(),
        RegSetValueEx(params.node, below, params.name, "anew"),
        CaptureDelayPasses(),
        NodeCrash(params.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree, RegSetValueEx}, {RuleID.ROOT_DELETED})
def _root_recreated(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        RegDeleteTree(params.node, params.root),
        RegSetValueEx(params.node, params.root, params.name, params.value),
        CaptureDelayPasses(),
        *restart(params),
        RegSetValueEx(params.node, params.root, params.name, "followed again"),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, RegDeleteTree}, {RuleID.ROOT_DELETED, *CAPTURE_RULES})
def _parent_deleted(params: ScenarioParams) -> list[AnyEvent]:
    """Delete a root together with its parent, which is also a test key."""
    parent, nested, *_ = params.roots
    return [
        control(params, "ADD_REGISTRY_CHECKPOINT", nested),
        OnlineClusterResource(params.resource),
        RegDeleteTree(params.node, parent),
        OnlineClusterResource(params.other),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, RegSetValueEx}, {RuleID.KB_CAPTURE_AT_ADD, *CAPTURE_RULES})
def _no_copy_at_first(params: ScenarioParams) -> list[AnyEvent]:
    """Create the key of a listed root later. It has no stored copy until something changes."""
    later = params.roots[-1]
    return [
        RegSetValueEx(params.node, later, params.name, params.value),
        OnlineClusterResource(params.resource),
        RegSetValueEx(params.node, later, params.name, params.value),
        RegCreateKeyEx(params.node, later),
        CaptureDelayPasses(),
        RegSetValueEx(params.node, later, params.name, "changed"),
        CaptureDelayPasses(),
    ]


CHANGES: Final[tuple[Scenario, ...]] = (
    _change_then_crash,
    _shared_key,
    _moved_before_the_capture,
    _deletions_follow_a_move,
    _subkey_recreated,
    _root_recreated,
    _parent_deleted,
    _no_copy_at_first,
)


@scenario(
    {OnlineClusterResource, OfflineClusterResource, RegSetValueEx},
    {*RESTORE_RULES, RuleID.OFFLINE_OVERWRITTEN, RuleID.KB_SAVE_AT_OFFLINE},
)
def _offline_edit(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        OfflineClusterResource(params.resource),
        write(params),
        OnlineClusterResource(params.resource),
    ]


@scenario(
    {OnlineClusterResource, RegSetValueEx},
    {*RESTORE_RULES, RuleID.OFFLINE_OVERWRITTEN},
)
def _edit_before_online(params: ScenarioParams) -> list[AnyEvent]:
    return [write(params), OnlineClusterResource(params.resource)]


@scenario(
    {OnlineClusterResource, RegSetValueEx, MoveClusterGroup},
    {*RESTORE_RULES, RuleID.MOVE_GROUP, RuleID.INSTANCES},
)
def _move_and_move_back(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        write(params),
        MoveClusterGroup(params.group, params.second),
        write(params, params.second, "there"),
        MoveClusterGroup(params.group, params.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree}, {*RESTORE_RULES, RuleID.ROOT_DELETED})
def _root_deleted(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        RegDeleteTree(params.node, params.key),
        *restart(params),
        RegCreateKeyEx(params.node, params.key),
    ]


@scenario(
    {OnlineClusterResource, RegDeleteTree, FailClusterResource},
    {*RESTORE_RULES, RuleID.ROOT_DELETED},
)
def _failed_without_its_root(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        write(params),
        CaptureDelayPasses(),
        RegDeleteTree(params.node, params.key),
        FailClusterResource(params.resource),
    ]


@scenario(
    {OnlineClusterResource, RegDeleteTree, RegSetValueEx, MoveClusterGroup},
    {*RESTORE_RULES, RuleID.ROOT_DELETED},
)
def _nested_copies_differ(params: ScenarioParams) -> list[AnyEvent]:
    """Move after deleting a nested root, whose copy stays, so that the order of restores matters.

    If the resource is online too early, the inner restore causes a capture of the stale outer tree.
    That needs one particular order, so there are several moves.
    """
    outer, nested, *_ = params.roots
    calls = [
        *(control(params, "ADD_REGISTRY_CHECKPOINT", root) for root in (outer, nested)),
        OnlineClusterResource(params.resource),
    ]
    there_and_back = [(params.node, params.second), (params.second, params.node)]
    for number, (source, target) in enumerate(there_and_back * 2):
        calls += [
            RegDeleteTree(source, nested),
            RegSetValueEx(source, outer, params.name, f"before move {number + 1}"),
            MoveClusterGroup(params.group, target),
        ]
    return calls


RESTORES: Final[tuple[Scenario, ...]] = (
    _offline_edit,
    _edit_before_online,
    _move_and_move_back,
    _root_deleted,
    _failed_without_its_root,
    _nested_copies_differ,
)
