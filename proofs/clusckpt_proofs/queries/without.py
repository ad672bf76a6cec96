"""The transition system without some actions, and the lemmas that this makes true.

Queries assume these lemmas, as they assume the shipped invariants. `test_query_without.py` proves
each one under every reading, with only the actions removed that it needs.
"""

from collections.abc import Collection, Iterable, Iterator
from dataclasses import replace
from typing import Final

from z3 import And, ForAll, Implies, Not, Or

from clusckpt.files.errors import UnusableInput
from clusckpt.messages import did_you_mean, quoted
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import replicates, restores
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Claim, invariant
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term

FAULTS: Final = ("block", "crash", "fail", "fail_restore", "lose_copy", "miss_copy", "terminate")
"""The actions that the name `faults` selects."""


@invariant(RuleID.RESTORE_BEFORE_ONLINE, r="resource")
def only_nested_copies_disagree(s: State, r: Term) -> Claim:
    """A resource is consistent if the design gives it no nested roots."""
    p, q = bound(s, "key", "p q")
    flat = ForAll([p, q], Implies(And(s.claims(r, p), s.claims(r, q), s.under(p, q)), p == q))
    return Claim({"no nested roots": flat}, Not(Or(s.inconsistent(r), s.backup_inconsistent(r))))


@invariant(RuleID.KB_CAPTURE_AT_ADD, r="resource", p="key")
def listed_means_stored(s: State, r: Term, p: Term) -> Claim:
    """Every listed checkpoint has a copy, on the quorum and in the backup."""
    in_backup = Implies(s.backup_checkpoint(r, p), s.backup_stored(r, p))
    return Claim({}, And(Implies(s.checkpoint(r, p), s.stored(r, p)), in_backup))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, n="node", k="key")
def nothing_is_blocked(s: State, n: Term, k: Term) -> Claim:
    """No key is blocked, so no restore fails."""
    return Claim({}, Not(s.blocked(n, k)))


@invariant(RuleID.RESTORE_BEFORE_ONLINE, when=restores, r="resource", p="key")
def only_shared_keys_diverge(s: State, r: Term, p: Term) -> Claim:
    """A tree diverges only if another resource's copy can replace it unnoticed (A24, A31)."""
    unnoticed = s.reading.restore_never_triggers_capture or replicates(s.reading)
    premises = {"no conflict": s.alone(r), "root": s.claims(r, p)} if unnoticed else {}
    return Claim(premises, Not(s.diverged(r, p)))


@invariant(RuleID.FAILOVER, n="node")
def every_node_is_up(s: State, n: Term) -> Claim:
    """No node is down, so nothing fails over."""
    return Claim({}, s.up(n))


LEMMAS: Final = {
    "lose_copy": (listed_means_stored,),
    "block": (nothing_is_blocked, only_shared_keys_diverge),
    "fail_restore": (only_shared_keys_diverge,),
    "crash": (every_node_is_up,),
}
"""The invariants that hold once an action is removed. Removing more actions preserves them."""


def excluded_actions(names: str | Iterable[str]) -> tuple[str, ...]:
    """Return the sorted action names, with `faults` expanded.

    Raises:
        UnusableInput: for a name that is not an action.
    """
    known = {action.name: (action.name,) for action in CHECKPOINTS.actions}
    choices = {"faults": FAULTS, **dict(sorted(known.items()))}
    excluded: set[str] = set()
    for name in [names] if isinstance(names, str) else names:
        if name not in choices:
            source = "--without"
            problem = f"unknown action {quoted(name)}"
            advice = did_you_mean(name, choices, "use one of these names")
            raise UnusableInput(source, None, problem, ", ".join(choices), advice)
        excluded.update(choices[name])
    return tuple(sorted(excluded))


def operator_warnings(steps: Collection[str], excluded: Collection[str]) -> Iterator[str]:
    """Point out that a run without faults still rests on an operator who replaces a stored copy."""
    if {*FAULTS} <= {*excluded}:
        for name in ("recreate", "remove_checkpoint"):
            if name in steps:
                yield f"the run has {name}, which is no fault; to exclude it, add --without {name}"


def specification_without(excluded: tuple[str, ...]) -> Specification:
    """Return the specification without some actions, and with the lemmas that then hold."""
    lemmas = dict.fromkeys(lemma for name in excluded for lemma in LEMMAS.get(name, ()))
    return replace(
        CHECKPOINTS,
        actions=tuple(action for action in CHECKPOINTS.actions if action.name not in excluded),
        invariants=(*CHECKPOINTS.invariants, only_nested_copies_disagree, *lemmas),
    )
