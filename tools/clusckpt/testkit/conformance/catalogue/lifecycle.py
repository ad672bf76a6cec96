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
    {DeleteClusterResource},
    {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
)
def _resource_deleted(params: ScenarioParams) -> list[AnyEvent]:
    return [
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        OfflineClusterResource(params.resource),
        DeleteClusterResource(params.resource),
        CreateClusterResource(params.resource, params.group),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
        OnlineClusterResource(params.resource),
    ]


@scenario({CreateClusterResource, ClusterResourceControl}, {RuleID.KB_CAPTURE_AT_ADD})
def _resource_created(params: ScenarioParams) -> list[AnyEvent]:
    return [
        CreateClusterResource(params.spare, params.group),
        ClusterResourceControl(
            params.spare, "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", params.root
        ),
        OnlineClusterResource(params.spare),
    ]


@scenario(
    {BackupClusterDatabase, RestoreClusterDatabase}, {RuleID.IN_BACKUP, RuleID.RESTORE_DATABASE}
)
def _backed_up(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        write(params),
        BackupClusterDatabase(BACKUP),
        write(params, value="after"),
        RestoreClusterDatabase(BACKUP, params.node, force=True),
        OnlineClusterResource(params.resource),
    ]


@scenario(
    {DeleteClusterResource, BackupClusterDatabase},
    {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
)
def _deleted_after_backup(params: ScenarioParams) -> list[AnyEvent]:
    return [
        write(params),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.key),
        BackupClusterDatabase(BACKUP),
        OfflineClusterResource(params.resource),
        DeleteClusterResource(params.resource),
        CreateClusterResource(params.resource, params.group),
        control(params, "GET_REGISTRY_CHECKPOINTS", None),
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
def _requests_in_wrong_state(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        OnlineClusterResource(params.resource),
        DeleteClusterResource(params.resource),
        FailClusterResource(params.resource),
        OfflineClusterResource(params.resource),
        OfflineClusterResource(params.resource),
    ]


@scenario(
    {OnlineClusterResource, OfflineClusterResource, FailClusterResource},
    {RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES},
)
def _left_by_its_dependent(params: ScenarioParams) -> list[AnyEvent]:
    """Fail a resource that came online only as a dependency, so it is not restarted."""
    return [
        OnlineClusterResource(params.other),
        OfflineClusterResource(params.other),
        FailClusterResource(params.resource),
        OfflineClusterResource(params.resource),
    ]


@scenario({OnlineClusterResource, NodeCrash}, {RuleID.FAILOVER, RuleID.RESTORE_BEFORE_ONLINE})
def _owner_lost(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        NodeCrash(params.node),
        NodeCrash(params.second),
        NodeJoin(params.second),
        NodeJoin(params.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl, RegSetValueEx},
    {RuleID.KB_CAPTURE_AT_ADD, RuleID.DELETE_REGISTRY, RuleID.OFFLINE_OVERWRITTEN},
)
def _removed_edited_added_again(params: ScenarioParams) -> list[AnyEvent]:
    """Apply the usual workaround for an edit that keeps being overwritten."""
    return [
        RegSetValueEx(params.node, params.root, params.name, "wrong"),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        OfflineClusterResource(params.resource),
        control(params, "DELETE_REGISTRY_CHECKPOINT", params.root),
        RegSetValueEx(params.node, params.root, params.name, params.value),
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        OnlineClusterResource(params.resource),
    ]


@scenario({BackupClusterDatabase, RestoreClusterDatabase}, {RuleID.RESTORE_DATABASE})
def _restore_refused(params: ScenarioParams) -> list[AnyEvent]:
    """Restore the database without `force` while other nodes are up.

    Paths that end in a file name are not tested, because a path alone does not show whether it
    names a file or a folder.
    """
    return [
        BackupClusterDatabase(BACKUP),
        RestoreClusterDatabase(BACKUP, params.node),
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
def _one_of_two_blocked(params: ScenarioParams) -> list[AnyEvent]:
    first, _, _, second, _ = params.roots
    return [
        RegSetValueEx(params.node, first, params.name, "one"),
        RegSetValueEx(params.node, second, params.name, "two"),
        control(params, "ADD_REGISTRY_CHECKPOINT", first),
        control(params, "ADD_REGISTRY_CHECKPOINT", second),
        RegSetValueEx(params.node, first, params.name, params.value),
        RegSetValueEx(params.node, second, params.name, params.value),
        # With a subkey, a partial restore differs from a complete one.
        RegSetValueEx(params.node, f"{first}\\Sub", params.name, params.value),
        RegSetKeySecurity(params.node, first, writable=False),
        OnlineClusterResource(params.resource),
        RegSetKeySecurity(params.node, first, writable=True),
    ]


@scenario({OnlineClusterResource, RegOpenKeyEx}, RESTORE_RULES)
def _key_in_use(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        FailClusterResource(params.resource),
        RegOpenKeyEx(params.node, params.key),
        write(params),
        OnlineClusterResource(params.resource),
        RegCloseKey(params.node, params.key),
        *restart(params),
    ]


@scenario({OnlineClusterResource, RegOpenKeyEx, RegSetValueEx}, CAPTURE_RULES)
def _changed_after_a_failed_restore(params: ScenarioParams) -> list[AnyEvent]:
    return [
        RegOpenKeyEx(params.node, params.key),
        OnlineClusterResource(params.resource),
        write(params),
        CaptureDelayPasses(),
    ]


@scenario({OnlineClusterResource, QuorumChange}, {*CAPTURE_RULES, RuleID.FAILOVER})
def _quorum_full_then_lost(params: ScenarioParams) -> list[AnyEvent]:
    return [
        OnlineClusterResource(params.resource),
        QuorumChange("full"),
        write(params),
        CaptureDelayPasses(),
        QuorumChange("lost"),
        QuorumChange("online"),
        NodeJoin(params.node),
    ]


@scenario(
    {OnlineClusterResource, ClusterResourceControl, LoseStoredCopy}, {RuleID.RESTORE_BEFORE_ONLINE}
)
def _copy_lost(params: ScenarioParams) -> list[AnyEvent]:
    return [
        control(params, "ADD_REGISTRY_CHECKPOINT", params.root),
        LoseStoredCopy(params.resource, params.root),
        OnlineClusterResource(params.resource),
        RecreateCheckpoints(params.resource),
        *restart(params),
    ]


FAILURES: Final[tuple[Scenario, ...]] = (
    _one_of_two_blocked,
    _key_in_use,
    _changed_after_a_failed_restore,
    _quorum_full_then_lost,
    _copy_lost,
)
