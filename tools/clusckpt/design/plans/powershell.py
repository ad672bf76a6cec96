"""Render the steps of a plan as commands for 64-bit Windows PowerShell 5.1."""

from clusckpt.design.plans.plan import (
    CopyKey,
    ExportKey,
    ImportKey,
    PlanAction,
    PlanStep,
    SetOwners,
    physical_key,
)
from clusckpt.messages.text import escaped
from clusckpt.reporting.powershell import Placeholder, cluster_command, cmdlet, literal
from clusckpt_model.logs.times import CAPTURE_SECONDS
from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.formats.values import WrittenValue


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


def _cluster_command(action: PlanAction) -> str:
    if isinstance(action, SetOwners):
        owners = ",".join(map(literal, action.nodes))
        return f"{cmdlet('Set-ClusterOwnerNode', 'Resource', action.resource)} -Owners {owners}"
    if isinstance(action, events.CaptureDelayPasses):
        return f"Start-Sleep -Seconds {CAPTURE_SECONDS}"
    return cluster_command(action)


def _registry_command(action: PlanAction) -> str:  # noqa: PLR0911 - a table of commands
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
