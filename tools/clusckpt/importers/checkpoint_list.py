"""The checkpoint list of one resource, built from a file that does not show registry views."""

import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from itertools import combinations
from typing import Final

from clusckpt.files.keys.hive_prefixes import without_hive
from clusckpt.files.keys.key_checks import crypto_fault
from clusckpt.files.keys.written_keys import read_key
from clusckpt.importers.facts import NO_KINDS, Action, Change, Kinds, ResourceFacts
from clusckpt.importers.pasted_text import ELLIPSIS
from clusckpt.importers.reader import reject_fault
from clusckpt_model.containers import DEFAULT_PROVIDERS
from clusckpt_model.names import SEPARATOR, Folded, fold
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import RegistryCheckpoint

Checkpoint = RegistryCheckpoint | str
r"""A registry checkpoint, or a crypto checkpoint as the string `Type\Name\Key`."""

NEXT_COLUMN: Final = "\0"
"""Joins two cells that must be neighbouring columns of a full row."""

_ELLIPSIS = re.compile(ELLIPSIS)


def parse_checkpoint(written: str, kind: CheckpointKind) -> Checkpoint:
    r"""Parse a registry key or key container. A key is assigned the native view (A12).

    Raises:
        UnclearInput: The text is not a valid checkpoint.

    >>> parse_checkpoint(r"Software\Example", CheckpointKind.REGISTRY)
    RegistryCheckpoint(key='Software\\Example', view='native')
    """
    if kind is CheckpointKind.CRYPTO:
        reject_fault(crypto_fault(written))
        return written
    key, fault = read_key(written)
    reject_fault(fault)
    return RegistryCheckpoint(key)


@dataclass(slots=True)
class CheckpointList:
    """The checkpoints that a file lists for one resource, deduplicated case-insensitively.

    `whole` holds the checkpoint kinds for which the list is complete.
    """

    resource: str
    whole: Kinds = NO_KINDS
    _checkpoints: dict[tuple[type, Folded], Checkpoint] = field(default_factory=dict)

    def add(self, checkpoint: Checkpoint) -> None:
        """Add a checkpoint unless it is already listed."""
        self._checkpoints.setdefault(_identity(checkpoint), checkpoint)

    def remove(self, checkpoint: Checkpoint) -> bool:
        """Remove a checkpoint, and return whether it was listed."""
        return self._checkpoints.pop(_identity(checkpoint), None) is not None

    def retain(self, checkpoints: Iterable[Checkpoint], kinds: Kinds) -> None:
        """Remove every checkpoint of the given kinds that is not in `checkpoints`."""
        kept = set(map(_identity, checkpoints))
        for identity in self._checkpoints.keys() - kept:
            kind = CheckpointKind.CRYPTO if identity[0] is str else CheckpointKind.REGISTRY
            if kind in kinds:
                del self._checkpoints[identity]

    def facts(self) -> ResourceFacts:
        """Return the current list as facts about the resource."""
        entries = self._checkpoints.values()
        keys = tuple(entry for entry in entries if isinstance(entry, RegistryCheckpoint))
        containers = tuple(entry for entry in entries if isinstance(entry, str))
        return ResourceFacts(
            self.resource,
            registry_checkpoints=keys,
            crypto_checkpoints=containers,
            views_known=not keys,
            whole=self.whole,
        )


def resources_after(changes: Iterable[Change]) -> tuple[ResourceFacts, ...]:
    """Return the checkpoints that some changes may leave behind in a cluster that had none."""
    lists: dict[Folded, CheckpointList] = {}
    groups: dict[Folded, str] = {}
    for change in changes:
        name = fold(change.resource)
        if change.action is Action.ADD_CHECKPOINT:
            lists.setdefault(name, CheckpointList(change.resource)).add(change.checkpoint)
            groups[name] = change.group or groups.get(name, "")
        elif change.action is Action.REMOVE_CHECKPOINT and change.certain and name in lists:
            lists[name].remove(change.checkpoint)
            if change.provider is None:
                lists[name].retain((), change.kinds)
            else:
                for given in containers_of(change.provider, lists[name].facts().crypto_checkpoints):
                    lists[name].remove(given)
    return tuple(replace(kept.facts(), group=groups[name] or None) for name, kept in lists.items())


def containers_of(provider: str, containers: Iterable[str]) -> list[str]:
    """Return the containers that the name of a provider may select, also as their default."""
    selected = []
    for given in containers:
        name, number, _ = columns_of(given)
        default = DEFAULT_PROVIDERS.get(int(number[:10]), "")
        if fnmatchcase(fold(name or default), fold(provider or default)) or name == provider:
            selected.append(given)
    return selected


def is_certain_selection(provider: str, selected: Sequence[str], *, takes_all: bool) -> bool:
    """Return whether a removal by provider certainly removes what `containers_of` has selected."""
    # PowerShell may or may not show a default provider by its name.
    is_named = all(fold(columns_of(given)[0]) == fold(provider) for given in selected)
    return is_named and (takes_all or len(selected) <= 1)


def is_same(first: Checkpoint, second: Checkpoint) -> bool:
    """Return whether two checkpoints have the same name, whatever their views."""
    return _identity(first) == _identity(second)


def columns_of(checkpoint: Checkpoint) -> tuple[str, ...]:
    """Return what Get-ClusterCheckpoint prints after the resource: Name, or Name, Type and Key."""
    if not isinstance(checkpoint, str):
        return (checkpoint.key,)
    kind, name, key = (*checkpoint.split(SEPARATOR, 2), "", "")[:3]
    return name, kind, key


def could_show(cells: Iterable[str], columns: Sequence[str]) -> bool:
    """Return whether each cell of a damaged row is one or more columns of a row, or cut from them.

    Spaces are ignored, because wrapping and pasting add and remove them.

    >>> could_show(["Ma...", "Acme Prov...", "Seal"], ["Mail", "Acme Provider", "1", "Seal"])
    True
    >>> could_show(["Ma...", "Acme Prov...", "Seal"], ["Mail", "Acme Provider", "1", "Sealant"])
    False
    """
    parts = printed_parts(columns)
    return all(any(_fits(pieces, part) for part in parts) for pieces in map(pieces_of, cells))


def printed_parts(columns: Sequence[str]) -> set[str]:
    """Return the normalized text of each column of a row, and of each run of its columns."""
    values = [fold(column).replace(" ", "") for column in columns]
    spans = [values[start:end] for start, end in combinations(range(len(values) + 1), 2)]
    return {joiner.join(span) for span in spans for joiner in ("", NEXT_COLUMN)}


def pieces_of(cell: str) -> list[str]:
    """Return the normalized texts before, between and after the ellipses of a cell."""
    return _ELLIPSIS.split(fold(without_hive(cell)).replace(" ", ""))


def _fits(pieces: Sequence[str], text: str) -> bool:
    """Return whether a text consists of some pieces, with anything between them."""
    first, *rest = pieces
    if not rest or not text.startswith(first):
        return text == first
    position = len(first)
    for piece in rest[:-1]:
        if (position := text.find(piece, position)) < 0:
            return False
        position += len(piece)
    return text[position:].endswith(rest[-1])


def _identity(checkpoint: Checkpoint) -> tuple[type, Folded]:
    named = checkpoint if isinstance(checkpoint, str) else checkpoint.key
    return type(checkpoint), fold(named)
