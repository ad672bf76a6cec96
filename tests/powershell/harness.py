r"""Runs PowerShell against a cluster in memory, and shows what became of it.

The cmdlets of the module FailoverClusters, `HKLM:`, `reg.exe`, remoting, services, `Read-Host` and
`Start-Sleep` are stood in for (`stand_in/`); all else is PowerShell's own.

    left = run(
        Path("repair.ps1").read_text(),
        Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),)),
        {"N1": {r"Software\Acme": {"Mode": "new"}}},  # texts and numbers
        online=("R",),
        answers=("yes", "yes"),  # to Read-Host, and to whatever asks for confirmation
        arguments={"Apply": True},
    )
    assert left.status == 0, left.errors
    assert left.resources["R"].state == "Online"
    assert left.registry["N1"] == {r"Software\Acme": {"Mode": "new"}}
    assert left.done == [...]  # the cmdlets that change something, in order

A resource that goes offline stores its checkpointed keys, after all that need it have gone offline;
one that comes online writes what was stored over what is there, and what it needs comes first. So
data that a script loses are lost here too. Where nobody is left to answer, asking is an error.

A test that uses this is skipped where `pwsh` is missing, and fails instead if the environment
variable CLUSCKPT_REQUIRE_PROGRAMS is set, as it is in the gate.
"""

import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

import msgspec

from clusckpt_spec.formats.cluster import Cluster, Resource
from tests.powershell.cmdlets import Cmdlet, Parameter, cmdlets
from tests.programs import program

HERE: Final = Path(__file__).parent / "stand_in"
TYPES: Final = {
    "Guid": "guid",
    "Hashtable": "hashtable",
    "Int32": "int",
    "PSObject": "psobject",
    "String": "string",
    "StringCollection": "string[]",
    "SwitchParameter": "switch",
}
"""The types of the parameters that are stood in for."""

ENVIRONMENT: Final = {
    "NO_COLOR": "1",
    "POWERSHELL_TELEMETRY_OPTOUT": "1",
    # A run is too short for optimized code to repay the time that .NET takes to compile it.
    "DOTNET_TieredPGO": "0",
    "DOTNET_TC_BackgroundWorkerTimeoutMs": "0",
    "DOTNET_TC_CallCounting": "0",
}

Registry = Mapping[str, Mapping[str, Mapping[str, str | int]]]
"""Nodes, their keys below HKEY_LOCAL_MACHINE, and the values of each."""


class GroupLeft(msgspec.Struct, frozen=True):
    """What became of a group."""

    state: str
    owner: str
    owners: list[str]


class ResourceLeft(msgspec.Struct, frozen=True):
    r"""What became of a resource; a key container is written `Type\Provider\Key`."""

    state: str
    group: str
    owners: list[str]
    needs: list[str]
    checkpoints: list[str]


class End(msgspec.Struct, frozen=True):
    """What became of the cluster, which cmdlets changed it, and what was asked."""

    nodes: dict[str, str]
    groups: dict[str, GroupLeft]
    resources: dict[str, ResourceLeft]
    registry: dict[str, dict[str, dict[str, Any]]]
    done: list[str]
    asked: list[str]


class Left(End, frozen=True):
    """What a run left behind: its exit status and what it printed, beside the cluster."""

    status: int
    output: str
    errors: str


def prepare(
    folder: Path,
    script: str,
    cluster: Cluster,
    registry: Registry | None = None,
    *,
    online: Sequence[str] = (),
    answers: Sequence[str] = (),
    arguments: Mapping[str, object] | None = None,
    wildcards: bool = True,
) -> list[str]:
    """Fill a folder, and return the command that runs a script on the first node of a cluster.

    `online` names the resources that are online at the start. `wildcards` is whether a name that is
    given to a cmdlet is taken for a wildcard: the reference does not say it of all, so a script has
    to work either way.
    """
    program("pwsh")
    start = {
        "nodes": cluster.nodes,
        "groups": [
            {
                "name": group.name,
                "owner": group.owner or cluster.nodes[0],
                "owners": group.preferred_owners or cluster.nodes,
            }
            for group in cluster.groups
        ],
        "resources": [_resource(one, cluster) for one in cluster.resources],
        "registry": registry or {},
        "online": online,
        "here": cluster.nodes[0],
        "answers": answers,
        "arguments": arguments or {},
        "wildcards": wildcards,
    }
    module = folder / "FailoverClusters"
    module.mkdir()
    # An empty module: `#Requires -Modules FailoverClusters` asks whether there is one.
    (module / "FailoverClusters.psm1").touch()
    (folder / "cmdlets.ps1").write_text(stand_ins(), encoding="utf-8")
    # A type that is on Windows only; nothing else of a script is changed.
    script = script.replace("[Microsoft.Win32.RegistryKey]", "$StandInKey")
    (folder / "script.ps1").write_text(script, encoding="utf-8")
    (folder / "start.json").write_bytes(msgspec.json.encode(start))
    # Without -InputFormat None, PowerShell would read standard input itself.
    options = ["-NoProfile", "-NonInteractive", "-InputFormat", "None"]
    return ["pwsh", *options, "-File", str(HERE / "run.ps1"), str(folder)]


def final_state(folder: Path) -> End:
    """Read what the command of `prepare` left behind."""
    return msgspec.json.decode((folder / "end.json").read_bytes(), type=End)


def run(
    script: str, cluster: Cluster, registry: Registry | None = None, *, given: str = "", **options
) -> Left:
    """Run a script with `given` on standard input. The options are those of `prepare`."""
    with TemporaryDirectory() as name:
        folder = Path(name)
        done = subprocess.run(  # noqa: S603
            prepare(folder, script, cluster, registry, **options),
            env=os.environ | ENVIRONMENT,
            input=given,
            capture_output=True,
            encoding="utf-8",
            timeout=300,
            check=False,
        )
        assert (folder / "end.json").exists(), done.stderr
        left = final_state(folder)
    return Left(
        **msgspec.structs.asdict(left),
        status=done.returncode,
        output=done.stdout,
        errors=done.stderr,
    )


def _resource(one: Resource, cluster: Cluster) -> dict[str, Any]:
    checkpoints = [
        {"kind": "registry", "name": root.key, "type": "", "key": "", "view": root.view}
        for root in one.registry_checkpoints
    ]
    for text in one.crypto_checkpoints:
        kind, provider, key = text.split("\\", 2)
        checkpoints.append(
            {"kind": "crypto", "name": provider, "type": kind, "key": key, "view": "native"}
        )
    return {
        "name": one.name,
        "group": one.group,
        "owners": cluster.nodes if one.possible_owners is None else one.possible_owners,
        "needs": one.dependencies,
        "checkpoints": checkpoints,
    }


def stood_in_for() -> list[str]:
    """The cmdlets that do something in the cluster in memory."""
    text = (HERE / "cluster.ps1").read_text(encoding="utf-8")
    return re.findall(r"^    '(\w+-\w+)' = \{", text, re.MULTILINE)


def stand_ins() -> str:
    """A function for each of them, with the parameters that the reference publishes."""
    return "\n".join(_function(name, cmdlets()[name]) for name in stood_in_for())


def _function(name: str, cmdlet: Cmdlet) -> str:
    """A function that takes what the cmdlet takes, and asks where it asks."""
    confirms = "Confirm" in cmdlet.parameters
    parameters = ",\n".join(
        f"        {_declared(one, parameter)}"
        for one, parameter in cmdlet.parameters.items()
        if one not in {"Confirm", "WhatIf"}
    )
    asks = "$false"
    if "Force" in cmdlet.parameters:
        asks = "(-not $Force)"
    elif confirms:
        asks = "($PSBoundParameters['Confirm'] -ne $false)"
    return f"""function {name} {{
    [CmdletBinding({"SupportsShouldProcess" if confirms else ""})]
    param(
{parameters}
    )
    process {{ Invoke-StandIn '{name}' $PSBoundParameters {asks} }}
}}
"""


def _declared(name: str, parameter: Parameter) -> str:
    """A parameter as a function declares it."""
    said = []
    if parameter.position is not None:
        said.append(f"Position = {parameter.position}")
    if parameter.required:
        said.append("Mandatory")
    if parameter.pipeline:
        by_name = "ByPropertyName" if parameter.pipeline == "ByPropertyName" else ""
        said.append(f"ValueFromPipeline{by_name}")
    attributes = [
        f"[Parameter({', '.join([*said, *chosen])})]"
        for chosen in ([[f"ParameterSetName = '{one}'"] for one in parameter.sets] or [[]])
    ]
    if parameter.aliases:
        attributes.append(f"[Alias({', '.join(map(repr, parameter.aliases))})]")
    kind = "string" if parameter.values else TYPES[parameter.type]
    return f"{' '.join(attributes)} [{kind}] ${name}"
