"""Queries with `--design`."""

import json
from pathlib import Path

import pytest
import z3
from z3 import And, Implies, Not

from clusckpt import replay, rulebook
from clusckpt.files.errors import UnusableInput
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import (
    ONLINE,
    invariant,
    load_queries,
    reachable,
    step_property,
)
from clusckpt_proofs.queries.design import load_design
from clusckpt_proofs.queries.design_system import with_design
from clusckpt_proofs.queries.without import excluded_actions, specification_without
from clusckpt_proofs.unbounded import check_unsat
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import TransitionSystem
from tests.commands import run

EXAMPLES = Path(__file__).parents[2] / "docs/examples"
GROUPED = Path(__file__).parents[1] / "data/queries/group-prevents-collision.yaml"
COLLIDING = EXAMPLES / "cluster.yaml"
(OWN_DATA,) = load_queries(EXAMPLES / "own_data.py")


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


@pytest.mark.parametrize("reading", READINGS)
def test_initial_states_satisfy_the_invariants(reading):
    """A proof about a design assumes every shipped invariant and lemma."""
    specification = specification_without(excluded_actions("faults"))
    system = TransitionSystem(
        with_design(specification, load_design(COLLIDING)), READINGS[reading], unbounded()
    )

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
    assert "1. move(A, East)" in str(moved)
    assert "2. move(B, East)" in str(moved)
    assert check_invariant(split, design=design, steps=4).status == 3


def test_unknown_possible_owners_allow_any(tmp_path):
    """Neither answer is proved."""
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

    assert load_design(design).roots == ("Software\\Wow6432Node\\a",)


@pytest.mark.parametrize(
    ("resources", "fields", "message"),
    [
        ([{"name": name} for name in "ABCDE"], {}, "5 resources.*--resource NAME"),
        ([with_roots("A", *"VWXYZ")], {}, "5 checkpointed keys"),
        ([{"name": "A"}], {"nodes": tuple("VWXYZ")}, "5 nodes"),
        ([], {}, "no resources"),
        ([{"name": "A"}], {"not_known": ["nodes"]}, "nodes is not known"),
        ([{"name": "A", "not_known": ["registry_checkpoints"]}], {}, "are not known"),
    ],
)
def test_invalid_design_is_rejected(tmp_path, resources, fields, message):
    """The error names the cause."""
    with pytest.raises(UnusableInput, match=message):
        load_design(write_design(tmp_path, resources, **fields))


def test_selection_reduces_a_large_design(tmp_path):
    """Nodes that cannot host a selected resource are left out."""
    resources = [{"name": name, "possible_owners": ["Y", "Z"]} for name in "ABCDE"]
    design = write_design(tmp_path, resources, nodes=tuple("VWXYZ"))

    assert load_design(design, "E").nodes == ("Y", "Z")


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("--design", COLLIDING, "--resource", "Payrol"), 'did you mean "Payroll"'),
        (("--design", COLLIDING, "--scope", "2", "2", "2"), "cannot be combined"),
        (("--resource", "Payroll"), "needs --design"),
    ],
)
def test_invalid_option_exits_with_status_2(arguments, message):
    """The command exits with status 2 and names the cause."""
    done = run("prove", "--invariant", EXAMPLES / "own_data.py", *arguments)

    assert done.returncode == 2
    assert message in done.stderr
