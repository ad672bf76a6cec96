"""A trace that the documents leave open is unspecified, and the report names the ambiguity."""

from collections.abc import Container

import pytest
from msgspec.structs import replace

from clusckpt.oracle import Judgement, JudgementKind, judge, with_open_choices
from clusckpt.oracle.decision import open_choices as underspecified
from clusckpt.oracle.decision.judgement import WINDOWS_READINGS
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import ClusterResourceControl, OnlineClusterResource
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from tests.support.model.drive import ADD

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


def test_a_search_that_is_cut_short_is_undecided(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(underspecified, "MAX_TRIALS", 0)
    judgement = _judgement(MISSING_KEY)

    assert (judgement.kind, judgement.all_tried) == (JudgementKind.UNDECIDED, False)


def test_a_choice_whose_situation_did_not_occur_is_not_tried(monkeypatch) -> None:
    monkeypatch.setattr(underspecified, "MAX_TRIALS", 0)
    lost = Observation(states={"A": "Online"}, registry={"N1": {"Software\\Acme": None}})

    assert _judged(_trace(TraceLine(2, OnlineClusterResource("A"), 0, lost))) == "violates"


def test_two_choices_can_be_needed_for_one_line() -> None:
    add = ClusterResourceControl("A", ADD, input="Software\\Gone", access="Read")
    found = _judgement(_trace(TraceLine(2, add, 0))).open_choices

    assert {entry.ambiguity for entry in found} == {AmbiguityID.A6, AmbiguityID.A37}


def test_choice_must_explain_the_whole_trace() -> None:
    """A choice that allows only the first violation does not make the trace unspecified."""
    (broken,) = IMPOSSIBLE.lines

    assert _judged(_trace(*MISSING_KEY.lines, replace(broken, number=3))) is JudgementKind.VIOLATES


def test_settled_ambiguity_is_not_an_open_choice() -> None:
    """An ambiguity resolved by observation cannot make a trace unspecified."""
    assert _judgement(MISSING_KEY, {AmbiguityID.A6}).kind is JudgementKind.VIOLATES
