"""What `clusckpt conform` does: it tests a system, writes the report and the violations."""

import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

import typer
from hypothesis.configuration import set_hypothesis_home_dir

from clusckpt.cli.errors import INTERRUPTED
from clusckpt.cli.options import ReportFormat, chosen_reading
from clusckpt.cli.output import notes, opened, write_exactly, write_json_text
from clusckpt.cli.progress import progress
from clusckpt.core.rules import rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt.oracle import PRODUCT_READINGS, VerdictKind, replay
from clusckpt.oracle.minimization import sliced
from clusckpt.testkit.conformance.artifacts import named, write_artifacts
from clusckpt.testkit.conformance.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.quick_cases import CASES, SUITE
from clusckpt.testkit.conformance.report import difference, dump_report, load_report, report, told
from clusckpt.testkit.conformance.result import Finding, Plan, Result
from clusckpt.testkit.conformance.run import run
from clusckpt.testkit.conformance.sandbox import BACKUP, TEST_CONTAINERS, Sandbox
from clusckpt.testkit.conformance.search import BadBudget, Budget, budget
from clusckpt.testkit.conformance.text import junit, text
from clusckpt.testkit.regression_files import write_slice
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.prompts import Dialogue
from clusckpt.testkit.systems.system import SystemFault, SystemUnderTest
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import rule

STATUS: Final = {VerdictKind.CONFORMS: 0, VerdictKind.VIOLATES: 1, VerdictKind.UNDECIDED: 3}
NEWLY_BROKEN: Final = 1

QUICK_FOLDER: Final = Path("clusckpt-quick")

BY_HAND: Final = Budget(programs=12)
"""What a person is asked for at most; each program tests something that the others do not."""


_DISRUPTIVE: Final = {
    "FailClusterResource": "fails a test resource",
    "NodeCrash": "stops a node, with all groups on it",
    "QuorumChange": "fills the quorum, or disconnects it, which stops every node",
    "RestoreClusterDatabase": "replaces the cluster database and stops the other nodes",
    "LoseStoredCopy": "deletes a test checkpoint's file from the quorum",
}


@dataclass(frozen=True, slots=True)
class Asked:
    """What a run was asked for: the implementation (one of the first three), and how to test it."""

    command: tuple[str, ...]
    model: str | None
    console: Path | None
    readings: tuple[str, ...]
    rules: tuple[str, ...]
    budgets: tuple[str, ...]
    seed: int
    timeout: float
    database: Path | None
    artifacts: Path | None
    form: ReportFormat
    output: Path | None
    keep_going: bool
    quick: bool
    allow: frozenset[str]
    shrink: bool
    key_prefix: str | None
    dry_run: bool
    required: tuple[str, ...]


def conformance(asked: Asked) -> int:
    """Test an implementation and write the report; the exit status.

    Raises:
        UnusableInput: if the adapter does not start, or a file cannot be used.
        UnknownRule: if there is no rule of a name.
        typer.BadParameter: if an option is wrong.
    """
    plan = _plan(asked)
    _check_suite(asked)
    if asked.dry_run:
        with opened(asked.output) as console:
            console.out("\n".join(_dry_run(asked, plan)), highlight=False)
        return 0
    _check_one(asked.command, asked.model, asked.console)
    result = _tested(_system(asked), plan, asked)
    if asked.artifacts is not None:
        write_artifacts(result, asked.artifacts)
        write_vectors(result, asked.artifacts)
    _write(result, asked.form, asked.output)
    return INTERRUPTED if result.interrupted else STATUS[result.verdict]


def compared(old: Path, new: Path, output: Path | None) -> int:
    """Write the difference between two reports; the exit status."""
    found = difference(load_report(old), load_report(new))
    with opened(output) as console:
        for line in told(found):
            console.out(line, highlight=False)
    return NEWLY_BROKEN if found.newly_broken else 0


def _check_one(*systems: object) -> None:
    """Hold that one system is named.

    Raises:
        typer.BadParameter: if none is, or more than one.
    """
    number = sum(bool(one) for one in systems)
    if number != 1:
        message = (
            "give exactly one of COMMAND, --model and --console. "
            "Example: clusckpt conform -- python my_adapter.py"
        )
        raise typer.BadParameter(message, param_hint="COMMAND")


def _check_suite(asked: Asked) -> None:
    """Reject options that the chosen suite would ignore."""
    ignored: dict[str, object] = {"--allow": asked.allow, "--shrink": asked.shrink}
    if asked.quick:
        ignored = {"--budget": asked.budgets, "--rules": asked.rules, "--database": asked.database}
    for option, value in ignored.items():
        if value:
            message = f"cannot be used with --suite {'quick' if asked.quick else 'random'}"
            raise typer.BadParameter(message, param_hint=option)


def _dry_run(asked: Asked, plan: Plan) -> Iterator[str]:
    keys, containers, disruptive = plan.sandbox.keys, TEST_CONTAINERS, list(_DISRUPTIVE)
    yield "Dry run: nothing was changed. A real run sends only calls that the adapter declares."
    if asked.quick:
        cases = [case for case in CASES if case.disruption in {"", *asked.allow}]
        calls = Counter(type(event).__name__ for case in cases for event in case.events)
        disruptive = [name for name in disruptive if calls[name]]
        keys = tuple(key for key in keys if key.endswith("\\App"))
        containers = containers[:1]
        yield (
            f"Suite {SUITE}: cases {len(cases)}, resets {len({case.stage for case in cases})}, "
            f"moves {calls['MoveClusterGroup']}, capture delays {calls['CaptureDelayPasses']}."
        )
    sections = {
        "Keys written and deleted on every node, with their subkeys": [
            f"HKLM\\{key}" for key in keys
        ],
        "Key containers overwritten": containers,
        "Backup folders overwritten": [BACKUP],
        "Disruptive calls": [f"{name}: {_DISRUPTIVE[name]}" for name in disruptive],
    }
    for title, items in sections.items():
        yield from ("", f"{title}:", *(f"  {item}" for item in items))


def _plan(asked: Asked) -> Plan:
    return Plan(
        readings=tuple(map(chosen_reading, asked.readings)) or PRODUCT_READINGS,
        budget=_budget(asked.budgets) if asked.budgets or asked.console is None else BY_HAND,
        seed=asked.seed,
        rules=frozenset(rule(one).id for one in asked.rules),
        database=asked.database,
        keep_going=asked.keep_going,
        by_hand=asked.console is not None,
        sandbox=Sandbox.under(asked.key_prefix),
        required=frozenset(rule(name).id for name in asked.required),
    )


def _system(asked: Asked) -> SystemUnderTest:
    if asked.model is not None:
        return ModelSystem(chosen_reading(asked.model), seed=asked.seed)
    if asked.console is not None:
        return ConsoleSystem(Dialogue(sys.stdin, sys.stderr, asked.console))
    return ProcessSystem(asked.command, timeout_s=asked.timeout)


def _budget(texts: Sequence[str]) -> Budget:
    try:
        return budget(*texts)
    except BadBudget as error:
        raise typer.BadParameter(str(error), param_hint="--budget") from None


def _tested(system: SystemUnderTest, plan: Plan, asked: Asked) -> Result:
    """The result of a run; the implementation is closed whatever happens."""
    try:
        capabilities = _initialized(system)
        with _files_of_hypothesis(), ExitStack() as stack:
            work = partial(run, system, capabilities, plan)
            if asked.quick:
                options = QuickOptions(asked.allow, asked.artifacts or QUICK_FOLDER, asked.shrink)
                notes().print(f"traces and progress are saved in {options.folder}")
                work = partial(run_quick, system, capabilities, plan, options, notes().print)
            elif not plan.by_hand:
                work = partial(
                    work, stack.enter_context(progress("programs", plan.budget.programs))
                )
            return system.with_all_taken_back(work) if isinstance(system, ConsoleSystem) else work()
    finally:
        try:
            system.close()
        except SystemFault as error:  # it changes no verdict, and the report is due
            notes().print(f"warning: the adapter may not have cleaned up: {error}")


def _initialized(system: SystemUnderTest) -> Capabilities:
    try:
        return system.initialize()
    except SystemFault as error:
        fault = error.fault
        came = f"{fault.kind} at {fault.method}: {fault.detail}"
        allowed = "a clusckpt-adapter/1 adapter that responds to initialize"
        place = "adapter"
        raise UnusableInput(place, None, came, allowed, fault.advice) from error


@contextmanager
def _files_of_hypothesis() -> Iterator[None]:
    """Whatever Hypothesis keeps for itself goes to a directory that is removed afterwards."""
    with tempfile.TemporaryDirectory(prefix="clusckpt-") as directory:
        set_hypothesis_home_dir(directory)
        try:
            yield
        finally:
            set_hypothesis_home_dir(None)


def _write(result: Result, form: ReportFormat, output: Path | None) -> None:
    document = report(result)
    with opened(output) as console:
        match form:
            case ReportFormat.JSON:
                write_json_text(console, dump_report(document))
            case ReportFormat.JUNIT:
                write_exactly(console, junit(document))
            case ReportFormat.TEXT:
                for line in text(document):
                    console.out(line, highlight=False)


def write_vectors(result: Result, directory: Path) -> None:
    """Write `RULE.slice.jsonl` and `RULE.vector.json` for each finding; say where there is none.

    Raises:
        UnusableInput: if the directory cannot be written to.
    """
    console = notes()
    readings = {reading.name: reading for reading in result.plan.readings}
    for stem, finding in named(result):
        reason = _written(finding, readings[finding.readings[0]], directory, stem)
        if reason:
            console.print(f"no test vector written for {stem}: {reason}")


def _written(finding: Finding, reading: Reading, directory: Path, stem: str) -> str:
    """Why there is no vector; empty if there is one."""
    rules, trace = rulebook(reading), finding.execution.trace
    violation = replay(trace.header, trace.lines, rules).violation
    if violation is None:
        return f"the trace alone does not violate {reading.name}"
    found = sliced(trace.header, trace.lines, rules, violation)
    return write_slice(directory, stem, found, rules).why_no_vector
