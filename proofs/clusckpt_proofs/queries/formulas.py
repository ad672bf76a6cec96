"""Syntactic operations on the formula of a query."""

from contextlib import suppress

import z3

from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_proofs.queries.building import NEXT, SORTS, SYMBOLS
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, memoized, mentioned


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
    if z3.is_implies(formula):
        premise, conclusion = formula.children()
        if z3.is_false(conclusion):  # That the premise is never met is the claim itself.
            return None
        never = premise_never_met(conclusion)
        return z3.Not(premise) if never is None else z3.Implies(premise, never)
    if z3.is_quantifier(formula) and formula.is_forall():
        bound, body = opened(formula)
        never = premise_never_met(body)
        return None if never is None else z3.ForAll(bound, never)
    return None


def with_premises_met(term: Term) -> Term:
    """Turn each implication that a false premise would satisfy into a conjunction."""
    if z3.is_quantifier(term) and term.is_exists():
        bound, body = opened(term)
        met = with_premises_met(body)
        return term if met.eq(body) else z3.Exists(bound, met)
    if z3.is_implies(term):
        return z3.And(term.arg(0), with_premises_met(term.arg(1)))
    cases = [*filter(z3.is_implies, term.children())] if z3.is_and(term) else []
    if len(cases) > 1:  # The premises of several cases may exclude each other.
        return z3.And(term, z3.Or([case.arg(0) for case in cases]))
    if (z3.is_or(term) or z3.is_and(term)) and term.children():
        return term.decl()(*map(with_premises_met, term.children()))
    return term


def opened(quantifier: Term) -> tuple[list[Term], Term]:
    """Return new constants for the variables of a quantifier, and its body with them."""
    fresh = [
        z3.FreshConst(quantifier.var_sort(index), quantifier.var_name(index))
        for index in range(quantifier.num_vars())
    ]
    return fresh, z3.substitute_vars(quantifier.body(), *reversed(fresh))


@memoized
def quantified_sorts(formula: Term) -> frozenset[str]:
    """Return the names of the sorts over which a formula has a quantifier."""
    count = formula.num_vars() if z3.is_quantifier(formula) else 0
    own = frozenset(formula.var_sort(index).name() for index in range(count))
    return own.union(*map(quantified_sorts, formula.children()))


def negation_with_witnesses(formula: Term) -> tuple[Term, list[Term]]:
    """Return the Skolemized negation of a formula, and its Skolem constants.

    For example, "every resource is offline" gives "w is not offline" and the constant w.
    """
    negation = z3.Tactic("nnf")(z3.Not(formula)).as_expr()
    old = _constants(formula)
    # Z3 leaves the constants that it has made itself out of its models.
    made = [term for number, term in _constants(negation).items() if number not in old]
    witnesses = [z3.Const(f"witness {number}", term.sort()) for number, term in enumerate(made)]
    return z3.substitute(negation, *zip(made, witnesses, strict=True)), witnesses


@memoized
def _constants(formula: Term) -> dict[int, Term]:
    if z3.is_const(formula) and z3.is_app_of(formula, z3.Z3_OP_UNINTERPRETED):
        return {formula.get_id(): formula}
    return dict(pair for part in formula.children() for pair in _constants(part).items())
