"""Scenarios for resource creation, deletion, backups, failures and lost stored copies."""

from typing import Final

from clusckpt.testkit.conformance.generators.scenarios.builder import (
    CAPTURE_RULES,
    RESTORE_RULES,
    Scenario,
    ScenarioBuilder,
)
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt_spec.formats.events import (
    BackupClusterDatabase,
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

LIFECYCLE: Final = (
    # The restore has no `force`, and other nodes are up. Paths that end in a file name are not
    # tested, because a path alone does not show whether it names a file or a folder.
    Scenario(
        "restore refused",
        {BackupClusterDatabase, RestoreClusterDatabase},
        {RuleID.RESTORE_DATABASE},
        lambda s: s.then(BackupClusterDatabase(BACKUP), RestoreClusterDatabase(BACKUP, s.node)),
    ),
    # This is the usual workaround for an edit that keeps being overwritten.
    Scenario(
        "removed edited added again",
        {OnlineClusterResource, ClusterResourceControl, RegSetValueEx},
        {RuleID.KB_CAPTURE_AT_ADD, RuleID.DELETE_REGISTRY, RuleID.OFFLINE_OVERWRITTEN},
        lambda s: (
            s.write("wrong", key=s.root)
            .add_checkpoint()
            .offline()
            .delete_checkpoint()
            .write(key=s.root)
            .add_checkpoint()
            .online()
        ),
    ),
    Scenario(
        "resource deleted",
        {DeleteClusterResource},
        {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
        lambda s: (
            s.add_checkpoint()
            .offline()
            .then(DeleteClusterResource(s.resource), CreateClusterResource(s.resource, s.group))
            .list_checkpoints()
            .online()
        ),
    ),
    Scenario(
        "resource created",
        {CreateClusterResource, ClusterResourceControl},
        {RuleID.KB_CAPTURE_AT_ADD},
        lambda s: (
            s.then(CreateClusterResource(s.spare, s.group))
            .add_checkpoint(resource=s.spare)
            .online(s.spare)
        ),
    ),
    Scenario(
        "backed up",
        {BackupClusterDatabase, RestoreClusterDatabase},
        {RuleID.IN_BACKUP, RuleID.RESTORE_DATABASE},
        lambda s: (
            s.online()
            .write()
            .then(BackupClusterDatabase(BACKUP))
            .write("after")
            .then(RestoreClusterDatabase(BACKUP, s.node, force=True))
            .online()
        ),
    ),
    Scenario(
        "deleted after backup",
        {DeleteClusterResource, BackupClusterDatabase},
        {RuleID.DELETED_WITH_RESOURCE, RuleID.DELETE_STATES},
        lambda s: (
            s.write()
            .add_checkpoint(s.key)
            .then(BackupClusterDatabase(BACKUP))
            .offline()
            .then(DeleteClusterResource(s.resource), CreateClusterResource(s.resource, s.group))
            .list_checkpoints()
        ),
    ),
    Scenario(
        "requests in wrong state",
        {OnlineClusterResource, OfflineClusterResource, DeleteClusterResource},
        {
            RuleID.ONLINE_STATES,
            RuleID.OFFLINE_STATES,
            RuleID.DELETE_STATES,
            RuleID.NOT_PASSED_TO_DLL,
        },
        lambda s: (
            s.online().online().then(DeleteClusterResource(s.resource)).fail().offline().offline()
        ),
    ),
    # The failed resource came online only as a dependency, so it is not restarted.
    Scenario(
        "left by its dependent",
        {OnlineClusterResource, OfflineClusterResource, FailClusterResource},
        {RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES},
        lambda s: s.online(s.other).offline(s.other).fail().offline(),
    ),
    Scenario(
        "owner lost",
        {OnlineClusterResource, NodeCrash},
        {RuleID.FAILOVER, RuleID.RESTORE_BEFORE_ONLINE},
        lambda s: (
            s.online()
            .then(NodeCrash(s.node), NodeCrash(s.second))
            .then(NodeJoin(s.second), NodeJoin(s.node))
        ),
    ),
)


def _one_of_two_blocked(s: ScenarioBuilder) -> ScenarioBuilder:
    first, _, _, second, _ = s.roots
    return (
        s.write("one", key=first)
        .write("two", key=second)
        .add_checkpoint(first)
        .add_checkpoint(second)
        .write(key=first)
        .write(key=second)
        .write(key=f"{first}\\Sub")  # With a subkey, a partial restore differs from a complete one.
        .then(RegSetKeySecurity(s.node, first, writable=False))
        .online()
        .then(RegSetKeySecurity(s.node, first, writable=True))
    )


FAILURES: Final = (
    Scenario(
        "one of two blocked",
        {OnlineClusterResource, ClusterResourceControl, RegSetKeySecurity},
        RESTORE_RULES,
        _one_of_two_blocked,
    ),
    Scenario(
        "key in use",
        {OnlineClusterResource, RegOpenKeyEx},
        RESTORE_RULES,
        lambda s: (
            s.online()
            .fail()
            .then(RegOpenKeyEx(s.node, s.key))
            .write()
            .online()
            .then(RegCloseKey(s.node, s.key))
            .restart()
        ),
    ),
    Scenario(
        "changed after a failed restore",
        {OnlineClusterResource, RegOpenKeyEx, RegSetValueEx},
        CAPTURE_RULES,
        lambda s: s.then(RegOpenKeyEx(s.node, s.key)).online().write().wait(),
    ),
    Scenario(
        "quorum full then lost",
        {OnlineClusterResource, QuorumChange},
        {*CAPTURE_RULES, RuleID.FAILOVER},
        lambda s: (
            s.online()
            .then(QuorumChange("full"))
            .write()
            .wait()
            .then(QuorumChange("lost"), QuorumChange("online"), NodeJoin(s.node))
        ),
    ),
    Scenario(
        "copy lost",
        {OnlineClusterResource, ClusterResourceControl, LoseStoredCopy},
        {RuleID.RESTORE_BEFORE_ONLINE},
        lambda s: (
            s.add_checkpoint()
            .then(LoseStoredCopy(s.resource, s.root))
            .online()
            .then(RecreateCheckpoints(s.resource))
            .restart()
        ),
    ),
)
