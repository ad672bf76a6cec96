"""What `watch` wraps can still be copied, and unusual forms of a call are still checked."""

import pickle
from contextlib import closing
from copy import copy, deepcopy

import pytest

from clusckpt import ReferenceCluster
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt_spec.formats.events import RegCreateKeyEx
from tests.support.habit_classes import KEY, WRITE, Correct


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        yield created


def test_a_wrapped_function_is_copied_and_printed_like_a_function(oracle):
    oracle.watch(ReferenceCluster)
    function = ReferenceCluster.state

    assert copy(function) is deepcopy(function) is function
    assert pickle.loads(pickle.dumps(function)) is function  # noqa: S301 - our own data
    assert repr(function).startswith("<function ReferenceCluster.state")


def test_an_exception_for_an_unknown_name_can_be_copied(oracle):
    with pytest.raises(KeyError) as raised:
        oracle.watch(Correct).set_value("N9", KEY, "Port", 2)

    assert str(copy(raised.value)) == str(raised.value)


@pytest.mark.parametrize("count", [1, 2])
def test_each_event_of_an_override_with_several_is_performed_and_checked(oracle, count):
    class Batches(ReferenceCluster):
        def perform(self, *events):
            return [ReferenceCluster.perform(self, event) for event in events[:count]][-1]

    system = oracle.watch(Batches)
    events = [RegCreateKeyEx("N1", KEY), WRITE]
    system.perform(*events)

    assert [line.event for line in oracle.trace.lines] == events[:count]


def test_an_event_that_only_an_override_knows_is_a_helper(oracle):
    class Pings(ReferenceCluster):
        def perform(self, event, **fields):
            return 0 if event == "Ping" else super().perform(event, **fields)

    system = oracle.watch(Pings)
    system.online("SQL")
    system.perform("Ping")

    assert not oracle.undecided_reason


def test_a_requested_check_reads_after_the_with_block(oracle):
    class Damages(Correct):
        def __enter__(self):
            return self

        def __exit__(self, *_):
            self.keys["N1"].clear()

    with oracle.watch(Damages) as system:
        system.online("SQL")

    with pytest.raises(RuleBroken):
        oracle.check()
