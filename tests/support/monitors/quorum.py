"""Monitors for the quorum: a full quorum stores no new copy, and a lost one stops the cluster."""

from collections.abc import Iterator

from clusckpt_model.state import STOPPED, ClusterState, Quorum
from clusckpt_model.steps import Outcome
from clusckpt_spec.formats.events import AnyEvent, QuorumChange, RestoreClusterDatabase
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from tests.support.monitors.monitor import Violation, monitor_of, violation


@monitor_of(RuleID.FAILOVER)
def lost_quorum_stops_everything(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that nothing runs without a quorum, and that quorum changes keep all data."""
    after, rule = outcome.state, RuleID.FAILOVER
    if after.quorum is Quorum.LOST:
        up = sorted(name for name, node in after.nodes.items() if node.up)
        running = sorted(
            name for name, resource in after.resources.items() if resource.state not in STOPPED
        )
        if up or running:
            yield violation(
                rule,
                f"active nodes: {up}; running resources: {running}",
                "nothing runs without a quorum",
            )
    if isinstance(event, QuorumChange):
        kept = all(
            (after.nodes[name].registry, after.nodes[name].containers)
            == (node.registry, node.containers)
            for name, node in before.nodes.items()
        )
        if not kept or not after.copies == before.copies:  # noqa: SIM201 - in rpds, `!=` is not the negation of `==`
            yield violation(
                rule,
                "a stored copy or a node's data changed",
                "stored copies and node data are unchanged",
            )


@monitor_of(RuleID.CAPTURE_ONLINE)
def nothing_is_stored_without_room(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that no new copy is stored while the quorum is full or lost (KB251284)."""
    after = outcome.state
    writable = Quorum.ONLINE in (before.quorum, after.quorum)
    if writable or isinstance(event, RestoreClusterDatabase) or after.copies is before.copies:
        return
    for (name, checkpoint), copy in sorted(after.copies.items(), key=lambda item: item[0]):
        if copy != before.copies.get((name, checkpoint)):
            yield violation(
                RuleID.CAPTURE_ONLINE,
                f"a copy of {checkpoint.folded} of {name} was stored; the quorum is {after.quorum}",
                "the stored copies are unchanged",
            )
