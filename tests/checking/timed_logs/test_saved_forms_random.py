"""The way in which a log was saved accuses no correct run, and excuses no losing one.

`python -m tests.checking.timed_logs.test_saved_forms_random FIRST COUNT` runs further seeds.
"""

import sys
from collections import Counter
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

import pytest

from clusckpt.checking import CheckOptions, check_trace
from clusckpt.files.traces.logs import Log, read_logs
from clusckpt_model.logs import moments
from tests.support.simulation.runs import Run, losing_run
from tests.support.simulation.saved_forms import CHANGES, files_of, write_files


def verdict_on_files(header, files, folder):
    trace = read_logs([*map(Log, write_files(header, files, folder))])
    options = CheckOptions(other_readings=False, status_only=True)
    return check_trace(trace, options).judgement.kind.value


def verdicts(run, change, seed, folder):
    """Return the verdicts on a run's files, and on its changed files in two orders."""
    rng = Random(seed)  # noqa: S311 - repeatable
    header, files = files_of(run, rng)
    before = verdict_on_files(header, files, folder / "before")
    rng.shuffle(files)
    header, files = CHANGES[change](run, header, files, rng)
    after = verdict_on_files(header, files, folder / "after")
    return before, after, verdict_on_files(header, files[::-1], folder / "reversed")


@pytest.mark.long(keep=["rotated-12", "joined-12"])
@pytest.mark.parametrize("seed", range(7, 14))
@pytest.mark.parametrize("change", CHANGES)
def test_no_correct_run_violates(change, seed, tmp_path):
    _, after, reversed_order = verdicts(Run(f"saved {seed}"), change, seed, tmp_path)

    assert after == reversed_order != "violates"


@pytest.mark.long(keep=["rotated-3"])
@pytest.mark.parametrize("seed", range(7))
@pytest.mark.parametrize("change", CHANGES)
def test_no_losing_run_passes_only_after_the_change(change, seed, tmp_path):
    run = losing_run(seed)
    before, after, reversed_order = verdicts(run, change, seed, tmp_path)

    assert after == reversed_order
    assert after != "conforms" or before == "conforms"


def test_a_correct_run_in_whole_seconds_violates_if_files_order_equal_times(tmp_path, monkeypatch):
    monkeypatch.setattr(moments, "_number_pieces", lambda _: None)

    assert verdicts(Run("saved 12"), "whole seconds", 12, tmp_path)[1] == "violates"


if __name__ == "__main__":
    counts = Counter()
    first, count = map(int, sys.argv[1:])
    for number in range(first, first + count):
        for health, drawn in (("correct", Run(f"saved {number}")), ("losing", losing_run(number))):
            for name in CHANGES:
                with TemporaryDirectory() as temporary:
                    found = verdicts(drawn, name, number, Path(temporary))
                counts[health, name, *found[:2]] += 1
                is_wrong = found[1] == ("violates" if health == "correct" else "conforms")
                if found[1] != found[2] or (is_wrong and found[0] != found[1]):
                    print(number, health, name, found)  # noqa: T201
    for key, total in sorted(counts.items()):
        print(total, *key)  # noqa: T201
