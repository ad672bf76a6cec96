"""Write one small cluster as a design or as console output, and find the samples that have both."""

import json

from tests.support.commands import run
from tests.support.samples import TEST_DATA, matching

SAMPLES = TEST_DATA / "cluster-output/with-proposed-design"
NODES = ["N1", "N2", "N3", "N4"]
GROUPS = {"GA": "N1", "GB": "N2", "GC": "N3"}
PROMPT = "PS C:\\> \n"
CHECKPOINT_COLUMNS = ["Resource", "Name", "Type", "Key"]
COMPLETED = TEST_DATA / "cluster-output/completed-by-design"
_SAME_FILE = {
    SAMPLES / "script-absent-resource/cluster.txt": "baseline",
    SAMPLES / "view-from-design/cluster.txt": "baseline",
    SAMPLES / "new-node/design.yaml": "baseline",
    SAMPLES / "sides-swapped/design.yaml": "baseline",
    SAMPLES / "repairs-the-running-one/cluster.txt": "installer",
    SAMPLES / "unplanned-checkpoint/cluster.txt": "regrouped",
    COMPLETED / "installer-crash/cluster.txt": "diff-advice",
    COMPLETED / "proposed-member/whole-cluster.txt": "full-names",
    COMPLETED / "unseen-disks/design.yaml": "last-node",
    COMPLETED / "unseen-disks/cluster.txt": "proposed-member",
}
"""For a file that two samples share, the sample whose folder has it."""


def files_of(folder):
    """Return the files of a sample by name, with those that it shares with another sample."""
    files = {path.name: path for path in matching(folder, "*")}
    for path, other in _SAME_FILE.items():
        if path.parent == folder:
            files[path.name] = folder.with_name(other) / path.name
    return files


def sample(name):
    """Return the design and the output of a sample."""
    by_stem = {path.stem: path for path in files_of(SAMPLES / name).values()}
    return [by_stem["design"], by_stem["cluster"]]


def completed_by_design(name):
    """Return the design, the output and the installer of a sample, as far as it has them."""
    files = files_of(COMPLETED / name)
    return [files[file] for file in ("design.yaml", "cluster.txt", "install.ps1") if file in files]


def script_of(*arguments):
    """Return the repair script for some files and options."""
    return run("review", *arguments, "--format", "powershell").stdout


def plans_in(script):
    """Return the steps of a repair script with their guards and their undo, or "" for none."""
    plans = script.partition("\n$Plans = ")[2].partition("\n$Unrepaired = ")[0]
    return "" if plans.startswith("@()") else plans


def registry_keys(entry):
    """Return the checkpoints of a resource that are registry keys."""
    return [key for key in entry["keys"] if isinstance(key, str)]


def containers(entry):
    """Return the checkpoints of a resource that are key containers."""
    return [key for key in entry["keys"] if not isinstance(key, str)]


def design_text(resources, groups=GROUPS):
    """Return a design. Each resource is a name with its "group", "owners" and "keys".

    A key is a string, or a `Container`.
    """
    members = [
        {
            "name": name,
            "group": entry["group"],
            "type": "Generic Service",
            "possible_owners": entry["owners"],
            "registry_checkpoints": [{"key": key} for key in registry_keys(entry)],
        }
        | ({"crypto_checkpoints": [*map(str, containers(entry))]} if containers(entry) else {})
        for name, entry in resources.items()
    ]
    groups = [{"name": name, "owner": GROUPS[name]} for name in groups]
    return json.dumps(
        {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups, "resources": members}
    )


def export_text(resources):
    """Return the same resources as the collector script exports them."""
    items = resources.items()
    export = {
        "Nodes": [{"Cluster": "LAB", "Name": node, "State": "Up"} for node in NODES],
        "Groups": [
            {"Name": name, "OwnerNode": owner, "PreferredOwners": []}
            for name, owner in GROUPS.items()
        ],
        "Resources": [
            {
                "Name": name,
                "ResourceType": "Generic Service",
                "OwnerGroup": entry["group"],
                "PossibleOwners": entry["owners"],
            }
            for name, entry in items
        ],
        "Dependencies": [{"Resource": name, "DependencyExpression": ""} for name in resources],
        "RegistryCheckpoints": [
            {"Resource": name, "Name": key} for name, entry in items for key in registry_keys(entry)
        ],
        "CryptoCheckpoints": [
            dict(zip(CHECKPOINT_COLUMNS, (name, *container.columns), strict=True))
            for name, entry in items
            for container in containers(entry)
        ],
    }
    return json.dumps(export)


def checkpoint_listing(command, items):
    """Return a table of checkpoints, or a list if the Name of one is blank."""
    keys = [(name, key) for name, entry in items for key in registry_keys(entry)]
    rows = [(name, *key.columns) for name, entry in items for key in containers(entry)]
    if all(provider for _, provider, *_ in rows):
        columns = CHECKPOINT_COLUMNS if rows else CHECKPOINT_COLUMNS[:2]
        return table(command, columns, [*keys, *rows])
    objects = (zip(CHECKPOINT_COLUMNS, row, strict=False) for row in (*keys, *rows))
    text = "\n".join("".join(f"{name:8} : {cell}\n" for name, cell in row) for row in objects)
    return f"PS C:\\> {command} | Format-List *\n\n{text}\n"


def table(command, columns, rows):
    """Return a command at its prompt, with the table that it prints."""
    lines = [columns, ["-" * len(name) for name in columns], *rows] if rows else []
    width = max([19, *(len(cell) for row in rows for cell in row)])
    text = "".join("".join(f"{cell:{width}} " for cell in line).rstrip() + "\n" for line in lines)
    return f"PS C:\\> {command}\n\n{text}\n"


def output_text(resources):
    """Return the complete console output of the same resources."""
    command = "Get-ClusterResource | Get-ClusterResourceDependency"
    rows = [(name, "") for name in resources]
    dependencies = table(command, ["Resource", "DependencyExpression"], rows)
    return "".join(tables(resources).values()) + dependencies + PROMPT


def tables(resources, group=""):
    """Return each command with its output, for the whole cluster or for one group."""
    items = [(name, entry) for name, entry in resources.items() if group in {"", entry["group"]}]
    members = [(name, "Offline", entry["group"], "Generic Service") for name, entry in items]
    owners = [(name, f"{{{', '.join(entry['owners'])}}}") for name, entry in items]
    groups = [(name, owner, "Offline") for name, owner in GROUPS.items() if group in {"", name}]
    nodes = [(node, "Up", "Node") for node in NODES]
    get_groups = f"Get-ClusterGroup {group}".strip()
    get_members = f"{get_groups} | Get-ClusterResource" if group else "Get-ClusterResource"
    get_keys = f"{get_members} | Get-ClusterCheckpoint" if group else "Get-ClusterCheckpoint"
    get_owners = f"{get_members} | Get-ClusterOwnerNode"
    return {
        "nodes": table("Get-ClusterNode", ["Name", "State", "Type"], nodes),
        "groups": table(get_groups, ["Name", "OwnerNode", "State"], groups),
        "resources": table(get_members, ["Name", "State", "OwnerGroup", "ResourceType"], members),
        "owners": table(get_owners, ["ClusterObject", "OwnerNodes"], owners),
        "checkpoints": checkpoint_listing(get_keys, items),
    }
