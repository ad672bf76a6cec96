"""Printed plans work on the user's topology: on the model, and on the PowerShell mock."""

from dataclasses import replace

import pytest

from clusckpt.design.plans import Failure, ImportKey, PlanStep, Property, verify
from clusckpt.design.plans.verifier import good_copies
from clusckpt.design.review.inputs.review_input import read_design
from clusckpt.explain.diagnosis import Incident, diagnose
from clusckpt.explain.facts import Facts, Names, Then
from clusckpt.explain.repair import find_plan
from clusckpt.explain.topology import locate
from clusckpt_spec.formats.events import OfflineClusterResource, RegDeleteValue
from tests.support.explain.printed_plans import CASES, KEY, VIEW, WOW, commands, printed
from tests.support.powershell.check import faults

OFFLINE_EDIT = Facts(then=Then.START, online=False, lost=True)


def planned(facts, names, design=None):
    """Return the plan, the states that it must work from, and its goal."""
    topology = locate(names, read_design([design]).cluster if design else None)
    found = diagnose(Incident(facts, names, topology), facts)
    states = {state for scenario in found.scenarios for state in scenario.states}
    return find_plan(found.cause, facts, found.setting, states), states, found.setting


@pytest.mark.parametrize(("design", "key", "service", "physical"), CASES)
@pytest.mark.parametrize("starts", [True, False, None])
def test_offline_edit_plan_is_verified_on_the_model(design, key, service, physical, starts):
    """The plan is verified for the key where the data really are."""
    facts = replace(OFFLINE_EDIT, starts=starts)
    plan, states, setting = planned(facts, Names("Port", key, service), design)

    assert setting.goal.key == physical
    assert verify(plan, states, [setting.goal]) is None
    assert verify(plan[:1], states, [setting.goal]).violated is Property.FIXES


@pytest.mark.parametrize(("design", "key", "service", "physical"), CASES)
def test_commands_name_the_real_checkpoint(design, key, service, physical):
    """They remove it as it is listed, add it in its view, and start the dependent."""
    holder, root = ("SQL", WOW) if design == VIEW else ("NetName", KEY)
    lines = commands(design, key, service, "no")

    assert lines[1:] == [
        (
            f"Get-ClusterCheckpoint -ResourceName '{holder}' -RegistryCheckpoint | "
            f"Where-Object Name -eq '{KEY}' | Remove-ClusterCheckpoint -Force"
        ),
        f"Set-ItemProperty -LiteralPath 'HKLM:\\{physical}' -Name 'Port' -Value '2'",
        f"Add-ClusterCheckpoint -ResourceName '{holder}' -RegistryCheckpoint '{root}'",
        "Start-ClusterResource -Name 'SQL'",
    ]
    assert faults("\n".join(lines)) == []


def test_the_victim_of_a_shared_key_is_not_stopped():
    """Going offline would save the wrong value over its stored copy."""
    facts = Facts(then=Then.OTHER_SERVICE, online=True, starts=True, lost=True)
    plan, states, setting = planned(facts, Names("Port"))
    stop = PlanStep(OfflineClusterResource(setting.goal.resource), "")
    stop_holder = PlanStep(OfflineClusterResource(setting.topology.holders[0][0]), "")
    answer = printed("--setting", "Port", "--online", "yes", "--then", "other-service")

    assert verify(plan, states, [setting.goal]) is None
    assert {
        verify((plan[0], stop, stop_holder, *plan[1:]), [state], [setting.goal]).violated
        for state in states
        if any(good_copies(state, setting.goal))
    } == {Property.KEEPS_GOOD_COPY}
    assert "saves the wrong value over it" in answer["good"]


def test_plan_deletes_added_value_that_blocks_startup():
    """Without the step that deletes it, the bad value survives."""
    plan, states, setting = planned(replace(OFFLINE_EDIT, starts=False), Names())
    merging = tuple(step for step in plan if not isinstance(step.action, RegDeleteValue))

    assert not any(isinstance(step.action, ImportKey) for step in plan)
    assert verify(plan, states, [setting.goal]) is None
    assert verify(merging, states, [setting.goal]).violated is Property.FIXES


def test_a_plan_that_fails_replay_is_not_printed(monkeypatch):
    """Only the read-only commands remain."""
    failure = Failure(Property.FIXES, None, "it is still wrong")
    monkeypatch.setattr("clusckpt.explain.repair.verify", lambda *_: failure)
    steps = printed("--online", "no", "--then", "start")["now"]

    assert [step["commands"][0].split()[0] for step in steps[:-1]] == [
        "reg",
        "Get-ClusterCheckpoint",
    ]
    assert "No repair is printed" in steps[-1]["text"]
