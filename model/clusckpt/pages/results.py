"""The results of `clusckpt check`, in the form that all output formats share."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from clusckpt.files.messages import shell_command
from clusckpt.oracle import Evidence, Judgement, Report, VerdictKind
from clusckpt.oracle.rule_coverage import VerdictBasis
from clusckpt.oracle.verdict import Slice
from clusckpt_spec.formats.trace import Header, TraceLine


@dataclass(frozen=True, slots=True)
class TraceEvidence:
    """The evidence that a trace gives about ambiguities, relative to the reading `next_to`.

    There is no evidence if no reading allows the trace (`next_to` is None), or if the trace was
    `inferred` and not observed.
    """

    evidence: tuple[Evidence, ...] = ()
    next_to: str | None = None
    inferred: bool = False


@dataclass(frozen=True, slots=True)
class CheckedTrace:
    """A trace with the result of checking it.

    Attributes:
        path: the trace file.
        header: the first line of the trace.
        lines: the other lines; they can be iterated more than once.
        judgement: the overall result and the report for each reading.
        reading: the reading that the user selected, as they named it, or None.
        weighed: the evidence about ambiguities, if it was requested.
        slice: the lines that reproduce the first violation in the deciding report, if any.
        advice: data that was lost although no rule was violated, and how to prevent that.
        grounds: the rules that a conforming trace tested, if known.
    """

    path: str
    header: Header
    lines: Iterable[TraceLine]
    judgement: Judgement
    reading: str | None = None
    weighed: TraceEvidence | None = None
    slice: Slice | None = None
    advice: tuple[str, ...] = ()
    grounds: VerdictBasis | None = None

    @property
    def again(self) -> str:
        """The command that reproduces the deciding report."""
        if self.reading is None and len(self.judgement.deciding) == 1:
            return shell_command(("clusckpt", "check", self.path))
        reading = self.reading or self.judgement.deciding_report.reading
        return shell_command(("clusckpt", "check", "--reading", reading, self.path))


@dataclass(frozen=True, slots=True)
class CombinedResult:
    """The combined result for several traces of the same implementation.

    `consistent` lists the readings that allow every trace. `against` maps each other reading to a
    trace that does not conform to it, with the report on that trace.
    """

    consistent: tuple[str, ...]
    against: Mapping[str, tuple[CheckedTrace, Report]]


def combine_results(judged: Sequence[CheckedTrace]) -> CombinedResult | None:
    """Combine the results of several traces, or return None for a single trace or reading."""
    names = tuple(judged[0].judgement.reports) if judged else ()
    if len(judged) < 2 or len(names) < 2:  # noqa: PLR2004 - several
        return None
    against: dict[str, tuple[CheckedTrace, Report]] = {}
    for name in names:
        reports = [(trace, trace.judgement.reports[name]) for trace in judged]
        nonconforming = [pair for pair in reports if pair[1].kind is not VerdictKind.CONFORMS]
        if nonconforming:
            # Prefer a violation, which is more informative than an undecided trace.
            against[name] = max(
                nonconforming, key=lambda pair: pair[1].kind is VerdictKind.VIOLATES
            )
    return CombinedResult(tuple(name for name in names if name not in against), against)
