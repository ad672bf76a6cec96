"""Runs that show what the guarantees about key containers say, under each reading.

In one run, the guarantee is in force up to the last step and its conclusion holds. For each
exception, another run violates the conclusion after that exception alone.
"""

from collections.abc import Callable, Iterator, Mapping
from functools import partial
from itertools import dropwhile
from typing import Final

from clusckpt_proofs.examples.small_witness_runs import (
    CONTAINER,
    NEW,
    OLD,
    container_program,
    without_missing_actions,
)
from clusckpt_proofs.examples.witness_run import N1, N2, R1, R2, Schedule, run
from clusckpt_proofs.proving.decode import instance_name
from clusckpt_proofs.proving.obligation import Answer, Kind, Obligation, Result
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.clause import StepTheorem
from clusckpt_spec.system.compiler import Concrete, Instance
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.containers.guarantees import (
    guarantee_of,
    instances_overwrite_keys,
    keys_survive,
    offline_saves_keys,
)
from clusckpt_spec.system.events import in_step_of
from clusckpt_spec.system.symbols import Scope
from clusckpt_spec.system.terms import Term

IN_FORCE: Final = "in force"
"""The name of the run in which nothing ends the guarantee."""

_SCOPE: Final = Scope(node=2, resource=3, key=1, data=4)
_R3: Final = 2
_ELEMENTS: Final = {"r": R1, "q": R2, "p": CONTAINER, "d": OLD}
"""The values of the theorems' variables in every run."""


def _start(resource: int, *meanwhile: Instance, restore: str = "restore_container") -> Schedule:
    restored = (("accept_online", (resource,)), (restore, (resource, CONTAINER)))
    return (*restored, *meanwhile, ("run_online", (resource,)))


def _stop(resource: int, *meanwhile: Instance) -> Schedule:
    saved = (("save_container", (resource, CONTAINER)), ("run_offline", (resource,)))
    return (("accept_offline", (resource,)), *meanwhile, *saved)


def _generate(node: int, keys: int) -> Instance:
    return "generate_keys", (node, CONTAINER, keys)


def _replicate(resource: int, node: int) -> Instance:
    return "replicate_container", (resource, CONTAINER, node)


_ADDED: Final[Schedule] = (_generate(N1, OLD), ("add_crypto_checkpoint", (R1, CONTAINER)))
_ONLINE: Final[Schedule] = (*_ADDED, *_start(R1))
_MOVED: Final[Schedule] = (*_ADDED, ("move_resource", (R1, N2)))
_SECOND_INSTANCE: Final[Schedule] = (
    ("move_resource", (R2, N2)),
    _generate(N2, NEW),
    ("add_crypto_checkpoint", (R2, CONTAINER)),
    _replicate(R2, N1),
)
_TOGETHER: Final[Schedule] = (*_SECOND_INSTANCE, ("move_resource", (R2, N1)))
_COLLISION: Final[Schedule] = (*_ONLINE, *_TOGETHER, *_start(R2))

_SURVIVAL: Final[Mapping[str, Schedule]] = {
    IN_FORCE: (
        *_ONLINE,
        _generate(N2, NEW),
        _replicate(R1, N2),
        ("stop_node", (N1,)),
        ("fail_over", (R1, N2)),
        *_start(R1),
    ),
    "new keys": (*_ONLINE, _generate(N1, NEW)),
    "collision": _COLLISION,
    "removal": (
        *_ADDED,
        ("remove_crypto_checkpoint", (R1, CONTAINER)),
        ("move_resource", (R1, N2)),
        ("accept_online", (R1,)),
        ("run_online", (R1,)),
    ),
    "failed restore": (*_MOVED, *_start(R1, restore="fail_container_restore")),
    "early move": (*_MOVED, *_start(R1)),
}
_OVERWRITING: Final[Mapping[str, Schedule]] = {
    IN_FORCE: _COLLISION,
    "new keys": (*_ONLINE, *_TOGETHER, *_start(R2, _generate(N1, OLD))),
    "collision": (
        *_ONLINE,
        ("add_crypto_checkpoint", (_R3, CONTAINER)),
        ("move_resource", (_R3, N2)),
        *_TOGETHER,
        *_start(R2, _replicate(_R3, N1), ("move_resource", (_R3, N1)), *_start(_R3)),
    ),
    "failed restore": (*_ONLINE, *_TOGETHER, *_start(R2, restore="fail_container_restore")),
    "new copy": (
        *_ONLINE,
        *_SECOND_INSTANCE,
        *_start(R2),
        _generate(N2, OLD),
        ("accept_offline", (R2,)),
        ("save_container", (R2, CONTAINER)),
    ),
}
_UNSAVED: Final[Schedule] = (
    _generate(N1, NEW),
    ("add_crypto_checkpoint", (R1, CONTAINER)),
    *_start(R1),
    _generate(N1, OLD),
)
"""The host has the theorem's keys `d` and the copy has others, so only a save can store them."""

_SAVING: Final[Mapping[str, Schedule]] = {
    IN_FORCE: (*_UNSAVED, *_stop(R1)),
    "removal": (
        *_UNSAVED,
        ("accept_offline", (R1,)),
        ("remove_crypto_checkpoint", (R1, CONTAINER)),
        ("run_offline", (R1,)),
    ),
    "crash": (*_UNSAVED, ("stop_node", (N1,))),
    "failure": (*_UNSAVED, ("fail_resource", (R1,))),
    "termination": (*_UNSAVED, ("accept_offline", (R1,)), ("run_terminate", (R1,))),
    "new keys": (*_UNSAVED, *_stop(R1, _generate(N1, NEW))),
    "collision": (*_UNSAVED, *_stop(R1, *_TOGETHER, *_start(R2))),
}
_SCHEDULES: Final = {
    keys_survive: _SURVIVAL,
    instances_overwrite_keys: _OVERWRITING,
    offline_saves_keys: _SAVING,
}


class _Runs:
    """Executes runs under one reading, and evaluates the guarantee of a theorem on them."""

    def __init__(self, theorem: StepTheorem, reading: Reading) -> None:
        self._program, self._first = container_program(reading, _SCOPE)
        self._actions = {action.name: action for action in self._program.specification.actions}
        self._compiled: dict[tuple[int, str], Callable[..., bool]] = {}
        self.guarantee = guarantee_of(theorem, self._program.state, self._program.next_state)

    def answer(self, given: Schedule, expected: str) -> Answer:
        """Check that the guarantee stays `IN_FORCE`, or is lost through the `expected` end."""
        schedule = without_missing_actions(CONTAINERS, given, self._program.reading)
        states = run(self._program, self._first, schedule)
        steps = list(zip(states, schedule, states[1:], strict=False))
        covered = list(dropwhile(lambda step: not self._holds(self.guarantee.start, *step), steps))
        if not covered:
            return Answer(Result.FAILS, ("the guarantee never starts",))
        ends = [
            name
            for name, term in self.guarantee.ends.items()
            if any(self._holds(term, *step) for step in covered)
        ]
        if ends != ([] if expected == IN_FORCE else [expected]):
            return Answer(Result.FAILS, (f"the guarantee is ended by {ends or 'nothing'}",))
        concludes = all(self._holds(self.guarantee.conclusion, *step) for step in covered)
        if concludes != (expected == IN_FORCE):
            return Answer(Result.FAILS, (f"the conclusion {'holds' if concludes else 'fails'}",))
        return Answer(Result.HOLDS, tuple(instance_name(self._program, step) for step in schedule))

    def _holds(self, formula: Term, before: Concrete, instance: Instance, after: Concrete) -> bool:
        name, arguments = instance
        key = formula.get_id(), name
        if key not in self._compiled:
            action = self._actions[name]
            term = in_step_of(action, self._program.state, formula)
            parameters = dict(action.parameters)
            self._compiled[key] = self._program.step_predicate(term, *parameters, *_ELEMENTS)
        return self._compiled[key](before, after, *arguments, *_ELEMENTS.values())


def container_checks(reading: Reading) -> Iterator[Obligation]:
    """Yield the runs of each guarantee that is claimed under a reading."""
    for theorem, schedules in _SCHEDULES.items():
        if not theorem.when(reading):
            continue
        runs = _Runs(theorem, reading)
        # The others are superseded when they no longer apply, which needs no counterexample.
        ends = runs.guarantee.ends if theorem is keys_survive else runs.guarantee.exceptions
        for case in (IN_FORCE, *ends):
            kind = Kind.WITNESS if case == IN_FORCE else Kind.COUNTEREXAMPLE
            name = f"{reading.name}/rules/{kind}/{theorem.name}/{case.replace(' ', '_')}"
            yield Obligation(name, kind, theorem.rules, partial(runs.answer, schedules[case], case))
