"""Check a query on one transition system: try induction, then search finite scopes for a run."""

import math
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, partial
from itertools import islice
from typing import Final, cast

import z3

from clusckpt_proofs.queries.bounded import Bounds, Constraints, Encoding, FiniteRun, is_satisfiable
from clusckpt_proofs.queries.design import Design
from clusckpt_proofs.queries.design_runs import design_trace, with_names
from clusckpt_proofs.queries.design_system import for_design, search_constraints
from clusckpt_proofs.queries.formulas import (
    in_next_state,
    is_finite,
    normalized,
    premise_never_met,
    sources,
    state_symbols,
)
from clusckpt_proofs.queries.query import Query
from clusckpt_proofs.queries.replay import describe, trace_of, violates
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_proofs.queries.search import schedule
from clusckpt_proofs.stratification import sort_cycle
from clusckpt_proofs.unbounded import after_action
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned

MAX_REPLAYS: Final = 20

_FIRST_TRY: Final = 0.5
"""Seconds for an unbounded query before a finite scope is tried. Z3 is slow to find models."""


@dataclass(frozen=True)
class _Failure:
    """A failed induction. No action means the initial states; `refuted` is false on a timeout."""

    action: Action | None
    refuted: bool
    example: FiniteRun | None = None


class Attempt:
    """The checking of one query, with one deadline for all its solver calls."""

    def __init__(
        self,
        query: Query,
        lemmas: Sequence[Query],
        system: TransitionSystem,
        scopes: Sequence[Bounds],
        timeout: float,
        design: Design | None,
        formula: Term,
    ) -> None:
        """`formula` is that of the query, as it was written."""
        self._query, self._system, self._scopes, self._design = query, system, scopes, design
        self._written = formula
        self._formula = self._normalized(self._written, query)
        # A step property is proved from invariants, so as a lemma it would add nothing to them.
        self._lemmas = [
            (lemma.name, self._normalized(lemma.formula(system.before), lemma))
            for lemma in lemmas
            if not lemma.is_step
        ]
        # An invariant may be assumed before a step. Assuming a step property would be circular.
        self._hypothesis = [] if query.is_step else [self._formula]
        self._unproved: list[str] = []
        self._patience = math.inf
        state, after = cast("State", system.before), cast("State", system.after)

        def encoding(scope: Scope) -> Encoding:
            part = design.parts[scope.resource] if design else None
            constraints = search_constraints(state, after, part) if part else Constraints()
            return Encoding(system, scope, state_symbols(self._written), constraints)

        self._encoding = cache(encoding)
        self._deadline = time.monotonic() + timeout
        self._result = partial(QueryResult, query.name, system.reading.name)

    def _failure(self) -> _Failure | None:
        failure = self._induction(self._formula, [], is_step=self._query.is_step)
        return self._induction_with_lemmas() if failure and self._lemmas else failure

    def result(self) -> QueryResult:
        """Return a proof, a run, or else why there is neither."""
        failure = self._failure()
        if failure is None:
            return self.proved([self])
        violation = self.violation()
        return self._undecided(failure) if violation is None else violation

    def is_inductive(self, patience: float = math.inf) -> bool:
        """Try only the proof, with at most so many seconds for each of its steps."""
        self._patience = patience
        return self._failure() is None

    def proved(self, searches: "Iterable[Attempt]") -> QueryResult:
        """Return the verdict after a proof. The searches look for a run that meets its premise."""
        if self._query.asks_reachable:
            subject = "No run of this design" if self._design else "No cluster of any size"
            return self._result(QueryVerdict.UNREACHABLE, f"{subject} reaches such a state.")
        return self._result(
            QueryVerdict.PROVED,
            "It holds in every run of this design, with any registry contents."
            if self._design
            else "It holds for any number of nodes, resources and keys.",
            warnings=self._vacuity(searches),
        )

    def _normalized(self, formula: Term, query: Query) -> Term:
        if self._design:
            state = cast("State", self._system.before)
            formula = for_design(formula, state, self._design, has_parameters=bool(query.variables))
        return normalized(formula)

    def _induction_with_lemmas(self) -> _Failure | None:
        """Drop lemmas until the rest are inductive together with the query (Houdini)."""
        lemmas = list(self._lemmas)
        while True:
            assumed = [*self._hypothesis, *(formula for _, formula in lemmas)]
            if failure := self._induction(self._formula, assumed, is_step=self._query.is_step):
                return failure
            failed = next(
                (
                    index
                    for index, (_, formula) in enumerate(lemmas)
                    if self._induction(formula, assumed)
                ),
                None,
            )
            if failed is None:
                return None
            self._unproved.append(lemmas.pop(failed)[0])

    def _induction(
        self, formula: Term, assumed: Sequence[Term], *, is_step: bool = False
    ) -> _Failure | None:
        system = self._system
        axioms = list(system.axioms.values())
        # The first test needs no induction; what it cannot show at once is left to the others.
        if self._solve([*axioms, system.invariant, z3.Not(formula)], _FIRST_TRY) is False:
            return None
        initially = [*axioms, system.initial, z3.Not(formula)]
        if not is_step and (satisfiable := self._solve(initially)) is not False:
            return _Failure(None, bool(satisfiable))
        claim, hypothesis = (
            (formula, []) if is_step else (in_next_state(system, formula), [formula])
        )
        for action in system.specification.actions_under(system.reading):
            terms = [*after_action(system, action, claim), *hypothesis, *assumed]
            if (satisfiable := self._solve(terms, _FIRST_TRY)) is False:
                continue
            example = (
                self._example(terms, action) if all(map(is_finite, (formula, *assumed))) else None
            )
            if (
                satisfiable := satisfiable or bool(example) or self._solve(terms, self._patience)
            ) is not False:
                return _Failure(action, bool(satisfiable), example)
        return None

    def _solve(self, terms: Sequence[Term], seconds: float = math.inf) -> bool | None:
        """Return whether terms are satisfiable, or None. Half the remaining time is kept back."""
        solver, now = z3.Solver(), time.monotonic()
        solver.add(*terms)
        with suppress(TimeoutError):
            return is_satisfiable(solver, min(now + seconds, (now + self._deadline) / 2))
        return None

    def _example(self, terms: Sequence[Term], action: Action) -> FiniteRun | None:
        smallest = () if self._design else (Scope(1, 1, 1, 4), Scope(1, 1, 2, 4))
        with suppress(TimeoutError):
            for scope in dict.fromkeys((*smallest, *(bounds.scope for bounds in self._scopes))):
                if run := self._encoding(scope).step_satisfying(terms, action, self._deadline):
                    return run
        return None

    def _runs_violating(self, formula: Term) -> Iterator[FiniteRun]:
        """Yield shortest runs from the first scope that has any."""
        if not is_finite(formula):
            return
        run = None
        with suppress(TimeoutError):
            for bounds in schedule(self._scopes):
                if run or time.monotonic() >= self._deadline:
                    return
                runs = self._encoding(bounds.scope).shortest_runs(
                    z3.Not(formula), bounds.steps, self._deadline, is_step=self._query.is_step
                )
                for run in islice(runs, MAX_REPLAYS):
                    if not violates(run, formula, is_step=self._query.is_step):
                        message = f"the solver's run does not execute as predicted: {run.steps}"
                        raise AssertionError(message)
                    yield run

    def _searched(self, formula: Term) -> list[Bounds]:
        return [
            replace(bounds, steps=steps)
            for bounds in self._scopes
            if (steps := self._encoding(bounds.scope).searched(z3.Not(formula))) >= 0
        ]

    def _describe(self, run: FiniteRun, symbols: frozenset[str]) -> tuple[str, ...]:
        lines = describe(run, symbols)
        return tuple(with_names(lines, run, self._design) if self._design else lines)

    def violation(self) -> QueryResult | None:
        """Search for a run that refutes the query, or that reaches its state."""
        verdict = QueryVerdict.REACHABLE if self._query.asks_reachable else QueryVerdict.VIOLATED
        title = f"{self._query.name} is {verdict} under {self._system.reading.name}"
        run, trace, is_step = None, None, self._query.is_step
        for run in self._runs_violating(self._formula):
            if trace := (
                design_trace(run, self._design, self._formula, title, is_step=is_step)
                if self._design
                else trace_of(run, self._formula, title, is_step=is_step)
            ):
                break
        if run is None:
            return None
        bounds = next(bounds for bounds in self._scopes if bounds.scope == run.program.scope)
        return self._result(
            verdict,
            f"A shortest run within the bounds ({bounds}):",
            tuple(name for name, _ in run.steps),
            self._describe(run, state_symbols(self._formula) | {"owner", "registry", "under"}),
            trace,
            ()
            if trace
            else (
                (
                    "the transition system allows this run, but the reference model did not "
                    "reproduce it, so there is no trace"
                ),
            ),
        )

    def _undecided(self, failure: _Failure) -> QueryResult:
        bounds = self._searched(self._formula)
        searched = (
            f"Undecided: no run found within these bounds: {'; '.join(map(str, bounds))}."
            if bounds
            else "No runs were searched."
        )
        warnings = [
            f"the lemma {name} was not proved, so it was not used" for name in self._unproved
        ]
        if bounds and bounds != [*self._scopes]:
            warnings.append("the search timed out before the requested number of steps")
        if not is_finite(self._formula):
            warnings.append(
                "the formula is outside the decidable fragment: it uses a theory such as arithmetic"
            )
        elif cycle := sort_cycle(self._system, self._formula):
            warnings.append(
                "the formula is outside the decidable fragment: its quantifiers create the sort "
                f"cycle {' -> '.join(cycle)}"
            )
        result = partial(self._result, warnings=tuple(warnings))
        if not failure.refuted:
            return result(QueryVerdict.UNKNOWN, f"The solver timed out. {searched}")
        if failure.action is None or failure.example is None:
            where = f"after {failure.action.name}" if failure.action else "in an initial state"
            return result(
                QueryVerdict.NOT_INDUCTIVE,
                (
                    f"{searched} Induction fails {where}, in a cluster of a size that was not "
                    "searched."
                ),
            )
        guard = failure.action.clause(
            self._system.before, *failure.action.arguments(self._system.sorts)
        ).guard
        return result(
            QueryVerdict.NOT_INDUCTIVE,
            (
                f"{searched}\n  Induction fails from this state. If it is unreachable, add a "
                "lemma that excludes it."
            ),
            (failure.action.name,),
            (
                self._describe(
                    failure.example,
                    state_symbols(self._formula)
                    | mentioned(guard)
                    | sources(self._system, failure.action, self._formula),
                )
            ),
        )

    def search_premise(self, never: Term) -> list[Bounds] | None:
        """Return None if a run refutes that the premise is never met, and else where none does."""
        never = self._normalized(never, self._query)
        return None if next(self._runs_violating(never), None) else self._searched(never)

    def _vacuity(self, searches: "Iterable[Attempt]") -> tuple[str, ...]:
        never, bounds = premise_never_met(self._written), list[Bounds]()
        if never is None:
            return ()
        own = self._normalized(never, self._query)
        self._patience = self._patience if self._scopes else 0
        if self._induction(own, self._hypothesis, is_step=self._query.is_step) is None:
            return ("its premise is never met, so it holds vacuously",)
        for search in searches:
            if (found := search.search_premise(never)) is None:
                return ()
            bounds += found
        searched = "; ".join(map(str, bounds))
        return (
            (
                f"its premise was not met in any searched run ({searched or 'none'}); "
                "it may hold vacuously"
            ),
        )
