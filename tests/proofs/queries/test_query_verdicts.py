"""A natural true query is proved without a lemma, and a mistaken one is not proved.

The files in `tests/data/queries/true-and-false-claims` are model-written and model-labelled.
Those named `blind` were written from the manual alone.
Each query is checked without the others of its file.
"""

from pathlib import Path

import pytest
from z3 import And, Implies, Not, Or

from clusckpt.files.errors import UnusableInput
from clusckpt_proofs.queries import (
    DELETED,
    Bounds,
    check_invariant,
    invariant,
    load_queries,
    reachable,
)
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "queries/true-and-false-claims"
DESIGN = Path(__file__).parents[3] / "docs/examples/cluster-repaired.yaml"
UNUSED_TERM, DIRTY = load_queries(DATA / "premise.py")
NEEDS_A_LEMMA = {"foreign_data_in_copy_needs_a_shared_node"}


def queries(*names):
    found = [query for name in names for query in load_queries(DATA / name)]
    found = [query for query in found if query.name not in NEEDS_A_LEMMA]
    return pytest.mark.parametrize("query", found, ids=lambda query: query.name)


@pytest.mark.long(keep=["backup_is_blank_until_taken"])
@queries("true.py", "blind_true.py")
def test_a_true_query_is_proved(query):
    assert check_invariant(query).verdict == "proved"


@pytest.mark.long(keep=["conflict_free_resource_never_diverges"])
@queries("blind_false.py")
def test_a_false_query_is_violated(query):
    assert check_invariant(query).verdict == "violated"


@queries("mistaken.py", "blind_mistaken.py")
def test_a_mistaken_query_is_unknown_or_rejected(query):
    try:
        verdict = check_invariant(query).verdict
    except UnusableInput:
        verdict = "rejected"

    assert verdict in {"unknown", "rejected"}


def test_the_message_has_the_part_with_the_names_of_its_author():
    (query,) = load_queries(DATA / "design_mistake.py")
    result = check_invariant(query, design=DESIGN)

    assert result.verdict == "unknown"
    assert "status(r) = failed` is false by logic alone" in result.summary
    assert "`status(r)` that its formula lacks" in check_invariant(UNUSED_TERM).summary


@pytest.mark.long(keep=["two names"])
@pytest.mark.parametrize(
    "formula",
    [
        lambda s, r: Implies(s.online(r), Or(s.owner(r) != "N1", s.owner(r) != "N2")),
        lambda s, r: Implies(And(s.online("Payroll"), Not(s.up(s.owner("Payroll")))), s.alone(r)),
    ],
    ids=["two names", "a named premise"],
)
def test_the_names_of_a_design_hide_no_mistake(formula):
    assert check_invariant(invariant(formula, r="resource"), design=DESIGN).verdict == "unknown"


def test_a_forgotten_import_gets_no_hint_about_a_symbol():
    with pytest.raises(UnusableInput, match="import or declare it"):
        check_invariant(invariant(lambda s, r: s.status(r) == ONLINE, r="resource"))  # noqa: F821


def test_a_premise_that_only_the_reading_excludes_is_no_mistake():
    result = check_invariant(DIRTY, "mscs-page")

    assert result.verdict == "proved"
    assert "never met under mscs-page, although it is under windows-observed" in str(result)


def test_a_premise_that_only_an_option_excludes_is_no_mistake():
    down = invariant(lambda s, r: Implies(Not(s.up(s.owner(r))), Not(s.online(r))), r="resource")
    result = check_invariant(down, without="crash")

    assert result.verdict == "proved"
    assert "never met without crash" in str(result)


@pytest.mark.long(keep=["None"])
@pytest.mark.parametrize("design", [None, DESIGN], ids=["None", "design"])
def test_a_premise_that_nothing_meets_is_a_mistake(design):
    query = invariant(
        lambda s, r, p: Implies(And(s.status(r) == DELETED, s.stored(r, p)), s.dirty(r, p)),
        r="resource",
        p="key",
    )
    result = check_invariant(query, "mscs-page", design=design)

    assert result.verdict == "unknown"
    assert "under any reading and with all actions" in result.summary


def test_a_run_to_an_implication_meets_its_premise():
    def question(premise):
        query = reachable(
            lambda s, r, p: Implies(premise(s, r, p), s.stored(r, p)), r="resource", p="key"
        )
        return check_invariant(query, bounds=Bounds(1, 1, 1))

    answered = question(lambda s, r, p: s.checkpoint(r, p))

    assert (answered.verdict, answered.steps) == ("reachable", ("add_checkpoint",))
    assert question(lambda s, r, _: s.status(r) == DELETED).verdict == "unknown"


def test_a_run_to_several_implications_meets_one_premise():
    def both(s, r, p):
        gone = s.status(r) == DELETED
        return And(Implies(gone, s.stored(r, p)), Implies(gone, s.checkpoint(r, p)))

    assert check_invariant(reachable(both, r="resource", p="key")).verdict == "unknown"


@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("offline", "s.status(r) == OFFLINE"),
        ("is_offline", "s.status(r) == OFFLINE"),
        ("isfailed", "s.status(r) == FAILED"),
        ("ofline", "s.status(r) == OFFLINE"),
        ("onlin", 'did you mean "online"'),
        ("consistent", "Not(s.inconsistent("),
        ("unblocked", "Not(s.blocked("),
        ("impossible", "Not(s.possible("),
        ("not_deleted", "s.status(r) != DELETED"),
        ("comes_offline", "; use "),
    ],
)
def test_a_hint_never_suggests_the_opposite(name, hint):
    with pytest.raises(UnusableInput) as raised:
        check_invariant(invariant(lambda s, r: getattr(s, name)(r), r="resource"))

    assert hint in str(raised.value)
