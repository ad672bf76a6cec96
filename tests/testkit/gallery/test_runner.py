"""The gallery runner detects bugs, passes valid variants and reports unexpected results."""

import json
from dataclasses import replace
from functools import partial

import pytest

from clusckpt.testkit.conformance import Budget
from clusckpt.testkit.gallery import (
    GALLERY_CASES,
    GalleryCase,
    Kind,
    Showing,
    gallery_report,
    run_case,
)
from clusckpt.testkit.gallery.result import dump_gallery, text
from clusckpt.testkit.gallery.runner import run_cases
from clusckpt.testkit.planted import GALLERY
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.formats.schemas import committed_schema
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from tests.support.project.schemas import validator_for

CAUGHT = {
    "skip capture": 4,
    "capture while offline": 20,
    "restore on the wrong node": 4,
    "restore after online": 4,
    "watch a tree once": 12,
    "small cluster captures nothing": 12,
}
"""Some bugs, each with the number of programs within which it is found; all are by a command."""

WRONG = (
    "bug (model): one: violates CKPT-FAILOVER after 3 programs, 1.5 s, "
    "shrunk to 2 calls; UNEXPECTED"
)

ODD = {"captures every tree at any change": 12, "small cluster lists backwards": 6}


def made(kind: Kind, found: str, **further: object) -> Showing:
    """Return the result of a gallery case that violates one rule or none."""
    right = ("CKPT-IN-BACKUP",) if kind is Kind.BUG else ()
    whole = Showing("one", kind, "model", "mscs-page", right, found, 3, 9, 1.5, 2)
    return Showing(
        **{**{name: getattr(whole, name) for name in whole.__struct_fields__}, **further}
    )


def as_odd(name: str) -> GalleryCase:
    """Return a planted bug that is labelled as a valid variant."""
    return replace(GALLERY_CASES[name], kind=Kind.ODD, rule=None, also_broken=())


@pytest.mark.long(keep=["restore on the wrong node", "skip capture", "capture while offline"])
@pytest.mark.parametrize("name", CAUGHT)
def test_a_bug_is_caught(name: str) -> None:
    """The bug is found within a stated budget, for a listed rule, by a short program."""
    one = run_case(GALLERY_CASES[name], Budget(CAUGHT[name]))

    assert one.is_as_it_should_be, one
    assert one.found in GALLERY_CASES[name].right_rules
    assert 0 < one.calls <= 10


@pytest.mark.long
def test_late_restore_is_caught_although_it_ends_before_the_call_returns() -> None:
    """Only some orders of two nested restores lose data, and the system's seed selects them."""
    name = "restore after online"
    (bug,) = (bug for bug in GALLERY if bug.name == name)
    systems = (partial(ModelSystem, bug.rulebook, seed=seed) for seed in range(8))

    cases = (replace(GALLERY_CASES[name], system=system) for system in systems)

    assert any(run_case(case, Budget(16)).is_as_it_should_be for case in cases)


@pytest.mark.long(keep=["small cluster lists backwards"])
@pytest.mark.parametrize("name", ODD)
def test_valid_variants_pass(name: str) -> None:
    one = run_case(GALLERY_CASES[name], Budget(ODD[name]))

    assert one.is_as_it_should_be, one
    assert (one.found, one.programs) == ("", ODD[name])


def test_bug_labelled_as_valid_is_an_unexpected_result() -> None:
    """The runner reports the violation as a false positive."""
    one = run_case(as_odd("skip capture"), Budget(4))

    assert one.found == "CKPT-CAPTURE-ONLINE"
    assert not one.is_as_it_should_be


def test_model_labelled_as_a_bug_is_an_unexpected_result() -> None:
    """The runner reports the supposed bug as missed."""
    sound = replace(GALLERY_CASES["skip capture"], system=lambda: ModelSystem(MSCS_PAGE))
    one = run_case(sound, Budget(4))

    assert one.found == ""
    assert not one.is_as_it_should_be


def test_detection_under_the_wrong_rule_does_not_count() -> None:
    """The reported rule must be one that the case lists."""
    other = replace(GALLERY_CASES["skip capture"], rule=RuleID.IN_BACKUP)

    assert not run_case(other, Budget(4)).is_as_it_should_be


def test_case_that_fails_to_start_is_a_fault() -> None:
    """It counts as neither detected nor passed."""
    absent = replace(as_odd("skip capture"), system=lambda: ProcessSystem(["/nowhere/adapter"]))
    one = run_case(absent, Budget(4))

    assert one.faults[0].startswith("not started")
    assert not one.is_as_it_should_be


@pytest.mark.long
def test_parallel_results_match_serial_results() -> None:
    """Only the timings differ."""
    names = ["skip capture", "capture while offline"]
    here, there = (
        {one.name: made_timeless(one) for one in run_cases(names, Budget(4), 0, jobs)}
        for jobs in (1, 2)
    )

    assert here == there
    assert sorted(here) == sorted(names)


def made_timeless(one: Showing) -> tuple[str, int, int, int]:
    """Return the part of a result that does not depend on the machine."""
    return one.found, one.programs, one.executions, one.calls


def test_rates_and_medians_count_the_right_cases() -> None:
    caught, wrong = made(Kind.BUG, "CKPT-IN-BACKUP"), made(Kind.BUG, "CKPT-FAILOVER", name="two")
    longer = made(Kind.BUG, "CKPT-IN-BACKUP", name="three", calls=5, seconds=2.5)
    free, accused = made(Kind.ODD, ""), made(Kind.ODD, "CKPT-FAILOVER", name="four")
    report = gallery_report([accused, longer, caught, wrong, free], Budget(3), 7)

    assert str(report.caught) == "2 of 3 (67 %)"
    assert str(report.accused) == "1 of 2 (50 %)"
    assert (report.median_seconds, report.median_calls) == (2.0, 3.5)
    assert not report.is_as_it_should_be
    assert gallery_report([caught, free], Budget(3), 7).is_as_it_should_be


def test_report_matches_the_schema() -> None:
    """The published schema accepts the report and rejects an extra field."""
    validator = validator_for(committed_schema("gallery-1.schema.json"))
    showings = [made(Kind.BUG, "CKPT-IN-BACKUP"), made(Kind.ODD, "", faults=("it crashed",))]
    written = json.loads(dump_gallery(gallery_report(showings, Budget(3), 7)))

    validator.validate(written)
    assert not validator.is_valid(written | {"unknown": 1})


def test_text_report_explains_unexpected_results() -> None:
    """It prints what was allowed and what to do next."""
    lines = text(gallery_report([made(Kind.BUG, "CKPT-FAILOVER")], Budget(3), 7))

    assert lines[:3] == (
        WRONG,
        "  expected: a violation of CKPT-IN-BACKUP",
        '  hint: run clusckpt gallery --only "one" with a larger --budget',
    )
    assert lines[-2:] == (
        "bugs caught for the right rule: 0 of 1 (0 %)",
        "false violations on valid variants: 0 of 0",
    )


def test_unreproduced_bug_counts_as_caught() -> None:
    """The text report notes that the bug did not reproduce."""
    once = made(Kind.BUG, "CKPT-IN-BACKUP", steady=False)

    assert once.is_as_it_should_be
    assert (
        "shrunk to 2 calls, not reproducible; as expected"
        in text(gallery_report([once], Budget(3), 7))[0]
    )
