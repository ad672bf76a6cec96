"""Stage 4: choose the rule that a rejected line violates. This cannot change a verdict.

Start with `report_of` in `violations`. `rules` finds the rule that last changed the wrong data.
`capture_or_restore` handles a wrong key, for which either may be at fault.
"""

from clusckpt.oracle.blame.rules import blame_substitutes, reportable_rules
from clusckpt.oracle.blame.violations import report_of

__all__ = ["blame_substitutes", "report_of", "reportable_rules"]
