"""A seeded campaign: an ordinary cluster passes outright, and one with a visible bug does not.

`python -m tests.support.oracle.simulated_campaign --show SEED` prints the trace of a failure.
"""

from dataclasses import replace
from itertools import islice

import pytest

from tests.support.oracle.simulated_campaign import check, classify, evaluate
from tests.support.oracle.simulator import BUGS, STYLES, simulate

RUNS_PER_STYLE = 2
LAST_SEED = 100_000
BUG_SEEDS = (
    *(8281, 3603, 3845, 6207, 27609, 1091, 2453, 3895, 417, 699),
    *(2821, 383, 345, 267, 1389, 1591, 1113, 115, 157, 319),
)
"""For each of `BUGS`, a small run in which it is visible. Large ones make the full search slow."""


def is_small(run, *, roots, lines):
    """Return whether a run is quick to check. The command-line campaign has no such limits."""
    resources = run.header["cluster"]["resources"]
    count = sum(len(resource["registry_checkpoints"]) for resource in resources)
    return count <= roots and len(run.lines) <= lines


def legal_runs(style):
    """Return the first small legal runs in a logging style."""
    runs = map(simulate, range(2 * STYLES.index(style), LAST_SEED, 2 * len(STYLES)))
    small = (run for run in runs if is_small(run, roots=4, lines=30))
    return list(islice(small, RUNS_PER_STYLE))


def assert_found(run, folder):
    """A bug violates in strict mode, and by default it violates or needs a correct assumption."""
    verdict, refuted = evaluate(run, folder)

    assert refuted == []
    assert verdict in {"violates", "conditional"}
    assert classify(check(run, folder, strict=True)) == "violates"


@pytest.mark.long(keep=["missing"])
@pytest.mark.parametrize("style", STYLES)
def test_a_legal_run_passes_unconditionally(style, tmp_path):
    """A legal run passes in strict mode, and needs no assumption by default."""
    results = {run.seed: evaluate(run, tmp_path) for run in legal_runs(style)}

    assert len(results) == RUNS_PER_STYLE
    assert results == {seed: ("unconditional", []) for seed in results}


@pytest.mark.long(keep=["drops one capture-3603"])
@pytest.mark.parametrize(("bug", "seed"), list(zip(BUGS, BUG_SEEDS, strict=True)))
def test_a_visible_bug_is_found(bug, seed, tmp_path):
    run = simulate(seed)

    assert (run.bug, run.visible) == (bug, True)
    assert_found(run, tmp_path)


@pytest.mark.long(keep=["377"])
@pytest.mark.parametrize(
    "seed",
    [181, 377, 509, 543, 611, 871, 1925, 2001, 2977, 3215, 3923, 4499, 5613, 18409],
)
def test_a_visible_bug_is_found_where_the_search_is_slow(seed, tmp_path):
    assert_found(simulate(seed), tmp_path)


@pytest.mark.long(keep=["skew-137"])
@pytest.mark.parametrize(("style", "seed"), [("missing", 387), ("skew", 137)])
def test_a_header_field_does_not_hide_a_visible_bug(style, seed, tmp_path):
    """With `missing` or `skew`, a visible bug still fails or needs an assumption."""
    run = simulate(seed)

    assert (run.style, run.visible) == (style, True)
    assert_found(run, tmp_path)


@pytest.mark.long
def test_a_line_between_a_change_and_its_deadline_does_not_extend_it(tmp_path):
    """A capture that misses `capture_delay` is found, although no two lines are that far apart."""
    run = simulate(1405)

    assert (run.bug, run.visible) == ("captures after the bound", True)
    assert_found(run, tmp_path)


@pytest.mark.long(keep=["276"])
@pytest.mark.parametrize("seed", [252, 276, 362, 1110])
def test_a_legal_run_that_once_needed_an_assumption_passes(seed, tmp_path):
    """Stopped dependents stay offline, and times do not rule out a slow start or a failover."""
    result = evaluate(simulate(seed), tmp_path)

    assert result == ("unconditional", [])


def test_a_legal_run_stays_within_the_bounds():
    """The bounds that label a bug as visible never exclude a value of a legal run."""
    outside = [seed for seed in range(0, 400, 2) if simulate(seed).visible]

    assert outside == []


@pytest.mark.long
def test_a_wrong_label_refutes_the_claims(tmp_path):
    """The campaign reports a legal run that is labeled as a bug, and the reverse."""
    legal = replace(legal_runs("full")[0], bug="never restores", visible=True)
    buggy = replace(simulate(417), bug=None, visible=False)

    assert evaluate(legal, tmp_path)[1] == ["a visible bug passes unconditionally"]
    assert evaluate(buggy, tmp_path)[1][0] == "a legal run needs more than the ordinary run"
