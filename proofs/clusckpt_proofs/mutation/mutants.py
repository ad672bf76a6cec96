"""Generate the distinct mutants of a clause by applying every operator at every site."""

from collections.abc import Iterator
from dataclasses import dataclass, replace

import z3

from clusckpt_proofs.finite.clause import Clause
from clusckpt_proofs.mutation.operators import OPERATORS, Context, open_quantifier
from clusckpt_spec.system.solver import new_context
from clusckpt_spec.system.symbols import Role, declarations
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

DROP_UPDATE = "drop-update"
SKIP_FRAME = "skip-frame"
GUARD = "guard"


@dataclass(frozen=True)
class Change:
    """The replacement of one subterm, and the resulting `whole` term."""

    operator: str
    old: Term
    new: Term
    whole: Term


@dataclass(frozen=True)
class Mutant:
    """A clause with one deliberate error.

    `where` is `guard` or the name of an update, and `number` distinguishes the mutants that one
    operator makes there. The subterm `old` is replaced by `new`; None means an unconstrained value.
    """

    operator: str
    where: str
    number: int
    old: Term
    new: Term | None
    clause: Clause
    of_history: bool = False
    """Whether the error is in the update or the frame condition of a history variable."""

    @property
    def name(self) -> str:
        """A name that is unique among the mutants of the specification."""
        return f"{self.clause.action.name}/{self.where}/{self.operator}/{self.number}"


def changes(term: Term, context: Context) -> Iterator[Change]:
    """Yield the result of applying each operator to each subterm."""
    for name, operator in OPERATORS.items():
        for new in operator(term, context):
            yield Change(name, term, new, new)
    if z3.is_quantifier(term):
        variables, body = open_quantifier(term, context.elements)
        quantified = z3.ForAll if term.is_forall() else z3.Exists
        for change in changes(body, context.binding(variables)):
            yield replace(change, whole=quantified(variables, change.whole))
        return
    parts = term.children() if z3.is_app(term) else []
    inside = context.inside(guard=context.guard and z3.is_and(term))
    for index, part in enumerate(parts):
        for change in changes(part, inside):
            whole = term.decl()(*parts[:index], change.whole, *parts[index + 1 :])
            yield replace(change, whole=whole)


def mutants(system: TransitionSystem, clause: Clause) -> Iterator[Mutant]:
    """Yield each distinct mutant of a clause, except those that Z3 simplifies to the original."""
    symbols = declarations(system.specification.state_type)
    history = {entry.name for entry in symbols if entry.role is Role.HISTORY}
    for mutant in _mutants(system, clause):
        yield replace(mutant, of_history=mutant.where.partition(".")[0] in history)


def _mutants(system: TransitionSystem, clause: Clause) -> Iterator[Mutant]:
    yield from _numbered(GUARD, clause, _guard_candidates(system, clause))
    for index, entry in enumerate(clause.definitions):
        if entry.name in clause.live:
            yield from _numbered(entry.name, clause, _update_candidates(system, clause, index))
    yield from _frame_mutants(system, clause)


Candidate = tuple[Change, Clause]


def _guard_candidates(system: TransitionSystem, clause: Clause) -> Iterator[Candidate]:
    context = Context(_functions(system), clause.action.arguments(system.sorts), {}, guard=True)
    for change in changes(clause.guard, context):
        yield change, replace(clause, guard=change.whole)


def _update_candidates(system: TransitionSystem, clause: Clause, index: int) -> Iterator[Candidate]:
    entry = clause.definitions[index]
    dropped = _function(system, clause, entry.previous)(*entry.variables)
    yield Change(DROP_UPDATE, entry.body, dropped, dropped), clause.redefined(entry, dropped)
    elements = (*clause.action.arguments(system.sorts), *entry.variables)
    context = Context(_functions(system), elements, _versions(system, clause, index))
    for change in changes(entry.body, context):
        yield change, clause.redefined(entry, change.whole)


def _frame_mutants(system: TransitionSystem, clause: Clause) -> Iterator[Mutant]:
    for symbol, name in clause.final.items():
        if name == symbol:
            term = getattr(system.before, symbol)
            yield Mutant(SKIP_FRAME, symbol, 0, term, None, clause.freed(symbol))


def _numbered(where: str, clause: Clause, candidates: Iterator[Candidate]) -> Iterator[Mutant]:
    """Yield the mutants of one term, numbered and without duplicates."""
    original = clause.guard if where == GUARD else clause.by_name[where].body
    # Z3 orders subterms by ID, so a fresh context makes the result independent of earlier work.
    context = new_context()
    known = {_normal(original, context)}
    numbers: dict[str, int] = {}
    for change, mutated in candidates:
        normal = _normal(change.whole, context)
        if normal in known:
            continue
        known.add(normal)
        number = numbers[change.operator] = numbers.get(change.operator, -1) + 1
        yield Mutant(change.operator, where, number, change.old, change.new, mutated)


def _normal(term: Term, context: z3.Context) -> str:
    return str(z3.simplify(term.translate(context)).sexpr())


def _functions(system: TransitionSystem) -> dict[str, Term]:
    before = system.before
    return {entry.name: getattr(before, entry.name) for entry in declarations(type(before))}


def _function(system: TransitionSystem, clause: Clause, name: str) -> Term:
    entry = clause.by_name.get(name)
    if entry is None:
        return getattr(system.before, name)
    return z3.Function(name, *(variable.sort() for variable in entry.variables), entry.body.sort())


def _versions(system: TransitionSystem, clause: Clause, index: int) -> dict[str, tuple[Term, ...]]:
    """Return the versions of each symbol that an update can read."""
    versions: dict[str, tuple[Term, ...]] = {
        symbol: (getattr(system.before, symbol),) for symbol in clause.final
    }
    for entry in clause.definitions[:index]:
        versions[entry.symbol] += (_function(system, clause, entry.name),)
    return versions
