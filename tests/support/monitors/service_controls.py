"""Negative controls for the restore and quorum monitors: a violating step for each."""

from dataclasses import replace

from clusckpt_model.names import fold
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, LogEntry
from clusckpt_model.state import Container
from clusckpt_model.steps import Outcome
from clusckpt_spec.formats.events import CryptGenKey, QuorumChange, RegOpenKeyEx
from clusckpt_spec.register import RuleID
from tests.support.monitors import quorum, restores
from tests.support.monitors.scenes import (
    CONTAINER,
    GENERATE,
    KEY,
    MORE,
    ONLINE,
    ROOT_ONLINE,
    WITH_CONTAINER,
    WITH_ROOT,
    WRITE,
    Control,
    Doctor,
    code,
    container_on,
    copy_of,
    tree,
    tree_on,
)

OBSERVED = WINDOWS_OBSERVED_RULES
OPENED = RegOpenKeyEx("N1", KEY)
FULL, LOST = QuorumChange("full"), QuorumChange("lost")


def unlogged(outcome: Outcome) -> Outcome:
    """Leave nothing in the event log."""
    return replace(outcome, logged=frozenset())


def logged(number: int, given: str) -> Doctor:
    """Leave an event about a checkpoint of A in the event log."""
    entry = LogEntry(number, fold("A"), given)
    return lambda outcome: replace(outcome, logged=outcome.logged | {entry})


def all_up(outcome: Outcome) -> Outcome:
    """Leave every node in the cluster."""
    state = outcome.state
    for name, node in state.nodes.items():
        state = state.with_node(name, replace(node, up=True))
    return replace(outcome, state=state)


SERVICE_CONTROLS = (
    Control(
        "a full quorum takes a copy",
        quorum.nothing_is_stored_without_room,
        RuleID.CAPTURE_ONLINE,
        (*ROOT_ONLINE, FULL),
        MORE,
        copy_of(tree(2)),
    ),
    Control(
        "a failed restore is not told",
        restores.failed_restore_is_logged,
        RuleID.RESTORE_BEFORE_ONLINE,
        (*WITH_ROOT, OPENED),
        ONLINE,
        unlogged,
        rules=OBSERVED,
    ),
    Control(
        "a restore fails for no reason",
        restores.failure_has_a_cause,
        RuleID.RESTORE_BEFORE_ONLINE,
        WITH_ROOT,
        ONLINE,
        logged(1024, KEY),
        rules=OBSERVED,
    ),
    Control(
        "nodes take part without a quorum",
        quorum.lost_quorum_stops_everything,
        RuleID.FAILOVER,
        ROOT_ONLINE,
        LOST,
        all_up,
    ),
    Control(
        "the loss of the quorum changes a tree",
        quorum.lost_quorum_stops_everything,
        RuleID.FAILOVER,
        ROOT_ONLINE,
        LOST,
        tree_on("N1", 3),
    ),
    Control(
        "a container is copied with other keys",
        restores.container_is_copied_at_add,
        RuleID.CRYPTO_CONTAINERS,
        (GENERATE,),
        code("ADD_CRYPTO_CHECKPOINT", CONTAINER),
        copy_of(Container("other")),
    ),
    Control(
        "a container that is there is kept",
        restores.container_is_restored,
        RuleID.CRYPTO_CONTAINERS,
        (*WITH_CONTAINER, CryptGenKey("N1", CONTAINER, "other")),
        ONLINE,
        container_on("N1", "other"),
    ),
    Control(
        "a write changes a container",
        restores.containers_change_by_restores_only,
        RuleID.CRYPTO_CONTAINERS,
        WITH_CONTAINER,
        WRITE,
        container_on("N1", "other"),
    ),
)
"""Controls for the quorum, the event log, and key containers."""
