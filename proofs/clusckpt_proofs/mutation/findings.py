"""Turn classifications into picklable findings, with a readable example for unkilled mutants."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from clusckpt_proofs.finite.clause import Clause, function_names
from clusckpt_proofs.finite.instance import Case, argument_tuples, rows, sizes
from clusckpt_proofs.finite.interpretation import Interpretation
from clusckpt_proofs.mutation.classification import Classification, Fate
from clusckpt_proofs.mutation.harness import Harness
from clusckpt_proofs.mutation.tasks import Task, classifier_for, select_mutants
from clusckpt_proofs.proving.decode import element_name
from clusckpt_spec.system.compiler import Table
from clusckpt_spec.system.symbols import Declaration, Role, declarations, mutable_symbols
from clusckpt_spec.system.terms import Term

_DEFAULT_VALUES = (False, "false", "absent", "offline")
"""The values that are omitted when a state is described."""


def describe_difference(harness: Harness, mutant: Clause, case: Case) -> Iterator[str]:
    """Yield lines that describe how the mutant differs from the original in one case.

    The state is limited to the symbols that the guard and the mutated update read, without entries
    that are false, absent or offline.
    """
    arguments = ", ".join(
        element_name(sort, case.arguments[name], case.tables)
        for name, sort in harness.action.parameters
    )
    original, mutated = _worlds(harness, mutant, case)
    allowed = original.formula(harness.clause.guard)
    happens = mutated.formula(mutant.guard)
    verb = {
        (True, True): "changes the effect of",
        (True, False): "disables",
        (False, True): "enables",
    }
    change = verb.get((allowed, happens), "differs in")
    yield f"the mutant {change} {harness.action.name}({arguments})"
    if allowed and happens:
        yield from _changed_entries(harness, original, mutated, case)
    yield "where " + ", ".join(_facts(harness, mutant, case))


def _worlds(harness: Harness, mutant: Clause, case: Case) -> tuple[Interpretation, Interpretation]:
    scope = sizes(case.scope)
    original = rows([case], scope, harness.instance.terms.reader).mutated(harness.clause)
    return original, original.mutated(mutant)


def _changed_entries(
    harness: Harness, original: Interpretation, mutated: Interpretation, case: Case
) -> Iterator[str]:
    for entry in mutable_symbols(harness.instance.system.specification.state_type):
        for place in argument_tuples(entry.domain, case.scope):
            old, new = (
                _number(world.cell(entry.name + "_next", entry.range.capitalize(), place))
                for world in (original, mutated)
            )
            if old != new:
                was, now = (element_name(entry.range, value, case.tables) for value in (old, new))
                yield f"  {_applied(entry, place, case)} becomes {now} instead of {was}"


def _facts(harness: Harness, mutant: Clause, case: Case) -> Iterator[str]:
    """Yield the entries of the state that the difference depends on."""
    relevant = set(function_names(harness.clause.guard) | function_names(mutant.guard))
    for old, new in zip(harness.clause.definitions, mutant.definitions, strict=True):
        if old is not new:
            relevant |= harness.clause.depends(old) | mutant.depends(new)
    for entry in declarations(harness.instance.system.specification.state_type):
        if entry.name not in relevant or (entry.role is Role.RIGID and not entry.domain):
            continue
        for place in argument_tuples(entry.domain, case.scope):
            value = element_name(entry.range, case.value(entry.name, place), case.tables)
            if value not in _DEFAULT_VALUES:
                fact = _applied(entry, place, case)
                yield fact if value == "true" else f"{fact} = {value}"


def _applied(entry: Declaration, place: Sequence[int], case: Case) -> str:
    names = (
        element_name(sort, number, case.tables)
        for sort, number in zip(entry.domain, place, strict=True)
    )
    return f"{entry.name}({', '.join(names)})"


def _number(value: Table) -> Table:
    """Return the concrete element of a value that covers a single case."""
    return value.index(True) if isinstance(value, tuple) else value


_EXPLAINED_FATES = (Fate.EQUIVALENT, Fate.SURVIVED, Fate.UNKNOWN)
"""The outcomes that the report explains."""


@dataclass(frozen=True)
class Finding:
    """The result for one mutant under one reading.

    `slip` shows the replaced term. `killers` are the claims that fail, and `scope` is the scope
    in which the reference model disagrees. `story` describes a mutant that was not killed.
    `of_history` is true for a mutant of a history variable.
    """

    reading: str
    specification: str
    action: str
    name: str
    operator: str
    slip: str
    fate: Fate
    killers: tuple[str, ...] = ()
    scope: str | None = None
    story: tuple[str, ...] = ()
    of_history: bool = False

    @property
    def killed(self) -> bool:
        """Whether an obligation or the reference model detects the mutant."""
        return self.fate in {Fate.PROOF, Fate.AGREEMENT, Fate.WITNESS}


def run_task(task: Task) -> list[Finding]:
    """Test the mutants of a task, and return a finding for each mutant and reading."""
    classifier = classifier_for(task)
    results = [classifier.classify(mutant) for mutant in select_mutants(task, classifier.harness)]
    return [*_findings(task, classifier.harness, result) for result in results]


def _findings(task: Task, harness: Harness, result: Classification) -> Iterator[Finding]:
    mutant = result.mutant
    for reading in task.readings:
        fate = result.fate(reading)
        explain = fate in _EXPLAINED_FATES
        failure = result.failures.get(reading)
        unknown = (f"{failure.name} is unknown",) if failure else ()
        yield Finding(
            reading,
            task.specification,
            task.action,
            mutant.name,
            mutant.operator,
            f"{_line(mutant.old)}  ->  {_line(mutant.new)}" if explain else "",
            fate,
            result.killers if explain or not failure else (failure.name.split("/", 2)[2],),
            result.scope,
            (*unknown, *_explanation(harness, result)) if explain else (),
            mutant.of_history,
        )


def _explanation(harness: Harness, result: Classification) -> tuple[str, ...]:
    case = result.case
    if case is None:
        differing = harness.known_differences(result.mutant.clause)
        case = harness.cases[differing[0]] if differing else None
    if case is None:
        return (result.reason,) if result.reason else ()
    return tuple(describe_difference(harness, result.mutant.clause, case))


def _line(term: Term | None) -> str:
    """Format a term on one line. None stands for an unconstrained symbol."""
    return "anything" if term is None else " ".join(str(term).split())
