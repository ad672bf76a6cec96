"""`alone` and `possible` on random designs with alternatives, against a plain evaluation."""

import json
import random
from collections import Counter
from itertools import product

import pytest
from z3 import And, Not

from clusckpt_proofs import check_invariant
from tests.support.oracle.idle_alternatives import NODES, draw_design


@pytest.fixture(autouse=True)
def _skip_the_vacuity_check(monkeypatch):
    """It can only add a warning to a proof, and these tests compare verdicts."""
    monkeypatch.setattr("clusckpt_proofs.queries.attempt.Attempt._vacuity", lambda *_: ())


def alone(s, design, reading):
    for name in design.members:
        yield s.alone(name), design.is_alone(name, replicates=reading == "live-pair")


def possible(s, design, _):
    for name, node in product(design.members, NODES):
        yield s.possible(name, node), node in design.hosts(name)


def verdicts(path, table, reading, seed):
    """Return the verdicts on the claim that a whole table is right, and on its negation."""
    design = draw_design(random.Random(seed))  # noqa: S311 - seeded test data
    path.write_text(json.dumps(design.as_json()))

    def is_right(s):
        return And([term if holds else Not(term) for term, holds in table(s, design, reading)])

    claims = is_right, lambda s: Not(is_right(s))
    return [check_invariant(claim, reading, design=path, steps=1).verdict for claim in claims]


@pytest.mark.long(keep=["possible-windows-observed-one"])
@pytest.mark.parametrize("seeds", [[2], range(6)], ids=["one", "many"])
@pytest.mark.parametrize("reading", ["windows-observed", "live-pair"])
@pytest.mark.parametrize("table", [alone, possible])
def test_a_query_gets_the_right_answer_or_none(tmp_path, table, reading, seeds):
    answers = Counter()
    for seed in seeds:
        path = tmp_path / f"{seed}.json"
        right, wrong = verdicts(path, table, reading, seed)
        answers.update((right, wrong))

        assert right in {"proved", "unknown"}, path.read_text()
        assert wrong in {"violated", "unknown"}, path.read_text()

    assert answers["unknown"] <= len(seeds) // 2
