"""The default search of a query goes deep in the smallest clusters first."""

import pytest
from z3 import And, Implies, Not

from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import invariant, step_property
from clusckpt_proofs.queries.design_parts import PartChooser
from tests.support.samples import TEST_DATA

OFFICE = TEST_DATA / "queries/office.yaml"


@step_property(r="resource", q="resource", p="key", j="key", k="key", i="key")
def two_copies_change_only_at_a_database_restore(s, t, r, q, p, j, k, i):
    both = And(r != q, t.copy(r, p, k) != s.copy(r, p, k), t.copy(q, j, i) != s.copy(q, j, i))
    return Implies(both, Not(t.running(r)))


@pytest.mark.long
def test_a_run_of_seven_steps_with_two_resources_is_found():
    result = check_invariant(two_copies_change_only_at_a_database_restore, "mscs-page")

    assert result.verdict == "violated"


@pytest.mark.long
def test_the_report_of_a_failed_induction_names_the_option_for_another_size():
    query = invariant(lambda s, r: Not(s.online(r)), r="resource")
    result = check_invariant(query, "mscs-page", steps=1)

    assert result.verdict == "not inductive"
    assert "--scope" in str(result)


@invariant(p="key", k="key")
def fax_data_never_enters_the_spooler_copy(s, p, k):
    return Implies(s.stored("Spooler", p), Not(s.copy_origin("Spooler", p, k, "Fax")))


def test_the_first_part_of_a_design_has_no_resource_that_the_query_does_not_need(monkeypatch):
    def first_part(chooser, effort):
        raise LookupError(next(parts(chooser, effort)))

    parts = PartChooser.parts
    monkeypatch.setattr(PartChooser, "parts", first_part)
    with pytest.raises(LookupError) as raised:
        check_invariant(fax_data_never_enters_the_spooler_copy, design=OFFICE, steps=8)

    roots = {member.name: len(member.roots) for member in raised.value.args[0].members}
    assert roots == {"Spooler": 1, "Fax": 1}
