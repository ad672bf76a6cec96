"""A seeded campaign: an ordinary cluster passes outright, and one with a visible bug does not.

`python -m tests.oracle.simulator --show SEED` prints the trace of a failure.
"""

from dataclasses import replace
from itertools import islice

import pytest

from tests.oracle.simulator import BUGS, STYLES, evaluate, simulate

RUNS_PER_STYLE = 3
CANDIDATES = 3
LAST_SEED = 100_000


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


def visible_run(bug, styles=("full", "internal", "sparse", "partial")):
    """Return a short run with a visible bug. The search is slower with `missing` or `skew`."""
    runs = map(simulate, range(2 * BUGS.index(bug) + 1, LAST_SEED, 2 * len(BUGS)))
    visible = (run for run in runs if run.visible and run.style in styles)
    small = (run for run in visible if is_small(run, roots=2, lines=20))
    return min(islice(small, CANDIDATES), key=lambda run: len(run.text()))


@pytest.mark.parametrize("style", STYLES)
def test_a_legal_run_passes_unconditionally(style, tmp_path):
    """A legal run passes in strict mode, and needs no assumption by default."""
    results = {run.seed: evaluate(run, tmp_path) for run in legal_runs(style)}

    assert len(results) == RUNS_PER_STYLE
    assert results == {seed: ("unconditional", []) for seed in results}


@pytest.mark.parametrize("bug", BUGS)
def test_a_visible_bug_never_passes_unconditionally(bug, tmp_path):
    """A visible bug fails in strict mode, and by default it fails or needs a correct assumption."""
    run = visible_run(bug)
    _, refuted = evaluate(run, tmp_path)

    assert refuted == [], run.header["title"]


@pytest.mark.parametrize("style", ["missing", "skew"])
def test_a_header_field_does_not_hide_a_visible_bug(style, tmp_path):
    """With `missing` or `skew`, a visible bug still fails or needs an assumption."""
    run = visible_run("never restores", [style])
    _, refuted = evaluate(run, tmp_path)

    assert refuted == [], run.header["title"]


def test_a_line_between_a_change_and_its_deadline_does_not_extend_it(tmp_path):
    """A capture that misses `capture_delay` is found, although no two lines are that far apart."""
    run = simulate(1405)

    assert (run.bug, run.visible) == ("captures after the bound", True)
    assert evaluate(run, tmp_path)[1] == []


@pytest.mark.parametrize("seed", [276, 362, 1110])
def test_a_legal_run_that_once_needed_an_assumption_passes(seed, tmp_path):
    """Stopped dependents stay offline, and times do not rule out a slow start or a failover."""
    result = evaluate(simulate(seed), tmp_path)

    assert result == ("unconditional", [])


def test_a_legal_run_stays_within_the_bounds():
    """The bounds that label a bug as visible never exclude a value of a legal run."""
    outside = [seed for seed in range(0, 400, 2) if simulate(seed).visible]

    assert outside == []


def test_a_wrong_label_refutes_the_claims(tmp_path):
    """The campaign reports a legal run that is labeled as a bug, and the reverse."""
    legal = replace(legal_runs("full")[0], bug="never restores", visible=True)
    buggy = replace(visible_run("never restores"), bug=None, visible=False)

    assert evaluate(legal, tmp_path)[1] == ["a visible bug passes unconditionally"]
    assert evaluate(buggy, tmp_path)[1][0] == "a legal run needs more than the ordinary run"
