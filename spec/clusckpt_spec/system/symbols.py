"""Sorts and symbols: what exists, in any number or few, and the facts that a state consists of.

Rigid symbols describe the cluster and never change. Proper and backup symbols are the state.
History symbols only record what happened, so that a rule such as "what was left there" can be
said at all; no guard and no other symbol ever depends on one (a test asserts it).

The same clauses are built over any sorts. Over uninterpreted ones a proof holds for any number of
nodes, resources and keys; over enumerated sorts of two or three elements the solver finds
witnesses and counterexamples, and the clauses can be run.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, fields, replace
from enum import StrEnum
from functools import cache
from typing import Any, Self, TypeVar

import z3

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.terms import Sort, Term, memoized


@dataclass(frozen=True, slots=True)
class Scope:
    """How many elements each sort has in a finite instance, `data` counting absent and empty."""

    node: int
    resource: int
    key: int
    data: int


@dataclass(frozen=True, slots=True, eq=False)
class Sorts:
    """The sorts that a system is built over.

    `node` and `resource` are the cluster's; `key` is a registry key, identified by its path, and
    a checkpoint root is a key; `data` is what one key holds, all its values together.
    """

    node: Sort
    resource: Sort
    key: Sort
    data: Sort
    scope: Scope | None

    def named(self, name: str) -> Sort:
        """The sort with a lower-case name, `status` and `bool` included."""
        if name == "bool":
            return z3.BoolSort()
        return STATUS if name == "status" else getattr(self, name)


STATUS, _STATUS_CONSTANTS = z3.EnumSort(
    "Status", ["offline", "online_pending", "online", "failed", "deleted", "offline_pending"]
)
OFFLINE, ONLINE_PENDING, ONLINE, FAILED, DELETED, OFFLINE_PENDING = _STATUS_CONSTANTS


@cache
def unbounded() -> Sorts:
    """Uninterpreted sorts, for proofs."""
    node, resource, key, data = map(z3.DeclareSort, ("Node", "Resource", "Key", "Data"))
    return Sorts(node, resource, key, data, scope=None)


@cache
def enumerated(scope: Scope) -> Sorts:
    """Sorts with as many elements as `scope` says, for witnesses and counterexamples."""
    return Sorts(
        node=_enumeration("Node", "n", scope.node),
        resource=_enumeration("Resource", "r", scope.resource),
        key=_enumeration("Key", "k", scope.key),
        data=_enumeration("Data", "d", scope.data),
        scope=scope,
    )


@cache
def _enumeration(name: str, prefix: str, size: int) -> Sort:
    elements = [f"{prefix}{number}" for number in range(size)]
    return z3.EnumSort(f"{name}{size}", [f"{element}of{size}" for element in elements])[0]


Symbol = Callable[..., Any]
"""A function from elements to a term: a declared z3 symbol, or the state after some change."""


class Role(StrEnum):
    """What a symbol is for."""

    RIGID = "rigid"
    """Describes the cluster; never changes."""
    PROPER = "proper"
    """Part of the state."""
    BACKUP = "backup"
    """Part of the state: what the backup of the cluster database holds."""
    HISTORY = "history"
    """Records what happened, for the claims only."""


@dataclass(frozen=True, slots=True)
class Declaration:
    """A symbol's name, role, signature and meaning, as `spec/README.md` prints them."""

    name: str
    role: Role
    domain: tuple[str, ...]
    range: str
    meaning: str


def symbol(role: Role, signature: str, meaning: str) -> Any:  # noqa: ANN401 - as dataclasses.field
    """Declare a symbol as a field of a state; `signature` is like `resource key -> bool`."""
    return field(metadata={"role": role, "signature": signature, "meaning": meaning})


@dataclass(frozen=True)
class Symbols:
    """A state, before or after an action: the reading, the sorts, and in subclasses the symbols."""

    reading: Reading
    sorts: Sorts

    def updated(self, **symbols: Symbol) -> Self:
        """The state in which the named symbols have changed and all others have not."""
        changed: dict[str, Any] = {**symbols}
        return replace(self, **changed)


StateType = TypeVar("StateType", bound=Symbols)


@memoized
def declarations(state_type: type[Symbols]) -> tuple[Declaration, ...]:
    """Every symbol of a kind of state, in order."""
    return tuple(
        _declaration(one.name, **one.metadata) for one in fields(state_type) if one.metadata
    )


def _declaration(name: str, role: Role, signature: str, meaning: str) -> Declaration:
    domain, _, target = signature.rpartition("->")
    return Declaration(
        name=name, role=role, domain=tuple(domain.split()), range=target.strip(), meaning=meaning
    )


@memoized
def changing(state_type: type[Symbols]) -> tuple[Declaration, ...]:
    """The symbols that actions may change: all but the rigid ones."""
    return tuple(entry for entry in declarations(state_type) if entry.role is not Role.RIGID)


def declare(
    state_type: type[StateType], sorts: Sorts, reading: Reading, suffix: str = ""
) -> StateType:
    """A state of fresh z3 symbols; `suffix` marks the ones that change, e.g. `_next`."""
    symbols = {
        entry.name: _function(entry, sorts, "" if entry.role is Role.RIGID else suffix)
        for entry in declarations(state_type)
    }
    return state_type(reading, sorts, **symbols)


class _Function(z3.FuncDeclRef):  # type: ignore[misc]
    """A z3 function, which clauses apply to the same few variables again and again."""

    __call__ = memoized(z3.FuncDeclRef.__call__)


@cache
def _function(entry: Declaration, sorts: Sorts, suffix: str) -> Symbol:
    declared = z3.Function(entry.name + suffix, *map(sorts.named, (*entry.domain, entry.range)))
    return _Function(declared.ast, declared.ctx)


def bound(s: Symbols, sort: str, names: str) -> tuple[Term, ...]:
    """Variables of one sort to quantify over, from names separated by blanks."""
    return tuple(_constant(name, s.sorts.named(sort)) for name in names.split())


_constant = memoized(z3.Const)


_NAMES = {
    (): (),
    ("node",): ("n",),
    ("key",): ("p",),
    ("data",): ("d",),
    ("node", "key"): ("n", "k"),
    ("key", "key"): ("p", "k"),
    ("resource",): ("r",),
    ("resource", "node"): ("r", "n"),
    ("resource", "key"): ("r", "p"),
    ("resource", "resource"): ("r", "x"),
    ("resource", "key", "key"): ("r", "p", "k"),
    ("node", "key", "resource"): ("n", "k", "x"),
    ("resource", "key", "key", "resource"): ("r", "p", "k", "x"),
}


@cache
def variables(sorts: Sorts, entry: Declaration) -> tuple[Term, ...]:
    """Variables over the domain of a symbol, named as its meaning names them."""
    names = _NAMES[entry.domain]
    return tuple(
        z3.Const(name, sorts.named(sort)) for name, sort in zip(names, entry.domain, strict=True)
    )
