"""Followers: check a trace line by line while tracking the set of possible states.

The Cluster service takes internal steps that a trace need not record, such as restoring a
checkpoint, completing an online or failing over a group. A follower considers all of them before
and after every event.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import partial
from operator import attrgetter
from typing import Final, Generic, Self, TypeVar, cast

from msgspec.structs import replace

from clusckpt.core.initial import initial_state
from clusckpt.core.rules import Rulebook
from clusckpt.core.steps.restore import TooManyOrders
from clusckpt.oracle.budget import OutOfWork, is_out_of_work, out_of_work_message
from clusckpt.oracle.candidates import (
    MAX_CANDIDATES,
    NO_PROVENANCE,
    Candidate,
    NoLikelyState,
    TooManyCandidates,
)
from clusckpt.oracle.clock_skew import (
    OrderSearch,
    Window,
    apply_in_every_order,
    reordered_runs,
    skew_windows,
)
from clusckpt.oracle.missing.backtracking import backtrack
from clusckpt.oracle.missing.exhaustive import can_enumerate, shortest_run
from clusckpt.oracle.missing.log import IncompleteLog
from clusckpt.oracle.missing.run import Step, apply_lines, apply_with_inference, assumptions_of
from clusckpt.oracle.partial_order import ONLINE
from clusckpt.oracle.state_set import ExplicitStates, States
from clusckpt.oracle.verdict import Report, VerdictKind, Violation
from clusckpt_spec.formats.trace import Header, Observation, TraceLine

MAX_NAMED_RESOURCES: Final = 6
"""The most resources that the advice for an undecided trace names. The rest are counted."""

MAX_VIOLATIONS: Final = 100
"""A follower stops after this many violations."""


_T = TypeVar("_T")

RunSearch = Callable[[States], tuple[States, list[Step]] | None]
"""Takes the initial states, and returns a run with the states after it, if it finds one."""


class BaseFollower(ABC, Generic[States]):
    """Checks a trace line by line under one reading, with any representation of the state set.

    By default, the first violation ends the check. With `keep_going`, the follower accepts the
    violating line as a fact and checks the later lines from there.
    """

    def __init__(
        self, header: Header, rules: Rulebook, states: States, *, keep_going: bool
    ) -> None:
        """Start with the cluster of the header."""
        self._header, self._rules, self._states = header, rules, states
        self._max_violations = MAX_VIOLATIONS if keep_going else 1
        self._explained = 0
        self._violations: list[Violation] = []
        self._log = IncompleteLog(header, rules)
        self._order: list[int] = []
        self._partly_searched: Window = ()
        self._decisive = ""
        self._last_observation: Observation | None = None

    @property
    def has_ended(self) -> bool:
        """Whether the report is final: it is undecided or has reached the violation limit."""
        return bool(self._decisive) or len(self._violations) >= self._max_violations

    @property
    def has_violations(self) -> bool:
        """Whether any line so far violates a rule."""
        return bool(self._violations)

    @property
    def breadth(self) -> int:
        """The size of the state set, as a measure of the work that one more line takes."""
        return self._states.breadth

    def violation_if_next(self, line: TraceLine) -> Violation | None:
        """Return the violation that a line would cause if it came next, without consuming it.

        Raises:
            TooManyCandidates: if the number of possible states exceeds the limit.
            TooManyOrders: if bringing a resource online has too many possible outcomes.
        """
        return self._apply(line)[1]

    def follow(self, line: TraceLine) -> None:
        """Check one more line, unless the report is final."""
        if self.has_ended:
            return
        if self._header.missing:
            self._follow_incomplete((line,))
            return
        try:
            states, violation = self._apply(line)
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, line)
            return
        if violation is not None and self._partly_searched:
            self._decisive = too_many_orders_message(self._partly_searched, line)
            return
        self._states, self._last_observation = states, line.observed
        if violation is not None:
            self._violations.append(violation)
        self._explained += not self._violations

    def _apply(self, line: TraceLine) -> tuple[States, Violation | None]:
        return self._attempt(partial(self._after, line), [line])

    def _after(self, line: TraceLine, states: States) -> tuple[States, Violation | None]:
        """Return the states after a line, and the violation if none matches."""
        return states.after(line, self._last_observation)

    def follow_all(self, lines: Iterable[TraceLine]) -> Report:
        """Check a trace until its report is final, and return the report."""
        for window in skew_windows(lines, self._header.skew):
            self.follow_window(window)
            if self.has_ended:
                break
        return self.report()

    def follow_window(self, window: Window) -> None:
        """Check a window of lines whose order is unknown, in every possible order."""
        if self.has_ended:
            return
        if self._header.missing:
            self._follow_incomplete(window)
            return
        while window and not self.has_ended:
            if len(window) > 1:
                window = self._follow_orders(window)
            if window:
                self.follow(window[0])
                if self._header.skew is not None:
                    self._order.append(window[0].number)
                window = window[1:]

    def _follow_orders(self, window: Window) -> Window:
        """Follow as many lines as any order allows, and return the rest."""
        search = partial(apply_in_every_order, window=window, skew=self._header.skew)
        found: OrderSearch[States]
        try:
            try:
                found = self._attempt(search, window)
            except TooManyCandidates:
                found = self._attempt(partial(search, first_only=True), window)
        except UNDECIDED_ERRORS as reason:
            self._give_up(reason, window[-1])
            return ()
        if len(found.rest) < len(window):
            self._states, self._last_observation = found.states, None
        self._explained += 0 if self._violations else len(window) - len(found.rest)
        rest = set(map(id, found.rest))
        self._order += [line.number for line in found.order or window if id(line) not in rest]
        if not found.is_complete:
            self._partly_searched = window
        return found.rest

    def _follow_incomplete(self, window: Window) -> None:
        """Check a window of a log with missing events; `oracle.missing` describes the method."""
        log, first = self._log, len(self._log.lines)
        log.lines += window
        for index, line in enumerate(window, first):
            try:
                found = self._attempt(partial(self._next_step, index), [line])
            except UNDECIDED_ERRORS as reason:
                self._give_up(reason, line)
                return
            if found is not None:
                self._states, self._last_observation = found[0], line.observed
                log.run.append(found[1])
                self._explained += not self._violations
            elif self._recover(index) or self.has_ended:
                return

    def _next_step(self, index: int, states: States) -> tuple[States, Step] | None:
        line = self._log.lines[index]
        if (after := apply_lines(states, [line])) is not None:
            return after, Step(index)
        return apply_with_inference(states, index, line, self._header.missing)

    def _recover(self, index: int) -> bool:
        """Handle a line that the run rejects. Return whether another run explains every line."""
        log, line = self._log, self._log.lines[index]
        violation = None
        with suppress(*UNDECIDED_ERRORS):
            # A subclass may have accepted lines on its own, and then the log is not whole.
            if self._explained == index or self._violations:
                violation = log.impossible_observation(log.lines[index:], self.violation_if_next)
            if not violation and self._explained == index and not self._violations:
                is_explained, violation = self._search(index)
                if is_explained:
                    return True
        if violation is not None:
            self._violations.append(violation)
            if violation.line == line.number:
                with suppress(*UNDECIDED_ERRORS):
                    self._states, self._last_observation = self._apply(line)[0], line.observed
                    log.run.append(Step(index))
                    return False
        self._decisive = out_of_work_message(line.number) if is_out_of_work() else log.advice(index)
        return False

    def _search(self, index: int) -> tuple[bool, Violation | None]:
        """Search from the start. Return whether a run was found, or else a proven violation."""
        log, header = self._log, self._header
        if not log.start_search():
            return False, None
        if violation := log.control_violation(
            lambda bare, lines: self._restarted(bare).follow_all(lines)
        ):
            return False, violation
        if self._backtrack(lambda start: backtrack(start, header, log.lines, log.run, index)):
            return True, None
        if not can_enumerate(header, log.lines):
            return False, None
        run = shortest_run(header, log.lines, self._rules)
        if run is None:
            return False, self.violation_if_next(log.lines[index])
        return self._replace_run(lambda start: log.replayed(start, run)), None

    def _backtrack(self, search: RunSearch[States]) -> bool:
        """Look for another run. The search is incomplete, so a subclass may sample its states."""
        return self._replace_run(search)

    def _replace_run(self, search: RunSearch[States], fresh: Self | None = None) -> bool:
        """Run a search on the initial states, and continue from the run that it finds, if any."""
        fresh, found = fresh or self._restarted(self._header), None
        with suppress(*UNDECIDED_ERRORS):
            found = fresh._attempt(search, ())  # noqa: SLF001
        if found is not None:
            self._states, self._log.run = found
            self._explained, self._last_observation = len(self._log.run), None
        return found is not None

    def _continue_from(self, other: Self) -> None:
        """Take over the progress of another follower of the same trace. Subclasses extend it."""
        self._states, self._last_observation = other._states, other._last_observation
        self._explained, self._violations = other._explained, other._violations
        self._log, self._order = other._log, other._order
        self._partly_searched, self._decisive = other._partly_searched, other._decisive

    def _restarted(self, header: Header) -> Self:
        """Return a follower of the same kind at the start of a trace."""
        create = cast("Callable[..., Self]", type(self))
        return create(header, self._rules, keep_going=self._max_violations > 1)

    def _attempt(self, operation: Callable[[States], _T], _lines: Sequence[TraceLine], /) -> _T:
        """Run an operation that applies some lines to the current states."""
        return operation(self._states)

    def _give_up(self, reason: Exception, line: TraceLine) -> None:
        """Leave the verdict undecided. A search that ran out of work may give another reason."""
        self._decisive = (
            out_of_work_message(line.number)
            if is_out_of_work()
            else self._would_decide(reason, line)
        )

    @abstractmethod
    def _would_decide(self, reason: Exception, line: TraceLine, /) -> str:
        """Return advice on how to get a verdict for a trace that is undecided at a line."""

    def report(self) -> Report:
        """Return the verdict on the lines so far."""
        kind = VerdictKind.UNDECIDED if self._decisive else VerdictKind.CONFORMS
        return Report(
            self._rules.reading.name,
            VerdictKind.VIOLATES if self._violations else kind,
            self._explained,
            tuple(self._violations),
            "" if self._violations else self._decisive,
            tuple(sorted(assumptions_of(self._log.run, self._log.lines), key=attrgetter("line"))),
            tuple(reordered_runs(self._order or self._log.order())),
        )


class Follower(BaseFollower[ExplicitStates]):
    """The reference follower. It lists every state, so its cost is exponential in the roots."""

    def __init__(self, header: Header, rules: Rulebook, *, keep_going: bool = False) -> None:
        """Start with the cluster of the header."""
        states = ExplicitStates([Candidate(initial_state(header), NO_PROVENANCE)], rules)
        super().__init__(header, rules, states, keep_going=keep_going)

    @property
    def candidates(self) -> list[Candidate]:
        """The states that remain possible."""
        return self._states.candidates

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
            self.violation_if_next(replace(line, observed=replace(seen, states=states)))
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


def too_many_orders_message(window: Window, line: TraceLine) -> str:
    """Return the message for a rejected line after a window of which some orders were not tried."""
    return (
        f"no order that was tried explains line {line.number}, but the {len(window)} lines "
        f"starting at line {window[0].number} have too many possible orders to try all; to get a "
        "verdict, synchronize the clocks and reduce the skew in the header"
    )
