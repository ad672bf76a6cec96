"""Explain one obligation: its statement and, if it has a run, the changes made by each step."""

from collections.abc import Iterator
from dataclasses import dataclass

from clusckpt_proofs.proving.decode import differences, element_name, instance_name
from clusckpt_proofs.proving.obligation import Obligation, Result
from clusckpt_proofs.recheck.execution import Execution, execute, find_named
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


def explain_obligation(obligation: Obligation) -> Explanation:
    """Discharge an obligation and return its explanation."""
    answer = obligation.answer()
    rules = tuple(f"{rule}: {RULES[rule].title}" for rule in obligation.rules)
    if answer.run is None:
        says = answer.story or ("Proved for any number of nodes, resources and keys.",)
        return Explanation(obligation.name, answer.result, rules, says, (), "")
    execution = execute(answer.run)
    says, ending = _statement_and_ending(execution, answer.run)
    rows = (_start_row(execution, answer.run), *_step_rows(execution))
    return Explanation(obligation.name, answer.result, rules, says, rows, ending)


def _step_rows(execution: Execution) -> Iterator[Row]:
    for number, instance in enumerate(execution.schedule, start=1):
        before, after = execution.states[number - 1 : number + 1]
        changes = tuple(differences(execution.program, before, after)) or ("no change",)
        yield Row(f"{number}. {instance_name(execution.program, instance)}", changes)


def _start_row(execution: Execution, run: Run) -> Row:
    """Describe the first state. For a counterexample to induction, list the relevant facts."""
    if run.start == "initial":
        return Row("start", ("an initial state",))
    if not isinstance(run.shows, Breaks):
        return Row("start", ("a state that satisfies all invariants",))
    claim = find_named(run.shows.invariant, execution.program.specification.invariants)
    symbols = mentioned(claim.formula(execution.program.state))
    return Row("start", tuple(facts(execution.program, execution.states[0], symbols)))


def _statement_and_ending(execution: Execution, run: Run) -> tuple[tuple[str, ...], str]:
    """Return the statement of the obligation, and a sentence on what the run demonstrates."""
    specification = execution.program.specification
    match run.shows:
        case Breaks(invariant=name, without=premise):
            claim = find_named(name, specification.invariants)
            dropped = (
                f"Without the premise {premise!r}, the invariant is violated:"
                if premise
                else "This run violates the invariant as stated for mscs-page:"
            )
            return (claim.purpose, dropped), f"The final state violates {name}."
        case Happens(action=name, step=step):
            return (
                find_named(name, specification.actions).purpose,
            ), f"Step {step} executes {name}."
        case Met(invariant=name, step=step):
            purpose = find_named(name, specification.invariants).purpose
            return (purpose,), f"All premises of {name} hold after step {step}."
        case Applies(theorem=name, step=step):
            theorems: tuple[ActionTheorem | StepTheorem, ...] = (
                *specification.theorems,
                *specification.step_theorems,
            )
            purpose = find_named(name, theorems).purpose
            return (purpose,), f"All premises of {name} hold in step {step}."
        case Stuck(action=name):
            return (
                find_named(name, specification.actions).purpose,
            ), f"The action {name} is not enabled in the final state."


def facts(program: Program, state: Concrete, symbols: frozenset[str]) -> Iterator[str]:
    """Yield the table entries of the given symbols, omitting those that are false or absent."""
    names = [entry.name for entry in program.symbols]
    tables = {**program.rigid, **dict(zip(names, state, strict=True))}
    for entry in declarations(program.specification.state_type):
        if entry.name in symbols and (entry.domain or entry.range == "bool"):
            yield from _table_facts(program, entry, (), tables[entry.name])


def _table_facts(
    program: Program, entry: Declaration, indices: tuple[int, ...], table: Table
) -> Iterator[str]:
    if len(indices) < len(entry.domain):
        for number, part in enumerate(table):
            yield from _table_facts(program, entry, (*indices, number), part)
        return
    rigid = program.rigid
    value = element_name(entry.range, table, rigid)
    elements = (
        element_name(*element, rigid) for element in zip(entry.domain, indices, strict=True)
    )
    applied = f"{entry.name}({', '.join(elements)})"
    if entry.range == "bool" and table:
        yield applied
    elif value not in ("false", "absent"):
        yield f"{applied} = {value}"
