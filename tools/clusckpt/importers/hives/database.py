r"""Extract facts from the cluster database: the key HKLM\Cluster, stored in the hive CLUSDB.

The layout is only partly published. `NodeName`, `Name` and `Type` are Windows SDK constants
(clusapi.h). `RegSync`, a numbered list of keys, is described in S. Das (Microsoft), "Registry
check-pointing on a Windows Cluster", 2009. `Contains`, `PossibleOwners` and `CryptoSync` are known
only from exports, so an entry is used only if it refers to an object in the same database or is a
well-formed checkpoint, and is reported otherwise.

How views (A12), preferred owners and dependencies are stored is not published. That information has
to come from PowerShell output.
"""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field

from clusckpt.files.keys.key_checks import crypto_fault
from clusckpt.files.keys.written_keys import WrittenKey, read_key
from clusckpt.importers.backstop import (
    mentions_checkpoint,
    names_checkpoint_subject,
    without_complete_lists,
)
from clusckpt.importers.facts import ALL_KINDS, NO_KINDS, Facts, GroupFacts, ResourceFacts, Unread
from clusckpt.importers.hives.tree_builder import list_of, text_of
from clusckpt.importers.reader import describe_fault
from clusckpt.messages.text import cut, quoted
from clusckpt_model.names import Folded, Path, fold, join_path
from clusckpt_model.registry import EMPTY_KEY, RegistryKey, Value, find
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.formats.cluster import RegistryCheckpoint
from clusckpt_spec.formats.values import RegistryType

_NODES = "Nodes"
_GROUPS = "Groups"
_RESOURCES = "Resources"
_NUMBER = re.compile("[0-9A-Fa-f]{8}")
"""The value name of a checkpoint. Whether it is decimal or hexadecimal is not published."""
_CHECKPOINT_LISTS = frozenset(map(fold, ("RegSync", "CryptoSync")))
_UNKNOWN_LAYOUT = (
    "this part of the cluster database may list checkpoints in an undocumented layout; list them "
    "with Get-ClusterCheckpoint"
)


def is_database(tree: RegistryKey) -> bool:
    """Return whether a key has the combination of subkeys that identifies a cluster database.

    >>> is_database(EMPTY_KEY)
    False
    """
    return all(fold(name) in tree.subkeys for name in (_NODES, _GROUPS, _RESOURCES))


def database_facts(tree: RegistryKey, *, whole: bool) -> Facts:
    r"""Return the facts in a cluster database, or in the exported part of one.

    Args:
        tree: The key HKLM\Cluster.
        whole: Whether the file contains the key's complete tree.
    """
    parser = _DatabaseParser(tree, whole)
    nodes = parser.nodes()
    groups = parser.groups()
    resources = tuple(parser.resource(name, key) for name, key in _subkeys(tree, _RESOURCES))
    unknown = [*_unknown_checkpoint_data(tree)]
    facts = Facts(
        nodes=nodes if whole else None,
        groups=groups,
        resources=resources,
        unread=(*parser.unread, *unknown),
        every_group=whole,
        every_resource=whole,
        whole=ALL_KINDS.intersection(*(resource.whole for resource in resources))
        if whole
        else NO_KINDS,
    )
    return without_complete_lists(facts) if unknown else facts


def _unknown_checkpoint_data(tree: RegistryKey) -> Iterator[Unread]:
    """Yield a report for each key or value with a checkpoint-like name and an unknown layout.

    These make the file's checkpoint lists incomplete. A complete list in another file makes up for
    that.
    """
    pending: list[tuple[Path, RegistryKey]] = [((), tree)]
    while pending:
        path, key = pending.pop()
        if path[:1] and fold(path[0]) == fold("ResourceTypes"):
            continue
        if path[2:] and fold(path[0]) == fold(_RESOURCES) and fold(path[2]) in _CHECKPOINT_LISTS:
            continue
        if path and mentions_checkpoint(path[-1]) and (key.values or key.subkeys):
            yield Unread(None, cut(join_path(("Cluster", *path))), _UNKNOWN_LAYOUT, decides=False)
            continue
        for value in (key.values[name] for name in sorted(key.values)):
            if mentions_checkpoint(value.name) and _may_list_checkpoints(value):
                place = cut(join_path(("Cluster", *path, value.name)))
                yield Unread(None, place, _UNKNOWN_LAYOUT, decides=False)
        below = (key.subkeys[name] for name in sorted(key.subkeys, reverse=True))
        pending += (((*path, name), subkey) for name, subkey in below)


def _may_list_checkpoints(value: Value) -> bool:
    """Return whether a value holds binary data or a key name, unlike an ordinary setting."""
    texts = list_of(value) or (text_of(value) or "",)
    is_data = value.type == RegistryType.REG_BINARY and bool(value.content)
    return is_data or any(map(names_checkpoint_subject, texts))


def _subkeys(tree: RegistryKey, name: str) -> Iterator[tuple[str, RegistryKey]]:
    """Yield the name and tree of each child of the subkey `name`, in sorted order."""
    subkeys = (find(tree, (name,)) or EMPTY_KEY).subkeys
    return (subkeys[folded] for folded in sorted(subkeys))


@dataclass(slots=True)
class _DatabaseParser:
    """Reads nodes, groups and resources, in that order, and collects the unreadable entries."""

    tree: RegistryKey
    whole: bool
    unread: list[Unread] = field(default_factory=list)
    node_names: dict[Folded, str] = field(default_factory=dict)
    """Node names by node number (the name of the node's key) and by folded name."""
    group_of: dict[Folded, str] = field(default_factory=dict)
    """The group's name, or its ID if it has no name, by resource ID."""

    def nodes(self) -> tuple[str, ...] | None:
        """Return all node names, or None if any is unknown."""
        names = []
        for number, key in _subkeys(self.tree, _NODES):
            name = self._text((_NODES, number), key, "NodeName")
            names.append(name)
            if name:
                self.node_names |= {fold(number): name, fold(name): name}
        return tuple(names) if names and all(names) else None

    def groups(self) -> tuple[GroupFacts, ...]:
        """Return all groups, and record which resources they contain."""
        groups = []
        for identifier, key in _subkeys(self.tree, _GROUPS):
            place = (_GROUPS, identifier)
            group = GroupFacts(self._text(place, key, "Name"), identifier.strip("{}"))
            groups.append(group)
            for resource in self._list(place, key, "Contains") or ():
                if find(self.tree, (_RESOURCES, resource)) is None:
                    self._report((*place, "Contains"), f"unknown resource {quoted(resource)}")
                elif fold(resource) in self.group_of:
                    reason = f"{quoted(resource)} also belongs to another group"
                    self._report((*place, "Contains"), reason)
                else:
                    self.group_of[fold(resource)] = group.name or group.id
        return tuple(groups)

    def resource(self, identifier: str, key: RegistryKey) -> ResourceFacts:
        """Return the facts about one resource, including its checkpoints."""
        place = (_RESOURCES, identifier)
        registry, every_key = self._checkpoints((*place, "RegSync"), key, read_key)
        crypto, every_container = self._checkpoints((*place, "CryptoSync"), key, _read_container)
        whole = {CheckpointKind.REGISTRY: every_key, CheckpointKind.CRYPTO: every_container}
        return ResourceFacts(
            name=self._text(place, key, "Name"),
            id=identifier.strip("{}"),
            type=self._text(place, key, "Type") or None,
            group=self.group_of.get(fold(identifier)),
            possible_owners=self._possible_owners(place, key),
            registry_checkpoints=tuple(RegistryCheckpoint(text) for _, text in registry),
            crypto_checkpoints=tuple(text for _, text in crypto),
            views_known=False,
            checkpoint_numbers=tuple(number for number, _ in registry),
            whole=frozenset(kind for kind, every in whole.items() if every and self.whole),
        )

    def _checkpoints(
        self, place: Path, key: RegistryKey, read: Callable[[str], WrittenKey]
    ) -> tuple[list[tuple[str, str]], bool]:
        """Return the valid (number, checkpoint) pairs of a list, and whether all were valid."""
        checkpoints = []
        values = (find(key, place[-1:]) or EMPTY_KEY).values
        for folded in sorted(values):
            number = values[folded].name
            text = text_of(values[folded])
            if text is None or not _NUMBER.fullmatch(number):
                self._report(
                    (*place, number), "the entry is not a string value with an eight-digit name"
                )
            elif fault := (written := read(text)).fault:
                self._report((*place, number), f"invalid checkpoint: {describe_fault(fault)}")
            else:
                checkpoints.append((number, written.key))
        return checkpoints, len(checkpoints) == len(values)

    def _possible_owners(self, place: Path, key: RegistryKey) -> tuple[str, ...] | None:
        """Return the possible owners of a resource, or None if any is unknown."""
        written = self._list(place, key, "PossibleOwners")
        if written is None:
            return None
        known = [self.node_names.get(fold(owner)) for owner in written]
        owners = tuple(name for name in known if name)
        if owners and len(owners) == len(known):
            return owners
        self._report(
            (*place, "PossibleOwners"),
            "the list is empty or refers to nodes that are not in this database",
        )
        return None

    def _text(self, place: Path, key: RegistryKey, name: str) -> str:
        """Return a required string value. If it is missing, report that and return ""."""
        text = text_of(key.values.get(fold(name)))
        if not text:
            self._report((*place, name), "the string value is missing or empty")
        return text or ""

    def _list(self, place: Path, key: RegistryKey, name: str) -> tuple[str, ...] | None:
        """Return an optional REG_MULTI_SZ value, or None if it is missing or malformed."""
        value = key.values.get(fold(name))
        strings = list_of(value)
        if value is not None and strings is None:
            self._report((*place, name), "the value is not a list of strings")
        return strings

    def _report(self, place: Path, reason: str) -> None:
        self.unread.append(Unread(None, cut(join_path(place)), reason))


def _read_container(text: str) -> WrittenKey:
    return WrittenKey(text, crypto_fault(text))
