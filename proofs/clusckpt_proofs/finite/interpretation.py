"""Evaluate a clause and its mutants in a finite scope.

Each pre-state function is a table of conditions. Updates are evaluated from those tables entry by
entry, and a mutant reuses every entry of the original that the mutation does not affect.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace

from clusckpt_proofs.finite.clause import Clause, Definition
from clusckpt_proofs.finite.conditions import Logic
from clusckpt_proofs.finite.evaluation import Environment, Reader, Value, evaluate
from clusckpt_spec.system.terms import Term

Leaf = Callable[[str, str, tuple[int, ...]], Value]
"""Returns the value of a function that no update defines, given its name, sort and arguments."""


@dataclass
class Interpretation:
    """The value of every function, which is defined by an update or else given by `leaf`.

    `sizes` holds the number of elements in each sort.
    """

    logic: Logic
    sizes: Mapping[str, int]
    leaf: Leaf
    definitions: Mapping[str, Definition] = field(default_factory=dict)
    aliases: Mapping[str, str] = field(default_factory=dict)
    fixed: Mapping[str, int] = field(default_factory=dict)
    """The action parameters that are fixed to a specific element."""
    original: Interpretation | None = None
    changed: frozenset[str] = frozenset()
    """The functions that differ from `original`. All others are looked up there."""
    reader: Reader = field(default_factory=Reader)
    _cells: dict[tuple[str, tuple[int, ...]], Value] = field(default_factory=dict)
    _formulas: dict[int, Value] = field(default_factory=dict)

    def mutated(self, clause: Clause, fixed: Mapping[str, int] | None = None) -> Interpretation:
        """Return the interpretation of another clause, sharing unchanged values with this one."""
        aliases = {symbol + "_next": name for symbol, name in clause.final.items()}
        changed = {name for name, target in aliases.items() if self.aliases.get(name) != target}
        for name, entry in clause.by_name.items():
            read = self.reader.read(entry.body).names
            if self.definitions.get(name) is not entry or not changed.isdisjoint(read):
                changed.add(name)
        changed |= {name for name, target in aliases.items() if target in changed}
        return replace(
            self,
            definitions=clause.by_name,
            aliases=aliases,
            fixed=self.fixed if fixed is None else fixed,
            original=self,
            changed=frozenset(changed | set(fixed or ())),
            _cells={},
            _formulas={},
        )

    def formula(self, term: Term) -> Value:
        """Return the value of a closed term."""
        node = self.reader.read(term)
        if self.original is not None and self.changed.isdisjoint(node.names):
            return self.original.formula(term)
        key = term.get_id()
        if key not in self._formulas:
            self._formulas[key] = evaluate(node, Environment(self, {}))
        return self._formulas[key]

    def cell(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        """Return the value of a function for the given arguments."""
        if self.original is not None and name not in self.changed:
            return self.original.cell(name, sort, arguments)
        key = name, arguments
        value = self._cells.get(key)
        if value is None:
            value = self._cells[key] = self._compute(name, sort, arguments)
        return value

    def _compute(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        if name in self.fixed:
            return self.fixed[name]
        target = self.aliases.get(name)
        if target is not None:
            return self.cell(target, sort, arguments)
        entry = self.definitions.get(name)
        if entry is None:
            return self.leaf(name, sort, arguments)
        names = (variable.decl().name() for variable in entry.variables)
        local = dict(zip(names, arguments, strict=True))
        return evaluate(self.reader.read(entry.body), Environment(self, local))
