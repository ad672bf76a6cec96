"""Beyond the state limit, a sample shows conformance and views show violations."""

from random import Random

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st
from msgspec.structs import replace

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.bounds.one_value import OneValue, is_reducible
from clusckpt.oracle.following.bounds.upper_bound import UpperBound, units_of
from clusckpt.oracle.following.explicit.line import is_pending_move
from clusckpt.oracle.following.factored.cell import Precision
from clusckpt.oracle.following.follower import UNDECIDED_ERRORS
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower
from clusckpt_model.registry import key_path
from clusckpt_spec.formats import events
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.readings import READINGS
from tests.support.oracle.factored import clusters
from tests.support.oracle.factored.comparison import random_rules
from tests.support.oracle.factored.groups import GroupRun
from tests.support.oracle.factored.traces import random_trace
from tests.support.oracle.trace_files import trace_file
from tests.support.samples import TEST_DATA, matching

RULES = WINDOWS_OBSERVED_RULES
TRACES = TEST_DATA / "traces/large-or-incomplete"
seeds = st.integers(0, 2**32)


def verdict(header, lines, **options):
    """Return the report of the follower that commands use."""
    return report_of(FactoredFollower(header, RULES, **options).follow_all(lines))


@pytest.mark.long(keep=["group-online-7", "restart-5", "fci-4-disks-agent-restart"])
@pytest.mark.parametrize(
    "name",
    [
        "restart-5",
        "fci-4-disks-agent-restart",
        "group-online-7",
        "one-root-many-crashes",
        "nested-3",
    ],
)
def test_a_realistic_trace_violates_at_its_last_line(name):
    """Each trace has too many states to list."""
    trace = trace_file(TRACES / f"{name}.jsonl")
    report = verdict(trace.header, trace.lines, keep_going=True)

    assert [violation.line for violation in report.violations] == [[*trace.lines][-1].number]


@pytest.mark.long
@pytest.mark.parametrize("name", ["one-root-many-crashes", "nested-3"])
def test_a_sample_of_the_data_explains_the_earlier_lines(name):
    """The versions of these trees are too many to list."""
    trace = trace_file(TRACES / f"{name}.jsonl")

    assert verdict(trace.header, [*trace.lines][:-1]).kind is VerdictKind.CONFORMS


@pytest.mark.long
@pytest.mark.parametrize("shows", ["all", "one", "group"])
def test_a_group_of_thirty_is_decided(shows):
    """The legal trace conforms. An unwritten value and an outdated one are violations."""
    run = GroupRun(Random(shows), RULES, 30, shows)
    run.start()
    for _ in range(8):
        run.disturb()
    run.start()
    name = run.names[-1]
    outdated = run.write(name)
    run.write(name)
    run.do(events.CaptureDelayPasses())
    run.do(events.NodeJoin("N2" if run.owner == "N1" else "N1"))
    run.do(events.NodeCrash(run.owner), [name])
    wrong = [verdict(run.header, run.with_last_value(name, value)) for value in (outdated, 999)]

    assert verdict(run.header, run.lines).kind is VerdictKind.CONFORMS
    assert [report.violation.line for report in wrong] == [run.lines[-1].number] * 2


def test_a_large_group_with_clock_skew_rejects_an_unwritten_value():
    """Views need the order of the lines, but the coarsest bound does not."""
    run = GroupRun(Random(2), RULES, 16, "one")
    run.start()
    run.do(events.FailClusterResource("R0"))
    run.move(["R3"])
    header = replace(run.header, skew=1.0)

    assert verdict(header, run.lines).kind is VerdictKind.CONFORMS
    assert verdict(header, run.with_last_value("R3", 999)).kind is VerdictKind.VIOLATES


@pytest.mark.long
def test_exact_states_are_recovered_after_sampling():
    """No single resource shows that the group cannot be failed; only the exact states do."""
    run = GroupRun(Random(1), RULES, 16, "all")
    run.start()
    run.do(events.FailClusterResource("R0"))
    run.move(run.names)
    run.move(run.names)
    partly = TraceLine(99, events.CaptureDelayPasses(), None, Observation(groups={"G": "Failed"}))
    follower = FactoredFollower(run.header, RULES)

    assert report_of(follower.follow_all([*run.lines, partly])).violation.line == 99
    assert not any(part.is_sample for part in follower._now.states.components.values())  # noqa: SLF001


@pytest.mark.long
@pytest.mark.parametrize(
    ("shows", "advice"),
    [("group", "record the states of R0, R1, R10"), ("all", "record the stored copies of Soft")],
)
def test_undecided_advice_names_a_missing_observation(shows, advice):
    """Between the bounds: no resource alone rules this state of the group out."""
    run = GroupRun(Random(1), RULES, 16, shows)
    run.start()
    run.do(events.FailClusterResource("R0"))
    seen = Observation(groups={"G": "PartialOnline"})
    report = verdict(run.header, [*run.lines, TraceLine(99, events.CaptureDelayPasses(), 0, seen)])

    assert report.kind is VerdictKind.UNDECIDED
    assert advice in report.decisive


def assert_views_accept(header, lines, rules):
    """No view of any resource, or of any observed value, rejects a line of a legal trace."""
    follower = FactoredFollower(header, rules, thorough=True)
    lines = lines[: report_of(follower.follow_all(iter(lines))).explained]
    states, platform = follower._now.states, header.cluster.platform  # noqa: SLF001
    values = {
        (key_path(key), name, data)
        for line in lines
        for tree in (line.observed or Observation()).registry.values()
        for key, named in tree.items()
        for name, data in (named or {}).items()
    }
    if not is_reducible(rules, lines):
        values.clear()
    for unit in (unit for number in states.components for unit in units_of(states, number)):
        own = [value for value in values if states.layout.cell_of_key(value[0]).roots & unit.roots]
        for only in (
            None,
            *(OneValue(*v, unit.roots, platform) for v in sorted(own, key=str)[-2:]),
        ):
            view = UpperBound(header, rules).view(unit, only, [], *lines)
            try:
                assert [*filter(None, map(view.follow, lines))] == []
            except UNDECIDED_ERRORS:
                continue


@pytest.mark.long(keep=["live-pair"])
@pytest.mark.parametrize("name", READINGS)
@settings(max_examples=12)
@given(seed=seeds)
@example(seed=7)  # A request returns 997 because of a dependent that the view omits.
@example(seed=876)  # Under live-pair, a logged capture resends data that a view has forgotten.
@example(seed=350313)  # A change to a forgotten value creates the root on the other node.
def test_views_accept_legal_traces_of_every_event(name, seed):
    """A view that lacked a real state could report a false violation."""
    random = Random(seed)
    rules = random_rules(random, name)

    assert_views_accept(*random_trace(random, rules, 14), rules)


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("seed", range(15))
def test_views_accept_legal_traces_of_a_group(seed):
    """The service is often behind, and statuses are often missing."""
    random = Random(seed)
    run = GroupRun(random, RULES, 3, random.choice(["all", "one", "group"]), patience=0.4)
    for name in random.sample(run.names, 2):
        run.do(events.OnlineClusterResource(name), [name])
    for _ in range(6):
        run.disturb()
    # A move without a status has changed the owner, so one that returned 997 keeps its status.
    lines = [
        replace(line, returned=None)
        if random.random() < 0.3 and not is_pending_move(line)
        else line
        for line in run.lines
    ]

    assert verdict(run.header, lines).kind is VerdictKind.CONFORMS
    assert_views_accept(run.header, lines, RULES)


def test_only_the_progress_record_changes_as_a_follower_reads():
    """Another attribute that changed would mix two passes, or two forks, over one trace."""
    trace = trace_file(TRACES / min(path.name for path in matching(TRACES, "*.jsonl")))
    follower = FactoredFollower(trace.header, RULES)
    before = dict(vars(follower))
    report = report_of(follower.follow_all(trace.lines))

    assert report.explained
    assert {name for name, value in vars(follower).items() if before.get(name) is not value} <= {
        "_now"
    }


def test_without_views_an_unwritten_value_in_the_last_line_is_still_rejected():
    run = GroupRun(Random(2), RULES, 2, "all")
    run.start()
    run.move(run.names)
    *earlier, last = lines = run.with_last_value("R1", 999)
    follower = FactoredFollower(run.header, RULES)
    follower.follow_all(earlier)
    rejection = follower._impossible_observation(lines)  # noqa: SLF001 - a trace needs a large group

    assert (rejection.line, rejection.has_unlisted) == (last.number, True)


def test_a_view_goes_on_from_the_data_that_it_has_rejected():
    """Otherwise each later read of the same wrong value would be another violation."""
    header = clusters.header()
    states = FactoredFollower(header, RULES)._now.states  # noqa: SLF001
    unit = next(
        unit
        for number in states.components
        for unit in units_of(states, number)
        if "A" in unit.resources
    )
    wrong = clusters.line(events.Observe(), registry={"N1": {"S\\A": {"v": 9}}})
    view = UpperBound(header, RULES).view(unit, None, [], wrong)

    assert view.follow(wrong) is not None
    assert view.follow(wrong) is None


@pytest.mark.parametrize("seed", range(3))
def test_a_sample_of_the_states_follows_an_ordinary_run(seed):
    run = GroupRun(Random(seed), RULES, 2, "all")
    run.start()
    run.move()
    follower = OrdinaryFollower(run.header, RULES)
    states = follower._now.states  # noqa: SLF001
    samples = states.mapped(states.components, lambda part: part.with_precision(Precision.SAMPLED))
    follower._now.states = samples  # noqa: SLF001

    assert report_of(follower.follow_all(run.lines)).kind is VerdictKind.CONFORMS
