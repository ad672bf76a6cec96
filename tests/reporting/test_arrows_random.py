"""A timeline agrees with a simulator that records its captures and restores."""

import pytest

from tests.support.pages.arrows import compare, unmatched
from tests.support.pages.recorded_runs import FAULTS, RecordedRun, Transfer

FEW, MANY = 0.1, 0.9


def compared(seeds, share, faults):
    """Return the faults by seed, and how many arrows, due transfers and marks were compared."""
    found = {seed: compare(RecordedRun(seed, share, faults[seed % len(faults)])) for seed in seeds}
    totals = [sum(counts) for counts in zip(*(one[1:] for one in found.values()), strict=True)]
    return {seed: one.faults for seed, one in found.items() if one.faults}, *totals


@pytest.mark.long(keep=["range(0, 3)-0.9"])
@pytest.mark.parametrize("share", [FEW, MANY])
@pytest.mark.parametrize("seeds", [range(3), range(100, 125)], ids=str)
def test_a_correct_run_has_made_each_arrow_and_a_write_and_a_move_have_theirs(seeds, share):
    faults, arrows, due, _ = compared(seeds, share, [None])

    assert faults == {}
    assert arrows > due > 0


@pytest.mark.long(keep=["range(2, 5)-0.9"])
@pytest.mark.parametrize("share", [FEW, MANY])
@pytest.mark.parametrize("seeds", [range(2, 5), range(200, 225)], ids=str)
def test_a_faulty_run_has_the_arrows_of_the_correct_one_and_a_mark(seeds, share):
    faults, arrows, _, marks = compared(seeds, share, FAULTS)

    assert faults == {}
    assert arrows > marks > 0


def test_an_arrow_must_have_a_transfer_of_its_own_by_its_line_and_in_its_direction():
    made = Transfer(4, "capture", "A", "N1", {"a": 2})
    wrong = [made._replace(line=3), made._replace(node="N2"), made._replace(kind="restore")]

    assert unmatched([*wrong, made._replace(line=5), made], [made]) == [*wrong, made]
