"""Random clusters, printed as PowerShell prints them at a random width.

python -m tests.support.importers.printed_clusters FIRST_SEED COUNT
"""

import json
import sys
from collections import Counter
from copy import deepcopy
from itertools import combinations
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import clusckpt
from clusckpt.files.errors import UnusableInput

PROVIDER = "Microsoft Strong Cryptographic Provider"
NODES = (("N1", "N2", "N3", "N4"), tuple(f"LON-PROD-NODE-{number:02}" for number in range(1, 7)))
GROUPS = (("Fax", "Mail", "Web"), tuple(f"Litware Document Service {end}" for end in "ABC"))
CHECKPOINTS = (
    *(rf"Software\Litware\Document Service\Instances\{end}" for end in ("Alpha", "Alpine", "Beta")),
    *(r"Software\Litware\Document Service", r"Software\Acme", r"System\Acme"),
    *(rf"1\{PROVIDER}\{name}" for name in ("Seal", "Sealant")),
    *(rf"1\{PROVIDER}\Litware-Document-Service-Signing-Key-{end}" for end in "AB"),
    r"24\Microsoft Enhanced RSA and AES Cryptographic Provider\Vault",
)


def draw_cluster(random):
    """Return nodes, and for each resource its group, possible owners and checkpoints."""
    nodes, resources = random.choice(NODES), {}
    for group in random.choice(GROUPS)[: random.choice((2, 2, 3))]:
        limit = random.choice((nodes, nodes[: len(nodes) // 2], nodes[len(nodes) // 2 :]))
        has_disk = random.getrandbits(1)
        name = random.choice((group, f"{group} (service)"))
        resources[name] = {
            "group": group,
            "owners": nodes if has_disk else limit,
            "checkpoints": random.sample(CHECKPOINTS, random.choice((0, 1, 1, 2))),
        }
        if has_disk:
            resources[f"Disk of {group}"] = {"group": group, "owners": limit, "checkpoints": []}
    return {"nodes": nodes, "resources": resources}


def hosts(cluster, group):
    members = (r for r in cluster["resources"].values() if r["group"] == group)
    return sorted(set.intersection(*({*member["owners"]} for member in members)))


def collisions(cluster):
    """The plain definition: one key is under the other, and a node can host both groups."""
    return {
        frozenset((a, b))
        for (a, first), (b, second) in combinations(cluster["resources"].items(), 2)
        if {*hosts(cluster, first["group"])} & {*hosts(cluster, second["group"])}
        for x in first["checkpoints"]
        for y in second["checkpoints"]
        if f"{x}\\".startswith(f"{y}\\") or f"{y}\\".startswith(f"{x}\\")
    }


def owners_of_groups(cluster):
    return {r["group"]: hosts(cluster, r["group"])[0] for r in cluster["resources"].values()}


def design(cluster):
    """Return the cluster as a user would write it by hand."""
    resources = [
        {
            "name": name,
            "group": r["group"],
            "possible_owners": r["owners"],
            "registry_checkpoints": [{"key": c} for c in r["checkpoints"] if not c[0].isdigit()],
            "crypto_checkpoints": [c for c in r["checkpoints"] if c[0].isdigit()],
        }
        for name, r in cluster["resources"].items()
    ]
    groups = [{"name": name, "owner": node} for name, node in owners_of_groups(cluster).items()]
    return json.dumps(
        {
            "format": "clusckpt-cluster/1",
            "nodes": cluster["nodes"],
            "groups": groups,
            "resources": resources,
        }
    )


def table(header, rows, width, *, ellipsis="...", is_even=False, wraps=False):
    """Format rows as Format-Table does.

    With `is_even`, the columns share the width equally. Otherwise each is as wide as its longest
    cell, and the last ones shrink or are dropped. A header is always wrapped, and never cut.
    """
    widths = [max(map(len, column)) for column in zip(header, *rows, strict=True)]
    if is_even:
        widths = [(width + 1) // len(header) - 1] * len(header)
    while (extra := sum(widths) + len(widths) - 1 - width) > 0:
        widths[-1:] = [widths[-1] - extra] if widths[-1] > extra else []

    def lines(row, *, wraps):
        cells = [
            [cell[at : at + size] for at in range(0, len(cell), size)]
            if wraps or len(cell) <= size
            else [cell[: size - len(ellipsis)] + ellipsis if size > len(ellipsis) else cell[:size]]
            for cell, size in zip(row, widths, strict=False)
        ]
        for at in range(max(map(len, cells))):
            parts = ("".join(c[at : at + 1]).ljust(s) for c, s in zip(cells, widths, strict=True))
            yield " ".join(parts).rstrip()

    dashes = ["-" * min(len(name), size) for name, size in zip(header, widths, strict=False)]
    body = (line for row in rows for line in lines(row, wraps=wraps))
    return "\n".join(["", *lines(header, wraps=True), *lines(dashes, wraps=True), *body, "", ""])


class Console:
    """Each method returns a command with its true output."""

    def __init__(self, cluster, random):
        """Each output gets its own width and style."""
        self.cluster, self.resources, self.random = cluster, cluster["resources"], random

    def shown(self, command, header, rows):
        """Return a command and its table."""
        random = self.random
        ellipsis = random.choice(("...", "\N{HORIZONTAL ELLIPSIS}"))
        width = random.choice((79, 119, 4096, random.randrange(30, 140), random.randrange(30, 140)))
        is_even = width < 4096 and random.random() < 0.5
        wraps = random.random() < 0.1
        output = rows and table(
            header, rows, width, ellipsis=ellipsis, is_even=is_even, wraps=wraps
        )
        return f"PS C:\\> {command}\n{output or ''}"

    def nodes(self):
        """List the nodes."""
        rows = [(node, str(n), "Up") for n, node in enumerate(self.cluster["nodes"], 1)]
        return self.shown("Get-ClusterNode", ("Name", "ID", "State"), rows)

    def groups(self):
        """List the groups."""
        rows = [(*pair, "Online") for pair in owners_of_groups(self.cluster).items()]
        return self.shown("Get-ClusterGroup", ("Name", "OwnerNode", "State"), rows)

    def members(self):
        """List the resources with their groups."""
        rows = [(n, "Online", r["group"], "Generic Service") for n, r in self.resources.items()]
        header = "Name", "State", "OwnerGroup", "ResourceType"
        return self.shown("Get-ClusterResource", header, rows)

    def owners(self):
        """List the possible owners."""
        # A list shows four items, unless $FormatEnumerationLimit is raised.
        rows = [
            (name, f"{{{', '.join(r['owners'][:4])}{'...' * bool(r['owners'][4:])}}}")
            for name, r in self.resources.items()
        ]
        command = "Get-ClusterResource | Get-ClusterOwnerNode"
        return self.shown(command, ("ClusterObject", "OwnerNodes"), rows)

    def _checkpoints(self, command, pairs):
        rows = []
        for name, checkpoint in pairs:
            kind, provider, key = (*checkpoint.split("\\", 2), "")[:3]
            is_container = kind.isdigit()
            rows.append((name, provider, kind, key) if is_container else (name, checkpoint, "", ""))
        # Without a view, a table has only the columns of its first row.
        count = self.random.choice((2, 4)) if rows and not rows[0][3] else 4
        header = ("Resource", "Name", "Type", "Key")[:count]
        return self.shown(command, header, [row[:count] for row in rows])

    def checkpoints(self, name=None):
        """List the checkpoints of one resource, or of all."""
        pairs = [
            (own, checkpoint)
            for own, resource in self.resources.items()
            for checkpoint in resource["checkpoints"]
            if name in {None, own}
        ]
        selected = f" -ResourceName '{name}'" if name else ""
        return self._checkpoints(f"Get-ClusterCheckpoint{selected}", pairs)

    def addition(self, name, checkpoint):
        """Add a checkpoint, which prints its row."""
        arguments = f"-RegistryCheckpoint '{checkpoint}'"
        if checkpoint[0].isdigit():
            kind, provider, key = checkpoint.split("\\", 2)
            arguments = (
                f"-CryptoCheckpointName '{provider}' -CryptoCheckpointType {kind} "
                f"-CryptoCheckpointKey '{key}'"
            )
        command = f"Add-ClusterCheckpoint -ResourceName '{name}' {arguments}"
        return self._checkpoints(command, [(name, checkpoint)])

    def inventory(self):
        """Return the outputs that describe the whole cluster."""
        return [self.nodes(), self.groups(), self.members(), self.owners(), self.checkpoints()]


def outdated(cluster, console, random):
    """Return the cluster as it was before one change, and a command whose output shows that."""
    old = deepcopy(cluster)
    name, resource = random.choice([*old["resources"].items()])
    others = [r["group"] for r in old["resources"].values() if r["group"] != resource["group"]]
    change = random.choice(("added", "added", "renamed", "owners", "group"))
    if change in {"added", "renamed"} and resource["checkpoints"]:
        new = resource["checkpoints"].pop()
        if change == "renamed":
            resource["checkpoints"].append(f"{new}2")
        shown = console.checkpoints(), console.checkpoints(name), console.addition(name, new)
        return old, random.choice(shown)
    if change == "group" and name.startswith("Disk"):
        resource["group"] = random.choice(others)
        is_valid = hosts(old, resource["group"])
        return (old, console.members()) if is_valid else (cluster, console.members())
    resource["owners"] = hosts(old, resource["group"])[: random.randint(1, 3)]
    return old, console.owners()


def reviewed(files):
    """Return the exit status, and the pairs of resources that are in one finding."""
    with TemporaryDirectory() as folder:
        paths = [Path(folder, f"{number}.txt") for number in range(len(files))]
        for path, text in zip(paths, files, strict=True):
            path.write_text(text, encoding="utf-8")
        try:
            document = clusckpt.review(*paths)
        except UnusableInput:
            return 2, set()
    pairs = {frozenset(pair) for f in document.findings for pair in combinations(f.resources, 2)}
    return document.status, pairs


def as_files(outputs, random):
    """Users paste everything into one file or several, with or without the last prompt."""
    end = random.choice(("", "PS C:\\> "))
    return [text + end for text in (outputs if random.random() < 0.3 else ["".join(outputs)])]


def passed_collision(seed, reached):
    """Return the files of a cluster with a collision if they get status 0."""
    random = Random(seed)  # noqa: S311 - repeatable
    for _ in range(200):
        cluster = draw_cluster(random)
        console = Console(cluster, random)
        old, output = outdated(cluster, console, random)
        if collisions(cluster) and (seed % 3 == 0 or not collisions(old)):
            break
    else:
        return None
    if seed % 3 == 0:
        files = as_files(console.inventory(), random)
    else:
        # Sometimes the output is pasted without its command.
        output = output.partition("\n")[2] if random.random() < 0.2 else output
        files = [design(old), *as_files([output, console.nodes()][: random.randint(1, 2)], random)]
    status, _ = reviewed(files)
    reached["alone" if seed % 3 == 0 else "beside a design", status] += 1
    return files if status == 0 else None


def lost_finding(seed, reached):
    """Return two inputs if the second only adds true output to the first, and loses a finding."""
    random = Random(seed)  # noqa: S311 - repeatable
    while not collisions(cluster := draw_cluster(random)):
        pass
    console, old = Console(cluster, random), deepcopy(cluster)
    name = random.choice(sorted(random.choice(sorted(collisions(cluster), key=sorted))))
    addition = console.addition(name, old["resources"][name]["checkpoints"].pop())
    command = addition.partition("\n")[0] + "\n"
    written, outputs = random.choice(
        (([design(cluster)], []), ([design(old)], [command]), ([], console.inventory()))
    )
    is_pasted_below = outputs == [command] and random.random() < 0.6
    more = random.choice((*console.inventory(), console.checkpoints(name), addition))
    before = [*written, *filter(None, ["".join(outputs)])]
    if is_pasted_below:
        after = [*written, addition]
    elif random.random() < 0.5:
        after = [*before, more]
    else:
        after = [*written, "".join([*outputs, more])]
    (_, found), (status, kept) = reviewed(before), reviewed(after)
    reached["with a finding" if found else "without a finding", status] += 1
    return (before, after) if found - kept else None


PROPERTIES = passed_collision, lost_finding


def main(first, count):
    """Print the seeds on which each property fails."""
    for check in PROPERTIES:
        reached = Counter()
        failed = [seed for seed in range(first, first + count) if check(seed, reached)]
        sys.stdout.write(f"{check.__name__}: {len(failed)} fail {failed[:30]}; {dict(reached)}\n")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
