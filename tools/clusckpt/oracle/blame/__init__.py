"""Stage 4: say what happened at a rejected line, and which rule it violates.

This cannot change a verdict. It has two steps:

1. `violations.report_of` names the suspects: the rules that last changed the wrong part of the
   nearest state (`rules`, and `capture_or_restore` for a wrong key). It needs no earlier line, so
   the searches and the minimizer use it for every trial.
2. `causes.with_causes` reads the lines again (`seen_trees`), and compares the whole observed tree
   with the earlier ones (`wrong_trees`). A table in `wording` has the first sentence of a report
   and the possible causes for each kind of tree, and those give the final rule.
   `database_changes` adds the backups, database restores and deletions that can explain the data,
   and `wrong_trees` a start that did not overwrite the data of another instance. `explanations`
   appends every other fault that gives the same tree. `former_owner` recognizes data that only our
   inference rules out.

A report on a trace with `missing` does not list rule 6, because the earlier trees are not known.
"""

from clusckpt.oracle.blame.capture_or_restore import CAPTURE_RULES
from clusckpt.oracle.blame.causes import with_causes
from clusckpt.oracle.blame.failed_calls import REFUSED_WITH
from clusckpt.oracle.blame.rules import blame_substitutes, reportable_rules
from clusckpt.oracle.blame.seen_trees import (
    CheckpointHistory,
    SeenTrees,
    stored_slots,
    versions_after,
)
from clusckpt.oracle.blame.slots import data_at, node_slots
from clusckpt.oracle.blame.violations import report_of

__all__ = [
    "CAPTURE_RULES",
    "REFUSED_WITH",
    "CheckpointHistory",
    "SeenTrees",
    "blame_substitutes",
    "data_at",
    "node_slots",
    "report_of",
    "reportable_rules",
    "stored_slots",
    "versions_after",
    "with_causes",
]
