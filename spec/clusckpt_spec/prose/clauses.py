"""Look up the clauses of the transition system, and print them for one reading or for all.

Each clause is evaluated under each reading, so the text shows the effect of the reading's choices.
Parts that all readings share are printed once.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, partial
from typing import Final

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.prose.notation import Entry, entries_of, format_entries
from clusckpt_spec.readings import READINGS, Product, Reading
from clusckpt_spec.readings.record import track_choices
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.symbols import Symbols
from clusckpt_spec.system.system import Specification

Clause = Action | Invariant | ActionTheorem | StepTheorem


SPECIFICATIONS: Final = (CHECKPOINTS, CALLS, LISTS, CONTAINERS)
"""The four specifications that the transition system consists of."""


def clauses_for(rule: RuleID) -> tuple[Clause, ...]:
    """Return the actions, invariants and theorems that cite a rule, in that order.

    >>> [clause.name for clause in clauses_for(RuleID.TYPE_GET_CRYPTO)][:2]
    ['list_containers_of_type', 'resource_types_list_nothing']
    """
    return tuple(clause for clause in _clauses() if rule in clause.rules)


def every_clause(specification: Specification) -> tuple[Clause, ...]:
    """Return all actions, invariants and theorems of a specification."""
    return (
        *specification.actions,
        *specification.invariants,
        *specification.theorems,
        *specification.step_theorems,
    )


def state_type_of(clause: Clause) -> type[Symbols]:
    """Return the state type of the specification that contains a clause.

    Raises:
        ValueError: if no specification contains it.
    """
    for specification in SPECIFICATIONS:
        if any(clause is other for other in every_clause(specification)):
            return specification.state_type
    message = f"the clause {clause.name!r} is in no specification"
    raise ValueError(message)


def kind_of(clause: Clause) -> str:
    """Return `action`, `invariant` or `theorem`."""
    is_theorem = isinstance(clause, ActionTheorem | StepTheorem)
    return "theorem" if is_theorem else type(clause).__name__.lower()


def clause_text(clause: Clause) -> str:
    """Format a clause for all readings, labelling the parts that only some readings have."""
    return format_entries(entries_by_reading(clause), len(READINGS))


def clause_under(clause: Clause, reading: Reading, *, history: bool = True) -> str:
    """Format a clause under one reading, with or without its history updates."""
    entries = entries_of(clause, state_type_of(clause), reading)
    shown = [entry for entry in entries if history or entry.heading != "history"]
    return format_entries({reading.name: shown}, 1)


def clauses_text(rule: RuleID) -> str:
    """Format every clause that cites a rule, each after its summary line."""
    texts = []
    for clause in clauses_for(rule):
        summary = clause.purpose.split("\n\n", maxsplit=1)[0]
        texts += [f"{kind_of(clause)} {clause.name}: {summary}", clause_text(clause)]
    return "\n\n".join(texts)


def entries_by_reading(clause: Clause) -> Mapping[str, tuple[Entry, ...]]:
    """Return the entries of a clause under each reading that has it."""
    by_reading = {name: variant.entries for name, variant in _variants(clause).items()}
    return {name: entries for name, entries in by_reading.items() if entries is not None}


def decisive_ambiguities() -> tuple[AmbiguityID, ...]:
    """Return the ambiguities that affect the content or existence of some clause."""
    asked = {*variant.choices for clause in _clauses() for variant in _variants(clause).values()}
    return tuple(ambiguity for ambiguity in AmbiguityID if ambiguity in asked)


@dataclass(frozen=True)
class _Variant:
    """The entries of a clause, or None if it does not exist, and the choices they depend on."""

    entries: tuple[Entry, ...] | None
    choices: Mapping[AmbiguityID, str]
    product: Product

    def fits(self, reading: Reading) -> bool:
        """Return whether a reading has the same choices and product, and so the same entries."""
        same = all(reading[ambiguity] == choice for ambiguity, choice in self.choices.items())
        return same and reading.product == self.product


@cache
def _variants(clause: Clause) -> Mapping[str, _Variant]:
    variants: dict[str, _Variant] = {}
    for reading in READINGS.values():
        known = next((variant for variant in variants.values() if variant.fits(reading)), None)
        variants[reading.name] = known or _variant(clause, reading)
    return variants


def _variant(clause: Clause, reading: Reading) -> _Variant:
    entries, choices = track_choices(partial(_entries_if_any, clause), reading)
    return _Variant(entries, choices, reading.product)


def _entries_if_any(clause: Clause, reading: Reading) -> tuple[Entry, ...] | None:
    if not clause.when(reading):
        return None
    return entries_of(clause, state_type_of(clause), reading)


def _clauses() -> Iterator[Clause]:
    for kind in (Action, Invariant, ActionTheorem, StepTheorem):
        for specification in SPECIFICATIONS:
            yield from (
                clause for clause in every_clause(specification) if isinstance(clause, kind)
            )
