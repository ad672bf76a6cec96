"""A toy system with known mutants: lamps, and a history of which were ever lit."""

from collections.abc import Mapping
from dataclasses import dataclass

from z3 import And, ForAll, Not, Or

from clusckpt_proofs.finite.instance import Case, FiniteInstance
from clusckpt_proofs.mutation.classification import Classification, Classifier
from clusckpt_proofs.mutation.harness import Harness
from clusckpt_proofs.mutation.mutants import mutants
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.clause import Claim, Transition, action, invariant
from clusckpt_spec.system.symbols import Role, Scope, Symbol, Symbols, bound, symbol, unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.terms import Term

SCOPE = Scope(node=1, resource=2, key=1, data=2)


@dataclass(frozen=True)
class Lamps(Symbols):
    """The lamps that are lit, were ever lit, or are dusty. No claim mentions dust."""

    lit: Symbol = symbol(  # noqa: RUF009 - as in State
        Role.PROPER, "resource -> bool", "lit(r): lamp r is lit"
    )
    known: Symbol = symbol(  # noqa: RUF009 - as in State
        Role.HISTORY, "resource -> bool", "known(r): lamp r was lit once"
    )
    dusty: Symbol = symbol(  # noqa: RUF009 - as in State
        Role.PROPER, "resource -> bool", "dusty(r): lamp r is dusty"
    )


@action(resource="resource")
def light(s: Lamps, resource: Term) -> Transition:
    """A lamp is lit, and that is recorded."""
    lit = s.updated(lit=lambda r: Or(s.lit(r), r == resource))
    return Transition(Not(s.lit(resource)), lit.updated(known=lambda r: Or(s.known(r), lit.lit(r))))


@action(resource="resource")
def dim(s: Lamps, resource: Term) -> Transition:
    """Switch off a lamp that is lit and known."""
    after = s.updated(lit=lambda r: And(s.lit(r), r != resource))
    return Transition(And(s.lit(resource), s.known(resource)), after)


@invariant(r="resource")
def lit_is_known(s: Lamps, r: Term) -> Claim:
    """A lamp that is lit is known."""
    return Claim({"lit": s.lit(r)}, s.known(r))


def initial(s: Lamps) -> Mapping[str, Term]:
    """No lamp is lit."""
    (r,) = bound(s, "resource", "r")
    return {"dark": ForAll([r], Not(s.lit(r)))}


LAMPS = Specification("lamps", Lamps, lambda _: {}, initial, (light, dim), (lit_is_known,))
SYSTEM = TransitionSystem(LAMPS, MSCS_PAGE, unbounded())

DARK = {"lit": (False, False), "known": (False, False), "dusty": (False, False)}
WITNESS_RUN = {
    "light": (Case(DARK, {"resource": 0}, SCOPE),),
    "dim": (Case({**DARK, "lit": (True, False), "known": (True, False)}, {"resource": 0}, SCOPE),),
}
"""The first lamp is lit and put out again."""


def harness(name: str) -> Harness:
    """The harness of one of the two actions, with its step of the witness run."""
    chosen = next(entry for entry in LAMPS.actions if entry.name == name)
    return Harness(FiniteInstance(SYSTEM, SCOPE), chosen, list(WITNESS_RUN[name]))


def fates(name: str) -> dict[str, Classification]:
    """Return the outcome of every mutant of one of the two actions, by mutant name."""
    judge = Classifier(harness(name))
    return {mutant.name: judge.classify(mutant) for mutant in mutants(SYSTEM, judge.harness.clause)}
