"""Try other meanings for the errors of requests, if the likeliest ones do not explain a trace."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Final

from clusckpt.oracle.decision.result import Decision
from clusckpt.oracle.preparation.request_errors import (
    AS_LOGGED,
    REFUSED,
    Meaning,
    WithRequestErrors,
)

_MAX_OTHER_MEANINGS: Final = 12
"""How often a trace is checked again with another meaning for the error of one request."""

_NEAREST_ERRORS: Final = 3
"""Only this many errors before a violation get another meaning."""


class ErrorSearch:
    """A greedy search for the meanings of errors under which a trace gets furthest."""

    def __init__(
        self,
        check: Callable[[WithRequestErrors], Decision],
        first: WithRequestErrors,
        meanings: Mapping[int, Sequence[Meaning]],
        done: Decision,
    ) -> None:
        """Start from `done`, which is what `check` has returned for the lines `first`."""
        self._check = check
        self._lines = first.lines
        self._meanings = meanings
        self._done = done
        self._chosen = {number: first.meanings.get(number, REFUSED) for number in meanings}
        self._tried = [self._chosen]

    def best(self) -> Decision:
        """Try the likeliest meanings, the statuses as they are, and then one change at a time."""
        self._try({number: own[0] for number, own in self._meanings.items()})
        self._try(
            {n: AS_LOGGED if AS_LOGGED in own else own[0] for n, own in self._meanings.items()}
        )
        while any(map(self._try, self._changes())):
            pass
        return self._done

    def _changes(self) -> Iterator[dict[int, Meaning]]:
        """Yield the choices that differ in one of the last errors before the violation."""
        ordinary = self._done.deciding.ordinary
        if ordinary.violation is None:
            return
        taken = (line.number for line in (ordinary.run or ()))
        reached = {*taken} if ordinary.run else range(ordinary.violation.line + 1)
        earlier = [number for number in self._meanings if number in reached]
        for number in reversed(earlier[-_NEAREST_ERRORS:]):
            yield from (self._chosen | {number: other} for other in self._meanings[number])

    def _try(self, chosen: dict[int, Meaning]) -> bool:
        """Check one choice, and return whether it is the best so far."""
        is_over = self._done.has_passed_outright or len(self._tried) > _MAX_OTHER_MEANINGS
        if is_over or chosen in self._tried:
            return False
        self._tried.append(chosen)
        done = self._check(WithRequestErrors(self._lines, chosen))
        if self._is_stuck_at_error(done) or _merit(done) <= _merit(self._done):
            return False
        self._done = done
        self._chosen = chosen
        return True

    def _is_stuck_at_error(self, done: Decision) -> bool:
        """Return whether the model has no place for an error that was taken as logged."""
        report = done.judgement.deciding_report
        if report.violation:
            return report.violation.is_about_status and report.violation.line in self._meanings
        rest = (report.run or ())[report.accepted :]
        return not done.has_passed and bool(rest) and rest[0].number in self._meanings


def _merit(done: Decision) -> tuple[object, ...]:
    """Return a key by which a pass without an assumption is better than any other decision."""
    return done.progress, done.has_passed_outright, done.deciding.ordinary.explained
