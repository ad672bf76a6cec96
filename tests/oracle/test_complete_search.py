"""A merged or incomplete log never violates if some order and some missing events explain it."""

from collections import Counter
from random import Random

import pytest
from msgspec.structs import replace

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle import VerdictKind, replay
from clusckpt.oracle.common.candidates import sorted_outcomes
from clusckpt.testkit.systems.model_view import StateView, observation_of
from clusckpt_model.initial import initial_state
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_model.steps import internal_events
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ObserveParams
from clusckpt_spec.formats.cluster import RegistryCheckpoint, Resource
from clusckpt_spec.formats.trace import Observation, TraceLine
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/large-or-incomplete"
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


@pytest.mark.parametrize("kind", KINDS)
def test_a_legal_trace_with_missing_events_never_violates(kind):
    assert verdicts(range(12), (kind,)).keys() <= {"conforms", "undecided"}


def test_a_reordered_trace_with_missing_events_never_violates():
    assert verdicts(range(8), ("ownership", "lifecycle"), has_skew=True)["undecided"] > 0


def test_the_same_traces_violate_if_missing_is_ignored(monkeypatch):
    """So the generated traces do need their missing events."""
    monkeypatch.setattr(
        "clusckpt.oracle.decision.passes.with_missing_events", lambda _, found: found
    )

    with pytest.raises(AssertionError, match="violates"):
        verdicts(range(12), ("registry",))


def test_a_line_moves_before_two_lines_of_another_clock():
    """Two consecutive lines of one clock do not end a window."""
    trace = load_trace(DATA / "skew-three-lines.jsonl")
    report = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)

    assert (report.kind, report.order) == (VerdictKind.CONFORMS, ((5, 3, 4),))


def _last_observes(header, seen):
    lines = [*MISSING_MOVE.lines[:-1], replace(MISSING_MOVE.lines[-1], observed=seen)]
    return replay(header, lines, MSCS_PAGE_RULES)


def test_a_value_that_nobody_wrote_violates_in_a_large_group():
    """The violation names the value, not the owner, which a missing move explains."""
    seen = Observation(owners={"G": "N2"}, registry={"N1": {KEY: {"v": 99}}})
    violation = _last_observes(with_resources(MISSING_MOVE.header, 8), seen).violation

    assert violation.line == 5
    assert "99" in violation.got
