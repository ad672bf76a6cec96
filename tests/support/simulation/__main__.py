"""Check runs of the simulated cluster with `check --strict`, each in every view.

python -m tests.support.simulation correct FIRST_SEED COUNT
python -m tests.support.simulation faulty FIRST_SEED COUNT
python -m tests.support.simulation correct 17 --show polls     # print one trace
"""
# ruff: noqa: T201

import argparse
import sys
from collections import Counter

from tests.support.oracle.histories.agreement import verdict
from tests.support.simulation.runs import VIEWS, Run, faulty_run

KINDS = {
    "correct": (Run, "conforms", [*VIEWS]),
    "faulty": (faulty_run, "violates", [view for view in VIEWS if view != "operator"]),
}


def main():
    """Print each unexpected verdict and the totals, and return whether a verdict is wrong."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("kind", choices=KINDS)
    parser.add_argument("first", type=int)
    parser.add_argument("count", type=int, nargs="?", default=1)
    parser.add_argument("--show", choices=VIEWS)
    options, counts = parser.parse_args(), Counter()
    draw, expected, views = KINDS[options.kind]
    if options.show:
        print(draw(options.first).text(options.show), end="")
        return False
    for seed in range(options.first, options.first + options.count):
        run = draw(seed)
        for view in views:
            counts[view, found := verdict(run.text(view), strict=True)] += 1
            if found != expected:
                print(f"seed {seed}, {view}: {found}", flush=True)
    for (view, found), number in sorted(counts.items()):
        print(f"{view}: {number} {found}")
    return any(found not in {expected, "undecided"} for _, found in counts)


if __name__ == "__main__":
    sys.exit(main())
