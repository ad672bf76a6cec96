"""Check runs of the simulated cluster with `check --strict`, in several views.

python -m tests.support.simulation correct FIRST_SEED COUNT
python -m tests.support.simulation faulty FIRST_SEED COUNT
python -m tests.support.simulation correct 17 --show polls     # print one trace
"""
# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from tests.support.oracle.histories.agreement import verdict
from tests.support.simulation.cluster import FAULTS
from tests.support.simulation.runs import VIEWS, Run, faulty_run

KINDS = {"correct": (Run, "conforms"), "faulty": (faulty_run, "violates")}


def views_of(seed, turn):
    """Return the views that have the application's lines. Five turns cover them for every run."""
    views = [view for view in VIEWS if view != "operator"]
    return views if turn is None else [views[(seed // len(FAULTS) + seed + turn) % len(views)]]


def main():
    """Print each unexpected verdict and the totals, and return whether a verdict is wrong."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("kind", choices=KINDS)
    parser.add_argument("first", type=int)
    parser.add_argument("count", type=int, nargs="?", default=1)
    parser.add_argument("--turn", type=int, help="check each run in one view, by its seed and this")
    parser.add_argument("--view", choices=VIEWS, help="check each run in this view only")
    parser.add_argument("--show", choices=VIEWS)
    options, counts = parser.parse_args(), Counter()
    draw, expected = KINDS[options.kind]
    if options.show:
        print(draw(options.first).text(options.show), end="")
        return False
    for seed in range(options.first, options.first + options.count):
        run = draw(seed)
        for view in [options.view] if options.view else views_of(seed, options.turn):
            counts[view, found := verdict(run.text(view), strict=True)] += 1
            if found != expected:
                print(f"seed {seed}, {view}: {found}", flush=True)
    for (view, found), number in sorted(counts.items()):
        print(f"{view}: {number} {found}")
    return any(found not in {expected, "undecided"} for _, found in counts)


if __name__ == "__main__":
    sys.exit(main())
