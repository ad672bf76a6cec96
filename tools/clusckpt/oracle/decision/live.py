"""Check a system line by line while it runs. A rejection goes to `decide`."""

from collections.abc import Callable
from contextlib import nullcontext, suppress
from dataclasses import replace

from clusckpt.files.traces.trace_line import is_extended
from clusckpt.oracle.blame.causes import with_causes
from clusckpt.oracle.blame.violations import report_of
from clusckpt.oracle.common.budget import OutOfWork, default_budget, work_budget
from clusckpt.oracle.common.policy import Policy
from clusckpt.oracle.decision.judgement import Judgement, JudgementKind
from clusckpt.oracle.decision.open_choices import undecided_by_choices
from clusckpt.oracle.decision.result import Decision
from clusckpt.oracle.decision.whole_trace import BudgetedLines, decide, decide_rejected
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt.oracle.preparation.refused_writes import without_refused_write, without_refused_writes
from clusckpt.oracle.preparation.resource_failures import WithImpliedFailures
from clusckpt.oracle.preparation.whole_keys import ValueNames
from clusckpt.oracle.verdict import Report
from clusckpt_model.rules import Rulebook
from clusckpt_spec.formats.trace import Header, Trace, TraceLine

Reconsider = Callable[[Rulebook, Trace, Report], Rulebook | Report]
"""Given a rulebook that rejects a trace, returns a variant that accepts it, or else the verdict."""


class LiveCheck:
    """A growing trace, with one follower of the full search for each rulebook of a policy.

    In a history, a later line can belong before an earlier one, so its lines are only collected.
    So are those of a log with missing events, which no follower can reject.
    """

    def __init__(
        self,
        header: Header,
        policy: Policy,
        reconsider: Reconsider | None = None,
        *,
        is_lazy: bool = False,
    ) -> None:
        """Start before the first line. With `reconsider`, the check can adopt open choices.

        With `is_lazy`, a follower reads nothing as long as the ordinary run explains the lines, as
        in `decide`. That is far less work, but the caller cannot ask it for the possible states.
        """
        self._is_lazy = is_lazy
        self.header = policy.header(header)
        self.policy = policy
        self._reconsider = reconsider
        self.rulebooks = {rules.reading.name: rules for rules in policy.rulebooks}
        self.lines: list[TraceLine] = []
        self.is_history = header.skew is not None or bool(header.missing)
        self._values = ValueNames(header)
        self._learnt = 0
        self._verdicts: dict[str, Report] = {}
        self._decision: Decision | None = None
        self._has_failures = False
        self._start()

    def _start(self) -> None:
        self._spent = 0
        self._steps = list[TraceLine]()
        # A budget has caches of its own, so that other tests do not affect the count.
        with work_budget(0) if self.policy.budget else nullcontext():
            self.followers = {name: self._follower(rules) for name, rules in self.rulebooks.items()}
            self._ordinary = {
                name: OrdinaryFollower(self.header, rules).without_snapshots()
                for name, rules in self.rulebooks.items()
                if self._is_lazy
            }

    def _follower(self, rules: Rulebook) -> FactoredFollower:
        if not self.policy.calls_finish:
            return FactoredFollower(self.header, rules)
        # Finished calls leave few control states, so the high limit costs little.
        return FactoredFollower(self.header, rules, settled=True, thorough=True).without_snapshots()

    @property
    def trace(self) -> Trace:
        """The lines so far, with the header under which `check` gives them the same verdict."""
        return Trace(self.header, tuple(self.lines))

    @property
    def is_rejected(self) -> bool:
        """Whether no run explains the lines under any rulebook, whatever comes later."""
        followers = self.followers.values()
        return not self.is_history and all(follower.has_rejections for follower in followers)

    def follow(self, line: TraceLine) -> None:
        """Append a line to the trace and check it."""
        self.lines.append(line)
        line = self._plain(line)
        self._decision = None
        self.is_history |= is_extended(line)
        if self.is_history:
            return
        for step in WithImpliedFailures([line]) if self._has_failures else [line]:
            self._follow(step)
        if self.policy.assumes_failures and not self._has_failures and self.is_rejected:
            self._retry_with_failures()
        if self._reconsider:
            self._adopt_choices(self._reconsider)

    def _plain(self, line: TraceLine) -> TraceLine:
        """Return a line as the followers need it."""
        if line.observed and (line.observed.exact or line.observed.whole_tree):
            for earlier in self.lines[self._learnt :]:
                self._values.learn(earlier)
            self._learnt = len(self.lines)
            line = self._values.expanded(line)
        return without_refused_write(self.header, line)

    def _follow(self, line: TraceLine) -> None:
        factor = (self.policy.budget or 0) * len(self.followers)
        units = default_budget(len(self.lines), factor) - self._spent
        self._steps.append(line)
        with work_budget(units) if factor else nullcontext() as budget, suppress(OutOfWork):
            for name, follower in self.followers.items():
                self._ordinary.get(name, follower).follow(line)
                if name in self._ordinary and self._ordinary[name].has_ended:
                    del self._ordinary[name]
                    for step in self._steps:
                        follower.follow(step)
        self._spent += budget.spent if budget else 0

    def _retry_with_failures(self) -> None:
        """Check the lines again with the failures that they imply, as `decide` does."""
        implied = WithImpliedFailures([*map(self._plain, self.lines)])
        steps = list(implied)
        if implied.failures:
            self._has_failures = True
            self._start()
            for step in steps:
                self._follow(step)

    def _adopt_choices(self, reconsider: Reconsider) -> None:
        for name, follower in self.followers.items():
            if not follower.has_rejections or name in self._verdicts:
                continue
            other = reconsider(self.rulebooks[name], self.trace, report_of(follower.result()))
            if isinstance(other, Report):
                self._verdicts[name] = other
                continue
            self.rulebooks[name], self.followers[name] = other, self._follower(other)
            self.policy = replace(self.policy, rulebooks=tuple(self.rulebooks.values()))
            for earlier in self.lines:  # `follow_all` would assume that no line comes later
                self.followers[name].follow(self._plain(earlier))

    def decided_under(self, policy: Policy) -> Decision:
        """Check the whole trace again under some policy."""
        lines = without_refused_writes(self.header, self.lines)
        return decide(self.header, BudgetedLines(lines, policy.budget), policy)

    @property
    def decision(self) -> Decision:
        """The result of checking the whole trace again."""
        self._decision = self._decision or self.decided_under(self.policy)
        return self._decision

    @property
    def judgement_of_followers(self) -> Judgement:
        """What the followers have found, before any open choice is tried."""
        followers = self.followers | self._ordinary
        reports = {name: report_of(follower.result()) for name, follower in followers.items()}
        reports = {
            name: with_causes(PreparedTrace(self.header, self._steps, self.rulebooks[name]), report)
            for name, report in (reports | self._verdicts).items()
        }
        return Judgement(reports, tuple(reports))

    def with_open_choices(self, rejection: Judgement, units: int) -> Judgement:
        """Try the open choices on the followers' rejection, with a limited amount of work."""
        try:
            with work_budget(units):
                return self._decide_rejected(rejection)
        except OutOfWork:
            report = undecided_by_choices(rejection.deciding_report)
            return Judgement({report.reading: report}, (report.reading,))

    def _decide_rejected(self, rejection: Judgement) -> Judgement:
        trace = prepare(self.header, self.lines, self.policy.rulebooks[0])
        return decide_rejected(trace, self.policy, rejection)

    @property
    def judgement(self) -> Judgement:
        """The rules' own verdict on the lines so far."""
        found = self.judgement_of_followers
        policy = self.policy
        # The followers know neither the whole of the ordinary run nor the times of lines.
        if not (self.is_history or policy.strict) and self.header.capture_delay is None:
            if found.kind is JudgementKind.CONFORMS:
                return found
            if policy.budget is None:  # They have done the whole of the full search.
                return self._decide_rejected(found)
        decided = self.decision.judgement
        # Running out of work does not undo a violation that was found.
        return found if decided.kind is JudgementKind.UNDECIDED and self.is_rejected else decided
