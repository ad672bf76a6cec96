"""A resource observed as Failed implies a failure event, which the trace need not record."""

import pytest

from clusckpt.oracle.preparation.resource_failures import WithImpliedFailures
from clusckpt_spec.formats.events import (
    AnyEvent,
    FailClusterResource,
    MoveClusterGroup,
    OnlineClusterResource,
    RegDeleteTree,
)
from clusckpt_spec.formats.trace import Observation, TraceLine

SEEN = Observation(states={"A": "Failed", "B": "Online", "C": "Failed"})


@pytest.mark.parametrize("event", [OnlineClusterResource("A"), MoveClusterGroup("G")])
def test_failure_event_is_inserted_for_each_failed_resource(event: AnyEvent) -> None:
    """The failures follow the event, and the observation moves to the last of them."""
    line = TraceLine(7, event, "ERROR_IO_PENDING", SEEN)

    lines = WithImpliedFailures([line])

    assert list(lines) == [
        TraceLine(7, event, "ERROR_IO_PENDING"),
        TraceLine(7, FailClusterResource("A")),
        TraceLine(7, FailClusterResource("C"), observed=SEEN),
    ]
    assert lines.failures == {"A": 7, "C": 7}


@pytest.mark.parametrize(
    "line",
    [
        TraceLine(2, OnlineClusterResource("A")),
        TraceLine(2, OnlineClusterResource("A"), 0, SEEN),
        TraceLine(2, OnlineClusterResource("A"), observed=Observation(states={"A": "Offline"})),
        TraceLine(2, FailClusterResource("A"), observed=SEEN),
        TraceLine(2, RegDeleteTree("N1", "A"), observed=SEEN),
    ],
)
def test_lines_without_an_implied_failure_are_unchanged(line: TraceLine) -> None:
    """Nothing is inserted if no resource failed or the call returned success."""
    assert list(WithImpliedFailures([line])) == [line]
