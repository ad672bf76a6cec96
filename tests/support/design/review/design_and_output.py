"""Write one small cluster as a design or as console output, and find the samples that have both."""

import json
from pathlib import Path

from tests.support.commands import run

SAMPLES = Path(__file__).parents[3] / "data" / "real-cluster"
NODES = ["N1", "N2", "N3", "N4"]
GROUPS = {"GA": "N1", "GB": "N2", "GC": "N3"}


def sample(name):
    """Return the design and the output of a sample."""
    return [next((SAMPLES / name).glob(f"{stem}.*")) for stem in ("design", "cluster")]


def script_of(*arguments):
    """Return the repair script for some files and options."""
    return run("review", *arguments, "--format", "powershell").stdout


def plans_in(script):
    """Return the steps of a repair script with their guards and their undo, or "" for none."""
    plans = script.partition("\n$Plans = ")[2].partition("\n$Unrepaired = ")[0]
    return "" if plans.startswith("@()") else plans


def design_text(resources):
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
    groups = [{"name": name, "owner": owner} for name, owner in GROUPS.items()]
    return json.dumps(
        {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups, "resources": members}
    )


def _table(command, columns, rows):
    lines = [columns, ["-" * len(name) for name in columns], *rows] if rows else []
    text = "".join("".join(f"{cell:19} " for cell in line).rstrip() + "\n" for line in lines)
    return f"PS C:\\> {command}\n\n{text}\n"


def output_text(resources):
    """Return the complete console output of the same resources."""
    items = resources.items()
    members = [(name, "Offline", entry["group"], "Generic Service") for name, entry in items]
    owners = [(name, f"{{{', '.join(entry['owners'])}}}") for name, entry in items]
    keys = [(name, key) for name, entry in items for key in entry["keys"]]
    groups = [(name, owner, "Offline") for name, owner in GROUPS.items()]
    tables = [
        _table("Get-ClusterNode", ["Name", "State", "Type"], [(n, "Up", "Node") for n in NODES]),
        _table("Get-ClusterGroup", ["Name", "OwnerNode", "State"], groups),
        _table("Get-ClusterResource", ["Name", "State", "OwnerGroup", "ResourceType"], members),
        _table(
            "Get-ClusterResource | Get-ClusterOwnerNode", ["ClusterObject", "OwnerNodes"], owners
        ),
        _table("Get-ClusterCheckpoint", ["Resource", "Name"], keys),
    ]
    return "".join(tables) + "PS C:\\> \n"
