"""Represent a clause as a straight-line program, so that each part is a single mutation site.

A clause builds its post-state in layers: the action's own effect, its side effects, then the
history variables. Its Z3 terms have all layers inlined. Here each update keeps a name, so a
mutation in one layer reaches the layers that read it, just as a change to the source would.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

import z3

from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import Symbol, Symbols, mutable_symbols, variables
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term

FREE = ".any"
"""The suffix for the post-state value of a symbol that the clause leaves unconstrained."""


@dataclass(frozen=True)
class Definition:
    """One update: `name(variables)` equals `body`, and replaces the version `previous`."""

    symbol: str
    name: str
    variables: tuple[Term, ...]
    body: Term
    previous: str

    @property
    def reads(self) -> frozenset[str]:
        """The names of the functions that the body mentions."""
        return function_names(self.body)


@dataclass(frozen=True)
class Clause:
    """An action's guard and updates, and the final version of each symbol."""

    action: Action
    guard: Term
    definitions: tuple[Definition, ...]
    final: Mapping[str, str]
    """The name of the post-state version of each mutable symbol."""

    @cached_property
    def by_name(self) -> Mapping[str, Definition]:
        """The definitions by name."""
        return {entry.name: entry for entry in self.definitions}

    @cached_property
    def live(self) -> frozenset[str]:
        """The names of the definitions that the post-state depends on."""
        names: set[str] = set()
        for name in self.final.values():
            names |= self.needed(name)
        return frozenset(names)

    @cached_property
    def text(self) -> str:
        """The clause as text, which is equal for syntactically equal clauses."""
        parts = [
            self.guard.sexpr(),
            *(f"{entry.name} {entry.body.sexpr()}" for entry in self.definitions),
        ]
        return "\n".join([*parts, *(f"{symbol} {name}" for symbol, name in self.final.items())])

    def needed(self, name: str) -> set[str]:
        """Return the named definition and all definitions that it reads, transitively."""
        entry = self.by_name.get(name)
        if entry is None:
            return set()
        return {name}.union(*(self.needed(read) for read in entry.reads))

    def depends(self, entry: Definition) -> frozenset[str]:
        """Return the names of the functions that an update reads, transitively."""
        read = entry.reads
        inner = (self.depends(self.by_name[name]) for name in read if name in self.by_name)
        return read.union(*inner)

    def redefined(self, entry: Definition, body: Term) -> Clause:
        """Return a copy of the clause with a new body for one update."""
        changed = replace(entry, body=body)
        definitions = tuple(changed if other is entry else other for other in self.definitions)
        return replace(self, definitions=definitions)

    def freed(self, symbol: str) -> Clause:
        """Return a copy of the clause that leaves a symbol unconstrained."""
        return replace(self, final={**self.final, symbol: symbol + FREE})


def straight_line(system: TransitionSystem, action: Action) -> Clause:
    """Return an action's clause as a straight-line program over `system.before`.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> from clusckpt_spec.system.calls import call_entry_point
    >>> from clusckpt_spec.system.calls import CALLS
    >>> from clusckpt_spec.system.symbols import unbounded
    >>> clause = straight_line(TransitionSystem(CALLS, MSCS_PAGE, unbounded()), call_entry_point)
    >>> [(entry.name, entry.body) for entry in clause.definitions]
    [('runs.1', Or(runs(r), r == resource))]
    """
    definitions: list[Definition] = []
    before = _recording(system.before, definitions)
    step = action.clause(before, *action.arguments(system.sorts))
    final = {
        entry.name: str(getattr(step.after, entry.name).name())
        for entry in mutable_symbols(type(system.before))
    }
    return Clause(action, step.guard, tuple(definitions), final)


def _recording(state: Symbols, definitions: list[Definition]) -> Symbols:
    """Return a copy of the state that appends each of its updates to `definitions`."""
    entries = {entry.name: entry for entry in mutable_symbols(type(state))}

    def updated(self: Symbols, **symbols: Symbol) -> Symbols:
        named: dict[str, Any] = {}
        for name, symbol in symbols.items():
            bound = variables(self.sorts, entries[name])
            version = 1 + sum(entry.symbol == name for entry in definitions)
            previous = getattr(self, name)
            body = symbol(*bound)
            declared = z3.Function(
                f"{name}.{version}", *(variable.sort() for variable in bound), body.sort()
            )
            definitions.append(Definition(name, declared.name(), bound, body, str(previous.name())))
            named[name] = declared
        return replace(self, **named)

    recording = type(f"Recorded{type(state).__name__}", (type(state),), {"updated": updated})
    fields = {entry: getattr(state, entry) for entry in type(state).__dataclass_fields__}
    recorded: Symbols = recording(**fields)
    return recorded


def function_names(term: Term) -> frozenset[str]:
    """Return the names of all uninterpreted functions and constants in a term.

    >>> up = z3.Function("up", z3.IntSort(), z3.BoolSort())
    >>> sorted(function_names(z3.Not(up(z3.Int("n")))))
    ['n', 'up']
    """
    names: set[str] = set()
    seen: set[int] = set()
    pending = [term]
    while pending:
        subterm = pending.pop()
        if subterm.get_id() in seen:
            continue
        seen.add(subterm.get_id())
        if z3.is_quantifier(subterm):
            pending.append(subterm.body())
        elif z3.is_app(subterm):
            if subterm.decl().kind() == z3.Z3_OP_UNINTERPRETED:
                names.add(str(subterm.decl().name()))
            pending.extend(subterm.children())
    return frozenset(names)
