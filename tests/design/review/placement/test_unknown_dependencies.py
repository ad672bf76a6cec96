"""Compare the nodes of a group whose dependencies are unknown with every expression it may have."""

from itertools import combinations
from random import Random

import pytest

from clusckpt.design.review import ReviewInput, ReviewOptions, review_design
from clusckpt_model.placement import GroupPlacement, place_groups
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.commands import run
from tests.support.samples import TEST_DATA

NODES = "A", "B", "C"
TYPES = "Physical Disk", "Physical Disk", "IP Address", "IPv6 Address", "Generic Service", ""
SHARED = (RegistryCheckpoint(r"Software\Acme"),)
CASES = 300


def subsets(items):
    return [chosen for size in range(len(items) + 1) for chosen in combinations(items, size)]


def draw_group(random, *, is_nested):
    """Return the members. Only the dependencies of the last one are unknown.

    If the group `is_nested`, the others have known dependencies, on earlier members.
    """
    types = random.sample(TYPES, 2)
    lists = [*subsets(NODES)[1:], NODES, NODES, NODES]
    members = []
    for number in range(random.randint(2, 4)):
        needed = [(other.name,) for other in members if is_nested and random.random() < 0.25]
        fields = {"possible_owners": random.choice(lists), "dependency_sets": tuple(needed)}
        members.append(Resource(f"M{number}", "G", type=random.choice(types), **fields))
    fields = {"registry_checkpoints": SHARED, "not_known": ("dependencies",)}
    return [*members, Resource("APP", "G", type="Payroll", possible_owners=NODES, **fields)]


def expressions(members):
    """Yield each expression of up to two sets, each of which has members of one type."""
    sets = [
        tuple(member.name for member in chosen)
        for chosen in subsets(members)
        if len({"Address" in member.type or member.type for member in chosen}) == 1
    ]
    for size in range(3):
        yield from combinations(sets, size)


def nodes_under(expression, members):
    """Return the nodes on which each member that no other needs can start."""
    sets = {member.name: member.dependency_sets for member in members} | {"APP": expression}
    owners = {member.name: member.possible_owners for member in members}
    tops = sets.keys() - {name for own in sets.values() for names in own for name in names}

    def starts(name, node):
        needs = (any(starts(other, node) for other in names) for names in sets[name])
        return node in owners[name] and all(needs)

    return {node for node in NODES if all(starts(name, node) for name in tops)}


def with_rival(members, node):
    """Return a cluster in which a resource on one node checkpoints the same key."""
    rival = Resource("RIVAL", "H", possible_owners=(node,), registry_checkpoints=SHARED)
    return Cluster(CLUSTER_FORMAT, NODES, (Group("G"), Group("H")), (*members, rival))


def compare(seed, *, is_nested=False):
    """Return the number of reviews that passed, and of those that only an "or" kept from it."""
    random = Random(seed)  # noqa: S311 - not used for security
    passed = doubted = 0
    for _ in range(CASES):
        members = draw_group(random, is_nested=is_nested)
        possible = [nodes_under(expression, members) for expression in expressions(members[:-1])]
        always, sometimes = set.intersection(*possible), set.union(*possible)
        node = random.choice(NODES)
        cluster = with_rival(members, node)
        targets = place_groups(cluster)["G"].targets
        options = ReviewOptions(with_repairs=False)
        status = review_design(ReviewInput(cluster, ("design",)), options).status

        assert status != 0 or node not in sometimes, f"a wrong pass: {cluster}"
        assert status != 1 or node in always, f"an uncertain collision: {cluster}"
        assert targets.at_least == always, members
        assert targets.at_most >= sometimes, members
        is_exact = not is_nested and all(member.type for member in members)
        assert targets.at_most == sometimes or not is_exact, members
        passed += status == 0
        doubted += node in sometimes - always
    return passed, doubted


@pytest.mark.long(keep=["flat-0"])
@pytest.mark.parametrize("seed", range(5))
@pytest.mark.parametrize("is_nested", [False, True], ids=["flat", "nested"])
def test_no_review_passes_if_some_expression_gives_a_collision(seed, is_nested):
    passed, doubted = compare(seed, is_nested=is_nested)

    assert min(passed, doubted) >= CASES // 30


def test_a_disk_does_not_limit_a_group_if_only_a_possible_alternative_needs_it():
    """With `[S1] or [S2]`, the group can run on B without S1 and its disk."""
    members = (
        Resource("DISK", "G", type="Physical Disk", possible_owners=("A",)),
        Resource("S1", "G", type="Generic Service", possible_owners=NODES, dependencies=("DISK",)),
        Resource("S2", "G", type="Generic Service", possible_owners=NODES),
        Resource("APP", "G", type="Payroll", possible_owners=NODES, not_known=("dependencies",)),
    )

    assert place_groups(with_rival(members, "B"))["G"].targets.may_include("B")


def _by_exact_type(group, rule):
    return {
        name: {other for other in others if group.members[other].type == group.members[name].type}
        for name, others in rule(group).items()
    }


def _only_with_a_type(group, rule):
    return {name: others for name, others in rule(group).items() if group.members[name].type}


@pytest.mark.parametrize(
    "mutant",
    [lambda *_: {}, _by_exact_type, _only_with_a_type],
    ids=["unknown means and", "addresses differ in type", "untyped members are needed"],
)
def test_the_comparison_detects_a_broken_rule(mutant, monkeypatch):
    rule = GroupPlacement.unclear_members.func
    monkeypatch.setattr(GroupPlacement, "unclear_members", property(lambda g: mutant(g, rule)))

    with pytest.raises(AssertionError):
        compare(0)


DATA = TEST_DATA / "designs/exit-status"
DESIGN = r"""
format: clusckpt-cluster/1
nodes: [A1, B1]
groups: [{name: Pay, owner: A1}, {name: Bill, owner: B1}]
resources:
  - {name: Disk A, group: Pay, type: Physical Disk, possible_owners: [A1]}
  - {name: Disk B, group: Pay, type: Physical Disk, possible_owners: [A1, B1]}
  - {name: Payroll, group: Pay, possible_owners: [A1, B1], registry_checkpoints: [SOFTWARE\Acme]}
  - {name: Billing, group: Bill, possible_owners: [B1], registry_checkpoints: [SOFTWARE\Acme]}
"""


@pytest.mark.parametrize(
    ("output", "status"), [("or-a-never-listed.txt", 3), ("or-twin-and.txt", 0)]
)
def test_a_design_that_passes_alone_needs_the_dependencies_of_an_output(output, status, tmp_path):
    """With `[Disk A] or [Disk B]`, Payroll could run beside Billing."""
    (design := tmp_path / "design.yaml").write_text(DESIGN, "utf-8")

    assert run("review", design).returncode == 0
    assert run("review", design, DATA / output).returncode == status
