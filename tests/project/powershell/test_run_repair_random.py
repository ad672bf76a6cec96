"""On a cluster that differs from the files, a script repairs everything or changes nothing."""

import re
from dataclasses import dataclass
from random import Random

import pytest

import clusckpt
from clusckpt_spec.formats.review import Finding
from tests.support.design.review.design_and_output import plans_in, script_of
from tests.support.powershell.repairs import applied_on
from tests.support.powershell.stale_clusters import (
    CHANGES,
    HARMLESS,
    Layout,
    Member,
    changed,
    drawn_layout,
    overlap,
    written_files,
)
from tests.support.selection import sampled

STALE = "the cluster differs from the reviewed design"
RULE_3 = "would overwrite the data of"


@dataclass
class Case:
    """A script for the `reviewed` cluster, the findings that it repairs, and the `real` cluster."""

    script: str
    repaired: list[Finding]
    has_refusal: bool
    reviewed: Layout
    change: str
    real: Layout


def plain(name):
    """Return a name with plain spaces, as a review of pasted output may spell it."""
    return " ".join(name.split())


def drawn_case(random, folder, changes):
    """Return a case with at least one repair, whose change is not a step of a repair."""
    while True:
        reviewed = drawn_layout(random)
        source = random.choice(["design", "output", "both", "groups"])
        files = written_files(folder, reviewed, source)
        strategy = random.choice(["names", "owners"])
        findings = [f for f in clusckpt.review(files, repair=strategy).findings if f.repair]
        repaired = [finding for finding in findings if not finding.repair.refusal]
        change = random.choice(changes)
        real = changed(random, reviewed, change)
        lists = [new for finding in repaired for new in finding.repair.owners]
        owners = {plain(name): {*member.owners} for name, member in real.members.items()}
        is_step = any(owners[plain(new.resource)] == {*new.after} for new in lists)
        if repaired and not is_step:
            script = script_of(*files, "--repair", strategy)
            return Case(script, repaired, repaired != findings, reviewed, change, real)


def named_nodes(random, script):
    """Return the nodes that a script names, in any order."""
    nodes = sorted({*re.findall(r"\bNode = '(\w+)'", plans_in(script))})
    assert nodes, "the repairs are left out"
    random.shuffle(nodes)
    return nodes


def final_layout(result):
    nodes = {name: group.owner for name, group in result.groups.items()}
    members = {
        name: Member(r.group, r.owners, r.checkpoints) for name, r in result.resources.items()
    }
    return Layout(nodes, members)


def is_part_of(finding, collision):
    return all(
        plain(name) in map(plain, finding.resources)
        and any(overlap(key, root) for root in finding.roots)
        for name, key in collision
    )


def resources_of(collisions):
    return {frozenset(name for name, _ in collision) for collision in collisions}


def assert_complete(case, result):
    final = final_layout(result)
    known = case.reviewed.collisions()
    planned = {pair for pair in known if any(is_part_of(f, pair) for f in case.repaired)}
    remaining = final.collisions() - (known - planned)

    assert planned
    assert planned <= case.real.collisions(), "it repaired a collision that did not exist"
    assert not resources_of(planned) & resources_of(remaining), "a repaired pair still collides"
    assert "NOT FINISHED" not in result.output.rpartition("Running on")[2]
    assert result.status == (1 if case.has_refusal else 0), result.errors
    assert {resource.state for resource in result.resources.values()} == {"Online"}
    for group, node in final.nodes.items():
        assert node in final.hosts(group)
        assert len(final.hosts(group)) >= 2 or final.hosts(group) == case.real.hosts(group)


@pytest.mark.parametrize("seed", sampled(range(300), 1, 2, 7, 11, 12, 15))
def test_a_script_repairs_everything_or_changes_nothing(tmp_path, record_property, seed):
    random = Random(seed)  # noqa: S311 - repeatable
    case = drawn_case(random, tmp_path, [*HARMLESS, *CHANGES])
    nodes = named_nodes(random, case.script)
    result = applied_on(nodes, case.script, case.real.cluster(), case.real.registry())
    record_property("end", "repaired" if result.done else result.errors)

    if result.done:
        assert_complete(case, result)
    else:
        assert (result.status, result.registry) == (1, case.real.registry())
        assert RULE_3 in result.errors or (STALE in result.errors and case.change not in HARMLESS)


@pytest.mark.parametrize("seed", sampled(range(20), 1, 2))
def test_a_rerun_on_any_node_accepts_the_earlier_steps(tmp_path, seed):
    random = Random(seed)  # noqa: S311 - repeatable
    case = drawn_case(random, tmp_path, HARMLESS)
    nodes = [*named_nodes(random, case.script), *named_nodes(random, case.script), "N5"]
    interrupt = f"""$global:Steps = {random.randint(1, 7)}
        $global:StandIn.Hook = {{ if ($global:Steps-- -eq 0) {{ exit 130 }} }}"""
    result = applied_on(nodes, case.script, case.real.cluster(), case.real.registry(), interrupt)

    assert STALE not in result.output
    if result.done or RULE_3 not in result.errors:
        assert_complete(case, result)
