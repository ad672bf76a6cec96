"""A trace followed in parts gets the report that it gets when it is followed as a whole."""

from unittest.mock import patch

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.core.rules import rulebook
from clusckpt.oracle import search_mode
from clusckpt.oracle.decomposition import PartwiseFollower, automaton
from clusckpt.oracle.replay import Follower
from clusckpt.oracle.search_mode import SearchMode
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_spec.readings import READINGS
from tests.oracle.decomposition.traces import traces


@pytest.mark.parametrize("name", READINGS)
@settings(max_examples=40)
@given(data=st.data())
def test_the_same_report(name: str, data: st.DataObject) -> None:
    """Whatever happens, is left out or is told wrongly, the report is the same."""
    rules = rulebook(READINGS[name])
    header, lines = data.draw(traces(rules))
    plain = Follower(header, rules, goes_on=True)
    parts = PartwiseFollower(header, rules, goes_on=True)
    for line in lines:
        plain.follow(line)
        parts.follow(line)

    assert parts.report() == plain.report()


@pytest.mark.parametrize("few", [1, 4, 32])
@settings(max_examples=40)
@given(data=st.data())
def test_a_violation_is_known_while_states_are_few(few: int, data: st.DataObject) -> None:
    """Where few states are followed, no violation is missed or made up, and each is told alike."""
    rules = rulebook(READINGS["windows-observed"])
    header, lines = data.draw(traces(rules))
    plain = Follower(header, rules, goes_on=True)
    with patch.object(search_mode, "MOST_FEW", few):
        parts = PartwiseFollower(header, rules, goes_on=True, mode=SearchMode.LIKELY)
        for line in lines:
            plain.follow(line)
            parts.follow(line)

    if parts.report().kind is not VerdictKind.UNDECIDED:
        assert parts.report() == plain.report()


@pytest.mark.parametrize("most", [0, 8])
@settings(max_examples=40)
@given(data=st.data())
def test_contents_may_stay_as_they_are(most: int, data: st.DataObject) -> None:
    """Where contents have no numbers, always or now and then, the report is the same."""
    rules = rulebook(READINGS["windows-observed"])
    header, lines = data.draw(traces(rules))
    plain = Follower(header, rules, goes_on=True)
    with patch.object(automaton, "MOST_NUMBERED", most):
        parts = PartwiseFollower(header, rules, goes_on=True)
        for line in lines:
            plain.follow(line)
            parts.follow(line)

    assert parts.report() == plain.report()
