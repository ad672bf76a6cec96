"""A trace that the documents leave open is unspecified, and the report names the ambiguity."""

import pytest

from clusckpt.oracle import JudgementKind, judge, underspecified, with_open_choices
from clusckpt.oracle.judgement import WINDOWS_READINGS
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import ClusterResourceControl, OnlineClusterResource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from clusckpt_spec.readings import MSCS_PAGE
from tests.drive import ADD

HEADER = Header(
    TRACE_FORMAT,
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (Resource("A", group="G"),)),
    registry={"N1": {"Software\\Acme": {"v": "old"}}},
)


def _trace(*lines: TraceLine) -> Trace:
    return Trace(HEADER, lines)


STRIPPED = _trace(TraceLine(2, ClusterResourceControl("A", ADD, input="\\Software\\Acme"), 0))
"""An add with a leading backslash that succeeds: the documents say that it fails, one way (A7)."""

IMPOSSIBLE = _trace(
    TraceLine(2, OnlineClusterResource("A"), 0, Observation(states={"A": "Failed"}))
)
"""An online that succeeds, and the resource has failed: no choice allows that."""


def _judged(trace: Trace) -> JudgementKind:
    judgement = judge(trace.header, trace.lines, WINDOWS_READINGS)
    return with_open_choices(judgement, trace.header, trace.lines, WINDOWS_READINGS).kind


def test_trace_allowed_only_by_an_open_choice_is_unspecified() -> None:
    """The result names the ambiguity and the choice."""
    assert judge(STRIPPED.header, STRIPPED.lines, WINDOWS_READINGS).kind is JudgementKind.VIOLATES
    assert _judged(STRIPPED) is JudgementKind.UNSPECIFIED

    (found,) = underspecified.open_choices(STRIPPED.header, STRIPPED.lines, WINDOWS_READINGS).found
    assert (found.ambiguity, found.choice) == (AmbiguityID.A7, "stripped")


def test_trace_that_no_choice_allows_violates() -> None:
    """Positive control: open choices do not excuse every trace."""
    assert _judged(IMPOSSIBLE) is JudgementKind.VIOLATES


def test_conforming_trace_is_unaffected_by_open_choices() -> None:
    assert _judged(_trace(TraceLine(2, OnlineClusterResource("A"), 0))) is JudgementKind.CONFORMS


def test_search_past_the_line_limit_is_marked_incomplete(monkeypatch: pytest.MonkeyPatch) -> None:
    """A long trace is not replayed for every choice."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 1)
    found = underspecified.open_choices(IMPOSSIBLE.header, IMPOSSIBLE.lines, WINDOWS_READINGS)

    assert found == underspecified.OpenChoices((), is_complete=False)


def test_irrelevant_choice_is_not_tried() -> None:
    """A7 is not consulted if no path has a leading backslash."""
    assert AmbiguityID.A7 in _asked(STRIPPED)
    assert AmbiguityID.A7 not in _asked(IMPOSSIBLE)


def _asked(trace: Trace) -> set[AmbiguityID]:
    return {
        one.ambiguity
        for one in underspecified.alternative_choices(MSCS_PAGE, trace.header, trace.lines)
    }


def test_violation_past_the_search_limit_still_violates(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A choice that allows only the searched prefix does not make the trace unspecified."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 3)
    before = [TraceLine(at, OnlineClusterResource("A"), 0) for at in range(2, 6)]
    (broken,) = IMPOSSIBLE.lines

    assert _judged(_trace(*before, broken)) is JudgementKind.VIOLATES


def test_settled_ambiguity_is_not_an_open_choice() -> None:
    """An ambiguity resolved by observation cannot make a trace unspecified."""
    lines, settled = STRIPPED.lines, {AmbiguityID.A7}

    assert underspecified.open_choices(HEADER, lines, [MSCS_PAGE]).found != ()
    assert underspecified.open_choices(HEADER, lines, [MSCS_PAGE], settled).found == ()
