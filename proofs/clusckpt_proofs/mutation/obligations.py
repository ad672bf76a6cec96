"""Check the mutants of an action against the obligations of `clusckpt prove`.

Every obligation comes from the engine's generators. One that assumes a single step of the action is
turned into a claim, which the harness evaluates for many mutants at once. The others are discharged
by the engine, with the mutant in the specification, if they can depend on what it changes.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property, lru_cache
from typing import cast

import z3

from clusckpt_proofs.engine import GENERATORS, Generator, generate_obligations, page_checks
from clusckpt_proofs.finite.clause import FREE, Clause, function_names, straight_line
from clusckpt_proofs.mutation.mutants import Mutant
from clusckpt_proofs.mutation.substitution import source_clause, substituted
from clusckpt_proofs.proving.batches import discharge_all
from clusckpt_proofs.proving.decode import Counterexample
from clusckpt_proofs.proving.obligation import Kind, Obligation, Result, Verdict
from clusckpt_proofs.recheck.execution import find_named, scope_of
from clusckpt_proofs.recheck.records import Breaks, Run
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition
from clusckpt_spec.system.compiler import Program
from clusckpt_spec.system.symbols import Symbols, declarations, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term, memoized, mentioned

_MARK = "mutation_mark"


@dataclass(frozen=True)
class _Original:
    """An obligation of the unchanged specification, with its terms if it is a proof."""

    generator: Generator
    obligation: Obligation
    terms: list[Term]

    @cached_property
    def run(self) -> Run | None:
        """The run that shows the obligation."""
        return self.obligation.answer().run


@lru_cache(maxsize=8)
def _originals(specification: Specification, reading: Reading) -> list[_Original]:
    """Return the obligations that `prove` checks for a system, with the executed ones first."""
    # The runs of the page execute `calls` too.
    page = (page_checks,) if specification in (CHECKPOINTS, CALLS) else ()
    originals = [
        _Original(generate, entry, entry.refutation() if entry.refutation else [])
        for generate in (*GENERATORS, *page)
        for entry in _generate(generate, specification, reading)
    ]
    return sorted(originals, key=lambda original: bool(original.terms))


def _generate(
    generate: Generator, specification: Specification, reading: Reading
) -> Iterator[Obligation]:
    system = CHECKPOINTS if generate is page_checks else specification
    return generate_obligations(generate, system, reading)


def step_claims(system: TransitionSystem, action: Action) -> dict[str, Term]:
    """Return, by obligation, the closed formulas that `prove` requires of a step of an action."""
    relation = system.relations[action.name].get_id()
    assumed = {relation, *(term.get_id() for term in (*system.axioms.values(), system.invariant))}
    symbols = {
        str(getattr(state, entry.name).name())
        for state in (system.before, system.after)
        for entry in declarations(type(state))
    }.union(dict(action.parameters))
    claims = {}
    for original in _originals(system.specification, system.reading):
        if any(term.get_id() == relation for term in original.terms):
            refuted = [term for term in original.terms if term.get_id() not in assumed]
            claim = z3.Not(z3.And(refuted))
            free = {name: term for name, term in _constants(claim).items() if name not in symbols}
            if function_names(claim) <= symbols.union(free):
                closed = z3.ForAll(list(free.values()), claim) if free else claim
                claims[original.obligation.name] = closed
    return claims


@memoized
def _constants(term: Term) -> Mapping[str, Term]:
    if z3.is_const(term) and term.decl().kind() == z3.Z3_OP_UNINTERPRETED:
        return {str(term): term}
    return {name: found for part in term.children() for name, found in _constants(part).items()}


@dataclass
class Prover:
    """Discharges the obligations of one reading for the mutants of a clause.

    With `skips_claims`, the `step_claims` are left to the harness, which checks a finite scope.
    """

    specification: Specification
    reading: Reading
    clause: Clause
    skips_claims: bool

    def failure(self, mutant: Mutant) -> Verdict | None:
        """Return the first obligation that does not hold for a mutant, or None.

        A mutant that frees a symbol is not checked, because no clause can express it.
        """
        if any(name.endswith(FREE) for name in mutant.clause.final.values()):
            return None
        affected = self._affected(mutant)
        runs = {entry.obligation.name: entry.run for entry in affected if _is_needed(entry)}
        with substituted(self.clause.action, source_clause(self.clause, mutant.clause)):
            settled = {name for name, run in runs.items() if run and self._still_breaks(run)}
            wanted = [entry for entry in affected if entry.obligation.name not in settled]
            verdicts = discharge_all(self._rebuilt(wanted))
            return next((entry for entry in verdicts if entry.result is not Result.HOLDS), None)

    def _still_breaks(self, run: Run) -> bool:
        """Return whether the counterexample of a `needed` obligation is one for the mutant too."""
        program = Program(self.specification, self.reading, scope_of(run), run.rigid, history=True)
        (step,) = run.steps
        shown = cast("Breaks", run.shows)
        before = program.concrete(**run.state)
        instance = (step.action, step.elements)
        after = program.step(before, instance)
        invariant = find_named(shown.invariant, self.specification.invariants)
        return after is not None and Counterexample(program, before, instance, after).violates(
            invariant, shown.without or ""
        )

    def _rebuilt(self, originals: list[_Original]) -> Iterator[Obligation]:
        """Generate some obligations again, from the current clauses."""
        names = {entry.obligation.name for entry in originals}
        for generate in dict.fromkeys(entry.generator for entry in originals):
            for obligation in _generate(generate, self.specification, self.reading):
                if obligation.name in names or not obligation.rules:
                    yield obligation

    def _affected(self, mutant: Mutant) -> list[_Original]:
        """Return the obligations that a mutant can change.

        A history variable changes no guard and no other kind of symbol, so its mutant matters only
        to a goal that mentions it, or mentions a history variable that is computed from it.
        """
        if not mutant.of_history:
            return self._dependent
        symbols = _influenced(self.specification, self.reading, mutant.where.partition(".")[0])
        return [
            entry
            for entry in self._dependent
            if entry.generator is not page_checks
            if not entry.terms
            or any(name.startswith(symbols) for name in mentioned(entry.terms[-1]))
        ]

    @cached_property
    def _dependent(self) -> list[_Original]:
        """The obligations that use the action. A mark in its guard shows which proofs do."""
        action = self.clause.action
        function = self.clause.action.clause

        def marked(s: Symbols, *arguments: Term) -> Transition:
            step = function(s, *arguments)
            return replace(step, guard=z3.And(step.guard, z3.Bool(_MARK)))

        system = TransitionSystem(self.specification, self.reading, unbounded())
        skipped = step_claims(system, action) if self.skips_claims else {}
        originals = _originals(self.specification, self.reading)
        proofs = [entry for entry in originals if entry.terms]
        with substituted(action, marked):
            uses = {
                entry.name
                for entry in self._rebuilt(proofs)
                if entry.name not in skipped and entry.refutation
                if any(_MARK in mentioned(term) for term in entry.refutation())
            }
        return [
            entry
            for entry in originals
            if (entry.obligation.name in uses if entry.terms else _may_execute(entry, action))
        ]


def _is_needed(original: _Original) -> bool:
    return original.obligation.kind is Kind.NEEDED


def _may_execute(original: _Original, action: Action) -> bool:
    run = original.run if _is_needed(original) else None
    return run is None or any(step.action == action.name for step in run.steps)


@lru_cache
def _influenced(specification: Specification, reading: Reading, symbol: str) -> tuple[str, ...]:
    """Return a symbol and all symbols that some sequence of actions computes from it."""
    reads = _reads(specification, reading)
    symbols = {symbol}
    while more := {name for name, read in reads if read & symbols} - symbols:
        symbols |= more
    return tuple(symbols)


@lru_cache
def _reads(specification: Specification, reading: Reading) -> list[tuple[str, set[str]]]:
    """Return the symbol that each update changes, and the symbols that it reads."""
    system = TransitionSystem(specification, reading, unbounded())
    return [
        (entry.symbol, {name.partition(".")[0] for name in entry.reads})
        for action in specification.actions_under(reading)
        for entry in straight_line(system, action).definitions
    ]
