"""`python -m tests.hives.against_hivex HIVE...` holds the reader against hivex on any hives.

A hive that Windows wrote is `tests/_data/SYSTEM.gz` in the source distribution of dissect.regf on
PyPI: `pip download --no-deps --no-binary :all: dissect.regf`. That is AGPL, and not copied here.
"""

import sys
from pathlib import Path

from clusckpt.core.registry import walk
from clusckpt.importers.hives.hive import read_hive
from clusckpt.importers.hives.pending_restores import Differences, differences
from tests.hives.peer import read_by_hivex


def main(paths: list[str]) -> int:
    """Compare each hive; the exit status is 1 if one is read otherwise."""
    status = 0
    for path in map(Path, paths):
        tree = read_hive(path.read_bytes(), str(path))
        same = differences(read_by_hivex(path), tree) == Differences((), (), ())
        keys = [key for _, key in walk(tree)]
        count = f"{len(keys)} keys, {sum(len(key.values) for key in keys)} values"
        sys.stdout.write(f"{path}: {count}: {'as' if same else 'NOT as'} hivex reads them\n")
        status |= not same
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
