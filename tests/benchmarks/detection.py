"""Count the bugs of a test replicator that each route finds, and its false violations.

python -m tests.benchmarks.detection journal_replicator --route machine
"""

import argparse
import sys
from functools import partial
from importlib import import_module
from time import process_time

from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.stateful import CheckpointMachine, RuleBroken, clusters
from clusckpt.stateful.coverage import take_reports


def by_conform(factory, number):
    """Return the verdict of the default run, and the programs that it took."""
    report = clusckpt.conform(factory, seed=number, shrink=False)
    return report.verdict, f"{report.programs} programs"


def by_quick_suite(factory, _number):
    """Return the verdict of the quick suite, with crashes allowed."""
    return clusckpt.conform(factory, suite="quick", allow=["crashes"]).verdict, ""


def by_machine(factory, number, cluster=None):
    """Return the verdict of 100 examples, on drawn clusters unless one is given."""
    cluster = cluster or clusters(dependencies=False)
    members = {"create_system": staticmethod(factory), "cluster": cluster}
    machine = seed(number)(type("Machine", (CheckpointMachine,), members))
    search = settings(
        database=None,
        deadline=None,
        phases=[Phase.generate],
        report_multiple_bugs=False,
        suppress_health_check=list(HealthCheck),
    )
    try:
        run_state_machine_as_test(machine, settings=search)
    except RuleBroken:
        return "violates", ""
    finally:
        take_reports()
    return "conforms", ""


ROUTES = {
    "conform": by_conform,
    "machine": by_machine,
    "default-machine": partial(by_machine, cluster=CheckpointMachine.cluster),
    "quick": by_quick_suite,
}


def factories(module, keyword, entries):
    """Return a factory by name for each entry, which is a class or an argument of `Replicator`."""
    if all(isinstance(entry, type) for entry in entries):
        return {entry.__name__: entry for entry in entries}
    return {name: partial(module.Replicator, **{keyword: name}) for name in entries}


def measured(route, label, factory, number):
    """Run one route, print the result, and return whether it is a violation."""
    began = process_time()
    try:
        verdict, detail = ROUTES[route](factory, number)
    except Exception as error:  # noqa: BLE001 - the user of a class sees its exceptions too
        verdict, detail = "raises", type(error).__name__
    sys.stdout.write(f"{route}: {label}: {verdict} in {process_time() - began:.0f} s {detail}\n")
    sys.stdout.flush()
    return verdict in {"violates", "raises"}


def main(arguments=None):
    """Print the result for each bug and variant. Return 1 if a valid one fails."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("module", help="a module of tests.support.stateful with BUGS and VARIANTS")
    parser.add_argument("--route", choices=ROUTES, action="append", help="default: all")
    parser.add_argument("--only", nargs="+", help="these bugs and variants, or `correct`")
    parser.add_argument("--seed", type=int, default=0)
    options = parser.parse_args(arguments)
    module, status = import_module(f"tests.support.stateful.{options.module}"), 0
    bugs = factories(module, "bug", module.BUGS)
    valid = {"correct": module.Replicator} | factories(module, "variant", module.VARIANTS)
    for route in options.route or ROUTES:
        found, false = (
            [
                measured(route, name, factory, options.seed)
                for name, factory in group.items()
                if name in (options.only or group)
            ]
            for group in (bugs, valid)
        )
        sys.stdout.write(
            f"{route} finds {sum(found)} of {len(found)} bugs, "
            f"and fails {sum(false)} of {len(false)} valid implementations\n"
        )
        status |= any(false)
    return status


if __name__ == "__main__":
    sys.exit(main())
