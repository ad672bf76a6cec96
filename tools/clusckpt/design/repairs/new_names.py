r"""Choose new checkpoint names that overlap no root of another resource.

Microsoft's "Checkpointing" page gives this repair: "One solution to this problem is to give the
checkpointed keys different names on different nodes". As few checkpoints as possible are renamed;
ties favour renaming the resources that sort last.

The resource name is appended to the path component at which the roots meet: `Software\X` becomes
`Software\X (SQL Server (B))`. If another resource has `Software\X`, then `Software\X\Y` becomes
`Software\X (SQL Server (B))\Y`. No other root lies at or under the new key.

Some keys cannot be renamed. A key cannot be created directly under HKEY_LOCAL_MACHINE (win32
winreg/RegCreateKeyEx), and programs expect the names in `FIXED_KEYS`, which repairs and advice both
use. For any other key it is unknown whether the application can use a new name, so reconfiguring
the application is a precondition of the repair.
"""

import hashlib
import re
from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator, Mapping
from collections.abc import Set as AbstractSet
from dataclasses import dataclass
from itertools import count
from typing import Final

from clusckpt.design.collisions import Cause, CheckpointedRoot
from clusckpt.design.collisions.containers import split_container
from clusckpt.design.collisions.overlaps import MAX_PAIRS, comparison_key
from clusckpt.design.collisions.roots import Entry, Root, canonical_root, checkpoint_of, entries_of
from clusckpt.design.repairs.changes import RenamedRoot, cheapest_changes
from clusckpt.files.keys.well_known_keys import NODE_CONTAINERS
from clusckpt_model.containers import TYPE_NOT_SHOWN
from clusckpt_model.names import (
    SEPARATOR,
    Folded,
    FoldedPath,
    Path,
    fold,
    fold_path,
    join_path,
    parse_path,
)
from clusckpt_model.placement import is_network_name
from clusckpt_model.registry import ALTERNATE, CURRENT_CONTROL_SET, MAX_KEY_NAME_LENGTH, canonical
from clusckpt_model.state import Checkpoint, CheckpointKind
from clusckpt_spec.formats.cluster import Cluster, Platform, Resource, View

_CONTROL_SET = re.compile("CONTROLSET[0-9]{3}")


@dataclass(frozen=True, slots=True)
class FixedKey:
    """A key that cannot be renamed, the program that reads its tree, and the published source."""

    key: str
    reader: str
    source: str


KEY_PROVIDERS: Final = FixedKey(
    r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider",
    "SQL Server",
    "SQL Server documentation, set-up of extensible key management with Azure Key Vault",
)
INSTANCES: Final = FixedKey(
    r"SOFTWARE\Microsoft\Microsoft SQL Server", "SQL Server", "KB912397; KB958734"
)

FIXED_KEYS: Final = (
    KEY_PROVIDERS,
    INSTANCES,
    FixedKey(r"SOFTWARE\Microsoft\MSMQ", "Message Queuing", "KB310327"),
    FixedKey(r"SOFTWARE\Microsoft\Exchange", "Exchange Server", "KB245211"),
    FixedKey(
        r"SOFTWARE\Microsoft\ServerManagementGateway",
        "Windows Admin Center",
        "Windows Admin Center installer script",
    ),
    FixedKey(r"SOFTWARE\IBM\ADSM", "Tivoli Storage Manager", "Tivoli Storage Manager field report"),
    FixedKey(
        r"SYSTEM\CurrentControlSet",
        "Windows or the service itself",
        "KB290651; Microsoft directory services blog (AskDS), clustered certification authority",
    ),
    FixedKey("Cluster", "the cluster service", 'MsCS "Cluster Database"'),
    FixedKey(
        r"SOFTWARE\Microsoft",
        "Windows or another Microsoft product",
        r"assumed for every key under SOFTWARE\Microsoft",
    ),
    FixedKey(
        r"SOFTWARE\ODBC", "the ODBC driver manager", r"assumed for every key under SOFTWARE\ODBC"
    ),
    *(
        FixedKey(rf"SOFTWARE\{name}", "Windows", "win32 WinProg64/shared-registry-keys")
        for name in ("Classes", "Clients", "Policies", "RegisteredApplications")
    ),
)
"""Keys that cannot be renamed. Product keys come before the Windows keys that contain them."""

_PATHS: Final = tuple((fold_path(tuple(fixed.key.split(SEPARATOR))), fixed) for fixed in FIXED_KEYS)


def why_fixed(root: FoldedPath) -> str:
    """Return why a root cannot be renamed, or an empty string if no reason is known.

    >>> why_fixed(("SOFTWARE", "MICROSOFT", "MSMQ", "PARAMETERS"))
    'Message Queuing expects this name (KB310327)'
    >>> why_fixed(("SOFTWARE",)), why_fixed(("SOFTWARE", "ACME"))
    ('many programs keep their keys under it', '')
    """
    named = _without_aliases(root)
    overlapping = [
        (path, fixed) for path, fixed in _PATHS if all(map(str.__eq__, path, named, strict=False))
    ]
    for path, fixed in overlapping:
        if len(path) <= len(named):
            return f"{fixed.reader} expects this name ({fixed.source})"
    return "many programs keep their keys under it" if overlapping else ""


def _without_aliases(key: FoldedPath) -> FoldedPath:
    """Return the corresponding key in the native view and the current control set."""
    if key[:2] == fold_path(("Software", ALTERNATE)):
        return (key[0], *key[2:])
    if key[:1] == fold_path(("System",)) and _CONTROL_SET.fullmatch("".join(key[1:2])):
        return (key[0], fold(CURRENT_CONTROL_SET), *key[2:])
    return key


class CannotRename(Exception):
    """A root cannot be renamed."""


class NameAllocator:
    """Allocates checkpoint names that differ from existing and previously allocated names."""

    def __init__(self, cluster: Cluster) -> None:
        """Index the existing checkpoints of the design."""
        self._platform = cluster.platform
        self._keys = sorted(
            comparison_key(entry, cluster.platform)
            for resource in cluster.resources
            for entry in resource.registry_checkpoints
        )
        self._containers = {
            split_container(given)[1]
            for resource in cluster.resources
            for given in resource.crypto_checkpoints
        }
        # The resource for which each new branch was allocated. Its other keys may go there too.
        self._resource_of_branch: dict[str, Folded] = {}
        # The keys that each resource lists, with those allocated to it.
        self._keys_of_resource: dict[Folded, set[Folded]] = {}

    def renamed(self, resource: Resource, entry: Entry, met: Iterable[Root]) -> str:
        """Allocate and return a new name for a checkpoint.

        Args:
            resource: the resource.
            entry: its checkpoint.
            met: the roots of other resources that the new name must not overlap.

        Raises:
            CannotRename: the checkpoint cannot be renamed.
        """
        if isinstance(entry, str):
            return self._renamed_container(resource.name, entry)
        checkpoint = checkpoint_of(entry, self._platform)
        level = min(len(checkpoint.root), *(len(root.folded) for root in met)) - 1
        _check_renamable(resource.name, checkpoint.root, level)
        return self._renamed_key(resource, checkpoint, level, entry.view)

    def _renamed_key(
        self, resource: Resource, checkpoint: Checkpoint, level: int, view: View
    ) -> str:
        r"""Return the key with the first free name at a level of its canonical path.

        That path includes the view. Here it is `Software\Wow6432Node\X\Y`, so level 2 is `X`:

        >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, RegistryCheckpoint
        >>> names = NameAllocator(Cluster(CLUSTER_FORMAT, (), (), ()))
        >>> checkpoint = checkpoint_of(RegistryCheckpoint(r"Software\X\Y", "32"))
        >>> print(names._renamed_key(Resource("B", "G"), checkpoint, 2, "32"))
        Software\X (B)\Y
        """
        written = parse_path(checkpoint.given)
        levels_of_view = len(checkpoint.root) - len(written)
        index = level - levels_of_view
        resource_name = fold(resource.name)
        listed = {fold(entry.key) for entry in resource.registry_checkpoints}
        keys_of_resource = self._keys_of_resource.setdefault(resource_name, listed)
        for name in candidate_names(written[index], resource.name):
            path = (*written[:index], name)
            branch = join_path(fold_path(canonical(path, view, platform=self._platform)))
            new_key = join_path((*path, *written[index + 1 :]))
            is_reserved = self._resource_of_branch.get(branch) == resource_name
            is_usable = is_reserved or not self._is_taken(branch)
            if is_usable and fold(new_key) not in keys_of_resource:
                break
        self._resource_of_branch[branch] = resource_name
        keys_of_resource.add(fold(new_key))
        insort(self._keys, branch)
        return new_key

    def _is_taken(self, place: str) -> bool:
        """Return whether any root is at or under a path."""
        index, below = (bisect_left(self._keys, text) for text in (place, place + SEPARATOR))
        return self._keys[index : index + 1] == [place] or any(
            key.startswith(place + SEPARATOR) for key in self._keys[below : below + 1]
        )

    def _renamed_container(self, resource: str, given: str) -> str:
        """Return the first container name that is unused under every provider and type (A20)."""
        if given.startswith(f"{TYPE_NOT_SHOWN}{SEPARATOR}"):
            message = (
                f"{given} of {resource} cannot be renamed: the input does not show its provider "
                "type, which is required to add a checkpoint"
            )
            raise CannotRename(message)
        if SEPARATOR in split_container(given)[1]:
            message = (
                f"{given} of {resource} cannot be renamed: the container's name has a backslash, "
                "and no source says that a cluster accepts that (A21)"
            )
            raise CannotRename(message)
        before, _, key = given.rpartition(SEPARATOR)
        names = candidate_names(key, resource)
        name = next(name for name in names if fold(name) not in self._containers)
        self._containers.add(fold(name))
        return f"{before}{SEPARATOR}{name}"


def candidate_names(name: str, resource: str) -> Iterator[str]:
    r"""Yield the name with a resource suffix, then numbered, within the key name length limit.

    >>> endless = candidate_names("X", "SQL Server\\B")
    >>> next(endless), next(endless)
    ('X (SQL Server-B)', 'X (SQL Server-B 2)')
    """
    label = resource.replace(SEPARATOR, "-")
    for number in count(1):
        suffix = f" ({label})" if number == 1 else f" ({label} {number})"
        if len(name) + len(suffix) > MAX_KEY_NAME_LENGTH:
            seed = "\0".join((name, resource, str(number))).encode("utf-8", "surrogatepass")
            suffix = f" ({hashlib.sha256(seed).hexdigest()[:12]})"
        yield name[: MAX_KEY_NAME_LENGTH - len(suffix)] + suffix


def _check_renamable(resource: str, root: Path, level: int) -> None:
    """Raise `CannotRename` if the root's path cannot be changed at this level."""
    for place in (root, root[: level + 1]):
        if reason := why_fixed(fold_path(place)):
            message = f"{join_path(place)} of {resource} cannot be renamed: {reason}"
            raise CannotRename(message)
    if level == 0:
        message = (
            f"{join_path(root)} of {resource} would need a new name directly under "
            "HKEY_LOCAL_MACHINE, where keys cannot be created"
        )
        raise CannotRename(message)


def _why_protected(resource: Resource, entry: CheckpointedRoot) -> str:
    """Return why a container must keep its name and its checkpoint, or an empty string."""
    if entry.root.kind is not CheckpointKind.CRYPTO:
        return ""
    subject = f"{entry.given} of {resource.name} cannot be renamed"
    if split_container(entry.given)[1].strip() in NODE_CONTAINERS:
        return f"{subject}: IIS encrypts its configuration with the container of this name"
    if is_network_name(resource.type):
        return f"{subject}: it protects the password of the network name's account"
    return ""


ResourceRoot = tuple[Folded, Root]
"""A resource and one of its roots."""

RootsToRename = Mapping[ResourceRoot, AbstractSet[Root]]
"""The roots to rename, each with the roots that it must no longer overlap."""


def renames(
    cause: Cause,
    resources: Mapping[Folded, Resource],
    names: NameAllocator,
    platform: Platform,
    kept: AbstractSet[ResourceRoot] = frozenset(),
) -> tuple[tuple[RenamedRoot, ...], bool]:
    """Return renames that remove all conflicts of a cause, and whether they are proved minimal.

    The roots in `kept` are not renamed. No conflict may be between two of them. Nor is a container
    renamed that Windows owns.

    Raises:
        CannotRename: a root that must be renamed cannot be.
    """
    for conflict in cause.conflicts:
        entries = (conflict.first, conflict.second)
        reasons = {
            entry: _why_protected(resources[fold(entry.resource)], entry) for entry in entries
        }
        protected = {_resource_root(entry) for entry in entries if reasons[entry]}
        kept = kept | protected if protected else kept
        if all(_resource_root(entry) in kept for entry in entries):
            raise CannotRename(max(reasons.values()))
    minimal = _minimal_renames(cause, kept)
    to_rename = _greedy_renames(cause, kept) if minimal is None else minimal
    renamed: list[RenamedRoot] = []
    for name in sorted({name for name, _ in to_rename}):
        resource = resources[name]
        for entry in entries_of(resource):
            overlapped = to_rename.get((name, canonical_root(checkpoint_of(entry, platform))))
            if overlapped:
                after = names.renamed(resource, entry, overlapped)
                renamed.append(_renamed(resource.name, entry, after))
    return tuple(renamed), minimal is not None


def _renamed(resource: str, entry: Entry, after: str) -> RenamedRoot:
    if isinstance(entry, str):
        return RenamedRoot(resource, entry, after, kind=CheckpointKind.CRYPTO)
    return RenamedRoot(resource, entry.key, after, entry.view)


def _minimal_renames(cause: Cause, kept: AbstractSet[ResourceRoot]) -> RootsToRename | None:
    """Return a minimum set of roots that hits every conflict, or None if it cannot be computed.

    For a very large cause, not all conflicts are listed, so hitting the listed ones is not enough.
    """
    if len(cause.resources) ** 2 > MAX_PAIRS:
        return None
    conflicts = [
        (_resource_root(conflict.first), _resource_root(conflict.second))
        for conflict in cause.conflicts
    ]
    costs = dict.fromkeys(sorted(first for pair in conflicts for first in pair), 1)
    demands = [[{root} for root in pair if root not in kept] for pair in conflicts]
    chosen = cheapest_changes(demands, costs)
    if chosen is None:
        return None
    to_rename: dict[ResourceRoot, set[Root]] = {item: set() for item in chosen}
    for first, second in (*conflicts, *((second, first) for first, second in conflicts)):
        if first in chosen and second not in chosen:
            to_rename[first].add(second[1])
    return to_rename


def _greedy_renames(cause: Cause, kept: AbstractSet[ResourceRoot]) -> RootsToRename:
    """Go through the resources, and rename each root that still overlaps one not yet renamed."""
    unchanged: dict[Root, set[Folded]] = {}
    for conflict in cause.conflicts:
        for name, root in map(_resource_root, (conflict.first, conflict.second)):
            unchanged.setdefault(root, set()).add(name)
    to_rename: dict[ResourceRoot, set[Root]] = {}
    for name in [*map(fold, cause.resources[1:]), fold(cause.resources[0])]:
        own = [
            root
            for root, holders in unchanged.items()
            if name in holders and (name, root) not in kept
        ]
        for root in own:
            overlapped = {
                other
                for other, holders in unchanged.items()
                if holders - {name} and (other.covers(root) or root.covers(other))
            }
            if overlapped:
                to_rename[name, root] = overlapped
        for root in own:
            unchanged[root].discard(name)
    return to_rename


def _resource_root(entry: CheckpointedRoot) -> ResourceRoot:
    return fold(entry.resource), entry.root
