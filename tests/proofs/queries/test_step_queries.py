"""Users' step properties, and the description of each step of a counterexample."""

import re
from pathlib import Path

import pytest
from z3 import And, Implies, Not, Or

from clusckpt_proofs.examples.witness_run import checkpoint_program, checkpoint_witness_run, run
from clusckpt_proofs.proving.decode import argument_names, differences
from clusckpt_proofs.queries import (
    DELETED,
    Bounds,
    check_invariant,
    invariant,
    load_queries,
    step_property,
    there_exists,
)
from clusckpt_proofs.queries.bounded import FiniteRun
from clusckpt_proofs.queries.building import SYMBOLS
from clusckpt_proofs.queries.replay import SENTENCES, describe
from clusckpt_spec.readings import READINGS
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.symbols import Role

SMALL = Bounds(1, 1, 1, 3)
HOW_TO = Path(__file__).parents[3] / "docs/how-to/query-invariants.md"


@pytest.mark.long
def test_a_violation_ends_in_the_violating_step():
    """A step property is not assumed in its own proof, even if it is given as a lemma."""
    query = step_property(lambda s, t, n: Implies(t.up(n), s.up(n)), n="node")
    result = check_invariant(query, lemmas=[query, lambda s: s.backed_up()], bounds=SMALL)

    assert (result.verdict, result.steps) == ("violated", ("crash", "join"))
    assert result.trace


def test_a_step_property_needs_a_step():
    """A formula that is false in the first state is violated by the first step."""
    result = check_invariant(step_property(lambda s, _: s.backed_up()), bounds=SMALL)

    assert (result.verdict, len(result.steps)) == ("violated", 1)


@pytest.mark.long(keep=["1"])
@pytest.mark.parametrize("has_lemma", [1, 0])
def test_step_property_is_proved_with_a_lemma(has_lemma):
    """Without the lemma, induction fails from an unreachable state."""

    def shares_a_node(s, r, other, is_held):
        meet = there_exists(lambda n: And(s.possible(r, n), s.possible(other, n)), n="node")
        return Implies(And(is_held, other != r), meet)

    @invariant(r="resource", other="resource", p="key", k="key")
    def lemma(s, r, other, p, k):
        origins = s.copy_origin, s.snapshot_origin, s.backup_copy_origin
        return shares_a_node(s, r, other, Or([origin(r, p, k, other) for origin in origins]))

    @step_property(r="resource", other="resource", p="key", k="key")
    def next_copy(s, t, r, other, p, k):
        is_new = And(Not(s.copy_origin(r, p, k, other)), t.copy_origin(r, p, k, other))
        return shares_a_node(t, r, other, is_new)

    result = check_invariant(next_copy, lemmas=[lemma] * has_lemma, bounds=Bounds(2, 2, 1, 1))

    assert result.verdict == ("proved" if has_lemma else "not inductive")


def test_vacuous_step_property_is_unknown():

    @step_property(r="resource")
    def vacuous(s, t, r):
        return Implies(And(s.backed_up(), Not(t.backed_up())), t.status(r) == DELETED)

    result = check_invariant(vacuous)

    assert result.verdict == "unknown"
    assert "No cluster meets its premise" in result.summary


def test_every_action_is_described_with_all_its_effects():
    """The sentence names every argument. Only history variables are left out."""
    actions = {action.name for action in CHECKPOINTS.actions}
    history = {name for name, symbol in SYMBOLS.items() if symbol.role is Role.HISTORY}
    missing = set(actions)
    for reading in READINGS.values():
        schedule = checkpoint_witness_run(reading)
        if missing.isdisjoint(name for name, _ in schedule):
            continue
        program, start = checkpoint_program(reading)
        states = run(program, start, schedule)
        for step, before, after in zip(schedule, states, states[1:], strict=False):
            _, sentence, *effects = describe(FiniteRun(program, before, (step,)), frozenset())
            changes = differences(program, before, after)
            expected = [change for change in changes if change.split("(")[0] not in history]
            words = sentence.partition(": ")[2]
            assert all(name in words for name in argument_names(program, step).values())
            assert [effect.strip() for effect in effects] == (expected or ["no change"])
            missing.discard(step[0])

    assert (missing, set(SENTENCES)) == (set(), actions)


@pytest.mark.long
def test_how_to_examples_give_the_documented_verdicts(tmp_path):
    """Each block runs alone, and the three kinds of question get the documented verdicts."""
    queries = {}
    for block in re.findall(r"```python\n(.*?)```", HOW_TO.read_text("utf-8"), re.DOTALL):
        (tmp_path / "mine.py").write_text(block, "utf-8")
        queries |= {query.name: query for query in load_queries(tmp_path / "mine.py")}
    expected = {
        "who_has_a_copy": "violated",
        "checkpoint_without_a_copy": "reachable",
        "only_a_stopped_resource_moves": "proved",
    }

    assert {
        name: check_invariant(queries[name], bounds=Bounds(2, 1, 1, 3)).verdict for name in expected
    } == expected
