"""Generated tests find the bugs of a realistic replicator, which has a background watcher.

The gate searches for some of the bugs. `test_failing_programs.py` replays all of them.
"""

from functools import partial
from itertools import count

import pytest
from hypothesis import Phase, settings
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.stateful import CheckpointMachine, RuleBroken, clusters
from clusckpt.stateful.printing import call_text
from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick import QuickOptions, run_quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.values import RawValue
from tests.support.model.machines import bounded
from tests.support.stateful import diff_replicator
from tests.support.stateful.diff_replicator import SEARCHED_BUGS
from tests.support.stateful.journal_replicator import BUGS, VARIANTS, Replicator

THREE_NODES = replace(CheckpointMachine.cluster, nodes=("N1", "N2", "N3"))
SEARCH = settings(bounded(100, 50), phases=[Phase.generate])


def machine_for(factory):
    """Return a machine with three nodes."""
    members = {"create_system": staticmethod(factory), "cluster": THREE_NODES}
    return type("Machine", (CheckpointMachine,), members)


def reproduction(machine, steps=50):
    """Return the printed calls of the shrunk failure."""
    with pytest.raises(RuleBroken) as failure:
        run_state_machine_as_test(machine, settings=bounded(100, steps))
    return [note for note in failure.value.__notes__ if note.startswith("state.")][:-1]


@pytest.mark.long(keep=["failover_does_not_watch"])
@pytest.mark.parametrize("bug", BUGS)
@pytest.mark.usefixtures("awkward_data")
def test_the_machine_finds_each_bug(bug):
    """The default numbers of examples and steps are enough."""
    with pytest.raises(RuleBroken):
        run_state_machine_as_test(machine_for(partial(Replicator, bug=bug)), settings=SEARCH)


@pytest.mark.long
@pytest.mark.parametrize("bug", BUGS)
@pytest.mark.usefixtures("awkward_data")
def test_conform_finds_and_shrinks_each_bug(bug):
    """The first line of a finding's trace is its header."""
    report = clusckpt.conform(partial(Replicator, bug=bug))
    (finding,) = report.findings

    assert report.verdict == "violates"
    assert len(finding.trace) - 1 <= 10


@pytest.mark.long(keep=["4-no_status_methods"])
@pytest.mark.parametrize("variant", [None, *VARIANTS])
@pytest.mark.parametrize("examples", [4, 8])
def test_valid_variants_pass_the_machine(variant, examples):
    """They capture at once, restart by themselves, or hide their state."""
    machine = machine_for(partial(Replicator, variant=variant))

    run_state_machine_as_test(machine, settings=bounded(examples, 50))


def test_a_raw_value_is_printed_as_a_dictionary():
    printed = call_text("set_value", {"value": RawValue("REG_BINARY", "01")})

    assert printed == "state.set_value(value={'type': 'REG_BINARY', 'hex': '01'})"


@pytest.mark.long
@pytest.mark.usefixtures("machine_steps")
def test_a_reproduction_with_a_raw_value_runs_without_imports():
    """It shrinks although the system has a watcher thread."""
    machine = machine_for(partial(Replicator, bug="expand_sz_stored_as_sz"))
    calls, state = reproduction(machine, steps=12), machine()

    assert len(calls) <= 10
    assert any("'type': 'REG_" in call for call in calls)
    with pytest.raises(RuleBroken):
        exec("\n".join(calls), {"state": state})  # noqa: S102
    state.teardown()


@pytest.mark.usefixtures("machine_steps")
def test_intermittent_bug_is_shrunk():
    """As with a race, equal calls give different results. That is not reported as flaky."""
    executions = count(1)

    def factory(cluster, registry):
        bug = "restore_skipped_if_current" if next(executions) % 3 else None
        return Replicator(cluster, registry, bug=bug)

    assert len(reproduction(machine_for(factory), steps=12)) <= 10


@pytest.mark.long
@pytest.mark.parametrize("examples", [8, 30])
def test_a_failure_is_not_carried_into_the_next_run(examples):
    """The same machine and the same draws pass once the bug is fixed."""
    options = {"bug": "failover_reads_snapshot_only"}
    machine = machine_for(lambda *arguments: Replicator(*arguments, **options))
    few = settings(bounded(examples, 50), phases=[Phase.generate])
    with pytest.raises(RuleBroken):
        run_state_machine_as_test(machine, settings=few)
    options.clear()

    run_state_machine_as_test(machine, settings=few)


def test_a_missing_save_at_offline_is_a_violation():
    """The oracle does not assume that the resource was terminated."""
    state = machine_for(partial(Replicator, bug="offline_drops_pending"))()
    state.online("R1")
    state.set_value("N1", r"Software\App", "Port", 1)
    state.offline("R1")

    with pytest.raises(RuleBroken):
        state.online("R1")
    state.teardown()


def test_a_failed_resource_is_not_taken_offline():
    """That request would have to fail, and the how-to promises not to send it."""
    state = machine_for(Replicator)()
    state.online("R1")
    state.fail("R1")
    state.system.offline = lambda _: pytest.fail("offline was called")
    state.offline("R1")

    assert state.system.state("R1") == "Failed"
    state.teardown()


@pytest.mark.long(keep=["node-crash*"])
@pytest.mark.parametrize(
    ("case", "bug"),
    [("captured-while-online", "diff_ignores_type"), ("node-crash", "rejoin_without_watcher")],
)
def test_the_quick_suite_shrinks_to_ten_calls(monkeypatch, case, bug):
    """Each case has several times as many."""
    monkeypatch.setattr(quick, "CASES", [entry for entry in CASES if entry.name == case])
    system = ObjectSystem(partial(Replicator, bug=bug))
    plan = Plan(PRODUCT_READINGS[-1:], Budget(programs=1))
    options = QuickOptions(frozenset({"crashes"}), shrink=True)
    (finding,) = run_quick(system, system.initialize(), plan, options).findings
    system.close()

    assert len(finding.execution.trace.lines) <= 10


@pytest.mark.long
@pytest.mark.parametrize("bug", SEARCHED_BUGS)
@pytest.mark.usefixtures("awkward_data")
def test_bugs_beyond_fixed_pools_and_one_root_are_found(bug):
    factory = partial(diff_replicator.Replicator, bug=bug)
    machine = machine_for(factory)
    machine.cluster = clusters(dependencies=False)
    with pytest.raises(RuleBroken):
        run_state_machine_as_test(machine, settings=SEARCH)


@pytest.mark.long
@pytest.mark.parametrize("bug", SEARCHED_BUGS)
@pytest.mark.usefixtures("awkward_data")
def test_conform_shrinks_bugs_beyond_fixed_pools_and_one_root(bug):
    (finding,) = clusckpt.conform(partial(diff_replicator.Replicator, bug=bug)).findings

    assert len(finding.trace) - 1 <= 12
