"""Write PowerShell literals, and the FailoverClusters cmdlets for plans and for the console.

Source: Microsoft Learn on the FailoverClusters module. Names are single-quoted, so that PowerShell
takes them literally. If a cmdlet could treat a name as a wildcard, the object is piped to it.
"""

import re
from itertools import groupby
from typing import Final, Self

from clusckpt_model.names import SEPARATOR
from clusckpt_spec.formats import events

_QUOTES: Final = re.compile(
    "['\N{LEFT SINGLE QUOTATION MARK}-\N{SINGLE HIGH-REVERSED-9 QUOTATION MARK}]"
)
"""The characters that end a single-quoted PowerShell string unless they are doubled."""

_WILDCARDS: Final = re.compile(r"[*?\[\]`]")
_CHECKPOINT_CODE: Final = re.compile(
    "CLUSCTL_RESOURCE_(ADD|DELETE|GET)_(REGISTRY|CRYPTO)_CHECKPOINTS?"
)
_RESOURCE_CMDLETS: Final[dict[type, str]] = {
    events.OnlineClusterResource: "Start-ClusterResource",
    events.OfflineClusterResource: "Stop-ClusterResource",
    events.FailClusterResource: "Test-ClusterResourceFailure",
}


class Placeholder(str):
    """A name or value that the user must fill in. It renders as `<LABEL>`, a syntax error.

    On the model it is the string `sample`, by default `<LABEL>`, which is no name of a node.
    """

    __slots__ = ("label",)
    label: str

    def __new__(cls, label: str, sample: str = "") -> Self:
        """Create the placeholder."""
        text = super().__new__(cls, sample or f"<{label}>")
        text.label = label
        return text


def quoted_for_powershell(text: str) -> str:
    """Return a single-quoted PowerShell literal, in which nothing is expanded.

    >>> print(quoted_for_powershell("Bob's"))
    'Bob''s'
    """
    return f"'{_QUOTES.sub(lambda quote: quote.group() * 2, text)}'"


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


def cmdlet(command: str, parameter: str, *names: str) -> str:
    """Return a command on resources or groups, even if a name looks like a wildcard.

    >>> print(cmdlet("Stop-ClusterResource", "Name", "SQL"))
    Stop-ClusterResource -Name 'SQL'
    >>> print(cmdlet("Move-ClusterGroup", "Name", "SQL [1]"))
    Get-ClusterGroup | Where-Object Name -eq 'SQL [1]' | Move-ClusterGroup
    """
    listed = ", ".join(map(literal, names))
    if not any(map(_WILDCARDS.search, names)):
        return f"{command} -{parameter} {listed}"
    getter = "Get-ClusterGroup" if command.endswith("Group") else "Get-ClusterResource"
    selected = f"{getter} | Where-Object Name {'-In' if names[1:] else '-eq'} {listed}"
    return selected if command == getter else f"{selected} | {command}"


def listed_checkpoints(resource: str, kind: str, name: str | None = None) -> str:
    """Return the command that lists the Registry or Crypto checkpoints, or those with a name.

    The name of a Crypto checkpoint is its provider. -CheckpointName would take it as a pattern.
    """
    listed = f"{cmdlet('Get-ClusterCheckpoint', 'ResourceName', resource)} -{kind}Checkpoint"
    return listed if name is None else f"{listed} | Where-Object Name -eq {literal(name)}"


def cluster_command(event: object) -> str:
    """Return the cmdlet for a request to the cluster, or an empty string if it has none.

    The removal of a container removes all of its provider, so the caller must rule others out.
    """
    match event:
        case events.MoveClusterGroup(group, node):
            target = "" if node is None else f" -Node {literal(node)}"
            return cmdlet("Move-ClusterGroup", "Name", group) + target
        case events.DeleteClusterResource(resource):
            return f"{cmdlet('Remove-ClusterResource', 'Name', resource)} -Force"
        case events.ClusterResourceControl(resource, str(code), name) if (
            parts := _CHECKPOINT_CODE.fullmatch(code)
        ):
            return _checkpoint_command(resource, parts[1], parts[2].title(), name or "")
    command = _RESOURCE_CMDLETS.get(type(event), "")
    return command and cmdlet(command, "Name", getattr(event, "resource", ""))


def _checkpoint_command(resource: str, verb: str, kind: str, name: str) -> str:
    if verb == "GET":
        return listed_checkpoints(resource, kind)
    number, provider, container = name.split(SEPARATOR, 2) if kind == "Crypto" else ("", "", "")
    if verb == "DELETE":
        selected = listed_checkpoints(resource, kind, provider if kind == "Crypto" else name)
        return f"{selected} | Remove-ClusterCheckpoint -Force"
    add = cmdlet("Add-ClusterCheckpoint", "ResourceName", resource)
    if kind == "Registry":
        return f"{add} -RegistryCheckpoint {literal(name)}"
    named = f" -CryptoCheckpointName {literal(provider)}" if provider else ""
    number = number if number.isdecimal() else literal(number)
    return f"{add}{named} -CryptoCheckpointType {number} -CryptoCheckpointKey {literal(container)}"
