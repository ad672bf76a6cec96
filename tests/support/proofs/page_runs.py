"""Ask Z3 about runs of the page alone, with two nodes, two resources, three keys and four data."""

from functools import cache
from itertools import product

import z3

from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.events import Event, event
from clusckpt_spec.system.rule_theorems import PAGE, PUBLISHED
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import Scope, declarations, declare, enumerated, variables
from clusckpt_spec.system.terms import ground

OBSERVABLE = {
    *("under", "possible", "absent", "empty"),
    *("registry", "status", "owner", "checkpoint", "stored", "copy"),
    *("backed_up", "backup_checkpoint", "backup_stored", "backup_copy"),
}
HIDDEN = {entry.name for entry in declarations(State)} - OBSERVABLE
SORTS = enumerated(Scope(2, 2, 3, 4))
BEFORE, AFTER = (declare(State, SORTS, MSCS_PAGE, mark) for mark in ("", "_next"))


@cache
def elements(sort):
    """The elements of a sort, in the order in which compiled runs number them."""
    if sort == "bool":
        return [z3.BoolVal(val=False), z3.BoolVal(val=True)]
    named = SORTS.named(sort)
    return [named.constructor(index)() for index in range(named.num_constructors())]


@cache
def page():
    """The formulas about checkpoints, for a step from `BEFORE` to `AFTER`, without quantifiers."""
    formulas = (entry.formula for entry in PAGE if entry is not PUBLISHED[-1])
    return z3.And([ground(formula.closed(BEFORE, AFTER)) for formula in formulas])


@cache
def _solver():
    solver = z3.Solver()
    solver.add(page())
    return solver


@cache
def _fact(owner, entry, places, value):
    symbols = {"before": BEFORE, "after": AFTER, "event": event(BEFORE)}[owner]
    arguments = (elements(sort)[at] for sort, at in zip(entry.domain, places, strict=True))
    return getattr(symbols, entry.name)(*arguments) == elements(entry.range)[value]


def _places(entry):
    return product(*(range(len(elements(sort))) for sort in entry.domain))


def _observed(owner, program, state):
    names = (one.name for one in program.symbols)
    tables = {**program.rigid, **dict(zip(names, state, strict=True))}
    for entry in declarations(State):
        for places in _places(entry) if entry.name in OBSERVABLE else ():
            value = tables[entry.name]
            for at in places:
                value = value[at]
            yield _fact(owner, entry, places, value)


def satisfies_the_page(run, chosen=frozenset()):
    """Whether each step of a run satisfies the page, for some values of the hidden symbols.

    The events named in `chosen` count as hidden too.
    """
    program, facts = run.program, [[] for _ in run.schedule]
    for entry in declarations(Event):
        if entry.name in chosen or entry.range != "bool":
            continue
        free = variables(program.state.sorts, entry)
        term = getattr(event(program.state), entry.name)(*free)
        happens = run.in_each_step(term, dict(zip(map(str, free), entry.domain, strict=True)))
        for step, places in product(range(len(facts)), _places(entry)):
            facts[step].append(_fact("event", entry, places, happens[step](*places)))
    for step in reversed(range(len(facts))):
        name, arguments = run.schedule[step]
        written = elements("data")[arguments[2] if name == "write" else program.rigid["absent"]]
        facts[step] += [
            event(BEFORE).written() == written,
            *_observed("before", program, run.states[step]),
            *_observed("after", program, run.states[step + 1]),
        ]
        answer = _solver().check(*facts[step])
        assert answer != z3.unknown
        if answer == z3.unsat:
            return False
    return True
