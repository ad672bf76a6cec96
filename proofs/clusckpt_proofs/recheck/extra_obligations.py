"""Derive the required obligations for noninterference, the page, liveness and collisions.

This module also requires a counterexample for each invariant of `mscs-page` that a reading does not
guarantee.
"""

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, partial

from z3 import Not, Or

from clusckpt_proofs.recheck.records import Breaks, Run
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from clusckpt_spec.system.actions.restore import restores
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Invariant, Transition, equalities
from clusckpt_spec.system.collision import COLLISION_RULE, MOVERS, Collision
from clusckpt_spec.system.independence import INDEPENDENCE, RULES, independent, twin
from clusckpt_spec.system.invariants.published_rules import PUBLISHED_RULES
from clusckpt_spec.system.page_goals import page_goals
from clusckpt_spec.system.progress import PROGRESS, Progress
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declare
from clusckpt_spec.system.system import TransitionSystem
from clusckpt_spec.system.termination import termination_goals
from clusckpt_spec.system.terms import Term


@dataclass(frozen=True)
class RequiredObligation:
    """A required obligation: its kind, its rules and the expected contents of its files."""

    kind: str
    rules: tuple[RuleID, ...]
    refutation: Callable[[], list[Term]] | None = None
    """Builds the terms that the SMT-LIB file of a proof must assert."""
    shows: Callable[[Run], bool] | None = None
    """Returns whether a run makes the claim that this obligation needs."""


NamedObligations = Iterator[tuple[str, RequiredObligation]]


def extra_obligations(system: TransitionSystem) -> NamedObligations:
    """Yield the extra obligations. Only the `checkpoints` system has any."""
    if system.specification is CHECKPOINTS:
        yield from _independence(system)
        for name, rules, refutation in page_goals(system):
            yield name, RequiredObligation("theorem", rules, refutation)
        for progress in PROGRESS:
            if progress.when(system.reading):
                yield from _progress(system, progress)
        for name, rules, refutation in termination_goals(system):
            yield name, RequiredObligation("progress", rules, refutation)
        for movers in MOVERS:
            yield from _collision(Collision(system.reading, system.sorts, movers))
        yield from _counterexamples(system)


def _independence(system: TransitionSystem) -> NamedObligations:
    for action in system.specification.actions_under(system.reading):
        refutation = partial(_independence_terms, system, action)
        yield f"{INDEPENDENCE}/{action.name}", RequiredObligation("theorem", RULES, refutation)


def _independence_terms(system: TransitionSystem, action: Action) -> list[Term]:
    state = declare(State, system.sorts, system.reading)
    return [*system.axioms.values(), Not(independent(state, twin(state), action))]


def _progress(system: TransitionSystem, progress: Progress) -> NamedObligations:
    def required(refutation: partial[list[Term]]) -> RequiredObligation:
        return RequiredObligation("progress", progress.rules, refutation)

    yield f"{progress.name}/enabled", required(partial(_enabled_terms, system, progress))
    yield f"{progress.name}/reached", required(partial(_reached_terms, system, progress))
    for action in system.specification.actions_under(system.reading):
        name = f"{progress.name}/stable/{action.name}"
        yield name, required(partial(_stable_terms, system, progress, action))


def _waiting_terms(system: TransitionSystem, progress: Progress) -> list[Term]:
    elements = progress.elements(system.before)
    waiting = progress.waiting(system.before, *elements)
    return [*system.axioms.values(), system.invariant, waiting]


def _helpful_step(system: TransitionSystem, progress: Progress) -> Transition:
    arguments = progress.elements(system.before)[: len(progress.helpful.parameters)]
    return progress.helpful.clause(system.before, *arguments)


def _enabled_terms(system: TransitionSystem, progress: Progress) -> list[Term]:
    return [*_waiting_terms(system, progress), Not(_helpful_step(system, progress).guard)]


def _reached_terms(system: TransitionSystem, progress: Progress) -> list[Term]:
    step = _helpful_step(system, progress)
    goal = progress.goal(system.after, *progress.elements(system.before))
    happened = [step.guard, *equalities(step.after, system.after)]
    return [*_waiting_terms(system, progress), *happened, Not(goal)]


def _stable_terms(system: TransitionSystem, progress: Progress, action: Action) -> list[Term]:
    elements = progress.elements(system.before)
    kept = Or(progress.waiting(system.after, *elements), progress.goal(system.after, *elements))
    return [*_waiting_terms(system, progress), system.relations[action.name], Not(kept)]


def _collision(collision: Collision) -> NamedObligations:
    case = "_and_".join(collision.movers) or "nobody"
    for number, planned in enumerate(collision.schedule):
        name = f"{case}_moves/step_{number + 1}_{planned.action.name}"
        refutation = partial(_guard_terms, collision, number)
        yield name, RequiredObligation("collision", (COLLISION_RULE,), refutation)
    states = _states(collision)
    for part in collision.goal(states[0], states[-1]):
        refutation = partial(_goal_terms, collision, part)
        name = f"{case}_moves/{part.replace(' ', '_')}"
        yield name, RequiredObligation("collision", (COLLISION_RULE,), refutation)


@cache
def _states(collision: Collision) -> list[State]:
    suffixes = ["", *(f"_{number + 1}" for number in range(len(collision.schedule)))]
    return [declare(State, collision.sorts, collision.reading, suffix) for suffix in suffixes]


@cache
def _steps(collision: Collision) -> list[Transition]:
    given = collision.elements
    states = _states(collision)
    return [
        planned.action.clause(state, *(given[name] for name in planned.arguments))
        for planned, state in zip(collision.schedule, states, strict=False)
    ]


@cache
def _unrolled(collision: Collision, number: int) -> tuple[Term, ...]:
    state = _states(collision)[number]
    if number == 0:
        start = CHECKPOINTS.axioms(state), CHECKPOINTS.initial(state), collision.premises(state)
        return tuple(term for named in start for term in named.values())
    step = _steps(collision)[number - 1]
    return (*_unrolled(collision, number - 1), step.guard, *equalities(step.after, state))


def _guard_terms(collision: Collision, number: int) -> list[Term]:
    return [*_unrolled(collision, number), Not(_steps(collision)[number].guard)]


def _goal_terms(collision: Collision, part: str) -> list[Term]:
    states = _states(collision)
    goal = collision.goal(states[0], states[-1])
    return [*_unrolled(collision, len(collision.schedule)), Not(goal[part])]


def _counterexamples(system: TransitionSystem) -> NamedObligations:
    for claim in PUBLISHED_RULES:
        if not _is_guaranteed(system, claim) and _is_applicable(system, claim):
            shows = partial(_is_counterexample_for, claim.name)
            yield claim.name, RequiredObligation("counterexample", claim.rules, shows=shows)


def _is_guaranteed(system: TransitionSystem, claim: Invariant) -> bool:
    """Return whether the reading claims an invariant with exactly the premises of `mscs-page`."""
    page = declare(State, system.sorts, MSCS_PAGE)
    same = claim.formula(system.before).eq(claim.formula(page))
    return claim.when(system.reading) and bool(same)


def _is_applicable(system: TransitionSystem, claim: Invariant) -> bool:
    return restores(system.reading) or "restored" not in claim.claim(system.before).premises


def _is_counterexample_for(name: str, run: Run) -> bool:
    return run.start == "initial" and run.shows == Breaks(invariant=name)
