"""A design as axioms and initial states of the transition system.

A proof has exactly the nodes of the design, and names the selected resources. Any number of other
resources can act too, restricted only by where the file lets their keys be written. Keys and data
stay unbounded, so a proof covers every registry. The system moves resources one at a time and has
no dependencies, which allows more than a cluster does: a proof is still valid, and
`search_constraints` keeps such runs out of counterexamples.

If the reading replicates copies, `possible` is a resource's own list of possible owners, because
its copies reach them all. A separate predicate then says where it can run.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import reduce
from itertools import combinations, permutations, product
from typing import Final

import z3
from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt.design.collisions.hosts import (
    ANYWHERE,
    NO_NODES,
    Hosts,
    Reach,
    combined_reach,
    common_hosts,
)
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_proofs.queries.bounded import Constraints
from clusckpt_proofs.queries.design import Design, Member, folded_path, overlapping
from clusckpt_proofs.queries.formulas import opened
from clusckpt_proofs.queries.names import Name, names_in
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.checkpoints import axioms, initial
from clusckpt_spec.system.clause import Action, Claim, Transition
from clusckpt_spec.system.invariants.instances import alone_means_apart
from clusckpt_spec.system.invariants.well_formedness import hosted_by_active_possible_owner
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.symbols import DELETED, bound
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term

HOSTS: Final = "design_hosts"
_SELECTED: Final = "design_selected"


def with_design(specification: Specification, design: Design) -> Specification:
    """Return the specification of one design.

    Its initial states are reachable by `add_checkpoint`, so the invariants still hold.
    """
    return replace(
        with_hosts(specification),
        axioms=lambda s: {**_axioms(s), "design": And(*_Terms(s, design).structure())},
        initial=lambda s: {**_initial(s), "placement": And(*_Terms(s, design).placement())},
    )


def with_hosts(specification: Specification) -> Specification:
    """Return the specification in which a possible owner may be unable to host a resource.

    `test_query_design.py` proves that the invariants stay inductive.
    """

    def apart(s: State, r: Term, q: Term, i: Term, j: Term, n: Term) -> Claim:
        claim = alone_means_apart.clause(s, r, q, i, j, n)
        return replace(claim, premises={**claim.premises, "meet": _meet(s, r, q, n)})

    def hosted(s: State, r: Term) -> Claim:
        claim = hosted_by_active_possible_owner.clause(s, r)
        return replace(claim, conclusion=And(claim.conclusion, _hosts(s, r, s.owner(r))))

    clauses: dict[str, Callable[..., Claim]] = {
        alone_means_apart.name: apart,
        hosted_by_active_possible_owner.name: hosted,
    }
    return replace(
        specification,
        axioms=_axioms,
        actions=tuple(map(_only_on_hosts, specification.actions)),
        invariants=tuple(
            replace(entry, clause=clauses.get(entry.name, entry.clause))
            for entry in specification.invariants
        ),
    )


def for_design(formula: Term, s: State, design: Design, *, has_parameters: bool) -> Term:
    """Return a formula in which `possible` means hosts, and the parameters are selected resources.

    If a query has parameters, the outermost quantifier of its formula binds them.
    """
    if names := sorted(names_in(formula)):
        terms = _Terms(s, design)
        formula = z3.substitute(formula, *((name.term, terms.named(name)) for name in names))
    has_parameters &= not design.is_summary
    if replicates(s.reading):
        r, n = z3.Var(0, s.sorts.resource), z3.Var(1, s.sorts.node)
        formula = z3.substitute_funs(formula, (s.possible, _hosts(s, r, n)))
    if not (has_parameters and (design.has_unselected or design.has_unlisted_resources)):
        return formula
    parameters, body = opened(formula)
    selected = [_selected(s, r) for r in parameters if r.sort() == s.sorts.resource]
    return ForAll(parameters, Implies(And(selected), body))


def search_constraints(s: State, t: State, part: Design) -> Constraints:
    """Return the conditions under which a run of a part is a run of its design."""
    # A counterexample must not rest on checkpoints that the file does not list.
    others = (replace(o, doubtful_roots=(), has_unlisted_roots=False) for o in part.others)
    terms = _Terms(s, replace(part, others=tuple(others), has_unlisted_resources=False))
    (k,) = bound(s, "key", "k")
    mates = list(terms.mates())
    at_rest = (
        Or(s.owner(r) == s.owner(q), Not(Or(running(s, r), running(s, q)))) for r, q in mates
    )
    # An unnamed key above a root would have no path to print.
    named_above = (
        ForAll([k], Implies(s.under(k, key), _one_of(k, terms.keys.values())))
        for key in terms.keys.values()
    )
    return Constraints(
        {
            str(term): number
            for named in (terms.nodes.values(), terms.resources.values(), terms.keys.values())
            for number, term in enumerate(named)
        },
        always=(*at_rest, *named_above),
        at_start=tuple(terms.placement()),
        at_end=tuple(s.owner(r) == s.owner(q) for r, q in mates),
        each_step=tuple(terms.group_steps(t)),
        axioms=tuple(terms.structure()),
        predicates={HOSTS: ("resource", "node"), _SELECTED: ("resource",)},
    )


class _Terms:
    """The constants of a design, and what the file says about them."""

    def __init__(self, s: State, design: Design) -> None:
        def constant(sort: str, number: int) -> Term:
            return z3.Const(f"design_{sort}_{number}", s.sorts.named(sort))

        self.s, self.design = s, design
        self.nodes = {fold(node): constant("node", i) for i, node in enumerate(design.nodes)}
        self.resources = {m: constant("resource", i) for i, m in enumerate(design.members)}
        self.keys = {key: constant("key", i) for i, key in enumerate(design.keys)}

    def named(self, name: Name) -> Term:
        constants = {
            "node": self.nodes,
            "resource": {fold(member.name): term for member, term in self.resources.items()},
            "key": {fold(key): term for key, term in self.keys.items()},
        }
        return constants[name.sort][fold(name.text)]

    def structure(self) -> Iterator[Term]:
        s, design, keys = self.s, self.design, self.keys
        (n,), (r,), (k,) = bound(s, "node", "n"), bound(s, "resource", "r"), bound(s, "key", "k")
        named = [*self.resources.values()]
        yield ForAll([n], _one_of(n, self.nodes.values()))
        yield ForAll([r], _selected(s, r) == _one_of(r, named[: design.selected]))
        yield from self._others() if design.is_partial else [ForAll([r], _one_of(r, named))]
        for terms in (self.nodes.values(), named, keys.values()):
            yield from (first != second for first, second in combinations(terms, 2))
        for above, below in product(keys, repeat=2):
            is_under = lies_under(folded_path(above), folded_path(below))
            yield s.under(keys[above], keys[below]) == is_under
        for member, resource in self.resources.items():
            own = [keys[root] for root in member.roots]
            yield ForAll([k], s.claims(resource, k) == _one_of(k, own))
            yield ForAll([k], s.covers(resource, k) == _any(s.under(root, k) for root in own))
            yield ForAll([n], And(*self._where(member, n)))
        for member in design.members:
            yield from self._alone(member)
        yield from self._of_every_resource() if design.has_no_collision else ()

    def _of_every_resource(self) -> Iterator[Term]:
        s = self.s
        (r,), (p, q) = bound(s, "resource", "r"), bound(s, "key", "p q")
        yield ForAll([r], s.alone(r))
        if not any(member.has_nested_roots for member in self.design.everyone):
            yield ForAll(
                [r, p, q], Implies(And(s.claims(r, p), s.claims(r, q), s.under(p, q)), p == q)
            )

    def placement(self) -> Iterator[Term]:
        s = self.s
        for member, r in self.resources.items():
            if member.owner:
                yield s.owner(r) == self.nodes[fold(member.owner)]
            elif not member.targets.nowhere:
                yield self._among(s.owner(r), member.targets.at_most)
        yield from (s.owner(first) == s.owner(second) for first, second in self.mates())

    def mates(self) -> Iterator[tuple[Term, Term]]:
        for first, second in combinations(self.resources, 2):
            if first.group == second.group:
                yield self.resources[first], self.resources[second]

    def group_steps(self, t: State) -> Iterator[Term]:
        """Yield what groups and dependencies require of a step to the state `t`."""
        s = self.s
        for r, q in self.mates():
            # Members move in order and each follows the last, so none can leave and return alone.
            yield Implies(t.owner(r) != s.owner(r), s.owner(r) == s.owner(q))
            yield Implies(t.owner(q) != s.owner(q), t.owner(q) == t.owner(r))
        for member, r in self.resources.items():
            # A group cannot return to a first owner that only some of its members can run on.
            can_move = Or(self._among(t.owner(r), member.targets.at_most), s.status(r) == DELETED)
            yield Implies(t.owner(r) != s.owner(r), can_move)
        for (member, r), (provider, q) in permutations(self.resources.items(), 2):
            if fold(provider.name) in member.needs:
                yield Implies(And(pending(t, r), Not(pending(s, r))), running(s, q))
                yield Implies(And(online(t, r), Not(online(s, r))), online(s, q))
                yield Implies(And(stopping(t, q), online(s, q)), Not(online(s, r)))
                yield Implies(t.status(q) == DELETED, t.status(r) == DELETED)

    def _where(self, member: Member, n: Term) -> Iterator[Term]:
        """Yield the bounds on whether a node can host a member, and is a possible owner of it."""
        s, r = self.s, self.resources[member]
        hosts, reach = _hosts(s, r, n), self._reach(member)
        for term, nodes in ((hosts, reach.hosts), (s.possible(r, n), reach.written)):
            yield Implies(term, self._among(n, nodes.at_most))
        # A resource that the file does not list can keep a group off any node.
        can_move = []
        if not self.design.has_unlisted_resources:
            yield Implies(self._among(n, reach.hosts.at_least), hosts)
            others = (other.owners for other in self.design.others if other.group == member.group)
            everywhere = Hosts(frozenset(self.nodes), None)
            can_move = [self._among(n, reduce(common_hosts, others, everywhere).at_least)]
        mates = [q for mate, q in self.resources.items() if mate.group == member.group]
        if replicates(s.reading):
            yield Implies(self._among(n, member.owners.at_least), s.possible(r, n))
            yield from (
                Implies(And(allowed, *(s.possible(q, n) for q in mates)), hosts)
                for allowed in can_move
            )
        is_first_owner = self._among(n, NO_NODES | {fold(member.owner or "")})
        yield Or(is_first_owner, And([hosts == _hosts(s, q, n) for q in mates]))

    def _alone(self, member: Member) -> Iterator[Term]:
        """Yield that a member is alone if it has no conflict, and not if it certainly has one."""
        s, r = self.s, self.resources[member]
        named = [
            _meet(s, r, q, n)
            for other, q in self.resources.items()
            if other != member and overlapping(member.roots, other.roots)
            for n in self.nodes.values()
        ]
        certain = combined_reach(
            self._reach(other)
            for other in self.design.others
            if not other.doubtful_roots and overlapping(member.roots, other.roots)
        )
        possible = self._reach_of_others(member.roots)

        def meets(hosts: Iterable[Folded] | None, written: Iterable[Folded] | None) -> Term:
            return _any(
                (
                    *named,
                    *(_hosts(s, r, n) for n in self._constants(written)),
                    *(s.possible(r, n) for n in self._constants(hosts)),
                )
            )

        if not self.design.has_unlisted_resources:
            yield Implies(s.alone(r), Not(meets(certain.hosts.at_least, certain.written.at_least)))
        yield Or(s.alone(r), meets(possible.hosts.at_most, possible.written.at_most))

    def _others(self) -> Iterator[Term]:
        """Yield the nodes on which other resources can write each named root, and any key."""
        s, design = self.s, self.design
        if design.has_unlisted_resources:
            return
        (n,), (r,), (k,) = bound(s, "node", "n"), bound(s, "resource", "r"), bound(s, "key", "k")
        writes = And(Not(_one_of(r, self.resources.values())), s.covers(r, k))
        with_roots = (other for other in design.others if other.roots or other.has_unlisted_roots)
        for premise, reach in (
            (writes, combined_reach(map(self._reach, with_roots))),
            *(
                (And(writes, s.under(self.keys[root], k)), self._reach_of_others([root]))
                for root in design.roots
            ),
        ):
            hosts = Implies(_hosts(s, r, n), self._among(n, reach.hosts.at_most))
            written = Implies(s.possible(r, n), self._among(n, reach.written.at_most))
            yield ForAll([r, k, n], Implies(premise, And(hosts, written)))

    def _reach_of_others(self, roots: Iterable[str]) -> Reach:
        if roots and self.design.has_unlisted_resources:
            return ANYWHERE
        others = self.design.others
        return combined_reach(self._reach(other) for other in others if other.may_overlap(roots))

    def _reach(self, member: Member) -> Reach:
        return Reach(member.hosts, member.owners if replicates(self.s.reading) else member.hosts)

    def _constants(self, names: Iterable[Folded] | None) -> list[Term]:
        """Return the constants of some nodes. None means all."""
        return [term for name, term in self.nodes.items() if names is None or name in names]

    def _among(self, n: Term, names: Iterable[Folded] | None) -> Term:
        return _one_of(n, self._constants(names))


def _hosts(s: State, r: Term, n: Term) -> Term:
    """Resource `r` can run on node `n`."""
    if not replicates(s.reading):
        return s.possible(r, n)
    can_host = z3.Function(HOSTS, s.sorts.resource, s.sorts.node, z3.BoolSort())
    return And(s.possible(r, n), can_host(r, n))


def _selected(s: State, r: Term) -> Term:
    return z3.Function(_SELECTED, s.sorts.resource, z3.BoolSort())(r)


def _meet(s: State, r: Term, q: Term, n: Term) -> Term:
    """One of two resources can run on node `n`, and the copies of the other can get there."""
    return Or(And(_hosts(s, r, n), s.possible(q, n)), And(_hosts(s, q, n), s.possible(r, n)))


def _axioms(s: State) -> Mapping[str, Term]:
    if not replicates(s.reading):
        return axioms(s)
    (r, q), (k,), (n,) = bound(s, "resource", "r q"), bound(s, "key", "k"), bound(s, "node", "n")
    conflict = And(r != q, s.covers(r, k), s.covers(q, k), _meet(s, r, q, n))
    no_conflict = ForAll([r, q, k, n], Implies(s.alone(r), Not(conflict)))
    return {**axioms(s), "alone means no conflict": no_conflict}


def _only_on_hosts(action: Action) -> Action:
    """Keep an action from starting a resource on a node that cannot host it, or moving it there."""

    def clause(s: State, resource: Term, *target: Term) -> Transition:
        step = action.clause(s, resource, *target)
        if not replicates(s.reading):
            return step
        allowed = _hosts(s, resource, target[0] if target else s.owner(resource))
        return replace(step, guard=And(step.guard, Or(allowed, s.status(resource) == DELETED)))

    places = action.name in {"begin_online", "move", "failover"}
    return replace(action, clause=clause) if places else action


def _initial(s: State) -> Mapping[str, Term]:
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
    return {
        **initial(without_checkpoints),
        "roots exist": ForAll([r, p], Implies(listed, exists(s, s.owner(r), p))),
        "first copies": ForAll([r, p, k], Implies(copied, first_copy)),
    }


def _one_of(term: Term, choices: Iterable[Term]) -> Term:
    return _any(term == choice for choice in choices)


def _any(terms: Iterable[Term]) -> Term:
    return Or(z3.BoolVal(val=False), *terms)
