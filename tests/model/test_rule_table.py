"""Tests that every rule is covered under every reading, or that the table gives a reason."""

from pkgutil import resolve_name

import pytest

from clusckpt.testkit import rule_table
from clusckpt.testkit.rule_table import Cell, Column, properties, table, why_not_applicable
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.readings import LIVE_PAIR, MSCS_PAGE, READINGS, Reading
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES


def test_no_cell_is_empty_without_a_reason() -> None:
    """Each rule and reading has properties, incidents and planted bugs, or a reason for the gap."""
    assert [
        (cell.rule, cell.reading, cell.unexplained) for cell in table() if cell.unexplained
    ] == []


def test_every_rule_and_reading_has_a_cell() -> None:
    """No cell has both entries and a reason for having none."""
    assert [(cell.rule, cell.reading) for cell in table()] == [
        (rule, reading) for rule in RuleID for reading in READINGS
    ]
    for cell in table():
        assert all(not cell.entries[column] for column in cell.reasons)


def test_every_rule_is_checked_in_runs() -> None:
    """Each rule is checked by a monitor or the agreement check, and every listed check exists."""
    checked = {rule for _, rules in properties() for rule in rules}

    assert checked == set(RuleID) - PREMISES
    assert all(callable(resolve_name(name)) for name, _ in properties())


def test_a_missing_property_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    """A rule without a property, or without a planted bug, has an unexplained cell."""
    monkeypatch.setattr(rule_table, "properties", lambda: iter(()))
    monkeypatch.setattr(rule_table, "GALLERY", ())
    table.cache_clear()
    cell = next(one for one in table() if one.rule is RuleID.CAPTURE_ONLINE)
    table.cache_clear()

    assert cell.unexplained == (Column.PROPERTIES, Column.PLANTED_BUGS)


def test_a_cell_without_entries_is_unexplained() -> None:
    """Without reasons, every empty column is reported."""
    cell = Cell(RuleID.IN_BACKUP, MSCS_PAGE.name, dict.fromkeys(Column, ()))

    assert cell.unexplained == tuple(Column)


def test_rule_can_be_inapplicable_under_a_reading() -> None:
    """For example, a reading may have no capture at the add, or no restore before online."""
    later = Reading(
        "later",
        "",
        {**MSCS_PAGE.choices, AmbiguityID.A4: "at-first-online"},
        {},
    )

    assert why_not_applicable(RuleID.KB_CAPTURE_AT_ADD, later) == (
        "the reading does not capture when a checkpoint is added (A4)"
    )
    assert why_not_applicable(RuleID.RESTORE_BEFORE_ONLINE, LIVE_PAIR) == (
        "the product replicates continuously and has no restore step"
    )
    assert why_not_applicable(RuleID.CAPTURE_ONLINE, LIVE_PAIR) is None


def test_violating_trace_is_listed_against_the_reading() -> None:
    cells = {(cell.rule, cell.reading): cell for cell in table()}
    cell = cells[RuleID.RESTORE_BEFORE_ONLINE, MSCS_PAGE.name]

    assert "kb188674-started-outside" in cells[RuleID.OFFLINE_OVERWRITTEN, MSCS_PAGE.name].against
    assert "rc11-login-mode-flips" in cell.against
    assert "rc03-optimizer-edits-lost" in cell.entries[Column.INCIDENTS]
