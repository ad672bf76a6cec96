"""The proof goals of the page that are not about one action."""

from collections.abc import Callable, Iterator
from functools import partial
from typing import cast

from z3 import Not

from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system import seven_rules, survival
from clusckpt_spec.system.checkpoints import forest
from clusckpt_spec.system.rule_theorems import (
    restored_key_is_the_copy,
    restored_key_stays_the_copy,
)
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


def page_goals(
    system: TransitionSystem,
) -> Iterator[tuple[str, tuple[RuleID, ...], Callable[[], list[Term]]]]:
    """Yield the name and rules of each goal, and a function for the terms that must be unsat."""
    s = cast("State", system.before)
    t = cast("State", system.after)

    def initially(claim: Callable[[], Term]) -> list[Term]:
        return [*system.axioms.values(), system.initial, Not(claim())]

    # No action and no invariant of the detailed system is among the terms of these two.
    def theorem() -> list[Term]:
        premises = (formula.closed(s, t) for formula in survival.PREMISES)
        return [*forest(s).values(), *premises, Not(survival.induction(s, t))]

    def corollary() -> list[Term]:
        # One instance of each formula is enough, and spares the solver the search for it.
        premises = (formula.body(s, t) for formula in survival.COROLLARY_PREMISES)
        return [*forest(s).values(), *premises, Not(survival.collision_needs_a_key_collision(s, t))]

    yield (
        "initial_condition",
        (RuleID.ADD_REGISTRY,),
        partial(initially, partial(seven_rules.initial, s)),
    )
    if (lemma := restored_key_stays_the_copy).when(system.reading):
        r, p, k, _ = survival.elements(s)
        (q,) = bound(s, "resource", "q")
        claim = partial(restored_key_is_the_copy, s, r, q, p, k)
        yield f"{lemma.name}/initial", lemma.rules, partial(initially, claim)
    if survival.satisfies_premises(system.reading):
        yield seven_rules.setting_survives.__name__, survival.RULES, theorem
        yield survival.collision_needs_a_key_collision.__name__, (RuleID.INSTANCES,), corollary
