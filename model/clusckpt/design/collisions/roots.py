r"""The canonical root of each checkpoint: two roots are the same key only if they are equal here.

A registry root is its folded canonical path: `Software\X` of the 32-bit view is
`Software\Wow6432Node\X`, and `System\ControlSet001` is `System\CurrentControlSet`. A key container
is one flat name, the folded `Type\Name\Key`, without the name of a default provider.
"""

from dataclasses import dataclass

from clusckpt.core.containers import container_id
from clusckpt.core.initial import crypto_checkpoint, registry_checkpoint
from clusckpt.core.names import FoldedPath, Path, join_path, lies_under
from clusckpt.core.state import Checkpoint, CheckpointKind, CheckpointName
from clusckpt_spec.formats import cluster as written

Entry = written.RegistryCheckpoint | str
"""A checkpoint as a design writes it: of a key, or of a container."""


@dataclass(frozen=True, slots=True, order=True)
class Root:
    """A canonical root: the folded path of a key, or the folded name of a container alone."""

    kind: CheckpointKind
    folded: FoldedPath

    def covers(self, key: "Root") -> bool:
        """Whether a key (or container) is this root or lies under it."""
        if self.kind is not key.kind:
            return False
        return lies_under(self.folded, key.folded)


@dataclass(frozen=True, slots=True)
class CheckpointedRoot:
    """A root as one resource has it.

    `path` is the canonical path of the root as the resource spells it, `given` and `view` are what
    the design says, and `checkpoint` names the entry in the list of the resource.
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
        """The key under its canonical path, or the container, as the resource spells it."""
        return join_path(self.path)


def entries_of(resource: written.Resource) -> tuple[Entry, ...]:
    """Every checkpoint of a resource as the design writes it."""
    return (*resource.registry_checkpoints, *resource.crypto_checkpoints)


def checkpoint_of(entry: Entry, platform: written.Platform = "x64") -> Checkpoint:
    """The checkpoint that an entry of a design makes."""
    if isinstance(entry, str):
        return crypto_checkpoint(entry)
    return registry_checkpoint(entry, platform)


def canonical_root(checkpoint: Checkpoint) -> Root:
    r"""The root that a checkpoint has on every node.

    >>> print(canonical_root(crypto_checkpoint(r"1\\MyKey")).folded[0])
    1\\MYKEY
    """
    if checkpoint.name.kind is CheckpointKind.CRYPTO:
        return Root(CheckpointKind.CRYPTO, (container_id(checkpoint.given),))
    return Root(CheckpointKind.REGISTRY, checkpoint.folded_root)


def checkpointed_root(
    resource: written.Resource, entry: Entry, platform: written.Platform = "x64"
) -> CheckpointedRoot:
    """The root of one checkpoint of a resource."""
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
    r"""Every root of a resource once, in the order of its checkpoints.

    >>> entry = written.RegistryCheckpoint(r"software\x", view="32")
    >>> [root.text for root in roots_of(written.Resource("R", "G", registry_checkpoints=(entry,)))]
    ['software\\Wow6432Node\\x']
    """
    found: dict[Root, CheckpointedRoot] = {}
    for entry in entries_of(resource):
        root = checkpointed_root(resource, entry, platform)
        found.setdefault(root.root, root)
    return tuple(found.values())
