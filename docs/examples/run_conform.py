"""Run the quick conformance suite in this process: `python run_conform.py`."""

from replicator import Replicator

import clusckpt

report = clusckpt.conform(Replicator, suite="quick")
print(report.verdict)
for case in report.cases:
    print(f"  {case.verdict}: {case.name} {case.detail}")
