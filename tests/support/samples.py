"""Find the sample inputs in `tests/data`. Its README.md is the index."""

from pathlib import Path
from random import Random

TEST_DATA = Path(__file__).resolve().parents[1] / "data"


def matching(folder, *patterns):
    """Return the sorted paths that match the glob patterns, each of which must match something.

    With `Path.glob`, a test would silently lose its cases when their files are renamed.
    """
    found = []
    for pattern in patterns:
        paths = list(folder.glob(pattern))
        if not paths:
            message = f"no file in {folder} matches {pattern}"
            raise FileNotFoundError(message)
        found += paths
    return sorted(found)


def seeded_sample(cases, count):
    """Return some of many similar cases in their order, the same ones in each run."""
    cases = [*cases]
    chosen = Random(0).sample(range(len(cases)), count)  # noqa: S311 - no secret
    return [cases[index] for index in sorted(chosen)]
