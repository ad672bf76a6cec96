"""Soundness of the collision theorem: without a conflict, resources never exchange data.

`origin` and `copy_origin` track where data came from. A restore tags the data that it writes with
its resource, a write clears the tag, and a capture carries the tag into the copy. Data copied by
adding a checkpoint or by the recovery tool counts as the resource's own. The invariants therefore
hold under every reading, including those where delayed captures or non-fatal restore failures leave
stale data.
"""

from z3 import And, Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import delays_capture
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State, overlap, running
from clusckpt_spec.system.terms import Term


@invariant(RuleID.INSTANCES, r="resource", q="resource", i="key", j="key", n="node")
def alone_means_apart(s: State, r: Term, q: Term, i: Term, j: Term, n: Term) -> Claim:
    """Without a conflict, two resources with a common possible owner have disjoint trees."""
    return Claim(
        {
            "no conflict": s.alone(r),
            "another": q != r,
            "given": And(s.claims(r, i), s.claims(q, j)),
            "shared node": And(s.possible(r, n), s.possible(q, n)),
        },
        Not(overlap(s, i, j)),
    )


@invariant(RuleID.INSTANCES, n="node", k="key", x="resource")
def origin_is_a_possible_owner(s: State, n: Term, k: Term, x: Term) -> Claim:
    """Data restored for a resource appears only on its possible owners, in keys it covers."""
    return Claim({"origin": s.origin(n, k, x)}, And(s.covers(x, k), s.possible(x, n)))


@invariant(RuleID.INSTANCES, r="resource", p="key", k="key", x="resource")
def tree_is_nobody_elses(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """Without a conflict, a running resource's trees hold no data restored for another one."""
    return Claim(
        {
            "running": running(s, r),
            "checkpointed": s.checkpoint(r, p),
            "covered": s.under(p, k),
            "no conflict": s.alone(r),
            "another": x != r,
        },
        Not(s.origin(s.owner(r), k, x)),
    )


@invariant(RuleID.INSTANCES, r="resource", p="key", k="key", x="resource")
def copy_is_nobody_elses(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """Without a conflict, no stored copy contains data restored for another resource."""
    return Claim(
        {
            "stored": s.stored(r, p),
            "covered": s.under(p, k),
            "no conflict": s.alone(r),
            "another": x != r,
        },
        Not(s.copy_origin(r, p, k, x)),
    )


@invariant(RuleID.INSTANCES, RuleID.RESTORE_DATABASE, r="resource", p="key", k="key", x="resource")
def backup_is_nobody_elses(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """Without a conflict, no copy in the backup contains data restored for another resource."""
    return Claim(
        {
            "stored": s.backup_stored(r, p),
            "covered": s.under(p, k),
            "no conflict": s.alone(r),
            "another": x != r,
        },
        Not(s.backup_copy_origin(r, p, k, x)),
    )


@invariant(RuleID.INSTANCES, when=delays_capture, r="resource", p="key", k="key", x="resource")
def snapshot_is_nobody_elses(s: State, r: Term, p: Term, k: Term, x: Term) -> Claim:
    """Without a conflict, no snapshot contains data that was restored for another resource."""
    return Claim({"no conflict": s.alone(r), "another": x != r}, Not(s.snapshot_origin(r, p, k, x)))


INSTANCES = (
    alone_means_apart,
    origin_is_a_possible_owner,
    tree_is_nobody_elses,
    copy_is_nobody_elses,
    backup_is_nobody_elses,
    snapshot_is_nobody_elses,
)
"""The invariants of the collision theorem."""
