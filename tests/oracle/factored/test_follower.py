"""The factored follower agrees with the reference follower, which lists every state."""

from dataclasses import replace
from functools import partial
from itertools import product
from pathlib import Path
from random import Random
from typing import get_args
from unittest.mock import patch

import pytest
from hypothesis import assume, given, settings
from hypothesis import strategies as st
from msgspec import structs
from rpds import HashTrieMap

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind, load_trace
from clusckpt.oracle import candidates
from clusckpt.oracle.evidence import with_choice
from clusckpt.oracle.factored import FactoredFollower, cell
from clusckpt.oracle.factored.regrouping import merged, with_data
from clusckpt.oracle.replay import Follower
from clusckpt.testkit.conformance.tolerances import tolerant_rulebook
from clusckpt_model.rules import rulebook
from clusckpt_model.steps.elementary import enter_state
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import CaptureDelayPasses
from clusckpt_spec.formats.trace import TraceLine
from clusckpt_spec.readings import READINGS
from tests.oracle.factored import clusters
from tests.oracle.factored.groups import GroupRun
from tests.oracle.factored.traces import random_trace

randoms = st.randoms(use_true_random=True)


@pytest.fixture(autouse=True, scope="module")
def _small_reference():
    """The reference takes seconds to reach its usual limit."""
    with patch.object(candidates, "MAX_CANDIDATES", 300):
        yield


def relaxed(state):
    """Erase what the factored form may drop: whether a capture is required, flags in backups."""
    for name, resource in state.resources.items():
        changed = resource.dirty | resource.doubtful
        state = state.with_resource(name, replace(resource, dirty=frozenset(), doubtful=changed))
    for path, backup in state.backups.items():
        resources = {name: enter_state(old, old.state) for name, old in backup.resources.items()}
        state = replace(
            state,
            backups=state.backups.insert(path, replace(backup, resources=HashTrieMap(resources))),
        )
    return state


def every_state(states):
    """Multiply out the factored form."""
    return {
        relaxed(with_data(factors.control, chosen).state)
        for factors in merged([part.closed() for part in states.components.values()]).products
        for chosen in product(*(rows.states() for rows in factors.cells.values()))
    }


def random_rules(random, name):
    """Pick a built-in reading: unchanged, in its product variant, or with one other choice."""
    ambiguity = random.choice(list(AMBIGUITIES.values()))
    other = with_choice(READINGS[name], ambiguity.id, random.choice(ambiguity.choices).name)
    return random.choice(
        [rulebook(READINGS[name]), tolerant_rulebook(READINGS[name]), rulebook(other)]
    )


def compare(header, lines, rules):
    """Assert equal verdicts, and equal states after the lines that the reference accepts."""
    reference = Follower(header, rules).follow_all(lines)
    found = FactoredFollower(header, rules, keep_going=True).follow_all(lines)
    accepted = lines[: reference.explained]
    plain, factored = Follower(header, rules), FactoredFollower(header, rules, thorough=True)

    if reference.kind is VerdictKind.UNDECIDED:
        assert found.explained >= reference.explained
        return reference, found
    assert (found.kind, found.explained) == (reference.kind, reference.explained)
    # With an iterator it cannot look ahead, so it keeps every backup.
    assert factored.follow_all(iter(accepted)) == plain.follow_all(accepted)
    with patch.object(candidates, "MAX_CANDIDATES", 4096):
        expected = {relaxed(known.state) for known in candidates.closure(plain.candidates, rules)}
    assert factored.inspect(every_state, TraceLine(0, CaptureDelayPasses())) == expected
    return reference, found


@pytest.mark.parametrize("name", READINGS)
@settings(max_examples=30)
@given(random=randoms)
def test_states_and_verdict_match_the_reference_follower(name, random):
    rules = random_rules(random, name)
    compare(*random_trace(random, rules), rules)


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


def test_every_event_type_is_drawn_and_compared():
    """Each type occurs in an accepted line, so the states after it are compared."""
    missing = set(get_args(events.AnyEvent))
    rules = rulebook(with_choice(WINDOWS_OBSERVED_RULES.reading, AmbiguityID.A42, "two-steps"))
    for seed in range(2000):
        header, lines = random_trace(Random(seed), rules)  # noqa: S311 - repeatable
        if any(type(line.event) in missing and line.returned for line in lines):
            reference, _ = compare(header, lines, rules)
            if reference.kind is not VerdictKind.UNDECIDED:
                missing -= {type(line.event) for line in lines[: reference.explained]}
        if not missing:
            break

    assert not missing


def test_a_burst_that_repeats_a_value_under_live_replication():
    """`Random(829695890)` drew this trace; storing the first 1 must end the capture of the last."""
    trace = load_trace(Path(__file__).parents[2] / "data" / "followers" / "repeated-value.jsonl")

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
    reference = Follower(header, rules).follow_all(lines)
    assume(reference.kind is not VerdictKind.UNDECIDED)
    found = FactoredFollower(header, rules).follow_all(lines)

    assert (found.kind, found.explained) == (reference.kind, reference.explained)


@settings(max_examples=60)
@given(random=randoms, limit=st.sampled_from([2, 4, 8]))
def test_a_lower_precision_never_gives_a_wrong_verdict(random, limit):
    """Past the state limit the verdict is the exact one, or undecided."""
    header, lines = random_trace(random, WINDOWS_OBSERVED_RULES)
    exact = FactoredFollower(header, WINDOWS_OBSERVED_RULES).follow_all(lines)
    with patch.multiple(cell, MAX_ROWS=limit, SAMPLE_ROWS=2):
        found = FactoredFollower(header, WINDOWS_OBSERVED_RULES).follow_all(lines)

    assert VerdictKind.UNDECIDED in {found.kind, exact.kind} or (found.kind, found.explained) == (
        exact.kind,
        exact.explained,
    )
