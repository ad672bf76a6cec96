"""The interface of a follower's set of possible states, and its explicit implementation."""

from dataclasses import dataclass, replace
from typing import Protocol, Self

from clusckpt.oracle.common.candidates import Candidate
from clusckpt.oracle.following.explicit.line import apply_line
from clusckpt.oracle.following.rejection import Rejection
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import Observation, TraceLine


class StateSet(Protocol):
    """An immutable set of possible states."""

    @property
    def breadth(self) -> int:
        """A measure of the work that one more line takes."""

    def after(
        self, line: TraceLine, earlier: Observation | None = None
    ) -> tuple[Self, Rejection | None]:
        """Return the states after a line; if there are none, the nearest ones and the rejection."""

    def samples(self, line: TraceLine, /) -> list[Candidate]:
        """Return some of the states, complete in everything that a line mentions."""


@dataclass(frozen=True, slots=True)
class ExplicitStates:
    """A plain list of states: the reference that the factored form is tested against."""

    candidates: list[Candidate]
    rules: Rulebook
    settled: bool = False

    @property
    def breadth(self) -> int:
        """The number of states."""
        return len(self.candidates)

    def after(
        self, line: TraceLine, earlier: Observation | None = None
    ) -> tuple[Self, Rejection | None]:
        """Return the states after a line; if there are none, the nearest ones and the rejection."""
        candidates, rejection = apply_line(
            self.candidates, line, self.rules, earlier, settled=self.settled
        )
        return replace(self, candidates=candidates), rejection

    def samples(self, _line: TraceLine, /) -> list[Candidate]:
        """Return all states."""
        return self.candidates
