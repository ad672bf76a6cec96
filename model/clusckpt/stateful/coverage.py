"""What the examples of one Hypothesis run could have refuted, and warnings about the rest.

Hypothesis has no hook for the end of a run. The pytest plugin therefore takes the reports after
each test, and any that are left are printed when Python exits.
"""

import atexit
import sys
import warnings
from collections.abc import Collection
from dataclasses import dataclass, field
from typing import Final

from clusckpt_spec.register import RuleID

_SUBJECTS: Final = {"capture": RuleID.CAPTURE_ONLINE, "restore": RuleID.RESTORE_BEFORE_ONLINE}
_CLUSTER_ADVICE: Final = (
    "use a `cluster` with two or more nodes and a resource that has a registry checkpoint, "
    "and run more examples or steps"
)


class CoverageWarning(UserWarning):
    """A machine passed without testing capture or restore."""


@dataclass(eq=False)
class Coverage:
    """The calls that the examples of a run made, and the rules that they could have refuted."""

    machine: str
    examples: int = 0
    calls: int = 0
    rules: set[RuleID] = field(default_factory=set)
    has_failed: bool = False
    warned: set[str] = field(default_factory=set)

    def warn(self, subject: str, advice: str) -> None:
        """Warn once that capture or restore is not tested."""
        if subject in self.warned:
            return
        self.warned.add(subject)
        message = f"{self.machine} does not test {subject} ({_SUBJECTS[subject]}): {advice}"
        try:
            warnings.warn(message, CoverageWarning, stacklevel=2)
        except CoverageWarning:  # `-W error` must not fail a test that found no violation
            sys.stderr.write(f"CoverageWarning: {message}\n")

    def __str__(self) -> str:
        tested = ", ".join(rule for rule in RuleID if rule in self.rules) or "no rule"
        untested = [subject for subject, rule in _SUBJECTS.items() if rule not in self.rules]
        return (
            f"{self.machine}: {self.examples} examples with {self.calls} calls could have refuted "
            f"{tested}" + (f". Not tested: {' and '.join(untested)}" if untested else "")
        )


def missing_for_capture(left_out: Collection[str], *, needs_wait: bool, needs_exit: bool) -> str:
    """Return the methods that a system lacks for a test of capture, or an empty string.

    >>> missing_for_capture(["wait", "crash", "fail"], needs_wait=True, needs_exit=True)
    'wait(), and crash() or fail()'
    """
    missing = ["wait()"] if needs_wait and "wait" in left_out else []
    if needs_exit and {"crash", "fail"} <= {*left_out}:
        missing.append("crash() or fail()")
    return ", and ".join(missing)


UNREPORTED: Final[list[Coverage]] = []
"""The runs that have started since the last call of `take_reports`."""


def take_reports() -> list[str]:
    """Return a line for each run that passed since the last call, and warn about its gaps."""
    passed = [coverage for coverage in UNREPORTED if not coverage.has_failed]
    UNREPORTED.clear()
    for coverage in passed:
        for subject, rule in _SUBJECTS.items():
            if rule not in coverage.rules:
                coverage.warn(subject, _CLUSTER_ADVICE)
    return [*map(str, passed)]


@atexit.register
def _print_reports() -> None:
    sys.stderr.writelines(f"{line}\n" for line in take_reports())
