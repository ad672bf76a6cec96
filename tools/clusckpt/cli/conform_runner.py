"""Run `clusckpt conform`: test an implementation, then write the report and the artifacts."""

import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from signal import SIGTERM
from typing import Final

import typer
from hypothesis.configuration import set_hypothesis_home_dir
from rich.console import Console

from clusckpt.cli.errors import INTERRUPTED
from clusckpt.cli.options import ReportFormat, resolve_reading
from clusckpt.cli.output import (
    open_output,
    open_report,
    stderr_console,
    write_json_text,
    write_rendered,
)
from clusckpt.cli.progress import progress
from clusckpt.files.atomic_write import make_folder
from clusckpt.files.errors import UnusableInput
from clusckpt.files.interrupts import interruptible
from clusckpt.files.trace_line import CALLS
from clusckpt.oracle import PRODUCT_READINGS, VerdictKind
from clusckpt.testkit import MAX_SHRINKS
from clusckpt.testkit.conformance.artifacts import write_artifacts, write_slices
from clusckpt.testkit.conformance.junit import junit
from clusckpt.testkit.conformance.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.quick_cases import CASES, SUITE
from clusckpt.testkit.conformance.report import (
    compare_reports,
    difference_lines,
    dump_report,
    load_report,
    report,
)
from clusckpt.testkit.conformance.result import Plan, Result
from clusckpt.testkit.conformance.run import run
from clusckpt.testkit.conformance.sandbox import BACKUP, TEST_CONTAINERS, Sandbox
from clusckpt.testkit.conformance.search import BadBudget, Budget, budget
from clusckpt.testkit.conformance.text import text
from clusckpt.testkit.exclusions import input_kinds
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.prompts import Dialogue
from clusckpt.testkit.systems.system import SystemFault, SystemUnderTest
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.register import rule

EXIT_STATUS: Final = {VerdictKind.CONFORMS: 0, VerdictKind.VIOLATES: 1, VerdictKind.UNDECIDED: 3}
REGRESSION_STATUS: Final = 1
"""The exit status of `--diff` if the new report has a violation that the old one lacks."""

QUICK_FOLDER: Final = Path("clusckpt-quick")

MANUAL_BUDGET: Final = Budget(programs=12)
"""The default budget with `--console`. Each program tests something that the others do not."""


_DISRUPTIVE: Final = {name: call.traits.risk for name, call in CALLS.items() if call.traits.risk}


@dataclass(frozen=True, slots=True)
class RunOptions:
    """The options of a conformance run. One of the first three fields names the implementation."""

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
    shrink: bool | None
    key_prefix: str | None
    dry_run: bool
    required: tuple[str, ...]
    coverage: bool = False
    max_shrinks: int | None = None
    cases: frozenset[str] = frozenset()
    skip: frozenset[str] = frozenset()
    exclude: tuple[str, ...] = ()

    @property
    def quick_options(self) -> QuickOptions:
        """The options of the quick suite."""
        command = self.command or (f"--model={self.model}",)
        return QuickOptions(
            self.allow, self.artifacts, bool(self.shrink), self.cases, self.skip, command
        )


@interruptible(SIGTERM)
def run_conformance(options: RunOptions) -> int:
    """Test an implementation, write the report and return the exit status.

    Raises:
        UnusableInput: The adapter does not start, or a file cannot be used.
        UnknownRule: A rule ID does not exist.
        typer.BadParameter: An option is invalid.
    """
    plan = _plan(options)
    _reject_ignored_options(options)
    if options.quick and options.artifacts is None:
        options = replace(options, artifacts=QUICK_FOLDER)
    quick = options.quick_options if options.quick else None
    if options.dry_run:
        with open_output(options.output) as console:
            console.out("\n".join(_dry_run(plan, quick)), highlight=False)
        return 0
    _require_one_system(options.command, options.model, options.console)
    if options.artifacts is not None:
        make_folder(options.artifacts, "--artifacts")
    has_answers = _has_saved_answers(options.console)
    result = _run_suite(_system(options), plan, quick)
    result = replace(result, resumed=result.resumed or has_answers)
    saved: Sequence[Path] = ()
    if options.artifacts is not None:
        try:
            saved = write_artifacts(result, options.artifacts)
            if not result.interrupted:
                write_slices(result, options.artifacts, stderr_console().print)
        except KeyboardInterrupt:
            result = replace(result, interrupted=True)
    _write_report(result, options, saved)
    return INTERRUPTED if result.interrupted else EXIT_STATUS[result.verdict]


def _has_saved_answers(session: Path | None) -> bool:
    try:
        return session is not None and session.stat().st_size > 0
    except OSError:  # A new session, or one whose fault the dialogue reports.
        return False


def diff_reports(old: Path, new: Path, output: Path | None) -> int:
    """Print the differences between two reports and return the exit status."""
    changes = compare_reports(load_report(old), load_report(new))
    with open_output(output) as console:
        for line in difference_lines(changes):
            console.out(line, highlight=False)
    return REGRESSION_STATUS if changes.newly_broken else 0


def _require_one_system(*systems: object) -> None:
    """Check that exactly one implementation is given.

    Raises:
        typer.BadParameter: There is none, or more than one.
    """
    number = sum(bool(system) for system in systems)
    if number != 1:
        message = (
            "give exactly one of COMMAND, --model and --console. "
            "Example: clusckpt conform -- python my_adapter.py"
        )
        raise typer.BadParameter(message, param_hint="COMMAND")


def _reject_ignored_options(options: RunOptions) -> None:
    """Reject options that the chosen suite would ignore."""
    ignored: dict[str, object] = {
        "--allow": options.allow,
        "--case": options.cases,
        "--skip": options.skip,
    }
    if options.quick:
        ignored = {
            "--budget": options.budgets,
            "--rules": options.rules,
            "--database": options.database,
        }
    for option, value in ignored.items():
        if value:
            message = f"cannot be used with --suite {'quick' if options.quick else 'random'}"
            raise typer.BadParameter(message, param_hint=option)


def _dry_run(plan: Plan, quick: QuickOptions | None) -> Iterator[str]:
    """Yield the lines that describe what a real run may change."""
    keys, containers, disruptive = plan.sandbox.keys, TEST_CONTAINERS, list(_DISRUPTIVE)
    yield "Dry run: nothing was changed. A real run sends only calls that the adapter declares."
    cases = [case for case in CASES if quick and not quick.why_left_out(case)]
    if quick:
        calls = Counter(type(event).__name__ for case in cases for event in case.events)
        disruptive = [name for name in disruptive if calls[name]]
        keys = tuple(key for key in keys if key.endswith("\\App"))
        containers = containers[:1]
        yield (
            f"Suite {SUITE}: cases {len(cases)}, resets {len({case.stage for case in cases})}, "
            f"moves {calls['MoveClusterGroup']}, capture delays {calls['CaptureDelayPasses']}."
        )
    sections = {
        **({"Cases": [case.name for case in cases]} if quick else {}),
        "Keys written and deleted on every node, with their subkeys": [
            f"HKLM\\{key}" for key in keys
        ],
        "Key containers overwritten": containers,
        "Backup folders overwritten": [BACKUP],
        "Disruptive calls": [f"{name}: {_DISRUPTIVE[name]}" for name in disruptive],
    }
    for title, items in sections.items():
        yield from ("", f"{title}:", *(f"  {item}" for item in items))


def _plan(options: RunOptions) -> Plan:
    return Plan(
        readings=tuple(map(resolve_reading, options.readings)) or PRODUCT_READINGS,
        budget=_budget(options.budgets)
        if options.budgets or options.console is None
        else MANUAL_BUDGET,
        seed=options.seed,
        rules=frozenset(rule(name).id for name in options.rules),
        database=options.database,
        keep_going=options.keep_going,
        by_hand=options.console is not None,
        sandbox=Sandbox.under(options.key_prefix),
        required=frozenset(rule(name).id for name in options.required),
        shrink=options.shrink is not False,
        max_shrinks=MAX_SHRINKS if options.max_shrinks is None else options.max_shrinks,
        excluded_inputs=input_kinds(options.exclude, "--exclude"),
    )


def _system(options: RunOptions) -> SystemUnderTest:
    if options.model is not None:
        return ModelSystem(resolve_reading(options.model), seed=options.seed)
    if options.console is not None:
        return ConsoleSystem(Dialogue(sys.stdin, sys.stderr, options.console))
    return ProcessSystem(options.command, timeout_s=options.timeout)


def _budget(texts: Sequence[str]) -> Budget:
    try:
        return budget(*texts)
    except BadBudget as error:
        raise typer.BadParameter(str(error), param_hint="--budget") from None


def _run_suite(system: SystemUnderTest, plan: Plan, quick: QuickOptions | None) -> Result:
    """Run the tests, and close the implementation even if they fail."""
    log, result = stderr_console().print, None
    try:
        capabilities = _initialize(system)
        with temporary_hypothesis_home(), ExitStack() as stack:
            work = partial(run, system, capabilities, plan)
            if quick:
                log(f"traces and progress are saved in {quick.folder}")
                work = partial(run_quick, system, capabilities, plan, quick, log)
            elif not plan.by_hand:
                work = partial(
                    work, stack.enter_context(progress("programs", plan.budget.programs))
                )
            result = system.run_with_undo(work) if isinstance(system, ConsoleSystem) else work()
    finally:
        # Neither a fault nor Ctrl-C affects the verdict now, so still write the report.
        try:
            if result and result.interrupted and isinstance(system, ProcessSystem):
                log("interrupted; waiting for the adapter to clean up (Ctrl-C ends it)")
            system.close()
        except (SystemFault, KeyboardInterrupt) as error:
            log(f"warning: the adapter may not have cleaned up: {str(error) or 'interrupted'}")
    return result


def _initialize(system: SystemUnderTest) -> Capabilities:
    try:
        return system.initialize()
    except SystemFault as error:
        fault = error.fault
        problem = f"{fault.kind} at {fault.method}: {fault.detail}"
        allowed = "a clusckpt-adapter/1 adapter that responds to initialize"
        place = "adapter"
        raise UnusableInput(place, None, problem, allowed, fault.advice) from error


@contextmanager
def temporary_hypothesis_home() -> Iterator[None]:
    """Keep Hypothesis's own files in a temporary directory."""
    with tempfile.TemporaryDirectory(prefix="clusckpt-") as directory:
        set_hypothesis_home_dir(directory)
        try:
            yield
        finally:
            set_hypothesis_home_dir(None)


def _write_report(result: Result, options: RunOptions, saved: Sequence[Path]) -> None:
    names = (reading.name for reading in result.plan.readings)
    document = report(result, saved, dict(zip(names, options.readings, strict=False)))

    def as_text(console: Console) -> None:
        for line in text(document, coverage=options.coverage, width=console.width):
            console.out(line, highlight=False)

    if options.form is ReportFormat.JUNIT:
        write_rendered(options.output, options.form, partial(junit, document), as_text)
        return
    with open_report(options.output) as console:
        if options.form is ReportFormat.JSON:
            write_json_text(console, dump_report(document))
        else:
            as_text(console)
