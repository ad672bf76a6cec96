"""The plan type: steps with a reason, each an event of the model or a short sequence of them."""

from dataclasses import dataclass
from typing import Final

from msgspec import Struct

from clusckpt.reporting.powershell import Placeholder
from clusckpt_model.names import join_path, parse_path
from clusckpt_model.registry import canonical
from clusckpt_spec.formats.cluster import Platform, View
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.register import RuleID

ADD_REGISTRY: Final = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
DELETE_REGISTRY: Final = "CLUSCTL_RESOURCE_DELETE_REGISTRY_CHECKPOINT"
ADD_CRYPTO: Final = "CLUSCTL_RESOURCE_ADD_CRYPTO_CHECKPOINT"
DELETE_CRYPTO: Final = "CLUSCTL_RESOURCE_DELETE_CRYPTO_CHECKPOINT"


class OwnerOf(str):
    """In place of a node name: the node that owns this resource when the step runs."""

    __slots__ = ()


class ExportKey(Struct, frozen=True):
    """Save a key to a file on every active node that has it."""

    key: str


class ImportKey(Struct, frozen=True):
    """Import the file that `ExportKey` wrote on `source`. Like `reg import`, it merges."""

    node: str
    key: str
    source: str


class CopyKey(Struct, frozen=True):
    """Copy a key with its subkeys on one node. Like `reg copy`, it merges."""

    node: str
    key: str
    target: str


class SetOwners(Struct, frozen=True):
    """Replace the possible owners of a resource."""

    resource: str
    nodes: tuple[str, ...]


PlanAction = AnyEvent | ExportKey | ImportKey | CopyKey | SetOwners


@dataclass(frozen=True, slots=True)
class PlanStep:
    """One step of a plan.

    Attributes:
        action: what the step does on the model; None if it has no effect there.
        reason: what the step is for, and why it comes at this point.
        rule: the rule that makes it necessary.
        manual: if only a person can do it, the instruction, which is printed instead of a command.
        optional: the cluster may refuse the step, as when a key is already checkpointed.
        permanent: the step removes a checkpoint permanently, and `reason` says so.
    """

    action: PlanAction | None
    reason: str
    rule: RuleID | None = None
    manual: str = ""
    optional: bool = False
    permanent: bool = False


Plan = tuple[PlanStep, ...]


def physical_key(key: str, view: View, platform: Platform = "x64") -> str:
    r"""Return the path of a key in the 64-bit view ([MS-RRP] 3.1.1.4).

    >>> print(physical_key(r"Software\X", "32"))
    Software\Wow6432Node\X
    """
    if isinstance(key, Placeholder):
        return key
    return join_path(canonical(parse_path(key), view, platform=platform))


def add_checkpoint(
    resource: str, key: str, view: View = "native", platform: Platform = "x64"
) -> ClusterResourceControl:
    """Return the event for Add-ClusterCheckpoint, which has no parameter for the view."""
    path = physical_key(key, view, platform)
    return ClusterResourceControl(resource, ADD_REGISTRY, path, caller="64")


def remove_checkpoint(resource: str, listed: str) -> ClusterResourceControl:
    """Return the event that removes a registry checkpoint, named as the cluster lists it."""
    return ClusterResourceControl(resource, DELETE_REGISTRY, listed)


def add_crypto_checkpoint(resource: str, container: str) -> ClusterResourceControl:
    r"""Return the event that adds the checkpoint of a container `Type\Provider\Key`."""
    return ClusterResourceControl(resource, ADD_CRYPTO, container)


def remove_crypto_checkpoint(resource: str, container: str) -> ClusterResourceControl:
    r"""Return the event that removes the checkpoint of a container `Type\Provider\Key`."""
    return ClusterResourceControl(resource, DELETE_CRYPTO, container)
