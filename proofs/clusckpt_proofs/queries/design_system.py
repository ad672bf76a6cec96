"""A design as axioms and initial states of the transition system: for a proof, and for a search.

A proof has exactly the nodes of the design. Resources, keys and data stay unbounded, and tables say
what is true of each. The system moves resources one at a time and has no dependencies, so it has
more states than a cluster does. A proof of an invariant is still valid, and `SearchFacts` keeps
such runs out of counterexamples. But it lacks the step in which a whole group moves, so a step
property is proved for `group_moves` instead.

If the reading replicates copies, `possible` is a resource's own list of possible owners, because
its copies reach them all. A separate predicate then says where it can run.
"""

from bisect import bisect_left
from collections import defaultdict
from collections.abc import Callable, Hashable, Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from itertools import combinations, permutations, product
from typing import Final

import z3
from z3 import And, ForAll, If, Implies, Not, Or

from clusckpt_model.hosts import NO_NODES, Hosts
from clusckpt_model.names import Folded, fold, lies_under
from clusckpt_proofs.queries.bounded import Constraints
from clusckpt_proofs.queries.design import Design, DesignPart, Member, folded_path
from clusckpt_proofs.queries.formulas import opened
from clusckpt_proofs.queries.names import names_in
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.actions.restore import replicates
from clusckpt_spec.system.checkpoints import axioms, initial
from clusckpt_spec.system.clause import Action, Claim, Transition, invariant
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.invariants.instances import alone_means_apart
from clusckpt_spec.system.invariants.well_formedness import hosted_by_active_possible_owner
from clusckpt_spec.system.state import State, exists, online, pending, running, stopping
from clusckpt_spec.system.symbols import DELETED, bound, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term

HOSTS: Final = "design_hosts"
_SELECTED: Final = z3.Function("design_selected", unbounded().resource, z3.BoolSort())
_MOVES_ALONG: Final = z3.Function("design_moves_along", unbounded().resource, z3.BoolSort())
_STARTS: Final = z3.Function("design_starts", unbounded().resource, unbounded().node, z3.BoolSort())
_ALONE: Final = z3.Function("design_alone", unbounded().resource, z3.BoolSort())
FIRST_OWNER: Final = z3.Function("design_first_owner", unbounded().resource, unbounded().node)

NUMBER: Final = z3.Function("design_number", unbounded().resource, z3.IntSort())
"""The index of a resource in `Design.members`. It is out of range for an unlisted resource."""

NEAREST_ROOT: Final = z3.Function("design_nearest_root", unbounded().key, z3.IntSort())
"""The position of the deepest root at or above a key, or -1."""

IS_ROOT: Final = z3.Function("design_is_root", unbounded().key, z3.BoolSort())


@invariant(RuleID.MOVE_GROUP, r="resource")
def stays_on_its_hosts(s: State, r: Term) -> Claim:
    """A resource is on a node that can host it, unless it has never moved."""
    return Claim({}, Or(_hosts(s, r, s.owner(r)), s.owner(r) == FIRST_OWNER(r)))


def for_designs(specification: Specification) -> Specification:
    """Return the specification in which checkpoints exist at the start, and groups limit moves.

    `test_query_design.py` proves that the invariants hold initially, and stay inductive.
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
        initial=_initial,
        actions=tuple(map(_only_on_hosts, specification.actions)),
        invariants=tuple(
            replace(entry, clause=clauses.get(entry.name, entry.clause))
            for entry in (*specification.invariants, stays_on_its_hosts)
        ),
    )


class DesignTerms:
    """The constants for a part of a design, and what the file says about them."""

    def __init__(self, s: State, design: Design, part: DesignPart) -> None:
        """Declare the constants. Each has its number in its name."""
        self.s = s
        self.design = design
        self.part = part
        self._replicates = replicates(s.reading)
        self._numbers: dict[str, dict[Folded, int]] = defaultdict(dict)
        self.nodes = {fold(node): self._constant("node", node) for node in part.nodes}
        self.resources = {m: self._constant("resource", m.name) for m in part.members}
        self.keys = {key: self._constant("key", key) for key in part.roots}

    def _constant(self, sort: str, name: str) -> Term:
        numbers = self._numbers[sort]
        number = numbers.setdefault(fold(name), len(numbers))
        return z3.Const(f"design_{sort}_{number}", self.s.sorts.named(sort))

    def translated(self, formula: Term, *, has_parameters: bool) -> Term:
        """Return a formula in which `possible` means hosts, and parameters are selected resources.

        If a query has parameters, the outermost quantifier of its formula binds them. A name that
        is not in the part gets a number that no element of the part has.
        """
        s = self.s
        design = self.design
        for name in sorted(names_in(formula)):
            constant = self._constant(name.sort, design.meanings(name)[0])
            formula = z3.substitute(formula, (name.term, constant))
        r = z3.Var(0, s.sorts.resource)
        n = z3.Var(1, s.sorts.node)
        if design.has_alternatives:
            real = (s.possible, self._can_start(r, n)), (s.alone, self._is_really_alone(r))
            formula = z3.substitute_funs(formula, *real)
        elif self._replicates:
            formula = z3.substitute_funs(formula, (s.possible, _hosts(s, r, n)))
        has_others = len(design.members) > design.selected or design.has_unlisted_resources
        if not (has_parameters and has_others):
            return formula
        parameters, body = opened(formula)
        selected = [_SELECTED(r) for r in parameters if r.sort() == s.sorts.resource]
        return ForAll(parameters, Implies(And(selected), body))

    def classes[Value: Hashable](
        self, r: Term, of: Callable[[Member], Value]
    ) -> Iterator[tuple[Term, Value]]:
        """Yield conditions on `r` that cover all members, each with its value of `of`."""
        return ((r == constant, of(member)) for member, constant in self.resources.items())

    def _unknown(self, _predicate: z3.FuncDeclRef, guess: Term, /, *_arguments: Term) -> Term:
        """Return what the file leaves open. A search may guess, because its run is replayed."""
        return guess

    def _can_start(self, r: Term, n: Term) -> Term:
        """Return `possible` for a query. The system gives an alternative its idle nodes too."""
        can_host = _hosts(self.s, r, n)
        limits = []
        for has, hosts in self.classes(r, lambda member: member.real_hosts):
            if hosts:
                maybe = And(self._among(n, hosts.at_most), self._unknown(_STARTS, can_host, r, n))
                limits.append(Implies(has, Or(self._among(n, hosts.at_least), maybe)))
        return And(can_host, *limits)

    def _is_really_alone(self, r: Term) -> Term:
        """Return `alone` for a query. The invariants need the system's own, with idle nodes."""
        real = self.design.without_idle_nodes

        def answers(member: Member) -> tuple[bool | None, bool | None]:
            return (
                self.design.is_alone(member, replicates=self._replicates),
                real.is_alone(real.by_name[fold(member.name)], replicates=self._replicates),
            )

        alone = self.s.alone(r)
        for has, (in_system, really) in self.classes(r, answers):
            if really and not in_system:
                alone = Or(has, alone)
            elif really != in_system:
                alone = Or(And(has, self._unknown(_ALONE, alone, r)), alone)
        return alone

    def _where(self, hosts: Hosts, owners: Hosts, r: Term, n: Term) -> Term:
        """Return the bounds on whether a node can host a resource, and is a possible owner."""
        s = self.s
        can_host = _hosts(self.s, r, n)
        facts = [Implies(can_host, self._among(n, hosts.at_most))]
        if self._replicates:
            facts.append(Implies(s.possible(r, n), self._among(n, owners.at_most)))
            facts.append(Implies(self._among(n, owners.at_least), s.possible(r, n)))
        return And(*facts, Implies(self._among(n, hosts.at_least), can_host))

    def _same_hosts(self, r: Term, q: Term, n: Term) -> Term:
        """The members of a group can run on the same nodes, except where the group starts."""
        return Or(n == FIRST_OWNER(r), _hosts(self.s, r, n) == _hosts(self.s, q, n))

    def _among(self, n: Term, names: Iterable[Folded] | None) -> Term:
        """Node `n` has one of some names. None means any."""
        return _one_of(n, (t for name, t in self.nodes.items() if names is None or name in names))


def _first_owners(member: Member) -> frozenset[Folded] | None:
    if member.owner:
        return NO_NODES | {fold(member.owner)}
    return None if member.targets.nowhere else member.targets.at_most


class ProofFacts(DesignTerms):
    """A whole design as tables, which say what is true of any resource or key that a proof meets.

    For example, `alone(r)` holds exactly if `NUMBER(r)` is 0, 1 or 4. A constant for each resource
    would say the same, but Z3 would then instantiate every invariant for all their combinations.
    The tables do not say that any resource or key exists. Only those of the part are known to.

    The roots are numbered in sorted order, so those at or below one root are an interval.
    """

    def _unknown(self, predicate: z3.FuncDeclRef, _guess: Term, /, *arguments: Term) -> Term:
        return predicate(*arguments)

    def _hosts_of(self, member: Member) -> Hosts:
        """Return a member's hosts. None is certain if its group may have unlisted resources."""
        is_open = self.design.has_unlisted_resources
        return replace(member.hosts, at_least=NO_NODES) if is_open else member.hosts

    @cached_property
    def roots(self) -> list[str]:
        """Every key that is or may be a root, in the order of `NEAREST_ROOT`."""
        every = (root for m in self.design.members for root in (*m.roots, *m.doubtful_roots))
        spellings = {folded_path(root): root for root in reversed([*every])}
        return [spellings[path] for path in sorted(spellings)]

    def _position(self, root: str) -> int:
        return bisect_left(self.roots, folded_path(root), key=folded_path)

    def _last_below(self, root: str) -> int:
        *parent, name = folded_path(root)
        return bisect_left(self.roots, (*parent, f"{name}\0"), key=folded_path) - 1

    def classes[Value: Hashable](
        self, r: Term, of: Callable[[Member], Value]
    ) -> Iterator[tuple[Term, Value]]:
        """Group the members by `of`. For each group, yield "`r` is in it" and the value of `of`."""
        numbers = defaultdict(list)
        for number, member in enumerate(self.design.members):
            numbers[of(member)].append(number)
        return ((_one_of(NUMBER(r), chosen), value) for value, chosen in numbers.items())

    @cached_property
    def axioms(self) -> list[Term]:
        """The tables as formulas, and the number that each constant of the part has in them."""
        (n,) = bound(self.s, "node", "n")
        numbers = {member.name: number for number, member in enumerate(self.design.members)}
        return [
            ForAll([n], _one_of(n, self.nodes.values())),
            *(first != second for first, second in combinations(self.nodes.values(), 2)),
            *(NUMBER(r) == numbers[member.name] for member, r in self.resources.items()),
            *(And(IS_ROOT(k), NEAREST_ROOT(k) == self._position(p)) for p, k in self.keys.items()),
            *self._of_resources(),
            *self._of_keys(),
        ]

    @cached_property
    def groups_are_together(self) -> Term:
        """The formula that the members of each group have the same owner.

        It holds in every state of a real cluster. It is not an invariant of the transition system,
        which moves the members one at a time.
        """
        s = self.s
        (r, q) = bound(self.s, "resource", "r q")
        return ForAll([r, q], Implies(self._are_mates(r, q), s.owner(r) == s.owner(q)))

    def group_moves(self, system: TransitionSystem) -> dict[str, Term]:
        """Return, by action, the relation of a move or a failover of a whole group.

        A resource that the file does not list may be in any group.
        """
        design = self.design
        (r,) = bound(self.s, "resource", "r")
        if (
            len({m.group for m in design.members}) == len(design.members)
            and not design.has_unlisted_resources
        ):
            return {}

        def together(action: Action) -> Term:
            def clause(s: State, resource: Term, node: Term) -> Transition:
                are_listed = And(self._is_listed(r), self._is_listed(resource))
                is_idle = And(s.owner(r) == s.owner(resource), Not(running(s, r)))
                guard = And(
                    action.clause(s, resource, node).guard,
                    _MOVES_ALONG(resource),
                    ForAll(
                        [r], Implies(are_listed, _MOVES_ALONG(r) == self._are_mates(r, resource))
                    ),
                    ForAll([r], Implies(_MOVES_ALONG(r), is_idle)),
                )
                moved = s.updated(owner=lambda q: If(_MOVES_ALONG(q), node, s.owner(q)))
                return Transition(guard=guard, after=with_history(s, moved))

            return replace(action, clause=clause).relation(system.before, system.after)

        actions = system.specification.actions_under(system.reading)
        return {a.name: together(a) for a in actions if a.name in {"move", "failover"}}

    def _is_listed(self, r: Term) -> Term:
        return And(NUMBER(r) >= 0, NUMBER(r) < len(self.design.members))

    def has_first_root(self, r: Term) -> Term:
        """Return the formula that some key is the first root of resource `r`, if `r` has roots."""
        k = z3.FreshConst(self.s.sorts.key)
        return And(
            [
                Implies(has, And(IS_ROOT(k), NEAREST_ROOT(k) == self._position(roots[0])))
                for has, roots in self.classes(r, lambda member: member.roots[:1])
                if roots
            ]
        )

    def _are_mates(self, r: Term, q: Term) -> Term:
        pairs = zip(*(self.classes(x, lambda member: member.group) for x in (r, q)), strict=True)
        return _any(And(has_r, has_q) for (has_r, _), (has_q, _) in pairs)

    def _of_resources(self) -> Iterator[Term]:
        s = self.s
        design = self.design
        (n,) = bound(s, "node", "n")
        (r, q) = bound(s, "resource", "r q")
        is_listed = self._is_listed(r)
        yield ForAll([r], Or(is_listed, design.has_unlisted_resources))
        yield ForAll([r, q], Implies(And(is_listed, NUMBER(r) == NUMBER(q)), r == q))
        yield ForAll([r], _SELECTED(r) == And(NUMBER(r) >= 0, NUMBER(r) < design.selected))
        places = self.classes(r, lambda member: (self._hosts_of(member), member.owners))
        yield ForAll([r, n], And([Implies(has, self._where(*own, r, n)) for has, own in places]))
        for has, nodes in self.classes(r, _first_owners):
            yield ForAll([r], Implies(has, self._among(FIRST_OWNER(r), nodes)))
        for has, is_alone in self.classes(
            r, lambda m: design.is_alone(m, replicates=self._replicates)
        ):
            yield from (
                [] if is_alone is None else [ForAll([r], Implies(has, s.alone(r) == is_alone))]
            )
        if not all(self._hosts_of(member).known for member in design.members):
            yield ForAll([r, q, n], Implies(self._are_mates(r, q), self._same_hosts(r, q, n)))

    def _of_keys(self) -> Iterator[Term]:
        s = self.s
        (r,) = bound(self.s, "resource", "r")
        (p, k) = bound(self.s, "key", "p k")
        above = NEAREST_ROOT(p)
        below = NEAREST_ROOT(k)
        yield ForAll([k], And(below >= If(IS_ROOT(k), 0, -1), below < len(self.roots)))
        yield ForAll([p, k], Implies(And(IS_ROOT(p), IS_ROOT(k), above == below), p == k))
        ends = (
            (n, last) for n, root in enumerate(self.roots) if (last := self._last_below(root)) > n
        )
        is_inside = Or(
            above == below, *(And(above == n, n < below, below <= last) for n, last in ends)
        )
        yield ForAll([p, k], Implies(And(s.under(p, k), above >= 0), is_inside))
        yield ForAll([p, k], Implies(And(IS_ROOT(p), is_inside), s.under(p, k)))
        yield ForAll([p, k], Implies(And(s.under(p, k), IS_ROOT(k), above == below), p == k))
        facts = []
        lists = self.classes(r, lambda m: (m.roots, m.doubtful_roots, m.has_unlisted_roots))
        for has, (known, doubtful, is_open) in lists:
            roots = doubtful or known
            listed = And(IS_ROOT(k), _one_of(below, map(self._position, roots)))
            covered = _any(
                And(self._position(root) <= below, below <= self._last_below(root))
                for root in roots
            )
            for term, table in ((s.claims(r, k), listed), (s.covers(r, k), covered)):
                facts += [] if is_open else [Implies(And(has, term), table)]
                facts += [] if doubtful else [Implies(And(has, table), term)]
        yield ForAll([r, k], And(facts))


class SearchFacts(DesignTerms):
    """A part of a design as a finite cluster of its own."""

    def constraints(self, t: State) -> Constraints:
        """Return the constraints that the design puts on a run of the part. `t` is the next state.

        They exclude most runs that the whole design does not allow. `whole_design` rejects the
        rest.
        """
        s = self.s
        mates = [*self._mates()]
        return Constraints(
            {
                f"design_{sort}_{number}": number
                for sort, numbers in self._numbers.items()
                for number in numbers.values()
            },
            always=tuple(
                Or(s.owner(r) == s.owner(q), Not(Or(running(s, r), running(s, q))))
                for r, q in mates
            ),
            at_start=tuple(self._start()),
            at_end=tuple(s.owner(r) == s.owner(q) for r, q in mates),
            each_step=tuple(self._group_steps(t)),
            axioms=tuple(self._structure()),
            predicates={HOSTS: ("resource", "node"), _SELECTED.name(): ("resource",)},
        )

    def _structure(self) -> Iterator[Term]:
        s = self.s
        keys = self.keys
        design = self.design
        (n,) = bound(s, "node", "n")
        (k,) = bound(s, "key", "k")
        for above, below in product(keys, repeat=2):
            is_under = lies_under(folded_path(above), folded_path(below))
            yield s.under(keys[above], keys[below]) == is_under
        # An unnamed key above a root would have no path to print.
        for key in keys.values():
            yield ForAll([k], Implies(s.under(k, key), _one_of(k, keys.values())))
        selected = {member.name for member in design.members[: design.selected]}
        for member, r in self.resources.items():
            roots = [keys[root] for root in member.roots]
            yield _SELECTED(r) == (member.name in selected)
            yield ForAll([k], s.claims(r, k) == _one_of(k, roots))
            yield ForAll([k], s.covers(r, k) == _any(s.under(root, k) for root in roots))
            yield ForAll([n], self._where(member.hosts, member.owners, r, n))
            is_alone = design.is_alone(
                design.by_name[fold(member.name)], replicates=self._replicates
            )
            yield from [] if is_alone is None else [s.alone(r) == is_alone]
        yield from (ForAll([n], self._same_hosts(r, q, n)) for r, q in self._mates())

    def _start(self) -> Iterator[Term]:
        s = self.s
        for member, r in self.resources.items():
            yield self._among(s.owner(r), _first_owners(member))
        yield from (s.owner(r) == s.owner(q) for r, q in self._mates())
        # The roots that the part leaves out exist on their owners too, and so do their ancestors.
        for (key, k), (node, n) in product(self.keys.items(), self.nodes.items()):
            if any(
                lies_under(folded_path(key), folded_path(root))
                for member in self.design.members
                if not member.owner or fold(member.owner) == node
                for root in member.roots
            ):
                yield exists(s, n, k)

    def _mates(self) -> Iterator[tuple[Term, Term]]:
        for first, second in combinations(self.resources, 2):
            if first.group == second.group:
                yield self.resources[first], self.resources[second]

    def _group_steps(self, t: State) -> Iterator[Term]:
        """Yield what groups and dependencies require of a step to the state `t`."""
        s = self.s
        for member, r in self.resources.items():
            # A group cannot return to a first owner that only some of its members can run on.
            yield Implies(t.owner(r) != s.owner(r), self._among(t.owner(r), member.targets.at_most))
            if member.starts_only_on is not None:
                yield Implies(running(t, r), self._among(t.owner(r), member.starts_only_on))
        for r, q in self._mates():
            # Members move in order and each follows the last, so none can leave and return alone.
            yield Implies(t.owner(r) != s.owner(r), s.owner(r) == s.owner(q))
            yield Implies(t.owner(q) != s.owner(q), t.owner(q) == t.owner(r))
            moves = (t.owner(x) != s.owner(x) for x in self.resources.values())
            yield Or(s.owner(r) == s.owner(q), *moves)
        for (member, r), (provider, q) in permutations(self.resources.items(), 2):
            if fold(provider.name) in member.needs:
                is_running = running(s, q)
                is_online = online(s, q)
                if provider.starts_only_on is not None:
                    is_left_out = Not(self._among(s.owner(q), provider.starts_only_on))
                    is_running = Or(is_running, is_left_out)
                    is_online = Or(is_online, is_left_out)
                yield Implies(And(pending(t, r), Not(pending(s, r))), is_running)
                yield Implies(And(online(t, r), Not(online(s, r))), is_online)
                yield Implies(And(stopping(t, q), online(s, q)), Not(online(s, r)))
                yield Implies(t.status(q) == DELETED, t.status(r) == DELETED)


def _hosts(s: State, r: Term, n: Term) -> Term:
    """Resource `r` can run on node `n`."""
    if not replicates(s.reading):
        return s.possible(r, n)
    can_host = z3.Function(HOSTS, s.sorts.resource, s.sorts.node, z3.BoolSort())
    return And(s.possible(r, n), can_host(r, n))


def _meet(s: State, r: Term, q: Term, n: Term) -> Term:
    """One of two resources can run on node `n`, and the copies of the other can get there."""
    return Or(And(_hosts(s, r, n), s.possible(q, n)), And(_hosts(s, q, n), s.possible(r, n)))


def _axioms(s: State) -> Mapping[str, Term]:
    if not replicates(s.reading):
        return axioms(s)
    (r, q) = bound(s, "resource", "r q")
    (k,) = bound(s, "key", "k")
    (n,) = bound(s, "node", "n")
    conflict = And(r != q, s.covers(r, k), s.covers(q, k), _meet(s, r, q, n))
    no_conflict = ForAll([r, q, k, n], Implies(s.alone(r), Not(conflict)))
    return {**axioms(s), "alone means no conflict": no_conflict}


def _only_on_hosts(action: Action) -> Action:
    """Keep an action from starting a resource on a node that cannot host it, or moving it there.

    That includes a deleted resource, because its possible owners are assumed to stay.
    """

    def clause(s: State, resource: Term, *target: Term) -> Transition:
        step = action.clause(s, resource, *target)
        allowed = _hosts(s, resource, target[0] if target else s.owner(resource))
        return replace(step, guard=And(step.guard, allowed))

    places = action.name in {"begin_online", "move", "failover"}
    return replace(action, clause=clause) if places else action


def _initial(s: State) -> Mapping[str, Term]:
    (r,) = bound(s, "resource", "r")
    (p, k) = bound(s, "key", "p k")
    listed = s.claims(r, p)
    tree = s.registry(s.owner(r), k)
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
        "first owners": ForAll([r], s.owner(r) == FIRST_OWNER(r)),
        "roots exist": ForAll([r, p], Implies(listed, exists(s, s.owner(r), p))),
        "first copies": ForAll([r, p, k], Implies(copied, first_copy)),
    }


def _one_of(term: Term, choices: Iterable[Term | int]) -> Term:
    return _any(term == choice for choice in choices)


def _any(terms: Iterable[Term]) -> Term:
    return Or(z3.BoolVal(val=False), *terms)
