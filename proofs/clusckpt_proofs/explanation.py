"""An obligation explained to a person: what it says, and its run step by step.

Nodes, resources and keys have names (`N1`, `R1`, `K1`), each step lists what it changed, and the
end says which rule that breaks, or meets.
"""

from collections.abc import Iterator
from dataclasses import dataclass

from clusckpt_proofs.decode import differences as changed
from clusckpt_proofs.decode import element_name, instance_name
from clusckpt_proofs.obligation import Obligation, Result
from clusckpt_proofs.recheck.execution import Executed, executed, named
from clusckpt_proofs.recheck.records import Applies, Breaks, Happens, Met, Run, Stuck
from clusckpt_spec.register import RULES
from clusckpt_spec.system.clause import ActionTheorem, StepTheorem
from clusckpt_spec.system.compiler import Concrete, Program, Table
from clusckpt_spec.system.symbols import Declaration, declarations
from clusckpt_spec.system.terms import mentioned


@dataclass(frozen=True)
class Row:
    """A line of the table: a step, or the state at the start, with what changed or holds."""

    what: str
    facts: tuple[str, ...]


@dataclass(frozen=True)
class Explanation:
    """What an obligation says and how it went; `rows` is its run, if it has one."""

    name: str
    result: Result
    rules: tuple[str, ...]
    says: tuple[str, ...]
    rows: tuple[Row, ...]
    ending: str


def explained(obligation: Obligation) -> Explanation:
    """Discharge an obligation and explain it."""
    answer = obligation.discharge()
    rules = tuple(f"{rule}: {RULES[rule].title}" for rule in obligation.rules)
    if answer.run is None:
        says = answer.story or ("Proved for any number of nodes, resources and keys.",)
        return Explanation(obligation.name, answer.result, rules, says, (), "")
    done = executed(answer.run)
    says, ending = _told(done, answer.run)
    rows = (_start(done, answer.run), *_steps(done))
    return Explanation(obligation.name, answer.result, rules, says, rows, ending)


def _steps(done: Executed) -> Iterator[Row]:
    for number, instance in enumerate(done.schedule, start=1):
        before, after = done.states[number - 1 : number + 1]
        changes = tuple(changed(done.program, before, after)) or ("no change",)
        yield Row(f"{number}. {instance_name(done.program, instance)}", changes)


def _start(done: Executed, run: Run) -> Row:
    """The first state; of one that need not be initial, all that the claim speaks of."""
    if run.start == "initial":
        return Row("start", ("an initial state",))
    if not isinstance(run.shows, Breaks):
        return Row("start", ("a state that satisfies all invariants",))
    claim = named(run.shows.invariant, done.program.specification.invariants)
    spoken_of = mentioned(claim.formula(done.program.state))
    return Row("start", tuple(facts(done.program, done.states[0], spoken_of)))


def _told(done: Executed, run: Run) -> tuple[tuple[str, ...], str]:
    """What the obligation says, and what the end of the run shows."""
    specification = done.program.specification
    match run.shows:
        case Breaks(invariant=name, without=premise):
            claim = named(name, specification.invariants)
            dropped = (
                f"Without the premise {premise!r}, the invariant is violated:"
                if premise
                else "This run violates the invariant as stated for mscs-page:"
            )
            return (claim.purpose, dropped), f"The final state violates {name}."
        case Happens(action=name, step=step):
            return (named(name, specification.actions).purpose,), f"Step {step} executes {name}."
        case Met(invariant=name, step=step):
            purpose = named(name, specification.invariants).purpose
            return (purpose,), f"All premises of {name} hold after step {step}."
        case Applies(theorem=name, step=step):
            theorems: tuple[ActionTheorem | StepTheorem, ...] = (
                *specification.theorems,
                *specification.step_theorems,
            )
            purpose = named(name, theorems).purpose
            return (purpose,), f"All premises of {name} hold in step {step}."
        case Stuck(action=name):
            return (
                named(name, specification.actions).purpose,
            ), f"The action {name} is not enabled in the final state."


def facts(program: Program, state: Concrete, spoken_of: frozenset[str]) -> Iterator[str]:
    """What a state says about what is spoken of; what is false or absent is left out."""
    names = [entry.name for entry in program.symbols]
    tables = {**program.rigid, **dict(zip(names, state, strict=True))}
    for entry in declarations(program.specification.state_type):
        if entry.name in spoken_of and (entry.domain or entry.range == "bool"):
            yield from _true(program, entry, (), tables[entry.name])


def _true(program: Program, entry: Declaration, at: tuple[int, ...], table: Table) -> Iterator[str]:
    if len(at) < len(entry.domain):
        for number, part in enumerate(table):
            yield from _true(program, entry, (*at, number), part)
        return
    rigid = program.rigid
    value = element_name(entry.range, table, rigid)
    elements = (element_name(*one, rigid) for one in zip(entry.domain, at, strict=True))
    applied = f"{entry.name}({', '.join(elements)})"
    if entry.range == "bool" and table:
        yield applied
    elif value not in ("false", "absent"):
        yield f"{applied} = {value}"
