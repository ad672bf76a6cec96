"""Tests for the status codes and checkpoint effects of the resource API calls."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, find, key_path, value_of
from clusckpt_model.rules import KB174070_RULES, MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_model.steps import internal_events, step
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    BringOnline,
    CreateClusterResource,
    DeleteClusterResource,
    Died,
    DllOnline,
    FailClusterResource,
    NodeCrash,
    Observe,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetValueEx,
    RestoreCheckpoint,
)
from tests.support.model.drive import ADD, Driver, rules_with, with_root

KEY = "Software\\Acme"


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A has a checkpoint on N1."""
    return with_root()


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_online_status_depends_on_resource_state(cluster: Driver) -> None:
    """The call succeeds or returns ERROR_IO_PENDING if offline, and is rejected while pending."""
    event = OnlineClusterResource("A")

    assert cluster.statuses(event) == {Status.ERROR_SUCCESS, Status.ERROR_IO_PENDING}
    cluster.do(event, Status.ERROR_IO_PENDING)
    assert cluster.resource_state("A") is ResourceState.ONLINE_PENDING
    assert cluster.statuses(event) == {Status.ERROR_INVALID_STATE}


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_offline_status_depends_on_resource_state(cluster: Driver) -> None:
    """Offline succeeds if already offline, is rejected while pending, and reports a failure."""
    event = OfflineClusterResource("A")

    assert cluster.statuses(event) == {Status.ERROR_SUCCESS}
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    assert cluster.statuses(event) == {Status.ERROR_INVALID_STATE}
    cluster.do(FailClusterResource("A"))
    assert cluster.statuses(event) == {Status.ERROR_RESOURCE_FAILED, Status.ERROR_SUCCESS}


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_a_reading_can_require_an_error_for_stopping_a_failed_resource() -> None:
    cluster = with_root(rules_with({AmbiguityID.A46: "resource-failed"}))
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    cluster.do(FailClusterResource("A"))

    assert cluster.statuses(OfflineClusterResource("A")) == {Status.ERROR_RESOURCE_FAILED}


@pytest.mark.rule("CKPT-DELETE-STATES", "CKPT-DELETED-WITH-RESOURCE")
def test_only_a_stopped_resource_can_be_deleted(cluster: Driver) -> None:
    """An offline resource is deleted with its stored copy, and is unknown afterwards."""
    cluster.do(OnlineClusterResource("A"))
    cluster.do(DeleteClusterResource("A"), Status.ERROR_RESOURCE_ONLINE)
    cluster.do(OfflineClusterResource("A"), Status.ERROR_SUCCESS)
    cluster.do(DeleteClusterResource("A"))

    assert cluster.copy("A", KEY) is None
    assert cluster.value("N1", KEY) == "first"
    assert cluster.statuses(DeleteClusterResource("A")) == {Status.ERROR_RESOURCE_NOT_FOUND}


@pytest.mark.rule("CKPT-DELETE-STATES")
def test_resource_with_dependents_cannot_be_deleted() -> None:
    needed = Resource("A", group="GA")
    needing = Resource("B", group="GA", dependencies=("A",))
    cluster = Driver(MSCS_PAGE_RULES, needed, needing)
    event = DeleteClusterResource("A")

    assert cluster.statuses(event) == {Status.ERROR_DEPENDENT_RESOURCE_EXISTS}


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE", "CKPT-KB-RESTORE-AT-ONLINE")
def test_online_waits_for_the_restore(cluster: Driver) -> None:
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)

    assert step(cluster.state, DllOnline("A")) == frozenset()
    cluster.do(RestoreCheckpoint("A", KEY))
    cluster.do(DllOnline("A"))
    assert cluster.resource_state("A") is ResourceState.ONLINE


@pytest.mark.rule("CKPT-OFFLINE-OVERWRITTEN")
def test_a_change_while_pending_is_overwritten_too(cluster: Driver) -> None:
    """A change after the restore and before online makes the resource wait once more (A3)."""
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    cluster.do(RestoreCheckpoint("A", KEY))
    cluster.write("N1", KEY, "meanwhile")

    assert step(cluster.state, DllOnline("A")) == frozenset()
    cluster.do(RestoreCheckpoint("A", KEY))
    assert cluster.value("N1", KEY) == "first"


@pytest.mark.rule("CKPT-TREE-REPLACED")
def test_a_restore_does_not_merge(cluster: Driver) -> None:
    """A subkey that the copy does not have is gone after a restore."""
    cluster.write("N1", KEY + "\\Local", "only here")
    cluster.do(OnlineClusterResource("A"))

    assert cluster.value("N1", KEY + "\\Local") is None
    assert cluster.value("N1", KEY) == "first"


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-KB-CAPTURE-ONLINE")
def test_subkeys_are_captured(cluster: Driver) -> None:
    """A change below the root while online is in the copy of the whole tree."""
    cluster.do(OnlineClusterResource("A"))
    cluster.write("N1", KEY + "\\Sub\\Deeper", "new")
    copy = cluster.copy("A", KEY)

    assert isinstance(copy, RegistryKey)
    assert find(copy, ("Sub", "Deeper")) == EMPTY_KEY.with_value(value_of("v", "new"))


@pytest.mark.rule("CKPT-ROOT-DELETED")
def test_a_deleted_root_keeps_the_last_copy(cluster: Driver) -> None:
    """Deleting the root while online leaves the last good copy, which the next online restores."""
    cluster.do(OnlineClusterResource("A"))
    cluster.do(RegDeleteTree("N1", KEY))
    cluster.do(OfflineClusterResource("A"))
    cluster.do(OnlineClusterResource("A"))

    assert cluster.value("N1", KEY) == "first"


@pytest.mark.rule("CKPT-KB-SAVE-AT-OFFLINE")
@pytest.mark.parametrize(
    ("rules", "kept"), [(MSCS_PAGE_RULES, {"outer", "inner"}), (KB174070_RULES, {"inner"})]
)
def test_offline_save_is_observable_with_nested_roots(rules: Rulebook, kept: set[str]) -> None:
    """Only copies of nested roots that disagree show whether an orderly offline saves them.

    Given an outer root and an inner one that was added after an offline change, whichever copy
    is restored last wins; an offline that saves makes both copies what was there at the end.
    """
    cluster = Driver(rules)
    inner = KEY + "\\Inner"
    cluster.write("N1", inner, "outer")
    cluster.control("A", ADD, KEY)
    cluster.write("N1", inner, "inner")
    cluster.control("A", ADD, inner)
    for outcome in step(cluster.state, OnlineClusterResource("A"), cluster.rules):
        cluster.state = outcome.state
        if outcome.status is Status.ERROR_SUCCESS and cluster.value("N1", inner) == "inner":
            break
    cluster.do(OfflineClusterResource("A"))
    ends = set()
    for outcome in step(cluster.state, OnlineClusterResource("A"), cluster.rules):
        cluster.state = outcome.state
        if outcome.status is Status.ERROR_SUCCESS:
            ends.add(cluster.value("N1", inner))

    assert ends == kept


def test_restart_requires_persistent_state_online(cluster: Driver) -> None:
    """The service brings a failed resource back only while its persistent state is Online."""
    assert step(cluster.state, BringOnline("A")) == frozenset()
    cluster.do(OnlineClusterResource("A"))
    cluster.do(FailClusterResource("A"))
    assert len(step(cluster.state, BringOnline("A"))) == 1


@pytest.mark.parametrize(
    "event",
    [
        OnlineClusterResource("X"),
        OfflineClusterResource("X"),
        FailClusterResource("X"),
        DeleteClusterResource("X"),
    ],
)
def test_unknown_resource_returns_resource_not_found(cluster: Driver, event: AnyEvent) -> None:
    assert cluster.statuses(event) == {Status.ERROR_RESOURCE_NOT_FOUND}


@pytest.mark.rule("CKPT-ONLINE-STATES", "CKPT-OFFLINE-STATES")
def test_online_and_offline_succeed_if_already_in_that_state(cluster: Driver) -> None:
    assert cluster.do(OfflineClusterResource("A")).moves == ()
    cluster.do(OnlineClusterResource("A"))

    assert cluster.statuses(OnlineClusterResource("A")) == {
        Status.ERROR_SUCCESS,
        Status.ERROR_IO_PENDING,
    }
    assert cluster.do(OnlineClusterResource("A")).moves == ()


@pytest.mark.rule("CKPT-ONLINE-STATES")
def test_online_without_a_host_still_sets_persistent_state(cluster: Driver) -> None:
    cluster.do(NodeCrash("N1"))
    cluster.do(OnlineClusterResource("A"), Status.UNSPECIFIED_FAILURE)

    assert cluster.state.resources[fold("A")].persistent_online
    assert cluster.resource_state("A") is ResourceState.OFFLINE


@pytest.mark.rule("CKPT-OFFLINE-STATES")
def test_stopped_resource_cannot_fail(cluster: Driver) -> None:
    assert cluster.statuses(FailClusterResource("A")) == {Status.UNSPECIFIED_FAILURE}
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    cluster.do(FailClusterResource("A"))

    assert cluster.resource_state("A") is ResourceState.FAILED


@pytest.mark.rule("CKPT-DELETE-STATES")
def test_a_pending_resource_is_not_deleted(cluster: Driver) -> None:
    """A failed resource can be deleted, unlike one that is coming online."""
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    assert cluster.statuses(DeleteClusterResource("A")) == {Status.UNSPECIFIED_FAILURE}
    cluster.do(FailClusterResource("A"))
    cluster.do(DeleteClusterResource("A"))

    assert fold("A") not in cluster.state.resources


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_recreated_resource_is_offline_without_checkpoints(cluster: Driver) -> None:
    cluster.do(DeleteClusterResource("A"))
    cluster.do(CreateClusterResource("a", "GA"))
    resource = cluster.state.resources[fold("A")]

    assert (resource.name, len(resource.checkpoints)) == ("a", 0)
    assert resource.possible_owners == {fold("N1"), fold("N2")}
    assert cluster.resource_state("A") is ResourceState.OFFLINE


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_create_requires_group_unused_name_and_active_owner(cluster: Driver) -> None:
    assert cluster.statuses(CreateClusterResource("C", "GX")) == {Status.ERROR_GROUP_NOT_FOUND}
    assert cluster.statuses(CreateClusterResource("A", "GA")) == {Status.UNSPECIFIED_FAILURE}
    cluster.do(NodeCrash("N1"))

    assert cluster.statuses(CreateClusterResource("C", "GA")) == {Status.UNSPECIFIED_FAILURE}


def test_service_does_not_start_unknown_or_offline_resource(cluster: Driver) -> None:
    assert not cluster.can(BringOnline("X"))
    assert not cluster.can(BringOnline("A"))


def test_a_death_saves_nothing_and_starts_nothing(cluster: Driver) -> None:
    rules = WINDOWS_OBSERVED_RULES
    cluster.do(OnlineClusterResource("A"))
    (written,) = step(cluster.state, RegSetValueEx("N1", KEY, "late", 1), rules)
    (died,) = step(written.state, Died("A"), rules)

    assert died.state.resource_state("A") == "Offline"
    assert find(died.state.nodes[fold("N1")].registry, key_path(KEY)).values.get(fold("late"))
    assert "late" not in died.state.stored_copy("A", KEY)[KEY]
    assert list(internal_events(died.state, rules)) == []
    assert cluster.statuses(Died("X")) == {Status.ERROR_RESOURCE_NOT_FOUND}


def test_an_observation_changes_nothing(cluster: Driver) -> None:
    assert [outcome.state for outcome in step(cluster.state, Observe())] == [cluster.state]
