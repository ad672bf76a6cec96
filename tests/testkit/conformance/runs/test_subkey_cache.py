"""Reusing lists of subkeys saves requests, and hides no stray key."""

from functools import partial
from random import Random

import pytest

from clusckpt import ReferenceCluster
from clusckpt.stateful.starts import DEFAULT_CLUSTER
from clusckpt.testkit.conformance import Budget, Plan, Program, execute, report, run
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.testkit.conformance.databases import save_program

ROOT = "Software\\App"
START = ResetParams(DEFAULT_CLUSTER, {node: {f"{ROOT}\\A\\B": {"v": 1}} for node in ("N1", "N2")})
WAIT = event_of("wait")


class LeavesAKey(ReferenceCluster):
    """Creates a stray key at one of its waits. A later restore can remove it."""

    waits = lists = 0

    def __init__(self, *arguments, faulty_wait=None):
        """Without `faulty_wait`, the cluster is correct."""
        super().__init__(*arguments)
        self.faulty_wait = faulty_wait

    def wait(self):
        """Count the waits from 1."""
        self.waits += 1
        if self.waits == self.faulty_wait:
            self.create_key("N2", f"{ROOT}\\A\\Stray")

    def list_subkeys(self, node, key):
        """Count the requests."""
        self.lists += 1
        return super().list_subkeys(node, key)


def executed(factory, calls):
    system = ObjectSystem(factory)
    program = Program(START, tuple(calls))
    return execute(system, system.initialize(), program, [WINDOWS_OBSERVED_RULES]), system.target


@pytest.mark.parametrize("seed", range(3))
def test_a_stray_key_is_found_whichever_wait_creates_it(seed):
    random = Random(seed)  # noqa: S311 - not used for security
    calls = [event_of("online", "R1"), *[WAIT] * 16]
    for node in ("N2", "N1", "N2"):
        calls.append(event_of("move", "G1", node))
        calls += random.sample([WAIT, WAIT, event_of("set_value", node, ROOT, "v", 2)], 2)

    assert not executed(LeavesAKey, calls)[0].violation
    for number in range(15, calls.count(WAIT) + 1):
        execution, _ = executed(partial(LeavesAKey, faulty_wait=number), calls)
        assert "Stray" in execution.violation.got


def test_a_longer_series_of_waits_needs_no_more_lists():
    short, long = (executed(LeavesAKey, [WAIT] * count)[1].lists for count in (20, 40))

    assert short == long


def test_an_early_stray_key_is_found_at_its_own_call():
    execution, _ = executed(partial(LeavesAKey, faulty_wait=3), [WAIT] * 9)

    assert len(execution.trace.lines) == 3


def test_a_late_stray_key_is_shrunk_without_sending_an_observation_as_a_call(tmp_path):
    save_program(tmp_path, RuleID.LOCAL_REGISTRY, Program(START, (WAIT,) * 20))
    system = ObjectSystem(partial(LeavesAKey, faulty_wait=18))
    plan = Plan((WINDOWS_OBSERVED,), Budget(1), database=tmp_path, max_shrinks=10)
    found = report(run(system, system.initialize(), plan))

    assert found.findings[0].rule == RuleID.LOCAL_REGISTRY
    assert found.findings[0].steady
    assert "Observe" not in {*found.calls, *found.unsupported}
