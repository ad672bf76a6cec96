"""Describe a line that no state explains, and choose the rule to report.

A follower calls `violations` only after it has rejected a line, while it still has the states.
Nothing here affects which lines are rejected, or the states that a follower continues from.
`rules` finds the rule that last changed the wrong data. `capture_or_restore` handles a wrong key,
for which either may be at fault.
"""

from clusckpt.oracle.blame.rules import blame_substitutes, reportable_rules

__all__ = ["blame_substitutes", "reportable_rules"]
