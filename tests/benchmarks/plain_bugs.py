"""Count the programs, calls and CPU time until a default `conform` reports each plain bug.

python -m tests.benchmarks.plain_bugs
"""

import sys
import time

import clusckpt
from tests.support.testkit.conformance.plain_bugs import PLAIN_BUGS, Adapter


def main():
    """Print one row for each bug. The adapter shows no stored copies, and nothing is shrunk."""
    for kind in PLAIN_BUGS.values():
        adapter = Adapter(kind, without=["stored"])
        began = time.process_time()
        report = clusckpt.conform(adapter, shrink=False)
        seconds = time.process_time() - began
        calls = sum(map(len, adapter.programs))
        cost = f"{len(adapter.programs)} resets, {calls} calls, {seconds:.1f} CPU s"
        sys.stdout.write(f"{kind.__name__}: {report.verdict}, {cost}\n")


if __name__ == "__main__":
    main()
