"""What the examples of one Hypothesis run share: their coverage and their failures."""

from dataclasses import dataclass, field
from typing import Final

from clusckpt.stateful.coverage import UNREPORTED, Coverage
from clusckpt.stateful.internals import current_draws, current_test

_MUTATIONS: Final = 6
"""The most mutations that Hypothesis makes of one example."""


@dataclass
class Examples:
    """The record of a run. `failures` has the error of each failed example, by what it drew."""

    coverage: Coverage
    failures: dict[object, Exception] = field(default_factory=dict)
    _latest_swarm: bytes = b""
    _repeats: int = 0

    def is_mutation(self, swarm: bytes) -> bool:
        """Return whether an example is a mutation of the previous one, before any has failed.

        Hypothesis follows each new example with several that differ from it in one step. Running
        those would spend most of the budget on the same calls.
        """
        is_repeat = any(swarm) and swarm == self._latest_swarm and not self.coverage.has_failed
        self._latest_swarm, self._repeats = swarm, self._repeats + 1 if is_repeat else 0
        return 0 < self._repeats <= _MUTATIONS

    def failure(self, error: Exception | None) -> Exception | None:
        """Return the error of the present example, or that of an earlier one with the same draws.

        A background thread can make a bug show in one execution and not in the next. Hypothesis
        would stop shrinking and report a flaky test, although the violation was really observed.
        """
        draws = current_draws()
        if draws is None:
            return error
        if error is not None:
            self.failures[draws] = error
        return self.failures.get(draws)


_LATEST: Final[dict[object, Examples]] = {}
"""The latest run only, because a failure keeps its whole example alive."""


def current_examples(machine: type) -> Examples:
    """Return the record of the run in progress. Hypothesis makes a new test function for each."""
    test = current_test()
    examples = _LATEST.get(test or machine)
    if examples is None or examples.coverage not in UNREPORTED:
        examples = Examples(Coverage(machine.__name__))
        UNREPORTED.append(examples.coverage)
        _LATEST.clear()
        _LATEST[test or machine] = examples
    if test is None:  # one run cannot be told from the next
        examples.failures.clear()
    return examples
