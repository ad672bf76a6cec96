"""The clauses of the transition system, and how each reading has them.

The one subtle fact: a clause is not said to hold under a reading, it is asked. So a clause that
takes a reading's choice shows that choice, and what readings have alike is printed once.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, partial
from typing import Final

from clusckpt_spec.ambiguities.record import AmbiguityID
from clusckpt_spec.prose.notation import Entry, entries_of, written
from clusckpt_spec.readings import READINGS, Product, Reading
from clusckpt_spec.readings.record import noted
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
    """Every action, invariant and theorem that cites the rule, in this order.

    >>> [clause.name for clause in clauses_for(RuleID.TYPE_GET_CRYPTO)][:2]
    ['list_containers_of_type', 'resource_types_list_nothing']
    """
    return tuple(clause for clause in _clauses() if rule in clause.rules)


def every_clause(specification: Specification) -> tuple[Clause, ...]:
    """All actions, invariants and theorems of a specification."""
    return (
        *specification.actions,
        *specification.invariants,
        *specification.theorems,
        *specification.step_theorems,
    )


def state_type_of(clause: Clause) -> type[Symbols]:
    """The kind of state that a clause is about.

    Raises:
        ValueError: when the clause is in none of them.

    """
    for specification in SPECIFICATIONS:
        if any(clause is one for one in every_clause(specification)):
            return specification.state_type
    message = f"the clause {clause.name!r} is in no specification"
    raise ValueError(message)


def kind_of(clause: Clause) -> str:
    """The word for a kind of clause: `action`, `invariant` or `theorem`."""
    is_theorem = isinstance(clause, ActionTheorem | StepTheorem)
    return "theorem" if is_theorem else type(clause).__name__.lower()


def clause_text(clause: Clause) -> str:
    """A clause once for all readings; what only some have stands below their names."""
    return written(entries_by_reading(clause), len(READINGS))


def clause_under(clause: Clause, reading: Reading, *, history: bool = True) -> str:
    """A clause as it is under one reading, with or without what only records what happened."""
    entries = entries_of(clause, state_type_of(clause), reading)
    shown = [one for one in entries if history or one.heading != "history"]
    return written({reading.name: shown}, 1)


def clauses_text(rule: RuleID) -> str:
    """Every clause that cites a rule, with what it says first; empty for a rule without one."""
    texts = []
    for clause in clauses_for(rule):
        summary = clause.purpose.split("\n\n", maxsplit=1)[0]
        texts += [f"{kind_of(clause)} {clause.name}: {summary}", clause_text(clause)]
    return "\n\n".join(texts)


def entries_by_reading(clause: Clause) -> Mapping[str, tuple[Entry, ...]]:
    """What a clause consists of, by the name of each reading that has it."""
    found = {name: variant.entries for name, variant in _variants(clause).items()}
    return {name: entries for name, entries in found.items() if entries is not None}


def decisive() -> tuple[AmbiguityID, ...]:
    """The ambiguities that a guard, an effect, a claim or the existence of a clause depends on."""
    asked = {
        ambiguity
        for clause in _clauses()
        for variant in _variants(clause).values()
        for ambiguity in variant.choices
    }
    return tuple(ambiguity for ambiguity in AmbiguityID if ambiguity in asked)


@dataclass(frozen=True)
class _Variant:
    """What a clause consists of, if it exists, and what of a reading makes it so."""

    entries: tuple[Entry, ...] | None
    choices: Mapping[AmbiguityID, str]
    product: Product

    def fits(self, reading: Reading) -> bool:
        """Whether a reading makes the same choices for the same product, and so has the same."""
        same = all(reading[ambiguity] == choice for ambiguity, choice in self.choices.items())
        return same and reading.product == self.product


@cache
def _variants(clause: Clause) -> Mapping[str, _Variant]:
    found: dict[str, _Variant] = {}
    for reading in READINGS.values():
        known = next((one for one in found.values() if one.fits(reading)), None)
        found[reading.name] = known or _variant(clause, reading)
    return found


def _variant(clause: Clause, reading: Reading) -> _Variant:
    entries, choices = noted(partial(_entries_if_any, clause), reading)
    return _Variant(entries, choices, reading.product)


def _entries_if_any(clause: Clause, reading: Reading) -> tuple[Entry, ...] | None:
    if not clause.when(reading):
        return None
    return entries_of(clause, state_type_of(clause), reading)


def _clauses() -> Iterator[Clause]:
    for kind in (Action, Invariant, ActionTheorem, StepTheorem):
        for specification in SPECIFICATIONS:
            yield from (one for one in every_clause(specification) if isinstance(one, kind))
