"""Tests that write a large number, a bool or a fraction."""

from contextlib import closing

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from tests.support.stateful.many_writes import ROOT, Correct


def test_a_large_number_comes_back(checkpoint_oracle):
    system = checkpoint_oracle.watch(Correct)
    system.online("SQL")
    system.set_value("N1", ROOT, "Size", 2**40)
    system.move("G", "N2")
    assert system.read_key("N2", ROOT)["Size"] == 2**40


@pytest.mark.checkpoint_cluster(registry={"N1": {ROOT: {"On": True}}})
def test_a_bool_at_the_start(checkpoint_oracle):
    system = checkpoint_oracle.watch(Correct)
    system.online("SQL")
    system.move("G", "N2")
    assert system.read_key("N2", ROOT) == {"On": 1}


@pytest.mark.parametrize("value", [1.5, 2**64])
def test_a_refusal_names_the_largest_integer(value):
    with closing(CheckpointOracle()) as oracle, pytest.raises(UnusableInput, match=str(2**64 - 1)):
        oracle.watch(Correct, SmallCluster()).set_value("N1", ROOT, "Port", value)
