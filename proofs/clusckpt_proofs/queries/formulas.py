"""Syntactic operations on the formula of a query."""

from contextlib import suppress

import z3

from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_proofs.queries.building import NEXT, SORTS, SYMBOLS
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned


def normalized(formula: Term) -> Term:
    """Rewrite Xor and Distinct, which the finite encoding does not read."""
    return z3.simplify(formula, blast_distinct=True)


def is_finite(formula: Term) -> bool:
    """Return whether a formula has only Boolean operators and the sorts of the state."""

    def has_known_sorts(node: Node) -> bool:
        return {sort.lower() for sort in node.sorts} <= {*SORTS} and all(
            map(has_known_sorts, node.parts)
        )

    with suppress(ValueError):
        return has_known_sorts(Reader().read(formula))
    return False


def in_next_state(system: TransitionSystem, formula: Term) -> Term:
    """Return the same formula about the state after an action."""
    pairs = []
    for name, symbol in SYMBOLS.items():
        arguments = (
            z3.Var(index, system.sorts.named(sort)) for index, sort in enumerate(symbol.domain)
        )
        pairs.append((getattr(system.before, name), getattr(system.after, name)(*arguments)))
    return z3.substitute_funs(formula, *pairs)


def state_symbols(formula: Term) -> frozenset[str]:
    """Return the symbols that a formula reads, in a state or in its successor."""
    return frozenset(name.removesuffix(NEXT) for name in mentioned(formula)) & frozenset(SYMBOLS)


def sources(system: TransitionSystem, action: Action, formula: Term) -> frozenset[str]:
    """Return the symbols from which an action computes those of a formula."""
    after = action.clause(system.before, *action.arguments(system.sorts)).after
    updates = (
        getattr(after, name)(*variables(system.sorts, SYMBOLS[name]))
        for name in state_symbols(formula)
    )
    return frozenset[str]().union(*map(mentioned, updates))


def premise_never_met(formula: Term) -> Term | None:
    """For `ForAll(x, Implies(premise, ...))`, return `ForAll(x, Not(premise))`."""
    bound, premises = [], []
    while z3.is_implies(formula) or (z3.is_quantifier(formula) and formula.is_forall()):
        if z3.is_implies(formula):
            premise, formula = formula.children()
            premises.append(premise)
        else:
            fresh = [z3.FreshConst(formula.var_sort(index)) for index in range(formula.num_vars())]
            formula = z3.substitute_vars(formula.body(), *reversed(fresh))
            bound += fresh
    if not premises:
        return None
    never = z3.Not(z3.And(premises))
    return normalized(z3.ForAll(bound, never) if bound else never)
