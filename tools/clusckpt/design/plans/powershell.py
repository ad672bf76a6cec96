"""Render the steps of a plan as commands for 64-bit Windows PowerShell 5.1."""

import re
from itertools import groupby
from typing import Final

from clusckpt.design.plans.plan import (
    ADD_CRYPTO,
    ADD_REGISTRY,
    DELETE_CRYPTO,
    DELETE_REGISTRY,
    Action,
    CopyKey,
    ExportKey,
    ImportKey,
    Placeholder,
    PlanStep,
    SetOwners,
    physical_key,
)
from clusckpt.files.messages import escaped
from clusckpt.pages.powershell import quoted_for_powershell
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.values import WrittenValue

CAPTURE_WAIT_SECONDS: Final = 60
"""Far longer than the three seconds between the captures in the log of KB897666."""

_WILDCARDS: Final = re.compile(r"[*?\[\]`]")


def render(step: PlanStep) -> str:
    """Return the command for a step: one line, a comment if it is manual, or empty.

    Registry commands act on the node where they run, so the step's reason must name the node.

    Raises:
        ValueError: no command performs the action, and the step is not marked as manual.
    """
    if step.manual:
        return f"# {escaped(step.manual)}"
    if step.action is None:
        return ""
    command = _cluster_command(step.action) or _registry_command(step.action)
    if not command:
        message = f"no PowerShell command for {step.action!r}"
        raise ValueError(message)
    if command.startswith("reg") and '"' in f"{getattr(step.action, 'key', '')}{_target(step)}":
        # Windows PowerShell drops double quotes from arguments, which would name another key.
        return f"# Use the registry editor, because the key name has a double quote: {command}"
    return command


def _target(step: PlanStep) -> str:
    return step.action.target if isinstance(step.action, CopyKey) else ""


def literal(text: str) -> str:
    r"""Return a one-line PowerShell expression for exactly this text.

    >>> print(literal("Bob's"), literal(Placeholder("NODE")), literal("a\nb"))
    'Bob''s' <NODE> ('a' + [char]10 + 'b')
    """
    if isinstance(text, Placeholder):
        return f"<{text.label}>"
    if text.isprintable():
        return quoted_for_powershell(text)
    parts = [] if text[0].isprintable() else ["''"]
    for printable, run in groupby(text, str.isprintable):
        if printable:
            parts.append(quoted_for_powershell("".join(run)))
        else:
            units = memoryview("".join(run).encode("utf-16-le", "surrogatepass")).cast("H")
            parts += (f"[char]{unit}" for unit in units)
    return f"({' + '.join(parts)})"


def _cluster_command(action: Action) -> str:
    match action:
        case events.OnlineClusterResource(resource):
            return _cmdlet("Start-ClusterResource", resource)
        case events.OfflineClusterResource(resource):
            return _cmdlet("Stop-ClusterResource", resource)
        case events.MoveClusterGroup(group, node):
            target = "" if node is None else f" -Node {literal(node)}"
            return _cmdlet("Move-ClusterGroup", group) + target
        case SetOwners(resource, nodes):
            owners = ",".join(map(literal, nodes))
            return f"{_cmdlet('Set-ClusterOwnerNode', resource, 'Resource')} -Owners {owners}"
        case events.ClusterResourceControl(resource, code, str(name)):
            return _checkpoint_command(resource, code, name)
    waits = isinstance(action, events.CaptureDelayPasses)
    return f"Start-Sleep -Seconds {CAPTURE_WAIT_SECONDS}" if waits else ""


def _checkpoint_command(resource: str, code: str | int, name: str) -> str:
    add = _cmdlet("Add-ClusterCheckpoint", resource, "ResourceName")
    if code == ADD_REGISTRY:
        return f"{add} -RegistryCheckpoint {literal(name)}"
    if code == DELETE_REGISTRY:
        return _removal(resource, "Registry", name)
    if code not in {ADD_CRYPTO, DELETE_CRYPTO}:
        return ""
    kind, provider, container = name.split(SEPARATOR, 2)
    if code == DELETE_CRYPTO:
        return _removal(resource, "Crypto", provider)
    named = f" -CryptoCheckpointName {literal(provider)}" if provider else ""
    number = kind if kind.isdecimal() else literal(kind)
    return f"{add}{named} -CryptoCheckpointType {number} -CryptoCheckpointKey {literal(container)}"


def _registry_command(action: Action) -> str:  # noqa: PLR0911 - a table of commands
    match action:
        case ExportKey(key):
            return f'reg export {_path(key)} "$HOME\\$env:COMPUTERNAME.reg" /reg:64'
        case ImportKey():
            return f"reg import {literal(Placeholder('GOOD FILE'))} /reg:64"
        case CopyKey(_, key, target):
            return f"reg.exe copy {_path(key)} {_path(target)} /s /f /reg:64"
        case events.RegDeleteTree(_, key, view):
            return f"reg delete {_path(key, view)} /f /reg:64"
        case events.RegSetValueEx(_, key, name, value, view):
            return f"Set-ItemProperty {_property(key, view, name)} {_value(value)}"
        case events.RegDeleteValue(_, key, name, view):
            return f"Remove-ItemProperty {_property(key, view, name)}"
    return ""


def _path(key: str, view: View = "native", hive: str = "HKLM") -> str:
    if isinstance(key, Placeholder):
        return literal(Placeholder(f"{hive}{SEPARATOR}{key.label}"))
    return literal(f"{hive}{SEPARATOR}{physical_key(key, view)}")


def _property(key: str, view: View, name: str) -> str:
    return f"-LiteralPath {_path(key, view, 'HKLM:')} -Name {literal(name or '(default)')}"


def _value(value: WrittenValue) -> str:
    """Text is passed without -Type, so that an existing value keeps its type."""
    if isinstance(value, int):
        return f"-Value 0x{value:x} -Type DWord"
    return f"-Value {literal(value if isinstance(value, str) else Placeholder('RIGHT VALUE'))}"


def _cmdlet(command: str, name: str, parameter: str = "Name") -> str:
    """Return a command on one resource or group, even if its name looks like a wildcard.

    >>> print(_cmdlet("Stop-ClusterResource", "SQL"))
    Stop-ClusterResource -Name 'SQL'
    >>> print(_cmdlet("Move-ClusterGroup", "SQL [1]"))
    Get-ClusterGroup | Where-Object Name -eq 'SQL [1]' | Move-ClusterGroup
    """
    if not _WILDCARDS.search(name):
        return f"{command} -{parameter} {literal(name)}"
    kind = "Group" if command.endswith("Group") else "Resource"
    return f"Get-Cluster{kind} | Where-Object Name -eq {literal(name)} | {command}"


def _removal(resource: str, kind: str, name: str) -> str:
    """Select a checkpoint by its exact name, because -CheckpointName may be a pattern."""
    listed = f"{_cmdlet('Get-ClusterCheckpoint', resource, 'ResourceName')} -{kind}Checkpoint"
    return f"{listed} | Where-Object Name -eq {literal(name)} | Remove-ClusterCheckpoint -Force"
