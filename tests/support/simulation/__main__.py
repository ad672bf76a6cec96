"""Check runs of the simulated cluster with `check`, in several views.

python -m tests.support.simulation correct FIRST_SEED COUNT
python -m tests.support.simulation faulty FIRST_SEED COUNT
python -m tests.support.simulation losing FIRST_SEED COUNT
python -m tests.support.simulation correct 17 --show polls     # print one trace
python -m tests.support.simulation faulty 0 70 --kind maintenance     # edits, backups and restores

A `faulty` run has a fault that its lines show. A `losing` run has really lost a write that was due.
A correct run is counted apart if it has moved no write to another node.
The header has only the owners' data, as the logger writes it.
In an operator's view, a correct run is counted apart if it has an accident that no line shows.
"""
# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from clusckpt.checking import CheckOptions, check_trace
from clusckpt.files.traces.trace_file import TraceFile, parse_trace
from tests.support.simulation.cluster import FAULTS
from tests.support.simulation.runs import (
    APPLICATION_VIEWS,
    OPERATOR_VIEWS,
    VIEWS,
    Run,
    faulty_run,
    losing_run,
)
from tests.support.simulation.timestamps import with_one_time, with_slow_restores
from tests.support.simulation.truth import hidden_accidents, moved_a_write

EXPECTED = {"correct": "conforms", "faulty": "violates", "losing": "violates"}


def verdict(text, *, strict=False):
    """Return the verdict of `clusckpt check` on a log."""
    trace = parse_trace(text, "generated")
    options = CheckOptions(other_readings=False, strict=strict, status_only=True)
    file = TraceFile("generated", trace.header, trace.lines)
    return check_trace(file, options).judgement.kind.value


def views_of(seed, turn):
    """Return the views that have the application's lines. Five turns cover them for every run."""
    views = APPLICATION_VIEWS
    return views if turn is None else [views[(seed // len(FAULTS) + seed + turn) % len(views)]]


def drawn(health, seed, view, kind="eventful"):
    """Return a correct run, a losing one, or one whose fault the view shows."""
    kind = "vendor" if view == "vendor" else kind
    if health == "losing":
        return losing_run(seed, kind)
    return Run(seed, kind=kind) if health == "correct" else faulty_run(seed, kind, view)


def text_of(run, view, options):
    """Return the log of a run, with the logger's header and the times that the options ask for."""
    text = run.text(view, options.alive_interval, lists_every_node=False)
    if options.slow_restores:
        text = with_slow_restores(text)
    return with_one_time(text) if options.without_done else text


def main():
    """Print each unexpected verdict and the totals, and return whether a verdict is wrong."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("health", choices=EXPECTED)
    parser.add_argument("first", type=int)
    parser.add_argument("count", type=int, nargs="?", default=1)
    parser.add_argument("--turn", type=int, help="check each run in one view, by its seed and this")
    parser.add_argument("--view", choices=VIEWS, help="check each run in this view only")
    parser.add_argument("--kind", choices=["plain", "eventful", "maintenance"], default="eventful")
    parser.add_argument("--slow-restores", action="store_true", help="let each take ten minutes")
    parser.add_argument("--without-done", action="store_true", help="log one time for each call")
    parser.add_argument(
        "--alive-interval", type=float, default=5, help="seconds between two Alive lines, or 0"
    )
    parser.add_argument("--strict", action="store_true", help="check with --strict")
    parser.add_argument("--show", choices=VIEWS)
    options, counts = parser.parse_args(), Counter()
    expected = EXPECTED[options.health]
    if options.show:
        run = drawn(options.health, options.first, options.show, options.kind)
        print(text_of(run, options.show, options), end="")
        return False
    for seed in range(options.first, options.first + options.count):
        for view in [options.view] if options.view else views_of(seed, options.turn):
            run = drawn(options.health, seed, view, options.kind)
            found = verdict(text_of(run, view, options), strict=options.strict)
            is_apart = view in OPERATOR_VIEWS and bool(hidden_accidents(run.cluster, VIEWS[view]))
            is_idle = options.health == "correct" and not moved_a_write(run.cluster)
            counts[f"{view}{', with no moved write' * is_idle}", is_apart, found] += 1
            if (
                found != expected
                and not is_apart
                and (found, expected) != ("undecided", "violates")
            ):
                print(f"seed {seed}, {view}: {found}", flush=True)
    for (view, is_apart, found), number in sorted(counts.items()):
        print(f"{view}{', with an accident that no line shows' * is_apart}: {number} {found}")
    allowed = {expected, "undecided", "unspecified"}
    return any(found not in allowed for _, is_apart, found in counts if not is_apart)


if __name__ == "__main__":
    sys.exit(main())
