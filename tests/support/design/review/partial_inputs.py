"""Draw a true cluster and files that show parts of it, and find its collisions by brute force.

A cluster has the form of `design_and_output`. Nothing here imports the review's analysis.
"""

from copy import deepcopy
from itertools import combinations, product

from tests.support.design.review.containers import addition, random_container, removal, storage
from tests.support.design.review.design_and_output import (
    GROUPS,
    NODES,
    PROMPT,
    containers,
    design_text,
    export_text,
    output_text,
    registry_keys,
    tables,
)

KEYS = ["Software\\A", "Software\\B", "Software\\C"]


def is_one(first, second):
    """Return whether two checkpoints are on one registry key or one container."""
    return storage(first) == storage(second)


def collisions(resources, same=is_one):
    """Return each two resources that have the same key, and a node that both groups can use."""
    found = set()
    for (a, first), (b, second) in combinations(resources.items(), 2):
        members = [r for r in resources.values() if r["group"] in {first["group"], second["group"]}]
        can_meet = any(all(node in member["owners"] for member in members) for node in NODES)
        if can_meet and any(same(*keys) for keys in product(first["keys"], second["keys"])):
            found.add((a, b))
    return found


def disk(random, group):
    """Return a member that restricts its group, but allows the node that the group is on."""
    owners = [node for node in NODES if node == GROUPS[group] or random.random() < 0.4]
    return {"group": group, "owners": owners, "keys": []}


def true_cluster(random):
    """Return a cluster in which each group has a service, and usually a disk."""
    resources = {}
    for group in GROUPS:
        resources[f"App{group}"] = {"group": group, "owners": NODES, "keys": [random.choice(KEYS)]}
        if random.random() < 0.7:
            resources[f"Disk{group}"] = disk(random, group)
    return resources


def cluster_with_containers(random):
    """Return a cluster in which each service has containers, and some have a registry key too."""
    resources = true_cluster(random)
    for group in GROUPS:
        keys = resources[f"App{group}"]["keys"]
        drawn = [random_container(random) for _ in range(random.choice([1, 1, 2]))]
        if random.random() < 0.6:
            keys.clear()
        keys[:0] = {storage(container): container for container in drawn}.values()
    return resources


def without_some_disks(random, resources):
    """Return a design whose only fault is that it omits members."""
    return {name: r for name, r in resources.items() if r["keys"] or random.random() < 0.3}


def inexact_design(random, resources):
    """Return a design that omits disks, and may have one other fault."""
    designed = deepcopy(without_some_disks(random, resources))
    group = random.choice([*GROUPS])
    match random.choice(["none", "role", "service", "key", "owner list", "owners", "new disk"]):
        case "role":
            return {name: entry for name, entry in designed.items() if entry["group"] != group}
        case "service":
            del designed[f"App{group}"]
        case "key":
            designed[f"App{group}"]["keys"] = []
        case "owner list":
            designed[f"App{group}"]["owners"] = None
        case "owners":
            designed[f"App{group}"]["owners"] = [GROUPS[group]]
        case "new disk":
            designed["NewDisk"] = disk(random, group)
    return designed


def partial_output(random, resources):
    """Return the output of some commands, of which some are for one group only."""
    if random.random() < 0.25:  # The shortest useful paste names no node and no group.
        return tables(resources)["checkpoints"] + PROMPT
    scopes = [tables(resources), tables(resources, random.choice([*GROUPS]))]
    commands = random.sample([*scopes[0]], random.choice([1, 1, 2, 3, 4, 5]))
    return "".join(random.choice(scopes)[command] for command in commands) + PROMPT


def installer(random, resources):
    """Return a script with one command, and the cluster after it has run."""
    after = deepcopy(resources)
    group = random.choice([*GROUPS])
    name = f"App{group}"
    service = after[name]
    match random.choice(["add", "add", "remove", "owners"]):
        case "add":
            key = random.choice([key for key in KEYS if key not in service["keys"]])
            if containers(service):
                key = random_container(random)
            service["keys"].append(key)
            command = addition(name, key)
        case "remove" if not registry_keys(service):
            service["keys"].clear()
            listing = f"Get-ClusterCheckpoint -ResourceName {name} -CryptoCheckpoint"
            command = f"{listing} | Remove-ClusterCheckpoint -Force"
        case "remove":
            command = f'cluster.exe res {name} /removecheckpoints:"{service["keys"].pop()}"'
        case _:
            service["owners"] = disk(random, group)["owners"]
            command = f"Set-ClusterOwnerNode -Resource {name} -Owners {','.join(service['owners'])}"
    return f"{command}\n", after


WHOLE_FORMS = {
    "design": ("design.json", design_text),
    "JSON": ("export.json", export_text),
    "output": ("cluster.txt", output_text),
}


def whole_files(random, folder, resources, form):
    """Write files that show all of a cluster, in one of `WHOLE_FORMS` or with a "script".

    The script adds the checkpoints of one service. Beside a design, it first removes a container
    that would collide.
    """
    before = deepcopy(resources)
    texts = {}
    if form == "script":
        form = random.choice([*WHOLE_FORMS])
        adding, holding = (f"App{group}" for group in random.sample([*GROUPS], 2))
        keys, before[adding]["keys"] = before[adding]["keys"], []
        commands = [addition(adding, key) for key in keys]
        moved = keys[0]._replace(hidden="")
        providers = {container.provider for container in containers(before[holding])}
        if form == "design" and moved.provider not in providers:
            before[holding]["keys"].append(moved)
            commands.insert(0, removal(random, holding, moved))
        texts["install.ps1"] = "\n".join(commands) + "\n"
    name, text_of = WHOLE_FORMS[form]
    texts = {name: text_of(before), **texts}
    for name, text in texts.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [folder / name for name in texts]


def written_files(folder, designed, output="", script=""):
    """Write those of a design, output and an installer that are not empty, and return the paths."""
    groups = dict.fromkeys(entry["group"] for entry in designed.values())
    design = design_text(designed, groups) if designed else ""
    texts = {"design.json": design, "cluster.txt": output, "install.ps1": script}
    for name, text in texts.items():
        (folder / name).write_text(text, encoding="utf-8")
    return [folder / name for name, text in texts.items() if text]
