"""Fifteen broken clusters, written from the actions alone, without sight of the page.

Each changes a few actions of `mscs-page` so that data is lost, leaked or resurrected in special
circumstances. `UNSEEN` maps a name to the changes, a schedule that ends in harm that a user can
observe, and the keys that may be checkpointed.
"""

from collections.abc import Callable, Mapping
from dataclasses import replace
from typing import Any, Final

from z3 import And, Exists, If, Not, Or

from clusckpt_proofs.examples.broken_clusters import (
    ADDED,
    DATABASE_RESTORE,
    KEY,
    N1,
    N2,
    NEW,
    OLD,
    ONLINE,
    OTHER_KEY,
    R1,
    R2,
    SUBKEY,
    WRITTEN,
    Change,
    sets,
    start,
)
from clusckpt_proofs.examples.witness_run import Schedule
from clusckpt_spec.system import symbols
from clusckpt_spec.system.clause import Transition
from clusckpt_spec.system.state import State, above, exists, online, pending
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.terms import Term


def _with(step: Transition, **values: Callable[..., Any]) -> Transition:
    return replace(step, after=step.after.updated(**values))


def _without_copies(step: Transition, dropped: Callable[[Term, Term], Term]) -> Transition:
    t: Any = step.after
    return _with(
        step,
        stored=lambda r, p: And(t.stored(r, p), Not(dropped(r, p))),
        copy=lambda r, p, k: If(dropped(r, p), t.absent(), t.copy(r, p, k)),
    )


def _capture_innermost(step: Transition, s: State, _node: Term, key: Term, _: Term) -> Transition:
    t: Any = step.after
    (q,) = bound(s, "key", "q")

    def shadowed(r: Term, p: Term) -> Term:
        return Exists([q], And(s.checkpoint(r, q), above(s, p, q), s.under(q, key)))

    return _with(step, copy=lambda r, p, k: If(shadowed(r, p), s.copy(r, p, k), t.copy(r, p, k)))


def _capture_deleted_root(step: Transition, s: State, node: Term, key: Term) -> Transition:
    t: Any = step.after

    def deleted(r: Term, p: Term) -> Term:
        return And(online(s, r), s.owner(r) == node, s.under(key, p))

    return _with(step, copy=lambda r, p, k: If(deleted(r, p), s.absent(), t.copy(r, p, k)))


def _miss_new_root(step: Transition, s: State, node: Term, *_: Term) -> Transition:
    t: Any = step.after
    return _with(
        step, copy=lambda r, p, k: If(exists(s, node, p), t.copy(r, p, k), s.copy(r, p, k))
    )


def _remove_by_prefix(step: Transition, s: State, resource: Term, root: Term) -> Transition:
    return _without_copies(step, lambda r, p: And(r == resource, s.under(root, p)))


def _clear_before_recovery(step: Transition, s: State, resource: Term) -> Transition:
    return _without_copies(step, lambda r, p: And(r == resource, Not(exists(s, s.owner(r), p))))


def _delete_until_blocked(
    step: Transition, s: State, resource: Term, root: Term, _: Term
) -> Transition:
    (j,) = bound(s, "key", "j")

    def deleted(n: Term, k: Term) -> Term:
        held = Exists([j], And(s.under(k, j), s.blocked(n, j)))
        return And(n == s.owner(resource), s.under(root, k), Not(held))

    return _with(step, registry=lambda n, k: If(deleted(n, k), s.absent(), s.registry(n, k)))


def _blank_parents(step: Transition, s: State, resource: Term, root: Term) -> Transition:
    t: Any = step.after

    def parent(n: Term, k: Term) -> Term:
        return And(n == s.owner(resource), above(s, k, root))

    return _with(step, registry=lambda n, k: If(parent(n, k), s.empty(), t.registry(n, k)))


def _wipe_without_copy(step: Transition, s: State, resource: Term) -> Transition:
    (p,) = bound(s, "key", "p")

    def wiped(n: Term, k: Term) -> Term:
        lost = And(s.checkpoint(resource, p), Not(s.stored(resource, p)), s.under(p, k))
        return And(n == s.owner(resource), Exists([p], lost))

    return _with(step, registry=lambda n, k: If(wiped(n, k), s.absent(), s.registry(n, k)))


def _wait_for_one_restore(step: Transition, s: State, resource: Term) -> Transition:
    (p,) = bound(s, "key", "p")
    early = And(pending(s, resource), Exists([p], s.restored(resource, p)))
    return replace(step, guard=Or(step.guard, early))


def _share_first_copy(step: Transition, s: State, resource: Term, root: Term) -> Transition:
    t: Any = step.after

    def copy(r: Term, p: Term, k: Term) -> Term:
        shared = And(r != resource, p == root, s.stored(r, p))
        return If(shared, t.copy(resource, root, k), t.copy(r, p, k))

    return _with(step, copy=copy)


def _inherit_from_backup(step: Transition, s: State, resource: Term) -> Transition:
    return _with(
        step,
        checkpoint=lambda r, p: If(r == resource, s.backup_checkpoint(r, p), s.checkpoint(r, p)),
        stored=lambda r, p: If(r == resource, s.backup_stored(r, p), s.stored(r, p)),
        copy=lambda r, p, k: If(r == resource, s.backup_copy(r, p, k), s.copy(r, p, k)),
    )


_BOTH_KEYS: Final[Schedule] = (("write", (N1, KEY, OLD)), ("write", (N1, SUBKEY, OLD)))
_NESTED: Final[Schedule] = (
    *_BOTH_KEYS,
    ("add_checkpoint", (R1, KEY)),
    ("add_checkpoint", (R1, SUBKEY)),
)
_START_NESTED: Final[Schedule] = (
    ("begin_online", (R1,)),
    ("restore", (R1, SUBKEY)),
    ("restore", (R1, KEY)),
    ("complete_online", (R1,)),
)
_START_WITHOUT_RESTORE: Final[Schedule] = (("begin_online", (R1,)), ("complete_online", (R1,)))
_FAILOVER: Final[Schedule] = (("crash", (N1,)), ("failover", (R1, N2)))

UNSEEN: Final[Mapping[str, tuple[Mapping[str, Change], Schedule, tuple[int, ...]]]] = {
    # With nested roots, a value written online reverts to its old data after a failover.
    "captures_only_the_innermost_root": (
        {"write": _capture_innermost},
        (*_NESTED, *_START_NESTED, ("write", (N1, SUBKEY, NEW)), *_FAILOVER, *_START_NESTED),
        (KEY, SUBKEY),
    ),
    # A root deleted by accident takes the last good copy with it; a failover brings nothing back.
    "captures_the_deletion_of_a_root": (
        {"delete_tree": _capture_deleted_root},
        (*ONLINE, ("delete_tree", (N1, KEY)), *_FAILOVER, *start(R1)),
        (KEY,),
    ),
    # An application deletes its root and writes it anew; the deleted data returns after a failover.
    "misses_the_recreation_of_a_root": (
        {"write": _miss_new_root},
        (*ONLINE, ("delete_tree", (N1, KEY)), ("write", (N1, KEY, NEW)), *_FAILOVER, *start(R1)),
        (KEY,),
    ),
    # After the outer root is removed, the inner root is still listed but its copy is gone.
    "removes_the_copies_of_nested_roots": (
        {"remove_checkpoint": _remove_by_prefix},
        (*_NESTED, ("remove_checkpoint", (R1, KEY)), *_FAILOVER),
        (KEY, SUBKEY),
    ),
    # The recovery tool, run on a node that never hosted the resource, destroys a good copy.
    "clears_the_copies_that_recovery_cannot_remake": (
        {"recreate": _clear_before_recovery},
        (*ADDED, *_FAILOVER, ("recreate", (R1,))),
        (KEY,),
    ),
    # A restore that fails on an open root leaves the node without the subkeys that it had.
    "leaves_a_half_deleted_tree_after_a_failed_restore": (
        {"fail_restore": _delete_until_blocked},
        (
            *_BOTH_KEYS,
            ("add_checkpoint", (R1, KEY)),
            ("block", (N1, KEY)),
            ("begin_online", (R1,)),
            ("fail_restore", (R1, KEY, KEY)),
        ),
        (KEY,),
    ),
    # Starting the resource erases the values of the key above its root, which is not checkpointed.
    "blanks_the_parent_of_a_restored_root": (
        {"restore": _blank_parents},
        (
            *_BOTH_KEYS,
            ("add_checkpoint", (R1, SUBKEY)),
            ("begin_online", (R1,)),
            ("restore", (R1, SUBKEY)),
            ("complete_online", (R1,)),
        ),
        (SUBKEY,),
    ),
    # After the copy is lost, starting the resource deletes the only remaining data, on its owner.
    "restores_a_lost_copy_as_an_absent_tree": (
        {"complete_online": _wipe_without_copy},
        (*ADDED, ("lose_copy", (R1, KEY)), *_START_WITHOUT_RESTORE),
        (KEY,),
    ),
    # A resource with two roots starts on stale data for the second, then stores it over the copy.
    "comes_online_after_the_first_of_two_restores": (
        {"complete_online": _wait_for_one_restore},
        (
            *_BOTH_KEYS,
            ("write", (N1, OTHER_KEY, OLD)),
            ("add_checkpoint", (R1, KEY)),
            ("add_checkpoint", (R1, OTHER_KEY)),
            *_FAILOVER,
            ("write", (N2, KEY, OLD)),
            ("begin_online", (R1,)),
            ("restore", (R1, OTHER_KEY)),
            ("complete_online", (R1,)),
            ("write", (N2, KEY, NEW)),
        ),
        (KEY, OTHER_KEY),
    ),
    # A second resource adds the same root on another node; the first then starts with its data.
    "overwrites_the_copy_of_another_resource_at_add": (
        {"add_checkpoint": _share_first_copy},
        (
            *ADDED,
            ("move", (R2, N2)),
            ("write", (N2, KEY, NEW)),
            ("add_checkpoint", (R2, KEY)),
            *start(R1),
        ),
        (KEY,),
    ),
    # A lost file takes the root off the list, so later writes are never stored again.
    "unlists_a_root_whose_copy_is_lost": (
        {
            "lose_copy": sets(
                checkpoint=lambda s, t, r, p: And(
                    s.checkpoint(r, p), t.stored(r, p) == s.stored(r, p)
                )
            )
        },
        (*ONLINE, ("lose_copy", (R1, KEY)), ("write", (N1, KEY, NEW)), *_FAILOVER),
        (KEY,),
    ),
    # A new resource with the name of a deleted one has the deleted one's checkpoints and data.
    "gives_a_new_resource_the_checkpoints_in_the_backup": (
        {"create": _inherit_from_backup},
        (*ADDED, ("backup", ()), ("delete", (R1,)), ("move", (R1, N2)), ("create", (R1,))),
        (KEY,),
    ),
    # A second backup skips the files that the first has, so a database restore yields older data.
    "backs_up_only_the_copies_that_are_new": (
        {
            "backup": sets(
                backup_copy=lambda s, _, r, p, k: If(
                    And(s.backup_stored(r, p), s.stored(r, p)),
                    s.backup_copy(r, p, k),
                    s.copy(r, p, k),
                )
            )
        },
        (
            *ONLINE,
            ("backup", ()),
            ("write", (N1, KEY, NEW)),
            ("backup", ()),
            *DATABASE_RESTORE,
            *start(R1),
        ),
        (KEY,),
    ),
    # A resource that was failed during the backup is deleted by a database restore.
    "leaves_failed_resources_out_of_the_backup": (
        {
            "backup": sets(
                backup_exists=lambda s, t, r: And(t.backup_exists(r), s.status(r) != symbols.FAILED)
            )
        },
        (*WRITTEN, ("fail", (R1,)), ("backup", ()), *DATABASE_RESTORE),
        (KEY,),
    ),
    # The resource runs on through a database restore, and its next write undoes the rollback.
    "stays_online_through_a_database_restore": (
        {
            "restore_database": sets(
                status=lambda s, t, r: If(
                    And(online(s, r), s.backup_exists(r)), s.status(r), t.status(r)
                ),
                restored=lambda s, t, r, p: And(online(s, r), s.restored(r, p), t.stored(r, p)),
            )
        },
        (
            *ONLINE,
            ("backup", ()),
            ("write", (N1, KEY, NEW)),
            *DATABASE_RESTORE,
            ("write", (N1, SUBKEY, NEW)),
        ),
        (KEY,),
    ),
}
