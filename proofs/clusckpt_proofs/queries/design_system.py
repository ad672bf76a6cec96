"""A design as axioms and initial states of the transition system.

The nodes and resources are exactly those of the design. Keys and data stay unbounded, so a proof
covers every registry. The system moves resources one at a time, which allows more than groups do:
a proof is still valid, and `search_constraints` keeps such runs out of counterexamples.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from itertools import combinations, product

import z3
from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt.core.names import fold_path, lies_under, overlap, parse_path
from clusckpt_proofs.queries.bounded import Constraints
from clusckpt_proofs.queries.design import Design, Member
from clusckpt_spec.system.checkpoints import axioms, initial
from clusckpt_spec.system.state import State, exists, running
from clusckpt_spec.system.symbols import bound
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


def with_design(specification: Specification, design: Design) -> Specification:
    """Return the specification of one design.

    Its initial states are reachable by `add_checkpoint`, so the invariants still hold.
    """
    return replace(
        specification,
        axioms=lambda s: {**axioms(s), "design": And(*_structure(s, design))},
        initial=lambda s: _initial(s, design),
    )


def search_constraints(s: State, t: State, design: Design) -> Constraints:
    """Return the numbers of the named elements, and conditions that keep groups together."""
    nodes, resources, roots = _elements(s, design)
    (k,) = bound(s, "key", "k")
    mates = list(_mates(resources))
    at_rest = (
        Or(s.owner(r) == s.owner(q), Not(Or(running(s, r), running(s, q)))) for r, q in mates
    )
    # Members move in order and each follows the last, so none can leave and return alone.
    in_order = (
        And(
            Implies(t.owner(r) != s.owner(r), s.owner(r) == s.owner(q)),
            Implies(t.owner(q) != s.owner(q), t.owner(q) == t.owner(r)),
        )
        for r, q in mates
    )
    # An unnamed key above a root would have no path to print.
    named_above = (
        ForAll([k], Implies(s.under(k, root), _one_of(k, roots.values())))
        for root in roots.values()
    )
    return Constraints(
        {
            str(term): number
            for terms in (nodes.values(), resources.values(), roots.values())
            for number, term in enumerate(terms)
        },
        always=(*at_rest, *named_above),
        at_end=tuple(s.owner(r) == s.owner(q) for r, q in mates),
        each_step=tuple(in_order),
    )


def _elements(
    s: State, design: Design
) -> tuple[dict[str, Term], dict[Member, Term], dict[str, Term]]:
    def constant(sort: str, number: int) -> Term:
        return z3.Const(f"design_{sort}_{number}", s.sorts.named(sort))

    return (
        {node: constant("node", number) for number, node in enumerate(design.nodes)},
        {member: constant("resource", number) for number, member in enumerate(design.members)},
        {root: constant("key", number) for number, root in enumerate(design.roots)},
    )


def _structure(s: State, design: Design) -> Iterator[Term]:
    nodes, resources, roots = _elements(s, design)
    (n,), (r,), (k,) = bound(s, "node", "n"), bound(s, "resource", "r"), bound(s, "key", "k")
    paths = {root: fold_path(parse_path(root)) for root in roots}
    yield ForAll([n], _one_of(n, nodes.values()))
    yield ForAll([r], _one_of(r, resources.values()))
    for terms in (nodes.values(), resources.values(), roots.values()):
        yield from (first != second for first, second in combinations(terms, 2))
    for above, below in product(roots, repeat=2):
        yield s.under(roots[above], roots[below]) == lies_under(paths[above], paths[below])
    for member, resource in resources.items():
        own = [roots[root] for root in member.roots]
        hosts = _one_of(n, (nodes[node] for node in member.hosts))
        possible = s.possible(resource, n)
        yield ForAll([n], possible == hosts if member.hosts_are_known else Implies(possible, hosts))
        yield ForAll([k], s.claims(resource, k) == _one_of(k, own))
        yield ForAll([k], s.covers(resource, k) == _any(s.under(root, k) for root in own))
        yield s.alone(resource) == Not(
            _any(
                And(s.possible(resource, node), s.possible(resources[other], node))
                for other, node in product(resources, nodes.values())
                if other != member
                and any(overlap(paths[p], paths[q]) for p, q in product(member.roots, other.roots))
            )
        )


def _initial(s: State, design: Design) -> Mapping[str, Term]:
    nodes, resources, _ = _elements(s, design)
    (r,), (p, k) = bound(s, "resource", "r"), bound(s, "key", "p k")
    listed, tree = s.claims(r, p), s.registry(s.owner(r), k)
    copied = And(listed, s.under(p, k))
    # The other initial conditions are those of a cluster that has none of the checkpoints yet.
    without_checkpoints = s.updated(
        checkpoint=lambda r, p: s.checkpoint(r, p) != s.claims(r, p),
        stored=lambda r, p: s.stored(r, p) != s.claims(r, p),
        copy=lambda r, p, k: If(And(s.claims(r, p), s.under(p, k)), s.absent(), s.copy(r, p, k)),
    )
    first_copy = And(s.copy(r, p, k) == tree, s.seen(r, p, k) == tree, s.mine(r, p, k) == tree)
    placement = [
        *(
            _one_of(
                s.owner(term),
                map(nodes.__getitem__, [member.owner] if member.owner else member.hosts),
            )
            for member, term in resources.items()
        ),
        *(s.owner(first) == s.owner(second) for first, second in _mates(resources)),
    ]
    return {
        **initial(without_checkpoints),
        "roots exist": ForAll([r, p], Implies(listed, exists(s, s.owner(r), p))),
        "first copies": ForAll([r, p, k], Implies(copied, first_copy)),
        "placement": And(*placement),
    }


def _mates(resources: Mapping[Member, Term]) -> Iterator[tuple[Term, Term]]:
    for first, second in combinations(resources, 2):
        if first.group == second.group:
            yield resources[first], resources[second]


def _one_of(term: Term, choices: Iterable[Term]) -> Term:
    return _any(term == choice for choice in choices)


def _any(terms: Iterable[Term]) -> Term:
    return Or(z3.BoolVal(val=False), *terms)
