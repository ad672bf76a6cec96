"""With the logger's header, no run passes on a cluster that copies nothing."""

from collections import Counter

import pytest

from tests.support.simulation.__main__ import verdict
from tests.support.simulation.cluster import COPIES_NOTHING
from tests.support.simulation.runs import Run

VIEWS = ("application", "operator", "requests and polls")
SEEDS = [*range(14, 27), 59, 123]
"""In the last two runs, the application writes, dies and starts again on its own node."""


def verdict_of(seed, fault):
    run = Run(seed, fault, kind="installed")
    return verdict(run.text(VIEWS[seed % len(VIEWS)], lists_every_node=False))


@pytest.mark.long(keep=["few"])
@pytest.mark.parametrize("seeds", [SEEDS, range(200, 400)], ids=["few", "many"])
def test_the_twin_of_a_correct_run_does_not_pass(seeds):
    """The twin has the same seed, so its application and its operator act alike."""
    pairs = {seed: (verdict_of(seed, None), verdict_of(seed, COPIES_NOTHING)) for seed in seeds}
    correct = Counter(own for own, _ in pairs.values())

    assert [seed for seed, (_, twin) in pairs.items() if twin == "conforms"] == []
    assert correct["violates"] == 0
    assert correct["conforms"] >= len(seeds) / 4


def test_the_runs_have_each_shape_that_shows_no_copy():
    runs = [Run(seed, kind="installed") for seed in SEEDS]
    processes = [run.cluster.processes for run in runs]
    moved = [own for own in processes if len({process.node for process in own}) > 1]
    in_place = [own for own in processes if own not in moved and len(own) > 1]

    def written(own):
        return {(write.name, write.value) for process in own for write in process.writes}

    assert any(not written(own) for own in moved)
    assert any(written(own) == {("X", 1)} for own in moved)
    assert any(("Y", None) in written(own) for own in moved)
    assert any(written(own) and not own[0].stopped for own in in_place)
    assert any(written(own) and own[0].stopped for own in in_place)
