"""Runs that violate the formulas of the seven rules, and so show what those formulas exclude.

A *broken cluster* changes a few actions of `mscs-page`, and must violate its rule's own formula.
A *departure* is a run of another reading that violates a rule which that reading does not satisfy.
Both are executed from an initial state, on the compiled clauses.
"""

from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import partial
from itertools import pairwise, product
from typing import Any, Final

from z3 import And, BoolVal, If, Or

from clusckpt_proofs.counterexamples import first_state
from clusckpt_proofs.decode import instance_name
from clusckpt_proofs.obligation import Answer, Kind, Obligation, Result
from clusckpt_proofs.witness_run import Schedule, call_program, run
from clusckpt_spec.readings import MSCS_PAGE, Reading
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition
from clusckpt_spec.system.compiler import Program
from clusckpt_spec.system.departures import departure
from clusckpt_spec.system.rule_theorems import PUBLISHED, PublishedRule
from clusckpt_spec.system.symbols import Scope

N1, N2 = R1, R2 = KEY, SUBKEY = range(2)
OLD, NEW = 2, 3

Change = Callable[..., Transition]
"""Takes the real transition, the state and the action's arguments; returns the broken one."""


def _keeps(*symbols: str) -> Change:
    """The action leaves these symbols as they were."""
    return lambda step, s, *_: replace(
        step, after=step.after.updated(**{name: getattr(s, name) for name in symbols})
    )


def _sets(**symbols: Callable[..., Any]) -> Change:
    """The action sets these symbols. Each function takes both states, and the symbol's own."""
    return lambda step, s, *_: replace(
        step,
        after=step.after.updated(
            **{name: partial(value, s, step.after) for name, value in symbols.items()}
        ),
    )


def _unguarded(step: Transition, *_: object) -> Transition:
    return replace(step, guard=BoolVal(val=True))


def _start(resource: int) -> Schedule:
    return (
        ("begin_online", (resource,)),
        ("restore", (resource, KEY)),
        ("complete_online", (resource,)),
    )


_ADDED: Final[Schedule] = (("write", (N1, KEY, OLD)), ("add_checkpoint", (R1, KEY)))
_ONLINE: Final[Schedule] = (*_ADDED, *_start(R1))
_EDITED: Final[Schedule] = (*_ADDED, ("write", (N1, KEY, NEW)))
_MOVED: Final[Schedule] = (*_ADDED, ("move", (R1, N2)))
_INSTANCES: Final[Schedule] = (
    *_ONLINE,
    ("move", (R2, N2)),
    ("write", (N2, KEY, NEW)),
    ("add_checkpoint", (R2, KEY)),
    ("move", (R2, N1)),
    *_start(R2),
)
_CODE: Final[Schedule] = (("call_entry_point", (R1,)), ("issue_checkpoint_code", (R1, R1)))


@dataclass(frozen=True)
class BrokenCluster:
    """The number of the rule that a cluster breaks, how it does, and a run that shows it."""

    rule: int
    name: str
    changes: Mapping[str, Change]
    schedule: Schedule


BROKEN_CLUSTERS: Final = (
    BrokenCluster(
        1, "never_captures", {"write": _keeps("copy")}, (*_ONLINE, ("write", (N1, KEY, NEW)))
    ),
    BrokenCluster(
        1,
        "captures_no_subkeys",
        {"write": _sets(copy=lambda s, t, r, p, k: If(k == p, t.copy(r, p, k), s.copy(r, p, k)))},
        (*_ONLINE, ("write", (N1, SUBKEY, NEW))),
    ),
    BrokenCluster(
        2,
        "captures_while_offline",
        {"write": _sets(copy=lambda s, t, r, _, k: t.registry(s.owner(r), k))},
        _EDITED,
    ),
    BrokenCluster(
        2, "keeps_an_offline_edit", {"restore": _keeps("registry")}, _EDITED + _start(R1)
    ),
    BrokenCluster(
        2,
        "merges",
        {
            "restore": _sets(
                registry=lambda s, t, n, k: If(
                    t.registry(n, k) == s.absent(), s.registry(n, k), t.registry(n, k)
                )
            )
        },
        (*_ADDED, ("write", (N1, SUBKEY, NEW)), *_start(R1)),
    ),
    BrokenCluster(3, "never_restores", {"restore": _keeps("registry")}, _MOVED + _start(R1)),
    BrokenCluster(
        3, "comes_online_first", {"complete_online": _unguarded}, _MOVED + _start(R1)[::2]
    ),
    BrokenCluster(3, "moves_while_online", {"move": _unguarded}, (*_ONLINE, ("move", (R1, N2)))),
    BrokenCluster(
        4, "keeps_the_copy", {"delete": _keeps("stored", "copy")}, (*_ADDED, ("delete", (R1,)))
    ),
    BrokenCluster(
        4, "keeps_the_list", {"delete": _keeps("checkpoint")}, (*_ADDED, ("delete", (R1,)))
    ),
    BrokenCluster(
        5,
        "makes_an_empty_backup",
        {"backup": _keeps("backup_checkpoint", "backup_stored", "backup_copy")},
        (*_ADDED, ("backup", ())),
    ),
    BrokenCluster(
        5, "backs_up_no_data", {"backup": _keeps("backup_copy")}, (*_ADDED, ("backup", ()))
    ),
    BrokenCluster(
        5, "never_backs_up", {"backup": lambda step, s: replace(step, after=s)}, (("backup", ()),)
    ),
    BrokenCluster(6, "keeps_the_first_instance", {"restore": _keeps("registry")}, _INSTANCES),
    BrokenCluster(6, "shields_the_other_copy", {"restore": _keeps("copy")}, _INSTANCES),
    BrokenCluster(7, "forwards_codes", {"pass_on": _unguarded}, (*_CODE, ("pass_on", (R1, R1)))),
    BrokenCluster(
        7,
        "sends_codes_straight_to_the_dll",
        {
            "issue_checkpoint_code": _sets(
                passed=lambda s, t, r, x: Or(
                    s.passed(r, x), And(t.request(r, x), t.checkpoint_code(r))
                )
            )
        },
        _CODE,
    ),
)

_BLOCKED: Final[Schedule] = (
    ("block", (N1, KEY)),
    ("begin_online", (R1,)),
    ("fail_restore", (R1, KEY, KEY)),
    ("complete_online", (R1,)),
)
_DEPARTURES: Final[Mapping[str, Schedule]] = {
    "delayed capture": (*_ONLINE, ("write", (N1, KEY, NEW))),
    "failed restore": _EDITED + _BLOCKED,
    "change while pending": (*_ONLINE[:-1], ("write", (N1, KEY, NEW)), _ONLINE[-1]),
    "no restore at online": _EDITED + _start(R1),
    "restore not captured": _INSTANCES,
}
"""A run for each cause that `clusckpt_spec.system.departures` names."""


def _program(reading: Reading, changes: Mapping[str, Change], *, of_calls: bool) -> Program:
    """Compile two nodes and two resources that may checkpoint one key, which has a subkey."""

    def changed(action: Action) -> Action:
        if action.name not in changes:
            return action
        change = changes[action.name]
        return replace(action, clause=lambda *given: change(action.clause(*given), *given))

    real = CALLS if of_calls else CHECKPOINTS
    specification = replace(real, actions=tuple(map(changed, real.actions))) if changes else real
    if of_calls:
        return replace(call_program(reading)[0], specification=specification)
    everything = ((True, True), (True, True))
    rigid = {
        "under": ((True, True), (False, True)),
        "possible": everything,
        "claims": ((True, False), (True, False)),
        "covers": everything,
        "alone": (False, False),
        "absent": 0,
        "empty": 1,
    }
    return Program(specification, reading, Scope(2, 2, 2, 4), rigid, history=True)


def violation(
    rule: PublishedRule, reading: Reading, changes: Mapping[str, Change], schedule: Schedule
) -> Answer:
    """Return `holds` if a run is possible and one of its steps violates the rule's formula."""
    of_calls = rule is PUBLISHED[-1]
    program = _program(reading, changes, of_calls=of_calls)
    start = call_program(reading)[1] if of_calls else first_state(program)
    # A reading that replicates continuously has no restore steps.
    existing = {action.name for action in program.specification.actions_under(reading)}
    schedule = tuple(step for step in schedule if step[0] in existing)
    try:
        states = run(program, start, schedule)
    except ValueError as error:
        return Answer(Result.FAILS, (str(error),))
    variables, excluded = rule.formula.variables, {action.name for action in rule.except_for}
    holds = program.step_predicate(rule.formula.body(program.state, program.next_state), *variables)
    choices = [*product(*(range(program.size(sort)) for sort in variables.values()))]
    for (action, _), (before, after) in zip(schedule, pairwise(states), strict=True):
        if action not in excluded and not all(holds(before, after, *chosen) for chosen in choices):
            return Answer(Result.HOLDS, tuple(instance_name(program, step) for step in schedule))
    return Answer(Result.FAILS, (f"no step of the run violates {rule.formula.name}",))


def rule_checks(reading: Reading) -> Iterator[Obligation]:
    """Yield the broken clusters for `mscs-page`, and the departures for another reading."""
    for broken in BROKEN_CLUSTERS if reading == MSCS_PAGE else ():
        rule = PUBLISHED[broken.rule - 1]
        check = partial(violation, rule, reading, broken.changes, broken.schedule)
        name = f"{reading.name}/rules/counterexample/{rule.formula.name}/{broken.name}"
        yield Obligation(name, Kind.COUNTEREXAMPLE, (rule.id,), check)
    for rule in PUBLISHED:
        if not rule.holds_under(reading):
            check = partial(violation, rule, reading, {}, _DEPARTURES[departure(rule, reading)])
            name = f"{reading.name}/rules/counterexample/{rule.formula.name}"
            yield Obligation(name, Kind.COUNTEREXAMPLE, (rule.id,), check)
