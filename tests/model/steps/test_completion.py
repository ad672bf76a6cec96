"""Tests that the model explores several orders of restores only when the order matters."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import Transition, rulebook
from clusckpt_model.steps import restore, step
from clusckpt_model.steps.elementary import begin_online
from clusckpt_model.steps.restore import TooManyOrders, finish_online
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    LoseStoredCopy,
    OfflineClusterResource,
    OnlineClusterResource,
    RestoreCheckpoint,
)
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.model.drive import ADD, DELETE, Driver, rules_with

RULES = rulebook(MSCS_PAGE)


def _nested(levels: int) -> Driver:
    """Return a cluster in which A has the given number of nested roots with consistent copies."""
    cluster = Driver()
    path = "Software"
    for level in range(levels):
        path += f"\\L{level}"
        cluster.write("N1", path, f"value {level}")
    for level in range(levels):
        cluster.control("A", ADD, "\\".join(["Software", *(f"L{at}" for at in range(level + 1))]))
    return cluster


def test_consistent_nested_copies_have_one_outcome() -> None:
    """Twenty nested roots with consistent copies give a single outcome quickly."""
    cluster = _nested(20)
    ends = finish_online(RULES, begin_online(Transition(cluster.state), fold("A")), fold("A"))

    assert len(ends) == 1
    assert next(iter(ends)).state.resources[fold("A")].state is ResourceState.ONLINE


def test_conflicting_nested_copies_have_two_outcomes() -> None:
    """Nested roots with conflicting copies give one outcome for each restore order."""
    cluster = _nested(1)
    cluster.write("N1", "Software\\L0\\Inner", "edited offline")
    cluster.control("A", ADD, "Software\\L0\\Inner")
    ends = set()
    for end in finish_online(RULES, begin_online(Transition(cluster.state), fold("A")), fold("A")):
        cluster.state = end.state
        ends.add(cluster.value("N1", "Software\\L0\\Inner"))

    assert ends == {None, "edited offline"}


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.parametrize("is_lost", [False, True], ids=["removed", "lost"])
@pytest.mark.parametrize(
    ("choice", "expected"), [("overwritten", {None}), ("either", {"edited offline"})]
)
def test_data_of_a_nested_root_that_is_dropped_while_pending(
    choice: str, expected: set[str | None], *, is_lost: bool
) -> None:
    """It counts as a change made while online pending (A3)."""
    outer, inner = "Software\\L0", "Software\\L0\\Inner"
    cluster = _nested(1)
    cluster.rules = rules_with({AmbiguityID.A3: choice})
    cluster.write("N1", inner, "edited offline")
    cluster.control("A", ADD, inner)
    cluster.state = begin_online(Transition(cluster.state), fold("A")).state
    cluster.do(RestoreCheckpoint("A", outer))
    cluster.do(RestoreCheckpoint("A", inner))
    if is_lost:
        cluster.do(LoseStoredCopy("A", inner))
    else:
        cluster.control("A", DELETE, inner)
    ends = set()
    for end in finish_online(cluster.rules, Transition(cluster.state), fold("A")):
        cluster.state = end.state
        ends.add(cluster.value("N1", inner))

    assert ends == expected


def test_too_many_restore_orders_raise_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    """Exceeding MAX_ORDERS raises TooManyOrders instead of dropping outcomes."""
    monkeypatch.setattr(restore, "MAX_ORDERS", 1)
    cluster = _nested(1)
    cluster.write("N1", "Software\\L0\\Inner", "edited offline")
    cluster.control("A", ADD, "Software\\L0\\Inner")

    with pytest.raises(
        TooManyOrders, match="more than 1 outcomes are possible when A comes online"
    ):
        step(cluster.state, OnlineClusterResource("A"))


def test_a_resource_without_checkpoints_just_comes_online() -> None:
    """There is exactly one outcome, also when the resource comes online a second time."""
    cluster = Driver()
    for event in (OnlineClusterResource("B"), OfflineClusterResource("B")):
        cluster.do(event)

    assert cluster.resource_state("B") is ResourceState.OFFLINE


def test_absent_outer_copy_conflicts_with_inner_copy() -> None:
    """An absent outer root and an existing inner root give two outcomes (A6, A22)."""
    cluster = Driver(rules_with({AmbiguityID.A6: "succeeds-empty"}))
    cluster.control("A", ADD, "Software\\Outer")
    cluster.write("N1", "Software\\Outer\\Inner", "made later")
    cluster.control("A", ADD, "Software\\Outer\\Inner")
    ends = set()
    for end in finish_online(
        cluster.rules, begin_online(Transition(cluster.state), fold("A")), fold("A")
    ):
        cluster.state = end.state
        ends.add(cluster.value("N1", "Software\\Outer\\Inner"))

    assert ends == {None, "made later"}
