"""Create the follower for a trace, and replay the first lines of a checked trace for watchers.

A watcher collects advice or rule coverage. It looks at a replay of its own after the verdict,
because reading the states applies deferred writes early, which can cost precision.
"""

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import Protocol

from clusckpt.messages.secondary_output import secondary_output
from clusckpt.oracle.common.policy import is_settled
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS, Follower
from clusckpt.oracle.following.rejection import FollowerResult
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats.events import (
    OfflineClusterResource,
    OnlineClusterResource,
    RestoreCheckpoint,
    Started,
)
from clusckpt_spec.formats.trace import Header, TraceLine


class FollowerFactory(Protocol):
    """Creates the follower of the full search, or that of the ordinary run."""

    def __call__(
        self, header: Header, rules: Rulebook, *, keep_going: bool = False
    ) -> ProductFollower:
        """Return a follower at the start of a trace."""


def follower_for(header: Header, rules: Rulebook, *, keep_going: bool = False) -> FactoredFollower:
    """Return a follower that knows whether the header guarantees that no resource is pending."""
    return FactoredFollower(header, rules, keep_going=keep_going, settled=is_settled(header))


def is_standard(rules: Rulebook) -> bool:
    """Return whether a rulebook has only the clauses of its reading."""
    plain = replace(rules, of_product=False, may_skip_early_restores=False, harmless_captures=False)
    return plain == rulebook(rules.reading)


def follower_for_any_rules(
    header: Header, rules: Rulebook, *, keep_going: bool = False
) -> Follower | FactoredFollower:
    """Like `follower_for`. A rulebook with clauses of its own cannot be followed root by root."""
    create = follower_for if is_standard(rules) else Follower
    return create(header, rules, keep_going=keep_going)


class Position:
    """A follower just before or just after a line. Its watchers share one sample state."""

    def __init__(
        self, follower: ProductFollower, line: TraceLine, same: Position | None = None
    ) -> None:
        """Sample nothing until a watcher asks. `same` is this position, seen from another line."""
        self.follower = follower
        self.line = line
        self._samples: dict[tuple[int, ...], ClusterState] = same._samples if same else {}  # noqa: SLF001 - same class
        self._sample: ClusterState | None = None

    @property
    def may_restore(self) -> bool:
        """Whether the line can cause or reveal a restore.

        A bare offline request cannot, and nor can what a start implies before it is online.
        """
        line = self.line
        if isinstance(line, Step) and line.planned:
            return isinstance(line.planned, RestoreCheckpoint)
        if isinstance(line, Step) and line.source and isinstance(line.source.event, Started):
            return isinstance(line.event, OnlineClusterResource)
        return line.observed is not None or not isinstance(line.event, OfflineClusterResource)

    def sample(self) -> ClusterState:
        """Return the most advanced state of the components that the line involves."""
        if self._sample is None:
            line = self.line
            if isinstance(line, Step) and line.planned:
                line = TraceLine(line.number, line.planned)
            parts = tuple(self.follower.inspect(lambda states: states.route(line).components, line))
            if parts not in self._samples:
                self._samples[parts] = self.follower.sample(line)
            self._sample = self._samples[parts]
        return self._sample


class Watcher(Protocol):
    """Collects something other than the verdict. `is_done` stops the calls."""

    is_done: bool

    def before(self, position: Position) -> None:
        """Look at the states before a line."""

    def after(self, position: Position) -> None:
        """Look at the states after a line."""

    def finish(self, follower: ProductFollower, /) -> None:
        """Look at the final states. It is called only if the watcher saw every line."""


def follow_watched(
    follower: ProductFollower, lines: Iterable[TraceLine], watchers: Sequence[Watcher]
) -> FollowerResult:
    """Replay lines of known order until the watchers are done; return the result so far."""
    follower.can_reread(lines)
    rest = iter(lines)
    position = None
    while watchers := [watcher for watcher in watchers if not watcher.is_done]:
        line = next(rest, None)
        if line is None:
            _notify(watchers, "finish", follower)
            return follower.result()
        _notify(watchers, "before", Position(follower, line, position))
        follower.follow(line)
        if follower.has_ended:
            return follower.result()
        if follower.is_undecided:
            break
        position = Position(follower, line)
        _notify(watchers, "after", position)
    return follower.result()


def _notify(watchers: Sequence[Watcher], method: str, argument: object) -> None:
    """Call each watcher. One that fails is done, and does not cost the verdict."""
    for watcher in watchers:
        if watcher.is_done:
            continue
        with secondary_output("collect advice or rule coverage", requested=False) as attempt:
            try:
                getattr(watcher, method)(argument)
            except UNDECIDED_ERRORS:
                watcher.is_done = True
        watcher.is_done |= attempt.failed
