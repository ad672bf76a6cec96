"""Format clauses in mathematical notation, as plain text.

Only the symbols that an action changes are printed, with a prime for the post-state. The default
history updates are printed once, by `clause_of_usual_history`. An action shows a history update
only if its term differs from the one that `with_history` gives for that action.
"""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import chain
from textwrap import wrap
from typing import Final

import z3

from clusckpt_spec.prose.folding import Definition, fold_definitions
from clusckpt_spec.prose.formula import EQUAL, IFF, Formula, format_variables, formula
from clusckpt_spec.prose.layout import WIDTH, equation, flat, indented, lines
from clusckpt_spec.prose.predicates import (
    PRIME,
    changes,
    fold_predicates,
    fold_updates,
    predicate_definitions,
    primed_definitions,
)
from clusckpt_spec.readings import MSCS_PAGE, Reading
from clusckpt_spec.system.clause import Action, ActionTheorem, Claim, Invariant, StepTheorem
from clusckpt_spec.system.history import with_history
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import Guarantee
from clusckpt_spec.system.symbols import (
    Role,
    Symbols,
    declarations,
    declare,
    mutable_symbols,
    unbounded,
)
from clusckpt_spec.system.terms import Term

_ACTION_MARGIN: Final = len("then  ")
"""The column at which the parts of an action start."""

_CLAIM_MARGIN: Final = len("for all   ")
"""The column at which the parts of a claim start."""

_GUARANTEE_MARGIN: Final = len("  edit while pending  ")
"""The column at which the parts of a guarantee start."""

_HEADINGS: Final = ("", "after", "for all", "when", "if", "then", "holds", "history")
"""The headings of the parts of a clause, in order."""


@dataclass(frozen=True, slots=True)
class Entry:
    """One printed part of a clause, under a heading. A premise also has a name."""

    heading: str
    lines: tuple[str, ...]
    name: str = ""


def entries_of(
    clause: Action | Invariant | ActionTheorem | StepTheorem,
    state_type: type[Symbols],
    reading: Reading,
) -> tuple[Entry, ...]:
    """Return the entries of a clause under a reading."""
    match clause:
        case Action():
            return tuple(_action_entries(clause, state_type, reading))
        case Invariant():
            claim = clause.claim(declare(state_type, unbounded(), reading))
            return tuple(_claim_entries(clause.variables, claim, state_type))
        case _:
            before, after = (
                declare(state_type, unbounded(), reading, suffix) for suffix in ("", PRIME)
            )
            actions = tuple(wrap(_actions(clause), WIDTH - _CLAIM_MARGIN))
            claim = clause.claim(before, after)
            return (Entry("after", actions), *_claim_entries(clause.variables, claim, state_type))


def format_entries(by_reading: Mapping[str, Sequence[Entry]], readings: int) -> str:
    """Format a clause, given its entries under each reading that has it.

    Under each heading, the shared entries come first, then the others with the names of their
    readings. If fewer than `readings` readings have the clause, the text starts with their names.
    """
    readings_by_entry: dict[Entry, tuple[str, ...]] = {}
    for name, entries in by_reading.items():
        for entry in entries:
            readings_by_entry[entry] = (*readings_by_entry.get(entry, ()), name)
    is_action = any(entry.heading == "when" for entry in readings_by_entry)
    margin = _ACTION_MARGIN if is_action else _CLAIM_MARGIN
    column = max((len(entry.lines[0]) for entry in readings_by_entry if entry.name), default=0) + 3
    parts = [] if len(by_reading) == readings else [[f"{'readings':<10}{', '.join(by_reading)}"]]
    for heading in _HEADINGS:
        groups: dict[tuple[str, ...], list[str]] = {tuple(by_reading): []}
        for entry, names in readings_by_entry.items():
            if entry.heading == heading:
                named = [f"{entry.lines[0]:<{column}}({entry.name})"]
                groups.setdefault(names, []).extend(named if entry.name else entry.lines)
        shared = groups.pop(tuple(by_reading))
        if shared or groups:
            part = _headed(heading, shared, margin)
            for names, texts in groups.items():
                part += _headed("  in", [", ".join(names), *texts], margin)
            parts.append(part)
    return _text(*parts) if is_action else _text([*part for part in parts])


def clause_of_usual_history() -> str:
    """Format the default updates of the history variables."""
    return _text([*texts for texts in _equations(usual_history(), State).values()])


def clause_of_terms(terms: Mapping[str, Term], state_type: type[Symbols]) -> str:
    """Format single-state formulas, each below its name."""
    return _text(
        *(
            [f"{name}:", *indented(lines(_formula_of(term, state_type), WIDTH - 4))]
            for name, term in terms.items()
        )
    )


def clause_of_guarantee(
    guarantee: Guarantee, variables: Mapping[str, str], state_type: type[Symbols] = State
) -> str:
    """Format a guarantee: where it starts, what it concludes, and what ends it."""

    def part(heading: str, term: Term) -> list[str]:
        texts = lines(_formula_of(term, state_type), WIDTH - _GUARANTEE_MARGIN)
        return _headed(heading, texts, _GUARANTEE_MARGIN)

    named = format_variables((name, sort.capitalize()) for name, sort in variables.items())
    ends = guarantee.ends
    parts = [
        [
            *_headed("for all", [named], _GUARANTEE_MARGIN),
            *part("from a step with", guarantee.start),
            *part("every step has", guarantee.conclusion),
        ],
        ["until a step with", *(*part(f"  {name}", ends[name]) for name in ends)],
    ]
    if guarantee.until_captured:
        early = (part(f"  {name}", term) for name, term in guarantee.until_captured.items())
        before = part("up to the capture", guarantee.captured)
        parts.append([*before, "also until a step with", *chain.from_iterable(early)])
    if guarantee.since_online:
        earlier = (part(f"  {name}", term) for name, term in guarantee.since_online.items())
        since = part("and, since the last", guarantee.comes_online)
        parts[-1] += [*since, "with no step with", *chain.from_iterable(earlier)]
    return _text(*parts)


def predicate_rows(state_type: type[Symbols]) -> tuple[tuple[str, str, str], ...]:
    """Return the head, description and formula of each helper predicate."""
    rows = []
    known = [*primed_definitions(state_type)]
    for predicate in predicate_definitions(state_type):
        body = fold_definitions(predicate.body, known)  # earlier predicates abbreviate later ones
        rows.append((flat(formula(predicate.head)), predicate.purpose, flat(formula(body))))
        known.append(predicate)
    return tuple(rows)


def usual_history() -> Mapping[str, Definition]:
    """Return the default history updates, in terms of the primed state variables.

    >>> sorted(usual_history())
    ['diverged', 'inconsistent', 'seen', 'unchanged']
    """
    before = declare(State, unbounded(), MSCS_PAGE)
    after = declare(State, unbounded(), MSCS_PAGE, PRIME)
    return _default_history(before, after)


def overridden_history(before: Symbols, after: Symbols) -> tuple[str, ...]:
    """Return the history variables that an action does not update in the default way.

    That includes a variable that the action leaves unchanged although the default would change it.
    """
    usual: Mapping[str, Definition] = {}
    if isinstance(before, State) and isinstance(after, State):
        usual = _default_history(before, after)
    updates = changes(before, after, usual)
    return tuple(
        entry.name
        for entry in mutable_symbols(type(before))
        if entry.role is Role.HISTORY
        and entry.name in updates
        and not (entry.name in usual and usual[entry.name].body.eq(updates[entry.name].body))
    )


def _default_history(before: State, after: State) -> Mapping[str, Definition]:
    """Return the default history updates of a step, ignoring its actual ones."""
    names = [entry.name for entry in mutable_symbols(State) if entry.role is Role.HISTORY]
    plain = replace(after, **{name: getattr(before, name) for name in names})
    history = with_history(before, plain)
    return {name: update for name, update in changes(before, history).items() if name in names}


def _action_entries(action: Action, state_type: type[Symbols], reading: Reading) -> Iterator[Entry]:
    before = declare(state_type, unbounded(), reading)
    step = action.clause(before, *action.arguments(unbounded()))
    differing = overridden_history(before, step.after)
    changed = changes(before, step.after, differing)
    history = {entry.name for entry in declarations(state_type) if entry.role is Role.HISTORY}
    equations = _equations(changed, state_type)
    proper = [equations[name] for name in changed if name not in history]
    guard = lines(_formula_of(step.guard, state_type), WIDTH - _ACTION_MARGIN)
    yield Entry("", (_signature(action),))
    yield Entry("when", tuple(guard))
    yield from (Entry("then", effect) for effect in proper or [("nothing changes",)])
    yield from (Entry("history", equations[name]) for name in differing)


def _claim_entries(
    variables: Iterable[tuple[str, str]], claim: Claim, state_type: type[Symbols]
) -> Iterator[Entry]:
    named = format_variables((name, sort.capitalize()) for name, sort in variables)
    if named:
        yield Entry("for all", (named,))
    for name, term in claim.premises.items():
        yield Entry("if", (flat(_formula_of(term, state_type)),), name)
    conclusion = lines(_formula_of(claim.conclusion, state_type), WIDTH - _CLAIM_MARGIN)
    yield Entry("then" if claim.premises else "holds", tuple(conclusion))


def _actions(theorem: ActionTheorem | StepTheorem) -> str:
    if isinstance(theorem, ActionTheorem):
        return _signature(theorem.action)
    names = ", ".join(action.name for action in theorem.except_for)
    return f"any action except {names}" if names else "any action"


def _signature(action: Action) -> str:
    parameters = format_variables((name, sort.capitalize()) for name, sort in action.parameters)
    return f"{action.name}({parameters})"


def _formula_of(term: Term, state_type: type[Symbols]) -> Formula:
    return formula(fold_predicates(term, state_type))


def _equations(
    changed: Mapping[str, Definition], state_type: type[Symbols]
) -> Mapping[str, tuple[str, ...]]:
    equations = {}
    for name, term in fold_updates(changed, state_type).items():
        head = flat(formula(changed[name].head))
        sign = IFF if z3.is_bool(term) else EQUAL
        equations[name] = tuple(equation(head, sign, formula(term), WIDTH - _ACTION_MARGIN))
    return equations


def _headed(heading: str, texts: Sequence[str], margin: int) -> list[str]:
    """Place lines beside their heading, or below it if the heading is too long."""
    if not heading:
        return list(texts)
    if len(heading) >= margin or not texts:
        return [heading, *indented(list(texts), margin)]
    first, *others = texts
    return [f"{heading:<{margin}}{first}", *indented(others, margin)]


def _text(*parts: Sequence[str]) -> str:
    """Join the parts with empty lines."""
    return "\n\n".join("\n".join(part) for part in parts if part)
