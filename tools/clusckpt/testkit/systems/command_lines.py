r"""Translate events into PowerShell commands or instructions for a person to carry out.

Sources: Microsoft Learn on the FailoverClusters module (Start-ClusterResource and related cmdlets,
Test-ClusterResourceFailure, Add-ClusterCheckpoint), `reg.exe`, `icacls`, and .NET for key handles.

Nothing is executed here. Names are single-quoted, so that PowerShell takes them literally. If a
cmdlet could treat a name as a wildcard, the object is piped to it instead.
"""

import re
from collections.abc import Sequence
from typing import Any, Final

import msgspec

from clusckpt.files.messages import escaped
from clusckpt.pages.powershell import quoted_for_powershell
from clusckpt_model.containers import InvalidContainer, parse_container
from clusckpt_model.registry import value_of
from clusckpt_spec.api.control_codes import UnknownControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl, RegSetValueEx
from clusckpt_spec.formats.values import RawValue, RegistryType

_OPEN = (
    "[Microsoft.Win32.RegistryKey]::OpenBaseKey('LocalMachine', '{base}').OpenSubKey({key}, $true)"
)
_INSTRUCTIONS: Final[dict[type[events.Event], str]] = {
    events.RegCreateKeyEx: "on {node}: reg add {path}{view} /f",
    events.RegDeleteValue: "on {node}: reg delete {path}{view} {value_name} /f",
    events.RegDeleteTree: "on {node}: reg delete {path}{view} /f",
    events.RegOpenKeyEx: f"on {{node}}, in a window that stays open: $handle = {_OPEN}",
    events.RegCloseKey: "on {node}, in the window where you opened {key}: $handle.Close()",
    events.RegSetKeySecurity: "on {node}: {permit} SYSTEM to write the key {path}{view} (Set-Acl)",
    events.CryptSetProvParam: (
        "on {node}: {permit} SYSTEM to write the file of the container {container} in "
        r"%ProgramData%\Microsoft\Crypto\RSA\MachineKeys (icacls)"
    ),
    events.CryptGenKey: (
        "on {node}: generate new machine keys (exportable: {exportable}) in the container "
        "{container} (CryptGenKey, or CspParameters with UseMachineKeyStore), and label "
        "them {keys}"
    ),
    events.CreateClusterResource: (
        "Add-ClusterResource -Name {resource} -Group {group} -ResourceType 'Generic Application'"
    ),
    events.OnlineClusterResource: "Start-ClusterResource -Name {resource}",
    events.OfflineClusterResource: "Stop-ClusterResource -Name {resource}",
    events.FailClusterResource: "Test-ClusterResourceFailure -Name {resource}",
    events.DeleteClusterResource: "Remove-ClusterResource -Name {resource} -Force",
    events.MoveClusterGroup: "Move-ClusterGroup -Name {group}{to_node}",
    events.NodeCrash: "power off {node} without shutting it down",
    events.NodeJoin: "start {node} if it is off, then run Start-ClusterNode -Name {node}",
    events.BackupClusterDatabase: "call BackupClusterDatabase with the path {path_name}",
    events.RestoreClusterDatabase: (
        "on {node}: call RestoreClusterDatabase with the path {path_name} (bForce: {force})"
    ),
    events.QuorumChange: (
        "put the quorum resource in the state {quorum} (online: usable; full: disk full; "
        "lost: unreachable)"
    ),
    events.LoseStoredCopy: (
        "delete the file of the checkpoint {checkpoint} from the folder of {resource} on the quorum"
    ),
    events.RecreateCheckpoints: "recreate the checkpoints of {resource} with the recovery tool",
    events.CaptureDelayPasses: "wait one minute without changing anything",
}
"""The instruction template for each event. Internal steps of the Cluster service have none."""

_CODES: Final = {
    "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT": (
        "Add-ClusterCheckpoint -ResourceName {resource} -RegistryCheckpoint {input}"
    ),
    "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT": (
        "Remove-ClusterCheckpoint -ResourceName {resource} -RegistryCheckpoint "
        "-CheckpointName {input} -Force"
    ),
    "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS": (
        "Get-ClusterCheckpoint -ResourceName {resource} -RegistryCheckpoint"
    ),
    "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT": (
        "Add-ClusterCheckpoint -ResourceName {resource} {crypto}"
    ),
    "CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT": (
        # The cmdlet identifies a container by provider only, and would remove all that match.
        "$alike = @(Get-ClusterCheckpoint -ResourceName {resource} -CryptoCheckpoint | "
        "Where-Object Name -EQ {provider}); "
        "if ($alike.Count -eq 1 -and $alike[0].Key -eq {key}) {{ "
        "Remove-ClusterCheckpoint -ResourceName {resource} -CryptoCheckpoint "
        "-CheckpointName {provider} -Force }} "
        "else {{ 'Send the control code from your own program: "
        "the cmdlet could remove other checkpoints.' }}"
    ),
    "CLUSCTL_RESOURCE_GET_CRYPTO_CHECKPOINTS": (
        "Get-ClusterCheckpoint -ResourceName {resource} -CryptoCheckpoint"
    ),
}
_SEND = "send the control code {code} to {resource} from your own program: {buffers}"
_BEYOND_CMDLETS = ("input_bytes", "host_node", "caller")
_WILDCARD: Final = re.compile(r"[*?\[\]]")
_SELECT_BY_NAME: Final = re.compile(
    r"\b(?!Add-ClusterResource)(?P<cmdlet>\w+-Cluster\w+) "
    r"-(?:Resource)?Name \{(?P<what>group|resource)\}"
)
"""Matches a cmdlet that selects a group or a resource by name."""

_LARGE_BUFFER: Final = 4096
"""A buffer of this many bytes is treated like a cmdlet's, which fits any list."""

MANUAL_CALLS: Final = (
    *(field.__name__ for field in _INSTRUCTIONS),
    "RegSetValueEx",
    "ClusterResourceControl",
)
"""The names of the calls that a person can make."""


def command_line(event: AnyEvent) -> str:
    """Return the one-line command or instruction for an event.

    Raises:
        KeyError: for an internal step of the Cluster service.

    >>> command_line(events.OnlineClusterResource("Bob's"))
    "Start-ClusterResource -Name 'Bob''s'"
    """
    if isinstance(event, RegSetValueEx):
        template = _set_value_template(event)
    elif isinstance(event, ClusterResourceControl):
        template = _control_code_template(event)
    else:
        template = _INSTRUCTIONS[type(event)]
    names = (str(getattr(event, field, "")) for field in ("group", "resource"))
    return escaped(without_wildcards(template, tuple(names)).format_map(_fields(event)))


def without_wildcards(template: str, names: Sequence[str]) -> str:
    """Rewrite a command template so that none of these names is treated as a wildcard.

    >>> without_wildcards("Start-ClusterResource -Name {resource}", ["SQL"])
    'Start-ClusterResource -Name {resource}'
    >>> without_wildcards("Start-ClusterResource -Name {resource}", ["SQL [1]"])
    'Get-ClusterResource | Where-Object Name -In {resource} | Start-ClusterResource'
    """
    if not any(map(_WILDCARD.search, names)):
        return template

    def compared(match: re.Match[str]) -> str:
        getting = f"Get-Cluster{match['what'].title()}"
        chosen = f"{getting} | Where-Object Name -In {{{match['what']}}}"
        return chosen if match["cmdlet"] == getting else f"{chosen} | {match['cmdlet']}"

    return _SELECT_BY_NAME.sub(compared, template)


def _fields(event: AnyEvent) -> dict[str, str]:
    """Return the template arguments for an event: its quoted fields and derived values."""
    given: dict[str, Any] = {
        name: value
        for name in event.__struct_fields__
        if (value := getattr(event, name)) is not None
    }
    view, node = given.get("view", "native"), given.get("node")
    texts = {name: quoted_for_powershell(str(value)) for name, value in given.items()}
    return texts | {
        "path": quoted_for_powershell(f"HKLM\\{given.get('key', '')}"),
        "path_name": texts.get("path", ""),
        "view": "" if view == "native" else f" /reg:{view}",
        "base": "Default" if view == "native" else f"Registry{view}",
        "value_name": f"/v {texts['name']}" if given.get("name") else "/ve",
        "permit": "allow" if given.get("writable") else "forbid",
        "to_node": "" if node is None else f" -Node {texts['node']}",
        **_crypto(str(given.get("input", ""))),
    }


def _set_value_template(event: RegSetValueEx) -> str:
    """Return the template that sets a value, using a .reg file if `reg add` cannot express it.

    Windows PowerShell drops an empty argument, and ends an argument at an embedded double quote.
    """
    start = "on {node}: reg add {path}{view} {value_name}"
    value = event.value
    if isinstance(value, int):
        return f"{start} /t REG_DWORD /d {value} /f"
    if isinstance(value, str):
        if '"' not in value and not value.endswith("\\"):
            return f"{start} /t REG_SZ{' /d {value}' if value else ''} /f"
        value = RawValue(RegistryType.REG_SZ.name, f"{value}\0".encode("utf-16-le").hex())
    if value.type == RegistryType.REG_BINARY.name:
        # Without quotes, PowerShell could take 12e3 for a number and write it out.
        data = f" /d {quoted_for_powershell(value.hex)}" if value.hex else ""
        return f"{start} /t REG_BINARY{data} /f"
    data = _reg_file_data(value)
    return f"on {{node}}: import a .reg file that gives {{path}}{{view}} {{name}}={data}"


def _reg_file_data(value: RawValue) -> str:
    """Format a value in .reg file syntax, as its type number and bytes."""
    pairs = [value.hex[index : index + 2] for index in range(0, len(value.hex), 2)]
    return f"hex({value_of('', value).type:x}):{','.join(pairs)}"


def _control_code_template(event: ClusterResourceControl) -> str:
    """Return the cmdlet for a control code, or an instruction if no cmdlet can express the call."""
    try:
        name = control_code(event.code).published_name
    except UnknownControlCode:
        name = ""
    needs_program = any(getattr(event, field) is not None for field in _BEYOND_CMDLETS)
    tight = event.output_null or (
        event.output_size is not None and event.output_size < _LARGE_BUFFER
    )
    plain = not needs_program and not tight
    if plain and name in _CODES and _cmdlet_can_express(name, event.input or ""):
        return _CODES[name]
    buffers = msgspec.json.encode(event).decode()
    return _SEND.replace("{buffers}", buffers.replace("{", "{{").replace("}", "}}"))


def _cmdlet_can_express(code: str, given: str) -> bool:
    """Return whether the cmdlet for a control code can address exactly this input."""
    if "_GET_" in code:
        return True
    if "_CRYPTO_" in code:
        try:
            container = parse_container(given)
        except InvalidContainer:
            return False
        if "_ADD_" in code:
            return True
        given = container.provider
    return bool(given) and ("_ADD_" in code or not _WILDCARD.search(given))


def _crypto(given: str) -> dict[str, str]:
    r"""Return the template arguments for a key container name, `Type\Name\Key`."""
    try:
        name = parse_container(given)
    except InvalidContainer:
        return {}
    provider, key = quoted_for_powershell(name.provider), quoted_for_powershell(name.key)
    named = f"-CryptoCheckpointName {provider} " if name.provider else ""
    crypto = f"{named}-CryptoCheckpointType {name.type} -CryptoCheckpointKey {key}"
    return {"crypto": crypto, "provider": provider, "key": key}
