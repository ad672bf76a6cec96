"""Queries with `--design`."""

import json
from pathlib import Path

import pytest
import z3
from z3 import And, Implies, Not

from clusckpt import replay, rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import Kind, check_invariant
from clusckpt_proofs.proving.batches import discharge_all, plan_batches
from clusckpt_proofs.proving.unbounded import after_action, check_unsat, unbounded_obligations
from clusckpt_proofs.queries import (
    OFFLINE,
    ONLINE,
    for_all,
    invariant,
    load_queries,
    reachable,
    step_property,
    there_exists,
)
from clusckpt_proofs.queries.design import load_design
from clusckpt_proofs.queries.design_system import for_designs
from clusckpt_proofs.queries.without import excluded_actions, specification_without
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from tests.support.commands import run
from tests.support.proofs.design_queries import WRITES, not_overwritten
from tests.support.samples import TEST_DATA

EXAMPLES = Path(__file__).parents[3] / "docs/examples"
GROUPED = TEST_DATA / "queries/group-prevents-collision.yaml"
COLLIDING = EXAMPLES / "cluster.yaml"
(OWN_DATA,) = load_queries(EXAMPLES / "own_data.py")
DESIGNS = GROUPED.parent / "designs"
(ANYWHERE,) = load_queries(DESIGNS / "anywhere.py")
(ALONE,) = load_queries(DESIGNS / "partial.py")
NOT_NEEDED = {action.name for action in CHECKPOINTS.actions} - {
    "move",
    "begin_online",
    "restore",
    "complete_online",
}
"""The actions that an overwrite does not need. A search without them is faster."""


def write_design(folder, resources, nodes=("East", "West"), **fields):
    """Write a design with one group that starts on the last node."""
    path = folder / "design.json"
    design = {
        "format": "clusckpt-cluster/1",
        "nodes": nodes,
        "groups": [{"name": "G", "owner": nodes[-1]}],
        "resources": [{"group": "G", **resource} for resource in resources],
    }
    path.write_text(json.dumps(design | fields), "utf-8")
    return path


def with_roots(name, *keys, **fields):
    """Return a resource with checkpoints."""
    return {"name": name, "registry_checkpoints": [{"key": key} for key in keys], **fields}


@pytest.mark.long
def test_counterexample_uses_names_and_placement():
    """Its trace is about the design too, and conforms."""
    result = check_invariant(OWN_DATA, design=COLLIDING, without="faults")
    cluster = result.trace.header.cluster

    assert result.verdict == "violated"
    assert "restore(Billing, Software\\Acme\\Billing)" in str(
        result
    ) or "restore(Payroll, Software\\Acme)" in str(result)
    assert "add_checkpoint" not in result.steps
    assert [(group.name, group.owner) for group in cluster.groups] == [("G1", "N1"), ("G2", "N2")]
    assert (
        replay(result.trace.header, result.trace.lines, rulebook(WINDOWS_OBSERVED)).kind
        == "conforms"
    )


def test_group_prevents_collision():
    """A resource that is not selected still restricts its group."""
    result = check_invariant(OWN_DATA, design=GROUPED, resources=["a", "B"])

    assert (result.verdict, result.warnings) == ("proved", ())
    assert f"design {GROUPED} only" in str(result)
    assert "Other resources are assumed" in str(result)
    assert "any number" not in str(result)


@pytest.mark.long(keep=["mscs-page"])
@pytest.mark.parametrize("reading", READINGS)
def test_initial_states_satisfy_the_invariants(reading):
    """A proof about a design assumes every shipped invariant and lemma."""
    specification = for_designs(specification_without(excluded_actions("faults")))
    system = TransitionSystem(specification, READINGS[reading], unbounded())

    assert (
        check_unsat([*system.axioms.values(), system.initial, Not(system.invariant)]).result
        == "holds"
    )


def test_no_run_within_the_bounds_is_not_a_proof():
    """The collision takes more than two steps."""
    assert check_invariant(OWN_DATA, design=COLLIDING, steps=2).status == 3


def test_proof_covers_keys_outside_the_design(tmp_path):
    """The roots are not the only keys."""
    design = write_design(tmp_path, [with_roots("A", "Software\\A")])
    query = invariant(lambda s, r, k: s.covers(r, k), r="resource", k="key")

    assert check_invariant(query, design=design).verdict == "violated"


def test_counterexample_keeps_a_group_together(tmp_path):
    """A step property sees the move of both members, and no run splits them."""
    design = write_design(tmp_path, [{"name": "A"}, {"name": "B"}])
    stays = step_property(lambda s, t, r: s.owner(r) == t.owner(r), r="resource")
    split = reachable(
        lambda s, r, q: And(s.status(r) == ONLINE, s.owner(r) != s.owner(q)),
        r="resource",
        q="resource",
    )
    moved = check_invariant(stays, design=design)

    assert moved.steps == ("move", "move")
    # The solver may choose either member as the one that violates the property.
    companion, chosen = ("A", "B") if "fewest steps for B" in str(moved) else ("B", "A")
    assert f"move {companion} to East, with the group G" in str(moved)
    assert f"move({chosen}, East)" in str(moved)
    assert check_invariant(split, design=design).verdict == "unreachable"


def test_unknown_possible_owners_allow_any(tmp_path):
    """Neither verdict is proved."""
    design = write_design(tmp_path, [{"name": "A"}])
    for possible in (True, False):
        query = invariant(
            lambda s, r, n, possible=possible: Implies(
                s.up(n), s.possible(r, n) == z3.BoolVal(possible)
            ),
            r="resource",
            n="node",
        )
        result = check_invariant(query, design=design)

        assert result.verdict == "violated"
        assert "possible owners of A are unknown" in str(result)


def test_roots_are_compared_as_the_registry_does(tmp_path):
    """Case is ignored, and a 32-bit path is redirected."""
    narrow = {"name": "B", "registry_checkpoints": [{"key": "software\\A", "view": "32"}]}
    design = write_design(tmp_path, [with_roots("A", "Software\\Wow6432Node\\a"), narrow])

    assert load_design(design).whole.roots == ("Software\\Wow6432Node\\a",)


@pytest.mark.parametrize(
    ("resources", "fields", "message"),
    [
        ([{"name": f"R{n}"} for n in range(1001)], {}, "001 resources.*--resource NAME"),
        ([], {}, "no resources"),
        ([{"name": "A"}], {"not_known": ["nodes"]}, "nodes is not known"),
        ([{"name": "A", "not_known": ["registry_checkpoints"]}], {}, "are not known"),
    ],
)
def test_invalid_design_is_rejected(tmp_path, resources, fields, message):
    """The error names the cause."""
    with pytest.raises(UnusableInput, match=message):
        load_design(write_design(tmp_path, resources, **fields))


@pytest.mark.long
def test_replication_reaches_a_node_that_the_group_cannot():
    """Disk keeps Payroll off the node of Billing, but not its data."""
    design = DESIGNS / "group_apart.yaml"
    replicated = check_invariant(OWN_DATA, "live-pair", design=design)

    assert (replicated.verdict, replicated.steps.count("replicate")) == ("violated", 1)
    assert check_invariant(OWN_DATA, design=design).verdict == "proved"


def test_possible_means_the_same_if_copies_are_replicated():
    """Payroll lists N3 as a possible owner, and still never runs there."""
    options = {"design": DESIGNS / "group_apart.yaml", "resources": "Payroll"}
    hosted = invariant(
        lambda s, r: Implies(s.status(r) == ONLINE, s.possible(r, s.owner(r))), r="resource"
    )
    anywhere = check_invariant(ANYWHERE, "live-pair", **options)

    assert anywhere.verdict == "violated"
    assert [line.strip() for line in anywhere.counterexample if "possible" in line] == [
        "possible(Payroll, N1)",
        "possible(Payroll, N2)",
    ]
    assert check_invariant(hosted, "live-pair", **options).verdict == "proved"


@pytest.mark.long
def test_copies_that_meet_where_neither_resource_runs(tmp_path):
    """Both are replicated to Z, which can host neither group."""
    resources = [
        entry
        for group, node in (("G", "X"), ("H", "Y"))
        for entry in (
            {"name": f"Disk {group}", "group": group, "possible_owners": [node]},
            with_roots(f"App {group}", "Software\\A", group=group, possible_owners=[node, "Z"]),
        )
    ]
    design = write_design(tmp_path, resources, tuple("XYZ"), groups=[{"name": n} for n in "GH"])

    assert check_invariant(OWN_DATA, "live-pair", design=design).verdict == "proved"
    assert check_invariant(ALONE, "live-pair", design=design).verdict == "proved"


def test_a_resource_stays_on_its_hosts():
    """It is the only new invariant if copies are not replicated."""
    system = TransitionSystem(for_designs(CHECKPOINTS), WINDOWS_OBSERVED, unbounded())
    claim = system.invariants_after["stays_on_its_hosts"]
    actions = system.specification.actions_under(system.reading)

    assert {check_unsat(after_action(system, a, claim)).result for a in actions} == {"holds"}


@pytest.mark.long
@pytest.mark.parametrize("without", [(), "faults"])
def test_invariants_stay_inductive_with_separate_hosts(without):
    """Under live-pair, a proof about a design assumes changed invariants."""
    specification = for_designs(specification_without(excluded_actions(without)))
    every = unbounded_obligations(specification, READINGS["live-pair"])
    steps = [obligation for obligation in every if obligation.kind is Kind.STEP]
    results = {
        verdict.result
        for batch in plan_batches(steps)
        for verdict in discharge_all(steps[position] for position in batch)
    }

    assert results == {"holds"}


def test_selection_keeps_every_node():
    """Payroll cannot run on three of the five nodes, and the trace has them all."""
    result = check_invariant(ANYWHERE, design=DESIGNS / "five.yaml", resources="Payroll")

    assert result.verdict == "violated"
    assert result.trace.header.cluster.nodes == ("N1", "N2", "N3", "N4", "N5")


def test_query_can_count_more_nodes_than_a_search_has_by_default(tmp_path):
    """Only two of the twelve nodes can host the resource."""
    nodes = [f"Node{number}" for number in range(12)]
    design = write_design(tmp_path, [{"name": "A", "possible_owners": nodes[-2:]}], nodes)
    three = reachable(lambda _, a, b, c: z3.Distinct(a, b, c), a="node", b="node", c="node")
    result = check_invariant(three, design=design)

    assert result.verdict == "reachable"
    assert "owner(A) = Node11" in str(result)


@pytest.mark.parametrize(
    ("design", "verdict"),
    [(COLLIDING, "violated"), (EXAMPLES / "cluster-repaired.yaml", "proved")],
)
def test_selection_keeps_collisions_with_other_resources(design, verdict):
    """Billing is not selected, and still restores its key."""
    options = {"design": design, "resources": "Payroll"}

    assert check_invariant(ALONE, **options).verdict == verdict
    assert check_invariant(not_overwritten, without=WRITES, **options).verdict == verdict


def test_other_resources_restore_keys_outside_the_selection():
    """Without writes, only the restore for Billing can change a key on an idle cluster."""
    still = step_property(
        lambda s, t, r, n, k: Implies(s.status(r) == OFFLINE, t.registry(n, k) == s.registry(n, k)),
        r="resource",
        n="node",
        k="key",
    )
    design = EXAMPLES / "cluster-repaired.yaml"
    result = check_invariant(still, design=design, resources="Payroll", without=WRITES)

    assert result.verdict == "violated"
    assert "restore(Billing, Software\\Acme\\Billing)" in str(result)


def test_an_inner_quantifier_sees_a_resource_that_is_not_selected():
    """B overwrites the tree of A."""
    (no_foreign,) = load_queries(DESIGNS / "no_foreign.py")
    design = DESIGNS / "bystander.yaml"
    result = check_invariant(no_foreign, design=design, resources="A", without=NOT_NEEDED)

    assert result.verdict == "violated"
    assert "restore(B, Software\\Acme)" in str(result)
    assert "; resources A." in str(result)
    assert result.trace


def _other(s, r, condition):
    return there_exists(lambda x: And(x != r, condition(s, x)), x="resource")


def _has_no_root(s, r):
    return for_all(lambda p: Not(s.checkpoint(r, p)), p="key")


@pytest.mark.long(keep=["<lambda>-violated0", "<lambda>-proved2"])
@pytest.mark.parametrize(
    ("body", "verdict"),
    [
        (lambda s, r: _other(s, r, lambda s, x: s.alone(x)), "proved"),
        (lambda s, r: Not(_other(s, r, lambda s, x: s.alone(x))), "violated"),
        (lambda s, r: Not(_other(s, r, lambda s, x: Not(s.alone(x)))), "proved"),
        (lambda s, r: _other(s, r, _has_no_root), "violated"),
        (lambda s, r: s.alone(r), "proved"),
    ],
)
def test_inner_quantifiers_range_over_the_whole_design(tmp_path, body, verdict):
    """The second design has too many roots to search them all."""
    for keys in ("C", "CDEFGHI"):
        roots = {"R0": "A", "R1": "B", "R2": keys}
        resources = [
            with_roots(name, *own, possible_owners=["West"]) for name, own in roots.items()
        ]
        options = {"design": write_design(tmp_path, resources), "resources": "R0", "steps": 0}
        options["without"] = NOT_NEEDED

        assert check_invariant(invariant(body, r="resource"), **options).verdict == verdict


def test_the_outermost_quantifier_of_a_query_without_parameters_is_not_restricted():
    """Only Billing has a root under another one."""

    @reachable
    def nested(s):
        return there_exists(
            lambda r, q, p: And(r != q, s.checkpoint(r, p), s.covers(q, p)),
            r="resource",
            q="resource",
            p="key",
        )

    assert (
        check_invariant(nested, design=COLLIDING, resources="Payroll", without=NOT_NEEDED).verdict
        == "reachable"
    )


@pytest.mark.long
def test_roots_in_different_case_have_a_trace():
    """The key that both roots contain is spelled in one way."""
    result = check_invariant(OWN_DATA, design=DESIGNS / "case.yaml", without=NOT_NEEDED)
    roots = [each.registry_checkpoints[0].key for each in result.trace.header.cluster.resources]

    assert (result.verdict, roots) == ("violated", ["SOFTWARE\\ACME", "SOFTWARE\\ACME\\Db"])


def test_sibling_roots_in_different_case_have_a_trace(tmp_path):
    design = write_design(tmp_path, [with_roots("A", "Software\\X\\A", "SOFTWARE\\x\\B")])

    assert check_invariant(lambda s: s.backed_up(), design=design, without=NOT_NEEDED).trace


@pytest.mark.long
def test_counterexample_has_the_keys_of_other_resources():
    """Payroll does not cover the root of Billing, so it does not cover every key."""

    @reachable(r="resource")
    def covers_all(s, r):
        key = z3.Const("key", s.sorts.key)
        return z3.ForAll([key], s.covers(r, key))

    design = EXAMPLES / "cluster-repaired.yaml"

    assert check_invariant(covers_all, design=design, resources="Payroll").verdict == "unreachable"


@pytest.mark.long(keep=["*-proved", "other1-fields1-not inductive"])
@pytest.mark.parametrize(
    ("other", "fields", "verdict"),
    [
        (with_roots("B", "Software\\B"), {}, "proved"),
        (with_roots("B", "Software\\B"), {"not_known": ["resources"]}, "not inductive"),
        (with_roots("B", not_known=["registry_checkpoints"]), {}, "not inductive"),
        (with_roots("B", not_known=["registry_checkpoints"], group="H"), {}, "proved"),
        (with_roots("B", "Software\\A", not_known=["view"]), {}, "not inductive"),
        (with_roots("B", "Software\\B", not_known=["view"]), {}, "proved"),
    ],
)
def test_unknown_checkpoints_of_others_decide_nothing(tmp_path, other, fields, verdict):
    """They prevent a proof if they can collide, and are never part of a counterexample."""
    resources = [
        with_roots("A", "Software\\Wow6432Node\\A", possible_owners=["West"]),
        {"possible_owners": ["East" if "group" in other else "West"], **other},
    ]
    design = write_design(tmp_path, resources, groups=[{"name": "G"}, {"name": "H"}], **fields)

    assert check_invariant(ALONE, design=design, resources="A", steps=0).verdict == verdict


@pytest.mark.long(keep=["2"])
@pytest.mark.parametrize("count", [2, 5])
def test_a_failed_induction_on_a_large_design_is_unknown(tmp_path, monkeypatch, count):
    """Only parts of it were searched for a run, so "not inductive" would claim too much."""
    monkeypatch.setattr("clusckpt_proofs.queries.design.MAX_SIZE", count - 1)
    resources = [with_roots(f"R{number}", f"Software\\R{number}") for number in range(count)]
    design = write_design(tmp_path, resources, not_known=["resources"])

    assert check_invariant(ALONE, design=design, steps=0).verdict == "unknown"


@pytest.mark.parametrize(
    "keys",
    [
        ("Software\\Wow6432Node\\Classes\\X", "Software\\Classes\\Wow6432Node\\X"),
        ("System\\ControlSet001\\X", "System\\CurrentControlSet\\X\\Y"),
    ],
)
@pytest.mark.parametrize("selected", [(), "A"])
def test_aliases_of_a_key_collide(tmp_path, keys, selected):
    """A query follows the same links as a review."""
    pair = zip("AB", keys, strict=True)
    design = write_design(tmp_path, [with_roots(*own, possible_owners=["West"]) for own in pair])

    assert check_invariant(ALONE, design=design, resources=selected).verdict == "violated"


@pytest.mark.long(keep=["disk0-*"])
@pytest.mark.parametrize(("disk", "status"), [(["East", "West"], 1), (["East"], 3)])
def test_group_returns_only_to_an_owner_that_can_host_it(tmp_path, disk, status):
    """A starts on West with Disk, which is not selected. A move back finds its restored data."""
    resources = [
        with_roots("A", "Software\\A", possible_owners=["East", "West"]),
        {"name": "Disk", "possible_owners": disk},
    ]
    never_back = step_property(
        lambda s, t, r, k: Implies(s.origin(t.owner(r), k, r), s.owner(r) == t.owner(r)),
        r="resource",
        k="key",
    )
    options = {"resources": "A", "without": "delete", "steps": 6}
    result = check_invariant(never_back, design=write_design(tmp_path, resources), **options)

    assert result.status == status


@pytest.mark.long(keep=["dependencies0-0"])
@pytest.mark.parametrize(("dependencies", "status"), [([], 0), (["Disk"], 3)])
def test_counterexample_respects_dependencies(tmp_path, dependencies, status):
    """A resource with a root comes online before Disk only if it does not depend on it."""
    resources = [with_roots("A", "Software\\A", dependencies=dependencies), {"name": "Disk"}]
    early = reachable(
        lambda s, r, q, p: And(s.claims(r, p), s.status(r) == ONLINE, s.status(q) == OFFLINE),
        r="resource",
        q="resource",
        p="key",
    )
    design = write_design(tmp_path, resources)

    assert check_invariant(early, design=design, without="faults", steps=7).status == status


@pytest.mark.long
def test_selection_from_a_large_design(tmp_path):
    """Resources that are not selected add nothing to the size of a proof."""
    resources = [
        with_roots(f"R{number}", f"Software\\K{number % 499}", possible_owners=["East", "West"])
        for number in range(500)
    ]
    design = write_design(tmp_path, resources)

    for name, verdict in (("R1", "proved"), ("R0", "violated")):
        assert check_invariant(ALONE, design=design, resources=name).verdict == verdict


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("--design", COLLIDING, "--resource", "Payrol"), 'did you mean "Payroll"'),
        (("--design", COLLIDING, "--scope", "2", "2", "2"), "cannot be combined"),
        (("--resource", "Payroll"), "needs --design"),
    ],
)
def test_invalid_option_exits_with_status_2(arguments, message):
    done = run("prove", "--invariant", EXAMPLES / "own_data.py", *arguments)

    assert done.returncode == 2
    assert message in done.stderr
