"""Prove invariants by induction, and theorems about steps, for clusters of any size.

The sorts are uninterpreted and stratified (see `stratification`), so the obligations are decidable.
A model over uninterpreted sorts is hard to read, so a failed proof is repeated in a small finite
scope, where the counterexample can be decoded, executed and printed.
"""

from collections.abc import Callable, Iterator
from typing import Final

import z3

from clusckpt_proofs.proving.decode import decode
from clusckpt_proofs.proving.obligation import Answer, Kind, Obligation, Refutation, Result
from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.events import in_step_of
from clusckpt_spec.system.independence import INDEPENDENCE, RULES, independent, twin
from clusckpt_spec.system.page_goals import page_goals
from clusckpt_spec.system.solver import check_interruptibly, new_context
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope, Sorts, declare, enumerated, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term, ground

RefutationBuilder = Callable[[TransitionSystem], list[Term]]
"""Builds the refutation of a claim over the sorts of the given system."""

SCOPES: Final = (
    Scope(node=1, resource=1, key=2, data=3),
    Scope(node=2, resource=2, key=2, data=3),
    Scope(node=2, resource=2, key=3, data=4),
)
"""The scopes that are searched for a counterexample, smallest first."""

SEARCH_MILLISECONDS = 5_000
"""The solver timeout for one scope."""


def small_counterexample(
    system: TransitionSystem, action: Action | None, build: RefutationBuilder
) -> tuple[str, ...]:
    """Describe a counterexample in a small scope. Return no lines if none is found.

    Args:
        system: the transition system over any sorts.
        action: the action that violates the claim, or None for the initial states.
        build: builds the terms to satisfy, over the sorts of each scope.
    """
    for scope in SCOPES:
        small = TransitionSystem(system.specification, system.reading, enumerated(scope))
        solver = z3.Solver()
        solver.add(*(z3.simplify(ground(term)) for term in build(small)))
        if check_interruptibly(solver, SEARCH_MILLISECONDS) == z3.sat:
            return decode(small, action, solver.model()).description
    return ()


TIMEOUT_MILLISECONDS = 20_000
"""The solver timeout for one obligation, after which the result is unknown."""

RESTART_MILLISECONDS = 1_000
"""The timeout of each attempt before the last."""


def unbounded_obligations(
    specification: Specification, reading: Reading, sorts: Sorts | None = None
) -> Iterator[Obligation]:
    """Yield the initiation and consecution obligations of each invariant, then each theorem.

    If `sorts` is enumerated, the obligations cover only clusters of that size.
    """
    system = TransitionSystem(specification, reading, sorts or unbounded())
    prefix = f"{reading.name}/{specification.name}"
    for invariant in specification.invariants_under(reading):
        yield _initiation(system, invariant, prefix)
        for action in specification.actions_under(reading):
            yield _consecution(system, action, invariant, prefix)
    for theorem in specification.theorems_under(reading):
        yield _action_theorem(system, theorem, prefix)


def proof(
    name: str,
    kind: Kind,
    rules: tuple[RuleID, ...],
    refutation: Refutation,
    find_counterexample: Callable[[], tuple[str, ...]] = tuple,
) -> Obligation:
    """Return an obligation that holds if the terms of `refutation` are unsatisfiable.

    If the solver returns sat or unknown, `find_counterexample` is called. If that describes an
    executed counterexample, the obligation fails, even when the solver's result was unknown.
    """

    def discharge() -> Answer:
        answer = check_unsat(refutation())
        lines = () if answer.result is Result.HOLDS else find_counterexample()
        return Answer(Result.FAILS, (*answer.story, *lines)) if lines else answer

    return Obligation(name, kind, rules, discharge, refutation)


def step_obligation(
    system: TransitionSystem,
    action: Action | None,
    identity: tuple[str, Kind, tuple[RuleID, ...]],
    build: RefutationBuilder,
) -> Obligation:
    """Return an obligation about an action, or the initial states if `action` is None.

    If the proof fails, the answer includes a counterexample from a small scope.
    """
    return proof(
        *identity,
        refutation=lambda: build(system),
        find_counterexample=lambda: small_counterexample(system, action, build),
    )


def _initiation(system: TransitionSystem, invariant: Invariant, prefix: str) -> Obligation:
    def build(over: TransitionSystem) -> list[Term]:
        negation = z3.Not(invariant.formula(over.before))
        return [*over.axioms.values(), over.initial, negation]

    name = f"{prefix}/initial/{invariant.name}"
    return step_obligation(system, None, (name, Kind.INITIAL, invariant.rules), build)


def _consecution(
    system: TransitionSystem, action: Action, invariant: Invariant, prefix: str
) -> Obligation:
    def build(over: TransitionSystem) -> list[Term]:
        return after_action(over, action, over.invariants_after[invariant.name])

    name = f"{prefix}/step/{invariant.name}/{action.name}"
    return step_obligation(system, action, (name, Kind.STEP, invariant.rules), build)


def _action_theorem(system: TransitionSystem, theorem: ActionTheorem, prefix: str) -> Obligation:
    def build(over: TransitionSystem) -> list[Term]:
        return after_action(over, theorem.action, theorem.claim(over.before, over.after).formula())

    name = f"{prefix}/theorem/{theorem.name}"
    return step_obligation(system, theorem.action, (name, Kind.THEOREM, theorem.rules), build)


def after_action(system: TransitionSystem, action: Action, claimed: Term) -> list[Term]:
    """Return terms for a step that starts with all invariants true and ends with a claim false."""
    relation = system.relations[action.name]
    return [*system.axioms.values(), system.invariant, relation, z3.Not(claimed)]


def check_unsat(refutation: list[Term]) -> Answer:
    """Return `holds` if the terms are unsatisfiable, `fails` if satisfiable, or else `unknown`."""
    # The time of quantifier instantiation is heavy-tailed: a proof that usually takes 50 ms can
    # run out of time in one order. The order depends on the seed and on the terms that the context
    # has seen, so each retry has a new one of both. Retries also expand the quantified equations
    # that define the next state as macros, which leaves fewer quantifiers to instantiate.
    short = min(RESTART_MILLISECONDS, TIMEOUT_MILLISECONDS)
    for seed, milliseconds in enumerate((short, short, short, TIMEOUT_MILLISECONDS)):
        context = new_context() if seed else z3.main_ctx()
        solver = z3.Solver(ctx=context)
        solver.set("random_seed", seed, "macro_finder", seed > 0)
        solver.add(*(term.translate(context) if seed else term for term in refutation))
        if (answer := check_interruptibly(solver, milliseconds)) != z3.unknown:
            break
    if answer == z3.unsat:
        return Answer(Result.HOLDS)
    if answer == z3.sat:
        return Answer(Result.FAILS, ("the solver found a counterexample",))
    return Answer(Result.UNKNOWN, (f"the solver returned unknown: {solver.reason_unknown()}",))


def step_theorem_obligations(
    specification: Specification, reading: Reading
) -> Iterator[Obligation]:
    """Yield an obligation for each step theorem and each action.

    The system of checkpoints has two more kinds. A stored copy depends only on its owner's tree,
    which is a claim about two runs. And the formulas for Microsoft's "Checkpointing" page hold.
    """
    system = TransitionSystem(specification, reading, unbounded())
    prefix = f"{reading.name}/{specification.name}/theorem"
    for theorem in specification.step_theorems_under(reading):
        for action in specification.actions_for(theorem, reading):
            yield _step_theorem(system, theorem, action, f"{prefix}/{theorem.name}/{action.name}")
    if specification is CHECKPOINTS:
        for action in specification.actions_under(reading):
            yield _noninterference(system, action, f"{prefix}/{INDEPENDENCE}/{action.name}")
        for name, rules, refutation in page_goals(system):
            yield proof(f"{prefix}/{name}", Kind.THEOREM, rules, refutation)


def _step_theorem(
    system: TransitionSystem, theorem: StepTheorem, action: Action, name: str
) -> Obligation:
    def build(over: TransitionSystem) -> list[Term]:
        goal = theorem.goal(over.before, over.after)
        return after_action(over, action, in_step_of(action, over.before, goal))

    return step_obligation(system, action, (name, Kind.THEOREM, theorem.rules), build)


def _noninterference(system: TransitionSystem, action: Action, name: str) -> Obligation:
    def refutation() -> list[Term]:
        state = declare(State, system.sorts, system.reading)
        negation = z3.Not(independent(state, twin(state), action))
        return [*system.axioms.values(), negation]

    return proof(name, Kind.THEOREM, RULES, refutation)
