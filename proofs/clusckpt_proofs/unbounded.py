"""Unbounded proofs: initial states, inductive steps and theorems, and small cases of what fails.

The terms are universally quantified and their sorts stratified (no function leads from a sort
back to itself), so the solver decides them, for any number of nodes, resources and keys.

The solver's answer about uninterpreted sorts says little to a person. The same question over
enumerated sorts has an answer that can be decoded, executed, and told step by step.
"""

from collections.abc import Callable, Iterator
from typing import Final

import z3

from clusckpt_proofs.decode import decode
from clusckpt_proofs.obligation import Answer, Kind, Obligation, Refutation, Result
from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.independence import INDEPENDENCE, RULES, independent, twin
from clusckpt_spec.system.solver import solved
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope, Sorts, declare, enumerated, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term, ground

Question = Callable[[TransitionSystem], list[Term]]
"""The terms that cannot hold together if what is to be proved is so, over the sorts of a system."""

SCOPES: Final = (
    Scope(node=1, resource=1, key=2, data=3),
    Scope(node=2, resource=2, key=2, data=3),
    Scope(node=2, resource=2, key=3, data=4),
)
"""The small clusters that are looked at, the smallest first."""

SEARCH_MILLISECONDS = 5_000
"""How long the solver may look in one of them."""


def small_counterexample(
    system: TransitionSystem, action: Action | None, question: Question
) -> tuple[str, ...]:
    """The step of a small cluster that breaks what was to be proved, told; empty if none is found.

    Args:
        system: the transition system over any sorts.
        action: the action after which it does not hold; None if it concerns initial states.
        question: makes the terms to be satisfied over other sorts.
    """
    for scope in SCOPES:
        small = TransitionSystem(system.specification, system.reading, enumerated(scope))
        solver = z3.Solver()
        solver.set("timeout", SEARCH_MILLISECONDS)
        solver.add(*(z3.simplify(ground(term)) for term in question(small)))
        if solved(solver) == z3.sat:
            return decode(small, action, solver.model()).story
    return ()


TIMEOUT_MILLISECONDS = 20_000
"""How long the solver may take for one obligation before the answer is unknown."""


def unbounded_obligations(
    specification: Specification, reading: Reading, sorts: Sorts | None = None
) -> Iterator[Obligation]:
    """Every invariant initially and after every action, then every theorem of the reading.

    Over other sorts than the unbounded ones they say as much about clusters of one size only.
    """
    system = TransitionSystem(specification, reading, sorts or unbounded())
    prefix = f"{reading.name}/{specification.name}"
    for invariant in specification.invariants_under(reading):
        yield _initially(system, invariant, prefix)
        for action in specification.actions_under(reading):
            yield _preserved(system, action, invariant, prefix)
    for theorem in specification.theorems_under(reading):
        yield _as_promised(system, theorem, prefix)


def proof(
    name: str,
    kind: Kind,
    rules: tuple[RuleID, ...],
    refutation: Refutation,
    executed: Callable[[], tuple[str, ...]] = tuple,
) -> Obligation:
    """An obligation that holds if the terms of its refutation cannot hold together.

    If the solver finds that they can, or gives up, `executed` tells a counterexample that was
    executed, line by line, or nothing. With one the obligation fails, whatever the solver said.
    """

    def discharge() -> Answer:
        answer = valid(refutation())
        story = () if answer.result is Result.HOLDS else executed()
        return Answer(Result.FAILS, (*answer.story, *story)) if story else answer

    return Obligation(name, kind, rules, discharge, refutation)


def about_steps(
    system: TransitionSystem,
    action: Action | None,
    named: tuple[str, Kind, tuple[RuleID, ...]],
    question: Question,
) -> Obligation:
    """A proof about an action, or the initial states; a failing one is told of a small cluster."""
    return proof(
        *named,
        refutation=lambda: question(system),
        executed=lambda: small_counterexample(system, action, question),
    )


def _initially(system: TransitionSystem, invariant: Invariant, prefix: str) -> Obligation:
    def question(over: TransitionSystem) -> list[Term]:
        refuted = z3.Not(invariant.formula(over.before))
        return [*over.axioms.values(), over.initial, refuted]

    name = f"{prefix}/initial/{invariant.name}"
    return about_steps(system, None, (name, Kind.INITIAL, invariant.rules), question)


def _preserved(
    system: TransitionSystem, action: Action, invariant: Invariant, prefix: str
) -> Obligation:
    def question(over: TransitionSystem) -> list[Term]:
        return after_action(over, action, over.invariants_after[invariant.name])

    name = f"{prefix}/step/{invariant.name}/{action.name}"
    return about_steps(system, action, (name, Kind.STEP, invariant.rules), question)


def _as_promised(system: TransitionSystem, theorem: ActionTheorem, prefix: str) -> Obligation:
    def question(over: TransitionSystem) -> list[Term]:
        return after_action(over, theorem.action, theorem.claim(over.before, over.after).formula())

    name = f"{prefix}/theorem/{theorem.name}"
    return about_steps(system, theorem.action, (name, Kind.THEOREM, theorem.rules), question)


def after_action(system: TransitionSystem, action: Action, claimed: Term) -> list[Term]:
    """The terms of an action, done where all invariants hold, after which a claim does not."""
    relation = system.relations[action.name]
    return [*system.axioms.values(), system.invariant, relation, z3.Not(claimed)]


def valid(refutation: list[Term]) -> Answer:
    """Whether the terms, one of which denies what is to be proved, cannot hold together."""
    solver = z3.Solver()
    solver.set("timeout", TIMEOUT_MILLISECONDS)
    solver.add(*refutation)
    answer = solved(solver)
    if answer == z3.unsat:
        return Answer(Result.HOLDS)
    if answer == z3.sat:
        return Answer(Result.FAILS, ("the solver found a counterexample",))
    return Answer(Result.UNKNOWN, (f"the solver returned unknown: {solver.reason_unknown()}",))


def everywhere_obligations(specification: Specification, reading: Reading) -> Iterator[Obligation]:
    """Every theorem about every action, and what copies depend on."""
    system = TransitionSystem(specification, reading, unbounded())
    prefix = f"{reading.name}/{specification.name}/theorem"
    for theorem in specification.step_theorems_under(reading):
        for action in specification.concerned(theorem, reading):
            yield _throughout(system, theorem, action, f"{prefix}/{theorem.name}/{action.name}")
    if specification is CHECKPOINTS:
        for action in specification.actions_under(reading):
            yield _independent(system, action, f"{prefix}/{INDEPENDENCE}/{action.name}")


def _throughout(
    system: TransitionSystem, theorem: StepTheorem, action: Action, name: str
) -> Obligation:
    def question(over: TransitionSystem) -> list[Term]:
        return after_action(over, action, theorem.claim(over.before, over.after).formula())

    return about_steps(system, action, (name, Kind.THEOREM, theorem.rules), question)


def _independent(system: TransitionSystem, action: Action, name: str) -> Obligation:
    def refutation() -> list[Term]:
        state = declare(State, system.sorts, system.reading)
        refuted = z3.Not(independent(state, twin(state), action))
        return [*system.axioms.values(), refuted]

    return proof(name, Kind.THEOREM, RULES, refutation)
