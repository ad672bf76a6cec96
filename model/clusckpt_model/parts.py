"""Divide a cluster into independent parts, so that a call costs only as much as its own part.

Two groups are in one part if their roots overlap, or if they checkpoint the same container. No
internal step of one part reads or changes the resources, copies or keys of another. So the parts
can settle one after the other, each in a small state that has all nodes but only its own groups.

Two parts can both create a missing parent of their roots. If they spell it differently, the order
of the parts decides its letter case.
"""

from collections import defaultdict
from dataclasses import replace
from typing import NamedTuple

from rpds import HashTrieMap

from clusckpt_model.components import connected_components
from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded, FoldedPath
from clusckpt_model.state import Checkpoint, CheckpointKind, CheckpointName, ClusterState


class Part(NamedTuple):
    """The folded names of some groups, of their resources, and of those resources' checkpoints."""

    groups: tuple[Folded, ...]
    resources: tuple[Folded, ...]
    checkpoints: tuple[tuple[Folded, CheckpointName], ...]

    def cut_from(self, state: ClusterState) -> ClusterState:
        """Return the state without the other parts."""
        copies = state.copies
        return replace(
            state,
            groups=HashTrieMap({name: state.groups[name] for name in self.groups}),
            resources=HashTrieMap({name: state.resources[name] for name in self.resources}),
            copies=HashTrieMap({key: copies[key] for key in self.checkpoints if key in copies}),
            backups=HashTrieMap(),
        )

    def pasted_into(self, state: ClusterState, changed: ClusterState) -> ClusterState:
        """Return the whole state after the steps that have led to a `changed` state of the part."""
        copies = state.copies
        for key in self.checkpoints:
            copies = copies.discard(key)
        return replace(
            state,
            nodes=changed.nodes,
            groups=state.groups.update(changed.groups),
            resources=state.resources.update(changed.resources),
            copies=copies.update(changed.copies),
        )


def parts_by_group(state: ClusterState) -> dict[Folded, Part]:
    """Return the part of each group, in the order of their names."""
    members = defaultdict[Folded, list[Folded]](list)
    holders = defaultdict[FoldedPath, list[Folded]](list)
    for name, resource in state.resources.items():
        members[resource.group].append(name)
        for entry in resource.checkpoints.values():
            holders[_place(entry)].append(resource.group)
    edges = [(group, group) for group in state.groups]
    for path, groups in holders.items():
        above = (path[:length] for length in range(len(path) + 1))
        edges += ((holders[root][0], groups[0]) for root in above if root in holders)
        edges += ((groups[0], group) for group in groups)
    parts: dict[Folded, Part] = {}
    for component in connected_components(edges):
        names = tuple(name for group in component for name in members[group])
        keys = tuple((name, key) for name in names for key in state.resources[name].checkpoints)
        parts |= dict.fromkeys(component, Part(tuple(component), names, keys))
    return dict(sorted(parts.items(), key=lambda item: item[0]))


def _place(entry: Checkpoint) -> FoldedPath:
    """A container counts as a key below a name that no key can have."""
    if entry.name.kind is CheckpointKind.CRYPTO:
        return Folded("\0"), container_id(entry.given)
    return entry.folded_root
