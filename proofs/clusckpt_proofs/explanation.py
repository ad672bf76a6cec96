"""Explain one obligation: its statement and, if it has a run, the changes made by each step."""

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
    """One row of the table: the start state with its facts, or a step with its changes."""

    what: str
    facts: tuple[str, ...]


@dataclass(frozen=True)
class Explanation:
    """The statement (`says`) and result of an obligation, and its run (`rows`) if it has one."""

    name: str
    result: Result
    rules: tuple[str, ...]
    says: tuple[str, ...]
    rows: tuple[Row, ...]
    ending: str


def explained(obligation: Obligation) -> Explanation:
    """Discharge an obligation and return its explanation."""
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
    """Describe the first state. For a counterexample to induction, list the relevant facts."""
    if run.start == "initial":
        return Row("start", ("an initial state",))
    if not isinstance(run.shows, Breaks):
        return Row("start", ("a state that satisfies all invariants",))
    claim = named(run.shows.invariant, done.program.specification.invariants)
    spoken_of = mentioned(claim.formula(done.program.state))
    return Row("start", tuple(facts(done.program, done.states[0], spoken_of)))


def _told(done: Executed, run: Run) -> tuple[tuple[str, ...], str]:
    """Return the statement of the obligation, and a sentence on what the run demonstrates."""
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
    """Yield the table entries of the given symbols, omitting those that are false or absent."""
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
