"""Draw a cluster with collisions, the files that describe it, and one later change to it.

Collisions are found by brute force. Nothing here imports the review or the repair script.
"""

from copy import deepcopy
from dataclasses import dataclass, field
from itertools import combinations, product

import msgspec

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.design.review.design_and_output import PROMPT

NODES = ("N1", "N2", "N3", "N4", "N5")
IN_KEYS = (" ", "\u3000", "'", "\u2019")
IN_NAMES = (*IN_KEYS, "\u00a0", "\u202f")
"""A review reads a no-break space in a key as a plain one, so no script renames such a key."""

HARMLESS = ("nothing", "role", "unlimited member")
CHANGES = ("lost key", "further key", "group", "owners", "node", "member", "availability group")
AVAILABILITY_GROUP = "SQL Server Availability Group"


@dataclass
class Member:
    """A resource, with its possible owners and checkpoints. It `needs` one name of each list."""

    group: str
    owners: list[str]
    keys: list[str] = field(default_factory=list)
    needs: list[list[str]] = field(default_factory=list)
    type: str = "Generic Service"


@dataclass
class Layout:
    """A cluster: the node of each group, and each resource by its name."""

    nodes: dict[str, str]
    members: dict[str, Member]

    def can_start(self, name, node, unusable=()):
        """Evaluate the dependency expression of a member on a node."""
        member = self.members[name]
        is_allowed = node in member.owners or member.type == AVAILABILITY_GROUP
        if name in unusable or not is_allowed:
            return False
        return all(any(self.can_start(n, node, unusable) for n in names) for names in member.needs)

    def providers(self, names):
        """Return all on which some members depend, directly or not."""
        direct = {n for name in names for either in self.members[name].needs for n in either}
        return direct and direct | self.providers(direct)

    def names_in(self, group):
        """Return the members of a group."""
        return {name for name, member in self.members.items() if member.group == group}

    def hosts(self, group):
        """Return the nodes on which each member without a dependent can start."""
        topmost = self.names_in(group) - self.providers(self.names_in(group))
        return {node for node in NODES if all(self.can_start(name, node) for name in topmost)}

    def collisions(self):
        """Return each two (resource, key) that overlap, and whose groups can use one node."""
        found = set()
        for (a, first), (b, second) in combinations(self.members.items(), 2):
            if not (first.keys and second.keys):
                continue
            common = self.hosts(first.group) & self.hosts(second.group)
            if any(self.can_start(a, node) and self.can_start(b, node) for node in common):
                keys = product(first.keys, second.keys)
                found |= {frozenset({(a, x), (b, y)}) for x, y in keys if overlap(x, y)}
        return found

    def cluster(self):
        """Return the cluster as a design, which the mock also takes."""
        groups = tuple(Group(*entry) for entry in self.nodes.items())
        resources = tuple(
            Resource(
                name,
                member.group,
                type=member.type,
                dependency_sets=tuple(map(tuple, member.needs)) or None,
                possible_owners=tuple(member.owners),
                registry_checkpoints=tuple(map(RegistryCheckpoint, member.keys)),
            )
            for name, member in self.members.items()
        )
        return Cluster(CLUSTER_FORMAT, NODES, groups, resources)

    def registry(self):
        """Return the keys of each node. A key exists only where its resource runs."""
        registry = {node: {} for node in NODES}
        for name, member in self.members.items():
            registry[self.nodes[member.group]] |= {key: {"Who": name} for key in member.keys}
        return registry


def overlap(first, second):
    """Return whether two keys are equal, or one is below the other."""
    return all(a == b for a, b in zip(first.split("\\"), second.split("\\"), strict=False))


def some_nodes(random, present):
    """Return a list of possible owners that allows the present node of its group."""
    return [node for node in NODES if node == present or random.random() < 0.5]


def drawn_layout(random):
    """Return a cluster with one to three collisions, whose groups are on several nodes."""
    while True:
        layout = _any_layout(random)
        if 1 <= len(layout.collisions()) <= 3 and len(set(layout.nodes.values())) > 1:
            return layout


def _any_layout(random):
    is_unusual = random.random() < 0.6

    def name(first, second, separators=IN_NAMES):
        return f"{first}{random.choice(separators) if is_unusual else ' '}{second}"

    layout = Layout({}, {})
    services = []
    for letter in "ABCD"[: random.randint(2, 4)]:
        group = name("Role", letter)
        layout.nodes[group] = random.choice(NODES[:3])
        for kind in ["App", "Web"][: random.choice([1, 1, 1, 2])]:
            own_keys = [rf"Software\{kind}{letter}"] if random.random() < 0.4 else []
            services.append(Member(group, [*NODES], own_keys))
            service_name = name(kind, letter)
            layout.members[service_name] = services[-1]
        if random.random() < 0.3:
            owners = some_nodes(random, layout.nodes[group])
            disk = name("Disk", letter)
            layout.members[disk] = Member(group, owners)
            if random.random() < 0.5:
                services[-1].needs.append([disk])
        if random.random() < 0.5:
            services[-1].needs.append([_add_network_name(random, layout, group, letter)])
        if random.random() < 0.4:
            needs = random.choice([[], [[service_name]]])
            layout.members[f"Agent {letter}"] = Member(group, [*NODES], needs=needs)
    for number in range(random.randint(1, 3)):
        # A key of Microsoft cannot be renamed, so one script can have both kinds of repair.
        vendor = random.choice(["Acme", "Acme", "Acme", "Microsoft"])
        key = name(rf"Software\{vendor}\Key", number, IN_KEYS)
        for service in random.sample(services, min(len(services), random.choice([2, 2, 3]))):
            service.keys.append(key + random.choice(["", "", r"\Sub"]))
    return layout


def _add_network_name(random, layout, group, letter):
    """Add a name that needs one of the addresses of two or three sites, and return it."""
    nodes = random.sample(NODES, len(NODES))
    sites = random.choice(
        [
            [nodes[:2], nodes[2:]],
            [nodes[:3], nodes[2:]],
            [nodes[:2], nodes[2:4], nodes[4:]],
            [some_nodes(random, layout.nodes[group]), nodes[:2]],
        ]
    )
    addresses = {
        f"IP {letter}{number}": Member(group, sorted(site), type="IP Address")
        for number, site in enumerate(sites)
    }
    name = f"Name {letter}"
    layout.members |= addresses
    layout.members[name] = Member(group, [*NODES], needs=[[*addresses]], type="Network Name")
    return name


def _expression(member):
    return " and ".join(f"([{'] or ['.join(names)}])" for names in member.needs)


def listing(command, columns, rows):
    """Return a command with its output as a list. In a table, a wide space shifts the columns."""
    width = max(map(len, columns))
    text = f"PS C:\\> {command} | Format-List\n\n"
    for row in rows:
        lines = (f"{name:{width}} : {cell}\n" for name, cell in zip(columns, row, strict=True))
        text += "".join(lines) + "\n"
    return text


def written_files(folder, layout, source):
    """Write a "design", complete "output", "both", or a design with the list of "groups"."""
    members = layout.members.items()
    rows = [(group, node, "Online") for group, node in layout.nodes.items()]
    output = listing("Get-ClusterGroup", ["Name", "OwnerNode", "State"], rows)
    if source != "groups":
        rows = [(node, "Up", "Node") for node in NODES]
        output += listing("Get-ClusterNode", ["Name", "State", "Type"], rows)
        rows = [(name, "Online", member.group, member.type) for name, member in members]
        output += listing(
            "Get-ClusterResource", ["Name", "State", "OwnerGroup", "ResourceType"], rows
        )
        rows = [(name, f"{{{', '.join(member.owners)}}}") for name, member in members]
        command = "Get-ClusterResource | Get-ClusterOwnerNode"
        output += listing(command, ["ClusterObject", "OwnerNodes"], rows)
        rows = [(name, _expression(member)) for name, member in members]
        command = "Get-ClusterResource | Get-ClusterResourceDependency"
        output += listing(command, ["Resource", "DependencyExpression"], rows)
        rows = [(name, key) for name, member in members for key in member.keys]
        output += listing("Get-ClusterCheckpoint", ["Resource", "Name"], rows)
    design_file = folder / "design.json"
    design_file.write_bytes(msgspec.json.encode(layout.cluster()))
    output_file = folder / "cluster.txt"
    output_file.write_text(output + PROMPT, encoding="utf-8")
    alone = {"design": [design_file], "output": [output_file]}
    return alone.get(source, [design_file, output_file])


def changed(random, original, change):
    """Return a copy with at most one other fact. Every group can still run where it is."""
    layout = deepcopy(original)
    name, key = random.choice(sorted(entry for pair in layout.collisions() for entry in pair))
    service = layout.members[name]
    member = random.choice([m for m in layout.members.values() if m.group == service.group])
    node = layout.nodes[service.group]
    keys = sorted({key for other in layout.members.values() for key in other.keys})
    match change:
        case "role":
            layout.nodes["New"] = node
            layout.members["New"] = Member("New", [*NODES], [r"Software\New"])
        case "unlimited member":
            layout.members["New"] = Member(service.group, [*NODES])
        case "lost key":
            service.keys.remove(random.choice([key, *service.keys]))
        case "further key":
            lacking = [key for key in [*keys, r"Software\Acme"] if key not in member.keys]
            member.keys.append(random.choice(lacking))
        case "group":
            member = member if member.type == "Generic Service" else service
            groups = [g for g, at in layout.nodes.items() if at in member.owners]
            member.group = random.choice([g for g in groups if g != member.group] or groups)
            _remove_dependencies_between_groups(layout)
        case "owners":
            member.owners = some_nodes(random, node)
        case "node":
            others = sorted(layout.hosts(service.group) - {node})
            layout.nodes[service.group] = random.choice(others or [node])
        case "member":
            shared = random.sample(keys, random.choice([0, 0, 1]))
            layout.members["New"] = Member(service.group, some_nodes(random, node), shared)
        case "availability group":
            layout.members["New"] = Member(service.group, [node], type=AVAILABILITY_GROUP)
    return layout


def _remove_dependencies_between_groups(layout):
    for member in layout.members.values():
        own = layout.names_in(member.group)
        member.needs = [names for names in member.needs if own.issuperset(names)]
