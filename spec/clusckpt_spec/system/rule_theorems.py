"""Which readings satisfy each formula of `seven_rules`, as theorems for the proof engine."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from z3 import And, Exists, ForAll, Implies, Not, Or

from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system import seven_rules
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.capture import captures_immediately, keeps_copies_current
from clusckpt_spec.system.clause import Claim, StepTheorem, always, invariant, step_theorem
from clusckpt_spec.system.state import State, above, exists, online, pending
from clusckpt_spec.system.step_property import StepProperty
from clusckpt_spec.system.symbols import Symbols, bound
from clusckpt_spec.system.terms import Term


def restored_key_is_the_copy(s: State, r: Term, q: Term, p: Term, k: Term) -> Term:
    """Once every root that covers a key is restored, an uncontested key equals its copy.

    A contested key equals one of the copies.
    If `q` has restored the same root on that node, it is online and has captured the new tree.

    Rules 2, 3 and 6 need this invariant. It is not among those that every proof assumes: closed
    over `k`, its inner quantifiers would put a cycle in the sort graph. It is proved by its own
    induction, for one arbitrary `r`, `q`, `p` and `k`.
    """
    n = s.owner(r)
    (i,) = bound(s, "key", "i")
    all_restored = ForAll([i], Implies(And(s.stored(r, i), s.under(i, k)), s.restored(r, i)))
    is_decided = And(pending(s, r), seven_rules.has_copy(s, r, p, k), all_restored)
    is_covered = And(pending(s, r), s.stored(r, p), s.under(p, k), all_restored)
    overwritten = And(pending(s, r), s.restored(r, p), q != r, s.owner(q) == n, s.restored(q, p))
    captured = Implies(And(exists(s, n, p), s.under(p, k)), s.copy(q, p, k) == s.registry(n, k))
    return And(
        Implies(is_decided, s.registry(n, k) == s.copy(r, p, k)),
        Implies(is_covered, seven_rules.restorable(s, r, k, s.registry(n, k))),
        Implies(overwritten, And(online(s, q), captured)),
    )


@step_theorem(
    RuleID.RESTORE_BEFORE_ONLINE,
    RuleID.OFFLINE_OVERWRITTEN,
    RuleID.INSTANCES,
    when=keeps_copies_current,
    r="resource",
    q="resource",
    p="key",
    k="key",
)
def restored_key_stays_the_copy(s: State, t: State, r: Term, q: Term, p: Term, k: Term) -> Claim:
    """Once every root that covers a key is restored, an uncontested key equals its copy.

    This is the induction step of a lemma for rules 2, 3 and 6.
    """
    before, after = (restored_key_is_the_copy(state, r, q, p, k) for state in (s, t))
    return Claim({}, Implies(before, after))


@dataclass(frozen=True)
class PageFormula:
    """A formula of the page, the rules that it cites, and the readings under which it holds.

    `weaker` names the claims that are proved in its place under the other readings. If
    `restored` names two resource variables, the proof uses `restored_key_is_the_copy` for them.
    """

    formula: StepProperty
    rules: tuple[RuleID, ...]
    holds_under: Callable[[Reading], bool] = always
    weaker: tuple[str, ...] = ()
    restored: str = ""

    def theorem(self) -> StepTheorem:
        """Return the formula as a claim about every action."""

        def clause(s: Symbols, t: Symbols, *variables: Term) -> Claim:
            return Claim({}, self.formula.function(s, t, *variables))

        def lemmas(s: State) -> list[Term]:
            keys = bound(s, "key", "p k")
            resources = bound(s, "resource", self.restored)
            return [restored_key_is_the_copy(s, *resources, *keys)] if resources else []

        clause.__doc__ = self.formula.purpose
        variables = tuple(self.formula.variables.items())
        name = self.formula.name
        return StepTheorem(name, self.rules, variables, clause, (), self.holds_under, lemmas)


PUBLISHED: Final = (
    PageFormula(
        seven_rules.online_change_is_stored,
        (RuleID.CAPTURE_ONLINE,),
        captures_immediately,
        ("captured_while_online",),
    ),
    PageFormula(
        seven_rules.offline_change_is_overwritten,
        (RuleID.OFFLINE_OVERWRITTEN,),
        keeps_copies_current,
        ("copies_rest_with_their_resource", "restore_brings_the_copy"),
        restored="r r",
    ),
    PageFormula(
        seven_rules.tree_is_restored_before_online,
        (RuleID.RESTORE_BEFORE_ONLINE,),
        keeps_copies_current,
        ("restored_is_the_copy", "copies_rest_with_their_resource"),
        restored="r r",
    ),
    PageFormula(seven_rules.checkpoint_is_deleted_with_resource, (RuleID.DELETED_WITH_RESOURCE,)),
    PageFormula(seven_rules.backup_includes_checkpoints, (RuleID.IN_BACKUP,)),
    PageFormula(
        seven_rules.instances_overwrite_each_other,
        (RuleID.INSTANCES,),
        keeps_copies_current,
        ("restore_brings_the_copy", "tree_is_nobody_elses"),
        restored="q r",
    ),
    PageFormula(seven_rules.checkpoint_code_is_not_passed, (RuleID.NOT_PASSED_TO_DLL,)),
)
"""Microsoft's seven rules, in the order of its page. The last is about the `calls` system."""

OURS: Final = (
    PageFormula(
        seven_rules.add_stores_the_first_copy, (RuleID.KB_CAPTURE_AT_ADD, RuleID.ADD_REGISTRY)
    ),
    PageFormula(seven_rules.database_restore_brings_the_backup, (RuleID.RESTORE_DATABASE,)),
    PageFormula(
        seven_rules.registry_otherwise_stays,
        (RuleID.KB_RESTORE_AT_ONLINE, RuleID.TREE_REPLACED),
        lambda reading: not replicates(reading),
        ("registry_changes_under_roots_only",),
    ),
    PageFormula(seven_rules.list_otherwise_stays, (RuleID.ADD_REGISTRY, RuleID.DELETE_REGISTRY)),
    PageFormula(
        seven_rules.copy_otherwise_stays,
        (RuleID.KB_CAPTURE_ONLINE, RuleID.KB_SAVE_AT_OFFLINE, RuleID.ROOT_DELETED),
        keeps_copies_current,
        ("copy_is_some_past_tree", "copies_rest_with_their_resource"),
    ),
    PageFormula(seven_rules.backup_otherwise_stays, (RuleID.IN_BACKUP,)),
    PageFormula(
        seven_rules.status_and_owner,
        (RuleID.ONLINE_STATES, RuleID.OFFLINE_STATES, RuleID.DELETED_WITH_RESOURCE),
    ),
)
"""The formulas that close the specification. Each cites the sources for the changes it allows."""

PAGE: Final = (*PUBLISHED, *OURS)
"""All formulas, numbered from 1."""

CALL_RULE: Final = PUBLISHED[-1].theorem()
CHECKPOINT_RULES: Final = (
    *(entry.theorem() for entry in (*PUBLISHED[:-1], *OURS)),
    restored_key_stays_the_copy,
)


@invariant(RuleID.RESTORE_BEFORE_ONLINE, when=keeps_copies_current, r="resource")
def only_nested_roots_disagree(s: State, r: Term) -> Claim:
    """The copies of a resource whose design has no nested roots never disagree."""
    i, j = bound(s, "key", "i j")
    has_nested_roots = Exists([i, j], And(s.claims(r, i), s.claims(r, j), above(s, i, j)))
    return Claim({}, Or(has_nested_roots, Not(Or(s.inconsistent(r), s.backup_inconsistent(r)))))
