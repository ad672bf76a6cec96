"""Find the bugs of the gallery that `conform` misses without one of its generators.

python -m tests.benchmarks.generators --jobs 2
"""

import argparse
import sys
from collections import Counter
from contextlib import closing
from functools import partial

from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.result import session_for
from clusckpt.testkit.conformance.run import _SearchLoop
from clusckpt.testkit.gallery import GALLERY_CASES, Kind
from clusckpt_spec.system.workers import in_parallel

FIRST_ROUND = "simplest scenarios"


class Loop(_SearchLoop):
    """The search of `conform`, which notes the generator of each program and can leave one out."""

    generator = left_out = ""

    def _search_walk(self):
        self.generator = "walks"
        super()._search_walk()

    def _search_swarm(self):
        self.generator = "feature pairs"
        super()._search_swarm()

    def _batch(self, batch):
        self.generator = FIRST_ROUND if batch < len(self.scenarios) else "drawn scenarios"
        return super()._batch(batch)

    def _check_program(self, program, walk=None):
        if self.generator != self.left_out or self._is_over():
            return super()._check_program(program, walk)
        self.programs += 1  # so the others get the same programs as before, and no more
        return None


def finder(case, left_out, programs):
    """Return the generator whose program shows a bug, or an empty string."""
    with closing(case.system()) as system:
        plan = Plan((case.judged_by,), Budget(programs), shrink=False)
        loop = Loop(session_for(system, system.initialize(), plan), plan, lambda _: None)
        loop.left_out = left_out
        loop.search()
    return loop.generator if loop.findings else ""


def measured(name, programs):
    """Return the generator that finds a bug first, and whether the others miss it."""
    first = finder(GALLERY_CASES[name], "", programs)
    is_tried = first not in {"", FIRST_ROUND}  # nothing else calls most control codes in turn
    return first, is_tried and not finder(GALLERY_CASES[name], first, programs)


def main(arguments=None):
    """Print each bug that only one generator finds, and the counts."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--programs", type=int, default=200)
    options = parser.parse_args(arguments)
    names = [name for name, case in GALLERY_CASES.items() if case.kind is Kind.BUG]
    work, found, alone = partial(measured, programs=options.programs), Counter(), Counter()
    for index, (first, is_alone) in in_parallel(work, names, options.jobs):
        found[first or "none"] += 1
        alone[first] += is_alone
        if is_alone or not first:
            print(f"{first or 'none'}: {names[index]}", flush=True)  # noqa: T201
    for generator, count in found.items():
        sys.stdout.write(f"{generator}: finds {count} first, and {alone[generator]} alone\n")


if __name__ == "__main__":
    main()
