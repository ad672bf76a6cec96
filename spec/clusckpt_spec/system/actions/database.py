"""Backup and restore of the cluster database, which contains the checkpoints."""

from z3 import And, BoolVal, Exists, ForAll, If, Implies

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.capture import without_snapshots
from clusckpt_spec.system.clause import Transition, action
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import DELETED, OFFLINE, bound
from clusckpt_spec.system.terms import Term


@action(RuleID.IN_BACKUP)
def backup(s: State) -> Transition:
    """The database is backed up with all checkpoints and copies, replacing any older backup."""
    (n,) = bound(s, "node", "n")
    after = with_history(s, s).updated(
        backed_up=lambda: BoolVal(True),  # noqa: FBT003 - the z3 constant true
        backup_exists=lambda r: s.status(r) != DELETED,
        backup_checkpoint=s.checkpoint,
        backup_stored=s.stored,
        backup_copy=s.copy,
        unchanged=lambda r, p, _: s.checkpoint(r, p),
        backup_inconsistent=s.inconsistent,
        backup_seen=s.seen,
        backup_mine=s.mine,
        backup_copy_origin=s.copy_origin,
    )
    return Transition(guard=Exists([n], s.up(n)), after=after)


@action(RuleID.RESTORE_DATABASE, RuleID.IN_BACKUP, node="node")
def restore_database(s: State, node: Term) -> Transition:
    """The database is restored from the backup on the only active node.

    The Cluster service restarts, so every resource in the backup is offline. No registry changes
    until a resource comes online.
    """
    (n,) = bound(s, "node", "n")

    def nothing(_resource: Term, _root: Term) -> Term:
        return BoolVal(False)  # noqa: FBT003 - the z3 constant false

    restored = with_history(
        s,
        without_snapshots(s, s.dirty).updated(
            status=lambda r: If(s.backup_exists(r), OFFLINE, DELETED),
            checkpoint=s.backup_checkpoint,
            stored=s.backup_stored,
            copy=s.backup_copy,
            restored=nothing,
            saved=nothing,
            dirty=nothing,
            severed=nothing,
        ),
    )
    after = restored.updated(
        inconsistent=s.backup_inconsistent,
        seen=s.backup_seen,
        mine=s.backup_mine,
        copy_origin=s.backup_copy_origin,
        unchanged=lambda r, p, _: s.backup_checkpoint(r, p),
    )
    only_active = And(s.up(node), ForAll([n], Implies(s.up(n), n == node)))
    return Transition(guard=And(s.backed_up(), only_active), after=after)
