"""The factored follower agrees with the reference follower, which lists every state."""

from functools import partial
from random import Random
from typing import get_args
from unittest.mock import patch

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from msgspec import structs

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind, load_trace
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common import candidates
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factored import cell
from clusckpt.oracle.following.follower import Follower
from clusckpt_model.rules import rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats import events
from clusckpt_spec.readings import READINGS
from tests.support.oracle.factored import clusters
from tests.support.oracle.factored.comparison import compare, random_rules
from tests.support.oracle.factored.groups import GroupRun
from tests.support.oracle.factored.traces import random_trace
from tests.support.samples import TEST_DATA

randoms = st.randoms(use_true_random=True)


@pytest.fixture(autouse=True, scope="module")
def _small_reference():
    """The reference takes seconds to reach its usual limit."""
    with patch.object(candidates, "MAX_CANDIDATES", 300):
        yield


@pytest.mark.long(keep=["12-live-pair"])
@pytest.mark.parametrize("name", READINGS)
@pytest.mark.parametrize("examples", [12, 30])
def test_states_and_verdict_match_the_reference_follower(name, examples):
    @settings(max_examples=examples)
    @given(random=randoms)
    def check(random):
        rules = random_rules(random, name)
        compare(*random_trace(random, rules), rules)

    check()


@pytest.mark.long(keep=["[0-4]"])
@pytest.mark.parametrize("seed", range(40))
def test_states_match_in_a_group_with_dependencies(seed):
    """A cell sees only its own resource, yet starts and stops with those that it is tied to."""
    random = Random(seed)  # noqa: S311 - repeatable
    rules = random_rules(random, random.choice(["mscs-page", "kb174070", "windows-observed"]))
    run = GroupRun(random, rules, random.choice([3, 4]), "all", patience=0.7)
    calls = (events.OnlineClusterResource,) * 2 + (
        events.OfflineClusterResource,
        events.FailClusterResource,
    )
    for _ in range(3):
        run.do(random.choice(calls)(random.choice(run.names)))
        run.do(events.OnlineClusterResource(random.choice(run.names)))
        random.choice([run.move, run.move, partial(run.write, random.choice(run.names))])()

    reference, _ = compare(run.header, run.lines, rules)

    assert reference.violation is None


@pytest.mark.long
def test_every_event_type_is_drawn_and_compared():
    """Each type occurs in an accepted line, so the states after it are compared."""
    missing = set(get_args(events.AnyEvent))
    rules = rulebook(with_choice(WINDOWS_OBSERVED_RULES.reading, AmbiguityID.A42, "two-steps"))
    for seed in range(2000):
        header, lines = random_trace(Random(seed), rules)  # noqa: S311 - repeatable
        if seed % 2:  # The model takes `Alive` as it takes `Observe`, so none is drawn.
            alive = events.Alive(header.cluster.resources[0].name, header.cluster.nodes[0])
            lines = [
                structs.replace(line, event=alive) if line.event == events.Observe() else line
                for line in lines
            ]
        if any(type(line.event) in missing and line.returned for line in lines):
            reference, _ = compare(header, lines, rules)
            if reference.kind is not VerdictKind.UNDECIDED:
                missing -= {type(line.event) for line in lines[: reference.explained]}
        if not missing:
            break

    assert not missing


def test_a_burst_that_repeats_a_value_under_live_replication():
    """`Random(829695890)` drew this trace; storing the first 1 must end the capture of the last."""
    trace = load_trace(TEST_DATA / "traces/slow-to-decide/repeated-value.jsonl")

    for length in (6, len(trace.lines)):
        compare(trace.header, trace.lines[:length], rulebook(READINGS["live-pair"]))


@pytest.mark.parametrize("name", ["windows-observed", "live-pair"])
@pytest.mark.parametrize("values", [(2, 1, 6, 9, 1), (2, 0, 3, 4, 5), (1, 2, 1, 2, 1, 3)])
@pytest.mark.parametrize("last", [(), (2,)])
def test_a_tree_returns_to_an_earlier_version(name, values, last):
    """The repetition can be in the burst, or in a later write."""
    writes = [events.RegSetValueEx("N1", "S\\A", "v", value) for value in values]
    lines = [
        clusters.line(events.OnlineClusterResource("A"), 0),
        *map(clusters.line, writes[:-1]),
        clusters.line(writes[-1], stored={"A": {"S\\A": {"S\\A": {"v": 0}}}}),
        *(clusters.line(events.RegSetValueEx("N1", "S\\A", "v", value)) for value in last),
    ]

    reference, _ = compare(clusters.header(nodes=["N1"]), lines, rulebook(READINGS[name]))

    assert reference.kind is VerdictKind.CONFORMS


@settings(max_examples=25)
@given(random=randoms)
def test_same_verdict_with_clock_skew(random):
    """Lines of unknown order are tried in every order."""
    rules = WINDOWS_OBSERVED_RULES
    header, lines = random_trace(random, rules, 6)
    header = structs.replace(header, skew=1.0)
    lines = [
        structs.replace(line, at=line.number // 2 * 5.0, clock=random.choice(("N1", "N2")))
        for line in lines
    ]
    reference = report_of(Follower(header, rules).follow_all(lines))
    assume(reference.kind is not VerdictKind.UNDECIDED)
    found = report_of(FactoredFollower(header, rules).follow_all(lines))

    assert (found.kind, found.explained) == (reference.kind, reference.explained)


@settings(max_examples=60)
@given(random=randoms, limit=st.sampled_from([2, 4, 8]))
def test_a_lower_precision_never_gives_a_wrong_verdict(random, limit):
    """Past the state limit the verdict is the exact one, or undecided."""
    header, lines = random_trace(random, WINDOWS_OBSERVED_RULES)
    exact = report_of(FactoredFollower(header, WINDOWS_OBSERVED_RULES).follow_all(lines))
    with patch.multiple(cell, MAX_ROWS=limit, SAMPLE_ROWS=2):
        found = report_of(FactoredFollower(header, WINDOWS_OBSERVED_RULES).follow_all(lines))

    assert VerdictKind.UNDECIDED in {found.kind, exact.kind} or (found.kind, found.explained) == (
        exact.kind,
        exact.explained,
    )


@pytest.mark.parametrize("first", [events.RegCreateKeyEx, events.RegDeleteTree])
@pytest.mark.parametrize("first_key", ["S", "S\\A", "T"])
@pytest.mark.parametrize("deleted", ["S", "S\\A", "S\\A\\B"])
def test_the_deletion_of_any_ancestor_of_a_root_in_a_burst(first, first_key, deleted):
    """The random traces seldom delete a key above a root that no other root covers."""
    calls = [
        events.OnlineClusterResource("A"),
        first("N1", first_key),
        events.RegDeleteTree("N1", deleted),
    ]
    header = clusters.header({"A": ("S\\A\\B",)}, nodes=["N1"])

    reference, _ = compare(header, [*map(clusters.line, calls)], rulebook(READINGS["mscs-page"]))

    assert reference.kind is VerdictKind.CONFORMS
