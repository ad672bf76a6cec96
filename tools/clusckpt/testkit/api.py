"""`clusckpt.conform`: the conformance run as a function, and the plan for its settings."""

import sys
import warnings
from collections.abc import Iterable, Sequence
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from signal import SIGTERM
from typing import Annotated, Final, Literal, cast

from msgspec import Meta

from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import require_distinct_names
from clusckpt.files.syntax.conversion import to_struct
from clusckpt.files.syntax.locations import FileLine
from clusckpt.messages.interrupts import interruptible
from clusckpt.messages.secondary_output import failed_outputs
from clusckpt.messages.unused_warning import warn_of_unused
from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.oracle.api import named_reading, named_rule, require_iterable
from clusckpt.testkit import MAX_SHRINKS, MAX_SHRINKS_OF_A_CLASS
from clusckpt.testkit.conformance import Budget, Plan, run
from clusckpt.testkit.conformance.generators import search
from clusckpt.testkit.conformance.programs.sandbox import Sandbox
from clusckpt.testkit.conformance.reports.report import report
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.exclusions import (
    Exclusion,
    as_list,
    input_kinds,
    predicates_in,
)
from clusckpt.testkit.systems.objects import Factory, ReportingSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault, SystemUnderTest
from clusckpt_spec.formats.conformance import ConformanceReport
from clusckpt_spec.readings import Reading
from clusckpt_spec.register.record import PREMISES

Suite = Literal["random", "quick"]
Disruption = Literal["crashes", "quorum-loss", "database-restore"]

DEFAULT_BUDGET: Final = 200
DEFAULT_TIMEOUT: Final = 60.0


class UnusableBudget(search.BadBudget, UnusableInput):
    """An invalid `budget` argument. Its text and `args` are those of a `BadBudget`."""

    def __init__(self, message: str) -> None:
        """Initialize both base classes."""
        allowed = "a number of programs or seconds"
        advice = 'use budget=200 or budget="60s"'
        UnusableInput.__init__(self, "conform", None, "an invalid budget", allowed, advice, message)
        search.BadBudget.__init__(self, message)

    def __str__(self) -> str:
        """Return the message without a place."""
        return self.summary


def conform(  # noqa: PLR0913 - the options of the command
    system: Factory | SystemUnderTest | Sequence[str],
    *,
    readings: Iterable[str | Path | Reading] = PRODUCT_READINGS,
    budget: int | str = DEFAULT_BUDGET,
    seed: int = 0,
    suite: Suite = "random",
    allow: Iterable[Disruption] = (),
    require: Iterable[str] = (),
    key_prefix: str | None = None,
    timeout: float = DEFAULT_TIMEOUT,
    shrink: bool | None = None,
    max_shrinks: int | None = None,
    cases: Iterable[str] = (),
    skip: Iterable[str] = (),
    exclude: Iterable[Exclusion] = (),
) -> ConformanceReport:
    """Test an implementation with generated programs, as `clusckpt conform` does.

    A keyword that has no effect, such as `timeout` for a class, is named on standard error.

    Args:
        system: a class or function that takes `(cluster, registry)`, as `CheckpointMachine` tests
            it; or an adapter's command as a list of words; or an object with the methods of the
            adapter protocol (`initialize`, `reset`, `call`, `observe` and `close`).
        readings: interpretations of the rules, of which one must allow the whole run. By default
            they are mscs-page, kb174070 and windows-observed.
        budget: the number of programs, or a time such as "60s".
        seed: the seed of the random programs.
        suite: "random", or "quick" for a few fixed cases that suit a slow system.
        allow: disruptive cases for the quick suite: "crashes", "quorum-loss", "database-restore".
        require: the IDs of rules that must be tested. Otherwise the status is 3.
        key_prefix: a key below `Software`, under which all test keys are put.
        timeout: the seconds to wait for each response of an adapter.
        shrink: whether to shrink a failure. By default, only the random suite does.
        max_shrinks: the most resets for that; by default 1,000 of a class, and 100 of an adapter.
        cases: the only cases of the quick suite to run.
        skip: cases of the quick suite to leave out. It then cannot pass.
        exclude: input to leave out: kinds such as "nuls", and functions of `(key, name, value)`.

    Returns:
        A report with `passed`, the command's exit `status`, a `verdict` and the `findings`. `print`
        gives the text report. If a method of the class raises an exception, the report has that
        among its `faults`, and a `RuntimeWarning` shows the traceback.

    Raises:
        UnusableInput: if an argument cannot be used.
        SystemFault: if an adapter does not start or shut down.

    Examples:
        >>> from clusckpt import MemoryCopier, conform
        >>> class NeverRestores(MemoryCopier):
        ...     def capture(self, node, root):
        ...         return self.read_tree(node, root)
        ...
        ...     def restore(self, node, root, copy):
        ...         pass
        >>> report = conform(NeverRestores)  # or conform(["python", "adapter.py"])
        >>> report.passed, report.verdict
        (False, 'violates')
    """
    has_max_shrinks = max_shrinks is not None
    if max_shrinks is None:
        max_shrinks = MAX_SHRINKS_OF_A_CLASS if callable(system) else MAX_SHRINKS
    lists = {"readings": readings, "allow": allow, "require": require, "cases": cases, "skip": skip}
    for name, value in lists.items():
        require_iterable("conform", value, "a list", f"use {name}=[...]")
    suite, allowed, shrink, max_shrinks, cases, skip = to_struct(
        [suite, list(allow), shrink, max_shrinks, list(cases), list(skip)],
        tuple[
            Suite, list[Disruption], bool | None, Annotated[int, Meta(ge=0)], list[str], list[str]
        ],
        FileLine("conform"),
    )
    if (cases or skip) and suite != "quick":
        place = "conform"
        came = "names of cases for the random suite"
        raise UnusableInput(place, None, came, "the quick suite", 'add suite="quick"')
    options = QuickOptions(
        frozenset(allowed), None, bool(shrink), frozenset(cases), frozenset(skip)
    )
    plan = plan_for(
        tuple(named_reading("conform", reading) for reading in readings),
        _budget(budget),
        seed=seed,
        key_prefix=key_prefix,
        require=require,
        shrink=shrink,
        max_shrinks=max_shrinks,
        exclude=as_list(exclude),
        exclude_place="conform",
    )
    is_quick = suite == "quick"
    changed = {
        "allow": bool(allowed),
        "budget": budget != DEFAULT_BUDGET,
        "seed": seed != 0,
        "timeout": timeout != DEFAULT_TIMEOUT,
        "max_shrinks": has_max_shrinks,
    }
    shrinks = not is_quick if shrink is None else shrink
    unused = {
        f"by the {suite} suite of clusckpt.conform": ("budget", "seed") if is_quick else ("allow",),
        "without a command": () if isinstance(system, Sequence) else ("timeout",),
        "without shrink=True": () if shrinks else ("max_shrinks",),
    }
    warn_of_unused(unused, filter(changed.get, changed))
    with interruptible(SIGTERM), failed_outputs(), closing(_open_system(system, timeout)) as opened:
        if is_quick:
            result = run_quick(opened, opened.initialize(), plan, options)
        else:
            result = run(opened, opened.initialize(), plan)
        if result.interrupt:
            result.interrupt.add_note(str(report(result)))
            raise result.interrupt
        if isinstance(opened, ReportingSystem):
            try:
                opened.close()
            except SystemFault as error:  # It must not cost the caller the report.
                result = replace(result, shutdown_fault=str(error))
        for fault in (recorded.fault for recorded in result.faults):
            if fault.kind is FaultKind.RAISES:
                _warn_of_exception(fault)
        return report(result)


def _budget(limit: int | str) -> Budget:
    try:
        return search.budget(str(limit))
    except search.BadBudget as error:
        raise UnusableBudget(str(error)) from None


def plan_for(  # noqa: PLR0913 - the options of the command
    readings: tuple[Reading, ...],
    budget: Budget,
    *,
    seed: int,
    key_prefix: str | None,
    require: Iterable[str],
    shrink: bool | None,
    max_shrinks: int | None,
    exclude: Sequence[Exclusion],
    exclude_place: str,
    rules: Iterable[str] = (),
    database: Path | None = None,
    keep_going: bool = False,
    by_hand: bool = False,
) -> Plan:
    """Validate the settings of the function or the command, and fill in the defaults.

    The caller parses `readings` and `budget`, because the command has its own forms and errors for
    them. An error in `exclude` is reported at `exclude_place`.

    Raises:
        UnusableInput: if the readings, the key prefix, an exclusion or a rule ID cannot be used.
    """
    require_distinct_names("conform", readings)
    selected = frozenset(named_rule("conform", name) for name in rules)
    return Plan(
        readings or PRODUCT_READINGS,
        budget,
        seed,
        rules=selected,
        database=database,
        keep_going=keep_going,
        by_hand=by_hand,
        sandbox=Sandbox.under(key_prefix),
        required=(selected - PREMISES).union(named_rule("conform", name) for name in require),
        shrink=shrink is not False,
        max_shrinks=MAX_SHRINKS if max_shrinks is None else max_shrinks,
        excluded_inputs=(*input_kinds(exclude, exclude_place), *predicates_in(exclude)),
    )


def _warn_of_exception(fault: Fault) -> None:
    """Show the traceback, because a script may never look at the report."""
    head = f"clusckpt.conform: the class under test raised an exception at {fault.method}"
    message = "\n".join((head, *fault.output))
    try:
        warnings.warn(message, RuntimeWarning, stacklevel=3)
    except RuntimeWarning:  # With `-W error`, the call must still return its report.
        sys.stderr.write(f"RuntimeWarning: {message}\n")


def _open_system(
    system: Factory | SystemUnderTest | Sequence[str], timeout: float
) -> SystemUnderTest:
    if callable(system):
        return ReportingSystem(system, plain_clusters=True)
    if isinstance(system, Sequence) or not hasattr(system, "initialize"):
        require_iterable(
            "conform",
            system,
            "a class, or a command as a list",
            'call conform(MyClass) or conform(["python", "adapter.py"])',
        )
        return ProcessSystem(cast("Sequence[str]", system), timeout_s=timeout)
    return system
