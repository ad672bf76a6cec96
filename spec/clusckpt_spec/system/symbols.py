"""Sorts and symbols: the vocabulary of a transition system.

Rigid symbols describe the cluster and never change. Proper and backup symbols are the state
variables. History symbols are auxiliary variables: they record the past so that properties can
refer to it. No guard and no other kind of symbol depends on one (a test asserts this).

The same clauses are built over any sorts. Over uninterpreted sorts, a proof holds for any number of
nodes, resources and keys. Over enumerated sorts (a finite scope), the solver finds witnesses and
counterexamples, and the clauses can be executed.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, fields, replace
from enum import StrEnum
from functools import cache
from typing import Any, Self

import z3

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.solver import allow_release_from_any_thread
from clusckpt_spec.system.terms import Sort, Term, memoized

allow_release_from_any_thread(z3.main_ctx())  # a progress bar, for one, runs in another thread


@dataclass(frozen=True, slots=True)
class Scope:
    """A finite scope: the size of each sort. `data` includes absent and empty."""

    node: int
    resource: int
    key: int
    data: int


@dataclass(frozen=True, slots=True, eq=False)
class Sorts:
    """The sorts that a system is built over.

    `node` and `resource` are cluster nodes and resources. `key` is a registry key, identified by
    its path; a checkpoint root is a key. `data` is all the values of one key, taken as a unit.
    """

    node: Sort
    resource: Sort
    key: Sort
    data: Sort
    scope: Scope | None

    def named(self, name: str) -> Sort:
        """Return the sort with this lower-case name, including `status` and `bool`."""
        if name == "bool":
            return z3.BoolSort()
        return STATUS if name == "status" else getattr(self, name)


STATUS, _STATUS_CONSTANTS = z3.EnumSort(
    "Status", ["offline", "online_pending", "online", "failed", "deleted", "offline_pending"]
)
OFFLINE, ONLINE_PENDING, ONLINE, FAILED, DELETED, OFFLINE_PENDING = _STATUS_CONSTANTS


@cache
def unbounded() -> Sorts:
    """Return uninterpreted sorts, for proofs."""
    node, resource, key, data = map(z3.DeclareSort, ("Node", "Resource", "Key", "Data"))
    return Sorts(node, resource, key, data, scope=None)


@cache
def enumerated(scope: Scope) -> Sorts:
    """Return enumerated sorts of the sizes in `scope`, for witnesses and counterexamples."""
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
"""A function from elements to a term: a declared Z3 symbol, or its value after an update."""


class Role(StrEnum):
    """The role of a symbol in a transition system."""

    RIGID = "rigid"
    """Describes the cluster; never changes."""
    PROPER = "proper"
    """A state variable."""
    BACKUP = "backup"
    """A state variable for the contents of the cluster database backup."""
    HISTORY = "history"
    """A history variable, used only by invariants and theorems."""
    EVENT = "event"
    """Describes one step; it is not part of a state."""


@dataclass(frozen=True, slots=True)
class Declaration:
    """A symbol's name, role, signature and description, as printed in the specification."""

    name: str
    role: Role
    domain: tuple[str, ...]
    range: str
    meaning: str


def symbol(role: Role, signature: str, meaning: str) -> Any:  # noqa: ANN401 - as dataclasses.field
    """Declare a symbol as a state field, with a `signature` such as `resource key -> bool`."""
    return field(metadata={"role": role, "signature": signature, "meaning": meaning})


@dataclass(frozen=True)
class Symbols:
    """A pre-state or post-state: the reading, the sorts and, in subclasses, the symbols."""

    reading: Reading
    sorts: Sorts

    def updated(self, **symbols: Symbol) -> Self:
        """Return a state with the named symbols replaced and all others unchanged."""
        changed: dict[str, Any] = {**symbols}
        return replace(self, **changed)


@memoized
def declarations(state_type: type[Symbols]) -> tuple[Declaration, ...]:
    """Return the symbols of a state type, in declaration order."""
    return tuple(
        _declaration(member.name, **member.metadata)
        for member in fields(state_type)
        if member.metadata
    )


def _declaration(name: str, role: Role, signature: str, meaning: str) -> Declaration:
    domain, _, target = signature.rpartition("->")
    return Declaration(
        name=name, role=role, domain=tuple(domain.split()), range=target.strip(), meaning=meaning
    )


@memoized
def mutable_symbols(state_type: type[Symbols]) -> tuple[Declaration, ...]:
    """Return the mutable (non-rigid) symbols of a state type."""
    return tuple(entry for entry in declarations(state_type) if entry.role is not Role.RIGID)


def declare[StateType: Symbols](
    state_type: type[StateType], sorts: Sorts, reading: Reading, suffix: str = ""
) -> StateType:
    """Return a state of fresh Z3 symbols. Mutable symbols get `suffix`, such as `_next`."""
    symbols = {
        entry.name: _function(entry, sorts, "" if entry.role is Role.RIGID else suffix)
        for entry in declarations(state_type)
    }
    return state_type(reading, sorts, **symbols)


class _Function(z3.FuncDeclRef):  # type: ignore[misc]
    """A Z3 function with memoized calls, because clauses repeat the same applications."""

    __call__ = memoized(z3.FuncDeclRef.__call__)


@cache
def _function(entry: Declaration, sorts: Sorts, suffix: str) -> Symbol:
    declared = z3.Function(entry.name + suffix, *map(sorts.named, (*entry.domain, entry.range)))
    return _Function(declared.ast, declared.ctx)


def bound(s: Symbols, sort: str, names: str) -> tuple[Term, ...]:
    """Return variables of one sort to quantify over, given space-separated names."""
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
    ("resource", "key", "node"): ("r", "p", "n"),
    ("resource", "key", "key"): ("r", "p", "k"),
    ("node", "key", "resource"): ("n", "k", "x"),
    ("resource", "key", "key", "resource"): ("r", "p", "k", "x"),
}


@cache
def variables(sorts: Sorts, entry: Declaration) -> tuple[Term, ...]:
    """Return variables for a symbol's domain, named as in its description."""
    names = _NAMES[entry.domain]
    return tuple(
        z3.Const(name, sorts.named(sort)) for name, sort in zip(names, entry.domain, strict=True)
    )
