"""Parse the arguments of Add-ClusterCheckpoint and Remove-ClusterCheckpoint.

Sources: the FailoverClusters module reference, and about_Parameters for abbreviations.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from clusckpt.core.state import CheckpointKind
from clusckpt.importers.checkpoint_list import Checkpoint, parse_checkpoint
from clusckpt.importers.reader import UnclearInput, reject_if

ADD, REMOVE = "add-clustercheckpoint", "remove-clustercheckpoint"

_CRYPTO = ("cryptocheckpointtype", "cryptocheckpointname", "cryptocheckpointkey")
_COMMON = ("cluster", "resourcename", "erroraction", "warningaction")
_WITH_VALUE = {
    ADD: (*_COMMON, "registrycheckpoint", *_CRYPTO),
    REMOVE: (*_COMMON, "checkpointname"),
}
_SWITCHES = {
    ADD: ("verbose",),
    REMOVE: ("verbose", "registrycheckpoint", "cryptocheckpoint", "force", "confirm", "whatif"),
}


@dataclass(frozen=True, slots=True)
class CheckpointEdit:
    """The addition or removal of a checkpoint. `checkpoint` is None if the command is unclear."""

    adds: bool
    resource: str = ""
    checkpoint: Checkpoint | None = None
    cluster: str = ""


def parse_edit(cmdlet: str, words: Sequence[tuple[str, ...]], piped: str) -> CheckpointEdit | None:
    r"""Return the edit that a command makes, or None if it has -WhatIf.

    Args:
        cmdlet: `ADD` or `REMOVE`.
        words: its arguments; comma-separated words form one tuple.
        piped: the name of the resource that is piped into it, if there is one.

    >>> parse_edit(ADD, [("-Reg",), (r"Software\A",)], "R").checkpoint
    RegistryCheckpoint(key='Software\\A', view='native')
    """
    try:
        arguments = _arguments(cmdlet, words)
        if "whatif" in arguments:
            return None
        resource = arguments.get("resourcename", piped)
        reject_if(not resource, "the command names no resource")
        return CheckpointEdit(
            cmdlet == ADD, resource, _checkpoint(cmdlet, arguments), arguments.get("cluster", "")
        )
    except UnclearInput:
        return CheckpointEdit(cmdlet == ADD)


def _arguments(cmdlet: str, words: Sequence[tuple[str, ...]]) -> dict[str, str]:
    reject_if(any(word[1:] for word in words), "an argument is a list")
    arguments: dict[str, str] = {}
    remaining = (word[0] for word in words)
    for word in remaining:
        name, value = "resourcename", word
        if word.startswith("-"):
            written, _, value = word[1:].partition(":")
            known = (*_WITH_VALUE[cmdlet], *_SWITCHES[cmdlet])
            names = [name for name in known if name.startswith(written.lower())]
            reject_if(len(names) != 1, "the command has an unknown parameter")
            name = names[0]
            if name in _WITH_VALUE[cmdlet]:
                value = value or next(remaining, "")
        reject_if(name in arguments, "a parameter is given twice")
        arguments[name] = value
    return arguments


def _checkpoint(cmdlet: str, arguments: dict[str, str]) -> Checkpoint:
    crypto = [arguments.get(name, "") for name in _CRYPTO]
    if all(crypto) and "registrycheckpoint" not in arguments:
        return parse_checkpoint("\\".join(crypto), CheckpointKind.CRYPTO)
    key = arguments.get("registrycheckpoint" if cmdlet == ADD else "checkpointname", "")
    reject_if(
        not key or any(crypto) or "cryptocheckpoint" in arguments,
        "the command does not name exactly one key",
    )
    return parse_checkpoint(key, CheckpointKind.REGISTRY)
