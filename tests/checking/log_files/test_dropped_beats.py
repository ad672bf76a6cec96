"""The `Alive` lines that are dropped while a log is read decide nothing."""

import json
import re
from itertools import count
from random import Random

import pytest

import clusckpt
from clusckpt.files.traces import beats
from clusckpt.files.traces.logs import Log, read_logs
from tests.support.checking.long_logs import write_logs
from tests.support.simulation.cluster import FAULTS
from tests.support.simulation.runs import APPLICATION_VIEWS, Run


def log_with_beats(seed):
    """Return a short run in which beats may pause, end early, or outlive their run."""
    rng = Random(seed)  # noqa: S311 - repeatable
    fault = rng.choice([None, "two nodes", rng.choice(FAULTS)])
    view = rng.choice(APPLICATION_VIEWS)
    runs = (Run(f"{seed}/{attempt}", fault, "eventful") for attempt in count())
    run = next(run for run in runs if run.text(view).count("\n") < 60)
    header, *lines = map(json.loads, run.text(view, alive_interval=5).splitlines())
    first, last = lines[0]["at"], lines[-1]["at"]
    pause, lingering = rng.uniform(first, last), rng.uniform(first, last)
    lines = [own for own in lines if own["call"] != "Alive" or not 0 < own["at"] - pause < 200]
    for beat in [own for own in lines if own["call"] == "Alive" and own["at"] < lingering][-1:]:
        lines += (beat | {"at": beat["at"] + 5 * n + 0.01} for n in range(rng.choice([0, 60])))
    lines.sort(key=lambda line: line["at"])
    return "".join(f"{json.dumps(line)}\n" for line in (header, *lines))


def outcome(path):
    (report,) = clusckpt.check(path, other_readings=False).traces
    named = [(violation.rule, violation.line) for violation in report.violations[:1]]
    events = report.explained if report.verdict == "conforms" else None
    return report.verdict, report.reason, named, report.losses, events


def compared(seed, tmp_path, monkeypatch):
    """Return whether the outcomes differ, and whether any beat was dropped."""
    path = tmp_path / f"{seed}.jsonl"
    path.write_text(log_with_beats(seed), "utf-8")
    monkeypatch.setattr(beats, "FIRST_BEATS", 10**9)
    with_all = outcome(path)
    monkeypatch.setattr(beats, "FIRST_BEATS", 0)
    return outcome(path) != with_all, bool(read_logs([Log(path)]).dropped)


@pytest.mark.long(keep=["range(0, 3)"])
@pytest.mark.parametrize("seeds", [range(3), range(3, 30)], ids=str)
def test_the_verdict_is_the_same_with_and_without_them(seeds, tmp_path, monkeypatch):
    results = {seed: compared(seed, tmp_path, monkeypatch) for seed in seeds}

    assert [seed for seed, (differs, _) in results.items() if differs] == []
    assert any(has_dropped for _, has_dropped in results.values())


def test_a_verdict_rests_on_the_beats_that_stay(tmp_path, monkeypatch):
    paths = write_logs(tmp_path, 0.2, is_faulty=True)
    for path in paths:
        path.write_text(re.sub(r'.*"Stopped".*\n', "", path.read_text()))
    monkeypatch.setattr(beats, "FIRST_BEATS", 0)
    assert outcome(paths)[0] == "violates"

    monkeypatch.setattr(beats, "_NEIGHBOURS", 0)
    monkeypatch.setattr(beats, "_notable_spans", lambda *_: ())

    assert outcome(paths)[0] != "violates"


@pytest.mark.parametrize("poll_period", [0, 600])
def test_the_report_counts_every_line_and_few_are_kept(poll_period, tmp_path):
    paths = write_logs(tmp_path, 6, poll_period=poll_period)
    calls = sum(
        line.count('"end"') == 0 for path in paths[:2] for line in path.read_text().splitlines()
    )

    verdict, *_, events = outcome(paths)

    assert (verdict, events) == ("conforms", calls)
    assert len(read_logs([Log(path) for path in reversed(paths)]).lines) < 220


def test_a_cut_beat_among_dropped_ones_is_no_error(tmp_path):
    paths = write_logs(tmp_path, 1)
    lines = paths[0].read_text().splitlines(keepends=True)
    lines[-1] = lines[-2][:30]
    paths[0].write_text("".join(lines))

    assert outcome(paths)[0] == "conforms"
