"""A machine with code of its own gets no deletion or backup among its random steps."""

import pytest
from hypothesis.stateful import invariant, rule

from clusckpt.stateful import CheckpointMachine
from clusckpt.stateful.features import has_own_steps


@pytest.mark.parametrize(
    ("members", "expected"),
    [
        ({}, False),
        ({"helper": lambda _: None}, False),
        ({"check": invariant()(lambda _: None)}, True),
        ({"act": rule()(lambda _: None)}, True),
        ({"teardown": lambda _: None}, True),
    ],
    ids=["nothing", "helper", "invariant", "rule", "override"],
)
def test_only_code_that_runs_in_an_example_counts_as_own_steps(members, expected):
    machine = type("Machine", (CheckpointMachine,), members)

    assert has_own_steps(machine, CheckpointMachine) is expected
