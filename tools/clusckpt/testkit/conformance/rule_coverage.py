"""Re-exports of `clusckpt.oracle.rule_coverage`."""

from clusckpt.oracle.rule_coverage import REFUTABLE_BY, STATE_RULES, STATUS, RuleCoverage

__all__ = ["REFUTABLE_BY", "STATE_RULES", "STATUS", "RuleCoverage"]
