"""Print the wrong cells of the matrix: `python -m tests.support.route_matrix`."""
# ruff: noqa: T201

import gc
import sys
from argparse import ArgumentParser
from collections import defaultdict

from tests.support.route_matrix.cases import CASES
from tests.support.route_matrix.cells import directed_cells, generated_cells


def main():
    """Return 1 if any cell is wrong."""
    parser = ArgumentParser(description=__doc__)
    parser.add_argument("names", nargs="*", help="run the cases whose name contains one of these")
    parser.add_argument("--subsets", type=int, default=1, help="random subsets of the features")
    parser.add_argument("--generate", type=int, metavar="N", help="use N generated programs")
    parser.add_argument("--full", action="store_true", help="check every adapter and saved trace")
    options = parser.parse_args()
    cases = [case for case in CASES if any(name in case.name for name in options.names or [""])]
    if not cases:
        parser.error("no case has such a name")
    gc.set_threshold(100_000, 50)  # as in the tests
    total = wrong = 0
    for case in cases:
        routes = defaultdict(list)
        for cell in (
            generated_cells(case, options.generate)
            if options.generate
            else directed_cells(case, options.subsets, full=options.full)
        ):
            total += 1
            if cell.found != cell.expected:
                wrong += 1
                routes[cell.system, cell.found, cell.expected].append(cell.route)
        for (system, found, expected), names in routes.items():
            print(f"{case.name} ({system}): {found}, expected {expected}: {', '.join(names)}")
    print(f"{wrong} of {total} cells are wrong")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
