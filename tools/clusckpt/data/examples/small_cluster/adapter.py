"""The adapter's entry point: `clusckpt conform -- python small_cluster/adapter.py --delay 0.3`.

It puts the parent folder on `sys.path`, so that the package runs wherever it is copied.
"""

import runpy
import sys
from pathlib import Path

if __name__ == "__main__":
    sys.path[0] = str(Path(__file__).resolve().parent.parent)
    runpy.run_module("small_cluster.service", run_name="__main__", alter_sys=True)
