"""Random clusters, printed by PowerShell at a random width and in a random style.

python -m tests.support.importers.printed_clusters FIRST_SEED COUNT
"""

import json
import sys
from collections import Counter
from copy import deepcopy
from functools import partial
from itertools import combinations
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.importers.powershell.columns import PRINT_IN_FULL
from tests.support.importers.printed_tables import ELLIPSIS, table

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
INVENTORY = "nodes", "groups", "members", "owners", "checkpoints"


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


class Console:
    """Each method returns a command with its true output."""

    def __init__(self, cluster, random, *, is_advised=False):
        """Each output gets its own width and style, or else the one that reports advise."""
        self.cluster, self.resources, self.random = cluster, cluster["resources"], random
        self.is_advised, self.is_old = is_advised, random.random() < 0.5

    def shown(self, command, header, rows):
        """Return a command and its table."""
        random, columns = self.random, f"Format-Table {', '.join(header)}"
        if self.is_advised:
            width, style = 4096, {"options": ["AutoSize"]}
            is_mixed = header[-1] == "Key"
            command += f" | {PRINT_IN_FULL.replace('Format-Table', columns, is_mixed)}"
        else:
            width = random.choice((79, 119, 4096, *(random.randrange(30, 140) for _ in "12")))
            chances = {"AutoSize": 0.15, "Wrap": 0.15, "HideTableHeaders": 0.07}
            options = [name for name, chance in chances.items() if random.random() < chance]
            is_even = width < 4096 and "AutoSize" not in options and random.random() < 0.35
            is_named = random.random() < 0.4
            style = {"options": options, "is_even": is_even, "is_named": is_named}
            if rows[1:] and not is_even and random.random() < 0.15:
                style["pause"] = random.randrange(1, len(rows))
            if options or is_named:
                stage = columns if is_named else "Format-Table"
                command += f" | {' -'.join((stage, *options))}"
        output = table(header, rows, width, is_old=self.is_old, **style) if rows else ""
        return f"PS C:\\> {command}\n{output}"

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
        limit, more = 9 if self.is_advised else 4, "..." if self.is_old else ELLIPSIS
        rows = [
            (name, f"{{{', '.join(r['owners'][:limit])}{more * bool(r['owners'][limit:])}}}")
            for name, r in self.resources.items()
        ]
        command = "$FormatEnumerationLimit = -1; " * self.is_advised
        command += "Get-ClusterResource | Get-ClusterOwnerNode"
        return self.shown(command, ("ClusterObject", "OwnerNodes"), rows)

    def _checkpoints(self, command, pairs):
        rows = []
        for name, checkpoint in pairs:
            kind, provider, key = (*checkpoint.split("\\", 2), "")[:3]
            cells = (provider, int(kind), key) if kind.isdigit() else (checkpoint, "", "")
            rows.append((name, *cells))
        return self.shown(command, ("Resource", "Name", "Type", "Key"), rows)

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
        return [getattr(self, name)() for name in INVENTORY]


def outdated(cluster, console, random):
    """Return the cluster as it was before one change, and a function that prints that change."""
    old = deepcopy(cluster)
    name, resource = random.choice([*old["resources"].items()])
    others = [r["group"] for r in old["resources"].values() if r["group"] != resource["group"]]
    change = random.choice(("added", "added", "renamed", "owners", "group"))
    if change in {"added", "renamed"} and resource["checkpoints"]:
        new = resource["checkpoints"].pop()
        if change == "renamed":
            resource["checkpoints"].append(f"{new}2")
        shown = partial(console.checkpoints, name), partial(console.addition, name, new)
        return old, random.choice((console.checkpoints, *shown))
    if change == "group" and name.startswith("Disk"):
        resource["group"] = random.choice(others)
        is_valid = hosts(old, resource["group"])
        return old if is_valid else cluster, console.members
    resource["owners"] = hosts(old, resource["group"])[: random.randint(1, 3)]
    return old, console.owners


def document_of(files):
    """Return the review of some texts, or None if they cannot be used."""
    with TemporaryDirectory() as folder:
        paths = [Path(folder, f"{number}.txt") for number in range(len(files))]
        for path, text in zip(paths, files, strict=True):
            path.write_text(text, encoding="utf-8")
        try:
            return clusckpt.review(*paths)
        except UnusableInput:
            return None


def reviewed(files):
    """Return the exit status, and the pairs of resources that are in one finding."""
    if (document := document_of(files)) is None:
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
        old, show = outdated(cluster, console, random)
        if collisions(cluster) and (seed % 3 == 0 or not collisions(old)):
            break
    else:
        return None
    if seed % 3 == 0:
        files = as_files(console.inventory(), random)
    else:
        # Sometimes the output is pasted without its command.
        output = show().partition("\n")[2] if random.random() < 0.2 else show()
        outputs = [output, console.nodes()] if random.random() < 0.5 else [output]
        files = [design(old), *as_files(outputs, random)]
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
        (([design(cluster)], []), ([design(old)], [command]), ([], []))
    )
    outputs = outputs if written else console.inventory()
    is_pasted_below = outputs == [command] and random.random() < 0.6
    whole = [getattr(console, kind) for kind in INVENTORY]
    more = random.choice((*whole, partial(console.checkpoints, name), lambda: addition))()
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


def false_claim(seed, reached):
    """Return true output if its review has a false finding, or a name that the cluster lacks."""
    random = Random(seed)  # noqa: S311 - repeatable
    cluster = draw_cluster(random)
    console = Console(cluster, random)
    if seed % 2:
        files = as_files(console.inventory(), random)
    else:
        shown = [getattr(console, kind)() for kind in random.sample(INVENTORY[2:], 2)]
        files = [design(cluster), *as_files(shown, random)]
    document = document_of(files)
    reached[2 if document is None else document.status] += 1
    if document is None:
        return None
    anywhere = {n: r | {"owners": cluster["nodes"]} for n, r in cluster["resources"].items()}
    for finding in document.findings:
        needs_other_owners = finding.severity == "owner-change"
        true = collisions({"resources": anywhere} if needs_other_owners else cluster)
        if not all(
            any(n in p and p <= {*finding.resources} for p in true) for n in finding.resources
        ):
            return files
    named = {*document.free, *(name for part in document.not_known for name in part.resources)}
    return None if named <= {*cluster["resources"]} else files


def useless_advice(seed, reached):
    """Return output in a random style if it changes the review of the same output in full."""
    random = Random(seed)  # noqa: S311 - repeatable
    cluster = draw_cluster(random)
    while seed % 3 and collisions(cluster):
        cluster = draw_cluster(random)
    console, advised = Console(cluster, random), Console(cluster, random, is_advised=True)
    kind = random.choice((*INVENTORY, *INVENTORY[2:]))
    first, again = (f"{getattr(shown, kind)()}PS C:\\> " for shown in (console, advised))
    others = [getattr(advised, other)() for other in INVENTORY if other != kind] if seed % 2 else []
    rest = ["".join(others) + "PS C:\\> " if others else design(cluster)]
    wanted = reviewed([*rest, again])
    reached["helps" if reviewed([*rest, first]) != wanted else "not needed"] += 1
    files = [*rest, *random.choice(([first, again], [first.removesuffix("PS C:\\> ") + again]))]
    return None if reviewed(files) == wanted else files


PROPERTIES = passed_collision, lost_finding, false_claim, useless_advice


def main(first, count):
    """Print the seeds on which each property fails."""
    for check in PROPERTIES:
        reached = Counter()
        failed = [seed for seed in range(first, first + count) if check(seed, reached)]
        sys.stdout.write(f"{check.__name__}: {len(failed)} fail {failed[:30]}; {dict(reached)}\n")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
