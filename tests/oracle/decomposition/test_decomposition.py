"""Parts are followed apart where that is exact, and together where it is not."""

from collections.abc import Sequence

import pytest

from clusckpt.core.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt.core.start import initial_state
from clusckpt.oracle import candidates
from clusckpt.oracle.candidates import NO_PROVENANCE, Candidate
from clusckpt.oracle.decomposition import (
    PartwiseFollower,
    automaton,
    decomposition,
    factors,
    follower,
)
from clusckpt.oracle.decomposition.decomposition import decomposed
from clusckpt.oracle.replay import Follower
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Header, TraceLine
from clusckpt_spec.formats.values import WrittenValue
from tests.drive import ADD
from tests.oracle.decomposition.clusters import header, line


def _followed(
    start: Header, *lines: TraceLine, rules: Rulebook = MSCS_PAGE_RULES
) -> PartwiseFollower:
    """The follower in parts after some lines, which has reported what the plain one reports."""
    parts = PartwiseFollower(start, rules, goes_on=True)
    plain = Follower(start, rules, goes_on=True)
    for number, one in enumerate(lines, 2):
        told = TraceLine(number, one.event, one.returned, one.observed)
        parts.follow_window((told,))
        plain.follow(told)
    assert parts.report() == plain.report()
    return parts


@pytest.mark.parametrize(
    "event",
    [
        events.ClusterResourceControl("A", ADD, "S\\C"),
        events.CreateClusterResource("C", "GA"),
        events.BackupClusterDatabase("p"),
        events.QuorumChange("full"),
        events.RegSetValueEx("N1", "S", "v", 1),
        events.NodeCrash("N2"),
    ],
)
def test_apart_again_after_the_whole(event: AnyEvent) -> None:
    """After a line of the whole cluster its parts are apart again, if one state remains."""
    seen = {"N1": {"S\\A": {"v": 1}}}
    later = line(events.RegSetValueEx("N1", "S\\A", "v", 1), 0, registry=seen)

    assert _followed(header(), line(event), later, later).is_decomposed


def test_together_once_a_root_reaches_into_another_part() -> None:
    """A root that is added over another one makes one part of both, and they meet in it."""
    seen = {"N1": {"S\\B": {"v": 7}}}
    add = line(events.ClusterResourceControl("A", ADD, "S\\B"), 0)
    write = line(events.RegSetValueEx("N1", "S\\B", "v", 7), 0, registry=seen)
    online = [line(events.OnlineClusterResource(name), 0) for name in "AB"]
    lost = line(events.MoveClusterGroup("GB", "N2"), 0, registry={"N2": {"S\\B": {"v": 0}}})

    parts = _followed(header(), add, *online, write, lost)

    assert [one.line for one in parts.report().violations] == [6]


def test_violations_of_both_kinds_of_parts() -> None:
    """A wrong observation in one part, or in two at once, breaks the rules that it breaks."""
    write = events.RegSetValueEx("N1", "S\\A", "v", 1)
    wrong = {"N1": {"S\\A": {"v": 2}, "S\\B": {"v": 3}}}
    lines = (
        line(write, 0, registry=wrong),
        line(write, 0, states={"B": "Online"}),
        line(write, 5),
        line(events.DllOnline("B")),
        line(write, 0, registry={"N1": {"S\\A": {"v": 1}}}),
    )

    parts = _followed(header(), *lines)

    assert [one.line for one in parts.report().violations] == [2, 3, 4, 5]
    assert parts.is_decomposed


def test_blame_of_a_change_above_the_roots() -> None:
    """A key that vanished with the one above it is blamed on that, and not on what was before."""
    lines = (
        line(events.RegSetValueEx("N1", "S\\A", "v", 1), 0),
        line(events.RegDeleteTree("N1", "S"), 0),
        line(events.RegSetValueEx("N1", "S\\B", "v", 1), 0),
        line(events.CryptGenKey("N1", "1\\\\K", "x"), 0, registry={"N1": {"S\\A": {"v": 1}}}),
    )

    assert [one.line for one in _followed(header(), *lines).report().violations] == [5]


def test_sets_of_parts_do_not_multiply(monkeypatch: pytest.MonkeyPatch) -> None:
    """Too many states of the whole cluster are no matter until a line concerns the whole."""
    for module in (candidates, factors):
        monkeypatch.setattr(module, "LARGEST_SET", 7)
    start = header({name: (f"S\\{name}",) for name in "ABC"})
    writes = [events.RegSetValueEx("N1", f"S\\{name}", "v", 1) for name in "ABC"]
    lines = [
        *(line(events.OnlineClusterResource(name), 0) for name in "ABC"),
        *(line(write, 0) for write in writes),
    ]
    parts = PartwiseFollower(start, WINDOWS_OBSERVED_RULES)
    plain = Follower(start, WINDOWS_OBSERVED_RULES)
    for one in lines:
        parts.follow(one)
        plain.follow(one)

    assert plain.report().kind is VerdictKind.UNDECIDED
    assert parts.report().kind is VerdictKind.CONFORMS

    parts.follow(line(events.BackupClusterDatabase("p"), 0))

    assert parts.report().kind is VerdictKind.UNDECIDED


def test_what_is_remembered_is_bounded(monkeypatch: pytest.MonkeyPatch) -> None:
    """Whatever the length of a trace, only so many sets and routes are known at a time."""
    monkeypatch.setattr(automaton, "MOST_REMEMBERED", 20)
    monkeypatch.setattr(decomposition, "MOST_ROUTES", 10)
    keys = [f"S\\A\\{number}" for number in (*range(40), *range(40))]
    lines = [line(events.RegSetValueEx("N1", key, "v", 1), 0) for key in keys]
    wrong = line(events.RegSetValueEx("N1", "S\\A", "v", 1), 0, registry={"N1": {"S\\A": None}})

    _followed(header(), *lines, wrong)
    start = Candidate(initial_state(header()), NO_PROVENANCE)
    parts = decomposed([start], MSCS_PAGE_RULES)
    assert parts is not None
    sizes = []
    for one in lines:
        parts.follow(one)
        sizes.append(parts.remembered)

    assert 10 < max(learnt for learnt, _ in sizes) <= 20 + 2
    assert max(routes for _, routes in sizes) == 10


def test_a_line_that_came_before_is_not_worked_out_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """In the same states, a line that differs in values alone leads to the same states."""

    def write(value: WrittenValue) -> TraceLine:
        seen = {"N1": {"S\\A": {"v": value}}}
        return line(events.RegSetValueEx("N1", "S\\A", "v", value), 0, registry=seen)

    parts = _followed(header(), write(1), write(2), write(3))

    def refused(*_: object) -> None:
        pytest.fail("worked out again")

    monkeypatch.setattr(automaton, "followed", refused)
    parts.follow(write(4))
    parts.follow(write("five"))

    assert parts.report().explained == 5


def test_traces_with_gaps_are_followed_as_a_whole() -> None:
    """Where lines may be missing, or their order is not known, parts are not told apart."""
    start = header()
    gaps = Header(start.format, start.cluster, registry=start.registry, missing=("registry",))
    clocks = Header(start.format, start.cluster, registry=start.registry, skew=1.0)

    assert not PartwiseFollower(gaps, MSCS_PAGE_RULES).is_decomposed
    assert not PartwiseFollower(clocks, MSCS_PAGE_RULES).is_decomposed
    assert PartwiseFollower(start, MSCS_PAGE_RULES).is_decomposed


def test_many_states_of_the_whole_are_not_told_apart(monkeypatch: pytest.MonkeyPatch) -> None:
    """Where more states remain than are worth the try, the whole cluster is followed on."""
    lines = [line(events.OnlineClusterResource("A"), 0), line(events.BackupClusterDatabase("p"), 0)]

    assert _followed(header(), *lines).is_decomposed
    monkeypatch.setattr(follower, "MOST_DECOMPOSED", 0)
    assert not _followed(header(), *lines).is_decomposed


def _copies(writes: int) -> tuple[Header, list[TraceLine]]:
    """A key that is written again and again, so that its copy may be any of these values."""
    online = line(events.OnlineClusterResource("A"), 0, states={"A": "Online"})
    values = range(1, writes + 1)
    written = (line(events.RegSetValueEx("N1", "S\\A", "v", value), 0) for value in values)
    return header(), [online, *written]


@pytest.mark.parametrize("value", [3, 99])
def test_all_copies_that_may_be_stored_are_one_state(value: int) -> None:
    """After a crash any of them may come back, no other one can, and all of them are named."""
    start, lines = _copies(12)
    parts = _followed(start, *lines, rules=WINDOWS_OBSERVED_RULES)

    assert parts.breadth <= 4

    back = {"N2": {"S\\A": {"v": value}}}
    crash = line(events.NodeCrash("N1"), states={"A": "Online"}, registry=back)
    again = line(events.NodeJoin("N1"), stored={"A": {"S\\A": {"S\\A": {"v": value}}}})
    told = _followed(start, *lines, crash, again, rules=WINDOWS_OBSERVED_RULES).report()

    assert [len(one.allowed) for one in told.violations[:1]] == ([9] if value == 99 else [])


@pytest.mark.parametrize("is_new", [(True, False), (False, True)])
def test_an_old_copy_is_seen_next_to_a_new_value(is_new: Sequence[bool]) -> None:
    """A line may speak of one of many possible copies, and write a value that is new or not."""
    start, lines = _copies(0)
    value = 0
    for new in (*is_new, *is_new):
        for _ in range(5):
            value += 1
            lines.append(line(events.RegSetValueEx("N1", "S\\A", "v", value), 0))
        copy = {"A": {"S\\A": {"S\\A": {"v": value - 2}}}}
        value += new
        lines.append(line(events.RegSetValueEx("N1", "S\\A", "v", value), 0, stored=copy))

    report = _followed(start, *lines, rules=WINDOWS_OBSERVED_RULES).report()

    assert report.kind is VerdictKind.CONFORMS
