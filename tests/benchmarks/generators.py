"""Find the bugs that `conform` misses without one of its generators.

python -m tests.benchmarks.generators --jobs 2
"""

import argparse
import sys
from collections import Counter
from contextlib import closing
from functools import partial
from importlib import import_module

from clusckpt.oracle import PRODUCT_READINGS
from clusckpt.testkit.conformance import Plan
from clusckpt.testkit.conformance.generators.search import DEFAULT_BUDGET
from clusckpt.testkit.conformance.suites.result import session_for
from clusckpt.testkit.conformance.suites.search_loop import SearchLoop
from clusckpt.testkit.gallery import GALLERY_CASES, Kind
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.system.workers import in_parallel

FIRST_ROUND = "simplest scenarios"
"""These are never left out: they are the cheapest programs, and give the clearest failures."""


class Loop(SearchLoop):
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
        if self.generator != self.left_out or self._reason_to_stop():
            return super()._check_program(program, walk)
        self.programs += 1  # so the others get the same programs as before, and no more
        return None


def gallery_bug(name):
    """Return the system with a bug of the gallery, and the readings to check."""
    return GALLERY_CASES[name].system(), (GALLERY_CASES[name].judged_by,)


def replicator_bug(module, name):
    """Return the system with a bug of a test replicator, and the readings to check."""
    factory = partial(import_module(f"tests.support.stateful.{module}").Replicator, bug=name)
    return ObjectSystem(factory, plain_clusters=True), PRODUCT_READINGS


def finder(create, name, left_out=""):
    """Return the generator whose program shows a bug, or an empty string."""
    system, readings = create(name)
    with closing(system):
        plan = Plan(readings, DEFAULT_BUDGET, shrink=False)
        loop = Loop(session_for(system, system.initialize(), plan), plan, lambda _: None)
        loop.left_out = left_out
        loop.search()
    return loop.generator if loop.findings else ""


def measured(create, name):
    """Return the generator that finds a bug first, and whether the others miss it."""
    first = finder(create, name)
    return first, first not in {"", FIRST_ROUND} and not finder(create, name, first)


def main(arguments=None):
    """Print each bug that only one generator finds, and the counts."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument(
        "--replicator", help="a module of tests.support.stateful; default: the gallery"
    )
    options = parser.parse_args(arguments)
    names = [name for name, case in GALLERY_CASES.items() if case.kind is Kind.BUG]
    create, found, alone = gallery_bug, Counter(), Counter()
    if options.replicator:
        names = [*import_module(f"tests.support.stateful.{options.replicator}").BUGS]
        create = partial(replicator_bug, options.replicator)
    for index, (first, is_alone) in in_parallel(partial(measured, create), names, options.jobs):
        found[first or "none"] += 1
        alone[first] += is_alone
        if is_alone or not first:
            print(f"{first or 'none'}: {names[index]}", flush=True)  # noqa: T201
    for generator, count in found.items():
        only = "" if generator == FIRST_ROUND else f", and {alone[generator]} alone"
        sys.stdout.write(f"{generator}: finds {count} first{only}\n")


if __name__ == "__main__":
    main()
