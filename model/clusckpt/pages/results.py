"""A trace with its judgement, as every format of `clusckpt check` tells it."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from clusckpt.files.messages import typed
from clusckpt.oracle import Evidence, Judgement, Report, VerdictKind
from clusckpt.oracle.rule_coverage import Grounds
from clusckpt.oracle.verdict import Slice
from clusckpt_spec.formats.trace import Header, TraceLine


@dataclass(frozen=True, slots=True)
class Weighed:
    """What a trace says about the open choices, next to the reading of that name.

    It says nothing if no reading explains it (`next_to` is None), and what was only `inferred` is
    no evidence.
    """

    evidence: tuple[Evidence, ...] = ()
    next_to: str | None = None
    inferred: bool = False


@dataclass(frozen=True, slots=True)
class Judged:
    """A trace with its judgement.

    Args:
        path: the file.
        header: its first line.
        lines: all others; they can be gone through again.
        judgement: what it comes to.
        reading: the one reading that judged, as the user named it; None if nobody chose one.
        weighed: what it says about open choices, if that was asked for.
        slice: the lines that explain the first violation of the deciding report, if it has one.
        advice: what was lost as the rules have it, and what to do so that it is not.
        grounds: what the verdict rests on, if the trace conforms and that can be told.
    """

    path: str
    header: Header
    lines: Iterable[TraceLine]
    judgement: Judgement
    reading: str | None = None
    weighed: Weighed | None = None
    slice: Slice | None = None
    advice: tuple[str, ...] = ()
    grounds: Grounds | None = None

    @property
    def again(self) -> str:
        """The command that shows the deciding report again."""
        if self.reading is None and len(self.judgement.deciding) == 1:
            return typed(("clusckpt", "check", self.path))
        reading = self.reading or self.judgement.deciding_report.reading
        return typed(("clusckpt", "check", "--reading", reading, self.path))


@dataclass(frozen=True, slots=True)
class CombinedResult:
    """What several traces come to, if one implementation left them all.

    `consistent` are the readings that explain every one. `against` has, for each of the others,
    the first trace that it does not explain and its report on that trace.
    """

    consistent: tuple[str, ...]
    against: Mapping[str, tuple[Judged, Report]]


def together(judged: Sequence[Judged]) -> CombinedResult | None:
    """What several traces come to; None if there is only one, or only one reading judged."""
    names = tuple(judged[0].judgement.reports) if judged else ()
    if len(judged) < 2 or len(names) < 2:  # noqa: PLR2004 - several
        return None
    against: dict[str, tuple[Judged, Report]] = {}
    for name in names:
        reports = [(trace, trace.judgement.reports[name]) for trace in judged]
        nonconforming = [pair for pair in reports if pair[1].kind is not VerdictKind.CONFORMS]
        if nonconforming:
            # Prefer a violation, which is more informative than an undecided trace.
            against[name] = max(
                nonconforming, key=lambda pair: pair[1].kind is VerdictKind.VIOLATES
            )
    return CombinedResult(tuple(name for name in names if name not in against), against)
