"""A judgement: what a trace comes to under several readings, in one pass over its lines."""

from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final

from clusckpt.core.rules import rulebook
from clusckpt.oracle.underspecified import MOST_LINES, OpenChoice, open_choices, reports_on
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.trace import Header, Trace, TraceLine
from clusckpt_spec.readings import KB174070, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED, Reading

WINDOWS_READINGS: Final = (MSCS_PAGE, KB174070, MS_CMRP, WINDOWS_OBSERVED)
"""The readings about Windows; a trace of a Windows cluster should follow one of them."""


def for_products(reading: Reading) -> Reading:
    """The reading as products are judged by it, under the same name.

    No document forbids to follow a key that is made anew, although Windows does not (A45).

    >>> for_products(WINDOWS_OBSERVED)[AmbiguityID.A45], for_products(MSCS_PAGE) is MSCS_PAGE
    ('either', True)
    """
    if not reading.ignores_recreated_root:
        return reading
    return replace(reading, choices={**reading.choices, AmbiguityID.A45: "either"})


PRODUCT_READINGS: Final = (MSCS_PAGE, KB174070, WINDOWS_OBSERVED)
"""One of them has to explain the whole run of a product; [MS-CMRP] alone lets data be lost."""


class JudgementKind(StrEnum):
    """What a trace comes to under the readings that were chosen to decide."""

    CONFORMS = "conforms"
    """Every one of them explains it."""
    ALLOWED_ONLY_UNDER = "allowed only under readings"
    """Some of them explain it; the others do not, or could not be followed."""
    VIOLATES = "violates"
    """None of them explains it."""
    UNSPECIFIED = "unspecified"
    """None of them explains it, and one would, had it made a single choice otherwise."""
    UNDECIDED = "undecided"
    """None of them is known to explain it, and for some it could not be decided."""


@dataclass(frozen=True, slots=True, init=False)
class Judgement:
    """The reports on one trace by reading; `deciding` are the readings that make the verdict.

    `open_choices` are the choices with which one of those would explain it, if none does;
    `all_tried` says whether every such choice was tried.
    """

    reports: Mapping[str, Report]
    deciding: tuple[str, ...]
    open_choices: tuple[OpenChoice, ...] = ()
    all_tried: bool = True

    def __init__(
        self,
        reports: Mapping[str, Report],
        deciding: tuple[str, ...],
        open_choices: tuple[OpenChoice, ...] = (),
        all_tried: bool = True,  # noqa: FBT001, FBT002 - released as a positional argument
        *,
        silences: tuple[OpenChoice, ...] | None = None,
    ) -> None:
        """Set the fields. `silences` is the name that 0.1.0 used for `open_choices`."""
        object.__setattr__(self, "reports", reports)
        object.__setattr__(self, "deciding", deciding)
        object.__setattr__(self, "open_choices", open_choices if silences is None else silences)
        object.__setattr__(self, "all_tried", all_tried)

    @property
    def consistent(self) -> tuple[str, ...]:
        """The readings that explain every line."""
        reports = self.reports.items()
        return tuple(name for name, one in reports if one.kind is VerdictKind.CONFORMS)

    @property
    def undecided(self) -> tuple[str, ...]:
        """The readings under which it could not be decided."""
        reports = self.reports.items()
        return tuple(name for name, one in reports if one.kind is VerdictKind.UNDECIDED)

    @property
    def kind(self) -> JudgementKind:
        """The verdict."""
        kinds = {self.reports[name].kind for name in self.deciding}
        if kinds == {VerdictKind.CONFORMS}:
            return JudgementKind.CONFORMS
        if VerdictKind.CONFORMS in kinds:
            return JudgementKind.ALLOWED_ONLY_UNDER
        if VerdictKind.UNDECIDED in kinds:
            return JudgementKind.UNDECIDED
        return JudgementKind.UNSPECIFIED if self.open_choices else JudgementKind.VIOLATES

    @property
    def deciding_report(self) -> Report:
        """The deciding report that says most: the one that explains the most lines."""
        reports = [self.reports[name] for name in self.deciding]
        undecided = [one for one in reports if one.kind is VerdictKind.UNDECIDED]
        return max(undecided or reports, key=lambda one: one.explained)

    # The names of the first release.
    telling = deciding_report

    @property
    def silences(self) -> tuple[OpenChoice, ...]:
        """The open choices."""
        return self.open_choices


def judge(
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    deciding: Sequence[Reading] = WINDOWS_READINGS,
    *,
    goes_on: bool = True,
) -> Judgement:
    """Follow a trace under several readings at once.

    Args:
        header: the cluster at the start.
        lines: the events with what was returned and observed; each is read once.
        readings: those to judge by.
        deciding: those of them that make the verdict.
        goes_on: whether a trace is followed on after its first violation.
    """
    reports = reports_on(header, lines, map(rulebook, readings), goes_on=goes_on)
    return Judgement(reports, tuple(one.name for one in deciding if one.name in reports))


def with_open_choices(
    judgement: Judgement,
    header: Header,
    lines: Iterable[TraceLine],
    readings: Sequence[Reading],
    settled: Container[str] = (),
    minimized: Trace | None = None,
) -> Judgement:
    """The judgement, unspecified if the trace violates and a single other choice explains it.

    Args:
        judgement: of the trace.
        header: the cluster at the start.
        lines: the trace once more.
        readings: the deciding ones; the choices are tried next to that which explains most first.
        settled: ambiguities that are not open, because somebody has seen what is so.
        minimized: a short trace with the same violation, on which each choice is tried first.
    """
    if judgement.kind is not JudgementKind.VIOLATES:
        return judgement
    explained = {name: report.explained for name, report in judgement.reports.items()}
    if max(explained.get(reading.name, 0) for reading in readings) >= MOST_LINES:
        return replace(judgement, all_tried=False)
    likeliest = sorted(readings, key=lambda one: -explained.get(one.name, 0))
    found = open_choices(header, lines, likeliest, settled, minimized)
    return replace(judgement, open_choices=found.found, all_tried=found.is_complete)
