"""Test the definitions of the planted bugs and the valid variants."""

from dataclasses import fields

import pytest

from clusckpt.testkit.planted import GALLERY, VALID_VARIANTS, PlantedBug, ValidVariant
from clusckpt.testkit.planted.clauses import merged
from clusckpt.testkit.planted.service_faults import always_blocked
from clusckpt.testkit.planted.valid_variants import written_into
from clusckpt_model.names import FoldedPath
from clusckpt_model.registry import RegistryKey, tree_from_written, walk
from clusckpt_model.rules import rulebook
from clusckpt_model.steps import step
from clusckpt_spec.register import RuleID
from clusckpt_spec.register.record import PREMISES


def departures(exhibit: PlantedBug | ValidVariant) -> int:
    """Count the ways in which a gallery case departs from the reading that checks it.

    The rulebook of another reading counts as one. `always_blocked` only picks valid outcomes.
    """
    documented, given = rulebook(exhibit.judged_by), exhibit.rulebook
    replaced = [
        getattr(given, field.name) != getattr(documented, field.name)
        for field in fields(documented)
    ]
    if given is rulebook(given.reading):
        replaced = [given is not documented]
    overridden = type(given) is not type(documented)
    stepping = exhibit.behaviour not in (step, always_blocked)
    return [*replaced, overridden, stepping].count(True)


@pytest.mark.parametrize("bug", GALLERY, ids=lambda one: one.name)
def test_planted_bug_changes_exactly_one_thing(bug: PlantedBug) -> None:
    assert departures(bug) == 1
    assert bug.description.endswith(".")


@pytest.mark.parametrize("odd", VALID_VARIANTS, ids=lambda one: one.name)
def test_valid_variant_changes_at_most_one_thing(odd: ValidVariant) -> None:
    """A variant changes one thing, or is an unusual documented reading."""
    assert departures(odd) <= 1


def test_every_rule_has_a_bug_and_names_are_unique() -> None:
    names = [bug.name for bug in GALLERY] + [odd.name for odd in VALID_VARIANTS]

    assert {bug.rule for bug in GALLERY} == set(RuleID) - PREMISES
    assert len(names) == len(set(names))


def test_merge_keeps_entries_missing_from_the_copy() -> None:
    """The result has the keys and values of both, and the copy wins conflicts."""
    there = tree_from_written({"A": {"v": 1, "w": 1}, "B": {}})
    copy = tree_from_written({"A": {"v": 2}, "C": {}})
    both = tree_from_written({"A": {"v": 2, "w": 1}, "B": {}, "C": {}})

    assert merged(there, copy) == both
    assert merged(None, copy) == copy


def held_in(tree: RegistryKey) -> list[tuple[FoldedPath, set[bytes]]]:
    """Return the contents of each key of a tree, ignoring the case of names."""
    return [(path, {one.content for one in key.values.values()}) for path, key in walk(tree)]


def test_in_place_restore_matches_the_copy_and_keeps_name_case() -> None:
    """The tree equals the copy, but existing names keep their letter case."""
    there = tree_from_written({"A": {"V": 1, "w": 1}, "B": {}})
    copy = tree_from_written({"a": {"v": 2}, "C": {}})
    written = written_into(there, copy)

    assert held_in(written) == held_in(copy)
    assert sorted(name for name, _ in written.subkeys.values()) == ["A", "C"]
    assert written_into(None, copy) == copy
