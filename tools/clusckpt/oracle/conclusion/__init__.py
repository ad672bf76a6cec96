"""Stage 7: make a verdict undecided if the lines do not show enough to support it.

The earlier stages find out whether the rules *allow* a trace. But they also allow an empty log, and
a lost write if the cluster was slow enough. `doubt_about` in `reasons` lists what a verdict needs
besides. `writes` follows each written value to the reads that show it, with the help of `runs`.
`polls` finds the violations that a failure between two polls could explain.

`check`, `replay` and the pytest oracle take this stage. `conform`, slices, vectors and predictions
do not, because they choose their own calls and reads.
"""

from clusckpt.oracle.conclusion.polls import unseen_event_advice
from clusckpt.oracle.conclusion.reasons import (
    CHECKPOINT_THE_KEY,
    WRITE_THAT_SURVIVES,
    Doubt,
    assumptions_of,
    doubt_about,
    with_certain_violations,
)
from clusckpt.oracle.conclusion.writes import TrackedLines, Writes

__all__ = [
    "CHECKPOINT_THE_KEY",
    "WRITE_THAT_SURVIVES",
    "Doubt",
    "TrackedLines",
    "Writes",
    "assumptions_of",
    "doubt_about",
    "unseen_event_advice",
    "with_certain_violations",
]
