"""A trace followed in parts gets the report that it gets when it is followed as a whole."""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from types import MappingProxyType
from unittest.mock import patch

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from msgspec import structs

from clusckpt.core.registry import described_value
from clusckpt.core.rules import rulebook
from clusckpt.files.line_contents import with_contents
from clusckpt.oracle import search_mode
from clusckpt.oracle.decomposition import PartwiseFollower, automaton
from clusckpt.oracle.replay import Follower
from clusckpt.oracle.search_mode import SearchMode
from clusckpt.oracle.verdict import Report, VerdictKind
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.formats.values import RawValue, WrittenValue
from clusckpt_spec.readings import READINGS
from tests.oracle.decomposition.traces import traces

OTHERS: Mapping[WrittenValue, WrittenValue] = MappingProxyType(
    {0: "nought", 1: 7, 2: RawValue("REG_BINARY", "01")}
)
"""For each value that stands in the traces another one; messages sort them in the same order."""


def _renamed(header: Header) -> Header:
    registry = {
        node: {
            key: {name: OTHERS[value] for name, value in held.items()} for key, held in tree.items()
        }
        for node, tree in header.registry.items()
    }
    return structs.replace(header, registry=registry)


def _with_others(text: str) -> str:
    return re.sub(
        "v = ([012])", lambda found: f"v = {described_value(OTHERS[int(found[1])])}", text
    )


def _renamed_report(report: Report) -> Report:
    """The report with the other values for those that it names."""
    violations = tuple(
        replace(one, got=_with_others(one.got), allowed=tuple(map(_with_others, one.allowed)))
        for one in report.violations
    )
    return replace(report, violations=violations)


def _report(follower: Follower | PartwiseFollower, lines: Sequence[TraceLine]) -> Report:
    for line in lines:
        follower.follow(line)
    return follower.report()


@pytest.mark.parametrize("name", READINGS)
@settings(max_examples=40)
@given(data=st.data())
def test_the_same_report(name: str, data: st.DataObject) -> None:
    """Whatever happens, is left out or is told wrongly: the same in parts, and with other values.

    Rules ask of contents only whether they are equal, which is why numbers can stand for them.
    """
    rules = rulebook(READINGS[name])
    header, lines = data.draw(traces(rules))
    plain = _report(Follower(header, rules, goes_on=True), lines)
    others = [with_contents(line, OTHERS.__getitem__) for line in lines]

    assert _report(PartwiseFollower(header, rules, goes_on=True), lines) == plain
    assert _report(Follower(_renamed(header), rules, goes_on=True), others) == _renamed_report(
        plain
    )


@settings(max_examples=40)
@given(data=st.data())
def test_limits_change_no_report(data: st.DataObject) -> None:
    """With few states or few numbers, no violation is missed or made up, and each is told alike."""
    rules = rulebook(READINGS["windows-observed"])
    header, lines = data.draw(traces(rules))
    plain = _report(Follower(header, rules, goes_on=True), lines)

    for few in (1, 4, 32):
        with patch.object(search_mode, "MOST_FEW", few):
            likely = PartwiseFollower(header, rules, goes_on=True, mode=SearchMode.LIKELY)
            report = _report(likely, lines)
        assert report.kind is VerdictKind.UNDECIDED or report == plain, few
    for most in (0, 8):
        with patch.object(automaton, "MOST_NUMBERED", most):
            assert _report(PartwiseFollower(header, rules, goes_on=True), lines) == plain, most
