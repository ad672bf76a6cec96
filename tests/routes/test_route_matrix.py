"""Each planted bug of the seven rules, and each valid variant, gets its verdict on every route."""

from dataclasses import replace

import pytest

from clusckpt.testkit.gallery.case import UNOBSERVABLE_BUGS
from clusckpt.testkit.planted import GALLERY, VALID_VARIANTS
from clusckpt_spec.register.checkpointing_page import PAGE_RULES
from tests.support.route_matrix.cases import BUGS, CASES, CHOICES, UNOBSERVABLE, VARIANTS
from tests.support.route_matrix.cells import directed_cells, generated_cells, verdicts


def test_the_matrix_has_every_bug_of_the_seven_rules_and_every_valid_variant():
    seven = {rule.id for rule in PAGE_RULES}
    bugs = {case.quirk for case in (*BUGS, *UNOBSERVABLE)}

    assert {bug.name for bug in GALLERY if bug.rule in seven} <= bugs
    assert {case.quirk for case in UNOBSERVABLE} <= UNOBSERVABLE_BUGS.keys()
    assert {variant.name for variant in VALID_VARIANTS} <= {case.quirk for case in VARIANTS}


@pytest.mark.long(keep=["keep the checkpoint of a deleted resource"])
@pytest.mark.parametrize("case", CASES, ids=lambda case: case.name)
def test_every_route_gives_the_documented_verdict(case):
    assert [cell for cell in directed_cells(case) if cell.found != cell.expected] == []


@pytest.mark.long(
    keep=[
        "*-page",
        "*-cmrp",
        "keep what is captured from t*",
        "keep the checkpoint of a deleted resource",
    ]
)
@pytest.mark.parametrize("case", [*BUGS, *CHOICES], ids=lambda case: case.name)
def test_each_program_passes_without_its_quirk(case):
    form, _, features = next(case.systems(0))
    found = verdicts(replace(case, quirk=""), form, features)

    assert set(found.values()) == {"conforms"}


@pytest.mark.long(keep=["stray subkey"])
@pytest.mark.parametrize("name", ["no restore at failover", "stray subkey"])
def test_generated_programs_find_the_bug(name):
    (case,) = (case for case in BUGS if case.name == name)

    assert [cell.found for cell in generated_cells(case, 100)] == ["violates"] * 4
