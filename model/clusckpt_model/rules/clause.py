"""The `clause` decorator, and the `Transition` record that clauses build.

A clause is a function that implements a rule. A transition logs each elementary step under the name
of the corresponding action in the transition system, so that the agreement check can compare the
two step by step. It also logs which rule changed each part of the state, so that a report can name
the rule that an observation violates.
"""

from collections.abc import Callable, Iterator
from enum import StrEnum
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from clusckpt_model.names import Folded, FoldedPath
from clusckpt_model.registry import RegistryKey
from clusckpt_model.state import CheckpointName, ClusterState
from clusckpt_spec.register.record import RuleID

_CLAUSES: dict[Callable[..., Any], tuple[RuleID, ...]] = {}


def clause[Function: Callable[..., Any]](*rules: RuleID) -> Callable[[Function], Function]:
    """Return a decorator that registers a function as implementing the given rules.

    The decorator raises `ValueError` for a function that is a clause already.
    """

    def mark(function: Function) -> Function:
        if function in _CLAUSES:
            message = f"{function.__qualname__} has @clause twice; list all of its rules in one"
            raise ValueError(message)
        _CLAUSES[function] = rules
        return function

    return mark


def clauses() -> Iterator[tuple[str, tuple[RuleID, ...]]]:
    """Yield the qualified name and the rules of every clause, sorted by name.

    >>> import clusckpt_model.rules.capture
    >>> [str(rule) for rule in dict(clauses())["clusckpt_model.rules.capture.capture_now"]]
    ['CKPT-CAPTURE-ONLINE', 'CKPT-KB-CAPTURE-ONLINE']
    """
    named = {
        f"{function.__module__}.{function.__qualname__}": rules
        for function, rules in _CLAUSES.items()
    }
    yield from sorted(named.items())


class LogEntry(Struct, frozen=True):
    """An entry that the Cluster service wrote to the Windows event log.

    `id` is the event ID, and `about` is the root or container name as it was added.
    """

    id: int
    resource: Folded
    about: str


MoveArgument = Folded | FoldedPath | CheckpointName | RegistryKey

Where = FoldedPath | CheckpointName | Folded | None
"""A key, checkpoint or container within an object, or None for the whole object."""


class Move(Struct, frozen=True):
    """An elementary step: an action of the transition system, with its arguments.

    It can be any action, not only the move of a group.
    """

    action: str
    arguments: tuple[MoveArgument, ...] = ()


class Part(StrEnum):
    """A part of the state that can be observed."""

    STATE = "state"
    OWNER = "owner"
    REGISTRY = "registry"
    CONTAINER = "container"
    COPY = "copy"
    LIST = "list"
    LOG = "log"
    BACKUP = "backup"


class Change(Struct, frozen=True):
    """A record that a rule determined a part of the state.

    `subject` is the resource, group or node, and `where` is the location within it.
    """

    part: Part
    subject: Folded
    rule: RuleID
    where: Where = None


class Transition(Struct, frozen=True):
    """A state, with the elementary steps, changes and log entries that led to it."""

    state: ClusterState
    moves: tuple[Move, ...] = ()
    changes: tuple[Change, ...] = ()
    logged: frozenset[LogEntry] = frozenset()

    def to(self, state: ClusterState, *changes: Change, move: Move | None = None) -> Transition:
        """Return this transition extended to a new state."""
        moves = self.moves if move is None else (*self.moves, move)
        return Transition(state, moves, (*self.changes, *changes), self.logged)

    def log(self, entry: LogEntry) -> Transition:
        """Return this transition with an event log entry added."""
        return replace(self, logged=self.logged | {entry})
