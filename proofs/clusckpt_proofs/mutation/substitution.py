"""Put a mutant into the specification, as an edit of the action's source would."""

from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from functools import partial
from itertools import count
from operator import eq

import z3

from clusckpt_proofs.examples.counterexamples import counterexample_program
from clusckpt_proofs.finite.clause import Clause, Definition
from clusckpt_proofs.finite.evaluation import Node, Reader
from clusckpt_spec.system.clause import Action, Transition
from clusckpt_spec.system.symbols import STATUS, Symbol, Symbols
from clusckpt_spec.system.terms import Term, elements, memoized

_OPERATORS: Mapping[str, Callable[..., Term]] = {
    "true": partial(z3.BoolVal, val=True),
    "false": partial(z3.BoolVal, val=False),
    "not": memoized(z3.Not),
    "and": memoized(z3.And),
    "or": memoized(z3.Or),
    "implies": memoized(z3.Implies),
    "if": memoized(z3.If),
    "equal": memoized(eq),
    "distinct": memoized(z3.Distinct),
}


@contextmanager
def substituted(action: Action, clause: Callable[..., Transition]) -> Iterator[None]:
    """Replace the clause of an action inside the block.

    Theorems, schedules and liveness properties refer to the action itself, so a copy of the
    specification would not reach them.
    """
    original = action.clause
    try:
        _assign(action, clause)
        yield
    finally:
        _assign(action, original)


def _assign(action: Action, clause: Callable[..., Transition]) -> None:
    object.__setattr__(action, "clause", clause)
    counterexample_program.cache_clear()


def source_clause(original: Clause, mutant: Clause) -> Callable[..., Transition]:
    """Return a mutant as a clause over any state and sorts. It must not free a symbol."""
    function = original.action.clause
    reader = Reader()
    pairs = zip(original.definitions, mutant.definitions, strict=True)
    edited = {old.name for old, new in pairs if old is not new}
    changed = {
        symbol: name for symbol, name in mutant.final.items() if edited & mutant.needed(name)
    }

    def clause(s: Symbols, *arguments: Term) -> Transition:
        step = function(s, *arguments)
        builder = _Builder(mutant, reader, s, arguments)
        guard = step.guard if mutant.guard is original.guard else builder.term(mutant.guard, {})
        symbols = {symbol: builder.symbol(name) for symbol, name in changed.items()}
        return Transition(guard, step.after.updated(**symbols))

    return clause


class _Builder:
    """Rebuilds the terms of a clause over the symbols and sorts of a state."""

    def __init__(
        self, clause: Clause, reader: Reader, s: Symbols, arguments: tuple[Term, ...]
    ) -> None:
        self.reader = reader
        self.s = s
        self.arguments = dict(zip(dict(clause.action.parameters), arguments, strict=True))
        self.numbers = count()
        self.updates = {
            entry.name: memoized(partial(self._update, entry)) for entry in clause.definitions
        }

    def symbol(self, name: str) -> Symbol:
        """Return a symbol of the pre-state, or its value after an update."""
        return self.updates.get(name) or getattr(self.s, name)

    def term(self, term: Term, local: Mapping[str, Term]) -> Term:
        """Return a term, given the values of the variables of its update."""
        return self._build(self.reader.read(term), {**self.arguments, **local}, ())

    def _update(self, entry: Definition, *given: Term) -> Term:
        names = (variable.decl().name() for variable in entry.variables)
        return self.term(entry.body, dict(zip(names, given, strict=True)))

    def _build(self, node: Node, local: Mapping[str, Term], bound: tuple[Term, ...]) -> Term:
        if node.kind in {"all", "any"}:
            # Each variable has a new name, so that it cannot capture the argument of an update.
            sorts = (self.s.sorts.named(sort.lower()) for sort in node.sorts)
            fresh = [z3.Const(f"v{next(self.numbers)}", sort) for sort in sorts]
            body = self._build(node.parts[0], local, (*bound, *fresh))
            return (z3.ForAll if node.kind == "all" else z3.Exists)(fresh, body)
        if node.kind == "variable":
            return bound[-1 - node.number]
        if node.kind == "element":
            return elements(STATUS)[node.number]
        if node.name in local and not node.parts:
            return local[node.name]
        function = self.symbol(node.name) if node.kind == "apply" else _OPERATORS[node.kind]
        return function(*(self._build(part, local, bound) for part in node.parts))
