"""Check runs of the simulated cluster with `check --strict`, each in every view.

python -m tests.support.simulation correct FIRST_SEED COUNT
python -m tests.support.simulation faulty FIRST_SEED COUNT
python -m tests.support.simulation correct 17 --show polls     # print one trace
"""
# ruff: noqa: T201

import argparse
import sys
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory

import clusckpt
from tests.support.simulation.runs import VIEWS, Run, faulty_run

KINDS = {"correct": (Run, "conforms"), "faulty": (faulty_run, "violates")}


def verdict(text, *, strict=True):
    """Return the verdict word of `check`."""
    with TemporaryDirectory() as folder:
        path = Path(folder, "trace.jsonl")
        path.write_text(text, encoding="utf-8")
        (trace,) = clusckpt.check(path, strict=strict, other_readings=False).traces
    return trace.verdict


def main():
    """Print each unexpected verdict and the totals, and return whether a verdict is wrong."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("kind", choices=KINDS)
    parser.add_argument("first", type=int)
    parser.add_argument("count", type=int, nargs="?", default=1)
    parser.add_argument("--show", choices=VIEWS)
    options, counts = parser.parse_args(), Counter()
    draw, expected = KINDS[options.kind]
    if options.show:
        print(draw(options.first).text(options.show), end="")
        return False
    for seed in range(options.first, options.first + options.count):
        run = draw(seed)
        for view in VIEWS:
            counts[view, found := verdict(run.text(view))] += 1
            if found != expected:
                print(f"seed {seed}, {view}: {found}", flush=True)
    for (view, found), number in sorted(counts.items()):
        print(f"{view}: {number} {found}")
    return any(found not in {expected, "undecided"} for _, found in counts)


if __name__ == "__main__":
    sys.exit(main())
