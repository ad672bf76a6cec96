"""Test the five rules of the repair script with every fault before every step.

A and B share a key. The script runs on N1 and changes B. N2 has stale data under both names, so a
checkpoint that is added while the group is there stores the wrong data. Every value is unique.
"""

from dataclasses import dataclass, field
from itertools import product

import msgspec
import pytest

from clusckpt.design.repairs import RepairStrategy
from clusckpt_spec.formats.cluster import (
    Cluster,
)
from tests.support.powershell.harness import HERE, RunResult, run
from tests.support.powershell.repairs import BOX, NODES, OWN, REGISTRY, SHARED, design, script_for

ONLY_IN_THE_STORED_COPY = r"""
$global:StandIn.Registry.N1['Software\X'].Account = @{ Kind = 'String'; Content = 'data-of-A' }
$copy = @{ 'Software\X' = @{ Account = @{ Kind = 'String'; Content = 'data-of-B' } } }
$global:StandIn.Resources[1].StandInCheckpoints[0].Copy = $copy
$global:StandIn.Resources[0].StandInCheckpoints[0].Copy['Software\X'].Account =
    $global:StandIn.Registry.N1['Software\X'].Account
"""


@dataclass(frozen=True)
class Case:
    """A cluster, the run that gets the fault, and B's checkpoint before and after the repair."""

    cluster: Cluster
    faulty: str = "repair"
    names: tuple[str, str] = (SHARED, OWN)
    strategy: RepairStrategy = RepairStrategy.NAMES
    setup: str = ""
    sequences: list[str] = field(
        default_factory=lambda: ["repair return repair undo", "undo return undo"]
    )


CASES = {
    "rename": Case(design("N3")),
    "undo": Case(design("N3"), "undo", sequences=["undo return undo", "repair return repair"]),
    "same-node": Case(
        design("N1"), setup=ONLY_IN_THE_STORED_COPY, sequences=["repair return repair", "undo"]
    ),
    "container": Case(design("N3", crypto_checkpoints=(BOX,)), names=(BOX, f"{BOX} (B)")),
    "owners": Case(
        design("N1", (*NODES, "N4")),
        names=(SHARED, SHARED),
        strategy=RepairStrategy.OWNERS,
        setup=ONLY_IN_THE_STORED_COPY,
        sequences=["repair undo", "undo"],
    ),
}
FAULTS = {
    "stop": ["fail", "interrupt", "answer no", "answer y"],
    "move": ["move GB N2", "move GB N3", "move GB N4", "move GA N1", "move GA N2"],
}
RACES = {"repair": {"Start-ClusterResource"}, "undo": {"Start-ClusterResource", "reg copy"}}
"""The documented race: a move after the last check and before one of these commands."""


class Data(msgspec.Struct):
    """The values by resource in stored copies and in use, and all keys and values on the nodes."""

    stored: dict[str, list[str]]
    live: dict[str, list[str]]
    keys: list[str]
    values: list[str]

    def everywhere(self):
        """Return every value."""
        return {*self.values, *(value for copy in self.stored.values() for value in copy)}


class Run(RunResult, frozen=True):
    """One run. `backups` has the exports that were named, and the confirmed database backups."""

    action: str
    before: Data
    after: Data
    backups: str


class Scenario(msgspec.Struct):
    """The run with the fault and the runs after it. `later` has the changes after the fault."""

    fault: str
    step: str
    at: int
    later: list[str]
    runs: list[Run]


def scenarios(case, faults, script=None, stride=1):
    """Run every fault before every step in one process, or one in `stride` of those scenarios."""
    nodes = case.cluster.nodes
    arguments = {
        "Script": script or script_for(case.cluster, case.strategy),
        "Faults": [f for f in faults if not f.startswith("move") or f.split()[2] in nodes],
        "Before": ["repair"] if case.faulty == "undo" else [],
        "Faulty": case.faulty,
        "Afterwards": case.sequences,
        "Setup": case.setup,
        "Stride": stride,
    }
    driver = (HERE / "faults.ps1").read_text(encoding="utf-8")
    online = ("A", "B", "Web")
    result = run(driver, case.cluster, REGISTRY, online=online, arguments=arguments, is_long=True)
    assert result.status == 0, result.errors
    return msgspec.json.decode(result.output, type=list[Scenario])


def is_complete(case, result):
    """Return whether all is online, and the cluster shows the repair or the original design."""
    is_repair = result.action == "repair"
    resources = result.resources
    if case.strategy is RepairStrategy.OWNERS:
        shared = set(resources["A"].owners) & set(resources["B"].owners)
        placed = all(result.groups[r.group].owner in r.owners for r in resources.values())
        done = placed and shared == (set() if is_repair else set(case.cluster.nodes))
    else:
        done = resources["B"].checkpoints == [case.names[is_repair]]
    return done and {resource.state for resource in resources.values()} == {"Online"}


def broken_rules(case, scenario):
    """Yield what a scenario shows that the script must not do."""
    first = scenario.runs[0]
    is_moved = scenario.fault.startswith("move GB") and case.strategy is RepairStrategy.NAMES
    if scenario.fault == "answer y" and first.status != 0:
        yield "a mistyped answer ended the run"
    if scenario.later and (is_moved or scenario.fault in {"fail", "interrupt"}):
        yield f"it went on with {scenario.later} after the fault"
    is_race = scenario.fault.startswith("move") and scenario.step in RACES[first.action]
    for number, result in enumerate(scenario.runs):
        found = harm(case, result, is_race=is_race and result is first and first.status != 0)
        yield from (f"run {number} {text}" for text, is_found in found.items() if is_found)


def harm(case, result, *, is_race):
    """Return each kind of harm, and whether a run did it."""
    before, after = result.before, result.after
    lost = {
        value for value in before.everywhere() - after.everywhere() if value not in result.backups
    }
    if is_race:
        # It overwrites only what a failover would. The data of A must still be in the backup.
        lost -= {"stale-old", "stale-new"}
    changed = (before.live["A"], before.stored["A"]) != (after.live["A"], after.stored["A"])
    is_done, is_success = is_complete(case, result), result.status == 0
    return {
        "changed the data of A": changed and not is_race,
        f"lost {lost}": lost,
        "deleted a key": set(before.keys) - set(after.keys),
        "exited with 0 too early": is_success and not is_done,
        "printed no next command": not is_done and "Next" not in result.output,
        "left B with stale data": is_success and "stale" in "".join(after.live["B"]),
    }


@pytest.mark.long(keep=["11-rename-stop"])
@pytest.mark.parametrize(
    ("stride", "pair"),
    [(11, ("rename", "stop")), *((1, pair) for pair in product(CASES, FAULTS))],
    ids=lambda part: "-".join(part) if isinstance(part, tuple) else part,
)
def test_no_fault_makes_the_script_lose_data(pair, stride, record_property):
    """The rules hold in the run with the fault, in each rerun and in the undo."""
    name, faults = pair
    case = CASES[name]
    found = scenarios(case, FAULTS[faults], stride=stride)
    record_property("scenarios", len(found))
    problems = {
        (scenario.fault, scenario.at, scenario.step, problem)
        for scenario in found
        for problem in broken_rules(case, scenario)
    }

    assert len(found) > 10 // stride
    assert sorted(problems) == []
    # The undo on a shared node is refused, because it would overwrite A.
    finishing = [s for s in found if name != "same-node" or s.runs[-1].action == "repair"]
    assert [(s.fault, s.at) for s in finishing if s.runs[-1].status != 0] == []


@pytest.mark.long(keep=["same-node-*"])
@pytest.mark.parametrize(
    ("name", "fault", "guard", "without", "problem"),
    [
        (
            "rename",
            "move GB N2",
            "Assert-Situation; $null = & $Change; Assert-Situation",
            "$null = & $Change",
            "after the fault",
        ),
        (
            "undo",
            "move GA N1",
            "Where-Object { $_.Online }",
            "Where-Object { $false }",
            "data of A",
        ),
        ("same-node", "answer y", "-and -not $Run.BackedUp", "-and $false", "lost {'data-of-B'}"),
    ],
)
def test_a_script_without_a_guard_is_detected(name, fault, guard, without, problem):
    """The checks above fail for a script that breaks a rule."""
    case = Case(**vars(CASES[name]) | {"sequences": [""]})
    script = script_for(case.cluster, case.strategy)
    found = scenarios(case, [fault], script.replace(guard, without))

    assert guard in script
    assert any(problem in text for scenario in found for text in broken_rules(case, scenario))
