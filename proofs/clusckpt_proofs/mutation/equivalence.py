"""Prove that a mutant is equivalent to the original, for clusters of any size.

An equivalent mutant is the same relation on every state that satisfies the axioms and invariants,
so no claim and no run can detect it.
"""

from collections.abc import Iterator

import z3

from clusckpt_proofs.finite.clause import FREE, Clause, Definition
from clusckpt_proofs.mutation.mutants import GUARD, Mutant
from clusckpt_spec.system.solver import check_interruptibly
from clusckpt_spec.system.symbols import mutable_symbols, variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


def expanded(clause: Clause, term: Term) -> Term:
    """Return the term with all updates inlined, so that it refers only to the pre-state."""
    for entry in reversed(clause.definitions):
        term = z3.substitute_funs(term, _macro(entry))
    return term


def _macro(entry: Definition) -> tuple[Term, Term]:
    sorts = [variable.sort() for variable in entry.variables]
    declared = z3.Function(entry.name, *sorts, entry.body.sort())
    places = [z3.Var(index, sort) for index, sort in enumerate(sorts)]
    return declared, z3.substitute(entry.body, *zip(entry.variables, places, strict=True))


def equivalent(
    system: TransitionSystem, original: Clause, mutant: Mutant, timeout_milliseconds: int
) -> bool:
    """Return whether Z3 proves the mutant equivalent on all states that satisfy the invariants."""
    if any(name.endswith(FREE) for name in mutant.clause.final.values()):
        return False
    assumptions = [*system.axioms.values(), system.invariant]
    for difference in _differences(system, original, mutant):
        solver = z3.Solver()
        solver.add(*assumptions, *difference)
        if check_interruptibly(solver, timeout_milliseconds) == z3.unsat:
            return True
    return False


def _differences(
    system: TransitionSystem, original: Clause, mutant: Mutant
) -> Iterator[list[Term]]:
    """Yield queries of which any, if unsatisfiable, proves equivalence. The cheapest is first."""
    if mutant.where == GUARD:
        yield [z3.Xor(original.guard, mutant.clause.guard)]
        return
    old = original.by_name[mutant.where]
    new = mutant.clause.by_name[mutant.where]
    yield [original.guard, expanded(original, old.body) != expanded(original, new.body)]
    yield [original.guard, z3.Or(list(_post_state_differences(system, original, mutant.clause)))]


def _post_state_differences(
    system: TransitionSystem, original: Clause, mutant: Clause
) -> Iterator[Term]:
    """Yield, for each symbol, the condition that the two post-states differ on it."""
    for entry in mutable_symbols(type(system.before)):
        bound = variables(system.sorts, entry)
        # Fresh constants let each symbol differ at its own arguments.
        fresh = [z3.FreshConst(variable.sort()) for variable in bound]
        old, new = (_final(system, clause, entry.name, fresh) for clause in (original, mutant))
        if not old.eq(new):
            yield old != new


def _final(system: TransitionSystem, clause: Clause, symbol: str, arguments: list[Term]) -> Term:
    entry = clause.by_name.get(clause.final[symbol])
    if entry is None:
        return getattr(system.before, clause.final[symbol])(*arguments)
    body = expanded(clause, entry.body)
    return z3.substitute(body, *zip(entry.variables, arguments, strict=True))
