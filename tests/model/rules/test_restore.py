"""Tests that a restore replaces the tree on the owner and on no other node."""

from dataclasses import replace

import pytest

from clusckpt import ReferenceCluster, step
from clusckpt_model.names import fold
from clusckpt_model.registry import EMPTY_KEY, find, value_of
from clusckpt_model.rules import Transition
from clusckpt_model.rules.restore import (
    every_checkpoint,
    every_stored_copy,
    find_blocker,
    no_restores,
    owner_node,
    replace_tree,
    unless_same_node,
    write_stored_copy,
)
from clusckpt_model.state import Checkpoint, Container, NoTree
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import (
    CryptGenKey,
    CryptSetProvParam,
    DllOnline,
    LoseStoredCopy,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegOpenKeyEx,
    RegSetKeySecurity,
    RestoreCheckpoint,
)
from tests.support.model.drive import ADD, ADD_CRYPTO, Driver, rules_with

KEY = "Software\\Acme"
BOX = "1\\\\Box"
SAME_BOX = "1\\Microsoft Strong Cryptographic Provider\\box"
A, N1, N2 = fold("A"), fold("N1"), fold("N2")


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A has a root and a container on N1."""
    driver = Driver()
    driver.write("N1", KEY, "first")
    driver.do(CryptGenKey("N1", BOX, "k1"))
    driver.control("A", ADD, KEY)
    driver.control("A", ADD_CRYPTO, BOX)
    return driver


def listed(cluster: Driver) -> tuple[Checkpoint, Checkpoint]:
    """The container and the root on the list of A."""
    crypto, root = sorted(cluster.state.resources[A].checkpoints)
    entries = cluster.state.resources[A].checkpoints
    return entries[crypto], entries[root]


@pytest.mark.rule("CKPT-TREE-REPLACED")
def test_the_copy_replaces_the_tree() -> None:
    """Anything that is not in the stored copy is deleted."""
    there, copy = (EMPTY_KEY.with_value(value_of("v", text)) for text in ("local", "stored"))

    assert replace_tree(there, copy) == copy
    assert replace_tree(None, copy) == copy


def test_copy_is_restored_to_its_root_or_container(cluster: Driver) -> None:
    """A tree goes back under its root, and keys into the container of the same name."""
    box, root = listed(cluster)
    transition = write_stored_copy(Transition(cluster.state), N2, A, root)
    transition = write_stored_copy(transition, N2, A, box)
    node = transition.state.nodes[N2]

    assert find(node.registry, root.root) == cluster.copy("A", KEY)
    assert list(node.containers.values()) == [Container("k1")]
    assert [change.subject for change in transition.changes] == [N2, N2]


def test_restoring_copy_of_missing_tree_removes_the_root(cluster: Driver) -> None:
    """Restoring the copy of a tree that did not exist deletes the root (A6)."""
    _, root = listed(cluster)
    nothing_there = cluster.state.copies.insert((A, root.name), NoTree())
    transition = write_stored_copy(
        Transition(replace(cluster.state, copies=nothing_there)), N1, A, root
    )

    assert find(transition.state.nodes[N1].registry, root.root) is None


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_restore_changes_only_the_owner_node(cluster: Driver) -> None:
    """Restores go to the owner of the group, also after a move; other nodes stay stale (A31)."""
    cluster.do(OnlineClusterResource("A"))

    assert owner_node(cluster.state, A) == N1
    assert cluster.value("N2", KEY) is None
    cluster.do(MoveClusterGroup("GA", "N2"))
    assert owner_node(cluster.state, A) == N2
    assert cluster.value("N2", KEY) == "first"


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_missing_copy_is_required_only_when_fatal(cluster: Driver) -> None:
    """The resource waits for a missing copy only if a missing copy is fatal (A27)."""
    box, root = listed(cluster)
    cluster.do(LoseStoredCopy("A", KEY))

    assert every_stored_copy(cluster.state, A) == {box.name}
    assert every_checkpoint(cluster.state, A) == {box.name, root.name}
    assert no_restores(cluster.state, A) == frozenset()


def test_product_can_skip_restore_on_the_same_node(cluster: Driver) -> None:
    """A product may restore nothing where the resource was last offline (RestoreLocally)."""
    box, root = listed(cluster)
    resource = cluster.state.resources[A]
    here = cluster.state.with_resource(A, replace(resource, left=N1))
    there = cluster.state.with_resource(A, replace(resource, left=N2))

    assert unless_same_node(every_stored_copy, here, A) == frozenset()
    assert unless_same_node(every_stored_copy, there, A) == {box.name, root.name}


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_open_denied_or_locked_target_blocks_restore(cluster: Driver) -> None:
    """An open or denied key blocks a tree restore; a lock blocks a container restore."""
    box, root = listed(cluster)
    assert find_blocker(cluster.state, A, N1, root) is None
    assert find_blocker(cluster.state, A, N1, box) is None
    cluster.write("N1", KEY + "\\Sub", "open")
    cluster.do(RegOpenKeyEx("N1", KEY + "\\Sub"))
    cluster.do(CryptSetProvParam("N1", BOX, writable=False))

    assert find_blocker(cluster.state, A, N1, root) == (("SOFTWARE", "ACME", "SUB"),)
    assert find_blocker(cluster.state, A, N1, box) == ()
    cluster.do(RegSetKeySecurity("N1", KEY, writable=False))
    assert find_blocker(cluster.state, A, N1, root) == (("SOFTWARE", "ACME"),)
    assert find_blocker(cluster.state, A, N2, root) is None


@pytest.mark.rule("CKPT-INSTANCES", "CKPT-CRYPTO-CONTAINERS")
@pytest.mark.parametrize(("name", "keys"), [(SAME_BOX, "k2"), ("1\\\\Other", None)])
def test_container_restore_is_captured_under_an_alias(name: str, keys: str | None) -> None:
    """A restore is captured by an online resource that has the same container, however named."""
    cluster = Driver(rules_with({AmbiguityID.A39: "monitored"}))
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    cluster.control("A", ADD_CRYPTO, BOX)
    cluster.do(OnlineClusterResource("A"))
    cluster.do(CryptGenKey("N2", name, "k2"))
    cluster.control("B", ADD_CRYPTO, name)
    cluster.do(OnlineClusterResource("B"))
    cluster.do(OfflineClusterResource("B"))
    cluster.do(MoveClusterGroup("GB", "N1"))

    assert cluster.copied_keys("A", BOX) == "k1"
    cluster.do(OnlineClusterResource("B"))
    assert cluster.copied_keys("A", BOX) == (keys or "k1")


def test_container_restore_changes_no_registry_tree() -> None:
    """The restore of a container changes no tree that another resource has a checkpoint of."""
    cluster = Driver()
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    cluster.write("N1", KEY, "first")
    cluster.control("A", ADD, KEY)
    cluster.control("A", ADD_CRYPTO, BOX)
    outcome = cluster.do(OnlineClusterResource("A"))

    assert [move.action for move in outcome.moves].count("restore") == 2
    assert cluster.copied("A", KEY) == "first"


def test_a_registry_restore_leaves_the_restored_container_of_another_resource():
    cluster = ReferenceCluster(resources={"A": [], "B": [KEY]}, containers={"A": [BOX]})
    starts = step(cluster.snapshot, OnlineClusterResource("A"))
    pending = next(start.state for start in starts if len(start.moves) == 1)
    (restored,) = step(pending, RestoreCheckpoint("A", BOX))
    starts = step(restored.state, OnlineClusterResource("B"))
    after_b = next(start.state for start in starts if start.state.resource_state("B") == "Online")

    outcomes = step(after_b, DllOnline("A"))

    assert "Online" in {outcome.state.resource_state("A") for outcome in outcomes}
