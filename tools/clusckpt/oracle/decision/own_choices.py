"""The open choices of an implementation, which must explain all of its traces together."""

from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import replace
from typing import Final

from clusckpt.oracle.common.budget import Budget, OutOfWork, default_budget, work_budget
from clusckpt.oracle.common.policy import tolerant_rulebook
from clusckpt.oracle.decision.open_choices import (
    MAX_TRIALS,
    OPEN_CHOICES,
    ChoiceSearch,
    Conflict,
    conflict_of,
    differences,
    trial,
    undecided_by_choices,
)
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_model.rules import Rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import Reading

MAX_EARLIER_TRACES: Final = 500
"""A new choice is compared with this many traces, the earliest ones. That bounds memory."""

_NEVER_NEEDED: Final = (AmbiguityID.A39, AmbiguityID.A42)
"""A tolerant rulebook allows both choices for A39. A42 cannot show once a call has returned."""

BRIEF_UNITS: Final = 500_000
"""The work of all trials of a brief search together, which is about two seconds."""

_TRIAL_SHARE: Final = 10
_SLOW_SHARE: Final = 0.1
"""The budget of one trial relative to that of `check`, and of one that couples many roots."""


class OwnChoices:
    """The choices under one reading. A later trace can revise those that earlier ones needed."""

    def __init__(
        self,
        reading: Reading,
        replay: Callable[[Trace, Rulebook], Report],
        is_large: Callable[[Cluster], bool],
    ) -> None:
        """Start with the reading's own choices.

        `replay` checks an earlier trace again. `is_large` returns whether a cluster has too many
        roots to follow with all-or-nothing restores (A26).
        """
        self._is_large = is_large
        self._base = tolerant_rulebook(reading)
        self._replay = replay
        self._progress: Callable[[], None] = lambda: None
        self._passed: list[Trace] = []
        self._contradictions: list[Conflict] = []
        self._recent: deque[tuple[Reading, Trace, Report]] = deque(maxlen=MAX_TRIALS)

    def add_passed(self, trace: Trace) -> None:
        """Record a trace that any later choices must explain too."""
        if len(self._passed) < MAX_EARLIER_TRACES:
            self._passed.append(trace)

    def reconsider(
        self,
        rules: Rulebook,
        trace: Trace,
        report: Report,
        *,
        is_brief: bool = False,
        progress: Callable[[], None] = lambda: None,
    ) -> Rulebook | Report:
        """Return choices that explain a rejected trace and all earlier ones, or else its verdict.

        If only an earlier trace stands in the way, the report's `note` says so. With
        `is_brief`, the verdict is undecided after `BRIEF_UNITS`. `progress` is called often.
        """
        self._progress = progress
        try:
            return self._search(rules, trace, report, Budget(BRIEF_UNITS) if is_brief else None)
        except OutOfWork:
            return undecided_by_choices(report)

    def _search(
        self, rules: Rulebook, trace: Trace, report: Report, limit: Budget | None
    ) -> Rulebook | Report:
        """Only trials count against `limit`. An earlier trace must be checked to its end."""
        header = trace.header
        lines = trace.lines
        contradicted = list[str]()
        prepared = prepare(header, lines, rules)

        def test(other: Rulebook) -> Conflict | VerdictKind:
            known = next((c for c in self._contradictions if c.excludes(other)), None)
            if known and len(differences(other, rules)) > 1:  # A single one is tried for the note.
                return known
            is_slow = other.reading.restores_all_or_nothing and self._is_large(header.cluster)
            if is_slow and (conflict := next(self._earlier_conflicts(rules, other), None)):
                return conflict
            units = default_budget(len(lines), _SLOW_SHARE if is_slow else _TRIAL_SHARE)
            result = self._trial(trace, prepared.under(other), units, limit)
            if result.violation:
                found = conflict_of(prepared.under(other), result)
                if result.explained < report.explained and not known:  # It rejects a valid line.
                    lasting = Conflict(found.choices, 0).blaming(differences(other, rules))
                    self._contradictions.append(lasting)
                return found
            conflict = next(self._earlier_conflicts(rules, other), None)
            if conflict and result.kind is VerdictKind.CONFORMS:
                contradicted.append(" with ".join(map(" ".join, differences(other, rules))))
            return replace(conflict, explained=len(lines)) if conflict else result.kind

        search = ChoiceSearch(self._base, test, _NEVER_NEEDED)
        for other in search.solutions(rules, conflict_of(prepared, report)):
            return other
        if not search.is_complete:
            return undecided_by_choices(report)
        for choices in contradicted:
            note = f"The choice {choices} would allow this, but an earlier program contradicts it."
            return replace(report, note=note)
        return report

    def _trial(
        self, trace: Trace, prepared: PreparedTrace, units: int, limit: Budget | None
    ) -> Report:
        """Check a trace under the choices that it was prepared with, unless that was just done.

        Shrinking gives the same trace again and again, because a trace ends at its violation and
        omits the calls that were skipped.

        Raises:
            OutOfWork: if the `limit` of the whole search is reached.
        """
        reading = prepared.rules.reading
        for earlier_reading, earlier_trace, report in self._recent:
            if earlier_reading == reading and earlier_trace == trace:
                return report
        units = min(units, limit.left) if limit else units
        with work_budget(units, lambda *_: self._progress()) as budget:
            report = trial(prepared, trace.lines[-1].number)
        if limit:
            limit.charge(budget.spent)
            if report.kind is VerdictKind.UNDECIDED:  # A full search has to try this again.
                raise OutOfWork
        self._recent.appendleft((reading, trace, report))
        return report

    def _earlier_conflicts(self, rules: Rulebook, other: Rulebook) -> Iterator[Conflict]:
        """Yield why earlier traces, which `rules` explains, rule another rulebook out."""
        yield from (known for known in self._contradictions if known.excludes(other))
        changed = dict(differences(other, rules))
        kinds = tuple(kind for name, _, kind in OPEN_CHOICES if name in changed)
        for trace in self._passed:
            self._progress()
            can_show = any(isinstance(line.event, kinds) for line in trace.lines)
            can_show &= not (
                other.reading.restores_all_or_nothing and self._is_large(trace.header.cluster)
            )
            if can_show and (report := self._replay(trace, other)).violation:
                choices = conflict_of(prepare(trace.header, trace.lines, other), report).choices
                self._contradictions.append(Conflict(choices, 0).blaming([*changed.items()]))
                yield self._contradictions[-1]
