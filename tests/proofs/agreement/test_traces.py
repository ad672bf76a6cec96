"""Converting runs of the transition system to traces of the reference model."""

import pytest

from clusckpt_proofs.agreement import FiniteScope, retold
from clusckpt_spec.formats.events import OnlineClusterResource, RegCreateKeyEx, RegSetValueEx
from clusckpt_spec.readings import LIVE_PAIR, WINDOWS_OBSERVED

SCOPE = FiniteScope("one resource", 2, 1, ("A",), 2, WINDOWS_OBSERVED)
SET_UP = (("write", (0, 0, 1)), ("write", (0, 0, 2)), ("add_checkpoint", (0, 0)))


def test_each_step_becomes_an_event_with_an_observation() -> None:
    trace = retold(SCOPE, (*SET_UP, ("begin_online", (0,))), "a title")
    created, written, added, online = trace.lines

    assert trace.header.title == "a title"
    assert created.event == RegCreateKeyEx("N1", "A")
    assert written.event == RegSetValueEx("N1", "A", "v", 1)
    assert added.observed is not None
    assert added.observed.stored == {"R1": {"A": {"A": {"v": 1}}}}
    assert added.observed.registry == {"N1": {"A": {"v": 1}}, "N2": {"A": None}}
    assert online.event == OnlineClusterResource("R1")
    assert online.returned == "ERROR_IO_PENDING"


def test_several_steps_can_be_one_event() -> None:
    """Where a product replicates at once, an add and its replication are one event."""
    scope = FiniteScope("live", 2, 1, ("A",), 2, LIVE_PAIR)
    trace = retold(scope, (*SET_UP, ("replicate", (0, 0, 1))), "")

    assert len(trace.lines) == len(SET_UP)


def test_step_without_a_model_event_is_rejected() -> None:
    with pytest.raises(ValueError, match="no event for") as refused:
        retold(SCOPE, (("restore", (0, 0)),), "")

    assert str(refused.value) == "the reference model has no event for ('restore', (0, 0))"
