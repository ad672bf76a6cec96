"""`ReferenceCluster`: the model as an ordinary object, with validated arguments and a table."""

from collections.abc import Iterator, Mapping, Sequence
from os import PathLike, fspath

from msgspec.structs import replace

from clusckpt.files.cluster_file import load_cluster
from clusckpt.files.conversion import plain
from clusckpt.files.errors import UnusableInput
from clusckpt.files.hive_prefixes import without_hive
from clusckpt.files.locations import FileLine
from clusckpt.files.messages import cut, did_you_mean, listed, printable, quoted
from clusckpt.files.trace_checks import ClusterNames
from clusckpt.files.trace_line import event_of
from clusckpt.oracle.api import checked_header, named_reading, require_model_event
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_model.cluster import ModelCluster
from clusckpt_model.containers import container_id
from clusckpt_model.initial import registry_checkpoint
from clusckpt_model.names import fold, join_path
from clusckpt_model.registry import RegistryKey
from clusckpt_model.rules import rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header
from clusckpt_spec.formats.values import WrittenTree
from clusckpt_spec.readings import Reading

_PLACE = "ReferenceCluster"


class ReferenceCluster(ModelCluster):
    r"""A cluster in memory that follows the checkpoint rules. See model/README.md.

    Args:
        cluster: a design, or the path of a design file. Without it, the keywords describe one.
        registry: `{node: {key: {name: value}}}`. By default every node has every root, empty,
            and every checkpointed key container, with keys that are named after the node.
        nodes: the names of the nodes; by default N1 and N2.
        resources: the roots of each resource; by default, SQL checkpoints `Software\Acme`.
        groups: the group of a resource. By default each has a group of its own name.
        owners: the first owner of a group, if it is not the first node.
        reading: the interpretation of the rules, by default Microsoft's page.

    Raises:
        UnusableInput: for an invalid argument, also in a method.

    >>> cluster = ReferenceCluster(resources={"Web": ["App"]})
    >>> cluster.online("Web")
    >>> cluster.set_value("N1", "App", "Port", 80)
    >>> cluster.crash("N1")
    >>> cluster.read_key("N2", "App")
    {'Port': 80}
    """

    def __init__(
        self,
        cluster: Cluster | str | PathLike[str] | None = None,
        registry: Mapping[str, WrittenTree] | None = None,
        *,
        nodes: Sequence[str] | None = None,
        resources: Mapping[str, Sequence[str]] | None = None,
        groups: Mapping[str, str] | None = None,
        owners: Mapping[str, str] | None = None,
        reading: str | Reading = "mscs-page",
    ) -> None:
        """Start with every node up and every resource offline."""
        fields = {"nodes": nodes, "resources": resources, "groups": groups, "owners": owners}
        given = {name: value for name, value in fields.items() if value is not None}
        if cluster is None:
            cluster = _described(given)
        elif given:
            came = f"both a design and {', '.join(given)}"
            raise UnusableInput(_PLACE, None, came, "one of the two", "change the design instead")
        elif isinstance(cluster, str | PathLike):
            cluster = load_cluster(fspath(cluster))
        header = checked_header(
            _PLACE, Header(TRACE_FORMAT, cluster, registry={**(registry or {})})
        )
        rules = rulebook(named_reading(_PLACE, reading))
        super().__init__(_with_initial_data(header) if registry is None else header, rules)
        self._names = ClusterNames.of(header.cluster)

    def _checked(self, event: events.AnyEvent) -> events.AnyEvent:
        """Validate an event as in a trace, which also removes a hive from its key."""
        require_model_event(_PLACE, event)
        source = FileLine(_PLACE)
        return event_of(plain(event, source), type(event), source, self._names)

    def perform(self, event: events.AnyEvent) -> Status:
        """Apply any event of `clusckpt_spec.formats.events`, and return its status."""
        status = super().perform(self._checked(event))
        self._names.learn(event)
        return status

    def _key(self, node: str, key: str) -> RegistryKey | None:
        checked = self._checked(events.RegOpenKeyEx(node, key))
        return super()._key(node, getattr(checked, "key", key))

    def checkpoints(self, resource: str) -> list[str]:
        """Return the roots and containers of a resource. A deleted resource has none."""
        self._checked(events.OnlineClusterResource(resource))
        return super().checkpoints(resource)

    def stored_copy(self, resource: str, checkpoint: str) -> WrittenTree | str | None:
        """Return the quorum's copy of a root as `{key: values}`, a container's label, or None."""
        # A misspelt resource must not look like a deleted one.
        self._checked(events.OnlineClusterResource(resource))
        return super().stored_copy(resource, without_hive(checkpoint))

    def __str__(self) -> str:
        """Return a table of the nodes with their data, and the resources with their copies."""
        rows = [[*map(printable, row)] for row in self._rows()]
        first, second = (max(len(row[column]) for row in rows) for column in (0, 1))
        return "\n".join(f"{a:{first}}  {b:{second}}  {c}".rstrip() for a, b, c in rows)

    def _rows(self) -> Iterator[tuple[str, str, str]]:
        state = self.snapshot
        yield "Node", "State", "Data"
        for name in self._header.cluster.nodes:
            node = state.nodes[fold(name)]
            containers = [f"{key}: {own.keys!r}" for key, own in sorted(node.containers.items())]
            data = [*_keys(state.registry(name)), *containers]
            yield from _block(name, "Up" if node.up else "Down", data)
        yield "Resource", "State", "Stored copy"
        for name in sorted(resource.name for resource in state.resources.values()):
            data = []
            for root in self.checkpoints(name):
                copy = self.stored_copy(name, root)
                data += _keys(copy) if isinstance(copy, dict) else [f"{root}: {copy!r}"]
            yield from _block(name, f"{self.state(name)} on {state.owner(name)}", data)


def _described(fields: Mapping[str, object]) -> Cluster:
    try:
        small = SmallCluster()(**fields)
        groups = {name: name for name in small.resources} | {**small.groups}
        cluster = small(groups=groups).header.cluster
    except UnusableInput as error:
        raise UnusableInput(_PLACE, None, error.came, error.allowed, error.advice) from None
    for kind, used, known in (
        ("resource", small.groups, [*small.resources]),
        ("group", small.owners, [*groups.values()]),
    ):
        for name in (name for name in used if name not in known):
            advice = did_you_mean(name, known, "remove it")
            raise UnusableInput(
                _PLACE, None, f"unknown {kind} {quoted(name)}", listed(known), advice
            )
    return cluster


def _with_initial_data(header: Header) -> Header:
    cluster = header.cluster
    entries = (entry for resource in cluster.resources for entry in resource.registry_checkpoints)
    paths = (join_path(registry_checkpoint(entry, cluster.platform).root) for entry in entries)
    roots = {fold(path): path for path in paths}.values()
    names = {container_id(name): name for r in cluster.resources for name in r.crypto_checkpoints}
    return replace(
        header,
        registry={node: {root: {} for root in roots} for node in cluster.nodes},
        containers={node: dict.fromkeys(names.values(), node) for node in cluster.nodes if names},
    )


def _keys(tree: WrittenTree) -> list[str]:
    """Describe each key, except empty ones that only lead to others."""
    parents = {key.rpartition("\\")[0] for key in tree}
    return [
        f"{key}: {', '.join(f'{n} = {cut(repr(v))}' for n, v in values.items()) or '(empty)'}"
        for key, values in tree.items()
        if values or key not in parents
    ]


def _block(name: str, state: str, data: Sequence[str]) -> Iterator[tuple[str, str, str]]:
    first, *others = data or [""]
    yield name, state, first
    yield from (("", "", line) for line in others)
