"""Run `clusckpt conform`: test an implementation, then write the report and the artifacts."""

import sys
import tempfile
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from functools import partial
from itertools import islice
from pathlib import Path
from signal import SIGTERM
from traceback import walk_tb
from typing import Final

import typer
from hypothesis.configuration import set_hypothesis_home_dir
from rich.console import Console

from clusckpt.cli.conform_class import class_error, loaded_class
from clusckpt.cli.conform_options import ConformOptions, Suite, names_a_class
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
from clusckpt.files.traces.trace_line import CALLS
from clusckpt.messages.interrupts import interruptible
from clusckpt.messages.text import shortened
from clusckpt.testkit import MAX_SHRINKS_OF_A_CLASS
from clusckpt.testkit.api import plan_for
from clusckpt.testkit.conformance.generators.search import BadBudget, Budget, budget
from clusckpt.testkit.conformance.programs.sandbox import TEST_CONTAINERS
from clusckpt.testkit.conformance.reports.artifacts import write_artifacts, write_slices
from clusckpt.testkit.conformance.reports.junit import junit
from clusckpt.testkit.conformance.reports.report import (
    compare_reports,
    difference_lines,
    difference_status,
    dump_report,
    load_report,
    reasons_to_doubt,
    report,
)
from clusckpt.testkit.conformance.reports.text import compared_verdicts, text
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES, SUITE
from clusckpt.testkit.conformance.suites.result import Plan, Result
from clusckpt.testkit.conformance.suites.run import run
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.prompts import Dialogue
from clusckpt.testkit.systems.system import SystemFault, SystemUnderTest
from clusckpt_spec.formats.adapter import Capabilities
from clusckpt_spec.formats.conformance import ConformanceReport

QUICK_FOLDER: Final = Path("clusckpt-quick")

MANUAL_BUDGET: Final = Budget(programs=12)
"""The default budget with `--console`. Each program tests something that the others do not."""


_DISRUPTIVE: Final = {name: call.traits.risk for name, call in CALLS.items() if call.traits.risk}


@interruptible(SIGTERM)
def run_conformance(options: ConformOptions) -> int:
    """Test an implementation, write the report and return the exit status.

    Raises:
        UnusableInput: The adapter does not start, a file cannot be used, or a rule ID is unknown.
        typer.BadParameter: An option is invalid.
    """
    plan = _plan(options)
    _reject_ignored_options(options)
    quick = None
    if options.suite is Suite.QUICK:
        options = replace(options, artifacts=options.artifacts or QUICK_FOLDER)
        quick = _quick_options(options)
    if options.dry_run:
        with open_output(options.output) as console:
            console.out("\n".join(_dry_run(plan, quick)), highlight=False)
        return 0
    _require_one_system(options.command, options.model, options.console)
    if options.artifacts is not None:
        make_folder(options.artifacts, "--artifacts")
    has_answers = _has_saved_answers(options.console)
    if names_a_class(options.command):
        result = _run_class(options, plan, quick)
    else:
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
    names = (reading.name for reading in result.plan.readings)
    document = report(result, saved, dict(zip(names, options.reading or (), strict=False)))
    _write_report(document, options)
    return document.status


def _has_saved_answers(session: Path | None) -> bool:
    try:
        return session is not None and session.stat().st_size > 0
    except OSError:  # A new session, or one whose fault the dialogue reports.
        return False


def diff_reports(old: Path, new: Path, output: Path | None) -> int:
    """Print the differences between two reports and return the exit status."""
    before = load_report(old)
    after = load_report(new)
    changes = compare_reports(before, after)
    reasons = () if changes.newly_broken else islice(reasons_to_doubt(before, after), 5)
    doubts = [f"may be worse: {shortened(reason)}" for reason in reasons]
    if not (doubts or changes.newly_broken) and after.verdict != "conforms":
        doubts = [
            "undecided: a known failure can hide a new one, even with --keep-going",
            "to see past it, fix it, or use --exclude if the report names a kind of input",
        ]
    with open_output(output) as console:
        for line in (*difference_lines(changes), *compared_verdicts(before, after), *doubts):
            console.out(line, highlight=False)
    return difference_status(before, after)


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


def _reject_ignored_options(options: ConformOptions) -> None:
    """Reject options that the chosen suite would ignore."""
    ignored: dict[str, object] = {
        "--allow": options.allow,
        "--case": options.case,
        "--skip": options.skip,
    }
    if options.suite is Suite.QUICK:
        ignored = {
            "--budget": options.budgets,
            "--rules": options.rules,
            "--database": options.database,
        }
    for option, value in ignored.items():
        if value:
            message = f"cannot be used with --suite {options.suite}"
            raise typer.BadParameter(message, param_hint=option)


def _dry_run(plan: Plan, quick: QuickOptions | None) -> Iterator[str]:
    """Yield the lines that describe what a real run may change."""
    keys = plan.sandbox.keys
    containers = TEST_CONTAINERS
    disruptive = list(_DISRUPTIVE)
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


def _plan(options: ConformOptions) -> Plan:
    by_hand = options.console is not None
    return plan_for(
        tuple(map(resolve_reading, options.reading or ())),
        MANUAL_BUDGET if by_hand and not options.budgets else _budget(options.budgets or ()),
        seed=options.seed,
        key_prefix=options.key_prefix,
        require=options.require or (),
        shrink=options.shrink,
        max_shrinks=options.max_shrinks,
        exclude=options.exclude or (),
        exclude_place="--exclude",
        rules=options.rules or (),
        database=options.database,
        keep_going=options.keep_going,
        by_hand=by_hand,
    )


def _quick_options(options: ConformOptions) -> QuickOptions:
    return QuickOptions(
        allow=frozenset(options.allow or ()),
        folder=options.artifacts,
        shrink=bool(options.shrink),
        cases=frozenset(options.case or ()),
        skip=frozenset(options.skip or ()),
        command=tuple(options.command or [f"--model={options.model}"]),
    )


def _system(options: ConformOptions) -> SystemUnderTest:
    if options.model is not None:
        return ModelSystem(resolve_reading(options.model), seed=options.seed)
    if options.console is not None:
        return ConsoleSystem(Dialogue(sys.stdin, sys.stderr, options.console))
    return ProcessSystem(tuple(options.command or ()), timeout_s=options.timeout)


def _budget(texts: Sequence[str]) -> Budget:
    try:
        return budget(*texts)
    except BadBudget as error:
        raise typer.BadParameter(str(error), param_hint="--budget") from None


def _run_class(options: ConformOptions, plan: Plan, quick: QuickOptions | None) -> Result:
    if options.max_shrinks is None:
        plan = replace(plan, max_shrinks=MAX_SHRINKS_OF_A_CLASS)
    with loaded_class(options.command or ()) as (system, file):
        if options.output and options.output.resolve() == Path(file).resolve():
            message = "this is the file of the class under test"
            raise typer.BadParameter(message, param_hint="--output")
        if quick:  # A run is not resumed if a file of its command has changed.
            quick = replace(quick, command=(*quick.command, file))
        return _run_suite(system, plan, quick)


def _run_suite(system: SystemUnderTest, plan: Plan, quick: QuickOptions | None) -> Result:
    """Run the tests, and close the implementation even if they fail."""
    log = stderr_console().print
    result = None
    shutdown_fault = ""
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
            shutdown_fault = str(error) or "interrupted"
            log(f"warning: the adapter may not have cleaned up: {shutdown_fault}")
    if result.interrupt and isinstance(system, ReportingSystem):
        frames = walk_tb(result.interrupt.__traceback__)
        own = [
            entry
            for entry in frames
            if entry[0].f_globals.get("__name__") == system.kind.__module__
        ]
        for frame, line in own[-1:]:
            log(f"interrupted in {frame.f_code.co_qualname}, at {frame.f_code.co_filename}:{line}")
    return replace(result, shutdown_fault=shutdown_fault)


def _initialize(system: SystemUnderTest) -> Capabilities:
    try:
        return system.initialize()
    except SystemFault as error:
        fault = error.fault
        problem = f"{fault.kind} at {fault.method}: {fault.detail}"
        allowed = "a clusckpt-adapter/1 adapter that responds to initialize"
        place = "adapter"
        raise UnusableInput(place, None, problem, allowed, fault.advice) from error
    except Exception as error:
        if isinstance(error, UnusableInput) or not isinstance(system, ReportingSystem):
            raise
        place = "the class under test"
        raise class_error(place, error) from error


@contextmanager
def temporary_hypothesis_home() -> Iterator[None]:
    """Keep Hypothesis's own files in a temporary directory."""
    with tempfile.TemporaryDirectory(prefix="clusckpt-") as directory:
        set_hypothesis_home_dir(directory)
        try:
            yield
        finally:
            set_hypothesis_home_dir(None)


def _write_report(document: ConformanceReport, options: ConformOptions) -> None:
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
