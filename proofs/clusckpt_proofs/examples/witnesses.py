"""Check for vacuity: the witness run must execute each action and meet each claim's premises."""

from collections.abc import Callable, Iterator, Mapping
from functools import cached_property
from itertools import product

import z3

from clusckpt_proofs.examples.small_witness_runs import (
    container_program,
    container_witness_run,
    list_program,
    list_witness_run,
)
from clusckpt_proofs.examples.witness_run import (
    CALL_WITNESS_RUN,
    DEADLOCK,
    R1,
    Schedule,
    call_program,
    checkpoint_program,
    checkpoint_witness_run,
    run,
)
from clusckpt_proofs.proving.decode import element_name, instance_name
from clusckpt_proofs.proving.obligation import Answer, Kind, Obligation, Result
from clusckpt_proofs.proving.runs import record_run
from clusckpt_proofs.recheck.records import Applies, Happens, Met, RunClaim, Stuck
from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import RuleID
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, ActionTheorem, Invariant, StepTheorem
from clusckpt_spec.system.compiler import Concrete, Instance, Program
from clusckpt_spec.system.containers import CONTAINERS
from clusckpt_spec.system.lists import LISTS
from clusckpt_spec.system.system import Specification

ProgramFactory = Callable[[Reading], tuple[Program, Concrete]]
"""Builds the compiled system for a witness run, and its start state."""

WITNESS_RUNS: Mapping[str, tuple[ProgramFactory, Callable[[Reading], Schedule]]] = {
    CHECKPOINTS.name: (checkpoint_program, checkpoint_witness_run),
    CALLS.name: (call_program, lambda _: CALL_WITNESS_RUN),
    LISTS.name: (list_program, list_witness_run),
    CONTAINERS.name: (container_program, container_witness_run),
}


class WitnessRun:
    """The witness run of one specification under one reading, executed lazily."""

    def __init__(self, specification: Specification, reading: Reading) -> None:
        """Build the program and the schedule, without executing it."""
        make, schedule = WITNESS_RUNS[specification.name]
        self.program, self._start = make(reading)
        self.schedule = schedule(reading)

    @cached_property
    def states(self) -> list[Concrete]:
        """The states of the run, including the initial state."""
        return run(self.program, self._start, self.schedule)

    def answer(self, shows: RunClaim, message: str) -> Answer:
        """Return a `holds` answer with this run as its evidence."""
        run = record_run(self.program, self._start, self.schedule, shows)
        return Answer(Result.HOLDS, (message,), run)

    def steps(self, action: Action | None = None) -> Iterator[tuple[int, Concrete, Instance]]:
        """Yield the number, pre-state and instance of each step, or of the steps of one action."""
        for number, instance in enumerate(self.schedule, start=1):
            if action is None or instance[0] == action.name:
                yield number, self.states[number - 1], instance


def witness_obligations(specification: Specification, reading: Reading) -> Iterator[Obligation]:
    """Yield one witness obligation for each action, invariant and theorem of the reading."""
    witness_run = WitnessRun(specification, reading)
    prefix = f"{reading.name}/{specification.name}/witness"
    for action in specification.actions_under(reading):
        yield Obligation(
            f"{prefix}/{action.name}",
            Kind.WITNESS,
            action.rules,
            _action_witness(witness_run, action),
        )
    for invariant in specification.invariants_under(reading):
        yield Obligation(
            f"{prefix}/{invariant.name}",
            Kind.WITNESS,
            invariant.rules,
            _invariant_witness(witness_run, invariant),
        )
    for theorem in specification.theorems_under(reading):
        yield Obligation(
            f"{prefix}/{theorem.name}",
            Kind.WITNESS,
            theorem.rules,
            _theorem_witness(witness_run, theorem),
        )
    for step_theorem in specification.step_theorems_under(reading):
        yield Obligation(
            f"{prefix}/{step_theorem.name}",
            Kind.WITNESS,
            step_theorem.rules,
            _step_theorem_witness(witness_run, step_theorem),
        )
    if specification is CALLS:
        yield Obligation(
            f"{prefix}/ordinary_code_closes_a_cycle",
            Kind.WITNESS,
            (RuleID.NOT_PASSED_TO_DLL,),
            lambda: _deadlock(reading),
        )


def _action_witness(witness_run: WitnessRun, action: Action) -> Callable[[], Answer]:
    def discharge() -> Answer:
        for number, _, instance in witness_run.steps(action):
            message = (
                f"step {number} of the witness run: {instance_name(witness_run.program, instance)}"
            )
            return witness_run.answer(Happens(action=action.name, step=number), message)
        return _not_found(f"the witness run never executes {action.name}")

    return discharge


def _invariant_witness(witness_run: WitnessRun, invariant: Invariant) -> Callable[[], Answer]:
    def discharge() -> Answer:
        premises = z3.And(*invariant.claim(witness_run.program.state).premises.values())
        names = [name for name, _ in invariant.variables]
        met = witness_run.program.predicate(premises, *names)
        sizes = [range(witness_run.program.size(sort)) for _, sort in invariant.variables]
        for number, state in enumerate(witness_run.states):
            for chosen in product(*sizes):
                if met(state, *chosen):
                    bindings = _format_bindings(witness_run, invariant, chosen)
                    shows = Met(invariant=invariant.name, elements=chosen, step=number)
                    return witness_run.answer(
                        shows, f"after step {number} of the witness run, for {bindings}"
                    )
        return _not_found("the premises never hold in the witness run")

    return discharge


def _theorem_witness(witness_run: WitnessRun, theorem: ActionTheorem) -> Callable[[], Answer]:
    def discharge() -> Answer:
        program = witness_run.program
        premises = z3.And(*theorem.claim(program.state, program.next_state).premises.values())
        names = [name for name, _ in (*theorem.action.parameters, *theorem.variables)]
        met = program.predicate(premises, *names)
        sizes = [range(program.size(sort)) for _, sort in theorem.variables]
        for number, state, instance in witness_run.steps(theorem.action):
            for chosen in product(*sizes):
                if met(state, *instance[1], *chosen):
                    bindings = _format_bindings(witness_run, theorem, chosen)
                    shows = Applies(theorem=theorem.name, elements=chosen, step=number)
                    return witness_run.answer(
                        shows, f"step {number} of the witness run, for {bindings}"
                    )
        return _not_found(
            f"the premises never hold when the witness run executes {theorem.action.name}"
        )

    return discharge


def _step_theorem_witness(witness_run: WitnessRun, theorem: StepTheorem) -> Callable[[], Answer]:
    """Return a check that some step to which the theorem applies meets its premises."""

    def discharge() -> Answer:
        program = witness_run.program
        premises = theorem.claim(program.state, program.next_state).witnessed
        met = program.step_predicate(premises, *(name for name, _ in theorem.variables))
        sizes = [range(witness_run.program.size(sort)) for _, sort in theorem.variables]
        excluded = {action.name for action in theorem.except_for}
        for number, state, instance in witness_run.steps():
            if instance[0] not in excluded:
                for chosen in product(*sizes):
                    if met(state, witness_run.states[number], *chosen):
                        bindings = _format_bindings(witness_run, theorem, chosen)
                        shows = Applies(theorem=theorem.name, elements=chosen, step=number)
                        return witness_run.answer(
                            shows, f"step {number} of the witness run, for {bindings}"
                        )
        return _not_found("the premises never hold in the witness run")

    return discharge


def _deadlock(reading: Reading) -> Answer:
    program, start = call_program(reading)
    stuck = run(program, start, DEADLOCK)[-1]
    if program.step(stuck, ("answer", (R1, R1))) is not None:
        return _not_found("no deadlock: the forwarded control code can still return")
    record = record_run(program, start, DEADLOCK, Stuck(action="answer", elements=(R1, R1)))
    message = " ; ".join(instance_name(program, instance) for instance in DEADLOCK)
    return Answer(Result.HOLDS, (message,), record)


def _format_bindings(
    witness_run: WitnessRun, claim: Invariant | ActionTheorem | StepTheorem, chosen: tuple[int, ...]
) -> str:
    return ", ".join(
        f"{name} = {element_name(sort, number, witness_run.program.rigid)}"
        for (name, sort), number in zip(claim.variables, chosen, strict=True)
    )


def _not_found(message: str) -> Answer:
    return Answer(Result.FAILS, (message,))
