"""Write one small cluster as a design or as console output, and find the samples that have both."""

import json
from pathlib import Path

from tests.support.commands import run

SAMPLES = Path(__file__).parents[3] / "data" / "real-cluster"
NODES = ["N1", "N2", "N3", "N4"]
GROUPS = {"GA": "N1", "GB": "N2", "GC": "N3"}
PROMPT = "PS C:\\> \n"
LEFT_OUT = SAMPLES.parent / "left-out"


def sample(name):
    """Return the design and the output of a sample."""
    return [next((SAMPLES / name).glob(f"{stem}.*")) for stem in ("design", "cluster")]


def left_out(name):
    """Return the design, the output and the installer of a sample, as far as it has them."""
    paths = (LEFT_OUT / name / file for file in ("design.yaml", "cluster.txt", "install.ps1"))
    return [path for path in paths if path.exists()]


def script_of(*arguments):
    """Return the repair script for some files and options."""
    return run("review", *arguments, "--format", "powershell").stdout


def plans_in(script):
    """Return the steps of a repair script with their guards and their undo, or "" for none."""
    plans = script.partition("\n$Plans = ")[2].partition("\n$Unrepaired = ")[0]
    return "" if plans.startswith("@()") else plans


def design_text(resources, groups=GROUPS):
    """Return a design. Each resource is a name with its "group", "owners" and "keys"."""
    members = [
        {
            "name": name,
            "group": entry["group"],
            "type": "Generic Service",
            "possible_owners": entry["owners"],
            "registry_checkpoints": [{"key": key} for key in entry["keys"]],
        }
        for name, entry in resources.items()
    ]
    groups = [{"name": name, "owner": GROUPS[name]} for name in groups]
    return json.dumps(
        {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups, "resources": members}
    )


def table(command, columns, rows):
    """Return a command at its prompt, with the table that it prints."""
    lines = [columns, ["-" * len(name) for name in columns], *rows] if rows else []
    text = "".join("".join(f"{cell:19} " for cell in line).rstrip() + "\n" for line in lines)
    return f"PS C:\\> {command}\n\n{text}\n"


def output_text(resources):
    """Return the complete console output of the same resources."""
    return "".join(tables(resources).values()) + PROMPT


def tables(resources, group=""):
    """Return each command with its output, for the whole cluster or for one group."""
    items = [(name, entry) for name, entry in resources.items() if group in {"", entry["group"]}]
    members = [(name, "Offline", entry["group"], "Generic Service") for name, entry in items]
    owners = [(name, f"{{{', '.join(entry['owners'])}}}") for name, entry in items]
    keys = [(name, key) for name, entry in items for key in entry["keys"]]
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
        "checkpoints": table(get_keys, ["Resource", "Name"], keys),
    }
