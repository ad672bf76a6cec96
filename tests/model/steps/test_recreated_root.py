"""Tests for a root that is deleted and recreated while its resource is online (A45)."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    CaptureCheckpoint,
    CaptureDelayPasses,
    FailClusterResource,
    OfflineClusterResource,
    OnlineClusterResource,
    RecreateCheckpoints,
    RegDeleteTree,
)
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.model.drive import ADD, DELETE, Driver, rules_with, with_root

ROOT = "Software\\Acme"
FOLLOWED = rules_with({AmbiguityID.A45: "followed"}, WINDOWS_OBSERVED)
EITHER = rules_with({AmbiguityID.A45: "either"}, WINDOWS_OBSERVED)


def made_anew(
    rules: Rulebook = WINDOWS_OBSERVED_RULES, root: str = ROOT, deleted: str = ROOT
) -> Driver:
    """Return a cluster where A is online, a key was deleted, and the root now holds `second`."""
    cluster = Driver(rules)
    cluster.write("N1", root, "first")
    cluster.control("A", ADD, root)
    cluster.do(OnlineClusterResource("A"))
    cluster.do(RegDeleteTree("N1", deleted))
    cluster.write("N1", root, "second")
    return cluster


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize(
    ("rules", "copied"),
    [(WINDOWS_OBSERVED_RULES, "first"), (FOLLOWED, "second"), (EITHER, "first")],
)
def test_recreated_root_must_be_captured_only_if_monitored(rules: Rulebook, copied: str) -> None:
    """The delay and the offline save capture the recreated root only if it is monitored."""
    cluster = made_anew(rules)
    cluster.do(CaptureDelayPasses())
    after_the_delay = cluster.copied("A", ROOT)
    cluster.do(OfflineClusterResource("A"))

    assert (after_the_delay, cluster.copied("A", ROOT)) == (copied, copied)


@pytest.mark.rule("CKPT-ROOT-DELETED")
@pytest.mark.parametrize(
    ("rules", "copied", "logged"),
    [(WINDOWS_OBSERVED_RULES, "first", [1080]), (EITHER, "second", [])],
)
def test_capture_attempt_on_recreated_root_depends_on_choice(
    rules: Rulebook, copied: str, logged: list[int]
) -> None:
    """A capture attempt fails as for a missing root, or may succeed if the choice allows."""
    cluster = made_anew(rules)
    outcome = cluster.do(CaptureCheckpoint("A", ROOT))

    assert cluster.copied("A", ROOT) == copied
    assert [entry.id for entry in outcome.logged] == logged
    assert cluster.can(CaptureCheckpoint("A", ROOT))


@pytest.mark.rule("CKPT-ROOT-DELETED")
@pytest.mark.parametrize(
    ("root", "deleted", "copied"),
    [(f"{ROOT}\\Sub", ROOT, "first"), (ROOT, f"{ROOT}\\Sub", "second")],
)
def test_deleting_ancestor_but_not_subkey_deletes_the_root(
    root: str, deleted: str, copied: str
) -> None:
    """Deleting an ancestor of the root deletes the root; deleting a subkey does not."""
    cluster = Driver(WINDOWS_OBSERVED_RULES)
    cluster.write("N1", f"{ROOT}\\Sub", "first")
    cluster.write("N1", root, "first")
    cluster.control("A", ADD, root)
    cluster.do(OnlineClusterResource("A"))
    cluster.do(RegDeleteTree("N1", deleted))
    cluster.write("N1", root, "second")
    cluster.do(CaptureDelayPasses())

    assert cluster.copied("A", root) == copied


@pytest.mark.rule("CKPT-ROOT-DELETED")
def test_monitoring_resumes_after_next_online() -> None:
    """The next online restores the last good copy and monitors its key again."""
    cluster = made_anew()
    cluster.do(OfflineClusterResource("A"))
    cluster.do(OnlineClusterResource("A"))
    restored = cluster.value("N1", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (restored, cluster.copied("A", ROOT)) == ("first", "third")


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-ADD-REGISTRY")
def test_re_adding_checkpoint_resumes_monitoring() -> None:
    """Adding the checkpoint again takes a new copy and monitors the current key."""
    cluster = made_anew()
    cluster.control("A", DELETE, ROOT)
    cluster.control("A", ADD, ROOT)
    added = cluster.copied("A", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (added, cluster.copied("A", ROOT)) == ("second", "third")


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-KB-CAPTURE-AT-ADD")
def test_recovery_tool_copies_the_recreated_root() -> None:
    """The tool opens the key by name, but the service keeps its handle to the deleted key."""
    cluster = made_anew()
    cluster.do(RecreateCheckpoints("A"))
    recreated = cluster.copied("A", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (recreated, cluster.copied("A", ROOT)) == ("second", "second")


@pytest.mark.rule("CKPT-ROOT-DELETED")
def test_deletion_stops_monitoring_only_on_the_online_owner() -> None:
    """Deleting the root while stopped, or on another node, does not affect monitoring."""
    cluster = with_root(WINDOWS_OBSERVED_RULES)
    cluster.do(RegDeleteTree("N1", ROOT))
    cluster.do(OnlineClusterResource("A"))
    cluster.write("N2", ROOT, "elsewhere")
    cluster.do(RegDeleteTree("N2", ROOT))
    held = cluster.state.resources[fold("A")].severed
    cluster.do(RegDeleteTree("N1", ROOT))
    lost = cluster.state.resources[fold("A")].severed
    cluster.do(FailClusterResource("A"))

    assert (len(held), len(lost)) == (0, 1)
    assert cluster.resource_state("A") is ResourceState.FAILED
    assert cluster.state.resources[fold("A")].severed == frozenset()


def test_the_released_name_of_the_optional_capture_still_works() -> None:
    choices = {choice.name for choice in AMBIGUITIES[AmbiguityID.A45].choices}

    readings = {choice: rules_with({AmbiguityID.A45: choice}).reading for choice in choices}
    assert {c for c in choices if readings[c].may_monitor_recreated_root} == {"either"}
