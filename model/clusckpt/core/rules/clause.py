"""Clauses: the functions that say what a rule says, and the transition that they work on.

Each elementary step notes its move under the name that the transition system gives it, so that
the two readings of the rules can be held against each other step by step, and each part of the
state that a rule changed, so that a report can say which rule put it there.
"""

from collections.abc import Callable, Iterator
from enum import StrEnum
from typing import Any, TypeVar

from msgspec import Struct
from msgspec.structs import replace

from clusckpt.core.names import Folded, FoldedPath
from clusckpt.core.registry import RegistryKey
from clusckpt.core.state import CheckpointName, ClusterState
from clusckpt_spec.register.record import RuleID

Function = TypeVar("Function", bound=Callable[..., Any])

_CLAUSES: dict[str, tuple[RuleID, ...]] = {}


def clause(*rules: RuleID) -> Callable[[Function], Function]:
    """Mark a function as the model's clause of some rules."""

    def mark(function: Function) -> Function:
        _CLAUSES[f"{function.__module__}.{function.__qualname__}"] = rules
        return function

    return mark


def clauses() -> Iterator[tuple[str, tuple[RuleID, ...]]]:
    """Every clause by its full name, with its rules, in order of name.

    >>> import clusckpt.core.rules.capture
    >>> [str(rule) for rule in dict(clauses())["clusckpt.core.rules.capture.captured"]]
    ['CKPT-CAPTURE-ONLINE', 'CKPT-KB-CAPTURE-ONLINE']
    """
    yield from sorted(_CLAUSES.items())


class LogEntry(Struct, frozen=True):
    """An event that the cluster service wrote to the event log: its number, and about what.

    `about` is the root or the container as it was added.
    """

    id: int
    resource: Folded
    about: str


MoveArgument = Folded | FoldedPath | CheckpointName | RegistryKey

Where = FoldedPath | CheckpointName | Folded | None
"""A place within an object: a key, a checkpoint, a container, or the object as a whole."""


class Move(Struct, frozen=True):
    """An elementary step: the action of the transition system and what it is about."""

    action: str
    arguments: tuple[MoveArgument, ...] = ()


class Part(StrEnum):
    """The parts of a state that an observation can speak of."""

    STATE = "state"
    OWNER = "owner"
    REGISTRY = "registry"
    CONTAINER = "container"
    COPY = "copy"
    LIST = "list"
    LOG = "log"
    BACKUP = "backup"


class Change(Struct, frozen=True):
    """A part of the state that a rule determined.

    `subject` names the object (a resource, a group or a node) and `where` the key, the
    checkpoint or the container in it.
    """

    part: Part
    subject: Folded
    rule: RuleID
    where: Where = None


class Transition(Struct, frozen=True):
    """A state, with the moves that led to it and what the rules changed on the way."""

    state: ClusterState
    moves: tuple[Move, ...] = ()
    changes: tuple[Change, ...] = ()
    logged: frozenset[LogEntry] = frozenset()

    def to(self, state: ClusterState, *changes: Change, move: Move | None = None) -> "Transition":
        """The transition with a further step."""
        moves = self.moves if move is None else (*self.moves, move)
        return Transition(state, moves, (*self.changes, *changes), self.logged)

    def log(self, entry: LogEntry) -> "Transition":
        """The transition in which the cluster service has logged an event as well."""
        return replace(self, logged=self.logged | {entry})
