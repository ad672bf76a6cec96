"""Verdicts with `--design` on random designs, compared with runs of the reference model."""

import random
from itertools import permutations, product
from pathlib import Path

import msgspec
import pytest

from clusckpt import rulebook
from clusckpt_model.initial import registry_checkpoint
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import invariant, load_queries
from clusckpt_spec.readings import READINGS
from tests.support.design.runs import observe, random_design
from tests.support.proofs.design_queries import WRITES, not_overwritten

(OWN_DATA,) = load_queries(Path(__file__).parents[3] / "docs/examples/own_data.py")


@pytest.fixture(autouse=True)
def _skip_the_vacuity_check(monkeypatch):
    """It can only add a warning to a proof, and these tests compare verdicts."""
    monkeypatch.setattr("clusckpt_proofs.queries.attempt.Attempt._vacuity", lambda *_: ())


def is_vacuous(cluster, selected, seen):
    """Return whether a selected resource shares a key, and one of the two is never online."""
    running = {name for name, _ in seen.online}
    roots = [
        (r.name, registry_checkpoint(e).folded_root)
        for r in cluster.resources
        for e in r.registry_checkpoints
    ]
    pairs = (
        {name, other}
        for (name, key), (other, above) in permutations(roots, 2)
        if name != other and key[: len(above)] == above
    )
    return any(pair & {*selected} and pair - running for pair in pairs)


def compare(path, reading, seed, names, steps):
    """Check some queries about a random selection of a random design."""
    rng = random.Random(f"{reading} {seed}")  # noqa: S311 - seeded test data
    cluster = random_design(rng)
    selected = rng.sample("AB", rng.randint(1, 2))
    path.write_bytes(msgspec.json.encode(cluster))
    seen = observe(cluster, rulebook(READINGS[reading]))
    violated_in_model = {
        "anywhere": not seen.online.issuperset(product(selected, cluster.nodes)),
        "alone": not seen.colliding.isdisjoint(selected),
        "own data": not seen.overwritten.isdisjoint(permutations(selected, 2)),
        "not overwritten": not seen.changed.isdisjoint(selected),
    }
    queries = {
        "anywhere": (invariant(lambda s, r, n: s.possible(r, n), r="resource", n="node"), ()),
        "alone": (invariant(lambda s, r: s.alone(r), r="resource"), ()),
        "own data": (OWN_DATA, ()),
        "not overwritten": (not_overwritten, WRITES),
    }
    for name in names:
        query, without = queries[name]
        result = check_invariant(
            query, reading, design=path, resources=selected, without=without, steps=steps
        )
        allowed = {"violated" if violated_in_model[name] else "proved"}
        if allowed == {"proved"} and name != "anywhere" and is_vacuous(cluster, selected, seen):
            allowed = {"unknown"}
        # A collision makes induction fail, even if no short run changes any data.
        if violated_in_model["alone"] and name in {"own data", "not overwritten"}:
            allowed |= {"not inductive", "unknown"}

        assert result.verdict in allowed, f"{name}, {selected}, {path.read_text()}\n{result}"


@pytest.mark.long(keep=["0-mscs-page"])
@pytest.mark.parametrize("reading", READINGS)
@pytest.mark.parametrize("seed", [0, 1, 2, 8])
def test_verdicts_agree_with_the_model(tmp_path, reading, seed):
    """A query is violated only if a run of the whole design violates it, and else proved."""
    # Under live-pair, the last design has a collision that only replication causes.
    compare(tmp_path / "design.json", reading, seed, ("anywhere", "alone", "own data"), 3)


@pytest.mark.long
@pytest.mark.parametrize("reading", READINGS)
def test_verdicts_agree_with_the_model_on_more_designs(tmp_path, reading):
    """The search is deep enough for a restore on another node to change data."""
    for seed in range(4, 8):
        compare(
            tmp_path / "design.json", reading, seed, ("alone", "own data", "not overwritten"), 6
        )
