"""Review a design: `python run_review.py`."""

import clusckpt

for finding in clusckpt.review("cluster.yaml").findings:
    print(finding.severity, *finding.resources)
