"""`SmallCluster`, the value of the `checkpoint_cluster` fixture."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, fields, replace
from functools import cache
from typing import Any, get_type_hints

from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.conversion import plain, to_struct
from clusckpt.files.syntax.locations import FileLine
from clusckpt.files.traces.line_notations import HEADER_VALUES, with_plain_values
from clusckpt.messages.text import did_you_mean, quoted
from clusckpt.oracle.api import checked_header
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenTree
lazy from clusckpt.testkit.systems import objects

DEFAULT_GROUP = "G"
"""The group of every resource that `groups` does not mention."""

FIXTURE_NAME = "checkpoint_cluster"

EXAMPLES = {
    "nodes": '["N1", "N2"]',
    "resources": r'{"SQL": ["Software\\Acme"]}',
    "groups": '{"SQL": "G"}',
    "owners": '{"G": "N2"}',
    "registry": r'{"N1": {"Software\\Acme": {"Port": 1}}}',
    "containers": r'{"N1": {"1\\\\Box": "new"}}',
}
"""An example value for each field, for error messages."""


@dataclass(frozen=True, slots=True)
class SmallCluster:
    r"""The initial cluster of a test. Call it with keyword arguments to get a modified copy.

    Every resource is offline. Each group is on the first node, unless `owners` specifies another.

    Args:
        nodes: the node names.
        resources: each resource's registry checkpoint roots, relative to HKEY_LOCAL_MACHINE.
        groups: the group of a resource, if it is not `G`.
        owners: the owner of a group, if it is not the first node.
        registry: each node's keys and values. By default, the first node has every root, each
            with the value `Port` = 1.
        containers: each node's key containers, each with a label that represents its keys.

    >>> from clusckpt.pytest_plugin import SmallCluster
    >>> cluster = SmallCluster()
    >>> cluster.nodes, cluster.header.registry
    (('N1', 'N2'), {'N1': {'Software\\Acme': {'Port': 1}}})
    >>> cluster.initial[1]
    {'N1': {'Software': {}, 'Software\\Acme': {'Port': 1}}, 'N2': {}}
    >>> cluster(nodes=("A",), resources={"Web": ()}).header.cluster.resources[0].name
    'Web'
    """

    nodes: Sequence[str] = ("N1", "N2")
    resources: Mapping[str, Sequence[str]] = field(
        default_factory=lambda: {"SQL": ("Software\\Acme",)}
    )
    groups: Mapping[str, str] = field(default_factory=dict)
    owners: Mapping[str, str] = field(default_factory=dict)
    registry: Mapping[str, WrittenTree] | None = None
    containers: Mapping[str, dict[str, str]] = field(default_factory=dict)

    def __post_init__(self) -> None:
        """Validate the type of each field.

        Raises:
            UnusableInput: if a field has the wrong type, such as a string instead of a list.
        """
        for name, kind in _field_types().items():
            source = FileLine(FIXTURE_NAME, None, (name,))
            try:
                given = {name: plain(getattr(self, name), source)}
                given = with_plain_values(
                    given, HEADER_VALUES, FileLine(FIXTURE_NAME), is_log=False
                )
                to_struct(given[name], kind, source)
            except UnusableInput as error:
                advice = f"for example, use {name}={EXAMPLES[name]}"
                raise UnusableInput(FIXTURE_NAME, None, error.came, error.allowed, advice) from None

    def __call__(self, **changes: Any) -> SmallCluster:  # noqa: ANN401 - as `replace` takes them
        """Return a copy with some fields replaced.

        Raises:
            UnusableInput: if there is no field of that name.
        """
        known = [definition.name for definition in fields(self)]
        for name in changes:
            if name not in known:
                came = f"unknown field {quoted(name)}"
                allowed = ", ".join(known)
                advice = did_you_mean(name, known, "remove it")
                raise UnusableInput(FIXTURE_NAME, None, came, allowed, advice)
        return replace(self, **changes)

    @property
    def header(self) -> Header:
        """The header of a trace that starts with this cluster.

        Raises:
            UnusableInput: if the cluster's names are inconsistent.
        """
        registry = self._default_registry() if self.registry is None else dict(self.registry)
        cluster = Cluster(CLUSTER_FORMAT, tuple(self.nodes), self._groups(), self._resources())
        header = Header(TRACE_FORMAT, cluster, registry=registry, containers=dict(self.containers))
        return checked_header(FIXTURE_NAME, header)

    @property
    def initial(self) -> tuple[Cluster, dict[str, WrittenTree]]:
        """The effective cluster and registry, as `CheckpointMachine.create_system` gets them."""
        header = self.header
        return header.cluster, objects.initial_registry(header.cluster.nodes, header.registry)

    def _groups(self) -> tuple[Group, ...]:
        named = {
            **{name: self.groups.get(name, DEFAULT_GROUP) for name in self.resources},
            **self.groups,
        }
        groups = dict.fromkeys([*named.values(), *self.owners])
        return tuple(
            Group(group, owner=self.owners.get(group, _first(self.nodes))) for group in groups
        )

    def _resources(self) -> tuple[Resource, ...]:
        return tuple(
            Resource(name, self.groups.get(name, DEFAULT_GROUP), registry_checkpoints=_roots(roots))
            for name, roots in self.resources.items()
        )

    def _default_registry(self) -> dict[str, WrittenTree]:
        tree: WrittenTree = {
            root: {"Port": 1} for roots in self.resources.values() for root in roots
        }
        return {self.nodes[0]: tree} if self.nodes and tree else {}


@cache
def _field_types() -> dict[str, Any]:
    """Return the type of each field of `SmallCluster`."""
    return get_type_hints(SmallCluster, include_extras=True)


def _first(nodes: Sequence[str]) -> str | None:
    return nodes[0] if nodes else None


def _roots(roots: Sequence[str]) -> tuple[RegistryCheckpoint, ...]:
    return tuple(RegistryCheckpoint(root) for root in roots)
