"""The transition relation of a clause, as a reference for the tests of mutants."""

from collections.abc import Iterator

import z3

from clusckpt_proofs.finite.clause import FREE, Clause
from clusckpt_proofs.mutation.equivalence import expanded
from clusckpt_spec.system.symbols import mutable_symbols, variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term


def relation(system: TransitionSystem, clause: Clause) -> Term:
    """Return the transition relation of a clause. Freed symbols are unconstrained."""
    return z3.And(clause.guard, *_equations(system, clause))


def _equations(system: TransitionSystem, clause: Clause) -> Iterator[Term]:
    for entry in mutable_symbols(type(system.before)):
        name = clause.final[entry.name]
        if name.endswith(FREE):
            continue
        bound = variables(system.sorts, entry)
        declared = clause.by_name.get(name)
        if declared is None:
            value = getattr(system.before, name)(*bound)
        else:
            value = expanded(clause, declared.body)
        equation = getattr(system.after, entry.name)(*bound) == value
        yield z3.ForAll(list(bound), equation) if bound else equation
