"""The analysis, the transition system and the reference model agree on every small design."""

from dataclasses import replace

import pytest

from clusckpt_proofs.exactness import EXACT_READINGS, Design, Naming, compare_design, designs
from clusckpt_proofs.exactness.__main__ import main
from clusckpt_proofs.exactness.comparison import compare_batch, executed, plan_batches
from clusckpt_proofs.exactness.designs import Forest
from clusckpt_spec.readings import KB174070, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.system.workers import in_parallel

FIGURES = ["mscs-page", "603", "413", "413", "413", "88944", "0"]
"""Reading, designs, flagged, reachable, executed, states, disagreements."""

SHARED = Design(Naming.NATIVE, Forest.ONE, ((0,), (0,)), ((0, 1), (1,)))


@pytest.mark.rule("CKPT-INSTANCES")
def test_exactly_the_flagged_resources_lose_data(capsys: pytest.CaptureFixture[str]) -> None:
    """The transition system and the model confirm the analysis on every small design."""
    assert main(["--reading", "mscs-page", "--jobs", "1"]) == 0

    figures = capsys.readouterr().out.splitlines()[-2]
    assert [one.strip() for one in figures.strip("│").split("│")] == FIGURES


@pytest.mark.long(keep=["kb174070"])
@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize("reading", [KB174070, WINDOWS_OBSERVED], ids=lambda one: one.name)
def test_results_agree_under_other_readings(reading: Reading) -> None:
    """A sample of the designs with nested roots is compared under each reading."""
    chosen = [one for one in designs() if one.forest is Forest.NESTED][::5]

    assert [
        one for one in (compare_design(each, reading) for each in chosen) if not one.agrees
    ] == []


def test_enumeration_covers_every_small_design() -> None:
    """It covers all key forests, roots, possible owners and naming schemes."""
    every = list(designs())

    assert len(every) == len(set(every)) == 603


@pytest.mark.rule("CKPT-INSTANCES")
@pytest.mark.parametrize("reading", EXACT_READINGS, ids=lambda one: one.name)
def test_all_three_methods_find_a_collision(reading: Reading) -> None:
    """Two resources that share a key and a node overwrite each other's data."""
    found = compare_design(SHARED, reading)

    assert found.flagged == found.lost == found.executed == {"A", "B"}
    assert found.agrees


@pytest.mark.rule("CKPT-INSTANCES")
def test_one_differing_method_is_a_disagreement() -> None:
    """The comparison fails if any of the three methods misses a resource."""
    found = compare_design(SHARED, MSCS_PAGE)

    assert not replace(found, flagged=frozenset({"A"})).agrees
    assert not replace(found, lost=frozenset({"A"})).agrees
    assert not replace(found, executed=frozenset({"A"})).agrees


def test_nothing_is_executed_without_a_conflict() -> None:
    apart = replace(SHARED, hosts=((0,), (1,)))

    assert executed(apart, MSCS_PAGE) == frozenset()


@pytest.mark.long
def test_parallel_and_serial_comparisons_match() -> None:
    """A batch gives the same result in a worker process."""
    chosen = plan_batches(["mscs-page"])[:2]

    assert dict(in_parallel(compare_batch, chosen, 2)) == {
        at: compare_batch(one) for at, one in enumerate(chosen)
    }
