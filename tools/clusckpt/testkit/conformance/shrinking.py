"""Shrink a failure by running smaller programs on the system, within a limit on resets."""

import sys
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from itertools import islice
from typing import Final

from clusckpt.files.secondary_output import secondary_output
from clusckpt.oracle.minimization.minimize import coarse_subtraces
from clusckpt.testkit.conformance.checked_run import Execution
from clusckpt.testkit.conformance.program import Program, shrink_program
from clusckpt.testkit.conformance.result import Finding
from clusckpt.testkit.conformance.session import SystemLost, broken_rule
from clusckpt_spec.formats.adapter import ResetParams

TERMINAL_INTERVAL: Final = 2.0
LOG_INTERVAL: Final = 10.0
"""The minimum number of seconds between two lines of progress."""

MAX_GUESSES: Final = 4
"""How many programs are derived from the failing trace, before calls are removed by bisection."""


def progress_lines() -> Callable[[str], None]:
    """Return a function that prints a line of progress to standard error, if one is due."""
    began = last = time.monotonic()

    def show(text: str) -> None:
        nonlocal last
        with suppress(AttributeError, OSError, ValueError):  # standard error is closed
            # A progress bar replaces standard error with a proxy.
            is_terminal = getattr(sys.stderr, "rich_proxied_file", sys.stderr).isatty()
            if time.monotonic() - last >= (TERMINAL_INTERVAL if is_terminal else LOG_INTERVAL):
                last = time.monotonic()
                sys.stderr.write(f"{text}, {last - began:.0f} s\n")
                sys.stderr.flush()

    return show


class _LimitReached(Exception):
    """Shrinking has used up its resets, or the time of the run."""


class Shrinker:
    """Shrinks the failures of one run. After Ctrl-C, or if the system is lost, it runs nothing."""

    def __init__(self, max_resets: int, is_late: Callable[[], bool] = lambda: False) -> None:
        """Set the limit for each failure. With 0, a failure is only run once more."""
        self._max_resets, self._is_late = max_resets, is_late
        self.interrupted = self.lost = False

    def shrunk(self, finding: Finding, run: Callable[[Program], Execution]) -> Finding:
        """Return a finding with the smallest program found, and whether it is reproducible.

        Args:
            finding: the failure as it first occurred.
            run: resets the system and executes a program.
        """
        if self.interrupted or self.lost:
            return replace(finding, steady=not self.lost)
        best, resets, show = finding, 0, progress_lines()

        def reproduces(program: Program) -> bool:
            nonlocal best
            execution = run(program)
            if fails := broken_rule(execution.violation) is finding.rule:
                best = replace(best, execution=execution)
            return fails

        def still_fails(program: Program) -> bool:
            nonlocal resets
            if resets >= self._max_resets or self._is_late():
                raise _LimitReached
            calls = len(best.execution.trace.lines)
            show(
                f"shrinking {best.rule}: {calls} calls left, {resets} of {self._max_resets} resets"
            )
            resets += 1
            return reproduces(program)

        steady, is_cut_short = True, True
        try:
            steady = reproduces(finding.execution.program)
            if steady and self._max_resets:
                with secondary_output(
                    "shrink a violation", requested=False, reraise=(SystemLost, _LimitReached)
                ):
                    guesses = islice(_related_programs(best), MAX_GUESSES)
                    start = next(filter(still_fails, guesses), best.execution.program)
                    steady = reproduces(shrink_program(start, still_fails))
            is_cut_short = False
        except _LimitReached:
            pass
        except SystemLost:
            self.lost, steady = True, False
        except KeyboardInterrupt:
            self.interrupted = True
        return replace(best, steady=steady, is_partly_shrunk=is_cut_short)


def _related_programs(finding: Finding) -> Iterator[Program]:
    """Yield programs with only the calls that the violation seems to depend on, shortest first.

    The trace suggests them without a reset, and one of them usually saves most of the bisection.
    """
    trace, violation = finding.counterexample
    seen = {len(trace.lines)}
    for header, lines in coarse_subtraces(trace.header, trace.lines, violation, trace.lines):
        if len(lines) not in seen:
            seen.add(len(lines))
            start = ResetParams(header.cluster, header.registry, header.containers)
            yield Program(start, tuple(line.event for line in lines))
