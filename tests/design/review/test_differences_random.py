"""One change between a design and its complete output is listed, and hides no collision.

The expected collisions come from a plain comparison of every pair, in each file alone.
"""

import json
from collections import Counter
from copy import deepcopy
from itertools import combinations
from random import Random

import pytest

import clusckpt
from clusckpt.design.review import findings
from tests.support.selection import sampled

NODES = ["N1", "N2", "N3", "N4"]
GROUPS = {"GA": "N1", "GB": "N2", "GC": "N3"}
KEYS = ["Software\\A", "Software\\A\\Sub", "Software\\B", "Software\\C"]
KINDS = ["registry checkpoint", "resource", "disk", "possible owners", "group"]


def some_owners(random, *groups):
    """Each group stays on a node that all its members allow."""
    own = {GROUPS[group] for group in groups}
    return [node for node in NODES if node in own or random.random() < 0.6]


def new_resource(random, group):
    keys = random.sample(KEYS, random.choice((0, 1, 1)))
    return {"group": group, "owners": some_owners(random, group), "keys": keys}


def new_cluster(random, kind):
    """R0 usually shares a key with a resource in another group, so that its owners matter."""
    resources = {f"R{n}": new_resource(random, group) for n, group in enumerate([*GROUPS, "GA"])}
    for name in "R0", "R2":
        if random.random() < 0.7:
            resources[name]["keys"] = KEYS[:1]
    resources["R0"]["owners"] = some_owners(random, "GA", "GB" if kind == "group" else "GA")
    return resources


def with_change(random, resources, kind):
    """Return a copy with one change to the resource R0, or with a new resource."""
    changed = deepcopy(resources)
    first = changed["R0"]
    if kind == "resource":
        changed["New"] = new_resource(random, random.choice([*GROUPS]))
    elif kind == "disk":  # It only limits where its group runs.
        changed["New"] = new_resource(random, "GA") | {"keys": []}
    elif kind == "registry checkpoint":
        first["keys"].append(random.choice([key for key in KEYS if key not in first["keys"]]))
    elif kind == "possible owners":
        first["owners"] = sorted({*first["owners"]} ^ {random.choice(NODES[1:])})
    else:
        first["group"] = "GB"
    return changed


def changed_clusters(random, kind):
    """Yield pairs of a design and a cluster. In half of them, the change affects a collision."""
    for matters in [True, False] * 10:
        while True:
            resources = new_cluster(random, kind)
            changed = with_change(random, resources, kind)
            if (collisions(resources) != collisions(changed)) == matters:
                break
        yield resources, changed
        yield changed, resources


def design_text(resources):
    members = [
        {
            "name": name,
            "group": entry["group"],
            "possible_owners": entry["owners"],
            "registry_checkpoints": [{"key": key} for key in entry["keys"]],
        }
        for name, entry in resources.items()
    ]
    groups = [{"name": name, "owner": owner} for name, owner in GROUPS.items()]
    return json.dumps(
        {"format": "clusckpt-cluster/1", "nodes": NODES, "groups": groups, "resources": members}
    )


def table(command, columns, rows):
    lines = [columns, ["-" * len(name) for name in columns], *rows] if rows else []
    text = "".join("".join(f"{cell:20}" for cell in line).rstrip() + "\n" for line in lines)
    return f"PS C:\\> {command}\n\n{text}\n"


def output_text(resources):
    items = resources.items()
    members = [(name, "Offline", entry["group"], "Generic Service") for name, entry in items]
    owners = [(name, f"{{{', '.join(entry['owners'])}}}") for name, entry in items]
    keys = [(name, key) for name, entry in items for key in entry["keys"]]
    groups = [(name, owner, "Offline") for name, owner in GROUPS.items()]
    tables = [
        table("Get-ClusterNode", ["Name", "State", "Type"], [(n, "Up", "Node") for n in NODES]),
        table("Get-ClusterGroup", ["Name", "OwnerNode", "State"], groups),
        table("Get-ClusterResource", ["Name", "State", "OwnerGroup", "ResourceType"], members),
        table(
            "Get-ClusterResource | Get-ClusterOwnerNode", ["ClusterObject", "OwnerNodes"], owners
        ),
        table("Get-ClusterCheckpoint", ["Resource", "Name"], keys),
    ]
    return "".join(tables) + "PS C:\\> \n"


def collisions(resources):
    """Return each pair of resources with overlapping keys whose groups have a node in common."""
    hosts = {group: {*NODES} for group in GROUPS}
    for entry in resources.values():
        hosts[entry["group"]] &= {*entry["owners"]}
    return {
        frozenset((a, b))
        for (a, first), (b, second) in combinations(resources.items(), 2)
        if hosts[first["group"]] & hosts[second["group"]]
        for key in first["keys"]
        for other in second["keys"]
        if key.startswith(other) or other.startswith(key)
    }


@pytest.mark.parametrize("seed", sampled([0, 1], 0))
@pytest.mark.parametrize("kind", KINDS)
def test_one_change_is_listed_and_no_collision_of_either_file_is_lost(
    tmp_path, monkeypatch, kind, seed
):
    monkeypatch.setattr(findings, "MAX_REPAIRS", 0)  # They would take most of the time.
    random, reached = Random(seed), Counter()  # noqa: S311 - repeatable
    design_path, output_path = tmp_path / "design.json", tmp_path / "output.txt"
    listed_kind, subject = ("resource", "New") if kind in {"resource", "disk"} else (kind, "R0")
    for designed, actual in changed_clusters(random, kind):
        design_path.write_text(design_text(designed), encoding="utf-8")
        output_path.write_text(output_text(actual), encoding="utf-8")
        review = clusckpt.review(random.sample([design_path, output_path], 2))
        today = collisions(actual)

        assert (listed_kind, subject) in [(d.kind, d.subject) for d in review.differences]
        assert {d.subject for d in review.differences} == {subject}
        assert (review.unreadable, review.undecided, review.not_known) == ((), (), ())
        live = [finding for finding in review.findings if finding.conflicts]
        found = [{frozenset(r.resource for r in pair.roots) for pair in f.conflicts} for f in live]
        assert set().union(*found) >= today | collisions(designed)
        assert (review.status == 1) == bool(live)
        for finding, pairs in zip(live, found, strict=True):
            if finding.severity_in_cluster == "none":
                reached["only proposed"] += 1
            else:
                assert not today.isdisjoint(pairs)
        reached["only in the output"] += bool(today - collisions(designed))

    assert min(reached["only proposed"], reached["only in the output"]) >= 3
