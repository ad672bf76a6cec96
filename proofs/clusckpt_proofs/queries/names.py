"""The names of a design in a query, as in `s.owner("Orders") != "NODE4"`.

Each becomes a constant whose name is in quotes, until the design says which element it denotes.
"""

from typing import Final, NamedTuple

import z3

from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.terms import Term, memoized

NAMED_SORTS: Final = ("node", "resource", "key")


class Name(NamedTuple):
    """A node, a resource or a checkpointed key."""

    sort: str
    text: str

    @property
    def term(self) -> Term:
        """The constant that stands for it."""
        return z3.Const(f'"{self.text}"', unbounded().named(self.sort))


def as_term(given: object, sort: str) -> Term:
    """Convert a string where a term of some sort is expected. Anything else stays as it is."""
    return Name(sort, given).term if isinstance(given, str) and sort in NAMED_SORTS else given


@memoized
def names_in(formula: Term) -> frozenset[Name]:
    """Return the names that a formula has."""
    if z3.is_const(formula) and z3.is_app_of(formula, z3.Z3_OP_UNINTERPRETED):
        sort = formula.sort().name().lower()
        text = formula.decl().name()
        return frozenset(
            [Name(sort, text[1:-1])] if text[:1] == '"' and sort in NAMED_SORTS else ()
        )
    return frozenset[Name]().union(*map(names_in, formula.children()))
