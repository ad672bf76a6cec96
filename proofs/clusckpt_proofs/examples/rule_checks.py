"""Runs that violate the formulas of the page or its theorem, and so show what those exclude.

A *broken cluster* must violate its formula. A *departure* is a run of another reading that violates
a formula which that reading does not satisfy. For each exception of the theorem, a run loses a
setting through that exception alone. All are executed from an initial state, on the compiled
clauses.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import product
from typing import Final, cast

from clusckpt_proofs.examples.broken_clusters import (
    ABSENT,
    ADDED,
    BROKEN_CLUSTERS,
    DATABASE_RESTORE,
    EDITED,
    EMPTY,
    INSTANCES,
    KEY,
    MOVED_WITHOUT_A_COPY,
    N1,
    N2,
    NEW,
    OLD,
    ONLINE,
    R1,
    STOPPED,
    SUBKEY,
    WITHOUT_ONE_PREMISE,
    WRITTEN,
    Change,
    start,
)
from clusckpt_proofs.examples.counterexamples import first_state
from clusckpt_proofs.examples.witness_run import Schedule, call_program, run
from clusckpt_proofs.proving.decode import instance_name
from clusckpt_proofs.proving.obligation import Answer, Kind, Obligation, Result
from clusckpt_spec.readings import MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system import survival
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action
from clusckpt_spec.system.compiler import Concrete, Program
from clusckpt_spec.system.departures import departure
from clusckpt_spec.system.events import in_step_of
from clusckpt_spec.system.rule_theorems import PAGE, PUBLISHED, PageFormula
from clusckpt_spec.system.seven_rules import setting_survives
from clusckpt_spec.system.state import State
from clusckpt_spec.system.step_property import Guarantee
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.terms import Term

THEOREM: Final = setting_survives.__name__

_EDIT: Final[Schedule] = (("write", (N1, KEY, OLD)),)
_FAILED_RESTORE: Final[Schedule] = (
    ("block", (N1, KEY)),
    ("begin_online", (R1,)),
    ("fail_restore", (R1, KEY, KEY)),
    ("complete_online", (R1,)),
)
_CRASH: Final[Schedule] = (*WRITTEN, ("crash", (N1,)), ("failover", (R1, N2)), *start(R1))

_DEPARTURES: Final[Mapping[str, Schedule]] = {
    "delayed capture": WRITTEN,
    "failed restore": EDITED + _FAILED_RESTORE,
    "change while pending": (*ONLINE[:-1], WRITTEN[-1], ONLINE[-1]),
    "no restore at online": EDITED + start(R1),
    "restore not captured": INSTANCES,
    "replication": (*ADDED, ("replicate", (R1, KEY, N2))),
    "late store": (*WRITTEN, ("take_snapshot", (R1, KEY)), *_EDIT, ("store_snapshot", (R1, KEY))),
    "crash before capture": _CRASH,
}
"""A run for each cause that `clusckpt_spec.system.departures` names."""

EXCEPTIONS: Final[Mapping[str, Schedule]] = {
    "collision": (*ONLINE, ("write", (N1, KEY, EMPTY)), *INSTANCES[len(ONLINE) :]),
    "nested root": (
        *ONLINE,
        ("write", (N1, SUBKEY, NEW)),
        *STOPPED[-2:],
        ("write", (N1, SUBKEY, OLD)),
        ("add_checkpoint", (R1, SUBKEY)),
        *start(R1)[:2],
        ("restore", (R1, SUBKEY)),
        ("complete_online", (R1,)),
    ),
    "removal": (*STOPPED, ("remove_checkpoint", (R1, KEY)), *MOVED_WITHOUT_A_COPY),
    "database restore": (
        *ONLINE,
        ("backup", ()),
        *STOPPED[len(ONLINE) :],
        *DATABASE_RESTORE,
        *start(R1),
    ),
    "lost copy": (*STOPPED, ("lose_copy", (R1, KEY)), *MOVED_WITHOUT_A_COPY),
    "failed restore": STOPPED + _EDIT + _FAILED_RESTORE,
    "early stop": _CRASH,
    "deleted root": (
        *ONLINE,
        ("delete_tree", (N1, KEY)),
        ("write", (N1, KEY, NEW)),
        ("begin_offline", (R1,)),
        ("complete_offline", (R1,)),
        *start(R1),
    ),
}
"""For each exception of `setting_survives` and of its weaker form, a run that loses a setting."""

_THEOREMS: Final[Mapping[Reading, tuple[str, Callable[..., Guarantee]]]] = {
    MSCS_PAGE: (THEOREM, setting_survives),
    WINDOWS_OBSERVED: (survival.captured_setting_survives.name, survival.delayed_guarantee),
}
"""The reading under which the exceptions of each theorem are shown to be necessary."""


@dataclass(frozen=True)
class Execution:
    """A run of two nodes and two resources, which may both checkpoint the keys in `roots`.

    There are three keys: `KEY`, its `SUBKEY`, and `OTHER_KEY`. Steps of actions that the reading
    does not have are skipped. Reading `states` raises ValueError if another step is not enabled.
    """

    reading: Reading
    given: Schedule
    changes: Mapping[str, Change] = field(default_factory=dict)
    roots: Sequence[int] = (KEY,)
    of_calls: bool = False

    @cached_property
    def program(self) -> Program:
        """The compiled system, with the changed actions."""
        real = CALLS if self.of_calls else CHECKPOINTS
        actions = tuple(map(self._changed, real.actions))
        specification = replace(real, actions=actions) if self.changes else real
        if self.of_calls:
            return replace(call_program(self.reading)[0], specification=specification)
        rigid = {
            "under": ((True, True, False), (False, True, False), (False, False, True)),
            "possible": ((True, True),) * 2,
            "claims": (tuple(key in self.roots for key in range(3)),) * 2,
            "covers": ((True, True, True),) * 2,
            "alone": (False, False),
            "absent": ABSENT,
            "empty": EMPTY,
        }
        return Program(specification, self.reading, Scope(2, 2, 3, 4), rigid)

    def _changed(self, action: Action) -> Action:
        if action.name not in self.changes:
            return action
        change = self.changes[action.name]
        return replace(action, clause=lambda *given: change(action.clause(*given), *given))

    @cached_property
    def _actions(self) -> Mapping[str, Action]:
        return {
            entry.name: entry for entry in self.program.specification.actions_under(self.reading)
        }

    @cached_property
    def schedule(self) -> Schedule:
        """The steps that are executed."""
        return tuple(step for step in self.given if step[0] in self._actions)

    @cached_property
    def states(self) -> list[Concrete]:
        """The states of the run, starting with an initial one."""
        first = call_program(self.reading)[1] if self.of_calls else first_state(self.program)
        return run(self.program, first, self.schedule)

    def in_each_step(
        self, formula: Term, variables: Mapping[str, str]
    ) -> list[Callable[..., bool]]:
        """Return the formula for each step, as a function of the values of its variables."""
        compiled = {}
        for action in (self._actions[name] for name in dict(self.schedule)):
            term = in_step_of(action, self.program.state, formula)
            names = [name for name, _ in action.parameters]
            compiled[action.name] = self.program.step_predicate(term, *names, *variables)
        return [
            partial(compiled[name], *self.states[number : number + 2], *arguments)
            for number, (name, arguments) in enumerate(self.schedule)
        ]

    def _choices(self, variables: Mapping[str, str]) -> list[tuple[int, ...]]:
        return [*product(*(range(self.program.size(sort)) for sort in variables.values()))]

    def violates(self, entry: PageFormula) -> bool:
        """Return whether some step violates a formula."""
        formula = entry.formula
        program = self.program
        steps = self.in_each_step(
            formula.body(program.state, program.next_state), formula.variables
        )
        choices = self._choices(formula.variables)
        return not all(holds(*chosen) for holds in steps for chosen in choices)

    def violated(self) -> list[int]:
        """Return the numbers of the formulas about checkpoints that some step violates."""
        return [
            number
            for number, entry in enumerate(PAGE, 1)
            if entry is not PUBLISHED[-1] and self.violates(entry)
        ]

    def guarantee(self, statement: Callable[..., Guarantee]) -> Guarantee:
        """Return a form of the theorem over the symbols of this run."""
        state = cast("State", self.program.state)
        return statement(state, self.program.next_state, *survival.elements(state))

    def losses(self, guarantee: Guarantee) -> set[frozenset[str]]:
        """For each setting that the run loses, return the exceptions that count before the loss."""
        compile_ = partial(self.in_each_step, variables=survival.VARIABLES)
        starts, concludes, superseded = map(
            compile_, (guarantee.start, guarantee.conclusion, guarantee.superseded)
        )
        captured, comes_online = map(compile_, (guarantee.captured, guarantee.comes_online))
        exceptions = {name: compile_(term) for name, term in guarantee.all_exceptions.items()}
        found = set()
        for chosen, first in product(self._choices(survival.VARIABLES), range(len(starts))):
            if not starts[first](*chosen):
                continue
            since = max((at for at in range(first) if comes_online[at](*chosen)), default=first)
            earlier = product(guarantee.since_online, range(since, first))
            seen = {name for name, at in earlier if exceptions[name][at](*chosen)}
            if captured[first](*chosen):
                seen = set()
            counted = guarantee.all_exceptions
            for step in range(first, len(starts)):
                if superseded[step](*chosen):
                    break
                seen |= {name for name in counted if exceptions[name][step](*chosen)}
                if not concludes[step](*chosen):
                    found.add(frozenset(seen))
                if captured[step](*chosen):
                    counted = guarantee.exceptions
        return found


def _answer(execution: Execution, is_counterexample: Callable[[Execution], bool]) -> Answer:
    try:
        _ = execution.states
    except ValueError as error:
        return Answer(Result.FAILS, (str(error),))
    if not is_counterexample(execution):
        return Answer(Result.FAILS, ("the run is not a counterexample",))
    steps = (instance_name(execution.program, step) for step in execution.schedule)
    return Answer(Result.HOLDS, tuple(steps))


def _loses_through(
    statement: Callable[..., Guarantee], exceptions: set[str], execution: Execution
) -> bool:
    return exceptions in execution.losses(execution.guarantee(statement))


def _needs(number: int, execution: Execution) -> bool:
    return execution.violated() == [number] and _loses_through(setting_survives, set(), execution)


def _departing(name: str, reading: Reading) -> Execution:
    return Execution(reading, _DEPARTURES[departure(name, reading)])


def rule_checks(reading: Reading) -> Iterator[Obligation]:
    """Yield the departures of a reading, and the other runs for the reading that they are about."""

    def check(
        name: str, rules: tuple[RuleID, ...], run: Execution, test: Callable[[Execution], bool]
    ) -> Obligation:
        name = f"{reading.name}/rules/counterexample/{name}"
        return Obligation(name, Kind.COUNTEREXAMPLE, rules, partial(_answer, run, test))

    if reading == MSCS_PAGE:
        for broken in BROKEN_CLUSTERS:
            entry = PAGE[broken.number - 1]
            of_calls = entry is PUBLISHED[-1]
            execution = Execution(reading, broken.schedule, broken.changes, of_calls=of_calls)
            violates = partial(Execution.violates, entry=entry)
            yield check(f"{entry.formula.name}/{broken.name}", entry.rules, execution, violates)
        for broken in WITHOUT_ONE_PREMISE:
            execution = Execution(reading, broken.schedule, broken.changes)
            name = f"{THEOREM}/without_{PAGE[broken.number - 1].formula.name}/{broken.name}"
            yield check(name, survival.RULES, execution, partial(_needs, broken.number))
    for entry in PAGE:
        if not entry.holds_under(reading):
            name = entry.formula.name
            violates = partial(Execution.violates, entry=entry)
            yield check(name, entry.rules, _departing(name, reading), violates)
    if not survival.satisfies_premises(reading):
        loses = partial(_loses_through, setting_survives, set())
        yield check(THEOREM, survival.RULES, _departing(THEOREM, reading), loses)
    if reading in _THEOREMS:
        theorem, statement = _THEOREMS[reading]
        for name in Execution(reading, ()).guarantee(statement).all_exceptions:
            roots = (KEY, SUBKEY) if name == "nested root" else (KEY,)
            execution = Execution(reading, EXCEPTIONS[name], roots=roots)
            loses = partial(_loses_through, statement, {name})
            yield check(f"{theorem}/{name.replace(' ', '_')}", survival.RULES, execution, loses)
