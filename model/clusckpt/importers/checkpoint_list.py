"""The checkpoints of one resource, gathered one by one from a file that does not show views."""

from collections.abc import Iterable
from dataclasses import dataclass, field

from clusckpt.core.names import Folded, fold
from clusckpt.core.state import CheckpointKind
from clusckpt.files.key_checks import crypto_fault, key_fault
from clusckpt.importers.facts import NO_KIND, Kinds, ResourceFacts
from clusckpt.importers.reader import reject_fault
from clusckpt_spec.formats.cluster import RegistryCheckpoint

Checkpoint = RegistryCheckpoint | str
r"""A registry checkpoint, or a crypto checkpoint as the string `Type\Name\Key`."""


def parse_checkpoint(written: str, kind: CheckpointKind) -> Checkpoint:
    r"""Give the checkpoint of a key or of a container; a key stands in the native view (A12).

    Raises:
        Unclear: It is written as none in a cluster can be.

    >>> parse_checkpoint(r"Software\Example", CheckpointKind.REGISTRY)
    RegistryCheckpoint(key='Software\\Example', view='native')
    """
    if kind is CheckpointKind.CRYPTO:
        reject_fault(crypto_fault(written))
        return written
    reject_fault(key_fault(written))
    return RegistryCheckpoint(written)


@dataclass(slots=True)
class CheckpointList:
    """The checkpoints that a file lists for a resource, each once, in whatever case.

    The resource has no others of the kinds in `whole`.
    """

    resource: str
    whole: Kinds = NO_KIND
    _checkpoints: dict[tuple[type, Folded], Checkpoint] = field(default_factory=dict)

    def add(self, checkpoint: Checkpoint) -> None:
        """Add a checkpoint unless it is there."""
        self._checkpoints.setdefault(_identity(checkpoint), checkpoint)

    def remove(self, checkpoint: Checkpoint) -> bool:
        """Remove a checkpoint, and return whether it was there."""
        return self._checkpoints.pop(_identity(checkpoint), None) is not None

    def retain(self, checkpoints: Iterable[Checkpoint], kinds: Kinds) -> None:
        """Of these kinds of checkpoints, keep only some."""
        kept = set(map(_identity, checkpoints))
        for identity in self._checkpoints.keys() - kept:
            kind = CheckpointKind.CRYPTO if identity[0] is str else CheckpointKind.REGISTRY
            if kind in kinds:
                del self._checkpoints[identity]

    def facts(self) -> ResourceFacts:
        """Say what is listed now."""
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


def _identity(checkpoint: Checkpoint) -> tuple[type, Folded]:
    named = checkpoint if isinstance(checkpoint, str) else checkpoint.key
    return type(checkpoint), fold(named)
