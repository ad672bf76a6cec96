"""On a cluster that differs from the files, a script repairs everything or changes nothing.

The clusters have "or" dependencies, paused and down nodes, failed members and offline roles.
"""

import re
from dataclasses import dataclass, replace
from random import Random

import pytest

import clusckpt
from clusckpt_spec.formats.review import Finding
from tests.support.design.review.design_and_output import plans_in, script_of
from tests.support.powershell.conditions import Conditions, drawn_conditions, run_under
from tests.support.powershell.repairs import for_mock
from tests.support.powershell.stale_clusters import (
    AVAILABILITY_GROUP,
    CHANGES,
    HARMLESS,
    NODES,
    Layout,
    changed,
    drawn_layout,
    overlap,
    written_files,
)

STALE = "the cluster differs from the reviewed design"
RULE_3 = "would overwrite the data of"
REASON = re.compile(r"(?:because|and) (.+?) (?:is paused|is down|has failed|is not a possible)")


@dataclass
class Case:
    """A script for the `reviewed` cluster, the findings that it repairs, and the `real` cluster."""

    script: str
    repaired: list[Finding]
    has_refusal: bool
    reviewed: Layout
    change: str
    real: Layout
    conditions: Conditions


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
            script = for_mock(script_of(*files, "--repair", strategy))
            conditions = drawn_conditions(random, real)
            return Case(script, repaired, repaired != findings, reviewed, change, real, conditions)


def named_nodes(random, case):
    """Return the nodes that a script names, in any order."""
    nodes = sorted({*re.findall(r"\bNode = '(\w+)'", plans_in(case.script))})
    assert nodes, "the repairs are left out"
    random.shuffle(nodes)
    # Nobody can log on to a node that is down.
    spare = min(case.real.nodes.values())
    return [spare if case.conditions.nodes.get(node) == "Down" else node for node in nodes]


def applied(case, nodes, setup="", option=""):
    """Run the script on some nodes. In the last run, the operator starts nothing further."""
    *first, last = (f"Enter-Node {node}" for node in nodes)
    steps = [f"{log_on}; Invoke-Ignoring {option}" for log_on in first]
    steps.append(f"{last}; $Consent = 'no'; & $repair -Apply {option}")
    return run_under(case.conditions, case.real, case.script, setup, *steps)


def final_layout(case, result):
    nodes = {name: group.owner for name, group in result.groups.items()}
    members = {
        name: replace(case.real.members[name], owners=r.owners, keys=r.checkpoints)
        for name, r in result.resources.items()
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


def real_name(case, name):
    return next(real for real in case.real.members if plain(real) == plain(name))


def renamed_resources(case):
    return {real_name(case, new.resource) for f in case.repaired for new in f.repair.names}


def restart_obstacles(case):
    """Yield the nodes and failed members that keep a renamed resource from starting again."""
    real = case.real
    failed = case.conditions.failed
    for name in renamed_resources(case):
        node = real.nodes[real.members[name].group]
        if name in case.conditions.online(real) and node in case.conditions.nodes:
            yield node
        if not real.can_start(name, node, failed):
            needed = {name, *real.providers([name])}
            yield from failed & needed
            # The address of another site cannot replace one that has failed.
            if any(node not in real.members[member].owners for member in needed):
                yield node


def narrowed_groups(case):
    """Return the nodes that the review leaves to each group whose lists it changes."""
    kept = {}
    for new in (new for finding in case.repaired for new in finding.repair.owners):
        group = case.reviewed.members[real_name(case, new.resource)].group
        kept[group] = kept.get(group, case.reviewed.hosts(group)) & {*new.after}
    return kept


def move_obstacles(case):
    """Yield the nodes and failed members that leave a group without a target."""
    real = case.real
    failed = case.conditions.failed
    for group, kept in narrowed_groups(case).items():
        online = case.conditions.online(real) & real.names_in(group)
        topmost = online - {n for name in online for ns in real.members[name].needs for n in ns}
        up = kept - case.conditions.nodes.keys()
        usable = [node for node in up if all(real.can_start(n, node, failed) for n in topmost)]
        if real.nodes[group] not in kept and not usable:
            yield from kept
            yield from failed & real.providers(online)


def narrows_availability_group(case):
    members = case.real.members.values()
    return any(m.type == AVAILABILITY_GROUP and m.group in narrowed_groups(case) for m in members)


def assert_rightly_refused(case, result):
    assert (result.status, result.registry) == (1, case.real.registry())
    assert "Next, on" not in result.output, "it advises a rerun that cannot help"
    if STALE in result.errors:
        assert case.change not in {*HARMLESS, "availability group"}, result.errors
    elif "has the availability group" in result.errors:
        assert narrows_availability_group(case)
    elif RULE_3 not in result.errors:
        named = {*REASON.findall(result.errors)}
        assert named, result.errors
        assert named <= {*restart_obstacles(case), *move_obstacles(case)}, result.errors


def assert_states_kept(case, result, consent):
    before = case.conditions.online(case.real)
    after = {name for name, resource in result.resources.items() if resource.state == "Online"}
    sets = [names for member in case.real.members.values() for names in member.needs]
    covered = {name for names in sets if after.intersection(names) for name in names}
    agreed = [text for text in result.asked if consent == "yes" or "Bring it online" not in text]

    assert before <= after | covered, "it left something offline"
    assert [name for name in after - before if name not in "".join(agreed)] == []
    if consent == "no":
        assert {case.real.members[n].type for n in after & case.conditions.stopped} <= {
            "IP Address"
        }


def assert_complete(case, result, consent="no"):
    final = final_layout(case, result)
    known = case.reviewed.collisions()
    planned = {pair for pair in known if any(is_part_of(f, pair) for f in case.repaired)}
    remaining = final.collisions() - (known - planned)

    assert planned
    assert planned <= case.real.collisions(), "it repaired a collision that did not exist"
    assert not resources_of(planned) & resources_of(remaining), "a repaired pair still collides"
    assert "NOT FINISHED" not in result.output.rpartition("Running on")[2]
    assert result.status == (1 if case.has_refusal else 0), result.errors
    assert not narrows_availability_group(case)
    assert_states_kept(case, result, consent)
    for group, node in final.nodes.items():
        assert node in final.hosts(group)
        assert len(final.hosts(group)) >= 2 or final.hosts(group) == case.real.hosts(group)
    for group in narrowed_groups(case):
        others = final.hosts(group) - {final.nodes[group]}
        is_stuck = bool(others) and others <= case.conditions.nodes.keys()
        assert (f"{group} has no node to fail over to" in result.output) == is_stuck


@pytest.mark.long(keep=["7"])
@pytest.mark.parametrize("seed", range(30))
def test_a_script_repairs_everything_or_changes_nothing(tmp_path, record_property, seed):
    random = Random(seed)  # noqa: S311 - repeatable
    case = drawn_case(random, tmp_path, random.choice([HARMLESS, CHANGES]))
    nodes = named_nodes(random, case)
    consent = random.choice(["no", "no", "yes"])
    if consent == "yes":
        nodes.append(nodes[0])
    result = applied(case, nodes, f"$Consent = '{consent}'")
    record_property("end", "repaired" if result.done else result.errors)

    if result.done:
        assert_complete(case, result, consent)
    else:
        assert_rightly_refused(case, result)


def interrupted_runs(random, case):
    """Return PowerShell that runs the script on each of its nodes, with one Ctrl-C."""
    runs = "; ".join(f"Enter-Node {node}; Invoke-Ignoring" for node in named_nodes(random, case))
    return f"""$global:Steps = {random.randint(1, 9)}
        $global:StandIn.Hook = {{ if ($global:Steps-- -eq 0) {{ exit 130 }} }}
        {runs}
        $global:StandIn.Hook = $null"""


@pytest.mark.long(keep=["6"])
@pytest.mark.parametrize("seed", range(10))
def test_a_rerun_on_any_node_accepts_the_earlier_steps(tmp_path, seed):
    random = Random(seed)  # noqa: S311 - repeatable
    case = drawn_case(random, tmp_path, HARMLESS)
    nodes = [*named_nodes(random, case), max(case.real.nodes.values())]
    result = applied(case, nodes, interrupted_runs(random, case))

    assert STALE not in result.output
    if result.done:
        assert_complete(case, result)
    else:
        assert_rightly_refused(case, result)


@pytest.mark.long(keep=["4"])
@pytest.mark.parametrize("seed", range(10))
def test_the_undo_accepts_the_earlier_steps(tmp_path, seed):
    """Only rule 3 can stop it, because it restores the collision."""
    random = Random(seed)  # noqa: S311 - repeatable
    case = drawn_case(random, tmp_path, HARMLESS)
    nodes = [node for node in NODES if case.conditions.nodes.get(node) != "Down"]
    result = applied(case, nodes, interrupted_runs(random, case), "-Back")

    if RULE_3 not in result.output + result.errors:
        # No run exits with 0 while a resource that the script renames is in the failed state.
        has_failed = renamed_resources(case) & case.conditions.failed
        assert result.status == (1 if has_failed else 0), result.output
        assert final_layout(case, result).collisions() == case.real.collisions()
        assert_states_kept(case, result, "no")
    assert not result.done or "could not start again" not in result.output
