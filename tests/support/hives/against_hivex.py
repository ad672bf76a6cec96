"""Compare the hive reader with hivex: `python -m tests.support.hives.against_hivex HIVE...`.

For a hive written by Windows, use `tests/_data/SYSTEM.gz` from the source distribution of
dissect.regf on PyPI: `pip download --no-deps --no-binary :all: dissect.regf`. It is licensed under
the AGPL, so it is not included here.
"""

import sys
from pathlib import Path

from clusckpt.importers.hives.hive import read_hive
from clusckpt.importers.hives.pending_restores import Differences, compare_trees
from clusckpt_model.registry import walk
from tests.support.hives.peer import read_by_hivex


def main(paths: list[str]) -> int:
    """Compare each hive, and return 1 if the two readers disagree on any."""
    status = 0
    for path in map(Path, paths):
        tree = read_hive(path.read_bytes(), str(path))
        same = compare_trees(read_by_hivex(path), tree) == Differences((), (), ())
        keys = [key for _, key in walk(tree)]
        count = f"{len(keys)} keys, {sum(len(key.values) for key in keys)} values"
        sys.stdout.write(f"{path}: {count}: {'same as' if same else 'DIFFERENT from'} hivex\n")
        status |= not same
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
