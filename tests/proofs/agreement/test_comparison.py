"""The model and the transition system agree in both directions in every finite scope."""

from dataclasses import replace

import pytest

from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_model.rules.removal import delete_with_copies
from clusckpt_model.state import ClusterState
from clusckpt_proofs.agreement import FINITE_SCOPES, Comparison, FiniteScope, compare
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_spec.readings import READINGS

PINNED = {
    "one node, backup": (2526, 282, 42978, 1780),
    "two nodes, one key": (2052, 828, 46902, 7104),
    "one possible owner": (3072, 444, 59784, 2912),
    "nested roots": (212, 140, 3689, 770),
    "a key beside nested ones": (354, 354, 7042, 2273),
    "nested roots on two nodes": (1644, 606, 39300, 4634),
    "nested roots, saved": (897, 750, 19718, 6026),
    "shared root": (1079, 764, 27769, 6240),
    "nested roots of two resources": (2235, 2235, 57965, 16467),
    "open handles": (345, 295, 7719, 2254),
    "lost copies": (1044, 378, 25302, 3426),
    "open handles on two nodes": (400, 200, 8240, 1610),
    "lost copies of nested roots": (78, 78, 1297, 404),
    "lost copies of two resources": (32, 32, 528, 184),
    "failover of two resources": (152, 64, 3128, 240),
    "one group": (6144, 940, 184256, 0),
    "ms-cmrp, one key": (5112, 1404, 124998, 13680),
    "ms-cmrp, hindrances": (430, 230, 9458, 2012),
    "ms-cmrp, shared root": (1409, 549, 36829, 4515),
    "observed, one key": (7668, 2124, 188562, 21264),
    "observed, hindrances": (662, 384, 14562, 3382),
    "observed, nested roots": (1956, 921, 41222, 7267),
    "observed, shared root": (2268, 1170, 59560, 10134),
    "observed, backup": (3272, 178, 54164, 1146),
    "vcs-regrep": (3314, 910, 74528, 7020),
    "live-pair": (2580, 744, 59106, 0),
}
"""States of model and system, then steps of both; a change here is a change of the rules."""

SMALLEST = next(scope for scope in FINITE_SCOPES if scope.name == "nested roots")


@pytest.mark.long(
    keep=[
        "lost copies of nested roots",
        "lost copies of two resources",
        "ms-cmrp, hindrances",
        "failover of two resources",
    ]
)
@pytest.mark.gate(
    keep=[
        "nested roots",
        "a key beside nested ones",
        "open handles",
        "open handles on two nodes",
        "lost copies of nested roots",
        "lost copies of two resources",
        "failover of two resources",
        "ms-cmrp, hindrances",
        "observed, hindrances",
    ]
)
@pytest.mark.parametrize(
    "scope",
    FINITE_SCOPES,
    ids=lambda scope: scope.name,
)
def test_model_and_transition_system_agree(scope: FiniteScope) -> None:
    """In every state of a finite scope, both allow the same steps."""
    assert compare(scope) == Comparison(*PINNED[scope.name], disagreement=None)


def test_every_scope_has_pinned_results() -> None:
    assert {scope.name for scope in FINITE_SCOPES} == set(PINNED)


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_model_that_never_captures_disagrees() -> None:
    """It reaches a different state after a write."""
    lazy = replace(MSCS_PAGE_RULES, capture=lambda transition, _node, _changed: transition)
    found = compare(SMALLEST, lazy).disagreement

    assert found is not None
    assert found.reason == "the transition system reaches a different state"
    assert found.event is not None


@pytest.mark.rule("CKPT-RESTORE-BEFORE-ONLINE")
def test_model_that_skips_restore_disagrees() -> None:
    """It takes a step that the transition system does not allow."""
    hasty = replace(MSCS_PAGE_RULES, waits=lambda _state, _resource: frozenset())
    found = compare(SMALLEST, hasty).disagreement

    assert found is not None
    assert found.reason.startswith("the transition system does not allow ('complete_online'")


@pytest.mark.rule("CKPT-DELETED-WITH-RESOURCE")
def test_a_model_that_keeps_copies_disagrees() -> None:
    """A model that keeps the copies of a deleted resource reaches a different state."""

    def keeping(state: ClusterState, resource: Folded) -> ClusterState:
        return replace(delete_with_copies(state, resource), copies=state.copies)

    found = compare(SMALLEST, replace(MSCS_PAGE_RULES, deletion=keeping)).disagreement

    assert found is not None
    assert found.reason == "the transition system reaches a different state"


def test_step_missing_from_model_is_detected() -> None:
    """A scope that omits an event lacks a step of the transition system."""
    without = replace(SMALLEST, left_out=SMALLEST.left_out | {"RestoreCheckpoint"})
    found = compare(without).disagreement

    assert found is not None
    assert found.instance is not None
    assert found.reason == "the reference model has no event for this step"
    assert found.instance[0] == "restore"


def test_abstraction_ignores_persistent_state() -> None:
    state = SMALLEST.start
    resource = replace(state.resources[fold("R1")], persistent_online=True)
    other = state.with_resource(fold("R1"), resource)
    abstraction = Abstraction(SMALLEST)

    assert state != other
    assert abstraction.state(state) == abstraction.state(other)


def test_every_built_in_reading_has_a_scope() -> None:
    assert {scope.reading.name for scope in FINITE_SCOPES} == set(READINGS)


def test_model_that_drops_pending_captures_disagrees() -> None:
    """Under delayed capture, a model that ignores changes lacks the later capture step."""
    scope = next(one for one in FINITE_SCOPES if one.name == "observed, hindrances")
    deaf = replace(WINDOWS_OBSERVED_RULES, capture=lambda transition, _node, _changed: transition)
    found = compare(scope, deaf).disagreement

    assert found is not None
    assert found.reason == "the transition system reaches a different state"
