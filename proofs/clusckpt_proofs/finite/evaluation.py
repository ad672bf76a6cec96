"""Convert Z3 terms to Python trees, and evaluate them in a finite scope.

Traversing a term through Z3's API costs more than evaluating it, and a mutant shares most subterms
with its original, so each subterm is converted only once.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from itertools import product
from typing import NamedTuple, Protocol

import z3

from clusckpt_proofs.finite.conditions import Choice, Condition, Logic, one_hot
from clusckpt_spec.system.compiler import element_number
from clusckpt_spec.system.terms import Term

_KINDS = {
    z3.Z3_OP_TRUE: "true",
    z3.Z3_OP_FALSE: "false",
    z3.Z3_OP_NOT: "not",
    z3.Z3_OP_AND: "and",
    z3.Z3_OP_OR: "or",
    z3.Z3_OP_IMPLIES: "implies",
    z3.Z3_OP_ITE: "if",
    z3.Z3_OP_EQ: "equal",
    z3.Z3_OP_IFF: "equal",
    z3.Z3_OP_DISTINCT: "distinct",
    z3.Z3_OP_DT_CONSTRUCTOR: "element",
    z3.Z3_OP_UNINTERPRETED: "apply",
}


class Node(NamedTuple):
    """A term as a tree: its kind, its sort and its subterms.

    `name` is the name of a function. `number` is an element number or a de Bruijn index. `sorts`
    are the sorts of a quantifier's variables or a function's arguments.
    """

    kind: str
    sort: str
    parts: tuple[Node, ...] = ()
    name: str = ""
    number: int = 0
    sorts: tuple[str, ...] = ()
    names: frozenset[str] = frozenset()
    """The functions and constants that the term mentions."""


@dataclass(frozen=True)
class _CacheEntry:
    """A converted term. Keeping the term alive stops Z3 from reusing its ID."""

    term: Term
    node: Node


class Reader:
    """Converts Z3 terms to nodes, and caches shared subterms."""

    def __init__(self) -> None:
        """Start with an empty cache."""
        self._known: dict[int, _CacheEntry] = {}

    def read(self, term: Term) -> Node:
        """Return a term as a tree of nodes.

        Raises:
            ValueError: if the term has an operator that clauses do not use.
        """
        entry = self._known.get(term.get_id())
        if entry is None:
            entry = self._known[term.get_id()] = _CacheEntry(term, self._convert(term))
        return entry.node

    def _convert(self, term: Term) -> Node:
        if z3.is_var(term):
            return Node("variable", str(term.sort()), number=z3.get_var_index(term))
        if z3.is_quantifier(term):
            body = self.read(term.body())
            sorts = tuple(str(term.var_sort(index)) for index in range(term.num_vars()))
            kind = "all" if term.is_forall() else "any"
            return Node(kind, "Bool", (body,), sorts=sorts, names=body.names)
        declared = term.decl()
        kind = _KINDS.get(declared.kind(), "")
        if not kind:
            message = f"unsupported operator in a clause: {declared.name()}"
            raise ValueError(message)
        parts = tuple(self.read(part) for part in term.children())
        names = frozenset().union(*(part.names for part in parts))
        if kind == "element":
            return Node(kind, str(term.sort()), number=element_number(term))
        if kind != "apply":
            return Node(kind, str(term.sort()), parts, names=names)
        name = str(declared.name())
        sorts = tuple(part.sort for part in parts)
        return Node(kind, str(term.sort()), parts, name, sorts=sorts, names=names | {name})


Value = Condition | Choice
"""The value of a term: a condition for a formula, or else an element."""


class Valuation(Protocol):
    """An assignment of values to the functions."""

    @property
    def logic(self) -> Logic:
        """The operations on conditions."""

    @property
    def sizes(self) -> Mapping[str, int]:
        """The number of elements in each sort."""

    def cell(self, name: str, sort: str, arguments: tuple[int, ...]) -> Value:
        """Return the value of a function for the given arguments."""


class Environment(NamedTuple):
    """The environment in which a term is evaluated.

    `local` holds the variables of an update, and `bound` those of the enclosing quantifiers,
    innermost last.
    """

    world: Valuation
    local: Mapping[str, int]
    bound: tuple[Value, ...] = ()


def evaluate(node: Node, env: Environment) -> Value:
    """Return the value of a term in an environment."""
    return _EVALUATORS[node.kind](node, env)


def _constant(node: Node, _: Environment) -> Value:
    return node.kind == "true"


def _element(node: Node, _: Environment) -> Value:
    return node.number


def _variable(node: Node, env: Environment) -> Value:
    return env.bound[-1 - node.number]


def _not(node: Node, env: Environment) -> Value:
    return env.world.logic.no(evaluate(node.parts[0], env))


def _and(node: Node, env: Environment) -> Value:
    return env.world.logic.every(evaluate(part, env) for part in node.parts)


def _or(node: Node, env: Environment) -> Value:
    return env.world.logic.some(evaluate(part, env) for part in node.parts)


def _implies(node: Node, env: Environment) -> Value:
    premise, conclusion = node.parts
    denied = env.world.logic.no(evaluate(premise, env))
    if denied is True:
        return True
    return env.world.logic.some((denied, evaluate(conclusion, env)))


def _if(node: Node, env: Environment) -> Value:
    test = evaluate(node.parts[0], env)
    if isinstance(test, bool):
        return evaluate(node.parts[1 if test else 2], env)
    chosen, other = (evaluate(part, env) for part in node.parts[1:])
    if node.sort == "Bool":
        return env.world.logic.either(test, chosen, other)
    return env.world.logic.one_of(test, chosen, other, env.world.sizes[node.sort])


def _equal(node: Node, env: Environment) -> Value:
    left, right = (evaluate(part, env) for part in node.parts)
    logic = env.world.logic
    return (logic.same if node.parts[0].sort == "Bool" else logic.equal)(left, right)


def _distinct(node: Node, env: Environment) -> Value:
    return env.world.logic.no(_equal(node, env))


def _all(node: Node, env: Environment) -> Value:
    return env.world.logic.every(_instances(node, env))


def _any(node: Node, env: Environment) -> Value:
    return env.world.logic.some(_instances(node, env))


def _instances(node: Node, env: Environment) -> Iterator[Value]:
    for chosen in product(*(range(env.world.sizes[sort]) for sort in node.sorts)):
        yield evaluate(node.parts[0], env._replace(bound=(*env.bound, *chosen)))


def _apply(node: Node, env: Environment) -> Value:
    if not node.parts and node.name in env.local:
        return env.local[node.name]
    arguments = tuple(evaluate(part, env) for part in node.parts)
    if all(isinstance(argument, int) for argument in arguments):
        return env.world.cell(node.name, node.sort, arguments)
    return _symbolic_lookup(node, arguments, env.world)


def _symbolic_lookup(node: Node, arguments: tuple[Value, ...], world: Valuation) -> Value:
    """Return a table entry whose arguments are not all concrete."""
    logic = world.logic
    ranges = (
        [(argument, True)] if isinstance(argument, int) else list(enumerate(argument))
        for argument in arguments
    )
    cases = []
    for combination in product(*ranges):
        here = logic.every(condition for _, condition in combination)
        if here is not False:
            where = tuple(number for number, _ in combination)
            cases.append((here, world.cell(node.name, node.sort, where)))
    if node.sort == "Bool":
        return logic.some(logic.every(case) for case in cases)
    size = world.sizes[node.sort]
    encoded = [(here, one_hot(value, size)) for here, value in cases]
    return tuple(
        logic.some(logic.every((here, value[index])) for here, value in encoded)
        for index in range(size)
    )


_EVALUATORS: Mapping[str, Callable[[Node, Environment], Value]] = {
    "true": _constant,
    "false": _constant,
    "element": _element,
    "variable": _variable,
    "not": _not,
    "and": _and,
    "or": _or,
    "implies": _implies,
    "if": _if,
    "equal": _equal,
    "distinct": _distinct,
    "all": _all,
    "any": _any,
    "apply": _apply,
}
