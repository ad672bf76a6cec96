"""The evaluator that checks each run, and the tables from which a design's proofs start."""

import json
from itertools import product
from random import Random

import msgspec
import pytest
import z3

from clusckpt_model.names import fold
from clusckpt_proofs.queries.design import DesignPart, folded_path, load_design
from clusckpt_proofs.queries.design_system import ProofFacts
from clusckpt_proofs.queries.whole_design import ABSENT, WholeDesign
from clusckpt_spec.formats.cluster import Cluster
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from clusckpt_spec.system.checkpoints import forest
from clusckpt_spec.system.state import State, online
from clusckpt_spec.system.symbols import declare, unbounded
from tests.support.proofs.design_questions import random_design

S = declare(State, unbounded(), WINDOWS_OBSERVED)
R, Q = z3.Consts("r q", S.sorts.resource)
N, K = z3.Const("n", S.sorts.node), z3.Const("k", S.sorts.key)
ROOT = "SOFTWARE", "ACME"
CLUSTER = {
    "format": "clusckpt-cluster/1",
    "nodes": ["N1", "N2", "N3"],
    "groups": [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}],
    "resources": [
        {"name": "Disk", "group": "G", "possible_owners": ["N1", "N2"]},
        *(
            {"name": name, "group": group, "possible_owners": ["N1", "N2", "N3"]}
            | {"registry_checkpoints": [{"key": "Software\\Acme"}], "dependencies": needs}
            for name, group, needs in (("A", "G", ["Disk"]), ("B", "H", []))
        ),
    ],
}
START_DISK = ("begin_online", "DISK"), ("complete_online", "DISK")
START_A = ("begin_online", "A"), ("restore", "A", ROOT), ("complete_online", "A")


def after(*steps, data=None, excluded=()):
    whole = WholeDesign(msgspec.convert(CLUSTER, Cluster), WINDOWS_OBSERVED, excluded, data or {})
    assert all(whole.take(*step) for step in steps)
    return whole


def holds(whole, formula, **names):
    return whole.violating_values(z3.Not(formula), names, {}, {}, is_step=False) is not None


@pytest.mark.parametrize(
    ("steps", "refused"),
    [
        ((), ("begin_online", "A")),
        ((START_DISK[0], *START_A[:2]), ("complete_online", "A")),
        ((*START_DISK, START_A[0]), ("complete_online", "A")),
        ((*START_DISK, *START_A), ("begin_offline", "DISK")),
        (START_DISK, ("move", "A", "N2")),
        ((), ("move", "A", "N3")),
        ((("move", "A", "N2"),), ("begin_online", "B")),
        ((), ("delete", "DISK")),
        ((("delete", "A"),), ("move", "A", "N3")),
    ],
)
def test_step_that_the_design_forbids_is_refused(steps, refused):
    assert not after(*steps).take(*refused)


def test_excluded_action_is_refused():
    assert after().take("crash", "N1")
    assert not after(excluded=["crash"]).take("crash", "N1")


def test_restore_of_another_resource_shows_in_the_history():
    moved = ("move", "B", "N1"), ("begin_online", "B"), ("restore", "B", ROOT)
    overwritten = z3.And(online(S, R), S.origin(S.owner(R), K, Q))

    assert holds(after(*START_DISK, *START_A, *moved), overwritten, r="A", q="B", k=ROOT)
    assert not holds(after(*START_DISK, *START_A, *moved[:2]), overwritten, r="A", q="B", k=ROOT)


def test_nothing_holds_halfway_through_a_move_or_without_a_root():
    true = z3.BoolVal(val=True)

    assert holds(after(("move", "A", "N2"), ("move", "DISK", "N2")), true)
    assert not holds(after(("move", "A", "N2")), true)
    assert not holds(after(data={("N1", ROOT): ABSENT}), true)


def test_roots_are_not_the_only_keys():
    assert not holds(after(), z3.ForAll([K], S.covers(R, K)), r="A")


@pytest.mark.long(keep=["5-live-pair"])
@pytest.mark.parametrize(("seed", "reading"), [(0, "windows-observed"), (5, "live-pair")])
def test_tables_say_what_the_evaluator_computes(tmp_path, seed, reading):
    """The tables imply the value of each entry, and have no contradiction."""
    (path := tmp_path / "design.json").write_text(json.dumps(random_design(seed)), "utf-8")
    design, s = load_design(path), declare(State, unbounded(), READINGS[reading])
    facts, whole = (
        ProofFacts(s, design, design.whole),
        WholeDesign(design.cluster, s.reading, (), {}),
    )
    resources = [(term, fold(member.name)) for member, term in facts.resources.items()]
    keys = [(term, folded_path(root)) for root, term in facts.keys.items()]
    nodes = [(term, name) for name, term in facts.nodes.items()]
    rng, values = Random(seed), set()  # noqa: S311 - repeatable
    for symbol, domains in {
        s.alone: [resources],
        s.possible: [resources, nodes],
        s.claims: [resources, keys],
        s.covers: [resources, keys],
        s.under: [keys, keys],
    }.items():
        entries = {True: [], False: []}
        for pairs in product(*domains):
            terms, elements = zip(*pairs, strict=True)
            names = dict(zip(map(str, terms), elements, strict=True))
            entries[holds(whole, symbol(*terms), **names)].append(symbol(*terms))
        for value, terms in entries.items():
            for term in rng.sample(terms, min(len(terms), 3)):
                solver = z3.Solver()
                solver.add(*forest(s).values(), *facts.axioms)
                solver.add(facts.translated(term, has_parameters=False) != value)
                values.add((symbol.name(), value))

                assert solver.check() == z3.unsat, (term, value)
    assert len(values) >= 9
    solver = z3.Solver()
    solver.add(*forest(s).values(), *ProofFacts(s, design, DesignPart(design.nodes, ())).axioms)
    assert solver.check() == z3.sat
