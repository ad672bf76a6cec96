"""The mutation operators.

Each operator takes a term and its context, and yields replacements for the term. It is applied to
every subterm of every guard and update. Its function name is its name in reports.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace

import z3

from clusckpt_spec.system.symbols import STATUS
from clusckpt_spec.system.terms import Term, elements


@dataclass(frozen=True)
class Context:
    """The symbols and variables that are in scope at a mutation site."""

    functions: Mapping[str, Term]
    """The pre-state symbols, by name."""
    elements: tuple[Term, ...]
    """The parameters and variables in scope."""
    versions: Mapping[str, tuple[Term, ...]]
    """The versions of each symbol defined so far, starting with the pre-state."""
    guard: bool = False
    """Whether the site is the guard or one of its conjuncts."""

    def inside(self, *, guard: bool = False) -> Context:
        """Return the context of a subterm."""
        return self if self.guard == guard else replace(self, guard=guard)

    def binding(self, variables: list[Term]) -> Context:
        """Return the context inside a quantifier over `variables`."""
        return replace(self, elements=(*self.elements, *variables), guard=False)

    def alike(self, term: Term) -> Iterator[Term]:
        """Yield the other parameters and variables in scope that have the term's sort."""
        for element in self.elements:
            if element.sort() == term.sort() and not element.eq(term):
                yield element

    def of_sort(self, sort: str) -> Iterator[Term]:
        """Yield the parameters and variables in scope that have the named sort."""
        return (element for element in self.elements if str(element.sort()) == sort)


def open_quantifier(term: Term, taken: tuple[Term, ...]) -> tuple[list[Term], Term]:
    """Return a quantifier's variables and body, renaming variables that clash with `taken`.

    >>> k = z3.Int("k")
    >>> open_quantifier(z3.ForAll([k], k > 0), (k,))
    ([k'], k' > 0)
    """
    names = {str(variable) for variable in taken}
    variables = []
    for index in range(term.num_vars()):
        name = str(term.var_name(index))
        while name in names:
            name += "'"
        names.add(name)
        variables.append(z3.Const(name, term.var_sort(index)))
    return variables, z3.substitute_vars(term.body(), *reversed(variables))


Operator = Callable[[Term, Context], Iterator[Term]]
"""Maps a subterm and its context to the possible replacements."""


def drop_guard(term: Term, context: Context) -> Iterator[Term]:
    """Replace a conjunct of the guard with true."""
    if context.guard and not z3.is_and(term):
        yield z3.BoolVal(True)  # noqa: FBT003 - the z3 constant true


def drop_conjunct(term: Term, context: Context) -> Iterator[Term]:
    """Remove one operand of a conjunction outside the guard's top level."""
    if z3.is_and(term) and not context.guard:
        yield from (_joined(z3.And, rest) for rest in _without_one(term))


def drop_disjunct(term: Term, _: Context) -> Iterator[Term]:
    """Remove one operand of a disjunction."""
    if z3.is_or(term):
        yield from (_joined(z3.Or, rest) for rest in _without_one(term))


def negate(term: Term, _: Context) -> Iterator[Term]:
    """Negate a condition."""
    if z3.is_not(term):
        yield term.arg(0)
    elif z3.is_bool(term) and not (z3.is_and(term) or z3.is_or(term)):
        yield z3.Not(term)


def fix_condition(term: Term, _: Context) -> Iterator[Term]:
    """Replace an atom with true or false."""
    if z3.is_bool(term) and _is_atom(term):
        yield from (z3.BoolVal(True), z3.BoolVal(False))  # noqa: FBT003 - z3 constants


def and_or(term: Term, _: Context) -> Iterator[Term]:
    """Replace `and` with `or`, or `or` with `and`."""
    if z3.is_and(term):
        yield z3.Or(term.children())
    elif z3.is_or(term):
        yield z3.And(term.children())


def drop_premise(term: Term, _: Context) -> Iterator[Term]:
    """Remove the premise of an implication, or reverse the implication."""
    if z3.is_implies(term):
        yield term.arg(1)
        yield z3.Implies(term.arg(1), term.arg(0))


def swap_branches(term: Term, _: Context) -> Iterator[Term]:
    """Swap the branches of an if-then-else."""
    if z3.is_app_of(term, z3.Z3_OP_ITE):
        yield z3.If(term.arg(0), term.arg(2), term.arg(1))


def take_branch(term: Term, _: Context) -> Iterator[Term]:
    """Replace an if-then-else with one of its branches."""
    if z3.is_app_of(term, z3.Z3_OP_ITE):
        yield from (term.arg(1), term.arg(2))


def swap_quantifier(term: Term, _: Context) -> Iterator[Term]:
    """Replace a universal quantifier with an existential one, or the reverse."""
    if z3.is_quantifier(term):
        variables, body = open_quantifier(term, ())
        yield z3.Exists(variables, body) if term.is_forall() else z3.ForAll(variables, body)


def weaken_quantifier(term: Term, context: Context) -> Iterator[Term]:
    """Replace a quantifier with true, or instantiate one variable with an element in scope."""
    if not z3.is_quantifier(term):
        return
    yield z3.BoolVal(True)  # noqa: FBT003 - the z3 constant true
    variables, body = open_quantifier(term, ())
    for variable in variables:
        others = [other for other in variables if not other.eq(variable)]
        for element in context.alike(variable):
            narrowed = z3.substitute(body, (variable, element))
            yield _requantified(term, others, narrowed)


def swap_variable(term: Term, context: Context) -> Iterator[Term]:
    """Replace a variable with another of the same sort, such as the root with the key."""
    if any(term.eq(element) for element in context.elements):
        yield from context.alike(term)


def swap_owner(term: Term, context: Context) -> Iterator[Term]:
    """Replace a node variable with the owner of a resource, or the reverse."""
    if term.sort().name() != "Node":
        return
    if not any(term.eq(element) for element in context.elements):
        yield from context.alike(term)
        return
    for owner in context.functions.values():
        if _signature(owner) == ("Resource", "Node"):
            yield from (owner(resource) for resource in context.of_sort("Resource"))


def swap_arguments(term: Term, _: Context) -> Iterator[Term]:
    """Swap two adjacent arguments of the same sort."""
    if not _is_application(term):
        return
    parts = term.children()
    for index in range(len(parts) - 1):
        if parts[index].sort() == parts[index + 1].sort() and not parts[index].eq(parts[index + 1]):
            swapped = [*parts[:index], parts[index + 1], parts[index], *parts[index + 2 :]]
            yield term.decl()(*swapped)


def key_for_tree(term: Term, _: Context) -> Iterator[Term]:
    """Replace a relation between keys, such as `under` or `caseless`, with equality."""
    if _is_application(term) and str(term.decl().name()) in _KEY_RELATIONS:
        yield term.arg(0) == term.arg(1)


def change_constant(term: Term, context: Context) -> Iterator[Term]:
    """Replace a constant with another: a status, absent or empty, true or false."""
    if z3.is_true(term) or z3.is_false(term):
        yield z3.BoolVal(z3.is_false(term))
    elif term.sort() == STATUS and z3.is_app_of(term, z3.Z3_OP_DT_CONSTRUCTOR):
        yield from (status for status in elements(STATUS) if not status.eq(term))
    elif _is_application(term) and not z3.is_bool(term) and term.num_args() == 0:
        for constant in context.functions.values():
            if _signature(constant) == (term.sort().name(),) and not constant().eq(term):
                yield constant()


def change_symbol(term: Term, context: Context) -> Iterator[Term]:
    """Replace a symbol with an adjacent one of the same signature, in declaration order."""
    if not (_is_application(term) and term.num_args()) or _base(term) not in context.functions:
        return
    signature = _signature(context.functions[_base(term)])
    candidates = [
        name for name, function in context.functions.items() if _signature(function) == signature
    ]
    index = candidates.index(_base(term))
    for name in (*candidates[max(index - 1, 0) : index], *candidates[index + 1 : index + 2]):
        yield context.functions[name](*term.children())


def confuse_times(term: Term, context: Context) -> Iterator[Term]:
    """Read the pre-state version of a symbol instead of the updated one, or the reverse."""
    if not _is_application(term):
        return
    versions = context.versions.get(_base(term), ())
    for version in {0: versions[:1], 1: versions[-1:]}.values():
        for declared in version:
            if str(declared.name()) != str(term.decl().name()):
                yield declared(*term.children())


_KEY_RELATIONS = ("under", "caseless", "one_container", "alias")
"""The relations between keys that `key_for_tree` replaces with equality."""

OPERATORS: Mapping[str, Operator] = {
    function.__name__.replace("_", "-"): function
    for function in (
        drop_guard,
        drop_conjunct,
        drop_disjunct,
        negate,
        fix_condition,
        and_or,
        drop_premise,
        swap_branches,
        take_branch,
        swap_quantifier,
        weaken_quantifier,
        swap_variable,
        swap_owner,
        swap_arguments,
        key_for_tree,
        change_constant,
        change_symbol,
        confuse_times,
    )
}
"""The operators that replace a subterm, by name."""


def _requantified(term: Term, variables: list[Term], body: Term) -> Term:
    """Quantify `body` like `term`, or return `body` itself if there are no variables."""
    if not variables:
        return body
    return z3.ForAll(variables, body) if term.is_forall() else z3.Exists(variables, body)


def _without_one(term: Term) -> Iterator[list[Term]]:
    parts = term.children()
    for index in range(len(parts)):
        yield [*parts[:index], *parts[index + 1 :]]


def _joined(connective: Callable[..., Term], parts: list[Term]) -> Term:
    return parts[0] if len(parts) == 1 else connective(parts)


def _is_application(term: Term) -> bool:
    return z3.is_app_of(term, z3.Z3_OP_UNINTERPRETED) if z3.is_app(term) else False


def _is_atom(term: Term) -> bool:
    return _is_application(term) or z3.is_eq(term) or z3.is_distinct(term)


def _base(term: Term) -> str:
    """Return the name of the symbol of which a function is a version."""
    return str(term.decl().name()).split(".")[0]


def _signature(declared: Term) -> tuple[str, ...]:
    """Return the argument sorts and the result sort of a function."""
    arguments = (declared.domain(index).name() for index in range(declared.arity()))
    return (*arguments, declared.range().name())
