"""Changes between a design and its complete output are listed, and hide nothing of either.

The expected collisions come from a plain comparison of every pair, in each file alone.
"""

from collections import Counter
from copy import deepcopy
from itertools import combinations, product
from random import Random

import pytest

import clusckpt
from clusckpt.design.repairs import RepairStrategy
from clusckpt.design.review import ReviewOptions, document_of, findings, read_design, review_design
from clusckpt.design.review.formats.powershell import repair_script
from tests.support.design.review.design_and_output import (
    GROUPS,
    NODES,
    design_text,
    output_text,
    plans_in,
)

KEYS = ["Software\\A", "Software\\A\\Sub", "Software\\B", "Software\\C"]
WARNED_KEYS = ["System\\CurrentControlSet\\Services\\Acme", "Cluster\\Acme"]
SEVERITIES = ["now", "one-failure", "two-failures"]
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


def meetings(resources):
    """Yield each two checkpoints that overlap, with the failures that bring them to one node."""
    hosts = {group: {*NODES} for group in GROUPS}
    for entry in resources.values():
        hosts[entry["group"]] &= {*entry["owners"]}
    for (a, first), (b, second) in combinations(resources.items(), 2):
        owners = {GROUPS[first["group"]], GROUPS[second["group"]]}
        common = hosts[first["group"]] & hosts[second["group"]]
        for key, other in product(first["keys"], second["keys"]):
            if common and all(map(str.__eq__, key.split("\\"), other.split("\\"), strict=False)):
                yield {(a, key), (b, other)}, min(len(owners - {node}) for node in common)


def collisions(resources):
    return {frozenset(name for name, _ in pair) for pair, _ in meetings(resources)}


def checkpoints(finding):
    return {(root.resource, root.given) for pair in finding.conflicts for root in pair.roots}


def severity(resources, finding):
    """Return the severity that the checkpoints of a finding have in one cluster, if any."""
    counts = [count for pair, count in meetings(resources) if pair <= checkpoints(finding)]
    return SEVERITIES[min(counts)] if counts else None


@pytest.mark.long(keep=["possible owners-0"])
@pytest.mark.parametrize("seed", [0, 1])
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

        # A design without any checkpoint in a group says nothing about that group's checkpoints.
        members = [own for own in designed.values() if own["group"] == designed["R0"]["group"]]
        if kind == "registry checkpoint" and not any(own["keys"] for own in members):
            assert review.differences == ()
        else:
            assert (listed_kind, subject) in [(d.kind, d.subject) for d in review.differences]
            assert {d.subject for d in review.differences} == {subject}
        assert (review.unreadable, review.undecided, review.not_known) == ((), (), ())
        live = [finding for finding in review.findings if finding.conflicts]
        found = [{frozenset(r.resource for r in pair.roots) for pair in f.conflicts} for f in live]
        assert set().union(*found) >= today | collisions(designed)
        assert (review.status == 1) == bool(live)
        for finding in live:
            if finding.severity_in_cluster == "none":
                reached["only proposed"] += 1
            assert (finding.severity_in_cluster == "none") == (severity(actual, finding) is None)
        reached["only in the output"] += bool(today - collisions(designed))

    assert min(reached["only proposed"], reached["only in the output"]) >= 3


def with_changes(random, resources):
    """Return a copy with one to three changes, to any resources."""
    changed = deepcopy(resources)
    for number in range(random.randint(1, 3)):
        name = random.choice([*changed])
        entry = changed[name]
        match random.choice(["add", "remove", "key", "warned key", "move key", "owners", "group"]):
            case "add":
                changed[f"New{number}"] = new_resource(random, random.choice([*GROUPS]))
            case "remove":
                del changed[name]
            case "key":
                entry["keys"] = sorted({*entry["keys"]} ^ {random.choice(KEYS)})
            case "warned key":
                entry["keys"] = sorted({*entry["keys"], random.choice(WARNED_KEYS)})
            case "move key":
                other = random.choice([*changed.values()])
                entry["keys"], other["keys"] = other["keys"], entry["keys"]
            case "owners":
                entry["owners"] = some_owners(random, entry["group"])
            case "group":
                entry["group"] = random.choice([*GROUPS])
                entry["owners"] = sorted({*entry["owners"], GROUPS[entry["group"]]})
    return changed


def reviewed(paths, strategy):
    review = review_design(read_design(paths), ReviewOptions(strategy=strategy))
    document = document_of(review)
    assert document.errors == ()
    return document, plans_in(repair_script(review, document))


def warnings(document):
    return {(advice.id, place) for advice in document.advice for place in advice.places}


def assert_true_of_each_cluster(finding, designed, actual):
    today = severity(actual, finding)
    with_keys = {own["group"] for own in designed.values() if own["keys"]}
    # A group keeps its checkpoints if the design lists none in it.
    kept = {
        name: own | {"keys": actual[name]["keys"]}
        for name, own in designed.items()
        if name in actual and own["group"] not in with_keys
    }
    applied = severity(actual | designed | kept, finding)
    alone = severity(designed, finding)
    conditions = {None: today, "applied": applied, "design alone": alone}
    expected = (name for name, own in conditions.items() if own == finding.severity)
    real_pairs = [pair for pair, _ in meetings(actual)]

    assert (finding.severity_in_cluster or finding.severity) == (today or "none")
    assert finding.condition == next(expected, "partly applied")
    assert finding.differences or finding.condition is None
    for pair in finding.conflicts:
        assert pair.proposed == ({(r.resource, r.given) for r in pair.roots} not in real_pairs)
    for name in finding.repair.names:
        assert name.in_design == (
            name.before not in actual.get(name.resource, {"keys": []})["keys"]
        )
    if today is None:
        assert finding.repair.commands == ()
        assert all(change.in_design for change in (*finding.repair.names, *finding.repair.owners))


def with_repair(designed, repair):
    changed = deepcopy(designed)
    for name in repair.names:
        keys = changed[name.resource]["keys"]
        keys[keys.index(name.before)] = name.after
    for owners in repair.owners:
        changed[owners.resource]["owners"] = owners.after
    return changed


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("seed", [0, 1, 2])
def test_up_to_three_changes_keep_the_script_warnings_and_severities_of_each_file(tmp_path, seed):
    random, reached = Random(seed), Counter()  # noqa: S311 - repeatable
    paths = [tmp_path / "design.json", tmp_path / "output.txt"]
    for strategy in [*RepairStrategy] * 20:
        resources = new_cluster(random, "any")
        designed, actual = random.sample([resources, with_changes(random, resources)], 2)
        paths[0].write_text(design_text(designed), encoding="utf-8")
        paths[1].write_text(output_text(actual), encoding="utf-8")
        both, steps = reviewed(random.sample(paths, 2), strategy)
        design, _ = reviewed(paths[:1], strategy)
        output, real_steps = reviewed(paths[1:], strategy)
        live = [finding for finding in both.findings if finding.conflicts]

        assert steps == real_steps
        assert warnings(both) >= warnings(design) | warnings(output)
        for own in (f for f in (*design.findings, *output.findings) if f.conflicts):
            (finding,) = (f for f in live if checkpoints(f) >= checkpoints(own))
            assert SEVERITIES.index(finding.severity) <= SEVERITIES.index(own.severity)
        for finding in live:
            assert_true_of_each_cluster(finding, designed, actual)
            if len(live) == 1 and not (finding.repair.refusal or finding.repair.commands):
                assert collisions(with_repair(actual | designed, finding.repair)) == set()
            reached["partly real"] += bool(finding.resources_in_cluster)
            reached["only proposed"] += finding.severity_in_cluster == "none"
        reached["steps"] += bool(steps)
        reached["warnings differ"] += warnings(design) != warnings(output)

    assert min(reached.values()) >= 1, reached
