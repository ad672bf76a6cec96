"""What one file says of a cluster. Whatever it does not say is left out, and never guessed.

The one subtle fact: `None` means "not said", an empty tuple means "said to be none". Lists of
checkpoints grow from several files, so of them `whole` says for which kinds nothing is left out. A
resource or group may be known by its name, by its identifier, or by both; putting files together
finds out which are the same.
"""

from dataclasses import dataclass, field
from datetime import datetime
from enum import StrEnum
from typing import Final

from clusckpt.core.names import Path
from clusckpt.core.registry import RegistryKey
from clusckpt.core.state import CheckpointKind
from clusckpt_spec.formats.cluster import Platform, RegistryCheckpoint

Kinds = frozenset[CheckpointKind]
"""Kinds of checkpoints: of registry keys, of key containers, of both, or of neither."""

NO_KIND: Final[Kinds] = frozenset()
EVERY_KIND: Final[Kinds] = frozenset(CheckpointKind)


@dataclass(frozen=True, slots=True)
class Unread:
    """Something in a file that could not be read: its line (None in binary files), and why.

    What is no checkpoint does not `decide` whether the others of the cluster collide. If it may be
    checkpoints, `kinds` are those that it may hold, and `resource` is theirs, empty if that is not
    known: whoever lists them completely makes up for it.
    """

    line: int | None
    text: str
    reason: str
    decides: bool = field(default=True, compare=False)
    resource: str = field(default="", compare=False)
    kinds: Kinds = field(default=NO_KIND, compare=False)


@dataclass(frozen=True, slots=True)
class GroupFacts:
    """What a file says of a group; at least one of `name` and `id` is there.

    `owner` is the node that owns it now; `preferred_owners` are in order of preference.
    """

    name: str = ""
    id: str = ""
    owner: str | None = None
    preferred_owners: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class ResourceFacts:
    r"""What a file says of a resource; at least one of `name` and `id` is there.

    `group` and `dependencies` are names, or identifiers where the file has no names.
    It may have other possible owners than these unless `owners_known`.
    `registry_checkpoints` are all that the file lists; with `views_known` false it does not show
    in which view their keys are (A12), and they stand as native ones. `crypto_checkpoints` are
    strings `Type\Name\Key`. The resource has no others of the kinds in `whole`. It is `online` if
    the file shows it so: then the node that owns its group can host it.
    `checkpoint_numbers` are the names under which a cluster database
    lists the registry checkpoints, in the same order; empty if the file is none.
    """

    name: str = ""
    id: str = ""
    type: str | None = None
    group: str | None = None
    possible_owners: tuple[str, ...] | None = None
    owners_known: bool = True
    dependencies: tuple[str, ...] | None = None
    registry_checkpoints: tuple[RegistryCheckpoint, ...] = ()
    crypto_checkpoints: tuple[str, ...] = ()
    views_known: bool = True
    checkpoint_numbers: tuple[str, ...] = ()
    whole: Kinds = NO_KIND
    online: bool = False
    required_keys: tuple[RegistryCheckpoint, ...] = ()


@dataclass(frozen=True, slots=True)
class ExportedKey:
    r"""A registry key outside the cluster database, with all that `file` says it holds.

    `key` is its path below HKEY_LOCAL_MACHINE, None in a hive file, which does not say it. A saved
    checkpoint lies at `{GUID}\00000001.CPT`, in the quorum folder and in a backup: from there it
    has the identifier of its `resource` and its `number`. Both are empty for any other file. Unless
    `whole`, something in the file could not be read, and the key may hold more than is here.
    """

    tree: RegistryKey
    key: Path | None = None
    resource: str = ""
    number: str = ""
    whole: bool = True
    file: str = ""


@dataclass(frozen=True, slots=True)
class NodeRegistry:
    """Registry contents of one node: each key with its whole tree, or None if it does not exist.

    The contents under `unreadable` keys are unknown. If `hash_run` is set, values hold keyed hashes
    that compare only with those of the same run. `error` is why the node could not be read.
    """

    node: str
    keys: tuple[tuple[Path, RegistryKey | None], ...] = ()
    unreadable: tuple[Path, ...] = ()
    hash_run: str = ""
    error: str = ""


@dataclass(frozen=True, slots=True)
class OwnerList:
    """Owners of something of which the file does not say whether it is a resource or a group.

    Get-ClusterOwnerNode prints both alike: for a resource the nodes are its possible owners, for a
    group its preferred owners, in order. Both may have the same name. What stands in one printed
    table, which begins at the line `table`, is all of one kind; 0 if the file shows no table.
    `unclear` is why the nodes could not be read.
    """

    name: str
    nodes: tuple[str, ...]
    table: int = 0
    unclear: str = ""


class SightingKind(StrEnum):
    """What a log says of a checkpoint. No published line says that a restore succeeded."""

    SAVED = "saved"
    """A copy was made of the key or container as the node has it."""
    NOT_SAVED = "not saved"
    """A copy could not be made."""
    NOT_RESTORED = "not restored"
    """The copy could not be put back on the node."""
    NOT_WRITTEN = "not written"
    """The cluster service could not write a file, and the log does not say for what."""
    NOT_FOUND = "not found"
    """A resource did not find a key on the node that owns it."""


@dataclass(frozen=True, slots=True)
class Sighting:
    """Something that a log says of a checkpoint, as often as it says it.

    `line` is where it stands first, `at` when it was seen first, and `last` when it was seen last;
    they have a time zone if the log says which. `resource` and `about`, the key below
    HKEY_LOCAL_MACHINE or the container, are empty where the log does not name them. `id` is the
    number of the checkpoint, `status` the Win32 status that came, and `event` the number of the
    entry in the event log; None in a cluster log.
    """

    kind: SightingKind
    line: int | None = None
    at: datetime | None = None
    last: datetime | None = None
    times: int = 1
    node: str = ""
    resource: str = ""
    about: str = ""
    id: int | None = None
    status: int | None = None
    event: int | None = None


@dataclass(frozen=True, slots=True)
class Facts:
    """What one file says, and what in it could not be read.

    `nodes` are all nodes of the cluster, or None if the file does not list them; nodes that only
    own something are learnt from there. A group or resource may be there several times, each time
    with something else that is said of it. `sightings` are what a log says of checkpoints, in
    order.

    The cluster has no other groups than these if `every_group`, and no other resources if
    `every_resource`; `whole` are the kinds of checkpoints of which no resource has others than the
    file lists. What a reader takes for granted, because the file does not show it, stands in
    `assumed`, as a sentence for people.
    """

    cluster: str = ""
    nodes: tuple[str, ...] | None = None
    platform: Platform | None = None
    groups: tuple[GroupFacts, ...] = ()
    resources: tuple[ResourceFacts, ...] = ()
    keys: tuple[ExportedKey, ...] = ()
    unread: tuple[Unread, ...] = ()
    sightings: tuple[Sighting, ...] = ()
    owner_lists: tuple[OwnerList, ...] = ()
    every_group: bool = False
    every_resource: bool = False
    whole: Kinds = NO_KIND
    assumed: tuple[str, ...] = ()
    registries: tuple[NodeRegistry, ...] = ()
