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
def _change_then_crash(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        NodeCrash(cast.node),
        NodeJoin(cast.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl}, {RuleID.INSTANCES, RuleID.KB_CAPTURE_AT_ADD}
)
def _shared_key(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        ClusterResourceControl(cast.other, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", cast.root),
        OnlineClusterResource(cast.resource),
        write(cast),
        OnlineClusterResource(cast.other),
        *restart(cast),
    ]


@scenario({OnlineClusterResource, RegSetValueEx, MoveClusterGroup}, CAPTURE_RULES)
def _moved_before_the_capture(cast: ScenarioParams) -> list[AnyEvent]:
    """Move a group twice in a row, each time with a capture still pending."""
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        MoveClusterGroup(cast.group, cast.second),
        write(cast, cast.second, "on the way"),
        MoveClusterGroup(cast.group, cast.node),
    ]


@scenario({OnlineClusterResource, RegDeleteValue, RegDeleteTree, MoveClusterGroup}, CAPTURE_RULES)
def _deletions_follow_a_move(cast: ScenarioParams) -> list[AnyEvent]:
    """Delete a value and a key, which must not reappear on the next node."""
    return [
        OnlineClusterResource(cast.resource),
        MoveClusterGroup(cast.group, cast.second),
        RegDeleteValue(cast.second, cast.root, cast.name),
        RegDeleteTree(cast.second, f"{cast.root}\\Sub"),
        CaptureDelayPasses(),
        MoveClusterGroup(cast.group, cast.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree, RegSetValueEx}, CAPTURE_RULES)
def _subkey_recreated(cast: ScenarioParams) -> list[AnyEvent]:
    """Delete and recreate a subkey of the root. Its new contents must be captured."""
    below = f"{cast.root}\\Sub"
    return [
        OnlineClusterResource(cast.resource),
        RegDeleteTree(cast.node, below),
        RegSetValueEx(cast.node, below, cast.name, cast.value),
        CaptureDelayPasses(),
        RegSetValueEx(cast.node, below, cast.name, "anew"),
        CaptureDelayPasses(),
        NodeCrash(cast.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree, RegSetValueEx}, {RuleID.ROOT_DELETED})
def _root_recreated(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        RegDeleteTree(cast.node, cast.root),
        RegSetValueEx(cast.node, cast.root, cast.name, cast.value),
        CaptureDelayPasses(),
        *restart(cast),
        RegSetValueEx(cast.node, cast.root, cast.name, "followed again"),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, RegDeleteTree}, {RuleID.ROOT_DELETED, *CAPTURE_RULES})
def _parent_deleted(cast: ScenarioParams) -> list[AnyEvent]:
    """Delete a root together with its parent, which is also a test key."""
    parent, nested, *_ = cast.roots
    return [
        control(cast, "ADD_REGISTRY_CHECKPOINT", nested),
        OnlineClusterResource(cast.resource),
        RegDeleteTree(cast.node, parent),
        OnlineClusterResource(cast.other),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, RegSetValueEx}, {RuleID.KB_CAPTURE_AT_ADD, *CAPTURE_RULES})
def _no_copy_at_first(cast: ScenarioParams) -> list[AnyEvent]:
    """Create the key of a listed root later. It has no stored copy until something changes."""
    later = cast.roots[-1]
    return [
        RegSetValueEx(cast.node, later, cast.name, cast.value),
        OnlineClusterResource(cast.resource),
        RegSetValueEx(cast.node, later, cast.name, cast.value),
        RegCreateKeyEx(cast.node, later),
        CaptureDelayPasses(),
        RegSetValueEx(cast.node, later, cast.name, "changed"),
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
def _offline_edit(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        OfflineClusterResource(cast.resource),
        write(cast),
        OnlineClusterResource(cast.resource),
    ]


@scenario(
    {OnlineClusterResource, RegSetValueEx},
    {*RESTORE_RULES, RuleID.OFFLINE_OVERWRITTEN},
)
def _edit_before_online(cast: ScenarioParams) -> list[AnyEvent]:
    return [write(cast), OnlineClusterResource(cast.resource)]


@scenario(
    {OnlineClusterResource, RegSetValueEx, MoveClusterGroup},
    {*RESTORE_RULES, RuleID.MOVE_GROUP, RuleID.INSTANCES},
)
def _move_and_move_back(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        MoveClusterGroup(cast.group, cast.second),
        write(cast, cast.second, "there"),
        MoveClusterGroup(cast.group, cast.node),
    ]


@scenario({OnlineClusterResource, RegDeleteTree}, {*RESTORE_RULES, RuleID.ROOT_DELETED})
def _root_deleted(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        RegDeleteTree(cast.node, cast.key),
        *restart(cast),
        RegCreateKeyEx(cast.node, cast.key),
    ]


@scenario(
    {OnlineClusterResource, RegDeleteTree, FailClusterResource},
    {*RESTORE_RULES, RuleID.ROOT_DELETED},
)
def _failed_without_its_root(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        CaptureDelayPasses(),
        RegDeleteTree(cast.node, cast.key),
        FailClusterResource(cast.resource),
    ]


RESTORES: Final[tuple[Scenario, ...]] = (
    _offline_edit,
    _edit_before_online,
    _move_and_move_back,
    _root_deleted,
    _failed_without_its_root,
)
