"""Random clusters with one to three sites, and a plain evaluation of where each resource can run.

Nothing here imports the product.
`python -m tests.design.review.placement.test_sites_random FIRST COUNT` runs further seeds.
"""

import json
from dataclasses import dataclass, field
from itertools import combinations

KEY = "SOFTWARE\\Acme\\Gateway"
AVAILABILITY_GROUP = "SQL Server Availability Group"


@dataclass
class Member:
    """A resource. It needs one name of each list in `needs`."""

    name: str
    group: str
    type: str
    owners: list
    needs: list = field(default_factory=list)
    has_key: bool = False

    @property
    def expression(self):
        """The dependencies as Windows prints them."""
        parts = (" or ".join(f"[{name}]" for name in names) for names in self.needs)
        return " and ".join(f"({part})" for part in parts)


@dataclass
class Sites:
    """`nodes` has the state of each node, and `owners` the node of each group."""

    nodes: dict
    owners: dict = field(default_factory=dict)
    members: dict = field(default_factory=dict)

    def starts(self, name, node):
        """Return whether a resource can start if its group is on a node."""
        member = self.members[name]
        satisfied = (any(self.starts(other, node) for other in names) for names in member.needs)
        return node in member.owners and all(satisfied)

    def targets(self, group):
        """Return the nodes on which every member without a dependent can start."""
        members = [member for member in self.members.values() if member.group == group]
        providers = {name for member in members for names in member.needs for name in names}
        topmost = [member.name for member in members if member.name not in providers]
        return {node for node in self.nodes if all(self.starts(name, node) for name in topmost)}

    def hosts(self, name):
        """Return the nodes on which a resource can be online."""
        group = self.members[name].group
        places = self.targets(group) | {self.owners[group]}
        return {node for node in places if self.starts(name, node)}

    def sharing(self):
        """Return the resources that checkpoint the key."""
        return sorted(name for name, member in self.members.items() if member.has_key)

    def collisions(self):
        """Return the common nodes of each colliding pair."""
        pairs = combinations(self.sharing(), 2)
        shared = {pair: self.hosts(pair[0]) & self.hosts(pair[1]) for pair in pairs}
        return {pair: nodes for pair, nodes in shared.items() if nodes}


def draw_sites(random):
    letters = "ABC"[: random.randint(1, 3)]
    sites = [[f"{site}{number}" for number in range(random.randint(2, 3))] for site in letters]
    states = ["Up", "Up", "Up", "Paused", "Down"]
    cluster = Sites({node: random.choice(states) for site in sites for node in site})
    for group in ["Pay", "Bill", "Web"][: random.choice([2, 2, 3])]:
        members = _draw_role(random, group, sites)
        random.shuffle(members)
        cluster.members |= {member.name: member for member in members}
        targets = sorted(cluster.targets(group))
        is_tidy = targets and random.random() < 0.9
        cluster.owners[group] = random.choice(targets if is_tidy else [*cluster.nodes])
    return cluster


def draw_expression(random, names):
    """Split some names into sets of alternatives."""
    sets = []
    for name in names:
        if not sets or random.random() < 0.25:
            sets.append([])
        sets[-1].append(name)
    return sets


def _draw_role(random, group, sites):
    nodes = [node for site in sites for node in site]
    members = []

    def add(name, kind, usual=nodes, needs=()):
        some = random.sample(nodes, random.randint(1, len(nodes)))
        owners = some if random.random() < 0.15 else [*usual]
        members.append(Member(f"{group} {name}", group, kind, owners, [*needs]))
        return members[-1]

    kinds = ["IP Address", "IP Address", "IPv6 Address"]
    addresses = [
        add(f"IP {number}", random.choice(kinds), random.choice([*sites, *sites, nodes])).name
        for number in range(random.randint(1, 3))
    ]
    if random.random() < 0.1:
        addresses.append(add("Tunnel", "IPv6 Tunnel Address", needs=[addresses[:1]]).name)
    if random.random() < 0.1:
        members[0].has_key = True
    name = add("Name", "Network Name", needs=draw_expression(random, addresses))
    service = add("Service", "Generic Service", needs=[[name.name]])
    service.has_key = random.random() < 0.9
    if random.random() < 0.1:
        service.needs.append([addresses[0]])
    if random.random() < 0.3:
        disk = add("Disk", "Physical Disk")
        service.needs += random.choice([[], [[disk.name]]])
    if random.random() < 0.1:
        add("Backup IP", "IP Address", random.choice(sites))
    if random.random() < 0.1:
        add("AG", AVAILABILITY_GROUP, random.choice(sites), [[name.name]])
    return members


def as_design(cluster, *, has_expressions):
    resources = []
    for member in cluster.members.values():
        resource = {"name": member.name, "group": member.group, "type": member.type}
        resource["possible_owners"] = member.owners
        resource["registry_checkpoints"] = [{"key": KEY}] if member.has_key else []
        if has_expressions:
            resource["dependency_sets"] = member.needs
        else:
            resource["dependencies"] = [name for names in member.needs for name in names]
        resources.append(resource)
    groups = [{"name": group, "owner": node} for group, node in cluster.owners.items()]
    design = {"format": "clusckpt-cluster/1", "nodes": [*cluster.nodes], "groups": groups}
    return json.dumps(design | {"resources": resources})


def _objects(cluster):
    members = cluster.members.values()
    return {
        "Nodes": [{"Name": node, "State": state} for node, state in cluster.nodes.items()],
        "Groups": [{"Name": group, "OwnerNode": node} for group, node in cluster.owners.items()],
        "Resources": [
            {"Name": member.name, "OwnerGroup": member.group, "ResourceType": member.type}
            for member in members
        ],
        "Dependencies": [
            {"Resource": member.name, "DependencyExpression": member.expression}
            for member in members
        ],
        "RegistryCheckpoints": [{"Resource": name, "Name": KEY} for name in cluster.sharing()],
        "CryptoCheckpoints": [],
    }


def as_collected(cluster, *, has_expressions):
    objects = _objects(cluster)
    for number, resource in enumerate(objects["Resources"]):
        resource["PossibleOwners"] = cluster.members[resource["Name"]].owners
        resource["Id"] = f"00000000-0000-0000-0000-{number:012}"
    if not has_expressions:
        objects["Dependencies"] = []
    return json.dumps(objects)


def as_pasted(cluster, *, has_expressions):
    objects = _objects(cluster)
    owners = [
        {"ClusterObject": name, "OwnerNodes": "{" + ", ".join(member.owners) + "}"}
        for name, member in cluster.members.items()
    ]
    tables = {
        "Get-ClusterNode": objects["Nodes"],
        "Get-ClusterGroup": objects["Groups"],
        "Get-ClusterResource": objects["Resources"],
        "Get-ClusterResource | Get-ClusterOwnerNode": owners,
        "Get-ClusterCheckpoint": objects["RegistryCheckpoints"],
    }
    if has_expressions:
        tables["Get-ClusterResource | Get-ClusterResourceDependency"] = objects["Dependencies"]
    outputs = (f"PS C:\\> {command}\n\n{_table(rows)}\n\n" for command, rows in tables.items())
    return "".join(outputs) + "PS C:\\> \n"


def _table(rows):
    if not rows:
        return ""
    lines = [[*rows[0]], ["-" * len(title) for title in rows[0]], *(row.values() for row in rows)]
    widths = [max(map(len, column)) for column in zip(*lines, strict=True)]
    return "".join(
        " ".join(map(str.ljust, line, widths, strict=True)).rstrip() + "\n" for line in lines
    )


FORMS = {"output.txt": as_pasted, "collected.json": as_collected, "design.json": as_design}
