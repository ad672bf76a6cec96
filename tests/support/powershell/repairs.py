"""Designs with collisions, and helpers that run their repair scripts on the mock cluster."""

from pathlib import Path
from tempfile import TemporaryDirectory

import msgspec
from msgspec.structs import replace

from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import ReviewOptions, document_of, read_design, review_design
from clusckpt.design.review.formats.powershell import repair_script
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.powershell.harness import Registry
from tests.support.powershell.runspaces import run_in_runspace
from tests.support.samples import TEST_DATA


def script_for(design: Cluster, strategy: RepairStrategy = RepairStrategy.NAMES, **options) -> str:
    """Return the repair script of a design that is read from a file, for the mock cluster."""
    with TemporaryDirectory() as folder:
        path = Path(folder, "design.json")
        path.write_bytes(msgspec.json.encode(design))
        review = review_design(read_design([path]), ReviewOptions(strategy=strategy, **options))
        return for_mock(repair_script(review, document_of(review)))


def for_mock(text: str) -> str:
    """Return a repair script with its Windows-only administrator check and type replaced."""
    assert text.count("(Test-Administrator)") == 1
    return text.replace("(Test-Administrator)", "$true").replace(
        "[Microsoft.Win32.RegistryKey]", "$StandInKey"
    )


SHARED, OWN, BOX = r"Software\X", r"Software\X (B)", r"1\Provider\Box"
NODES = ("N1", "N2", "N3")
REGISTRY = {
    "N1": {SHARED: {"Account": "data-of-B"}},
    "N2": {SHARED: {"Account": "stale-old"}, OWN: {"Account": "stale-new"}},
    "N3": {SHARED: {"Account": "data-of-A"}},
}


def design(owner_of_a, nodes=NODES, **checkpoints):
    """Return a cluster in which B, on N1, has a dependent and shares a checkpoint with A."""
    checkpoints = checkpoints or {"registry_checkpoints": (RegistryCheckpoint(SHARED),)}
    resources = (
        Resource("A", "GA", possible_owners=nodes, **checkpoints),
        Resource("B", "GB", possible_owners=nodes, **checkpoints),
        Resource("Web", "GB", possible_owners=nodes, dependencies=("B",)),
    )
    return Cluster(CLUSTER_FORMAT, nodes, (Group("GA", owner_of_a), Group("GB", "N1")), resources)


PRELUDE = r"""param($Script)
$repair = Join-Path $PSScriptRoot 'repair.ps1'
[IO.File]::WriteAllText($repair, $Script)
function Set-Fault([string] $Step, [scriptblock] $Do) {
    $global:Fault = @{ Step = $Step; Do = $Do }
    $global:StandIn.Hook = { param($Name)
        $question = $global:StandIn.Asked | Select-Object -Last 1
        if ("$Name $question" -notmatch $global:Fault.Step) { return }
        $global:StandIn.Hook = $null
        & $global:Fault.Do }
}
function Enter-Node([string] $Node) {
    $env:COMPUTERNAME = $global:StandIn.Here = $Node
    Write-Host "Running on $Node"
}
function Invoke-Ignoring {
    try { & $repair -Apply @args } catch { Write-Host "$_" }
    $global:LASTEXITCODE = 0
}
"""
APART, TOGETHER = design("N3"), design("N1")


def ran(cluster, *steps, answers=("yes",) * 9, strategy=RepairStrategy.NAMES, **options):
    """Run some PowerShell, in which `$repair` is the repair script for a cluster."""
    defaults = {"registry": REGISTRY, "online": [resource.name for resource in cluster.resources]}
    arguments = {"Script": script_for(options.pop("reviewed", cluster), strategy)}
    text = "\n".join((PRELUDE, *steps))
    runner = options.pop("runner", run_in_runspace)
    return runner(text, cluster, answers=answers, arguments=arguments, **defaults | options)


def applied_on(nodes, script, cluster, registry=None, setup=""):
    """Run a repair script on each of some nodes. All is online, and by default every key exists."""
    keys = {e.key: {"Account": "data"} for r in cluster.resources for e in r.registry_checkpoints}
    *first, last = (f"Enter-Node {node}" for node in nodes)
    steps = [*(f"{log_on}; Invoke-Ignoring" for log_on in first), f"{last}; & $repair -Apply"]
    return run_in_runspace(
        "\n".join((PRELUDE, setup, *steps)),
        cluster,
        registry or dict.fromkeys(cluster.nodes, keys),
        online=[resource.name for resource in cluster.resources],
        answers=["yes"] * 40,
        arguments={"Script": for_mock(script)},
    )


def with_keys(cluster, **keys):
    """Return a cluster in which some resources have other checkpoints."""
    resources = tuple(
        replace(resource, registry_checkpoints=keys[resource.name])
        if resource.name in keys
        else resource
        for resource in cluster.resources
    )
    return replace(cluster, resources=resources)


PRODUCTION = TEST_DATA / "designs/repairs/production.yaml"
PRODUCTION_KEY = r"Software\Contoso\Bob's $Billing"
PRODUCTION_REGISTRY: Registry = {
    "NODE4": {PRODUCTION_KEY: {"Account": "two"}, rf"{PRODUCTION_KEY}\Rates": {"Tax": 19}},
    "NODE3": {PRODUCTION_KEY: {"Account": "old"}},
}


def production_cluster() -> Cluster:
    """Return the reviewed cluster. The script runs on its first node."""
    reviewed = read_design([PRODUCTION]).cluster
    return replace(reviewed, nodes=("NODE4", "NODE3", "NODE2", "NODE1"))
