"""Test the repair script with a group move or a failure injected before each of its steps.

Services A and B share a key, and B gets its own. The script starts on N1. N2 has stale data under
both names, so a checkpoint that is added while the group is on N2 captures the wrong data.
"""

import msgspec
import pytest
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.powershell.harness import HERE, RunResult, run
from tests.powershell.run_repair import review_of, script_for

SHARED, OWN = r"Software\X", r"Software\X (B)"
NODES = ("N1", "N2", "N3", "N4")
GOOD = {"Account": "B"}
REGISTRY = {
    "N1": {SHARED: GOOD},
    "N2": {SHARED: {"Account": "stale"}, OWN: {"Account": "stale"}},
    "N4": {SHARED: {"Account": "A"}},
}
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    NODES,
    (Group("GA", "N4"), Group("GB", "N1")),
    (
        Resource(
            "A", "GA", possible_owners=NODES, registry_checkpoints=(RegistryCheckpoint(SHARED),)
        ),
        Resource(
            "B", "GB", possible_owners=NODES, registry_checkpoints=(RegistryCheckpoint(SHARED),)
        ),
        Resource("Web", "GB", possible_owners=NODES, dependencies=("B",)),
    ),
)
ONLINE = ("A", "B", "Web")


class Scenario(msgspec.Struct):
    """The run with the fault, the reruns by node, and the run after the group is moved back."""

    step: str
    first: RunResult
    reruns: dict[str, RunResult]
    last: RunResult

    def runs(self):
        """Every run, in order."""
        return [self.first, *self.reruns.values(), self.last]


def scenarios(
    fault, others, *, cluster=CLUSTER, means=RepairStrategy.NAMES, undo=False, group="GB"
):
    """One scenario for each step, all in one process. The group moves to the first of `others`."""
    arguments = {
        "Script": script_for(cluster, means),
        "Group": group,
        "Fault": fault,
        "Others": others,
        "Undo": undo,
    }
    driver = (HERE / "faults.ps1").read_text(encoding="utf-8")
    result = run(driver, cluster, REGISTRY, online=ONLINE, arguments=arguments)
    assert result.status == 0, result.errors
    return msgspec.json.decode(result.output, type=list[Scenario])


def is_finished(result, key):
    """Whether all is online, and B checkpoints only `key` and has its own data there."""
    return (
        {resource.state for resource in result.resources.values()} == {"Online"}
        and result.resources["B"].checkpoints == [key]
        and result.registry[result.groups["GB"].owner].get(key) == GOOD
    )


def assert_no_data_lost(result):
    """B runs only with its own data under each key that it checkpoints, and A is undisturbed."""
    service = result.resources["B"]
    assert service.checkpoints
    if service.state == "Online":
        registry = result.registry[result.groups["GB"].owner]
        assert [registry.get(key) for key in service.checkpoints] == [GOOD] * len(
            service.checkpoints
        )
    assert (result.resources["A"].state, result.registry["N4"]) == ("Online", REGISTRY["N4"])


@pytest.mark.parametrize(("fault", "others"), [("move", ["N2"]), ("fail", ["N2", "N3"])])
def test_repair(fault, others):
    """Exit status 0 means repaired, on every node, and the repair can always be finished."""
    found = scenarios(fault, others)

    assert [scenario.step for scenario in found] == [
        "reg export",
        "Read-Host",
        "Stop-ClusterResource",
        "reg copy",
        "Read-Host",
        "Add-ClusterCheckpoint",
        "Remove-ClusterCheckpoint",
        "Start-ClusterResource",
        "Start-ClusterResource",
    ]
    for scenario in found:
        for result in scenario.runs():
            assert_no_data_lost(result)
            assert (result.status == 0) == is_finished(result, OWN), (scenario.step, result.output)
            assert "nothing to do" not in result.output
        assert scenario.last.status == 0, (scenario.step, scenario.last.output)


@pytest.mark.parametrize("fault", ["move", "fail"])
def test_undo(fault):
    """The same holds for way-back.ps1."""
    found = scenarios(fault, ["N2"], undo=True)

    assert {"reg copy", "Add-ClusterCheckpoint"} < {scenario.step for scenario in found}
    for scenario in found:
        for result in scenario.runs():
            assert_no_data_lost(result)
            assert (result.status == 0) == is_finished(result, SHARED), (
                scenario.step,
                result.output,
            )
        assert scenario.last.status == 0, (scenario.step, scenario.last.output)


@pytest.mark.parametrize("fault", ["move", "fail"])
def test_owners(fault):
    """Exit status 0 means that the group is on a node that it keeps, and can reach no other."""
    together = replace(CLUSTER, groups=(Group("GA", "N1"), Group("GB", "N1")))
    plan = review_of(together, RepairStrategy.OWNERS).findings[0].repair
    [moving] = [owners for owners in plan.owners if "N1" not in owners.after]
    lost = next(node for node in NODES[1:] if node not in moving.after)
    found = scenarios(
        fault, [lost], cluster=together, means=RepairStrategy.OWNERS, group=moving.group
    )

    assert {"Read-Host", "Move-ClusterGroup", "Set-ClusterOwnerNode"} == {s.step for s in found}
    for scenario in found:
        for result in scenario.runs():
            finished = result.resources[moving.resource].owners == list(moving.after)
            finished &= result.groups[moving.group].owner in moving.after
            assert result.status != 0 or finished, (scenario.step, result.output)
        assert scenario.last.status == 0, (scenario.step, scenario.last.output)


def interrupted(question, action, *more, answers=("yes", "yes"), cluster=CLUSTER):
    """Run the repair with an action while it waits at a question, and then more steps."""
    steps = (
        "$repair = Join-Path $PSScriptRoot 'repair.ps1'",
        "[IO.File]::WriteAllText($repair, $Script)",
        "$global:StandIn.Hook = { param($Name)",
        f"if ($Name -eq 'Read-Host' -and $global:StandIn.Asked[-1].Contains('{question}')) {{",
        f"$global:StandIn.Hook = $null; {action} }} }}",
        "& $repair -Apply",
        *more,
    )
    text = "\n".join(("param($Script)", *steps))
    arguments = {"Script": script_for(cluster)}
    return run(text, cluster, REGISTRY, online=ONLINE, answers=answers, arguments=arguments)


def test_the_other_resource_arrives():
    """A fails over to this node and restores its data: they are neither copied nor stored for B."""
    result = interrupted("Take them offline now?", "Move-ClusterGroup -Name GA -Node N1")

    assert result.status == 1
    assert f"A has come online on this node and overwritten {SHARED}" in result.errors
    assert [done.split()[0] for done in result.done] == ["Move-ClusterGroup"]
    assert OWN not in result.registry["N1"]


def test_started_meanwhile():
    """If B ran on another node during the prompt, only a person knows where its latest data are."""
    there_and_back = (
        "Move-ClusterGroup -Name GB -Node N3; Start-ClusterGroup -Name GB; "
        "Move-ClusterGroup -Name GB -Node N1"
    )
    result = interrupted("Is this done?", there_and_back, answers=("yes", "yes", "no"))

    assert result.status == 1
    assert "B was started during the repair" in result.asked[-1]
    assert result.resources["B"].checkpoints == [SHARED]


def test_undo_brings_deleted_values_back():
    """The old key keeps a value that was deleted from the new one, and the script says so first."""
    undo = "& (Join-Path $PSScriptRoot 'way-back.ps1') -Apply"
    delete = f"reg.exe delete 'HKLM\\{OWN}' /v Account /f"
    result = interrupted("Take them offline now?", "", delete, undo, answers=["yes"] * 4)

    assert (result.status, result.registry["N1"][OWN], result.registry["N1"][SHARED]) == (
        0,
        {},
        GOOD,
    )
    warning = result.output.index("values and subkeys deleted since the repair come back")
    assert warning < result.output.rindex("take offline")


def test_container():
    """A container's checkpoint is not removed once the group has moved."""
    box = r"1\Provider\Box"
    services = [
        replace(resource, registry_checkpoints=(), crypto_checkpoints=(box,))
        for resource in CLUSTER.resources[:2]
    ]
    cluster = replace(CLUSTER, resources=(*services, CLUSTER.resources[2]))
    moved = interrupted("Is this done?", "Move-ClusterGroup -Name GB -Node N2", cluster=cluster)
    stayed = interrupted("Is this done?", "", cluster=cluster)

    assert (moved.status, moved.resources["B"].checkpoints) == (1, [box])
    assert "GB has moved to N2" in moved.errors
    assert (stayed.status, stayed.resources["B"].checkpoints) == (0, [f"{box} (B)"])
