"""The events that a user can observe in a step, and the event that each action is.

A state cannot show why it changed: a removed checkpoint looks the same whether somebody asked for
that or not. The formulas of `seven_rules` therefore also use the symbols of `Event`. They are
uninterpreted there, and `in_step_of` defines them for each action of the detailed system.
"""

from dataclasses import dataclass
from typing import Final

import z3
from z3 import And, BoolVal

from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.containers.events import (
    ContainerEvent,
    container_definitions,
    container_event,
)
from clusckpt_spec.system.containers.state import ContainerState
from clusckpt_spec.system.state import NEVER, State, exists
from clusckpt_spec.system.symbols import Role, Symbol, Symbols, declarations, declare, symbol
from clusckpt_spec.system.terms import Term, mentioned


@dataclass(frozen=True)
class Event(Symbols):
    """The request or fault in one step. In most steps of the Cluster service, there is none.

    The events that the page uses are inputs: the environment chooses them, and a cluster does not.
    """

    edits: Symbol = symbol(
        Role.EVENT, "node key -> bool", "edits(n, k): a process writes or deletes key k on node n"
    )
    written: Symbol = symbol(Role.EVENT, "-> data", "the data that it writes; absent if it deletes")
    adds: Symbol = symbol(
        Role.EVENT, "resource key -> bool", "adds(r, p): an administrator adds root p to r"
    )
    removes: Symbol = symbol(
        Role.EVENT,
        "resource key -> bool",
        "removes(r, p): an administrator removes root p or deletes r; the recovery tool, which "
        "recreates a copy, removes and adds in one step",
    )
    loses: Symbol = symbol(
        Role.EVENT,
        "resource key -> bool",
        "loses(r, p): a fault outside the cluster software destroys the copy of root p of r",
    )
    backs_up: Symbol = symbol(Role.EVENT, "-> bool", "an administrator backs up the database")
    restores_database: Symbol = symbol(
        Role.EVENT, "-> bool", "an administrator restores the database from the backup"
    )
    stores: Symbol = symbol(
        Role.EVENT,
        "resource key -> bool",
        "stores(r, p): a delayed capture or a save at offline stores a copy of root p of r",
    )
    restore_fails: Symbol = symbol(
        Role.EVENT, "resource key -> bool", "restore_fails(r, p): the restore of root p of r fails"
    )
    completes_offline: Symbol = symbol(
        Role.EVENT, "resource -> bool", "completes_offline(r): r goes offline in order"
    )


EVENTS: Final = (*declarations(Event), *declarations(ContainerEvent))
"""The event symbols of all systems."""

_NAMES: Final = frozenset(entry.name for entry in EVENTS)


def event(s: Symbols) -> Event:
    """Return the symbols for the event of a step from `s`."""
    return declare(Event, s.sorts, s.reading)


def in_step_of(action: Action, s: Symbols, formula: Term) -> Term:
    """Return a formula with its event symbols defined for a step of an action from `s`."""
    if not isinstance(s, State | ContainerState) or mentioned(formula).isdisjoint(_NAMES):
        return formula
    given = action.arguments(s.sorts)
    symbols: Symbols
    if isinstance(s, State):
        symbols = event(s)
        defined = {"written": s.absent, **_definitions(action.name, s, *given)}
    else:
        symbols = container_event(s)
        defined = container_definitions(action.name, s, *given)
    pairs = []
    for entry in declarations(type(symbols)):
        places = [z3.Var(index, s.sorts.named(sort)) for index, sort in enumerate(entry.domain)]
        value = defined[entry.name](*places) if entry.name in defined else NEVER
        pairs.append((getattr(symbols, entry.name), value))
    return z3.substitute_funs(formula, *pairs)


def _definitions(action: str, s: State, *given: Term) -> dict[str, Symbol]:
    """Return the event symbols that are not false in a step of the named action."""

    def named(*elements: Term) -> Term:
        """The elements are the first arguments of the action."""
        equal = [left == right for left, right in zip(elements, given, strict=False)]
        return And(*equal) if equal else BoolVal(val=True)

    def recreated(r: Term, p: Term) -> Term:
        return And(named(r), s.checkpoint(r, p), exists(s, s.owner(r), p))

    events: dict[str, dict[str, Symbol]] = {
        "write": {"edits": named, "written": lambda: given[2]},
        "delete_tree": {"edits": lambda n, k: And(named(n), s.under(given[1], k))},
        "add_checkpoint": {"adds": named},
        "remove_checkpoint": {"removes": named},
        "delete": {"removes": lambda r, _: named(r)},
        "recreate": {"removes": recreated, "adds": recreated},
        "lose_copy": {"loses": named},
        "backup": {"backs_up": named},
        "restore_database": {"restores_database": named},
        "capture": {"stores": named},
        "store_snapshot": {"stores": named},
        "save": {"stores": named},
        "fail_restore": {"restore_fails": named},
        "complete_offline": {"completes_offline": named},
    }
    return events.get(action, {})
