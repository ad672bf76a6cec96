"""The oracle that a test tells what its system does; as soon as a rule is broken, it says so."""

import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager

from clusckpt.files.errors import UnusableInput
from clusckpt.files.locations import FileLine
from clusckpt.files.trace_checks import ClusterNames
from clusckpt.files.trace_file import dump_trace
from clusckpt.files.trace_line import line_of
from clusckpt.oracle import Judgement, JudgementKind, Report
from clusckpt.oracle.api import checked_header, needs_list, rulebook
from clusckpt.oracle.evidence import consistent_readings
from clusckpt.oracle.factored import FactoredFollower
from clusckpt.oracle.rule_coverage import rules_of_line
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pages.counterexample import story
from clusckpt.pytest_plugin.arguments import fields_told
from clusckpt.pytest_plugin.clusters import SmallCluster
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID, rule

Verdict = tuple[JudgementKind, tuple[RuleID, ...]]
"""What became of a trace, and the rules that it exercised."""

_PLACE = "checkpoint_oracle"
_NOTHING_TESTED = (
    "nothing was tested because no result was recorded; pass saw() a return value "
    "(returned=...) or an observation (states=..., registry=...)"
)


class UndecidedWarning(UserWarning):
    """A test has decided nothing: too many states remain possible, or no result was told."""


class CheckpointOracle:
    r"""Follows what a test tells, with every state that remains possible.

    Args:
        readings: those to judge by; a rule is broken if none of them explains what was told.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> oracle = CheckpointOracle([MSCS_PAGE])
    >>> oracle.begin(SmallCluster())
    >>> oracle.saw("OnlineClusterResource", resource="SQL", returned=0, states={"SQL": "Online"})
    >>> "mscs-page" in oracle.consistent_readings
    True
    >>> oracle.saw("RegSetValueEx", node="N1", key="Software\\Acme", name="Port", value=2,
    ...     stored={"SQL": {"Software\\Acme": {"Software\\Acme": {"Port": 1}}}})
    Traceback (most recent call last):
    clusckpt.oracle.verdict.RuleBroken: CKPT-CAPTURE-ONLINE is violated under mscs-page:
    ...
    """

    def __init__(self, readings: Sequence[Reading]) -> None:
        """Take the readings; there is no cluster before `begin`."""
        needs_list(_PLACE, readings or None, "a list of readings", "use [WINDOWS_OBSERVED]")
        self._rulebooks = [rulebook(one) for one in readings]
        self._followers: dict[str, FactoredFollower] = {}
        self._header: Header | None = None
        self._names: ClusterNames | None = None
        self._lines: list[TraceLine] = []
        self._expected: RuleID | None = None
        self._earlier: list[Verdict] = []
        self._has_results = False
        self._tested: set[RuleID] = set()

    def begin(self, cluster: SmallCluster | Header) -> None:
        """Begin a trace: every node is up, every resource offline. The trace before has ended.

        Raises:
            RuleBroken: if a rule was broken in the trace before.
            UnusableInput: if the names of the cluster do not fit together.
        """
        __tracebackhide__ = True
        self.check()
        self._earlier = self.verdicts()
        header = (
            cluster.header if isinstance(cluster, SmallCluster) else checked_header(_PLACE, cluster)
        )
        self._header, self._names, self._lines = header, ClusterNames.of(header.cluster), []
        self._expected, self._tested = None, set()
        self._followers = {
            rules.reading.name: FactoredFollower(header, rules) for rules in self._rulebooks
        }

    def saw(
        self,
        call: AnyEvent | str,
        *,
        returned: int | str | None = None,
        observed: Observation | None = None,
        **told: object,
    ) -> None:
        """Tell one thing that happened, what it returned, and what was observed after it.

        Args:
            call: an event, or its name with its fields among the words that follow.
            returned: the status, by number or name; None if it was not seen.
            observed: what was seen after it.
            told: the same in loose words: fields of the call, and parts of an observation
                (`states`, `owners`, `registry`, `stored`, `checkpoints`, ...) as in a trace file.

        Raises:
            RuleBroken: if no reading explains it.
            UnusableInput: if it is no line of a trace of this cluster.
        """
        __tracebackhide__ = True
        names = self._ready()
        number = len(self._lines) + 2
        fields = fields_told(call, observed, told, FileLine(_PLACE, number))
        line = line_of(fields | {"returned": returned}, _PLACE, number, names)
        self._lines.append(line)
        self._has_results |= line.returned is not None or line.observed is not None
        for follower in self._followers.values():
            follower.follow(line)
        first = next(iter(self._followers.values()))
        if not first.has_ended:
            self._tested.update(rules_of_line(first, line))
        elif violation := first.report().violation:
            self._tested.add(violation.rule)
        self.check()

    def check(self) -> None:
        """Hold that what was told so far keeps the rules.

        Raises:
            RuleBroken: if no reading explains it.
        """
        __tracebackhide__ = True
        report = self.judgement.deciding_report if self.is_broken else None
        if report is None or report.violation is None or report.violation.rule is self._expected:
            return
        raise RuleBroken(report.violation.rule, self._message(report))

    @contextmanager
    def breaks(self, broken: str) -> Iterator[None]:
        """Hold that a rule is broken inside a block: for tests of a system that is known bad.

        Args:
            broken: the ID of the rule; of either, where what was told cannot tell two apart.

        Raises:
            AssertionError: if none is broken, or another one.
            UnknownRule: if no rule has that ID.
        """
        expected = rule(str(broken)).id
        try:
            yield
            self.check()
        except RuleBroken as error:
            violation = self.judgement.deciding_report.violation
            other = violation and violation.or_else
            if expected not in (error.rule, other and other.rule):
                raise
            self._expected = error.rule
            return
        message = f"expected a violation of {expected}, but found none in {len(self._lines)} events"
        raise AssertionError(message)

    @property
    def judgement(self) -> Judgement:
        """The verdict on what was told so far, with a report for each reading."""
        reports = {name: follower.report() for name, follower in self._followers.items()}
        return Judgement(reports, tuple(reports))

    @property
    def is_broken(self) -> bool:
        """Whether no reading explains what was told."""
        return bool(self._lines) and all(
            follower.has_violations for follower in self._followers.values()
        )

    def warn(self) -> None:
        """Warn if what was told cannot be judged, or tests nothing, with what would decide."""
        message = ""
        if self._lines and self.judgement.kind is JudgementKind.UNDECIDED:
            message = f"undecided: {self.judgement.deciding_report.decisive}"
        elif not self._has_results:
            message = _NOTHING_TESTED
        if message:
            warnings.warn(f"{_PLACE}: {message}", UndecidedWarning, stacklevel=2)

    @property
    def trace(self) -> Trace | None:
        """What was told, as a trace; None before `begin`."""
        return None if self._header is None else Trace(self._header, tuple(self._lines))

    @property
    def consistent_readings(self) -> tuple[str, ...]:
        """The names of the readings, of all that ship, that explain what was told."""
        trace = self.trace
        return () if trace is None else tuple(one.name for one in consistent_readings(trace))

    def verdicts(self) -> list[Verdict]:
        """What became of each trace, and the rules that determined it, the first reading says."""
        if self.trace is None:
            return []
        tested = tuple(sorted(self._tested))
        return [*self._earlier, (self.judgement.kind, tested)]

    def text(self) -> str:
        """What was told, as the text of a trace file."""
        return "" if self.trace is None else dump_trace(self.trace)

    def _ready(self) -> ClusterNames:
        if self._names is None:
            came, allowed = "a call to saw() before begin()", "begin(cluster) first, then saw(...)"
            raise UnusableInput(_PLACE, None, came, allowed, "call begin(checkpoint_cluster)")
        return self._names

    def _message(self, report: Report) -> str:
        if self.trace is None or report.violation is None:
            return ""
        names = ", ".join(self._followers)
        head = f"{report.violation.rule} is violated under {names}:"
        return "\n".join((head, *story(self.trace, report.violation)))
