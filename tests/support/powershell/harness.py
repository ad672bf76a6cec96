r"""Run PowerShell against an in-memory mock cluster, and return the cluster's final state.

The FailoverClusters cmdlets, `HKLM:`, `reg.exe`, remoting, services, `Read-Host` and
`Start-Sleep` are mocked in `mock/`. Everything else is real PowerShell.

    result = run(
        Path("repair.ps1").read_text(),
        Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (Resource("R", "G"),)),
        {"N1": {r"Software\Acme": {"Mode": "new"}}},  # strings and integers
        online=("R",),
        answers=("yes", "yes"),  # to Read-Host, and to confirmation prompts
        arguments={"Apply": True},
    )
    assert result.status == 0, result.errors
    assert result.resources["R"].state == "Online"
    assert result.registry["N1"] == {r"Software\Acme": {"Mode": "new"}}
    assert result.done == [...]  # the cmdlets that change something, in order

A resource goes offline after its dependents, and its checkpoints are captured. It comes online
after its dependencies, and its checkpoints are restored. A script that would lose data therefore
loses it here too. A prompt is an error once `answers` is exhausted.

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
from tests.support.powershell.cmdlets import Cmdlet, Parameter, cmdlets
from tests.support.suite.programs import program

HERE: Final = Path(__file__).parent / "mock"
TYPES: Final = {
    "Guid": "guid",
    "Hashtable": "hashtable",
    "Int32": "int",
    "PSObject": "psobject",
    "String": "string",
    "StringCollection": "string[]",
    "SwitchParameter": "switch",
}
"""The parameter types in the mock functions."""

PWSH_FILE: Final = ("pwsh", "-NoProfile", "-NonInteractive", "-InputFormat", "None", "-File")
"""Without -InputFormat None, PowerShell would read standard input itself."""

ENVIRONMENT: Final = {
    "NO_COLOR": "1",
    "POWERSHELL_TELEMETRY_OPTOUT": "1",
    # Profile-guided optimization costs more than it saves, even in a run of a minute.
    "DOTNET_TieredPGO": "0",
}
SHORT_RUN: Final = {"DOTNET_TC_BackgroundWorkerTimeoutMs": "0", "DOTNET_TC_CallCounting": "0"}
"""A short run ends before optimized code repays the time that .NET takes to compile it."""

LONG_RUN: Final = {"DOTNET_gcConcurrent": "0", "DOTNET_GCgen0size": "4000000"}
"""A long run collects garbage less often (the size is hexadecimal: 64 MiB), and in one thread."""

Registry = Mapping[str, Mapping[str, Mapping[str, str | int]]]
"""Registry contents by node, key path relative to HKEY_LOCAL_MACHINE, and value name."""


class FinalGroup(msgspec.Struct, frozen=True):
    """The final state of a group."""

    state: str
    owner: str
    owners: list[str]


class FinalResource(msgspec.Struct, frozen=True):
    r"""The final state of a resource. A key container is written as `Type\Provider\Key`."""

    state: str
    group: str
    owners: list[str]
    needs: list[str]
    checkpoints: list[str]


class FinalState(msgspec.Struct, frozen=True):
    """The final state of the cluster, the cmdlets that changed it, and the prompts shown."""

    nodes: dict[str, str]
    groups: dict[str, FinalGroup]
    resources: dict[str, FinalResource]
    registry: dict[str, dict[str, dict[str, Any]]]
    done: list[str]
    asked: list[str]


class RunResult(FinalState, frozen=True):
    """The result of a run: the final state, plus the exit status and output."""

    status: int
    output: str
    errors: str


def prepare(  # noqa: PLR0913
    folder: Path,
    script: str,
    cluster: Cluster,
    registry: Registry | None = None,
    *,
    online: Sequence[str] = (),
    answers: Sequence[str] = (),
    arguments: Mapping[str, object] | None = None,
    wildcards: bool = True,
    regex: bool = True,
    deserialized: bool = False,
    majority: bool = False,
    down: Sequence[str] = (),
) -> list[str]:
    """Set up a folder, and return the command that runs a script on the cluster's first node.

    `online` names the resources that start online. `wildcards` sets whether cmdlets treat names as
    wildcard patterns. The reference does not specify this for every cmdlet, so a script has to work
    either way. With `deserialized`, the cmdlets return objects that cannot be piped to a cmdlet, as
    they do through the Windows PowerShell compatibility layer of PowerShell 7.

    With `regex`, `Remove-ClusterCheckpoint -CheckpointName` takes a regular expression. With
    `majority`, every cmdlet fails unless most nodes are up. `down` names nodes that start down.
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
        "regex": regex,
        "deserialized": deserialized,
        "majority": majority,
        "down": down,
    }
    module = folder / "FailoverClusters"
    module.mkdir()
    # An empty module: `#Requires -Modules FailoverClusters` only checks that it exists.
    (module / "FailoverClusters.psm1").touch()
    (folder / "cmdlets.ps1").write_text(mock_functions(), encoding="utf-8")
    # Replace a Windows-only type. The script is otherwise unchanged.
    script = script.replace("[Microsoft.Win32.RegistryKey]", "$StandInKey")
    (folder / "script.ps1").write_text(script, encoding="utf-8")
    (folder / "start.json").write_bytes(msgspec.json.encode(start))
    return [*PWSH_FILE, str(HERE / "run.ps1"), str(folder)]


def final_state(folder: Path) -> FinalState:
    """Read the final state after the command from `prepare` has run."""
    return msgspec.json.decode((folder / "end.json").read_bytes(), type=FinalState)


def run(
    script: str,
    cluster: Cluster,
    registry: Registry | None = None,
    *,
    given: str = "",
    is_long: bool = False,
    **options,
) -> RunResult:
    """Run a script with `given` on standard input. The options are those of `prepare`."""
    environment = ENVIRONMENT | (LONG_RUN if is_long else SHORT_RUN)
    with TemporaryDirectory() as name:
        folder = Path(name)
        done = subprocess.run(  # noqa: S603
            prepare(folder, script, cluster, registry, **options),
            env=os.environ | environment,
            input=given,
            capture_output=True,
            encoding="utf-8",
            timeout=1200 if is_long else 300,
            check=False,
        )
        assert (folder / "end.json").exists(), done.stderr
        left = final_state(folder)
    return RunResult(
        **msgspec.structs.asdict(left),
        status=done.returncode,
        output=done.stdout,
        errors=done.stderr,
    )


def _resource(resource: Resource, cluster: Cluster) -> dict[str, Any]:
    checkpoints = [
        {"kind": "registry", "name": root.key, "type": "", "key": "", "view": root.view}
        for root in resource.registry_checkpoints
    ]
    for text in resource.crypto_checkpoints:
        kind, provider, key = text.split("\\", 2)
        checkpoints.append(
            {"kind": "crypto", "name": provider, "type": kind, "key": key, "view": "native"}
        )
    return {
        "name": resource.name,
        "group": resource.group,
        "owners": cluster.nodes if resource.possible_owners is None else resource.possible_owners,
        "needs": resource.dependencies,
        "alternatives": resource.dependency_sets or (),
        "type": resource.type or "Generic Application",
        "checkpoints": checkpoints,
    }


def mocked_cmdlets() -> list[str]:
    """Return the names of the cmdlets that the mock implements."""
    text = (HERE / "cluster.ps1").read_text(encoding="utf-8")
    return re.findall(r"^    '(\w+-\w+)' = \{", text, re.MULTILINE)


def mock_functions() -> str:
    """Return PowerShell that defines each mock function with its published parameters."""
    return "\n".join(_function(name, cmdlets()[name]) for name in mocked_cmdlets())


def _function(name: str, cmdlet: Cmdlet) -> str:
    """Return a mock function with the parameters and confirmation prompt of a cmdlet."""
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
    """Return the PowerShell declaration of a parameter."""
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
