"""Definitions of the helper predicates and state updates, used to shorten printed formulas.

A clause calls `online(s, r)`, but its Z3 term is `status(r) = online`. The definitions are built by
calling the same predicates, so they cannot drift from the clauses.
"""

from collections.abc import Callable, Collection, Mapping
from inspect import cleandoc
from typing import Final

import z3

from clusckpt_spec.prose.folding import Definition, Folding, fold_definitions
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.signatures import signature
from clusckpt_spec.system import seven_rules
from clusckpt_spec.system import state as predicates
from clusckpt_spec.system.call_state import CallState, answerable
from clusckpt_spec.system.containers import state as containers
from clusckpt_spec.system.containers.state import ContainerState
from clusckpt_spec.system.lists.state import ListState, native_entry, registry_entry
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Symbols, declare, mutable_symbols, unbounded, variables
from clusckpt_spec.system.terms import Term

PRIME: Final = "\N{PRIME}"
"""The suffix of a post-state symbol."""

HELPERS: Final[Mapping[type[Symbols], tuple[Callable[..., Term], ...]]] = frozendict(
    {
        State: (
            predicates.online,
            predicates.pending,
            predicates.stopping,
            predicates.running,
            predicates.resting,
            predicates.exists,
            predicates.above,
            predicates.overlap,
            seven_rules.comes_online,
            seven_rules.keeps_copy,
            seven_rules.copies_tree,
            seven_rules.contested,
            seven_rules.has_copy,
            seven_rules.restorable,
            seven_rules.in_use,
            seven_rules.collides,
            seven_rules.restores_key,
            seven_rules.clears_key,
            seven_rules.drops_copy,
            seven_rules.captures_tree,
            seven_rules.captures_edit,
        ),
        CallState: (answerable,),
        ListState: (native_entry, registry_entry),
        ContainerState: (
            containers.online,
            containers.pending,
            containers.stopping,
            containers.running,
            containers.resting,
            containers.can_be_stored,
            containers.has_keys,
        ),
    }
)
"""The helper predicates of each state type, in the order in which they are documented."""

PARAMETER_SORTS: Final = frozendict(
    {
        "r": "resource",
        "resource": "resource",
        "target": "resource",
        "n": "node",
        "j": "key",
        "k": "key",
        "d": "data",
        "p": "key",
        "q": "key",
    }
)
"""The sort of each parameter of a predicate, by the parameter's name."""


def predicate_definitions(state_type: type[Symbols]) -> tuple[Definition, ...]:
    """Return the definitions of the helper predicates over a single state or a pre-state.

    >>> [word.name for word in predicate_definitions(CallState)]
    ['answerable']
    """
    return _DEFINITIONS[state_type]


def primed_definitions(state_type: type[Symbols]) -> tuple[Definition, ...]:
    """Return the primed definitions of the helper predicates that an action can change."""
    return _PRIMED_DEFINITIONS[state_type]


def changes(
    before: Symbols, after: Symbols, also: Collection[str] = ()
) -> Mapping[str, Definition]:
    """Return the post-state definition of each changed symbol, by its unprimed name.

    The symbols in `also` are included even if they do not change.
    """
    primed = declare(type(before), before.sorts, before.reading, PRIME)
    updates = {}
    for entry in mutable_symbols(type(before)):
        symbol = getattr(after, entry.name)
        if entry.name in also or symbol is not getattr(before, entry.name):
            parameters = variables(before.sorts, entry)
            updates[entry.name] = Definition(
                getattr(primed, entry.name), parameters, symbol(*parameters)
            )
    return updates


def fold_predicates(term: Term, state_type: type[Symbols]) -> Term:
    """Return the term with its helper predicates folded, in both states."""
    return _FOLDINGS[state_type](term)


def fold_updates(
    changed: Mapping[str, Definition], state_type: type[Symbols]
) -> Mapping[str, Term]:
    """Return each update with helper predicates and earlier updates folded."""
    known: list[Definition] = []
    terms = {}
    for name, update in changed.items():
        terms[name] = fold_predicates(fold_definitions(update.body, known), state_type)
        if update.recognisable:
            known.append(update)
    return terms


def _define_all(state_type: type[Symbols], suffix: str) -> tuple[Definition, ...]:
    state = declare(state_type, unbounded(), MSCS_PAGE, suffix)
    return tuple(_define(state, predicate, suffix) for predicate in HELPERS[state_type])


def _define(state: Symbols, predicate: Callable[..., Term], suffix: str) -> Definition:
    names = list(signature(predicate).parameters)[1:]
    states = [state]
    if names[0] == "t":  # a predicate about a step
        names.pop(0)
        states = [declare(type(state), state.sorts, state.reading, mark) for mark in ("", PRIME)]
    sorts = [state.sorts.named(PARAMETER_SORTS[name]) for name in names]
    parameters = tuple(z3.Const(name, sort) for name, sort in zip(names, sorts, strict=True))
    return Definition(
        symbol=z3.Function(predicate.__name__ + suffix, *sorts, z3.BoolSort()),
        parameters=parameters,
        body=predicate(*states, *parameters),
        purpose=cleandoc(predicate.__doc__ or ""),
    )


_DEFINITIONS: Final[Mapping[type[Symbols], tuple[Definition, ...]]] = frozendict(
    {state_type: _define_all(state_type, "") for state_type in HELPERS}
)
"""The predicate definitions of each state type."""

_PRIMED_DEFINITIONS: Final[Mapping[type[Symbols], tuple[Definition, ...]]] = frozendict(
    {
        state_type: tuple(
            after
            for before, after in zip(before_action, _define_all(state_type, PRIME), strict=True)
            if not before.body.eq(after.body)
        )
        for state_type, before_action in _DEFINITIONS.items()
    }
)
"""The primed definitions that differ from their unprimed forms."""

_FOLDINGS: Final = {
    state_type: Folding((*predicate_definitions(state_type), *primed_definitions(state_type)))
    for state_type in _DEFINITIONS
}
