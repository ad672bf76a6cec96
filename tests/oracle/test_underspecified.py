"""A trace that the documents leave open is unspecified, and the report names the ambiguity."""

from collections.abc import Container

import pytest
from msgspec.structs import replace

from clusckpt.oracle import Judgement, JudgementKind, judge, underspecified, with_open_choices
from clusckpt.oracle.judgement import WINDOWS_READINGS
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import ClusterResourceControl, OnlineClusterResource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from tests.support.drive import ADD

HEADER = Header(
    TRACE_FORMAT,
    Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (Resource("A", group="G"),)),
    registry={"N1": {"Software\\Acme": {"v": "old"}}},
)


def _trace(*lines: TraceLine) -> Trace:
    return Trace(HEADER, lines)


MISSING_KEY = _trace(TraceLine(2, ClusterResourceControl("A", ADD, input="Software\\Gone"), 0))
"""An add of a key that does not exist succeeds: no document says what it returns (A6)."""

STRIPPED = _trace(TraceLine(2, ClusterResourceControl("A", ADD, input="\\Software\\Acme"), 0))
"""An add with a leading backslash succeeds, although the documents say that it fails (A7)."""

IMPOSSIBLE = _trace(
    TraceLine(2, OnlineClusterResource("A"), 0, Observation(states={"A": "Failed"}))
)
"""An online that succeeds, and the resource has failed: no choice allows that."""


def _judgement(trace: Trace, settled: Container[str] = ()) -> Judgement:
    judgement = judge(trace.header, trace.lines, WINDOWS_READINGS)
    return with_open_choices(judgement, trace.header, iter(trace.lines), WINDOWS_READINGS, settled)


def _judged(trace: Trace) -> JudgementKind:
    return _judgement(trace).kind


def test_trace_allowed_only_by_an_open_choice_is_unspecified() -> None:
    """The result names the ambiguity and the choice."""
    plain = judge(MISSING_KEY.header, MISSING_KEY.lines, WINDOWS_READINGS)
    judgement = _judgement(MISSING_KEY)

    assert (plain.kind, judgement.kind) == (JudgementKind.VIOLATES, JudgementKind.UNSPECIFIED)
    assert [(found.ambiguity, found.choice) for found in judgement.open_choices] == [
        (AmbiguityID.A6, "succeeds-empty")
    ]


def test_choice_that_a_source_forbids_is_not_open() -> None:
    """A7 has a choice that explains the trace, but the reference pages rule it out."""
    assert _judged(STRIPPED) is JudgementKind.VIOLATES


def test_trace_that_no_choice_allows_violates() -> None:
    """Positive control: open choices do not excuse every trace."""
    assert _judged(IMPOSSIBLE) is JudgementKind.VIOLATES


def test_conforming_trace_is_unaffected_by_open_choices() -> None:
    assert _judged(_trace(TraceLine(2, OnlineClusterResource("A"), 0))) is JudgementKind.CONFORMS


def test_search_past_the_line_limit_is_marked_incomplete(monkeypatch: pytest.MonkeyPatch) -> None:
    """A long trace is not replayed for every choice."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 0)
    judgement = _judgement(MISSING_KEY)

    assert (judgement.kind, judgement.all_tried) == (JudgementKind.VIOLATES, False)


def test_irrelevant_choice_is_not_tried() -> None:
    """A6 cannot show in a trace without a control code."""
    assert AmbiguityID.A6 in _tried(ClusterResourceControl)
    assert AmbiguityID.A6 not in _tried(OnlineClusterResource)


def _tried(kind: type) -> set[AmbiguityID]:
    return {found.ambiguity for found, _ in underspecified.variants(MSCS_PAGE_RULES, [kind])}


def test_choice_must_explain_the_whole_trace() -> None:
    """A choice that allows only the first violation does not make the trace unspecified."""
    (broken,) = IMPOSSIBLE.lines

    assert _judged(_trace(*MISSING_KEY.lines, replace(broken, number=3))) is JudgementKind.VIOLATES


def test_settled_ambiguity_is_not_an_open_choice() -> None:
    """An ambiguity resolved by observation cannot make a trace unspecified."""
    assert _judgement(MISSING_KEY, {AmbiguityID.A6}).kind is JudgementKind.VIOLATES
