"""Compare SMT-LIB files with the specification's terms, and convert runs to equations.

The comparison ignores the names of bound variables. Results are cached by line and by the
declarations that the line uses, because most lines appear in hundreds of files.

The equations of a run fix every symbol, so a formula together with them is satisfiable only if the
run is a model of the formula.
"""

import re
from collections.abc import Iterator, Mapping

import z3

from clusckpt_proofs.recheck.execution import execute
from clusckpt_proofs.recheck.records import Run
from clusckpt_proofs.recheck.solvers import declares
from clusckpt_spec.system.compiler import Table
from clusckpt_spec.system.solver import new_context
from clusckpt_spec.system.symbols import Declaration, Sorts, declarations
from clusckpt_spec.system.terms import Term, elements, same_structure

_DECLARED = re.compile(r"^\(declare-[a-z]+ \(*([^ ()]+)")
_NAME = re.compile(r"[^ ()]+")

_Key = tuple[str, tuple[str, ...], int]


class FormulaMatcher:
    """Compares SMT-LIB files with expected terms, and caches the result for each line."""

    def __init__(self) -> None:
        """Start with an empty cache."""
        # Keeping the terms alive stops Z3 from reusing their IDs.
        self._known: dict[_Key, tuple[Term, bool]] = {}

    def matches(self, text: str, terms: list[Term]) -> bool:
        """Return whether a text asserts exactly these terms, in order. The text must parse."""
        lines = text.splitlines()
        declared = {match[1]: line for line in lines if (match := _DECLARED.match(line))}
        asserted = [line for line in lines if line.startswith("(assert ")]
        if len(asserted) != len(terms):
            return False
        keys = [_key(line, declared, term) for line, term in zip(asserted, terms, strict=True)]
        if any(key not in self._known for key in keys):
            parsed = z3.parse_smt2_string(text, ctx=new_context())
            for key, actual, term in zip(keys, parsed, terms, strict=True):
                if key not in self._known:
                    self._known[key] = term, same_structure(actual, term)
        return all(self._known[key][1] for key in keys)


def _key(line: str, declared: Mapping[str, str], term: Term) -> _Key:
    mentioned = sorted(set(_NAME.findall(line)) & declared.keys())
    sorts = sorted(line for line in declared.values() if not line.startswith("(declare-fun"))
    return line, (*(declared[name] for name in mentioned), *sorts), term.get_id()


def equations(run: Run, text: str) -> Iterator[str]:
    """Yield equations that give each declared symbol its value around the run's last step.

    Raises:
        InvalidRun: if the run cannot be executed.
    """
    execution = execute(run)
    sorts = execution.program.state.sorts
    *before, last = execution.states
    first = before[-1] if before else last
    names = [entry.name for entry in execution.program.symbols]
    tables = {**execution.program.rigid, **dict(zip(names, first, strict=True))}
    for entry in declarations(execution.program.specification.state_type):
        if declares(text, entry.name):
            yield from _equations(sorts, entry, entry.name, (), tables[entry.name])
        if declares(text, f"{entry.name}_next"):
            after = last[names.index(entry.name)]
            yield from _equations(sorts, entry, f"{entry.name}_next", (), after)
    if execution.schedule:
        name, chosen = execution.schedule[-1]
        for (parameter, sort), number in zip(
            execution.action(name).parameters, chosen, strict=True
        ):
            if declares(text, parameter):
                yield f"(= {parameter} {_element(sorts, sort, number)})"


def _equations(
    sorts: Sorts, entry: Declaration, name: str, chosen: tuple[str, ...], table: Table
) -> Iterator[str]:
    if len(chosen) < len(entry.domain):
        for number, part in enumerate(table):
            element = _element(sorts, entry.domain[len(chosen)], number)
            yield from _equations(sorts, entry, name, (*chosen, element), part)
        return
    applied = f"({name} {' '.join(chosen)})" if chosen else name
    yield f"(= {applied} {_element(sorts, entry.range, table)})"


def _element(sorts: Sorts, sort: str, number: Table) -> str:
    if sort == "bool":
        return "true" if number else "false"
    return str(elements(sorts.named(sort))[number])
