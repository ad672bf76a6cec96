"""Extract checkpoints from cmdlet objects, and track which checkpoint lists are complete.

Get-ClusterCheckpoint mixes both kinds in one list. For a crypto checkpoint, Name is the provider,
Type the provider type and Key the container. For a registry checkpoint, Name is the key, and Type
and Key are empty or missing. If neither column is shown, only a backslash distinguishes the kinds:
the keys that products checkpoint have one, and provider names do not. Source: the FailoverClusters
module reference, Get-ClusterCheckpoint and Add-ClusterCheckpoint.

An unreadable checkpoint of one resource does not affect the lists of other resources.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Final

from clusckpt.importers.checkpoint_list import Checkpoint, CheckpointList, parse_checkpoint
from clusckpt.importers.facts import NO_KINDS, Kinds, ResourceFacts
from clusckpt.importers.powershell.commands import ParsedCommand
from clusckpt.importers.powershell.objects import CmdletObject, LostValue, text_of, texts_of
from clusckpt.importers.powershell.outputs import ShownObjects
from clusckpt.importers.reader import UnclearInput, reject_if
from clusckpt.messages.text import quoted
from clusckpt_model.containers import DEFAULT_PROVIDERS, TYPE_NOT_SHOWN
from clusckpt_model.names import Folded, fold
from clusckpt_model.state import CheckpointKind

WMI_LIST_PROPERTIES: Final = {
    CheckpointKind.REGISTRY: "RegistryCheckpoints",
    CheckpointKind.CRYPTO: "CryptoCheckpoints",
}
"""The properties of the WMI class MSCluster_Resource that list checkpoints, by kind."""
_PREFIXES = {
    CheckpointKind.REGISTRY: re.compile(
        r"(?:SOFTWARE|SYSTEM)\\|(?:[\w.]++\\)?(?:Registry::)?(?:HKLM|HKEY_LOCAL_MACHINE)[:\\]",
        re.IGNORECASE,
    ),
    CheckpointKind.CRYPTO: re.compile(r"[0-9]+\\"),
}
"""How a checkpoint starts. Any other text after a comma may be part of the previous name."""
_IN_QUOTES = re.compile(r"'.*'|\".*\"")
_JOINED = re.compile(r"(?<!\s)\s*+[,;|]\s*+")
"""The separators that people use to join a list into one table cell."""
_BLANK = re.compile(r"\s+")
"""The separator with which ConvertTo-Json joins a list at its depth limit."""
_PROVIDER_TYPES = {fold(provider): number for number, provider in DEFAULT_PROVIDERS.items()} | {
    fold("Microsoft Base Cryptographic Provider v1.0"): 1,
    fold("Microsoft Enhanced Cryptographic Provider v1.0"): 1,
    fold("Microsoft Base DSS and Diffie-Hellman Cryptographic Provider"): 13,
}
"""Provider types by provider name, for checkpoints whose Type is blank.

Source: win32 SecCrypto, "Microsoft Cryptographic Service Providers".
"""
CUT_MARK: Final = "\N{HORIZONTAL ELLIPSIS}"
"""Ends the name of a container of which only the beginning is known."""
SHORTEST_CUT: Final = 4
_CUT_GUID = re.compile(
    rf"([0-9a-f]{{{SHORTEST_CUT}}}[0-9a-f-]*+)(?:\.\.\.|{CUT_MARK})", re.IGNORECASE
)
_DECIMAL = re.compile(r"([0-9]+)(?:\.0+)?")
"""An integer. Some programs append ".0" when they rewrite a numeric column that has gaps."""


def checkpoint_of(obj: CmdletObject) -> Checkpoint:
    r"""Return an object's registry checkpoint, or its crypto checkpoint as `Type\Name\Key`.

    The view is not shown (A12), so a key is assigned the native view.

    Raises:
        UnclearInput: The checkpoint is incomplete or invalid.

    >>> checkpoint_of(CmdletObject({"resource": "R", "name": r"Software\Example"}))
    RegistryCheckpoint(key='Software\\Example', view='native')
    >>> checkpoint_of(CmdletObject({"resource": "R", "name": "P", "type": 1, "key": "K"}))
    '1\\P\\K'
    """
    name = text_of(obj, "Name")
    provider_type = text_of(obj, "Type")
    key = _cut_guid(obj) or text_of(obj, "Key")
    if provider_type or key:
        return _crypto_checkpoint(name, provider_type, key)
    reject_if(not name, "the object has no Name")
    if "key" not in obj.properties:
        reject_if(
            "\\" not in name,
            "the Name may be a key or a provider, because Type and Key are not shown",
        )
        name = name[1:-1] if _IN_QUOTES.fullmatch(name) else name
        if _PREFIXES[CheckpointKind.CRYPTO].match(name):
            return parse_checkpoint(name, CheckpointKind.CRYPTO)
    several = _has_second_checkpoint(_JOINED, name, CheckpointKind.REGISTRY)
    reject_if(several, f"the Name may be several keys: {quoted(name)}")
    return parse_checkpoint(name, CheckpointKind.REGISTRY)


def _cut_guid(obj: CmdletObject) -> str:
    """Return what is visible of a Key that is a truncated GUID, with `CUT_MARK`, or else ""."""
    value = obj.properties.get("key")
    match = _CUT_GUID.fullmatch(value.shown) if isinstance(value, LostValue) else None
    return match[1] + CUT_MARK if match else ""


def is_checkpoint(written: str) -> bool:
    r"""Return whether text starts like a key or container, with or without quotes.

    >>> is_checkpoint(r"'Software\A'"), is_checkpoint(r"1\P\K"), is_checkpoint("Server")
    (True, True, False)
    """
    return any(begins.match(written.lstrip("\"'")) for begins in _PREFIXES.values())


def checkpoints_in(obj: CmdletObject, kind: CheckpointKind) -> tuple[Checkpoint, ...] | None:
    r"""Return the checkpoints of one kind in a WMI resource, or None if it lacks the property.

    Raises:
        UnclearInput: The list is truncated, or cannot be split unambiguously.

    >>> resource = CmdletObject({"cryptocheckpoints": r"{1\P\A, 1\P\B}"})
    >>> checkpoints_in(resource, CheckpointKind.CRYPTO)
    ('1\\P\\A', '1\\P\\B')
    """
    listed = texts_of(obj, WMI_LIST_PROPERTIES[kind])
    if listed is None:
        return None
    written = obj.properties[WMI_LIST_PROPERTIES[kind].lower()]
    if isinstance(written, str) and not written.lstrip().startswith("{"):
        listed = tuple(entry for joined in listed for entry in _JOINED.split(joined))
        several = next(
            (entry for entry in listed if _has_second_checkpoint(_BLANK, entry, kind)), None
        )
        reject_if(several, f"{quoted(several or '')} may be several names")
    if not isinstance(written, list):
        doubtful = next((entry for entry in listed[1:] if not _PREFIXES[kind].match(entry)), None)
        reject_if(doubtful, f"{quoted(doubtful or '')} may be part of the name before the comma")
    return tuple(parse_checkpoint(entry, kind) for entry in listed)


def _has_second_checkpoint(separator: re.Pattern[str], written: str, kind: CheckpointKind) -> bool:
    """Return whether the text after any separator looks like the start of another checkpoint."""
    return any(_PREFIXES[kind].match(written, match.end()) for match in separator.finditer(written))


def _crypto_checkpoint(name: str, provider_type: str, key: str) -> Checkpoint:
    reject_if(not key, "the object has a Type but no Key")
    reject_if("\\" in name, "the object has a Key, but its Name is not a provider")
    reject_if(not provider_type and not name, "the object has a Key but no Name or Type")
    provider_type = provider_type or str(_PROVIDER_TYPES.get(fold(name), TYPE_NOT_SHOWN))
    decimal = _DECIMAL.fullmatch(provider_type)
    if not decimal:
        reason = f"the Type is not a decimal provider type: {quoted(provider_type)}"
        raise UnclearInput(reason)
    return parse_checkpoint(f"{decimal[1]}\\{name}\\{key}", CheckpointKind.CRYPTO)


class CheckpointLists:
    """The checkpoint list of each resource, updated command by command through a file."""

    def __init__(self) -> None:
        """Start with no lists."""
        self._listed: dict[Folded, CheckpointList] = {}
        self._complete_listings: list[tuple[int, ParsedCommand, ShownObjects]] = []
        self._unclear_edits: list[tuple[int, Folded, Kinds]] = []
        self._current: dict[Folded, list[Checkpoint]] = {}
        self._time = 0
        self._adding = False

    def begin(self, *, adding: bool) -> None:
        """Start the output of the next command. `adding` is true if it may add checkpoints."""
        self._time += 1
        self._current = {}
        self._adding = adding

    def add(self, name: str, *checkpoints: Checkpoint, whole: Kinds = NO_KINDS) -> None:
        """Add checkpoints to a resource, and mark its list as complete for the kinds in `whole`."""
        resource = self._listed.setdefault(fold(name), CheckpointList(name))
        resource.whole |= whole
        self._current.setdefault(fold(name), []).extend(checkpoints)
        for entry in checkpoints:
            resource.add(entry)

    def remove(self, name: str, checkpoint: Checkpoint) -> bool:
        """Remove a checkpoint from a resource, and return whether it was listed."""
        resource = self._listed.get(fold(name))
        return resource is not None and resource.remove(checkpoint)

    def containers(self, name: str) -> Sequence[str]:
        """Return the containers that are listed for a resource."""
        resource = self._listed.get(fold(name))
        return resource.facts().crypto_checkpoints if resource else ()

    def mark_lost(self, name: str, kinds: Kinds) -> None:
        """Record an unreadable checkpoint. If it may be new, earlier lists become incomplete."""
        if self._adding:
            self._unclear_edits.append((self._time, fold(name), kinds))

    def mark_complete(self, command: ParsedCommand, shown: ShownObjects) -> None:
        """Record that a command's output is a complete list, except for its unreadable rows.

        Checkpoints that appear only in earlier output are dropped. An empty list drops nothing,
        because the output may simply not have been copied.
        """
        self._complete_listings.append((self._time, command, shown))
        if not shown.names:
            return
        kinds = command.checkpoints - shown.lost.get(None, NO_KINDS)
        for name in self._listed.keys() & shown.names if command.names else self._listed:
            gone = kinds - shown.lost.get(name, NO_KINDS)
            self._listed[name].retain(self._current.get(name, ()), gone)

    def complete_kinds(self, resources: Iterable[ResourceFacts]) -> Kinds:
        """Mark each resource's complete lists, and return the kinds complete for all resources.

        Call this at the end of the file, when all resources are known.
        """
        every = NO_KINDS
        known = [*resources]
        for time, command, shown in self._complete_listings:
            lost = dict(shown.lost)
            for _, name, kinds in (doubt for doubt in self._unclear_edits if doubt[0] > time):
                lost[name or None] = lost.get(name or None, NO_KINDS) | kinds
            kinds = command.checkpoints - lost.get(None, NO_KINDS)
            for resource in _covered_resources(
                command, shown, known if lost or command.of == "group" else ()
            ):
                self.add(resource, whole=kinds - lost.get(fold(resource), NO_KINDS))
            if not command.names:
                every |= kinds.difference(*lost.values())
        return every

    def facts(self) -> tuple[ResourceFacts, ...]:
        """Return the list of each resource as facts."""
        return tuple(checkpoints.facts() for checkpoints in self._listed.values())


def _covered_resources(
    command: ParsedCommand, shown: ShownObjects, known: Iterable[ResourceFacts]
) -> Iterator[str]:
    """Yield the resources that a listing command covers, including those without checkpoints."""
    if command.of == "resource":
        yield from command.names
    yield from shown.names.values()
    groups = set(map(fold, command.names))
    for resource in known:
        if not groups or fold(resource.group or "") in groups:
            yield resource.name
