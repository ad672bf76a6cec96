"""Step properties: formulas over a state and its successor, for the seven rules and for users."""

from collections.abc import Callable, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field
from inspect import cleandoc
from typing import Final, overload

from z3 import BoolVal, ForAll, Not, Or

from clusckpt_spec.system.symbols import Symbols, bound
from clusckpt_spec.system.terms import Term

DECLARED: Final[ContextVar[list[object]]] = ContextVar("declared")
"""If set, it receives every property as it is declared, whether or not a name keeps it."""


@dataclass(frozen=True)
class StepProperty:
    """A function from a state, its successor and some variables to a z3 formula."""

    function: Callable[..., Term]
    variables: Mapping[str, str]

    @property
    def name(self) -> str:
        """The function's name."""
        return self.function.__name__

    @property
    def purpose(self) -> str:
        """The function's docstring."""
        return cleandoc(self.function.__doc__ or "")

    def body(self, before: Symbols, after: Symbols) -> Term:
        """Return the formula with its variables free."""
        free = {name: bound(before, sort, name)[0] for name, sort in self.variables.items()}
        return self.function(before, after, **free)

    def closed(self, before: Symbols, after: Symbols) -> Term:
        """Return the formula for all values of its variables."""
        variables = [bound(before, sort, name)[0] for name, sort in self.variables.items()]
        return ForAll(variables, self.body(before, after))


@dataclass(frozen=True)
class Guarantee:
    """A property of runs, made of formulas over one step.

    From a `start` step on, every step satisfies `conclusion`, up to the first step that satisfies
    `superseded` or one of the `exceptions`. Those in `until_captured` count only up to the first
    `captured` step. Those in `since_online` do too, but they also count before the start, back to
    the last `comes_online` step.
    """

    start: Term
    conclusion: Term
    superseded: Term
    exceptions: Mapping[str, Term]
    until_captured: Mapping[str, Term] = field(default_factory=dict)
    captured: Term = field(default_factory=lambda: BoolVal(val=False))
    since_online: Mapping[str, Term] = field(default_factory=dict)
    comes_online: Term = field(default_factory=lambda: BoolVal(val=False))
    superseded_by: str = "newer edit"
    """What `superseded` is called in the documents."""

    @property
    def ends(self) -> Mapping[str, Term]:
        """The steps that end the guarantee at any time, by name."""
        return {self.superseded_by: self.superseded, **self.exceptions}

    @property
    def goes_on(self) -> Term:
        """The step is none of `ends`."""
        return Not(Or(*self.ends.values()))

    @property
    def all_exceptions(self) -> Mapping[str, Term]:
        """The exceptions of every kind."""
        return {**self.exceptions, **self.until_captured, **self.since_online}


_Decorator = Callable[[Callable[..., Term]], StepProperty]


@overload
def step_property(function: Callable[..., Term], /) -> StepProperty: ...
@overload
def step_property(**variables: str) -> _Decorator: ...
def step_property(
    function: Callable[..., Term] | None = None, /, **variables: str
) -> StepProperty | _Decorator:
    """Declare that a formula holds in every step of every run, for all values of the variables.

    The function takes the state, its successor, and the variables. Each keyword names a variable
    and gives its sort, as in `r="resource"`.
    """

    def declare(function: Callable[..., Term]) -> StepProperty:
        declared = StepProperty(function, variables)
        DECLARED.get([]).append(declared)
        return declared

    return declare(function) if function else declare
