"""Logs of the reference model conform in every view, and violate with a planted bug."""

import pytest

from clusckpt.files.traces.trace_line import LINE_CALLS
from clusckpt.oracle.ordering.problem import KNOWN_EVENTS
from tests.support.oracle.histories.model_logs import (
    FEATURES,
    LAYOUTS,
    Setup,
    Simulation,
    verdict,
    wrong_verdicts,
)


def test_every_event_is_classified():
    of_service = {event for event in LINE_CALLS.values() if event.traits.origin == "service"}

    assert {*LINE_CALLS.values()} - of_service == KNOWN_EVENTS


@pytest.mark.long(keep=["1-pending"])
@pytest.mark.parametrize(("seed", "feature"), [*enumerate(FEATURES)])
def test_every_view_gets_its_verdict(seed, feature):
    layout = [*LAYOUTS][(seed + 1) % len(LAYOUTS)]

    assert [*wrong_verdicts(Setup(layout, feature, seed, rounds=1))] == []


@pytest.mark.long(keep=["wrong container", "full quorum", "early write"])
@pytest.mark.parametrize(
    ("setup", "view", "polls"),
    [
        pytest.param(
            Setup("shared", "crash", 25, "stale copy"), "operator", False, id="early write"
        ),
        pytest.param(
            Setup("separate", "backup", 45, "stale copy"), "operator", True, id="polled restore"
        ),
        pytest.param(
            Setup("separate", "quorum", 150, "no restore"), "both", True, id="full quorum"
        ),
        pytest.param(
            Setup("separate", "containers", 171, "stale copy"),
            "operator",
            True,
            id="wrong container",
        ),
    ],
)
def test_an_earlier_doubt_does_not_hide_a_violation(setup, view, polls):
    assert verdict(Simulation(setup).text(view, polls=polls)) == "violates"
