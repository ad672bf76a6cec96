"""Tests for a root that is deleted and recreated while its resource is online (A45)."""

import pytest

from clusckpt.core.names import fold
from clusckpt.core.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_spec.ambiguities import AmbiguityID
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
from tests.drive import ADD, DELETE, Driver, rules_with, with_root

ROOT = "Software\\Acme"
FOLLOWED = rules_with({AmbiguityID.A45: "followed"}, WINDOWS_OBSERVED)
EITHER = rules_with({AmbiguityID.A45: "either"}, WINDOWS_OBSERVED)


def made_anew(
    rules: Rulebook = WINDOWS_OBSERVED_RULES, root: str = ROOT, deleted: str = ROOT
) -> Driver:
    """A is online with a root; a key is deleted, and the root has the value second after that."""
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
def test_what_has_to_be_captured(rules: Rulebook, copied: str) -> None:
    """The new key has to be captured in time, and saved at an offline, only if it is followed."""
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
def test_what_may_be_captured(rules: Rulebook, copied: str, logged: list[int]) -> None:
    """A try fails as it did without the root; where both is allowed, it may succeed each time."""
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
def test_which_deletions_count(root: str, deleted: str, copied: str) -> None:
    """A key above the root takes the root with it; a key below the root does not."""
    cluster = Driver(WINDOWS_OBSERVED_RULES)
    cluster.write("N1", f"{ROOT}\\Sub", "first")
    cluster.write("N1", root, "first")
    cluster.control("A", ADD, root)
    cluster.do(OnlineClusterResource("A"))
    cluster.do(RegDeleteTree("N1", deleted))
    cluster.write("N1", root, "second")
    cluster.do(CaptureDelayPasses())

    assert cluster.copied("A", root) == copied


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-OFFLINE-OVERWRITTEN")
def test_followed_again_after_an_online() -> None:
    """The next online restores the last good copy, and its key is followed."""
    cluster = made_anew()
    cluster.do(OfflineClusterResource("A"))
    cluster.do(OnlineClusterResource("A"))
    restored = cluster.value("N1", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (restored, cluster.copied("A", ROOT)) == ("first", "third")


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-ADD-REGISTRY")
def test_a_checkpoint_that_is_added_again_is_a_new_one() -> None:
    """An add opens the key that is there: its copy is new, and the key is followed."""
    cluster = made_anew()
    cluster.control("A", DELETE, ROOT)
    cluster.control("A", ADD, ROOT)
    added = cluster.copied("A", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (added, cluster.copied("A", ROOT)) == ("second", "third")


@pytest.mark.rule("CKPT-ROOT-DELETED", "CKPT-KB-CAPTURE-AT-ADD")
def test_the_recovery_tool_copies_what_is_there() -> None:
    """The tool reads the key by its name; the service goes on to hold the deleted one."""
    cluster = made_anew()
    cluster.do(RecreateCheckpoints("A"))
    recreated = cluster.copied("A", ROOT)
    cluster.write("N1", ROOT, "third")
    cluster.do(CaptureDelayPasses())

    assert (recreated, cluster.copied("A", ROOT)) == ("second", "second")


@pytest.mark.rule("CKPT-ROOT-DELETED")
def test_only_an_online_resource_loses_its_root() -> None:
    """A key that is deleted at rest, or on another node, is nothing that the service holds."""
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
