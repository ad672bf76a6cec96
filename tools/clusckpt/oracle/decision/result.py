"""`Decision`: the verdict on one trace under all its readings, and what it rests on."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from clusckpt.oracle.decision import causes
from clusckpt.oracle.decision.judgement import Judgement
from clusckpt.oracle.decision.passes import (
    Findings,
)
from clusckpt.oracle.verdict import VerdictKind, Violation
from clusckpt_spec.formats.check import AssumptionRecord, InferenceRecord
from clusckpt_spec.formats.trace import TraceLine


@dataclass(frozen=True, slots=True)
class Decision:
    """The verdict on a trace.

    Attributes:
        lines: the lines that it is about, with the events that their observations and times imply.
        judgement: the report under each reading.
        findings: what the passes found under each deciding reading.
        assumptions: what a pass needs beyond the ordinary run. `decide` lists assumed failures,
            and `with_assumptions` adds the rest.
        errors: the requests that are taken as refused, or as carried out despite their error.
        excused_data: the wrong data that only an assumed failure without a description explains.
    """

    lines: Iterable[TraceLine]
    judgement: Judgement
    findings: Mapping[str, Findings]
    assumptions: tuple[AssumptionRecord, ...] = ()
    errors: tuple[InferenceRecord, ...] = ()
    excused_data: Violation | None = None

    @property
    def has_passed(self) -> bool:
        """Whether some deciding reading explains the trace."""
        return self.judgement.has_passed

    @property
    def has_passed_outright(self) -> bool:
        """Whether the ordinary run explains the trace under some deciding reading."""
        ordinary = (found.ordinary.kind for found in self.findings.values())
        return not self.assumptions and VerdictKind.CONFORMS in ordinary

    @property
    def inferred(self) -> tuple[InferenceRecord, ...]:
        """What a pass takes from polls and errors, although no line states it."""
        reports = (self.judgement.reports[name] for name in self.judgement.deciding)
        passed = [report.inferred for report in reports if report.kind is VerdictKind.CONFORMS]
        if not passed:
            return ()
        return tuple(sorted((*min(passed, key=len), *self.errors), key=lambda found: found.before))

    @property
    def passing(self) -> Findings:
        """The findings under a reading that passes the trace, preferably by its ordinary run."""
        passed = [found for found in self.findings.values() if found.report.passed]
        return max(
            passed,
            key=lambda found: (found.ordinary.passed, not found.unusual),
            default=self.deciding,
        )

    @property
    def deciding(self) -> Findings:
        """The findings under the reading of the deciding report."""
        return self.findings[self.judgement.deciding_report.reading]

    def with_assumptions(self) -> Decision:
        """Add what a pass needs if the ordinary run does not explain it under any reading."""
        if not self.has_passed:
            return self
        found = self.passing
        needed = [] if found.ordinary.passed else causes.assumptions(found.trace, found.ordinary)
        records = sorted((*self.assumptions, *needed), key=lambda record: record.line)
        return replace(self, assumptions=tuple(records))

    def needed(self) -> tuple[AssumptionRecord, ...]:
        """Return the assumptions; if only another search passes the trace, the general one."""
        if self.has_passed:
            return self.assumptions
        return (causes.unnamed(self.deciding.trace, self.deciding.ordinary),)

    @property
    def progress(self) -> tuple[int, int]:
        """A key that is greater for a decision that explains more of a trace."""
        report = self.judgement.deciding_report
        violation = report.violation
        return (2, 0) if self.has_passed else (1, 0) if violation is None else (0, report.explained)
