"""Stage 7: the verdict, which is undecided if the lines do not show enough to support it.

The earlier stages find out whether the rules *allow* a trace. But they also allow an empty log, and
a lost write if the cluster was slow enough. Start with `table`, which lists what a verdict needs
besides. Its rows look at a `case`, and are in `polls`, `gap_reasons`, `former_nodes`, `unlogged`,
`lost_writes`, `omitted_values` and `untested`. `writes` follows each written value to the reads
that show it, with the help of `values`, `runs` and `transfers`. `racing_writes` finds overlaps, and
`presumed_starts` the restarts and failovers that no line states.

`check`, `replay` and the pytest oracle take this stage. `conform`, slices, vectors and predictions
do not, because they choose their own calls and reads.
"""

from clusckpt.oracle.conclusion.case import TraceCase, TraceSource
from clusckpt.oracle.conclusion.polls import unseen_event_advice
from clusckpt.oracle.conclusion.table import Conclusion, conclude
from clusckpt.oracle.conclusion.values import Loss
from clusckpt.oracle.conclusion.writes import TrackedLines, Writes

__all__ = [
    "Conclusion",
    "Loss",
    "TraceCase",
    "TraceSource",
    "TrackedLines",
    "Writes",
    "conclude",
    "unseen_event_advice",
]
