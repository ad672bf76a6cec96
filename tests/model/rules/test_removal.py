"""Tests for what deleting a checkpoint or resource removes, and what a backup contains."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules.removal import (
    backup_without_crypto,
    case_insensitive,
    case_sensitive,
    full_backup,
    without_copies,
)
from clusckpt_model.state import Container
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CreateClusterResource,
    CryptGenKey,
    DeleteClusterResource,
    DropStoredCopies,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    QuorumChange,
    RegOpenKeyEx,
    RestoreCheckpoint,
    RestoreClusterDatabase,
)
from tests.support.model.drive import ADD, ADD_CRYPTO, DELETE, DELETE_CRYPTO, Driver, rules_with

KEY, OTHER = "Software\\Acme", "Software\\Other"
BOX = "1\\\\Box"


def cluster_with(**choices: str) -> Driver:
    """A cluster, under these choices, in which A has two roots and a container on N1."""
    cluster = Driver(rules_with({AmbiguityID[name]: choice for name, choice in choices.items()}))
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    cluster.control("A", ADD_CRYPTO, BOX)
    for key in (KEY, OTHER):
        cluster.write("N1", key, "first")
        cluster.control("A", ADD, key)
    return cluster


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
@pytest.mark.parametrize(
    ("choice", "left"), [("registry-untouched", "first"), ("registry-removed", None)]
)
def test_resource_deletion_keeps_or_removes_local_trees(choice: str, left: str | None) -> None:
    """The trees of a deleted resource stay on its node, or are removed there (A32)."""
    cluster = cluster_with(A32=choice)
    cluster.write("N2", KEY, "elsewhere")
    cluster.do(DeleteClusterResource("A"))

    assert cluster.value("N1", KEY) == left
    assert cluster.value("N2", KEY) == "elsewhere"
    assert len(cluster.state.copies) == 0
    assert len(cluster.state.nodes[fold("N1")].containers) == 1


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_copies_can_outlive_their_resource() -> None:
    """Where a deletion takes two steps, the copies stay until the second one (A42)."""
    cluster = cluster_with(A42="two-steps")
    assert not cluster.can(DropStoredCopies("A"))
    cluster.do(DeleteClusterResource("A"))

    assert len(cluster.state.copies) == 3
    assert cluster.by_itself() == [DropStoredCopies("A")]
    cluster.do(DropStoredCopies("A"))
    assert len(cluster.state.copies) == 0
    assert not cluster.can(DropStoredCopies("A"))


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_one_step_deletion_leaves_no_copies_to_drop() -> None:
    """Where a deletion takes one step, no second one can follow (A42)."""
    cluster = cluster_with(A42="one-step")
    cluster.do(DeleteClusterResource("A"))

    assert not cluster.can(DropStoredCopies("A"))


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_recreated_resource_does_not_inherit_copies() -> None:
    """A resource created under the name of a deleted one does not get its copies (A42, A4)."""
    cluster = cluster_with(A42="two-steps", A4="on-change-only", A5="nothing-captured")
    cluster.do(OnlineClusterResource("A"))
    cluster.write("N1", KEY, "old")
    cluster.do(OfflineClusterResource("A"))
    cluster.do(DeleteClusterResource("A"))
    cluster.do(CreateClusterResource("A", "GA"))
    cluster.write("N1", KEY, "new")
    cluster.control("A", ADD, KEY)
    cluster.do(OnlineClusterResource("A"))

    assert cluster.value("N1", KEY) == "new"
    assert cluster.copy("A", KEY) is None


def test_only_copies_of_the_named_resource_are_dropped() -> None:
    cluster = cluster_with()
    cluster.write("N2", KEY, "of B")
    cluster.control("B", ADD, KEY)
    state = without_copies(cluster.state, fold("A"))

    assert {resource for resource, _ in state.copies} == {fold("B")}


@pytest.mark.rule("CKPT-DELETE-REGISTRY")
@pytest.mark.parametrize("choice", ["dropped", "kept-until-offline"])
def test_removal_while_stopped_drops_the_copy(choice: str) -> None:
    """Removing a checkpoint of a stopped resource drops its stored copy (A33)."""
    cluster = cluster_with(A33=choice)
    cluster.control("A", DELETE, KEY)

    assert cluster.copy("A", KEY) is None
    assert cluster.copied("A", OTHER) == "first"


@pytest.mark.rule("CKPT-DELETE-REGISTRY")
def test_removal_while_online_drops_the_copy() -> None:
    """Where the copy is dropped at once, it is gone while the resource is still online (A33)."""
    cluster = cluster_with(A33="dropped")
    cluster.do(OnlineClusterResource("A"))
    cluster.control("A", DELETE, KEY)

    assert cluster.resource_state("A") is ResourceState.ONLINE
    assert cluster.copy("A", KEY) is None


@pytest.mark.rule("CKPT-DELETE-REGISTRY", "CKPT-DELETE-CRYPTO")
@pytest.mark.parametrize(
    "to_rest",
    [
        OfflineClusterResource("A"),
        FailClusterResource("A"),
        NodeCrash("N1"),
        MoveClusterGroup("GA", "N2"),
    ],
)
def test_kept_copy_is_dropped_when_resource_stops(to_rest: AnyEvent) -> None:
    """A kept copy gets no more captures and is dropped when the resource stops (A33)."""
    cluster = cluster_with(A33="kept-until-offline")
    cluster.do(OnlineClusterResource("A"))
    cluster.control("A", DELETE, KEY)
    cluster.control("A", DELETE_CRYPTO, BOX)
    cluster.write("N1", KEY, "second")

    assert cluster.copied("A", KEY) == "first"
    assert cluster.copied_keys("A", BOX) == "k1"
    cluster.do(to_rest)
    assert cluster.copy("A", KEY) is None
    assert cluster.copied_keys("A", BOX) is None
    assert cluster.copied("A", OTHER) == "first"
    if to_rest == NodeCrash("N1"):
        cluster.do(NodeJoin("N1"))
    cluster.do(OnlineClusterResource("A"))
    assert cluster.value("N1", KEY) == "second"


@pytest.mark.rule("CKPT-DELETE-REGISTRY", "CKPT-FAILOVER")
@pytest.mark.parametrize("lost", [QuorumChange("lost"), NodeCrash("N1")])
def test_kept_copy_remains_while_all_nodes_are_down(lost: AnyEvent) -> None:
    """When the last node stops, a kept copy remains until a node rejoins (A33)."""
    cluster = cluster_with(A33="kept-until-offline")
    cluster.do(OnlineClusterResource("A"))
    cluster.control("A", DELETE, KEY)
    cluster.do(NodeCrash("N2"))
    cluster.do(lost)
    assert cluster.copied("A", KEY) == "first"
    if cluster.can(QuorumChange("online")):
        cluster.do(QuorumChange("online"))
    cluster.do(NodeJoin("N2"))

    assert cluster.copy("A", KEY) is None
    assert cluster.copied("A", OTHER) == "first"


@pytest.mark.rule("CKPT-DELETE-REGISTRY", "CKPT-RESTORE-BEFORE-ONLINE")
def test_a_kept_copy_is_not_restored() -> None:
    """Removed while it waits for its restore, a checkpoint is kept and not restored (A33)."""
    cluster = cluster_with(A33="kept-until-offline")
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    cluster.control("A", DELETE, KEY)

    assert cluster.copied("A", KEY) == "first"
    assert not cluster.can(RestoreCheckpoint("A", KEY))
    cluster.do(RegOpenKeyEx("N1", OTHER))
    cluster.do(RestoreCheckpoint("A", OTHER))
    assert cluster.resource_state("A") is ResourceState.FAILED
    assert cluster.copy("A", KEY) is None


@pytest.mark.rule("CKPT-DELETE-REGISTRY", "CKPT-RESTORE-DATABASE")
def test_database_restore_discards_kept_copies() -> None:
    """A restored database starts with every resource offline, so kept copies are gone (A33)."""
    cluster = cluster_with(A33="kept-until-offline")
    cluster.do(OnlineClusterResource("A"))
    cluster.control("A", DELETE, KEY)
    cluster.do(BackupClusterDatabase("D:\\B"))
    cluster.do(NodeCrash("N2"))
    cluster.do(RestoreClusterDatabase("D:\\B", "N1"))

    assert cluster.copy("A", KEY) is None
    assert cluster.copied("A", OTHER) == "first"


@pytest.mark.rule("CKPT-DELETE-REGISTRY", "CKPT-ADD-REGISTRY")
def test_a_root_added_again_is_a_new_checkpoint() -> None:
    """A root that is added again has a fresh copy, and not the one that was kept (A33)."""
    cluster = cluster_with(A33="kept-until-offline")
    cluster.do(OnlineClusterResource("A"))
    cluster.control("A", DELETE, KEY)
    cluster.write("N1", KEY, "second")
    cluster.control("A", ADD, KEY)

    assert cluster.copied("A", KEY) == "second"
    cluster.do(OfflineClusterResource("A"))
    assert cluster.copied("A", KEY) == "second"


@pytest.mark.rule("CKPT-IN-BACKUP")
def test_backup_includes_or_omits_crypto_copies() -> None:
    """A backup has every list, and either all stored copies or only the registry copies (A36)."""
    cluster = cluster_with()
    whole, part = full_backup(cluster.state), backup_without_crypto(cluster.state)

    assert whole.resources == part.resources == cluster.state.resources
    assert whole.copies == cluster.state.copies
    assert len(part.copies) == 2
    assert not any(isinstance(copy, Container) for copy in part.copies.values())


@pytest.mark.rule("CKPT-NAMES-CASELESS")
def test_name_comparison_is_case_sensitive_or_insensitive() -> None:
    """Names that differ only in case are equal or distinct, depending on A9."""
    assert case_insensitive("Software") == case_insensitive("SOFTWARE")
    assert case_sensitive("Software") != case_sensitive("SOFTWARE")
