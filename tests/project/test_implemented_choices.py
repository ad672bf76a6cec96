"""Each engine lists the choices that it implements, and no built-in reading makes another."""

from dataclasses import fields

import pytest

from clusckpt.oracle.common import with_choice
from clusckpt.oracle.following.factored import choices as factored
from clusckpt.oracle.ordering import covered_choices as guards
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED, Product
from clusckpt_spec.system import choices as system

GUARDS = {name: row.covered for name, row in guards.AMBIGUITY_ROWS.items()}
LEFT_TO_THE_MODEL = {("vcs-regrep", AmbiguityID.A6)}
"""The choices of built-in readings under which the model decides a log with an addition."""


def places_without(reading):
    """Return a sentence for each engine that lacks a choice of a reading."""
    places = [(module, module.IMPLEMENTED) for module in (system, factored)]
    return [
        f"{module.__file__} lacks {name} {reading[name]}, which {reading.name} chooses"
        for module, rows in (*places, (guards, GUARDS))
        for name, choices in rows.items()
        if reading[name] not in choices
        if not (module is guards and (reading.name, name) in LEFT_TO_THE_MODEL)
    ]


@pytest.mark.parametrize("reading", READINGS.values(), ids=READINGS)
def test_every_engine_implements_the_choices_of_a_built_in_reading(reading):
    assert places_without(reading) == []


def test_a_changed_choice_names_the_places():
    found = places_without(with_choice(WINDOWS_OBSERVED, AmbiguityID.A32, "registry-removed"))

    assert [text.split()[0] for text in found] == [system.__file__, guards.__file__]


@pytest.mark.parametrize(
    ("rows", "outside"),
    [(system.IMPLEMENTED, system.OUTSIDE), (factored.IMPLEMENTED, factored.OUTSIDE), (GUARDS, ())],
    ids=["transition system", "factored follower", "guards"],
)
def test_each_question_has_one_row_with_real_choices(rows, outside):
    assert sorted([*rows, *outside]) == sorted(AmbiguityID)
    for name, choices in rows.items():
        assert {*choices} <= {choice.name for choice in AMBIGUITIES[name].choices}


def test_each_field_of_a_product_has_a_row():
    assert guards.PRODUCT_ROWS.keys() == {field.name for field in fields(Product)}
