"""What `conform`, the machine and `watch` say about a faulty Python class."""

import re

import pytest
from hypothesis import seed, settings
from hypothesis.stateful import run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.testkit.conformance.generators.short_programs import short_programs
from clusckpt.testkit.next_steps import exclusion_advice
from clusckpt.testkit.systems.methods import OPERATIONS
from clusckpt_spec.formats.adapter import ResetParams
from tests.support.messages import assert_facts
from tests.support.stateful import small_cluster

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")


def test_an_overwritten_copy_is_a_cause_of_the_old_tree():
    (finding,) = clusckpt.conform(small_cluster.SavesBeforeItRestores, seed=0).findings

    assert_facts(finding.cause, "still has its own old tree.", "restore", "overwritten")


@pytest.mark.long
def test_a_violation_is_followed_by_no_fault_and_no_advice_that_a_class_cannot_follow():
    report = clusckpt.conform(small_cluster.StopDoesNotSave, seed=0)
    text = str(report)

    assert (report.verdict, report.faults) == ("violates", ())
    assert "stored copy" not in text
    # Above the steps, in a cause, in the command for its sources, and in the summary.
    assert text.count(report.findings[0].rule) == 4


def test_the_machine_finds_a_capture_that_drops_the_copy_and_prints_the_program_once():
    members = {"create_system": small_cluster.MissingRootDropsTheCopy, "artifacts": None}
    machine = seed(0)(type("Machine", (CheckpointMachine,), members))

    with pytest.raises(RuleBroken, match="the stored copy was lost") as failure:
        run_state_machine_as_test(machine, settings=settings(database=None, deadline=None))

    text = "\n".join((str(failure.value), *failure.value.__notes__))
    assert re.findall(r"RegDeleteTree|\w+\.delete_key", text) == [
        "RegDeleteTree",
        "system.delete_key",
    ]


@pytest.mark.parametrize(
    ("writes", "facts"),
    [
        (2, ["At step 7,", "the write of step 6"]),
        (20, ["At the read after step 38,", "one of the writes", "step 34", "step 38"]),
    ],
)
def test_watch_blames_the_writes_since_its_last_full_read(writes, facts):
    """The read after each of the first 16 writes is a step too."""
    oracle = CheckpointOracle(strict=True)
    system = oracle.watch(small_cluster.Clobbers)
    system.online("SQL")
    for number in range(writes):
        system.set_value("N1", "Software\\Acme\\Sites", f"v{number}", number)

    def damage_and_move():
        system.set_value("N1", "Software\\Acme\\Sites", "Last", 1)
        system.move("G", "N2")

    with pytest.raises(RuleBroken) as failure:
        damage_and_move()
    oracle.close()

    assert_facts(str(failure.value), *facts)
    assert ("restore" in str(failure.value).lower()) == ("At step 7," in facts)  # That is the move.


def test_the_advice_for_a_generated_resource_name_names_its_exclusion():
    start = SmallCluster().header
    start = ResetParams(start.cluster, start.registry)
    programs = short_programs(start, ["N1", "N2"], OPERATIONS, (), None, any_cluster=True)
    *_, with_awkward_names = programs
    cluster = with_awkward_names.start.cluster
    slashed = [resource for resource in cluster.resources if "/" in resource.name]

    (advice,) = exclusion_advice(ResetParams(replace(cluster, resources=slashed)), ())

    assert advice.endswith('exclude "punctuation-in-names"')
    assert not exclusion_advice(start, ())
