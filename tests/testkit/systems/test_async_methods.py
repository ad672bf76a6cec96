"""Generated tests refuse a method whose work they would never await."""

from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.stateful import CheckpointMachine
from tests.support.machines import bounded
from tests.support.plain_cluster import PlainCluster

conform = partial(clusckpt.conform, budget=3, shrink=False)


class Copies(clusckpt.MemoryCopier):
    """A correct copier."""

    def capture(self, node, root):
        """Return the tree."""
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        """Replace the tree."""
        self.delete_key(node, root)
        self.write_tree(node, copy)


async def never_runs(*_):
    raise AssertionError


def returns_a_coroutine(*_):
    return never_runs()


def run_machine(system):
    settings = {"create_system": system, "artifacts": None, "large_trees": False}
    machine = type("Machine", (CheckpointMachine,), settings)
    run_state_machine_as_test(machine, settings=bounded(4, 10))


@pytest.mark.parametrize("run", [conform, run_machine], ids=["conform", "machine"])
@pytest.mark.parametrize(
    ("base", "name", "method"),
    [
        (PlainCluster, "fail", never_runs),
        (PlainCluster, "wait", never_runs),
        (PlainCluster, "online", returns_a_coroutine),
        (Copies, "capture", never_runs),
        (Copies, "restore", never_runs),
    ],
)
def test_an_async_method_is_refused_by_name(run, base, name, method):
    with pytest.raises(UnusableInput, match=rf"{name}\(\).*asynchronous"):
        run(type("Mine", (base,), {name: method}))


def test_other_results_and_async_helpers_are_ignored():
    class Mine(Copies):
        notify = never_runs

        def online(self, resource):
            super().online(resource)
            return iter(())

    assert conform(Mine).passed


def test_conform_runs_inside_an_example_of_hypothesis():
    reports = []

    @settings(max_examples=1, suppress_health_check=[])
    @given(st.just(0))
    def example(seed):
        # A smaller budget ends before any program is drawn.
        reports.append(conform(PlainCluster, budget=8, seed=seed))

    example()

    assert [report.passed for report in reports] == [True]
