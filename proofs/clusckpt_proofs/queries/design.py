"""The part of a cluster design that a query is about: nodes, resources, owners and roots."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NoReturn

from clusckpt.core.initial import registry_checkpoint
from clusckpt.core.names import fold, fold_path, join_path
from clusckpt.files.cluster_file import load_cluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import did_you_mean, quoted
from clusckpt_proofs.queries.bounded import MAX_SIZE
from clusckpt_spec.formats.cluster import Cluster, Resource


@dataclass(frozen=True)
class Member:
    """A selected resource. Its nodes and roots are named as in `Design`."""

    name: str
    group: str
    owner: str | None
    hosts: tuple[str, ...]
    """The nodes where it can run: its first owner, and those that can host its whole group."""
    hosts_are_known: bool
    """If false, `hosts` is only an upper bound."""
    roots: tuple[str, ...]


@dataclass(frozen=True)
class Design:
    """A concrete cluster that is small enough to search. The position of a name is its number."""

    source: str
    nodes: tuple[str, ...]
    members: tuple[Member, ...]
    roots: tuple[str, ...]
    is_partial: bool

    @property
    def assumptions(self) -> tuple[str, ...]:
        """The sentences that a verdict about this design repeats."""
        names = ", ".join(member.name for member in self.members)
        unknown = ", ".join(member.name for member in self.members if not member.hosts_are_known)
        sentences = [
            (
                f"This is about the design {self.source} only: nodes {', '.join(self.nodes)}; "
                f"resources {names}."
            ),
            (
                "Each checkpoint starts with a copy of its owner's tree. Resources move one at a "
                "time, to "
                "nodes that can host its whole group. Dependencies are ignored."
            ),
        ]
        if self.is_partial:
            sentences.append("Other resources are assumed to restore nothing to these keys.")
        if unknown:
            sentences.append(f"The possible owners of {unknown} are unknown, so any are allowed.")
        return tuple(sentences)


def load_design(path: str | Path, resources: str | Iterable[str] = ()) -> Design:
    """Read a `clusckpt-cluster/1` file and select some resources (default: all).

    Raises:
        UnusableInput: if the file is invalid, a name is unknown, the nodes or checkpoints are not
            known, or the selection is too large to search.
    """
    cluster, source = load_cluster(path), str(path)
    selected = _select(source, cluster, [resources] if isinstance(resources, str) else resources)
    _require_size(source, "resources", len(selected), "select some with --resource NAME")
    _require_known(source, cluster, selected)
    spellings: dict[str, str] = {}
    members = tuple(_member(cluster, resource, spellings) for resource in selected)
    for member in members:
        if member.owner is None and not member.hosts:
            problem = f"no node can host the whole group {quoted(member.group)}"
            _refuse(source, problem, "correct its possible owners, or give it an owner")
    nodes, is_selection = cluster.nodes, len(selected) < len(cluster.resources)
    if is_selection and len(nodes) > MAX_SIZE:
        used = {node for member in members for node in (member.owner, *member.hosts)}
        nodes = tuple(node for node in nodes if node in used)
    advice = "with --resource NAME, select resources that have fewer"
    _require_size(source, "nodes", len(nodes), f"{advice} possible owners")
    if spellings:
        _require_size(source, "checkpointed keys", len(spellings), f"{advice} checkpoints")
    is_partial = is_selection or "resources" in cluster.not_known
    return Design(source, nodes, members, tuple(spellings.values()), is_partial)


def _select(source: str, cluster: Cluster, names: Iterable[str]) -> Sequence[Resource]:
    by_name = {fold(resource.name): resource for resource in cluster.resources}
    selected = {}
    for name in names:
        if fold(name) not in by_name:
            known = [resource.name for resource in cluster.resources]
            advice = did_you_mean(name, known, "check --resource")
            _refuse(source, f"no resource is named {quoted(name)}", advice)
        selected[fold(name)] = by_name[fold(name)]
    return [*selected.values()] or cluster.resources


def _member(cluster: Cluster, resource: Resource, spellings: dict[str, str]) -> Member:
    """Describe a resource. `spellings` collects the first spelling of each root."""
    group = next(group for group in cluster.groups if fold(group.name) == fold(resource.group))
    owner = next((node for node in cluster.nodes if fold(node) == fold(group.owner or "")), None)
    mates = [other for other in cluster.resources if fold(other.group) == fold(group.name)]
    hosts = tuple(
        node
        for node in cluster.nodes
        if all(_may_run(other, node) for other in ([resource] if node == owner else mates))
    )
    paths = (
        registry_checkpoint(entry, cluster.platform).root for entry in resource.registry_checkpoints
    )
    roots = (spellings.setdefault(join_path(fold_path(path)), join_path(path)) for path in paths)
    return Member(
        resource.name, group.name, owner, hosts, all(map(_owners_are_known, mates)), tuple(roots)
    )


def _owners_are_known(resource: Resource) -> bool:
    return resource.possible_owners is not None and "possible_owners" not in resource.not_known


def _may_run(resource: Resource, node: str) -> bool:
    listed = map(fold, resource.possible_owners or ())
    return not _owners_are_known(resource) or fold(node) in listed


def _require_known(source: str, cluster: Cluster, selected: Iterable[Resource]) -> None:
    advice = "complete the design and remove the entry from not_known"
    if "nodes" in cluster.not_known:
        _refuse(source, "the list of nodes is not known", advice)
    for resource in selected:
        if {"registry_checkpoints", "view"} & {*resource.not_known}:
            _refuse(source, f"the checkpoints of {quoted(resource.name)} are not known", advice)


def _require_size(source: str, what: str, size: int, advice: str) -> None:
    if not size:
        _refuse(source, f"the design has no {what}", "add one")
    if size > MAX_SIZE:
        _refuse(source, f"{size} {what}, but a query can search at most {MAX_SIZE}", advice)


def _refuse(source: str, problem: str, advice: str) -> NoReturn:
    raise UnusableInput(
        source, None, problem, "a searchable design", advice, f"{problem}; {advice}"
    )
