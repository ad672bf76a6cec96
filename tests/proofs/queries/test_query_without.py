"""Queries with `--without`."""

import json
from pathlib import Path

import pytest
from z3 import And, Implies

from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import ONLINE, ONLINE_PENDING, Bounds, load_queries, step_property
from tests.support.commands import run

EXAMPLE = Path(__file__).parents[3] / "docs/examples/without_faults.py"
HAS_COPY, RULE_3 = load_queries(EXAMPLE)


@pytest.mark.long
def test_example_is_proved_with_its_assumption():
    """The command of the manual repeats the assumption in each verdict."""
    options = ("--without", "lose_copy", "--without", "fail_restore", "--format", "json")
    done = run("prove", "--invariant", EXAMPLE, *options)
    assumption = "Assuming that these actions never happen: fail_restore, lose_copy."

    assert done.returncode == 0
    assert [
        (result["verdict"], result["assumptions"], result["warnings"])
        for result in json.loads(done.stdout)
    ] == [("proved", [assumption], [])] * 2


@pytest.mark.long
@pytest.mark.parametrize(
    ("query", "without", "cause", "bounds"),
    [
        (HAS_COPY, "fail_restore", "lose_copy", None),
        # The run has six steps. By default, every larger scope is first searched to five.
        (RULE_3, "lose_copy", "fail_restore", Bounds(1, 1, 1)),
    ],
    ids=["has_copy", "rule_3"],
)
def test_other_faults_still_happen(query, without, cause, bounds):
    """Removing one action neither removes another nor adds its lemma."""
    result = check_invariant(query, without=without, bounds=bounds)

    assert result.verdict == "violated"
    assert cause in result.steps
    assert without not in result.steps


def test_rule_3_needs_a_premise_without_faults():
    """A write between the restore and the end of Online is not a fault."""

    @step_property(r="resource", p="key")
    def unconditional(s, t, r, p):
        comes_online = And(s.status(r) == ONLINE_PENDING, t.status(r) == ONLINE, s.stored(r, p))
        return Implies(comes_online, t.registry(t.owner(r), p) == t.copy(r, p, p))

    assert check_invariant(unconditional, without="faults", bounds=Bounds(1, 1, 1)).status == 1


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        (("--invariant", EXAMPLE, "--without", "lose_cpy"), 'did you mean "lose_copy"'),
        (("--without", "faults"), "needs --invariant"),
    ],
)
def test_invalid_option_exits_with_status_2(arguments, message):
    done = run("prove", *arguments)

    assert done.returncode == 2
    assert message in done.stderr
