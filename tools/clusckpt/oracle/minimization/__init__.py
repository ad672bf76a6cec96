"""Stage 9: reduce a violating trace to the lines that matter. The verdict is final by now.

Start with `minimize`, which `slices` applies to a report. `trials` and `origins` define what counts
as the same violation, `dependencies` finds the lines that can affect it, and `shrinking` has the
generic delta debugging, which the conformance kit also uses. `relevance` selects the calls to
print without a replay.
"""

from clusckpt.oracle.minimization.minimize import coarse_subtraces, minimize_trace
from clusckpt.oracle.minimization.relevance import MAX_WRONG_VALUES, Focus
from clusckpt.oracle.minimization.shrinking import minimal_subsequence, simpler_starts
from clusckpt.oracle.minimization.slices import slice_of
from clusckpt.oracle.minimization.trials import RETURNED, ResultPath, result_paths

__all__ = [
    "MAX_WRONG_VALUES",
    "RETURNED",
    "Focus",
    "ResultPath",
    "coarse_subtraces",
    "minimal_subsequence",
    "minimize_trace",
    "result_paths",
    "simpler_starts",
    "slice_of",
]
