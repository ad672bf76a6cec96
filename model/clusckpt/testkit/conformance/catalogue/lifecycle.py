"""Scenarios for resource creation, deletion, backups, failures and lost stored copies."""

from typing import Final

from clusckpt.testkit.conformance.sandbox import BACKUP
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
    BackupClusterDatabase,
    CaptureDelayPasses,
    ClusterResourceControl,
    CreateClusterResource,
    DeleteClusterResource,
    FailClusterResource,
    LoseStoredCopy,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    QuorumChange,
    RecreateCheckpoints,
    RegCloseKey,
    RegOpenKeyEx,
    RegSetKeySecurity,
    RegSetValueEx,
    RestoreClusterDatabase,
)
from clusckpt_spec.register import RuleID


@scenario(
    {DeleteClusterResource, ClusterResourceControl},
    {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
)
def _resource_deleted(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        OfflineClusterResource(cast.resource),
        DeleteClusterResource(cast.resource),
        CreateClusterResource(cast.resource, cast.group),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
        OnlineClusterResource(cast.resource),
    ]


@scenario({CreateClusterResource, ClusterResourceControl}, {RuleID.KB_CAPTURE_AT_ADD})
def _resource_created(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        CreateClusterResource(cast.spare, cast.group),
        ClusterResourceControl(cast.spare, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", cast.root),
        OnlineClusterResource(cast.spare),
    ]


@scenario(
    {BackupClusterDatabase, RestoreClusterDatabase}, {RuleID.IN_BACKUP, RuleID.RESTORE_DATABASE}
)
def _backed_up(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        write(cast),
        BackupClusterDatabase(BACKUP),
        write(cast, value="after"),
        RestoreClusterDatabase(BACKUP, cast.node, force=True),
        OnlineClusterResource(cast.resource),
    ]


@scenario(
    {DeleteClusterResource, ClusterResourceControl, BackupClusterDatabase},
    {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
)
def _deleted_after_backup(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        write(cast),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.key),
        BackupClusterDatabase(BACKUP),
        OfflineClusterResource(cast.resource),
        DeleteClusterResource(cast.resource),
        CreateClusterResource(cast.resource, cast.group),
        control(cast, "GET_REGISTRY_CHECKPOINTS", None),
    ]


@scenario(
    {OnlineClusterResource, OfflineClusterResource, DeleteClusterResource},
    {
        RuleID.ONLINE_STATES,
        RuleID.OFFLINE_STATES,
        RuleID.DELETE_STATES,
        RuleID.NOT_PASSED_TO_DLL,
    },
)
def _requests_in_wrong_state(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        OnlineClusterResource(cast.resource),
        DeleteClusterResource(cast.resource),
        FailClusterResource(cast.resource),
        OfflineClusterResource(cast.resource),
        OfflineClusterResource(cast.resource),
    ]


@scenario(
    {OnlineClusterResource, OfflineClusterResource, FailClusterResource},
    {RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES},
)
def _left_by_its_dependent(cast: ScenarioParams) -> list[AnyEvent]:
    """Fail a resource that came online only as a dependency, so it is not restarted."""
    return [
        OnlineClusterResource(cast.other),
        OfflineClusterResource(cast.other),
        FailClusterResource(cast.resource),
        OfflineClusterResource(cast.resource),
    ]


@scenario({OnlineClusterResource, NodeCrash}, {RuleID.FAILOVER, RuleID.RESTORE_BEFORE_ONLINE})
def _owner_lost(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        NodeCrash(cast.node),
        NodeCrash(cast.second),
        NodeJoin(cast.second),
        NodeJoin(cast.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl, RegSetValueEx},
    {RuleID.KB_CAPTURE_AT_ADD, RuleID.DELETE_REGISTRY, RuleID.OFFLINE_OVERWRITTEN},
)
def _removed_edited_added_again(cast: ScenarioParams) -> list[AnyEvent]:
    """Apply the usual workaround for an edit that keeps being overwritten."""
    return [
        RegSetValueEx(cast.node, cast.root, cast.name, "wrong"),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        OfflineClusterResource(cast.resource),
        control(cast, "DELETE_REGISTRY_CHECKPOINT", cast.root),
        RegSetValueEx(cast.node, cast.root, cast.name, cast.value),
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        OnlineClusterResource(cast.resource),
    ]


@scenario({BackupClusterDatabase, RestoreClusterDatabase}, {RuleID.RESTORE_DATABASE})
def _restore_refused(cast: ScenarioParams) -> list[AnyEvent]:
    """Restore the database without `force` while other nodes are up.

    Paths that end in a file name are not tested, because a path alone does not show whether it
    names a file or a folder.
    """
    return [
        BackupClusterDatabase(BACKUP),
        RestoreClusterDatabase(BACKUP, cast.node),
    ]


LIFECYCLE: Final[tuple[Scenario, ...]] = (
    _restore_refused,
    _removed_edited_added_again,
    _resource_deleted,
    _resource_created,
    _backed_up,
    _deleted_after_backup,
    _requests_in_wrong_state,
    _left_by_its_dependent,
    _owner_lost,
)


@scenario({OnlineClusterResource, ClusterResourceControl, RegSetKeySecurity}, RESTORE_RULES)
def _one_of_two_blocked(cast: ScenarioParams) -> list[AnyEvent]:
    first, _, _, second, _ = cast.roots
    return [
        RegSetValueEx(cast.node, first, cast.name, "one"),
        RegSetValueEx(cast.node, second, cast.name, "two"),
        control(cast, "ADD_REGISTRY_CHECKPOINT", first),
        control(cast, "ADD_REGISTRY_CHECKPOINT", second),
        RegSetValueEx(cast.node, first, cast.name, cast.value),
        RegSetValueEx(cast.node, second, cast.name, cast.value),
        RegSetKeySecurity(cast.node, first, writable=False),
        OnlineClusterResource(cast.resource),
        RegSetKeySecurity(cast.node, first, writable=True),
    ]


@scenario({OnlineClusterResource, RegOpenKeyEx}, RESTORE_RULES)
def _key_in_use(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        FailClusterResource(cast.resource),
        RegOpenKeyEx(cast.node, cast.key),
        write(cast),
        OnlineClusterResource(cast.resource),
        RegCloseKey(cast.node, cast.key),
        *restart(cast),
    ]


@scenario({OnlineClusterResource, RegOpenKeyEx, RegSetValueEx}, CAPTURE_RULES)
def _changed_after_a_failed_restore(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        RegOpenKeyEx(cast.node, cast.key),
        OnlineClusterResource(cast.resource),
        write(cast),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, QuorumChange}, {*CAPTURE_RULES, RuleID.FAILOVER})
def _quorum_full_then_lost(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(cast.resource),
        QuorumChange("full"),
        write(cast),
        CaptureDelayPasses(),
        QuorumChange("lost"),
        QuorumChange("online"),
        NodeJoin(cast.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl, LoseStoredCopy}, {RuleID.RESTORE_BEFORE_ONLINE}
)
def _copy_lost(cast: ScenarioParams) -> list[AnyEvent]:
    return [
        control(cast, "ADD_REGISTRY_CHECKPOINT", cast.root),
        LoseStoredCopy(cast.resource, cast.root),
        OnlineClusterResource(cast.resource),
        RecreateCheckpoints(cast.resource),
        *restart(cast),
    ]


FAILURES: Final[tuple[Scenario, ...]] = (
    _one_of_two_blocked,
    _key_in_use,
    _changed_after_a_failed_restore,
    _quorum_full_then_lost,
    _copy_lost,
)
