"""Followers: check a trace line by line while tracking the set of possible states.

The Cluster service takes internal steps that a trace need not record, such as restoring a
checkpoint, completing an online or failing over a group. A follower considers all of them before
and after every event.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from functools import partial
from operator import attrgetter
from typing import Final, Generic, Self, TypeVar, cast

from msgspec.structs import replace

from clusckpt.oracle.common import steps
from clusckpt.oracle.common.budget import OutOfWork, is_out_of_work, out_of_work_message
from clusckpt.oracle.common.candidates import (
    MAX_CANDIDATES,
    NO_PROVENANCE,
    Candidate,
    NoLikelyState,
    TooManyCandidates,
)
from clusckpt.oracle.common.partial_order import ONLINE
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.following.explicit.state_set import ExplicitStates, States
from clusckpt.oracle.following.missing.backtracking import backtrack
from clusckpt.oracle.following.missing.exhaustive import can_enumerate, shortest_run
from clusckpt.oracle.following.missing.log import IncompleteLog
from clusckpt.oracle.following.missing.run import (
    ExplainedLine,
    apply_lines,
    apply_with_inference,
    assumptions_of,
)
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


VARIANTS_WITH_MISSING: Final = (
    "no missing events explain line {} if every call took effect at once; to get a verdict, log "
    'the missing events and remove "missing" from the header'
)

_T = TypeVar("_T")

RunSearch = Callable[[States], tuple[States, list[ExplainedLine]] | None]
"""Takes the initial states, and returns a run with the states after it, if it finds one."""


@dataclass
class Progress(Generic[States]):
    """Everything about a follower that changes as it reads lines.

    `explained` counts the lines before the first violation. `why_undecided` is set once the
    verdict is undecided. `calls` has the group of each call that is in progress, by its thread.
    """

    states: States
    log: IncompleteLog
    explained: int = 0
    rejections: tuple[Rejection, ...] = ()
    why_undecided: str = ""
    last_observation: Observation | None = None
    calls: Mapping[int, Folded] = field(default_factory=dict)


class BaseFollower(ABC, Generic[States]):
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
        if self._header.missing:
            self.follow_window((line,))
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

    def can_reread(self, lines: Iterable[TraceLine]) -> None:
        """Name the lines that will be followed, for a follower that may read them again."""

    def expect_steps(self, expected: Sequence[TraceLine]) -> None:
        """Name the steps of a run of the guards, which will be followed in this order."""

    @property
    def unaccepted(self) -> int:
        """How many lines were not accepted."""
        return len(self._now.rejections) + bool(self._now.why_undecided)

    def follow_incomplete(self, ways: Mapping[int, Sequence[steps.Step]]) -> FollowerResult:
        """Check a history with missing events. Each call takes effect, and does so at once."""
        taken = [choice[0] for choice in ways.values()]
        for window in steps.windows(taken):
            self.follow_window(window)
        if self._now.rejections and any(len(choice) > 1 for choice in ways.values()):
            self._now.why_undecided = VARIANTS_WITH_MISSING.format(self._now.rejections[0].line)
            self._now.rejections = ()
        log = self._now.log
        places = dict.fromkeys([*(step.index for step in log.run), *range(len(taken))])
        return self.result().of_run([taken[place] for place in places])

    def follow_window(self, window: Sequence[TraceLine]) -> None:
        """Check lines of unknown order in a log with missing events; see `missing`."""
        if self.has_ended:
            return
        log = self._now.log
        first = len(self._now.log.lines)
        log.lines += window
        for index, line in enumerate(window, first):
            try:
                found = self._attempt(partial(self._next_step, index), [line])
            except UNDECIDED_ERRORS as reason:
                self._give_up(reason, line)
                return
            if found is not None:
                self._now.states = found[0]
                self._now.last_observation = line.observed
                log.run.append(found[1])
                self._now.explained += not self._now.rejections
            elif self._recover(index) or self.has_ended:
                return

    def _next_step(self, index: int, states: States) -> tuple[States, ExplainedLine] | None:
        line = self._now.log.lines[index]
        if (after := apply_lines(states, [line])) is not None:
            return after, ExplainedLine(index)
        return apply_with_inference(states, index, line, self._header.missing)

    def _recover(self, index: int) -> bool:
        """Handle a line that the run rejects. Return whether another run explains every line."""
        log = self._now.log
        line = self._now.log.lines[index]
        rejection = None
        with suppress(*UNDECIDED_ERRORS):
            # A subclass may have accepted lines on its own, and then the log is not whole.
            if self._now.explained == index or self._now.rejections:
                rejection = log.impossible_observation(log.lines[index:], self.rejection_if_next)
            if not rejection and self._now.explained == index and not self._now.rejections:
                is_explained, rejection = self._search(index)
                if is_explained:
                    return True
        if rejection is not None:
            self._now.rejections += (rejection,)
            if rejection.line == line.number:
                with suppress(*UNDECIDED_ERRORS):
                    self._now.states = self._apply(line)[0]
                    self._now.last_observation = line.observed
                    log.run.append(ExplainedLine(index))
                    return False
        self._now.why_undecided = (
            out_of_work_message(line.number) if is_out_of_work() else log.advice(index)
        )
        return False

    def _search(self, index: int) -> tuple[bool, Rejection | None]:
        """Search from the start. Return whether a run was found, or else a proven violation."""
        log = self._now.log
        header = self._header
        if not log.start_search():
            return False, None
        if rejection := log.control_rejection(
            lambda bare, lines: self._restarted(bare).follow_all(lines)
        ):
            return False, rejection
        # Backtracking cannot show a violation, and would use up all its steps on one.
        if log.has_no_run():
            return False, self.rejection_if_next(log.lines[index])
        if self._backtrack(lambda start: backtrack(start, header, log.lines, log.run, index)):
            return True, None
        return self._search_exhaustively(index)

    def _search_exhaustively(self, index: int) -> tuple[bool, Rejection | None]:
        """Like `_search`, but try every sequence of missing events, if they can be listed."""
        log = self._now.log
        header = self._header
        if not can_enumerate(header, log.lines):
            return False, None
        run = shortest_run(header, log.lines, self._rules)
        if run is None:
            return False, self.rejection_if_next(log.lines[index])
        return self._replace_run(lambda start: log.replayed(start, run)), None

    def _backtrack(self, search: RunSearch[States]) -> bool:
        """Look for another run. The search is incomplete, so a subclass may sample its states."""
        return self._replace_run(search)

    def _replace_run(self, search: RunSearch[States], fresh: Self | None = None) -> bool:
        """Run a search on the initial states, and continue from the run that it finds, if any."""
        fresh = fresh or self._restarted(self._header)
        found = None
        with suppress(*UNDECIDED_ERRORS):
            found = fresh._attempt(search, ())  # noqa: SLF001
        if found is not None:
            self._now.states, self._now.log.run = found
            self._now.explained = len(self._now.log.run)
            self._now.last_observation = None
        return found is not None

    def _restarted(self, header: Header) -> Self:
        """Return a follower of the same kind at the start of a trace."""
        create = cast("Callable[..., Self]", type(self))
        return create(header, self._rules, keep_going=self._max_rejections > 1)

    def _attempt(self, operation: Callable[[States], _T], _lines: Sequence[TraceLine], /) -> _T:
        """Run an operation that applies some lines to the current states."""
        return operation(self._now.states)

    def _give_up(self, reason: Exception, line: TraceLine) -> None:
        """Leave the verdict undecided. A search that ran out of work may give another reason."""
        self._now.why_undecided = (
            out_of_work_message(line.number)
            if is_out_of_work()
            else self._would_decide(reason, line)
        )

    @abstractmethod
    def _would_decide(self, reason: Exception, line: TraceLine, /) -> str:
        """Return advice on how to get a verdict for a trace that is undecided at a line."""

    def result(self) -> FollowerResult:
        """Return the verdict on the lines so far."""
        kind = VerdictKind.UNDECIDED if self._now.why_undecided else VerdictKind.CONFORMS
        return FollowerResult(
            self._rules.reading.name,
            VerdictKind.VIOLATES if self._now.rejections else kind,
            self._now.explained,
            self._now.rejections,
            "" if self._now.rejections else self._now.why_undecided,
            tuple(
                sorted(
                    assumptions_of(self._now.log.run, self._now.log.lines), key=attrgetter("line")
                )
            ),
        )


class Follower(BaseFollower[ExplicitStates]):
    """The reference follower. It lists every state, so its cost is exponential in the roots."""

    def __init__(self, header: Header, rules: Rulebook, *, keep_going: bool = False) -> None:
        """Start with the cluster of the header."""
        start = Candidate(initial_state(header), NO_PROVENANCE)
        states = ExplicitStates([start], rules, is_settled(header))
        now = Progress(states, IncompleteLog(header, rules))
        super().__init__(header, rules, now, keep_going=keep_going)

    @property
    def candidates(self) -> list[Candidate]:
        """The states that remain possible."""
        return self._now.states.candidates

    def _would_decide(self, _reason: Exception, line: TraceLine, /) -> str:
        """Return advice on how to get a verdict for a trace that is undecided at a line."""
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
            return too_many_states_message(line)
        return too_many_states_message(line, unseen)


UNDECIDED_ERRORS: Final = (TooManyCandidates, TooManyOrders, NoLikelyState, OutOfWork)
"""The exceptions that stop a follower and leave the verdict undecided."""


def too_many_states_message(line: TraceLine, unseen: Sequence[str] = ()) -> str:
    """Return the message for exceeding the state limit, with advice on how to get a verdict.

    Args:
        line: the first line that could not be checked.
        unseen: the resources whose states it would be enough to observe after that line.

    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> too_many_states_message(TraceLine(7, NodeCrash("N1")), ["A", "B"]).partition("; ")[2]
    'to get a verdict, record the states of A, B at that line'
    """
    problem = f"more than {MAX_CANDIDATES} states remain possible at line {line.number}"
    if not unseen:
        return f"{problem}; to get a verdict, trace fewer resources or observe them more often"
    more = (
        f" and {len(unseen) - MAX_NAMED_RESOURCES} more"
        if len(unseen) > MAX_NAMED_RESOURCES
        else ""
    )
    names = ", ".join(unseen[:MAX_NAMED_RESOURCES])
    return f"{problem}; to get a verdict, record the states of {names}{more} at that line"
