"""Small random designs, and a search that tries every repair of them.

The search uses only the fields of a design: it shares no code with the analysis or the planner.
Names are written in one letter case, and keys in one view.
"""

from collections.abc import Iterable, Iterator
from itertools import combinations, product
from random import Random
from typing import NamedTuple

from msgspec.structs import replace

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

FIXED = (r"Software\Microsoft\MSMQ", r"Software\Microsoft\SQL Server Cryptographic Provider")
KEYS = (*FIXED, *FIXED, r"Software\Microsoft\MSMQ\Setup", r"Software\X", r"Software\X\Y")


class Collision(NamedTuple):
    """Two resources, in alphabetical order, each with its key."""

    first: str
    first_key: str
    second: str
    second_key: str


def random_design(random: Random) -> Cluster:
    """Two or three groups on four to six nodes. Some owners are unknown or not possible owners."""
    nodes = tuple(f"N{number}" for number in range(1, random.randint(4, 6) + 1))
    keys = random.sample(KEYS, 2)

    def some_nodes(chance: float) -> tuple[str, ...]:
        return tuple(node for node in nodes if random.random() < chance) or nodes

    groups, resources = [], []
    for group in "ABC"[: random.randint(2, 3)]:
        members = [
            Resource(f"{group} disk {number}", group, possible_owners=some_nodes(0.8))
            for number in range(random.choice((0, 1, 1, 2)))
        ]
        for number, key in enumerate(random.sample(keys, random.choice((1, 1, 2)))):
            needs = tuple(member.name for member in members if random.random() < 0.5)
            service = Resource(f"{group} service {number}", group, dependencies=needs)
            checkpoints = (RegistryCheckpoint(key),)
            members.append(
                replace(service, possible_owners=some_nodes(0.93), registry_checkpoints=checkpoints)
            )
        hosts = [node for node in nodes if all(node in m.possible_owners for m in members)]
        others = [node for node in nodes if node not in hosts]
        owners = random.choices((hosts, others, [None] * len(hosts)), (6, 1, 1))[0]
        groups.append(Group(group, random.choice(owners or nodes)))
        resources += members
    return Cluster(CLUSTER_FORMAT, nodes, tuple(groups), tuple(resources))


def hosts(cluster: Cluster, group: str) -> set[str]:
    """The nodes to which a group can move."""
    lists = [member.possible_owners for member in cluster.resources if member.group == group]
    return set(cluster.nodes).intersection(*lists)


def owner(cluster: Cluster, group: str) -> str | None:
    """The node on which a group is now."""
    return next(entry.owner for entry in cluster.groups if entry.name == group)


def runs_on(cluster: Cluster, resource: Resource) -> set[str]:
    """The nodes on which a resource can be online."""
    here = {owner(cluster, resource.group)} & set(resource.possible_owners)
    for needed in cluster.resources:
        if needed.name in resource.dependencies:
            here &= runs_on(cluster, needed)
    return hosts(cluster, resource.group) | here


def collisions(cluster: Cluster, *, replicates: bool) -> set[Collision]:
    """Every pair of overlapping keys that one node can receive while it runs either resource."""
    services = [resource for resource in cluster.resources if resource.registry_checkpoints]
    runs = {service.name: runs_on(cluster, service) for service in services}
    written = {s.name: set(s.possible_owners) for s in services} if replicates else runs
    return {
        Collision(a.name, first.key, b.name, second.key)
        for a, b in combinations(services, 2)
        if runs[a.name] & written[b.name] or runs[b.name] & written[a.name]
        for first, second in product(a.registry_checkpoints, b.registry_checkpoints)
        if all(map(str.__eq__, first.key.split("\\"), second.key.split("\\"), strict=False))
    }


def can_rename(finding: Iterable[Collision]) -> bool:
    """Whether each collision has a key that may get another name."""
    return not any(
        c.first_key.startswith(FIXED) and c.second_key.startswith(FIXED) for c in finding
    )


def can_fail_over(before: Cluster, after: Cluster, group: str) -> bool:
    """Whether a group is on a possible owner and has a second one, or has lost no node."""
    kept = hosts(after, group)
    lost = kept != hosts(before, group) or owner(after, group) != owner(before, group)
    return (len(kept) >= 2 and owner(after, group) in {*kept, None}) if lost else bool(kept)


def can_separate(cluster: Cluster, finding: set[Collision], *, replicates: bool) -> bool:
    """Whether some shorter lists of possible owners remove all of these collisions."""
    names = {name for collision in finding for name in (collision.first, collision.second)}
    resources = {resource.name: resource for resource in cluster.resources}
    groups = sorted({resources[name].group for name in names})
    options = [[*_restrictions(cluster, group, names)] for group in groups]
    for chosen in product(*options):
        reach = {name: nodes for option in chosen for name, nodes in option.items()}
        # Index 0 has the nodes on which a resource runs, and index 1 its possible owners.
        if not any(
            reach[a][0] & reach[b][replicates] or reach[b][0] & reach[a][replicates]
            for a, _, b, _ in finding
        ):
            return True
    return False


def _restrictions(
    cluster: Cluster, group: str, names: set[str]
) -> Iterator[dict[str, tuple[set[str], set[str]]]]:
    """Yield where the named members can run, and their lists, for each allowed set of nodes."""
    members = [r for r in cluster.resources if r.group == group and r.name in names]
    all_hosts, present = hosts(cluster, group), owner(cluster, group)
    yield {r.name: (runs_on(cluster, r), set(r.possible_owners)) for r in members}
    for size in range(1, len(cluster.nodes)):
        for kept in map(set, combinations(cluster.nodes, size)):
            left = kept & all_hosts
            stays = left == all_hosts and present in {*left, None}
            if len(left) >= 2 or (left and stays):
                yield {r.name: (left, set(r.possible_owners) & kept) for r in members}
