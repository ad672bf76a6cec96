"""A printed test passes once its bug is fixed, even if none of its writes has to survive."""
# ruff: noqa: D102

from contextlib import closing

import pytest

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.testkit.next_steps import ClassUnderTest, regression_test
from tests.support.stateful.machine_runs import machine_summary, run_pasted_test
from tests.support.stateful.small_cluster import Correct, fold, under

pytestmark = [
    pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning"),
]

KEY = "Software\\Acme"
ONLINE = "online", "SQL"
WRITE = "set_value", "N1", KEY, "Port", 2
LOCAL_WRITE = "set_value", "N1", "Software\\Local", "Id", 2
CRASH = "crash", "N1"


class CrashDamagesUnsavedData(Correct):
    """A failover stores a wrong value in place of each one that was not captured."""

    wait = fail = None

    def crash(self, node):
        for resource, copies in self.copies.items():
            if self.states[resource] == "Online" and self._registry(resource) is self.keys[node]:
                for copy in filter(None, copies.values()):
                    for key, values in copy.items():
                        unsaved = self.keys[node].get(key, {}).items()
                        values |= {n: "torn" for n, data in unsaved if values.get(n) != data}
        super().crash(node)


class DropsLocalWrites(Correct):
    """It ignores a write outside the checkpoints."""

    def set_value(self, node, key, name, value):
        if any(under(fold(key), root) for roots in self.copies.values() for root in roots):
            super().set_value(node, key, name, value)


def by_conform(faulty):
    return "\n".join(clusckpt.conform(faulty, seed=0, budget=20).findings[0].regression_test)


def by_machine(faulty):
    with pytest.raises(RuleBroken) as failure:
        machine_summary(create_system=faulty, large_trees=False, max_shrinks=100)
    (note,) = (note for note in failure.value.__notes__ if "def test_regression" in note)
    return note[note.index("def test_regression") :]


@pytest.mark.long(keep=["DropsLocalWrites-by_conform"])
@pytest.mark.parametrize("route", [by_conform, by_machine])
@pytest.mark.parametrize("faulty", [CrashDamagesUnsavedData, DropsLocalWrites])
def test_a_printed_test_fails_until_its_bug_is_fixed(route, faulty):
    source = route(faulty)

    assert "wait" not in source
    with pytest.raises(RuleBroken):
        run_pasted_test(source, faulty.__name__, faulty)
    run_pasted_test(source, faulty.__name__, Correct)


@pytest.mark.parametrize(
    "calls",
    [
        [ONLINE, WRITE, CRASH],
        [ONLINE, WRITE, ("fail", "SQL"), ONLINE],
        [ONLINE, WRITE, ("fail", "SQL"), ("move", "G", "N2"), ONLINE],
        [ONLINE, WRITE, ("delete_key", "N1", KEY), ("move", "G", "N2")],
        [ONLINE, LOCAL_WRITE, ("move", "G", "N2")],
        [LOCAL_WRITE],
        [WRITE],
        [ONLINE],
    ],
    ids=lambda calls: " ".join(call[0] for call in calls),
)
def test_the_test_for_any_calls_passes_on_a_correct_class(calls):
    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(Correct)
        for method, *arguments in calls:
            getattr(system, method)(*arguments)
        source = "\n".join(regression_test(oracle.trace, ClassUnderTest("Correct")))

    run_pasted_test(source, "Correct", Correct)
