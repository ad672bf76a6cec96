"""A slice violates the same rule for the same reason as its trace, and is minimal."""

from dataclasses import replace
from importlib import resources
from random import Random

import msgspec
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle import Violation
from clusckpt.oracle.explanation.observation_text import describe_observation
from clusckpt.oracle.minimization.minimize import (
    NotViolated,
    minimize_trace,
    violating_part,
)
from clusckpt.oracle.minimization.trials import (
    TrialRunner,
    remove_results,
    result_paths,
)
from clusckpt.oracle.verdict import Slice
from clusckpt_model.rules import MS_CMRP_RULES, MSCS_PAGE_RULES, Rulebook
from clusckpt_spec.formats.events import (
    AnyEvent,
    FailClusterResource,
    MoveClusterGroup,
    NodeCrash,
    NodeJoin,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID
from tests.support.oracle.minimization.traces import NODES, header, key_of, run, trace, violation

FLIPS = resources.files("clusckpt").joinpath("data", "incidents", "rc11-login-mode-flips.jsonl")


def _slice(found: Trace, rules: Rulebook = MSCS_PAGE_RULES) -> Slice:
    wanted = violation(found, rules)
    assert wanted is not None
    return minimize_trace(found.header, found.lines, rules, wanted)


def _without_line_number(broken: Violation | None) -> Violation | None:
    return broken and replace(broken, line=0)


def _seen(node: str, number: int, value: int | None) -> Observation:
    return Observation({f"R{number}": "Online"}, registry={node: {key_of(number): {"v": value}}})


def _fault(found: Trace, at: int, value: int) -> Trace:
    """Return the trace with a wrong value of the first root on N1 and N2 after one event."""
    line = found.lines[at]
    assert line.observed is not None
    seen = {
        node: {**tree, key_of(0): {"v": value}} for node, tree in line.observed.registry.items()
    }
    observed = msgspec.structs.replace(line.observed, registry=seen)
    wrong = msgspec.structs.replace(line, observed=observed)
    return Trace(found.header, (*found.lines[:at], wrong, *found.lines[at + 1 :]))


def test_incident_slice_keeps_two_events_and_one_observation() -> None:
    """The login mode remains, and the state that shows the resource to have started."""
    found = _slice(load_trace(str(FLIPS)))

    assert found.lines == (2, 3)
    assert found.is_shortest
    assert found.trace.lines[0].observed is None
    assert found.trace.lines[1].observed is not None
    assert list(found.trace.lines[1].observed.states.values()) == ["Online"]
    assert not found.trace.lines[1].observed.owners


def test_late_violation_is_minimized_in_few_trials() -> None:
    """The last writes of a long trace are tried first."""
    steps: list[tuple[AnyEvent, Observation | None]] = [
        (OnlineClusterResource("R0"), Observation({"R0": "Online"}))
    ]
    steps += [(RegSetValueEx("N1", key_of(0), "v", at), _seen("N1", 0, at)) for at in range(500)]
    whole = trace(header(), *steps, (MoveClusterGroup("G0", "N2"), _seen("N2", 0, 3)))
    found = _slice(whole)

    assert found.lines == (2, 6, 502, 503)  # Line 6 wrote the value that was seen.
    assert found.trials < 100


def test_thousand_line_trace_shrinks_to_four_lines() -> None:
    """The trace has six resources and one wrong value."""
    random = Random(7)  # noqa: S311 - the same lines in every run
    steps: list[tuple[AnyEvent, Observation | None]] = [
        (OnlineClusterResource(f"R{at}"), Observation({f"R{at}": "Online"})) for at in range(6)
    ]
    for value in range(1000):
        at = random.randrange(6)
        steps.append((RegSetValueEx("N1", key_of(at), "v", value), _seen("N1", at, value)))
    steps += [
        (RegSetValueEx("N1", key_of(3), "v", 1), None),
        (MoveClusterGroup("G3", "N2"), _seen("N2", 3, 2)),
        (NodeCrash("N1"), None),
    ]
    whole = trace(header(6), *steps)
    found = _slice(whole)

    assert found.violation.got == f"{key_of(3)} on N2: v = 2"
    assert found.violation.allowed == (f"{key_of(3)} on N2: v = 1",)
    assert found.is_shortest
    assert [type(line.event).__name__ for line in found.trace.lines] == [
        "OnlineClusterResource",
        "RegSetValueEx",
        "RegSetValueEx",
        "MoveClusterGroup",
    ]
    assert found.trace.lines[1].event == RegSetValueEx("N1", key_of(3), "v", 2)
    assert [one.name for one in found.trace.header.cluster.resources] == ["R3"]
    assert found.lines[-1] == len(steps)


def test_slice_keeps_the_write_of_a_reappearing_value() -> None:
    """A value that was lost and reappears must not become a value that was never written."""
    whole = trace(
        header(),
        (OnlineClusterResource("R0"), Observation({"R0": "Online"})),
        (RegSetValueEx("N1", key_of(0), "v", 1), None),
        (NodeCrash("N1"), _seen("N2", 0, 0)),
        (NodeJoin("N1"), _seen("N2", 0, 1)),
    )
    found = _slice(whole, MS_CMRP_RULES)
    unseen = remove_results(whole.lines, {(2, part) for part in result_paths(whole.lines[2])})

    assert violation(Trace(whole.header, unseen), MS_CMRP_RULES) is None
    assert RegSetValueEx("N1", key_of(0), "v", 1) in [one.event for one in found.trace.lines]
    assert found.trace.lines[-2].observed == Observation(registry=_seen("N2", 0, 0).registry)


def test_slice_keeps_a_state_observation_the_violation_needs() -> None:
    """Had the resource not been seen online, a restore might have come after the write."""
    whole = trace(
        header(),
        (OnlineClusterResource("R0"), Observation({"R0": "Online"})),
        (RegSetValueEx("N1", key_of(0), "v", 1), _seen("N1", 0, 0)),
    )
    found = _slice(whole)
    unseen = remove_results(whole.lines, {(0, ("states", "R0"))})

    assert found.lines == (2, 3)
    assert found.trace.lines[0].observed == Observation({"R0": "Online"})
    assert violation(Trace(whole.header, unseen), MSCS_PAGE_RULES) is None


def test_slice_keeps_a_rule_that_depends_on_earlier_observations() -> None:
    """The violated rule can depend on the preceding observation."""
    events: list[AnyEvent] = [RegDeleteTree("N1", key_of(0)), MoveClusterGroup("G0", "N1")]
    found = _slice(_fault(run(header(2), events), 3, 99))

    assert found.violation.rule is RuleID.RESTORE_BEFORE_ONLINE


def test_repeated_moves_are_removed_from_the_slice() -> None:
    """A trace with 3,000 moves shrinks to four lines."""
    online = Observation({"R0": "Online"})
    moves = [(MoveClusterGroup("G0", NODES[at % 2]), online) for at in range(1, 3000)]
    whole = trace(
        header(),
        (OnlineClusterResource("R0"), online),
        *moves,
        (RegSetValueEx("N2", key_of(0), "v", 1), _seen("N2", 0, 1)),
        (MoveClusterGroup("G0", "N1"), _seen("N1", 0, 0)),
    )
    found = _slice(whole)

    assert found.is_shortest
    assert len(found.lines) == 4


def test_minimizing_a_conforming_trace_raises_not_violated() -> None:
    """A line number past the end of the trace raises it too."""
    whole = trace(header(), (OnlineClusterResource("R0"), Observation({"R0": "Online"})))
    other = Violation(2, "OnlineClusterResource", "x", ("y",), RuleID.ONLINE_STATES)

    with pytest.raises(NotViolated, match="line 2 is not the first violation of"):
        minimize_trace(whole.header, whole.lines, MSCS_PAGE_RULES, other)
    with pytest.raises(NotViolated, match="the trace has no line 9"):
        minimize_trace(whole.header, whole.lines, MSCS_PAGE_RULES, replace(other, line=9))


def test_zero_budget_returns_the_unminimized_prefix() -> None:
    """The slice is the trace up to the violation, and is marked as not minimal."""
    whole = _fault(run(header(2), [NodeCrash("N1"), NodeJoin("N1")]), 2, 99)
    wanted = violation(whole, MSCS_PAGE_RULES)
    assert wanted is not None
    found = minimize_trace(whole.header, whole.lines, MSCS_PAGE_RULES, wanted, max_work=0)

    assert not found.is_shortest
    assert found.lines == tuple(range(2, wanted.line + 1))
    assert violation(found.trace, MSCS_PAGE_RULES) == found.violation


EVENTS: st.SearchStrategy[AnyEvent] = st.one_of(
    st.builds(
        RegSetValueEx,
        st.sampled_from(NODES),
        st.sampled_from([key_of(0), key_of(1)]),
        st.just("v"),
        st.integers(1, 3),
    ),
    st.builds(RegDeleteTree, st.sampled_from(NODES), st.just(key_of(0))),
    st.builds(MoveClusterGroup, st.sampled_from(["G0", "G1"]), st.sampled_from(NODES)),
    st.builds(OfflineClusterResource, st.sampled_from(["R0", "R1"])),
    st.builds(OnlineClusterResource, st.sampled_from(["R0", "R1"])),
    st.builds(FailClusterResource, st.sampled_from(["R0", "R1"])),
)


@settings(max_examples=6, deadline=None)
@given(st.lists(EVENTS, min_size=2, max_size=8), st.integers(2, 9), st.integers(0, 3))
def test_slice_is_minimal_and_violates_the_same_rule(
    events: list[AnyEvent], at: int, seed: int
) -> None:
    whole = run(header(2), events, seed)
    whole = _fault(whole, min(at, len(whole.lines) - 1), 99)
    found = _slice(whole)
    again = _slice(found.trace)

    assert found.is_shortest
    assert _without_line_number(found.violation) == _without_line_number(
        violation(whole, MSCS_PAGE_RULES)
    )
    assert violation(found.trace, MSCS_PAGE_RULES) == found.violation
    assert again.trace == found.trace
    for place in range(len(found.trace.lines) - 1):
        assert _is_needed(found, place)


def _is_needed(found: Slice, place: int) -> bool:
    """Return whether a line's observation is needed or, if it has none, its event."""
    start, lines = found.trace.header, found.trace.lines
    trials = TrialRunner(MSCS_PAGE_RULES, found.violation)
    seen = {(place, part) for part in result_paths(lines[place])}
    if seen:
        return not trials.reproduces(start, remove_results(lines, seen))
    fewer = lines[:place] + lines[place + 1 :]
    before = trials.leave_one_out(start, lines)
    is_same = trials.reproduces(start, fewer)
    return not is_same or trials.leave_one_out(start, fewer) != before


def test_a_key_whose_name_starts_like_a_status_is_the_violating_part() -> None:
    line = TraceLine(2, NodeCrash("N1"), 0, Observation(registry={"N2": {"returned items": None}}))
    (got,) = describe_observation(line)
    part = violating_part(line, Violation(2, "NodeCrash", got, (), RuleID.FAILOVER))

    assert (part.returned, part.observed) == (None, line.observed)
