"""Decide a query: try induction for any cluster size, then search a finite scope for a run."""

import math
import time
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import StrEnum
from functools import cache, partial
from itertools import islice
from pathlib import Path
from typing import Final, cast

import z3

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries.bounded import Bounds, Constraints, Encoding, FiniteRun, is_satisfiable
from clusckpt_proofs.queries.design import Design, load_design
from clusckpt_proofs.queries.design_runs import design_trace, with_names
from clusckpt_proofs.queries.design_system import for_design, search_constraints, with_design
from clusckpt_proofs.queries.formulas import (
    in_next_state,
    is_finite,
    normalized,
    premise_never_met,
    sources,
    state_symbols,
)
from clusckpt_proofs.queries.printing import formula_text, printable
from clusckpt_proofs.queries.query import Property, Query, as_query
from clusckpt_proofs.queries.replay import describe, trace_of, violates
from clusckpt_proofs.queries.search import default_scopes, for_formula, schedule
from clusckpt_proofs.queries.suspicions import formula_warnings
from clusckpt_proofs.queries.without import excluded_actions, specification_without
from clusckpt_proofs.stratification import sort_cycle
from clusckpt_proofs.unbounded import after_action
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import StepProperty
from clusckpt_spec.system.symbols import Scope, declare, unbounded
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.terms import Term, mentioned

DEFAULT_TIMEOUT: Final = 60.0
MAX_REPLAYS: Final = 20

_FIRST_TRY: Final = 0.5
"""Seconds for an unbounded query before a finite scope is tried. Z3 is slow to find models."""


class QueryVerdict(StrEnum):
    """The answer to a query."""

    PROVED = "proved"
    VIOLATED = "violated"
    REACHABLE = "reachable"
    UNREACHABLE = "unreachable"
    NOT_INDUCTIVE = "not inductive"
    UNKNOWN = "unknown"


@dataclass(frozen=True)
class QueryResult:
    """A verdict with its evidence.

    `steps` are the actions of the shortest run or of the counterexample to induction, and
    `counterexample` prints them with their states. `trace` is the run on the reference model.
    The verdict is valid only under its `assumptions`. `formula` is what was checked, as text.
    """

    name: str
    reading: str
    verdict: QueryVerdict
    summary: str
    steps: tuple[str, ...] = ()
    counterexample: tuple[str, ...] = ()
    trace: Trace | None = None
    warnings: tuple[str, ...] = ()
    assumptions: tuple[str, ...] = ()
    formula: str = ""

    @property
    def status(self) -> int:
        """The exit status: 0 if the query's claim is true, 1 if it is false, 3 if undecided."""
        return {"proved": 0, "reachable": 0, "violated": 1, "unreachable": 1}.get(self.verdict, 3)

    @property
    def passed(self) -> bool:
        """Whether the status is 0. This is also the truth value of the result."""
        return self.status == 0

    def __bool__(self) -> bool:
        return self.passed

    def __str__(self) -> str:
        warnings = (f"warning: {warning}" for warning in self.warnings)
        return "\n  ".join(
            (
                f"{self.verdict}: {self.name} ({self.reading})",
                *(f"  {line}" for line in printable(self.formula).splitlines()),
                *self.assumptions,
                self.summary,
                *self.counterexample,
                *warnings,
            )
        )


def check_invariant(  # noqa: PLR0913 - the options of the command
    query: Query | StepProperty | Property,
    reading: str | Reading = WINDOWS_OBSERVED,
    *,
    lemmas: Iterable[Query | StepProperty | Property] = (),
    bounds: Bounds | None = None,
    timeout: float = DEFAULT_TIMEOUT,
    steps: int | None = None,
    without: str | Iterable[str] = (),
    design: str | Path | None = None,
    resources: str | Iterable[str] = (),
) -> QueryResult:
    """Check a property, with the shipped invariants as lemmas.

    Args:
        query: a function with `@invariant`, `@reachable` or `@step_property`, or a plain function
            of the state.
        reading: a shipped reading, or its name.
        lemmas: more invariants. One is used only if it is proved too.
        bounds: the only scope in which to search for a counterexample. By default, several
            scopes are searched, up to one element for each variable of the query.
        timeout: seconds for the solver.
        steps: the maximum length of a counterexample, in every scope.
        without: actions that are assumed never to happen. `faults` selects all faults.
        design: a `clusckpt-cluster/1` file. The verdict is then about that cluster only.
        resources: the resources of the design to consider. Default: all.

    Raises:
        UnusableInput: if a function has a mistake, the reading is not a shipped one, an action
            is unknown, or the design cannot be searched.
    """
    chosen = READINGS.get(reading) if isinstance(reading, str) else reading
    if chosen is None or chosen not in READINGS.values():
        source, problem = (
            "reading",
            f"unsupported reading {getattr(reading, 'name', reading)!r}",
        )
        raise UnusableInput(source, None, problem, ", ".join(READINGS), "use a built-in reading")
    first, *others = map(as_query, (query, *lemmas))
    if first.undecorated_at:
        summary = (
            f"Not checked: the function at {first.undecorated_at} is neither decorated nor used. "
            "Add @invariant, @reachable or @step_property, or remove it."
        )
        return QueryResult(first.name, chosen.name, QueryVerdict.UNKNOWN, summary)
    others = [lemma for lemma in others if not lemma.undecorated_at]
    if design is None and resources:
        _reject_option("--resource", "needs --design")
    if design is not None and bounds:
        _reject_option("--scope", "cannot be combined with --design, which sets the cluster size")
    if steps is not None and steps < 0:
        _reject_option("--steps", "must be at least 0")
    excluded = excluded_actions(without)
    cluster = None if design is None else load_design(design, resources)
    formula, evaluation = first.evaluate(declare(State, unbounded(), chosen))
    cluster = cluster and for_formula(cluster, formula, has_parameters=bool(first.variables))
    # Only a search needs the roots of the other resources.
    system = _system(chosen, excluded, cluster and replace(cluster, names_other_roots=False))
    scopes = (
        [bounds if steps is None else replace(bounds, steps=steps)]
        if bounds
        else default_scopes(normalized(formula), cluster, steps)
    )
    assumptions = (
        *(
            [f"Assuming that these actions never happen: {', '.join(excluded)}."]
            if excluded
            else ()
        ),
        *(cluster.assumptions if cluster else ()),
    )
    result = _Check(first, others, system, scopes, timeout, cluster, formula).result()
    return replace(
        result,
        assumptions=assumptions,
        warnings=(*formula_warnings(formula, evaluation), *result.warnings),
        formula=formula_text(formula, asks_reachable=first.asks_reachable),
    )


def _reject_option(option: str, problem: str) -> None:
    raise UnusableInput(option, None, problem, "valid options", "", problem)


@cache
def _system(reading: Reading, excluded: tuple[str, ...], design: Design | None) -> TransitionSystem:
    specification = specification_without(excluded) if excluded or design else CHECKPOINTS
    if design:
        specification = with_design(specification, design)
    return TransitionSystem(specification, reading, unbounded())


@dataclass(frozen=True)
class _Failure:
    """A failed induction. No action means the initial states; `refuted` is false on a timeout."""

    action: Action | None
    refuted: bool
    example: FiniteRun | None = None


class _Check:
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
        failure = self._failure()
        if failure is None:
            if self._query.asks_reachable:
                subject = "No run of this design" if self._design else "No cluster of any size"
                return self._result(QueryVerdict.UNREACHABLE, f"{subject} reaches such a state.")
            return self._result(
                QueryVerdict.PROVED,
                "It holds in every run of this design, with any registry contents."
                if self._design
                else "It holds for any number of nodes, resources and keys.",
                warnings=self._vacuity(),
            )
        violation = self._violation()
        return self._undecided(failure) if violation is None else violation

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
            if (satisfiable := satisfiable or bool(example) or self._solve(terms)) is not False:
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

    def _violation(self) -> QueryResult | None:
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

    def _vacuity(self) -> tuple[str, ...]:
        never = premise_never_met(self._written)
        if never is None:
            return ()
        never = self._normalized(never, self._query)
        if self._induction(never, self._hypothesis, is_step=self._query.is_step) is None:
            return ("its premise is never met, so it holds vacuously",)
        if next(self._runs_violating(never), None):
            return ()
        searched = "; ".join(map(str, self._searched(never)))
        return (
            (
                f"its premise was not met in any searched run ({searched or 'none'}); "
                "it may hold vacuously"
            ),
        )
