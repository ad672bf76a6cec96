"""Check that the sorts are stratified, which makes the proof obligations decidable.

If no chain of functions, including Skolem functions, leads from a sort back to itself, there are
finitely many ground terms, so quantifier instantiation terminates. The sort graph has an edge `A ->
B` for each function from A to B, and for each existential quantifier over B that depends on a
universal variable of sort A. The graph must be acyclic.

The graph has the axioms, the initial condition, the transition relations, the invariants and the
single-action theorems. It omits the goals of the other obligations, and the formulas that the
proofs from the specification alone assume, which are not stratified.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import networkx as nx
import z3

from clusckpt_spec.system.symbols import declarations
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, has_quantifier

Edge = tuple[str, str]


@dataclass(frozen=True)
class _BoundVariable:
    """A bound variable: the sorts that its Skolem term depends on, or its own sort if universal."""

    depends_on: frozenset[str]


def sort_graph(system: TransitionSystem) -> nx.DiGraph[str]:
    """Return the sort graph of a system's symbols and asserted formulas."""
    graph: nx.DiGraph[str] = nx.DiGraph()
    graph.add_edges_from(_symbol_edges(system))
    for formula in asserted_formulas(system):
        graph.add_edges_from(quantifier_edges(formula))
    return graph


def sort_cycle(system: TransitionSystem, formula: Term) -> list[str]:
    """Return a cycle of sorts that arises when a formula is assumed and refuted, if any."""
    edges = [
        edge
        for term in (formula, z3.Not(formula))
        for edge in quantifier_edges(term)
        if "Status" not in edge
    ]
    if not edges:
        return []
    graph = sort_graph(system)
    graph.add_edges_from(edges)
    cycle: list[str] = next(nx.simple_cycles(graph), [])
    return cycle + cycle[:1]


def asserted_formulas(system: TransitionSystem) -> Iterator[Term]:
    """Yield every formula that an obligation asserts."""
    specification = system.specification
    after = system.after
    yield from system.axioms.values()
    yield system.initial
    yield from system.relations.values()
    for invariant in specification.invariants_under(system.reading):
        yield invariant.formula(system.before)
        yield z3.Not(invariant.formula(after))
    for theorem in specification.theorems_under(system.reading):
        yield z3.Not(theorem.claim(system.before, after).formula())


def quantifier_edges(formula: Term) -> Iterator[Edge]:
    """Yield the edges that the quantifiers of an asserted formula contribute."""
    yield from _edges(formula, (), positive=True)


def _edges(term: Term, bound: tuple[_BoundVariable, ...], *, positive: bool) -> Iterator[Edge]:
    if not has_quantifier(term):
        return
    if z3.is_quantifier(term):
        yield from _quantifier_edges(term, bound, positive=positive)
    elif z3.is_not(term):
        yield from _edges(term.arg(0), bound, positive=not positive)
    elif z3.is_implies(term):
        yield from _edges(term.arg(0), bound, positive=not positive)
        yield from _edges(term.arg(1), bound, positive=positive)
    elif z3.is_and(term) or z3.is_or(term):
        for part in term.children():
            yield from _edges(part, bound, positive=positive)
    else:
        # Inside an equation or an if-then-else, a formula occurs with both polarities.
        for part in term.children():
            yield from _edges(part, bound, positive=True)
            yield from _edges(part, bound, positive=False)


def _quantifier_edges(
    term: Term, bound: tuple[_BoundVariable, ...], *, positive: bool
) -> Iterator[Edge]:
    sorts = [str(term.var_sort(index)) for index in range(term.num_vars())]
    if term.is_forall() == positive:
        inner = tuple(_BoundVariable(frozenset({sort})) for sort in sorts)
    else:
        depends_on = frozenset().union(
            *(bound[-1 - index].depends_on for index in _free_indices(term))
        )
        yield from ((source, target) for source in depends_on for target in sorts)
        inner = (_BoundVariable(depends_on),) * len(sorts)
    yield from _edges(term.body(), bound + inner, positive=positive)


def _free_indices(term: Term, depth: int = 0) -> set[int]:
    """Return the de Bruijn indices of the free variables of a term."""
    if z3.is_var(term):
        index = z3.get_var_index(term)
        return {index - depth} if index >= depth else set()
    if z3.is_quantifier(term):
        return _free_indices(term.body(), depth + term.num_vars())
    return set().union(*(_free_indices(part, depth) for part in term.children()))


def _symbol_edges(system: TransitionSystem) -> Iterator[Edge]:
    for entry in declarations(system.specification.state_type):
        if entry.range not in ("bool", "status"):
            target = str(system.sorts.named(entry.range))
            yield from ((str(system.sorts.named(sort)), target) for sort in entry.domain)
