"""Derive the required obligations from the specification, without using the engine.

The specification names its actions and claims. That determines which obligations must exist, which
rules they cite and which terms each proof must refute. The duplication of the engine's logic is
deliberate.
"""

from collections.abc import Iterable, Iterator, Mapping
from functools import cache, partial
from hashlib import sha256
from itertools import product

import z3

from clusckpt_proofs.recheck.extra_obligations import RequiredObligation, extra_obligations
from clusckpt_proofs.recheck.records import Applies, Breaks, Happens, Met, Run
from clusckpt_spec.readings import READINGS
from clusckpt_spec.register.record import PENDING, PREMISES, LinkKind, RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.events import in_step_of
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term

SPECIFICATIONS: Mapping[str, Specification] = {
    specification.name: specification for specification in (CHECKPOINTS, CALLS, LISTS, CONTAINERS)
}
"""The specifications, by name."""


@cache
def required_obligations(reading_name: str) -> Mapping[str, RequiredObligation]:
    """Return every obligation that the specifications require under a reading, by name."""
    required = {}
    for specification in SPECIFICATIONS.values():
        system = TransitionSystem(specification, READINGS[reading_name], unbounded())
        for source in (
            _initial_obligations,
            _step_obligations,
            _theorem_obligations,
            _witness_obligations,
            _premise_obligations,
            extra_obligations,
        ):
            for name, entry in source(system):
                required[f"{reading_name}/{specification.name}/{entry.kind}/{name}"] = entry
    return required


def fingerprint(reading_names: Iterable[str]) -> str:
    """Return a SHA-256 hash of the required obligations and formulas of some readings."""
    digest = sha256()
    for name, specification in product(tuple(reading_names), SPECIFICATIONS.values()):
        cited = [
            (obligation, *entry.rules)
            for obligation, entry in sorted(required_obligations(name).items())
        ]
        digest.update(repr(cited).encode())
        system = TransitionSystem(specification, READINGS[name], unbounded())
        theorems: tuple[ActionTheorem | StepTheorem, ...] = (
            *specification.theorems_under(system.reading),
            *specification.step_theorems_under(system.reading),
        )
        claims = [theorem.claim(system.before, system.after) for theorem in theorems]
        terms = [*system.axioms.values(), system.initial, system.invariant]
        terms += [*system.relations.values(), *(claim.formula() for claim in claims)]
        digest.update("\n".join([name, *(term.sexpr() for term in terms)]).encode())
    return digest.hexdigest()


def required_rules(readings: Iterable[str]) -> set[RuleID]:
    """Return the rules that need a certificate: not pending, nor cited only by other readings."""
    other_readings_only = _cited_rules(READINGS) - _cited_rules(readings)
    pending = {rule for rule, kind in PENDING if kind is LinkKind.PROOF}
    return set(RuleID) - PREMISES - pending - other_readings_only


def _cited_rules(readings: Iterable[str]) -> set[RuleID]:
    return {*entry.rules for name in readings for entry in required_obligations(name).values()}


def _initial_obligations(system: TransitionSystem) -> Iterator[tuple[str, RequiredObligation]]:
    for claim in system.specification.invariants_under(system.reading):
        refutation = partial(_initial_terms, system, claim)
        yield claim.name, RequiredObligation("initial", claim.rules, refutation)


def _step_obligations(system: TransitionSystem) -> Iterator[tuple[str, RequiredObligation]]:
    for claim in system.specification.invariants_under(system.reading):
        for action in system.specification.actions_under(system.reading):
            refutation = partial(_invariant_terms, system, action, claim)
            yield f"{claim.name}/{action.name}", RequiredObligation("step", claim.rules, refutation)


def _theorem_obligations(system: TransitionSystem) -> Iterator[tuple[str, RequiredObligation]]:
    for claim in system.specification.theorems_under(system.reading):
        refutation = partial(_theorem_terms, system, claim)
        yield claim.name, RequiredObligation("theorem", claim.rules, refutation)
    for theorem in system.specification.step_theorems_under(system.reading):
        for action in system.specification.actions_for(theorem, system.reading):
            refutation = partial(_step_theorem_terms, system, action, theorem)
            yield (
                f"{theorem.name}/{action.name}",
                RequiredObligation("theorem", theorem.rules, refutation),
            )


def _witness_obligations(system: TransitionSystem) -> Iterator[tuple[str, RequiredObligation]]:
    specification = system.specification
    reading = system.reading
    clauses: tuple[Action | Invariant | ActionTheorem | StepTheorem, ...] = (
        *specification.actions_under(reading),
        *specification.invariants_under(reading),
        *specification.theorems_under(reading),
        *specification.step_theorems_under(reading),
    )
    for clause in clauses:
        yield (
            clause.name,
            RequiredObligation(
                "witness", clause.rules, shows=partial(_is_witness_for, clause.name)
            ),
        )


def _premise_obligations(system: TransitionSystem) -> Iterator[tuple[str, RequiredObligation]]:
    for claim in system.specification.invariants_under(system.reading):
        for premise in claim.claim(system.before).premises:
            shows = partial(_is_counterexample_for, claim.name, premise)
            yield f"{claim.name}/{premise}", RequiredObligation("needed", claim.rules, shows=shows)


def _initial_terms(system: TransitionSystem, claim: Invariant) -> list[Term]:
    return [*system.axioms.values(), system.initial, z3.Not(claim.formula(system.before))]


def _invariant_terms(system: TransitionSystem, action: Action, claim: Invariant) -> list[Term]:
    return _step_terms(system, action, z3.Not(system.invariants_after[claim.name]))


def _theorem_terms(system: TransitionSystem, claim: ActionTheorem) -> list[Term]:
    return _step_terms(
        system, claim.action, z3.Not(claim.claim(system.before, system.after).formula())
    )


def _step_theorem_terms(system: TransitionSystem, action: Action, claim: StepTheorem) -> list[Term]:
    goal = in_step_of(action, system.before, claim.goal(system.before, system.after))
    return _step_terms(system, action, z3.Not(goal))


def _step_terms(system: TransitionSystem, action: Action, negation: Term) -> list[Term]:
    relation = system.relations[action.name]
    return [*system.axioms.values(), system.invariant, relation, negation]


def _is_witness_for(name: str, run: Run) -> bool:
    match run.shows:
        case Happens(action=shown) | Met(invariant=shown) | Applies(theorem=shown):
            return run.start == "initial" and shown == name
    return False


def _is_counterexample_for(name: str, premise: str, run: Run) -> bool:
    return run.shows == Breaks(invariant=name, without=premise)
