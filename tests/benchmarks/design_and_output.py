"""Measure the review of a large design beside its cluster's output.

The baseline is the review of the output alone. The cluster has half of the collisions, and the
other half is only proposed.
"""

import argparse
import sys
import tempfile
from pathlib import Path

from tests.benchmarks.cut_rows import review_seconds
from tests.support.design.review.design_and_output import GROUPS, NODES, design_text, output_text


def resources(count, collisions):
    """Return resources with one key each, of which the first pairs share theirs."""
    groups = [*GROUPS]
    members = {}
    for number in range(count):
        key = number - number % 2 if number < 2 * collisions else number
        group = groups[number % len(groups)]
        members[f"R{number}"] = {"group": group, "owners": NODES, "keys": [f"Software\\K{key}"]}
    return members


def write_files(folder, count, collisions):
    """Write the design and the output, and return their paths."""
    design = Path(folder, "design.json")
    output = Path(folder, "output.txt")
    design.write_text(design_text(resources(count, collisions)), encoding="utf-8")
    output.write_text(output_text(resources(count, collisions // 2)), encoding="utf-8")
    return design, output


def main():
    """Print one line for each number of collisions."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--resources", type=int, default=3_000, metavar="N")
    parser.add_argument("--collisions", type=int, nargs="+", default=[0, 100], metavar="N")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        review_seconds(*write_files(folder, 10, 2))  # The first review imports its modules.
        for collisions in options.collisions:
            design, output = write_files(folder, options.resources, collisions)
            alone = review_seconds(output)
            both = review_seconds(design, output)
            sys.stdout.write(
                f"{collisions} collisions: {both:.1f} s, {both / alone:.1f} times the output\n"
            )


if __name__ == "__main__":
    main()
