"""Each published rule that a reading does not guarantee has a counterexample that conforms."""

import pytest

from clusckpt.oracle import VerdictKind, replay
from clusckpt_model.rules import rulebook
from clusckpt_proofs.examples.counterexamples import (
    RUNS,
    counterexample_obligations,
    counterexample_traces,
    find_violation,
    is_applicable,
    is_guaranteed,
)
from clusckpt_proofs.proving.obligation import Result
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MSCS_PAGE, READINGS, Reading
from clusckpt_spec.readings import WINDOWS_OBSERVED as OBSERVED
from clusckpt_spec.system.calls import CALLS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.invariants.published_rules import PUBLISHED_RULES

EVERY = READINGS.values()
CLAIMS = {one.name: one for one in PUBLISHED_RULES}


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.parametrize("reading", EVERY, ids=lambda one: one.name)
def test_every_rule_is_guaranteed_or_has_a_counterexample(reading: Reading) -> None:
    """This covers every published rule that applies under the reading."""
    verdicts = [one.verdict() for one in counterexample_obligations(CHECKPOINTS, reading)]
    open_ones = [
        one.name
        for one in PUBLISHED_RULES
        if not is_guaranteed(one, reading) and is_applicable(one, reading)
    ]

    assert [one.result for one in verdicts] == [Result.HOLDS] * len(open_ones)
    assert list(counterexample_obligations(CALLS, reading)) == []


@pytest.mark.parametrize("reading", [MSCS_PAGE, KB174070], ids=lambda one: one.name)
def test_immediate_capture_guarantees_every_rule(reading: Reading) -> None:
    """No run violates a published rule under `mscs-page` or KB174070."""
    assert all(is_guaranteed(one, reading) for one in PUBLISHED_RULES)
    assert [one.name for one in PUBLISHED_RULES if find_violation(one, reading)] == []


@pytest.mark.parametrize(
    ("name", "reading", "cause"),
    [
        ("captured_while_online", OBSERVED, "a change not yet captured"),
        ("offline_change_overwritten", OBSERVED, "a crash before the capture"),
        ("own_data_while_online", OBSERVED, "online after a failed restore"),
        ("restored_before_online", LIVE_PAIR, "a change not yet captured"),
    ],
)
def test_violation_has_the_expected_cause(name: str, reading: Reading, cause: str) -> None:
    """The first run that violates the rule is reported, named after its cause."""
    found = find_violation(CLAIMS[name], reading)

    assert found is not None
    assert found.cause == cause


def test_every_violation_cause_names_a_known_run() -> None:
    """The cause of each violation is a key of `RUNS`."""
    serving = {
        found.cause
        for reading in EVERY
        for one in PUBLISHED_RULES
        if (found := find_violation(one, reading)) is not None
    }

    assert serving <= set(RUNS)


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE")
@pytest.mark.parametrize("reading", EVERY, ids=lambda one: one.name)
def test_counterexample_traces_conform_to_their_reading(reading: Reading) -> None:
    for found, trace in counterexample_traces(reading):
        verdict = replay(trace.header, trace.lines, rulebook(reading))

        assert verdict.kind is VerdictKind.CONFORMS, found.cause


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_delayed_capture_trace_violates_mscs_page() -> None:
    """That reading does not allow a change to remain uncaptured."""
    told = {one.invariant.name: trace for one, trace in counterexample_traces(OBSERVED)}
    trace = told["captured_while_online"]
    verdict = replay(trace.header, trace.lines, rulebook(MSCS_PAGE))

    assert verdict.kind is VerdictKind.VIOLATES
