"""Check one query: try induction, then search finite scopes for a run.

`Attempt` does that for clusters of any size, and `design_attempt` for one design.
"""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from itertools import islice
from typing import Final

import z3
from msgspec import structs

from clusckpt_proofs.proving.stratification import sort_cycle
from clusckpt_proofs.queries.bounded import Bounds, Constraints, FiniteRun, Search, encoding_for
from clusckpt_proofs.queries.effort import Effort
from clusckpt_proofs.queries.formulas import (
    is_finite,
    normalized,
    premise_never_met,
    sources,
    state_symbols,
)
from clusckpt_proofs.queries.induction import Failure, Induction
from clusckpt_proofs.queries.query import Query
from clusckpt_proofs.queries.replay import (
    describe,
    trace_of,
    variable_lines,
    violates,
    violating_names,
)
from clusckpt_proofs.queries.results import QueryResult, QueryVerdict
from clusckpt_proofs.queries.search import TINY_SCOPES, default_scopes
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned

NEVER_MET: Final = "its premise is never met, so it holds vacuously"

MAX_REPLAYS: Final = 20

SHARE_FOR_LIKELY_RUN: Final = 0.02

SHALLOW, DEEP, UNLIMITED = 5, 11, 1000
"""Every scope is searched to these depths in turn, so that none uses up the time of the others."""


@dataclass(frozen=True)
class Task:
    """A query with its options. `formula` is as the user wrote it, before normalization."""

    query: Query
    formula: Term
    lemmas: Sequence[Query]
    system: TransitionSystem
    effort: Effort
    steps: int | None
    bounds: Bounds | None = None

    def search(self, scope: Scope, goal: Term, given: Constraints) -> Search:
        """Prepare the search for a goal."""
        encoding = encoding_for(self.system, scope, state_symbols(self.formula))
        return Search(encoding, given, goal, self.effort, is_step=self.query.is_step)


class Place:
    """A finite scope in which a run that violates a formula is searched."""

    def __init__(
        self, task: Task, bounds: Bounds, formula: Term, given: Constraints | None = None
    ) -> None:
        """Prepare the search. The solver is not called until `violations` is."""
        self.task = task
        self.bounds = bounds
        self.formula = normalized(formula)
        self.given = given or Constraints()
        self.search = task.search(bounds.scope, z3.Not(self.formula), self.given)

    def violations(self, depth: int, deadline: float) -> Iterator[Violation]:
        """Yield some of the shortest violating runs, if they have at most `depth` steps."""
        runs = self.search.shortest_runs(min(depth, self.bounds.steps), deadline)
        for run in islice(runs, MAX_REPLAYS):
            if not violates(run, self.formula, is_step=self.task.query.is_step):
                message = f"the solver's run does not execute as predicted: {run.steps}"
                raise AssertionError(message)
            yield Violation(self, run)


@dataclass(frozen=True)
class Violation:
    """A run that violates the formula of a place. It has been checked by executing it."""

    place: Place
    run: FiniteRun

    @property
    def heading(self) -> str:
        """The line that is printed before the run."""
        return f"A shortest run within the bounds ({self.place.bounds}):"

    @property
    def actions(self) -> tuple[str, ...]:
        """The names of the run's steps."""
        return tuple(name for name, _ in self.run.steps)

    def trace(self, title: str) -> Trace | None:
        """Return the run as a trace, or None if the reference model does not reproduce it."""
        return trace_of(self.run, self.place.formula, title, is_step=self.place.task.query.is_step)

    def describe(self) -> tuple[str, ...]:
        """Return the first state, the steps and the values of the variables as lines of text."""
        shown = state_symbols(self.place.formula) | {"owner", "registry", "under"}
        task = self.place.task
        names = violating_names(self.run, task.query, task.formula)
        return *describe(self.run, shown), *variable_lines(task.query, names)


class Attempt:
    """The checking of one query for clusters of any size."""

    subject = "No cluster of any size"
    extent = "It holds for any number of nodes, resources and keys."
    advice = " To search another size, use --scope."

    def __init__(self, task: Task) -> None:
        """Prepare the proof. The solver is not called until `result` is."""
        self.task = task
        self._query = task.query
        self._system = task.system
        self._places: Sequence[Place] = []
        self._has_timed_out = False
        self._induction = Induction(task.system, task.effort, example=self._example)
        self._result = partial(QueryResult, task.query.name, task.system.reading.name)

    def result(self) -> QueryResult:
        """Return a proof, a run, or else why there is neither."""
        failure = self._failure()
        if failure is None:
            return self._proved()
        violation = self._violation()
        return self._undecided(failure) if violation is None else violation

    def result_if_likely_false(self) -> QueryResult:
        """Return `result`, but look for a short run first: a proof that fails can take long."""
        violation = self._violation(SHARE_FOR_LIKELY_RUN)
        return self.result() if violation is None else violation

    def _for_proof(self, formula: Term, _query: Query, /) -> Term:
        return normalized(formula)

    def _failure(self) -> Failure | None:
        # A step property is proved from invariants, so as a lemma it would add nothing to them.
        lemmas = [
            (lemma.name, self._for_proof(lemma.formula(self._system.before), lemma))
            for lemma in self.task.lemmas
            if not lemma.is_step
        ]
        formula = self._for_proof(self.task.formula, self._query)
        return self._induction.failure(formula, lemmas, is_step=self._query.is_step)

    def _scopes(self) -> list[Bounds]:
        task = self.task
        return (
            [task.bounds] if task.bounds else default_scopes(normalized(task.formula), task.steps)
        )

    def _schedule(self, formula: Term) -> Iterator[tuple[Place, int]]:
        """Yield the places to search, each with a depth, and list them in `_places`."""
        self._places = [Place(self.task, bounds, formula) for bounds in self._scopes()]
        for place in self._places:
            if (place.bounds.nodes, place.bounds.resources, place.bounds.keys) in TINY_SCOPES:
                yield place, DEEP
        for depth in (SHALLOW, DEEP, UNLIMITED):
            yield from ((place, depth) for place in self._places)

    def _example(self, terms: Sequence[Term], action: Action) -> FiniteRun | None:
        scopes = Scope(1, 1, 1, 4), Scope(1, 1, 2, 4), *(b.scope for b in self._scopes())
        with suppress(TimeoutError):
            for scope in dict.fromkeys(scopes):
                search = self.task.search(scope, z3.And(terms), Constraints())
                if run := search.single_step(action, self.task.effort.deadline):
                    return run
        return None

    def _runs_violating(self, formula: Term, share: float) -> Iterator[Violation]:
        """Yield shortest runs from the first place that has any."""
        effort = self.task.effort
        self._places = []
        violation = None
        deadline = effort.after(share)
        if effort.now() >= deadline or not is_finite(normalized(formula)):
            return
        try:
            for place, depth in self._schedule(formula):
                for violation in place.violations(depth, deadline):
                    yield violation
                if violation:
                    return
        except TimeoutError:
            self._has_timed_out = True

    def _searched(self) -> list[Bounds]:
        reached = ((place.bounds, place.search.searched) for place in self._places)
        return [*dict.fromkeys(replace(bounds, steps=n) for bounds, n in reached if n >= 0)]

    def _violation(self, share: float = 1) -> QueryResult | None:
        """Search for a run that refutes the query, or that reaches its state."""
        found = None
        trace = None
        # Prefer a run that has a trace. If none has one, report the first run.
        for violation in self._runs_violating(self.task.formula, share):
            trace = violation.trace(self._title)
            found = violation if trace or not found else found
            if trace:
                break
        if found is None:
            return None
        return self._found(found.heading, found.actions, found.describe(), trace)

    @property
    def _verdict_of_run(self) -> QueryVerdict:
        return QueryVerdict.REACHABLE if self._query.asks_reachable else QueryVerdict.VIOLATED

    @property
    def _title(self) -> str:
        return f"{self._query.name} is {self._verdict_of_run} under {self._system.reading.name}"

    def _found(
        self, heading: str, actions: tuple[str, ...], lines: tuple[str, ...], trace: Trace | None
    ) -> QueryResult:
        warning = (
            "the transition system allows this run, but the reference model did not reproduce it, "
            "so there is no trace"
        )
        warnings = () if trace else (warning,)
        if trace:  # It shows a run, and need not test a rule.
            trace = structs.replace(
                trace, header=structs.replace(trace.header, allow_untested=True)
            )
        return self._result(self._verdict_of_run, heading, actions, lines, trace, warnings)

    def _proved(self) -> QueryResult:
        if self._query.asks_reachable:
            return self._result(QueryVerdict.UNREACHABLE, f"{self.subject} reaches such a state.")
        return self._result(QueryVerdict.PROVED, self.extent, warnings=(*self._vacuity(),))

    def _vacuity(self) -> Iterable[str]:
        never = premise_never_met(self.task.formula)
        is_step = self._query.is_step
        if never is None:
            return ()
        proved = [] if is_step else [self._for_proof(self.task.formula, self._query)]
        if not self._induction.assuming(
            self._for_proof(never, self._query), proved, is_step=is_step
        ):
            return (NEVER_MET,)
        if next(self._runs_violating(never, 1), None):
            return ()
        searched = "; ".join(map(str, self._searched())) or "none"
        return (f"its premise was not met in any searched run ({searched}); it may hold vacuously",)

    def _warnings(self) -> Iterator[str]:
        formula = normalized(self.task.formula)
        outside = "the formula is outside the decidable fragment"
        for name in dict.fromkeys(self._induction.unproved):
            yield f"the lemma {name} was not proved, so it was not used"
        if self._searched() and self._has_timed_out:
            yield "the search timed out before the requested number of steps"
        if not is_finite(formula):
            yield f"{outside}: it uses a theory such as arithmetic"
        elif cycle := sort_cycle(self._system, formula):
            yield f"{outside}: its quantifiers create the sort cycle {' -> '.join(cycle)}"

    def _describe_example(self, example: FiniteRun, symbols: frozenset[str]) -> tuple[str, ...]:
        return tuple(describe(example, state_symbols(self.task.formula) | symbols))

    def _undecided(self, failure: Failure) -> QueryResult:
        bounds = "; ".join(map(str, self._searched()))
        searched = (
            f"Undecided: no run found within these bounds: {bounds}."
            if bounds
            else "No runs were searched."
        )
        result = partial(self._result, warnings=(*self._warnings(),))
        (action, _, example) = failure
        if not failure.refuted:
            return result(QueryVerdict.UNKNOWN, f"The solver timed out. {searched}")
        searched += self.advice
        if action is None or example is None:
            where = f"after {action.name}" if action else "in an initial state"
            return result(
                QueryVerdict.NOT_INDUCTIVE,
                f"{searched} Induction fails {where}, in a cluster of a size that was not "
                "searched.",
            )
        system = self._system
        formula = normalized(self.task.formula)
        guard = action.clause(system.before, *action.arguments(system.sorts)).guard
        return result(
            QueryVerdict.NOT_INDUCTIVE,
            (
                f"{searched}\n  Induction fails from this state. If it is unreachable, add a "
                "lemma that excludes it."
            ),
            (action.name,),
            self._describe_example(example, mentioned(guard) | sources(system, action, formula)),
        )
