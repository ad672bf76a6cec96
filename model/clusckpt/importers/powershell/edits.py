"""The arguments of Add-ClusterCheckpoint and Remove-ClusterCheckpoint.

Source: the FailoverClusters module reference; about_Parameters, for abbreviations.
"""

from collections.abc import Sequence
from dataclasses import dataclass

from clusckpt.core.state import CheckpointKind
from clusckpt.importers.checkpoint_list import Checkpoint, checkpoint
from clusckpt.importers.reader import Unclear, refuse_if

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
class Edit:
    """A command that `adds` or removes a checkpoint, which is None if the command is unclear."""

    adds: bool
    resource: str = ""
    checkpoint: Checkpoint | None = None
    cluster: str = ""


def edit_of(cmdlet: str, words: Sequence[tuple[str, ...]], piped: str) -> Edit | None:
    r"""Return what a command does; None if it only shows what it would do.

    Args:
        cmdlet: `ADD` or `REMOVE`.
        words: its arguments; words that commas join are one tuple.
        piped: the name of the resource that is piped into it, if there is one.

    >>> edit_of(ADD, [("-Reg",), (r"Software\A",)], "R").checkpoint
    RegistryCheckpoint(key='Software\\A', view='native')
    """
    try:
        given = _arguments(cmdlet, words)
        if "whatif" in given:
            return None
        resource = given.get("resourcename", piped)
        refuse_if(not resource, "the command names no resource")
        return Edit(cmdlet == ADD, resource, _checkpoint(cmdlet, given), given.get("cluster", ""))
    except Unclear:
        return Edit(cmdlet == ADD)


def _arguments(cmdlet: str, words: Sequence[tuple[str, ...]]) -> dict[str, str]:
    refuse_if(any(word[1:] for word in words), "an argument is a list")
    given: dict[str, str] = {}
    remaining = (word[0] for word in words)
    for word in remaining:
        name, value = "resourcename", word
        if word.startswith("-"):
            written, _, value = word[1:].partition(":")
            known = (*_WITH_VALUE[cmdlet], *_SWITCHES[cmdlet])
            names = [name for name in known if name.startswith(written.lower())]
            refuse_if(len(names) != 1, "the command has an unknown parameter")
            name = names[0]
            if name in _WITH_VALUE[cmdlet]:
                value = value or next(remaining, "")
        refuse_if(name in given, "a parameter is given twice")
        given[name] = value
    return given


def _checkpoint(cmdlet: str, given: dict[str, str]) -> Checkpoint:
    crypto = [given.get(name, "") for name in _CRYPTO]
    if all(crypto) and "registrycheckpoint" not in given:
        return checkpoint("\\".join(crypto), CheckpointKind.CRYPTO)
    key = given.get("registrycheckpoint" if cmdlet == ADD else "checkpointname", "")
    refuse_if(
        not key or any(crypto) or "cryptocheckpoint" in given,
        "the command does not name exactly one key",
    )
    return checkpoint(key, CheckpointKind.REGISTRY)
