"""The design and the initial data of a `ReferenceCluster`, from its arguments."""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Final

from msgspec.structs import replace

from clusckpt.files.errors import UnusableInput
from clusckpt.files.keys.key_checks import KnownNames, reference_faults
from clusckpt.files.keys.written_keys import read_key
from clusckpt.files.syntax.conversion import plain, to_struct
from clusckpt.files.syntax.locations import PythonCall
from clusckpt.messages.text import describe, listed
from clusckpt.testkit.systems.small_cluster import EXAMPLES
from clusckpt_model.containers import container_id
from clusckpt_model.initial import registry_checkpoint
from clusckpt_model.names import Folded, Path, fold, join_path
from clusckpt_model.placement import idle_members
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import Header
from clusckpt_spec.formats.values import WrittenTree

PLACE: Final = "ReferenceCluster"

_LISTS: Final = dict[str, tuple[str, ...]]
_KEYWORDS: Final[Mapping[str, tuple[type, str]]] = {
    "nodes": (tuple[str, ...], EXAMPLES["nodes"]),
    "resources": (_LISTS, EXAMPLES["resources"]),
    "groups": (dict[str, str], EXAMPLES["groups"]),
    "owners": (dict[str, str], EXAMPLES["owners"]),
    "possible_owners": (_LISTS, '{"SQL": ["N1"]}'),
    "dependencies": (_LISTS, '{"SQL": ["Disk"]}'),
    "containers": (_LISTS, r'{"SQL": ["1\\\\Box"]}'),
}
"""The type of each keyword, and an example for error messages."""


def _checked(name: str, value: object) -> Any:  # noqa: ANN401 - its type depends on the name
    """Return the value of a keyword as built-in objects, or raise `UnusableInput`."""
    (kind, example) = _KEYWORDS[name]
    source = PythonCall(PLACE, None, (name,))
    try:
        return to_struct(
            plain(dict(value) if isinstance(value, Mapping) else value, source), kind, source
        )
    except UnusableInput as error:
        advice = f"for example, use {name}={example}"
        raise UnusableInput(PLACE, None, error.came, error.allowed, advice) from None


def _require_known(given: Mapping[str, Any], keyword: str, known: KnownNames) -> None:
    """Check the names in a keyword's values here, so that the error names the keyword."""
    for key, value in given.get(keyword, {}).items():
        names = [value] if isinstance(value, str) else value
        for location, fault in known.unknown(((keyword, key), name) for name in names):
            raise PythonCall(PLACE).refusal(location, fault)


def described(keywords: Mapping[str, object]) -> Cluster:
    """Return the design that keywords describe. Names in them ignore case, as everywhere."""
    given = {name: _checked(name, value) for name, value in keywords.items()}
    nodes = given.get("nodes", ("N1", "N2"))
    roots = given.get("resources", {"SQL": ("Software\\Acme",)})

    def by_name(keyword: str, kind: str, known: Iterable[str]) -> dict[Folded, Any]:
        entries = given.get(keyword, {})
        for location, fault in reference_faults(keyword, entries, KnownNames(kind, known), kind):
            raise PythonCall(PLACE).refusal(location, fault)
        return {fold(name): value for name, value in entries.items()}

    groups, possible, needs, containers = (
        by_name(keyword, "resource", roots)
        for keyword in ("groups", "possible_owners", "dependencies", "containers")
    )
    names: dict[Folded, str] = {}
    resources = tuple(
        Resource(
            name,
            names.setdefault(fold(group := groups.get(fold(name), name)), group),
            possible_owners=possible.get(fold(name)),
            dependencies=needs.get(fold(name), ()),
            registry_checkpoints=tuple(map(RegistryCheckpoint, keys)),
            crypto_checkpoints=containers.get(fold(name), ()),
        )
        for name, keys in roots.items()
    )
    owners = by_name("owners", "group", names.values())
    _require_known(given, "owners", KnownNames("node", nodes))
    _require_known(given, "possible_owners", KnownNames("node", nodes))
    _require_known(given, "dependencies", KnownNames("resource", roots))
    # Without an owner, the model takes the first node that can host the group.
    first = None if possible else next(iter(nodes), None)
    placed = tuple(Group(name, owners.get(folded, first)) for folded, name in names.items())
    return Cluster(CLUSTER_FORMAT, nodes, placed, resources)


def design_warnings(cluster: Cluster) -> list[str]:
    """Return where the model does more for a design than a real cluster would."""
    keys = (entry.key for resource in cluster.resources for entry in resource.registry_checkpoints)
    messages = hive_warnings(keys)
    idle = [r.name for r in idle_members(cluster) if r.registry_checkpoints or r.crypto_checkpoints]
    if idle:
        messages.append(
            f"the model restores the checkpoints of the alternative {listed(idle)} on every node "
            "of its group, even where a real cluster leaves it offline"
        )
    return messages


def hive_warnings(keys: Iterable[str]) -> list[str]:
    """Return a review's message for the first key that is not in HKEY_LOCAL_MACHINE, if any."""
    faults = (read_key(key).fault for key in keys if key.upper().startswith("HK"))
    return [describe(*fault[:3]) for fault in faults if fault][:1]


def registry_roots(cluster: Cluster) -> list[Path]:
    """Return the canonical path of every registry checkpoint."""
    entries = (*resource.registry_checkpoints for resource in cluster.resources)
    return [registry_checkpoint(entry, cluster.platform).root for entry in entries]


def with_empty_roots(header: Header) -> Header:
    """Give every node every root."""
    roots = {fold(path): path for path in map(join_path, registry_roots(header.cluster))}.values()
    nodes = header.cluster.nodes
    return replace(header, registry={node: {root: {} for root in roots} for node in nodes})


def with_containers(header: Header) -> Header:
    """Give every node every checkpointed container, with keys that are named after the node."""
    cluster = header.cluster
    names = {container_id(name): name for r in cluster.resources for name in r.crypto_checkpoints}
    own = {node: dict.fromkeys(names.values(), node) for node in cluster.nodes if names}
    return replace(header, containers=own)


def respelled_tree(tree: WrittenTree, respell: Callable[[str], str]) -> WrittenTree:
    """Rename the keys of a tree, and merge those that turn out to be one key."""
    names: dict[Folded, str] = {}
    merged: WrittenTree = {}
    for key, values in tree.items():
        name = names.setdefault(fold(new := respell(key)), new)
        later = {*map(fold, values)}
        merged[name] = {n: v for n, v in merged.get(name, {}).items() if fold(n) not in later}
        merged[name] |= values
    return merged
