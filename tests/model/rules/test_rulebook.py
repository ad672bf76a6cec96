"""Tests that a rulebook contains the clauses that its reading selects."""

from dataclasses import replace

import pytest

from clusckpt_model.rules import (
    KB174070_RULES,
    MS_CMRP_RULES,
    MSCS_PAGE_RULES,
    WINDOWS_OBSERVED_RULES,
    clauses,
    rulebook,
)
from clusckpt_model.rules.capture import capture_now
from clusckpt_model.rules.clause import clause
from clusckpt_spec.readings import READINGS, Product, Reading
from clusckpt_spec.register import RuleID


@pytest.mark.parametrize("reading", READINGS.values(), ids=lambda one: one.name)
def test_every_shipped_reading_has_a_rulebook(reading: Reading) -> None:
    assert rulebook(reading).reading is reading


def test_reading_selects_offline_save_and_restore_failure() -> None:
    named = (MSCS_PAGE_RULES, KB174070_RULES, MS_CMRP_RULES, WINDOWS_OBSERVED_RULES)

    assert [rules.saves_at_offline for rules in named] == [False, True, False, True]
    assert [rules.saves_in_between for rules in named] == [False, False, False, True]
    assert [rules.survives_failures for rules in named] == [False, False, False, True]


def test_every_clause_cites_a_rule() -> None:
    found = dict(clauses())

    assert all(name.startswith("clusckpt_model.") and rules for name, rules in found.items())
    assert found["clusckpt_model.rules.capture.capture_now"][0] is RuleID.CAPTURE_ONLINE


def test_a_function_cannot_be_a_clause_twice():
    with pytest.raises(ValueError, match="capture_now has @clause twice"):
        clause(RuleID.INSTANCES)(capture_now)


def test_a_rulebook_prints_its_reading_and_what_differs():
    prompt = replace(MSCS_PAGE_RULES.reading, name="mine", product=Product(restore_force=True))
    changed = replace(MSCS_PAGE_RULES, comparison=str.lower, of_product=True)

    assert [repr(rulebook(reading)) for reading in READINGS.values()] == [
        f"<Rulebook {name}>" for name in READINGS
    ]
    assert repr(changed) == "<Rulebook mscs-page, comparison=lower, of_product=True>"
    assert "capture=" in repr(
        replace(MSCS_PAGE_RULES, capture=rulebook(READINGS["ms-cmrp"]).capture)
    )
    assert repr(rulebook(prompt)) == "<Rulebook mine: mscs-page with restore_force=True>"
