"""A trace is checked under several readings in one pass, and their verdicts are combined."""

import pytest

from clusckpt.oracle import JudgementKind, Report, VerdictKind, judge
from clusckpt.oracle.decision.judgement import WINDOWS_READINGS, Judgement
from clusckpt.testkit.predictions import bundled_trace
from clusckpt_spec.readings import LIVE_PAIR, MS_CMRP, MSCS_PAGE, READINGS, WINDOWS_OBSERVED


@pytest.mark.parametrize(
    ("name", "kind"),
    [
        ("rc03-optimizer-edits-lost", JudgementKind.CONFORMS),
        ("kb188674-started-outside", JudgementKind.ALLOWED_ONLY_UNDER),
        ("rc11-login-mode-flips", JudgementKind.VIOLATES),
    ],
)
def test_verdict_depends_on_how_many_readings_allow_the_trace(
    name: str, kind: JudgementKind
) -> None:
    trace = bundled_trace(name)

    assert judge(trace.header, trace.lines, tuple(READINGS.values())).kind is kind


def test_judge_stops_once_every_reading_rejects_the_trace() -> None:
    trace = bundled_trace("rc11-login-mode-flips")
    lines = iter((*trace.lines, *trace.lines))
    judge(trace.header, lines, WINDOWS_READINGS, keep_going=False)

    assert len(list(lines)) == len(trace.lines)


def test_undecided_reading_gives_an_undecided_judgement(monkeypatch: pytest.MonkeyPatch) -> None:
    """No reading allows the trace, but it is not reported as a violation."""
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 0)
    trace = bundled_trace("rc01-service-root-key")
    judgement = judge(trace.header, trace.lines, [LIVE_PAIR], [LIVE_PAIR])

    assert judgement.kind is JudgementKind.UNDECIDED
    assert judgement.deciding_report.kind is VerdictKind.UNDECIDED


def test_only_the_deciding_readings_make_the_verdict() -> None:
    trace = bundled_trace("rc11-login-mode-flips")
    judgement = judge(trace.header, trace.lines, (MSCS_PAGE, LIVE_PAIR), (MSCS_PAGE,))

    assert judgement.kind is JudgementKind.VIOLATES
    assert judgement.consistent == (LIVE_PAIR.name,)


def test_deciding_report_has_the_latest_violation() -> None:
    early = Report(MS_CMRP.name, VerdictKind.VIOLATES, 1)
    late = Report(WINDOWS_OBSERVED.name, VerdictKind.VIOLATES, 5)
    judgement = Judgement({early.reading: early, late.reading: late}, (early.reading, late.reading))

    assert judgement.deciding_report is late
