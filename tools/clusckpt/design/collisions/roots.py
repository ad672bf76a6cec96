r"""Canonical roots: two checkpoints name the same key only if their `Root`s are equal.

A registry root is its case-folded canonical path: `Software\X` in the 32-bit view is
`Software\Wow6432Node\X`, and `System\ControlSet001` is `System\CurrentControlSet`. The root of a
key container is a single component, the folded `Type\Name\Key`, with a default provider omitted.
"""

from dataclasses import dataclass

from clusckpt_model.containers import container_id
from clusckpt_model.initial import crypto_checkpoint, registry_checkpoint
from clusckpt_model.names import FoldedPath, Path, join_path, lies_under
from clusckpt_model.state import Checkpoint, CheckpointKind, CheckpointName
from clusckpt_spec.formats import cluster as written

Entry = written.RegistryCheckpoint | str
"""A checkpoint as written in a design: a registry checkpoint or a container name."""


@dataclass(frozen=True, slots=True, order=True)
class Root:
    """The case-folded canonical path of a key, or a container name as a one-component path."""

    kind: CheckpointKind
    folded: FoldedPath

    def covers(self, key: Root) -> bool:
        """Return whether a key or container is this root or lies under it."""
        if self.kind is not key.kind:
            return False
        return lies_under(self.folded, key.folded)


@dataclass(frozen=True, slots=True)
class CheckpointedRoot:
    """A root together with the resource that checkpoints it.

    `path` is the canonical path in the resource's own letter case. `given` and `view` are as
    written in the design, and `checkpoint` identifies the entry in the resource's checkpoint list.
    """

    resource: str
    group: str
    root: Root
    path: Path
    checkpoint: CheckpointName
    given: str
    view: written.View = "native"

    @property
    def text(self) -> str:
        """The canonical key path or container name, in the resource's own letter case."""
        return join_path(self.path)


def entries_of(resource: written.Resource) -> tuple[Entry, ...]:
    """Return the registry and crypto checkpoints of a resource, as written in the design."""
    return (*resource.registry_checkpoints, *resource.crypto_checkpoints)


def checkpoint_of(entry: Entry, platform: written.Platform = "x64") -> Checkpoint:
    """Convert a design entry to a checkpoint of the reference model."""
    if isinstance(entry, str):
        return crypto_checkpoint(entry)
    return registry_checkpoint(entry, platform)


def canonical_root(checkpoint: Checkpoint) -> Root:
    r"""Return the canonical root of a checkpoint, which is the same on every node.

    >>> print(canonical_root(crypto_checkpoint(r"1\\MyKey")).folded[0])
    1\\MYKEY
    """
    if checkpoint.name.kind is CheckpointKind.CRYPTO:
        return Root(CheckpointKind.CRYPTO, (container_id(checkpoint.given),))
    return Root(CheckpointKind.REGISTRY, checkpoint.folded_root)


def checkpointed_root(
    resource: written.Resource, entry: Entry, platform: written.Platform = "x64"
) -> CheckpointedRoot:
    """Resolve one checkpoint of a resource to its root."""
    checkpoint = checkpoint_of(entry, platform)
    return CheckpointedRoot(
        resource=resource.name,
        group=resource.group,
        root=canonical_root(checkpoint),
        path=checkpoint.root or (checkpoint.given,),
        checkpoint=checkpoint.name,
        given=checkpoint.given,
        view="native" if isinstance(entry, str) else entry.view,
    )


def roots_of(
    resource: written.Resource, platform: written.Platform = "x64"
) -> tuple[CheckpointedRoot, ...]:
    r"""Return the distinct roots of a resource, in the order of its checkpoints.

    >>> entry = written.RegistryCheckpoint(r"software\x", view="32")
    >>> [root.text for root in roots_of(written.Resource("R", "G", registry_checkpoints=(entry,)))]
    ['software\\Wow6432Node\\x']
    """
    roots: dict[Root, CheckpointedRoot] = {}
    for entry in entries_of(resource):
        root = checkpointed_root(resource, entry, platform)
        roots.setdefault(root.root, root)
    return tuple(roots.values())
