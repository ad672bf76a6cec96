"""A merged or incomplete log violates only if no order and no missing events explain it."""

from collections import Counter
from pathlib import Path
from random import Random

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.files.trace_file import load_trace
from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.common.candidates import sorted_outcomes
from clusckpt.oracle.following import follower
from clusckpt.oracle.following.follower import Follower
from clusckpt.oracle.following.missing import backtracking, exhaustive
from clusckpt.oracle.following.missing.impossible import TraceFacts
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, rulebook
from clusckpt_model.steps import internal_events
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from clusckpt_spec.formats.trace import Observation, TraceLine
from clusckpt_spec.readings import READINGS

DATA = Path(__file__).parents[1] / "data" / "realistic"
KEY, NODES = "Software\\Acme", ("N1", "N2")
MISSING_MOVE = load_trace(DATA / "missing-move.jsonl")
HEADER = replace(MISSING_MOVE.header, missing=())
ONLINE = TraceLine(2, events.OnlineClusterResource("R"), 0)
KINDS = {
    "registry": events.RegistryWrite,
    "lifecycle": (
        events.OnlineClusterResource | events.OfflineClusterResource | events.FailClusterResource
    ),
    "ownership": events.MoveClusterGroup | events.NodeCrash | events.NodeJoin,
    "hindrances": events.Hindrance,
}


def with_resources(header, count):
    """Add resources with roots of their own to the group."""
    more = [
        Resource(f"R{n}", "G", registry_checkpoints=(RegistryCheckpoint(f"Software\\R{n}"),))
        for n in range(1, count)
    ]
    cluster = replace(header.cluster, resources=(*header.cluster.resources, *more))
    roots = {f"Software\\R{n}": {"v": 0} for n in range(1, count)}
    return replace(header, cluster=cluster, registry={"N1": header.registry["N1"] | roots})


def legal_trace(random, rules, length=12):
    """Return a random run of the model, with most statuses and some observations."""
    header = with_resources(HEADER, random.choice((1, 1, 2)))
    state, lines, pick = initial_state(header), [], random.choice
    event = ONLINE.event
    while len(lines) < length:
        if outcomes := sorted_outcomes(state, event, rules):
            state = (outcome := pick(outcomes)).state
            while random.random() < 0.9 and (possible := list(internal_events(state, rules))):
                state = pick(sorted_outcomes(state, pick(possible), rules)).state
            wanted = ObserveParams(
                states=pick(((), ("R",))),
                owners=pick(((), (), ("G",))),
                registry={pick(NODES): {KEY: ("v",)}},
            )
            seen = observation_of(StateView(state, event, None, frozenset()), wanted, rules.reading)
            status = pick((None, outcome.status.name, outcome.status.name))
            lines.append(TraceLine(len(lines) + 2, event, status, pick((None, seen))))
        name, node, owner = pick(header.cluster.resources).name, pick(NODES), state.owner_of("R")
        usual = [
            events.RegSetValueEx(owner, KEY, "v", len(lines)),
            events.MoveClusterGroup("G", node),
            events.OnlineClusterResource(name),
        ]
        rare = [
            events.OfflineClusterResource(name),
            events.FailClusterResource(name),
            events.RegSetValueEx(node, KEY, "v", len(lines)),
            events.RegDeleteValue(node, KEY, "v"),
            events.NodeCrash(node) if state.nodes[node].up else events.NodeJoin(node),
            events.RegOpenKeyEx(node, KEY),
            events.RegCloseKey(node, KEY),
        ]
        event = pick(pick((usual, rare)))
    return header, lines


def merged(random, header, lines, skew=2.0):
    """Give each line one of three clocks, and merge their logs by time or concatenate them."""
    offsets, now, timed = {clock: random.uniform(0, skew) for clock in "ABC"}, 0.0, []
    for line in lines:
        now, clock = now + random.choice((0.1, 0.5, 1.0, 5.0)), random.choice("ABC")
        timed.append(replace(line, at=now + offsets[clock], clock=clock))
    timed.sort(key=random.choice((lambda line: line.at, lambda line: line.clock)))
    return replace(header, skew=skew), [replace(x, number=n) for n, x in enumerate(timed, 2)]


def verdicts(seeds, kinds=(), *, has_skew=False):
    """Count the verdicts on legal traces that lack most events of some kinds, or are reordered."""
    found = Counter()
    for seed in seeds:
        random, rules = Random(seed), (WINDOWS_OBSERVED_RULES, MSCS_PAGE_RULES)[seed % 2]  # noqa: S311
        header, lines = legal_trace(random, rules)
        omitted = tuple(KINDS[kind] for kind in kinds)
        lines = [x for x in lines if not isinstance(x.event, omitted) or random.random() < 0.3]
        if has_skew:
            header, lines = merged(random, header, lines)
        report = replay(replace(header, missing=kinds), lines, rules)
        assert report.kind is not VerdictKind.VIOLATES, (seed, report)
        found[report.kind.value] += 1
    return found


def test_a_reordered_legal_trace_conforms():
    """The true order is among those that are tried."""
    assert verdicts(range(20), has_skew=True) == {"conforms": 20}


@pytest.mark.gate_cases("ownership", "registry", "hindrances")
@pytest.mark.parametrize("kind", KINDS)
def test_a_legal_trace_with_missing_events_never_violates(kind):
    """Almost all such traces are also explained."""
    assert verdicts(range(12), (kind,))["conforms"] >= 11


def test_a_reordered_trace_with_missing_events_never_violates():
    """Orders and missing events are searched together."""
    assert verdicts(range(8), ("ownership", "lifecycle"), has_skew=True)["conforms"] >= 6


@pytest.mark.parametrize("kind", ["ownership", "lifecycle", "hindrances"])
def test_the_exhaustive_search_alone_never_reports_a_false_violation(monkeypatch, kind):
    """Backtracking usually finds a run first, and would hide a gap in the exhaustive search."""
    monkeypatch.setattr(backtracking, "MAX_BACKTRACKING_STEPS", -100)

    assert verdicts(range(6), (kind,))["conforms"] >= 4


def test_a_line_moves_before_two_lines_of_another_clock():
    """Two consecutive lines of one clock do not end a window."""
    trace = load_trace(DATA / "skew-three-lines.jsonl")
    report = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)

    assert (report.kind, report.order) == (VerdictKind.CONFORMS, ((5, 3, 4),))


@pytest.mark.parametrize("resources", [1, 8])
def test_a_move_is_assumed_before_an_earlier_line(resources):
    """The write at line 4 is accepted without the move; only line 5 needs it."""
    header = with_resources(MISSING_MOVE.header, resources)
    report = replay(header, MISSING_MOVE.lines, WINDOWS_OBSERVED_RULES)

    assert report.kind is VerdictKind.CONFORMS
    assert [item.events for item in report.assumed] == [(events.MoveClusterGroup("G", "N2"),)]
    assert report.assumed[0].line <= 4


def test_the_reference_follower_searches_too():
    """The search does not depend on the representation of the states."""
    reference = Follower(MISSING_MOVE.header, MSCS_PAGE_RULES)

    assert reference.follow_all(MISSING_MOVE.lines).kind is VerdictKind.CONFORMS


def test_an_earlier_assumption_is_revised():
    """A write on N2 explains line 3, but line 4 shows that it was made on N1 before the move."""
    on = {node: Observation(registry={node: {KEY: {"v": 1}}}) for node in NODES}
    lines = [
        ONLINE,
        TraceLine(3, events.MoveClusterGroup("G", "N2"), 0, on["N2"]),
        TraceLine(4, events.NodeCrash("N1")),
        TraceLine(5, events.CaptureDelayPasses(), None, on["N1"]),
    ]
    header = replace(HEADER, missing=("registry",))
    first, revised = (replay(header, lines[:end], MSCS_PAGE_RULES) for end in (3, 4))

    assert [item.events[0].node for item in first.assumed] == ["N2"]
    assert revised.kind is VerdictKind.CONFORMS
    assert "N1" in [item.events[0].node for item in revised.assumed]


def _last_observes(header, seen):
    lines = [*MISSING_MOVE.lines[:-1], replace(MISSING_MOVE.lines[-1], observed=seen)]
    return replay(header, lines, MSCS_PAGE_RULES)


def test_a_value_that_nobody_wrote_violates_in_a_large_group():
    """The violation names the value, not the owner, which a missing move explains."""
    seen = Observation(owners={"G": "N2"}, registry={"N1": {KEY: {"v": 99}}})
    violation = _last_observes(with_resources(MISSING_MOVE.header, 8), seen).violation

    assert violation.line == 5
    assert "99" in violation.got


@pytest.mark.parametrize("reading", READINGS)
def test_step_excluded_by_a_reading_is_never_enabled(reading):
    """The argument that makes such a line a violation is compared with the model."""
    rules = rulebook(READINGS[reading])
    steps = (events.CaptureCheckpoint("R", KEY), events.RestoreCheckpoint("R", KEY))
    never = [step for step in steps if TraceFacts(HEADER, (), rules).is_never_enabled(step)]
    enabled = set()
    for seed in range(20):
        random = Random(seed)  # noqa: S311
        header, lines = legal_trace(random, rules, 20)
        state = initial_state(header)
        for line in lines:
            for event in (line.event, *list(internal_events(state, rules))[:1]):
                if outcomes := sorted_outcomes(state, event, rules):
                    state = random.choice(outcomes).state
                enabled |= {step for step in steps if sorted_outcomes(state, step, rules)}

    assert enabled
    assert enabled.isdisjoint(never)


def test_missing_writes_do_not_explain_an_owner():
    """If no restore can fail, writes cannot move a group."""
    header = replace(with_resources(HEADER, 8), missing=("registry",))

    assert _last_observes(header, Observation(owners={"G": "N2"})).violation.line == 5


def test_a_lost_write_violates_after_an_exhaustive_search(monkeypatch):
    """With immediate captures, no blocked key brings an overwritten value back."""
    seen = Observation(registry={"N1": {KEY: {"v": 0}}})
    lines = [
        ONLINE,
        TraceLine(
            3,
            events.RegSetValueEx("N1", KEY, "v", 1),
            0,
            Observation(states={"R": "Online"}, owners={"G": "N1"}),
        ),
        TraceLine(4, events.MoveClusterGroup("G", "N1"), 0, replace(seen, states={"R": "Online"})),
    ]
    header = replace(HEADER, missing=("hindrances",))
    exact = replay(HEADER, lines, MSCS_PAGE_RULES)
    report = replay(header, lines, MSCS_PAGE_RULES)
    assert report.kind is VerdictKind.VIOLATES
    assert report == exact

    monkeypatch.setattr(exhaustive, "MAX_EXHAUSTIVE_STEPS", 10)
    report = replay(header, lines, MSCS_PAGE_RULES)
    assert report.kind is VerdictKind.UNDECIDED
    assert "log the missing events (open keys and revoked permissions)" in report.decisive


def test_a_violation_in_a_small_cluster_needs_no_backtracking(monkeypatch):
    """Backtracking would use up all its steps, under each reading and for each slice."""
    monkeypatch.setattr(follower, "backtrack", lambda *_: pytest.fail("backtracking was tried"))
    (report,) = clusckpt.check(DATA / "missing-ownership-refused-deletion.jsonl").traces
    (violation,) = report.violations

    assert (violation.rule, violation.line) == ("CKPT-RESTORE-BEFORE-ONLINE", 5)
