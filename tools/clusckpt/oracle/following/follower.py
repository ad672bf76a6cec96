"""Followers: check a trace line by line while tracking the set of possible states.

The Cluster service takes internal steps that a trace need not record, such as restoring a
checkpoint, completing an online or failing over a group. A follower considers all of them before
and after every event.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from msgspec.structs import replace

from clusckpt.oracle.common import steps
from clusckpt.oracle.common.budget import OutOfWork, is_out_of_work
from clusckpt.oracle.common.candidates import (
    MAX_CANDIDATES,
    NO_PROVENANCE,
    Candidate,
    NoLikelyState,
    TooManyCandidates,
)
from clusckpt.oracle.common.partial_order import ONLINE
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.common.reasons import Reason, out_of_work, too_many_states
from clusckpt.oracle.following.explicit.state_set import ExplicitStates, StateSet
from clusckpt.oracle.following.rejection import FollowerResult, Rejection, broken_guard
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_model.initial import initial_state
from clusckpt_model.names import Folded
from clusckpt_model.rules import Rulebook
from clusckpt_model.steps.restore import TooManyOrders
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MAX_NAMED_RESOURCES: Final = 6
"""The most resources that the advice for an undecided trace names. The rest are counted."""

MAX_VIOLATIONS: Final = 100
"""A follower stops after this many violations."""


@dataclass
class Progress[States: StateSet]:
    """Everything about a follower that changes as it reads lines.

    `explained` counts the lines before the first violation. `why_undecided` is set once the
    verdict is undecided. `calls` has the group of each call that is in progress, by its thread.
    """

    states: States
    explained: int = 0
    rejections: tuple[Rejection, ...] = ()
    why_undecided: Reason | None = None
    last_observation: Observation | None = None
    calls: Mapping[int, Folded] = field(default_factory=dict)


class BaseFollower[States: StateSet](ABC):
    """Checks a trace line by line under one reading, with any representation of the state set.

    By default, the first violation ends the check. With `keep_going`, the follower accepts the
    violating line as a fact and checks the later lines from there.
    """

    def __init__(
        self, header: Header, rules: Rulebook, now: Progress[States], *, keep_going: bool
    ) -> None:
        """Start with the cluster of the header."""
        self._header = header
        self._rules = rules
        self._max_rejections = MAX_VIOLATIONS if keep_going else 1
        self._now = now

    @property
    def has_ended(self) -> bool:
        """Whether the result is final: it is undecided or has reached the violation limit."""
        return bool(self._now.why_undecided) or len(self._now.rejections) >= self._max_rejections

    @property
    def has_rejections(self) -> bool:
        """Whether any line so far violates a rule."""
        return bool(self._now.rejections)

    @property
    def breadth(self) -> int:
        """The size of the state set, as a measure of the work that one more line takes."""
        return self._now.states.breadth

    def rejection_if_next(self, line: TraceLine) -> Rejection | None:
        """Return the rejection that a line would cause if it came next, without consuming it.

        Raises:
            TooManyCandidates: if the number of possible states exceeds the limit.
            TooManyOrders: if bringing a resource online has too many possible outcomes.
        """
        return self._apply(line)[1]

    def follow(self, line: TraceLine) -> None:
        """Check one more line or step, unless the result is final."""
        if isinstance(line, steps.Step):
            self._begin_step(line)
        self._follow(line)

    def _begin_step(self, step: steps.Step) -> None:
        if step.broken and not self.has_ended:
            self._now.rejections += (broken_guard(step),)
            self._max_rejections = 1  # No state of the model is near such a cluster.
        if step.opens or step.closes:
            calls = self._now.calls = dict(self._now.calls)
            if step.opens:
                calls[step.thread] = step.opens
            else:
                calls.pop(step.thread, None)

    def _takes_shortcut(self, _line: TraceLine, /) -> bool:
        """Accept a line without the model if that is possible, and return whether it was."""
        return False

    def _follow(self, line: TraceLine) -> None:
        if self._takes_shortcut(line) or self.has_ended:
            return
        try:
            states, rejection = self._apply(line)
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, line)
            return
        self._now.states = states
        self._now.last_observation = line.observed
        if rejection is not None:
            self._now.rejections += (rejection,)
        self._now.explained += not self._now.rejections

    def _apply(self, line: TraceLine) -> tuple[States, Rejection | None]:
        """Return the states after a line, and the rejection if none matches."""
        return self._now.states.after(line, self._now.last_observation)

    def follow_all(self, lines: Iterable[TraceLine]) -> FollowerResult:
        """Check a trace until its result is final, and return the result."""
        self.can_reread(lines)
        for line in lines:
            self.follow(line)
            if self.has_ended:
                break
        return self.result()

    def can_reread(self, lines: Iterable[TraceLine]) -> None:  # noqa: B027 - optional
        """Name the lines that will be followed, for a follower that may read them again."""

    def expect_steps(self, expected: Sequence[TraceLine]) -> None:  # noqa: B027 - optional
        """Name the steps of a run of the guards, which will be followed in this order."""

    @property
    def unaccepted(self) -> int:
        """How many lines were not accepted."""
        return len(self._now.rejections) + bool(self._now.why_undecided)

    def _give_up(self, reason: Exception, line: TraceLine) -> None:
        """Leave the verdict undecided. A search that ran out of work may give another reason."""
        self._now.why_undecided = (
            out_of_work(line.number) if is_out_of_work() else self._would_decide(reason, line)
        )

    @abstractmethod
    def _would_decide(self, reason: Exception, line: TraceLine, /) -> Reason:
        """Return why a trace is undecided at a line, and how to get a verdict."""

    def result(self) -> FollowerResult:
        """Return the verdict on the lines so far."""
        kind = VerdictKind.UNDECIDED if self._now.why_undecided else VerdictKind.CONFORMS
        return FollowerResult(
            self._rules.reading.name,
            VerdictKind.VIOLATES if self._now.rejections else kind,
            self._now.explained,
            self._now.rejections,
            None if self._now.rejections else self._now.why_undecided,
        )


class Follower(BaseFollower[ExplicitStates]):
    """The reference follower. It lists every state, so its cost is exponential in the roots."""

    def __init__(self, header: Header, rules: Rulebook, *, keep_going: bool = False) -> None:
        """Start with the cluster of the header."""
        start = Candidate(initial_state(header), NO_PROVENANCE)
        states = ExplicitStates([start], rules, is_settled(header))
        now = Progress(states)
        super().__init__(header, rules, now, keep_going=keep_going)

    @property
    def candidates(self) -> list[Candidate]:
        """The states that remain possible."""
        return self._now.states.candidates

    def _would_decide(self, _reason: Exception, line: TraceLine, /) -> Reason:
        """Return why a trace is undecided at a line, and how to get a verdict."""
        seen = line.observed or Observation()
        unseen = [
            resource.name
            for resource in self._header.cluster.resources
            if resource.name not in seen.states
        ]
        states = {**dict.fromkeys(unseen, ONLINE), **seen.states}
        try:
            self.rejection_if_next(replace(line, observed=replace(seen, states=states)))
        except UNDECIDED_ERRORS:
            return over_state_limit(line)
        return over_state_limit(line, unseen)


UNDECIDED_ERRORS: Final = (TooManyCandidates, TooManyOrders, NoLikelyState, OutOfWork)
"""The exceptions that stop a follower and leave the verdict undecided."""


def over_state_limit(line: TraceLine, unseen: Sequence[str] = ()) -> Reason:
    """Return the reason for exceeding the state limit, with advice on how to get a verdict.

    Args:
        line: the first line that could not be checked.
        unseen: the resources whose states it would be enough to observe after that line.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> over_state_limit(TraceLine(7, NodeCrash("N1")), ["A", "B"]).remedy.check
    'to get a verdict, record the states of A, B at that line'
    """
    problem = f"more than {MAX_CANDIDATES} states remain possible at line {line.number}"
    if not unseen:
        return too_many_states(problem, "trace fewer resources or observe them more often")
    more = (
        f" and {len(unseen) - MAX_NAMED_RESOURCES} more"
        if len(unseen) > MAX_NAMED_RESOURCES
        else ""
    )
    names = ", ".join(unseen[:MAX_NAMED_RESOURCES])
    return too_many_states(problem, f"record the states of {names}{more} at that line")
