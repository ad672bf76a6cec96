r"""Translate events into PowerShell commands or instructions for a person to carry out.

Sources: Microsoft Learn on `reg.exe`, `icacls`, and .NET for key handles. Nothing is executed here.
"""

from contextlib import suppress
from typing import Any, Final

import msgspec

from clusckpt.messages.text import escaped
from clusckpt.reporting.powershell import (
    cluster_command,
    listed_checkpoints,
    literal,
    quoted_for_powershell,
)
from clusckpt_model.containers import InvalidContainer, parse_container
from clusckpt_model.logs.times import CAPTURE_SECONDS
from clusckpt_model.registry import value_of
from clusckpt_spec.api.control_codes import UnknownControlCode, control_code
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl, RegSetValueEx
from clusckpt_spec.formats.values import RawValue, RegistryType

SET_REQUIRED_PARAMETERS: Final = (
    " | Set-ClusterParameter -Multiple "
    "@{ CommandLine = 'ping.exe -t 127.0.0.1'; CurrentDirectory = $env:SystemRoot }"
)
"""A Generic Application cannot start without these two private properties."""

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
        "{required_parameters}"
    ),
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
    events.CaptureDelayPasses: f"wait {CAPTURE_SECONDS} seconds without changing anything",
}
"""The instruction template for each event that `cluster_command` does not write."""

_ONLY_CONTAINER: Final = (
    # The cmdlet identifies a container by provider only, and would remove all that match.
    "$alike = @({listed}); if ($alike.Count -eq 1 -and $alike[0].Key -eq {key}) {{ {removal} }} "
    "else {{ 'Send the control code from your own program: "
    "the cmdlet could remove other checkpoints.' }}"
)
_SEND = "send the control code {code} to {resource} from your own program: {buffers}"
_BEYOND_CMDLETS = ("input_bytes", "host_node", "caller")

_LARGE_BUFFER: Final = 4096
"""A buffer of this many bytes is treated like a cmdlet's, which fits any list."""

MANUAL_CALLS: Final = (
    *(field.__name__ for field in _INSTRUCTIONS),
    *("OnlineClusterResource", "OfflineClusterResource", "FailClusterResource"),
    *("DeleteClusterResource", "MoveClusterGroup", "RegSetValueEx", "ClusterResourceControl"),
)
"""The names of the calls that a person can make."""


def command_line(event: AnyEvent) -> str:
    """Return the one-line command or instruction for an event.

    Raises:
        KeyError: for an internal step of the Cluster service.

    >>> command_line(events.OnlineClusterResource("Bob's"))
    "Start-ClusterResource -Name 'Bob''s'"
    """
    if isinstance(event, ClusterResourceControl):
        return escaped(_control_code_command(event))
    if isinstance(event, RegSetValueEx):
        return escaped(_set_value_template(event).format_map(_fields(event)))
    return escaped(cluster_command(event) or _INSTRUCTIONS[type(event)].format_map(_fields(event)))


def _fields(event: AnyEvent) -> dict[str, str]:
    """Return the template arguments for an event: its quoted fields and derived values."""
    given: dict[str, Any] = {
        name: value
        for name in event.__struct_fields__
        if (value := getattr(event, name)) is not None
    }
    view = given.get("view", "native")
    texts = {name: quoted_for_powershell(str(value)) for name, value in given.items()}
    return texts | {
        "path": quoted_for_powershell(f"HKLM\\{given.get('key', '')}"),
        "path_name": texts.get("path", ""),
        "view": "" if view == "native" else f" /reg:{view}",
        "base": "Default" if view == "native" else f"Registry{view}",
        "value_name": f"/v {texts['name']}" if given.get("name") else "/ve",
        "permit": "allow" if given.get("writable") else "forbid",
        "required_parameters": SET_REQUIRED_PARAMETERS,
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


def _control_code_command(event: ClusterResourceControl) -> str:
    """Return the cmdlet for a control code, or an instruction if no cmdlet can express the call."""
    needs_program = any(getattr(event, field) is not None for field in _BEYOND_CMDLETS)
    is_small = event.output_size is not None and event.output_size < _LARGE_BUFFER
    with suppress(UnknownControlCode, InvalidContainer):
        if not (needs_program or is_small or event.output_null) and (command := _cmdlet(event)):
            return command
    return _SEND.format_map(_fields(event) | {"buffers": msgspec.json.encode(event).decode()})


def _cmdlet(event: ClusterResourceControl) -> str:
    """Return the cmdlet that addresses exactly the input of a control code, if there is one."""
    code = control_code(event.code).published_name
    given = event.input or ""
    container = parse_container(given) if code.endswith("_CRYPTO_CHECKPOINT") else None
    if not ("_GET_" in code or given):
        return ""
    command = cluster_command(ClusterResourceControl(event.resource, code, given))
    if container is None or "_DELETE_" not in code:
        return command
    listed = listed_checkpoints(event.resource, "Crypto", container.provider)
    removal = _ONLY_CONTAINER.format(listed=listed, key=literal(container.key), removal=command)
    return container.provider and removal
