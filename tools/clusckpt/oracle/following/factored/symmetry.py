r"""Replace names by placeholders, so that cells which differ only in their names share steps.

The rules compare and sort names, but never interpret them. So a step can be computed and cached for
a cell with placeholders, and the real names are put back into its result. Ten groups with seven
roots each then need the steps of one root only.

For example, resource SQL with the root `Software\Acme` and resource Web with `Software\Shop` both
become resource M with the root `K\K`. Other resources get placeholders that sort before or after M,
as their names do, because the model takes resources in the order of their names.

This covers the common case, a cell with one registry checkpoint and no backup or blocked key. All
other cells are stepped under their real names.
"""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any, Final

from msgspec import Struct, structs
from rpds import HashTrieMap

from clusckpt.oracle.following.factored.layout import Cell, single_cell
from clusckpt_model.names import Folded, Path, fold, fold_path, join_path
from clusckpt_model.registry import RegistryKey
from clusckpt_model.rules import Change, Part
from clusckpt_model.state import PROGRESS_FIELDS, Checkpoint, CheckpointName, ClusterState, Node
from clusckpt_spec.formats.events import AnyEvent

_RESOURCE: Final = fold("M")
_KEY: Final = fold("K")

_OTHER_SPELLING: Final = "\\"
"""The prefix for a key whose letter case differs from the checkpoint's. No real name has it."""


class Naming(Struct, frozen=True, cache_hash=True):
    """All the names in the data of a cell with one registry checkpoint."""

    cell: Cell
    resource: Folded
    spelling: str
    id: str
    checkpoint: Checkpoint


def naming_of(data: ClusterState, cell: Cell) -> Naming | None:
    """Return the names in a cell's data, or None if placeholders cannot stand for them."""
    if len(cell.checkpoints) != 1 or len(data.resources) != 1 or cell.containers or data.backups:
        return None
    ((name, resource),) = data.resources.items()
    entry, *others = resource.checkpoints.values()
    if (
        others
        or cell.roots != {entry.folded_root}
        or any(key != (name, entry.name) for key in data.copies)
        or any(node.opened or node.denied for node in data.nodes.values())
    ):
        return None
    return Naming(cell, name, resource.name, resource.id, entry)


@lru_cache(maxsize=4096)
def placeholders(naming: Naming) -> Naming:
    """Return the naming that all cells with a root of the same depth and view share."""
    entry = naming.checkpoint
    root = (_KEY,) * len(entry.root)
    given = join_path(root)
    checkpoint = Checkpoint(
        structs.replace(entry.name, folded=fold(given)), given, root, entry.view
    )
    return Naming(single_cell(_RESOURCE, given, root), _RESOURCE, _RESOURCE, "", checkpoint)


def renamed_data(data: ClusterState, old: Naming, new: Naming) -> ClusterState:
    """Return the data of a cell under other names."""
    resource = data.resources[old.resource]
    name = new.checkpoint.name
    flags: dict[str, Any] = {
        flag: frozenset({name}) for flag in PROGRESS_FIELDS if getattr(resource, flag)
    }
    resource = replace(
        resource,
        name=new.spelling,
        id=new.id,
        checkpoints=HashTrieMap({name: new.checkpoint}),
        snapshots=HashTrieMap([(name, tree) for tree in resource.snapshots.values()]),
        **flags,
    )
    roots = old.checkpoint.root, new.checkpoint.root
    nodes = {
        key: Node(node.name, node.up, _renamed_tree(node.registry, *roots), node.containers)
        for key, node in data.nodes.items()
    }
    copies = [((new.resource, name), copy) for copy in data.copies.values()]
    return ClusterState(
        HashTrieMap(nodes), data.groups, HashTrieMap({new.resource: resource}), HashTrieMap(copies)
    )


@lru_cache(maxsize=4096)
def _renamed_tree(tree: RegistryKey, old: Path, new: Path) -> RegistryKey:
    """Rename the chain of keys that leads to a root."""
    if not old or not tree.subkeys:
        return tree
    ((spelling, below),) = tree.subkeys.values()
    if spelling == old[0]:
        spelling = new[0]
    elif spelling.startswith(_OTHER_SPELLING):
        spelling = spelling.removeprefix(_OTHER_SPELLING)
    else:
        spelling = _OTHER_SPELLING + spelling
    entry = spelling, _renamed_tree(below, old[1:], new[1:])
    return RegistryKey(tree.values, HashTrieMap({fold(new[0]): entry}))


def named_change(change: Change, naming: Naming) -> Change:
    """Replace the placeholders in a change to the data of a cell."""
    subject = naming.resource if change.part is Part.COPY else change.subject
    where = change.where
    if isinstance(where, CheckpointName):
        where = naming.checkpoint.name
    elif isinstance(where, tuple):
        where = fold_path(naming.checkpoint.root[: len(where)])
    return Change(change.part, subject, change.rule, where)


@dataclass(frozen=True, eq=False)
class ControlNaming:
    """A control state without data or backups, and placeholders for its resources and groups."""

    state: ClusterState
    resources: Mapping[Folded, Folded]
    groups: Mapping[Folded, Folded]

    def anonymous(self) -> ClusterState:
        """Return the state with placeholders."""
        names = self.resources
        state = self.state
        resources = {
            names[name]: replace(
                resource,
                name=names[name],
                id="",
                group=self.groups[resource.group],
                dependencies=frozenset(names[other] for other in resource.dependencies),
            )
            for name, resource in state.resources.items()
        }
        groups = {new: replace(state.groups[old], name=new) for old, new in self.groups.items()}
        return replace(state, groups=HashTrieMap(groups), resources=HashTrieMap(resources))

    def named(self, later: ClusterState) -> ClusterState:
        """Replace the placeholders in the label of an event of `anonymous_event`."""
        resources = self.state.resources
        groups = self.state.groups
        for name, old in self.state.resources.items():
            if new := later.resources.get(self.resources[name]):
                resources = resources.insert(
                    name, replace(new, name=old.name, id=old.id, group=old.group)
                )
        for name, group in self.state.groups.items():
            if moved := later.groups.get(self.groups[name]):
                groups = groups.insert(name, replace(moved, name=group.name))
        return replace(later, groups=groups, resources=resources)

    def anonymous_event(self, event: AnyEvent) -> AnyEvent | None:
        """Return the event with placeholders, or None if it must be run under the real names."""
        traits = event.traits
        if not traits.changes <= _KEEPS_NAMES:
            return None
        if traits.reach == "cluster":
            return event
        if traits.reach not in {"resource", "group"} or not traits.changes:
            return None
        names = self.resources if traits.reach == "resource" else self.groups
        placeholder = names.get(fold(getattr(event, traits.reach)))
        return structs.replace(event, **{traits.reach: placeholder}) if placeholder else None


def control_naming(state: ClusterState, resource: Folded) -> ControlNaming:
    """Choose placeholders that sort like the names. `resource` gets the one in its cell."""
    names = {*state.resources}.union(*(other.dependencies for other in state.resources.values()))
    resources = {
        name: _RESOURCE if name == resource else fold(f"{'A' if name < resource else 'Z'}{rank:09}")
        for rank, name in enumerate(sorted(names))
    }
    groups = {name: fold(f"G{rank:09}") for rank, name in enumerate(sorted(state.groups))}
    return ControlNaming(state, resources, groups)


_KEEPS_NAMES = frozenset({"states", "owners", "nodes", "quorum"})
"""The effects that neither add nor remove a name."""
