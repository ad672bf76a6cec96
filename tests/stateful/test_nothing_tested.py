"""A machine fails if it could have refuted no rule."""

import pytest
from hypothesis.stateful import run_state_machine_as_test

from clusckpt.stateful import CheckpointMachine
from tests.support.classes.plain_cluster import cluster_class
from tests.support.model.machines import bounded
from tests.support.stateful.machine_runs import machine_summary

pytestmark = [
    pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning"),
]


def test_a_machine_that_starts_nothing_fails_with_the_reason():
    never_restores = type("NeverRestores", (cluster_class(),), {"_restore": lambda *_: None})
    members = {"create_system": never_restores, "left_out": ["online"], "large_trees": False}
    machine = type("Machine", (CheckpointMachine,), {"artifacts": None, **members})

    with pytest.raises(AssertionError, match=r"refuted no rule.*online\(\)"):
        run_state_machine_as_test(machine, settings=bounded(3, 5))


def test_too_few_examples_are_not_reported_as_a_flaky_test():
    with pytest.raises(AssertionError, match=r"refuted no rule.*run more examples"):
        machine_summary(examples=1, create_system=cluster_class(), large_trees=False)


def test_a_class_with_only_the_five_required_methods_passes():
    summary = machine_summary(create_system=cluster_class(methods=()), large_trees=False)

    assert "CKPT-RESTORE-BEFORE-ONLINE" in summary.splitlines()[0]
