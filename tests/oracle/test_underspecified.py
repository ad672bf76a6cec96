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


def test_a_choice_that_no_reading_makes_is_unspecified() -> None:
    """What a single other choice explains is told with that choice, and is no violation."""
    assert judge(STRIPPED.header, STRIPPED.lines, WINDOWS_READINGS).kind is JudgementKind.VIOLATES
    assert _judged(STRIPPED) is JudgementKind.UNSPECIFIED

    (found,) = underspecified.open_choices(STRIPPED.header, STRIPPED.lines, WINDOWS_READINGS).found
    assert (found.ambiguity, found.choice) == (AmbiguityID.A7, "stripped")


def test_what_no_choice_explains_is_a_violation() -> None:
    """The positive control: a trace that no choice explains violates a rule all the same."""
    assert _judged(IMPOSSIBLE) is JudgementKind.VIOLATES


def test_what_a_reading_explains_is_not_asked() -> None:
    """A trace that conforms is judged as before."""
    assert _judged(_trace(TraceLine(2, OnlineClusterResource("A"), 0))) is JudgementKind.CONFORMS


def test_only_so_much_is_tried(monkeypatch: pytest.MonkeyPatch) -> None:
    """Of a trace that is too long to be replayed for every choice it is said that some are left."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 1)
    found = underspecified.open_choices(IMPOSSIBLE.header, IMPOSSIBLE.lines, WINDOWS_READINGS)

    assert found == underspecified.OpenChoices((), is_complete=False)


def test_a_choice_that_was_not_asked_for_is_not_tried() -> None:
    """Where no backslash leads a path, nobody asks what becomes of it."""
    assert AmbiguityID.A7 in _asked(STRIPPED)
    assert AmbiguityID.A7 not in _asked(IMPOSSIBLE)


def _asked(trace: Trace) -> set[AmbiguityID]:
    return {
        one.ambiguity
        for one in underspecified.alternative_choices(MSCS_PAGE, trace.header, trace.lines)
    }


def test_what_is_read_last_is_not_explained_by_what_was_not_read(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """A rule that is broken further on than is read is no less broken."""
    monkeypatch.setattr(underspecified, "MAX_SEARCH_LINES", 3)
    before = [TraceLine(at, OnlineClusterResource("A"), 0) for at in range(2, 6)]
    (broken,) = IMPOSSIBLE.lines

    assert _judged(_trace(*before, broken)) is JudgementKind.VIOLATES


def test_what_is_settled_is_not_open() -> None:
    """A choice that somebody has seen made explains nothing if it is made otherwise."""
    lines, settled = STRIPPED.lines, {AmbiguityID.A7}

    assert underspecified.open_choices(HEADER, lines, [MSCS_PAGE]).found != ()
    assert underspecified.open_choices(HEADER, lines, [MSCS_PAGE], settled).found == ()
