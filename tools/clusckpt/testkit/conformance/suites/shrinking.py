"""Shrink a failure by running smaller programs on the system, within a limit on resets."""

import re
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import count, islice
from typing import Final

from msgspec import structs

from clusckpt.messages.secondary_output import secondary_output
from clusckpt.messages.text import counted
from clusckpt.oracle.blame import CAPTURE_RULES
from clusckpt.oracle.minimization import coarse_subtraces
from clusckpt.testkit.conformance.execution.checked_run import Execution, calls_of
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.reduction import is_mostly_writes, shrink_program
from clusckpt.testkit.conformance.suites.faults import RecordedFault, SystemLost
from clusckpt.testkit.conformance.suites.result import Finding
from clusckpt.testkit.conformance.suites.session import broken_rule
from clusckpt.testkit.progress import progress_lines
from clusckpt.testkit.systems.system import PROMPT_FAULTS, Fault, FaultKind
from clusckpt_model.rules import Part
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.events import CaptureDelayPasses

MAX_GUESSES: Final = 4
"""How many programs are derived from the failing trace, before calls are removed by bisection."""


class _LimitReached(Exception):
    """Shrinking has used up its resets, or the time of the run."""


class Shrinker:
    """Shrinks the failures of one run. After Ctrl-C, or if the system is lost, it runs nothing."""

    def __init__(self, max_resets: int, is_late: Callable[[], bool] = lambda: False) -> None:
        """Set the limit for each failure. With 0, a failure is only run once more."""
        self._max_resets = max_resets
        self._is_late = is_late
        self.interrupt: KeyboardInterrupt | None = None
        self.lost = False

    @property
    def interrupted(self) -> bool:
        """Whether the user has stopped the run."""
        return self.interrupt is not None

    def shrunk(
        self, finding: Finding, run: Callable[[Program], Execution], *, repeats_first: bool = True
    ) -> Finding:
        """Return a finding with the smallest program found, and whether it is reproducible.

        Args:
            finding: the failure as it first occurred.
            run: resets the system and executes a program.
            repeats_first: whether to run the whole program again before any smaller one.
        """
        if self.interrupted or self.lost:
            return replace(finding, steady=not self.lost)
        best = finding
        other = finding.counterexample[1].as_found.or_else
        # If two rules are left open, a needless call may be all that suggests the first.
        # But a capture is named only if the node shows an older copy, and not its own tree.
        rules = {finding.found_as}
        if other and finding.found_as not in CAPTURE_RULES:
            rules.add(other.rule)

        def reproduces(program: Program) -> bool:
            nonlocal best
            execution = run(_run_like(finding.execution.program, program))
            rule = broken_rule(execution.violating_report)
            is_shorter = len(execution.trace.lines) < len(best.execution.trace.lines)
            if rule and (rule is best.found_as or (is_shorter and rule in rules)):
                smaller = replace(best, found_as=rule, execution=execution)
                # The write that tells two rules apart is not needed for the failure itself.
                if _has_one_rule(smaller) or not _has_one_rule(best):
                    best = smaller
            return best.execution is execution

        still_fails = self._limited(
            reproduces,
            lambda: f"{best.rule}: {counted(len(best.execution.trace.lines), 'call')} left",
        )
        steady = True
        is_cut_short = True
        try:
            steady = not repeats_first or reproduces(finding.execution.program)
            if steady and self._max_resets:
                with secondary_output(
                    "shrink a violation", requested=False, reraise=(SystemLost, _LimitReached)
                ):
                    guesses = islice(_related_programs(best), MAX_GUESSES)
                    start = next(filter(still_fails, guesses), best.execution.program)
                    steady = reproduces(shrink_program(start, still_fails))
                    best = replace(best, execution=replace(best.execution, is_shrunk=steady))
            is_cut_short = False
        except _LimitReached:
            pass
        except SystemLost:
            self.lost = True
            steady = False
        except KeyboardInterrupt as interrupt:
            self.interrupt = interrupt
        return replace(best, steady=steady, is_partly_shrunk=is_cut_short)

    def shrunk_fault(
        self, found: RecordedFault, run: Callable[[Program], Execution]
    ) -> RecordedFault:
        """Return a fault with the smallest program found that causes it."""
        best = found

        def reproduces(program: Program) -> bool:
            nonlocal best
            execution = run(_run_like(found.program, program))
            if execution.fault is None or _cause(execution.fault) != _cause(found.fault):
                return False
            best = replace(
                best, fault=execution.fault, program=execution.program, sent=execution.sent
            )
            return True

        still_fails = self._limited(
            reproduces, lambda: f"a fault: {counted(len(best.program.events), 'call')} left"
        )
        try:
            if (
                found.fault.kind in PROMPT_FAULTS
                and not self.interrupted
                and still_fails(found.program)
            ):
                shrink_program(best.program, still_fails)
                best = replace(best, is_shrunk=True)
        except _LimitReached, SystemLost:
            pass
        except KeyboardInterrupt as interrupt:
            self.interrupt = interrupt
        return best

    def _limited(
        self, reproduces: Callable[[Program], bool], status: Callable[[], str]
    ) -> Callable[[Program], bool]:
        """Return a test that shows progress, and raises `_LimitReached` at the limit."""
        counter = count()
        show = progress_lines()

        def still_fails(program: Program) -> bool:
            if (resets := next(counter)) >= self._max_resets or self._is_late():
                raise _LimitReached
            show(f"shrinking {status()}, {resets} of {self._max_resets} resets")
            return reproduces(program)

        return still_fails


def _has_one_rule(finding: Finding) -> bool:
    return finding.counterexample[1].or_else is None


def _run_like(original: Program, smaller: Program) -> Program:
    """Return a smaller program that is read and judged as the original is."""
    return structs.replace(original, start=smaller.start, events=smaller.events)


def _cause(fault: Fault) -> tuple[FaultKind, str, str]:
    """The detail of a fault begins with the type of the exception, the exit status or the code."""
    return fault.kind, fault.method, re.split("[:;]", fault.detail)[0]


def _related_programs(finding: Finding) -> Iterator[Program]:
    """Yield programs with only the calls that the violation seems to depend on, shortest first.

    The trace suggests them without a reset, and one of them usually saves most of the bisection.
    """
    trace, violation = finding.counterexample
    seen = {len(trace.lines)}
    # A timer can fire during a long series of writes. A short series has to wait for it.
    wait = CaptureDelayPasses()
    is_in_copy = violation.mismatch is not None and violation.mismatch.part is Part.COPY
    is_by_timer = is_in_copy and trace.lines[-1].event.traits.is_write
    ending = (wait,) if is_by_timer and wait in finding.execution.program.events else ()
    for header, lines in coarse_subtraces(trace.header, trace.lines, violation, trace.lines):
        calls = calls_of(lines)
        if len(lines) not in seen and not is_mostly_writes(calls):
            seen.add(len(lines))
            start = ResetParams(header.cluster, header.registry, header.containers)
            yield Program(start, (*calls, *ending))
