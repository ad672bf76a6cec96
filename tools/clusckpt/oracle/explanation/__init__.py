"""Stage 6: add to a verdict what a report shows. No earlier stage imports this one.

`minimization` reduces a violating trace to the lines that matter. `rule_coverage` and `basis` find
what a pass has tested.
"""

from clusckpt.oracle.explanation.basis import VerdictBasis, verdict_basis
from clusckpt.oracle.explanation.initial_values import header_hint
from clusckpt.oracle.explanation.minimization.dependencies import (
    Entity,
    dependency_edges,
    event_entities,
    key_entities,
    observed_entities,
)
from clusckpt.oracle.explanation.minimization.minimize import (
    NotViolated,
    coarse_subtraces,
    minimize_trace,
)
from clusckpt.oracle.explanation.minimization.relevant_steps import relevant_steps
from clusckpt.oracle.explanation.minimization.shrinking import minimal_subsequence, simpler_starts
from clusckpt.oracle.explanation.minimization.trials import (
    MAX_WORK,
    RETURNED,
    ResultPath,
    result_paths,
)
from clusckpt.oracle.explanation.observation_text import describe_observation
from clusckpt.oracle.explanation.rule_coverage import (
    REFUTABLE_BY,
    STATE_RULES,
    STATUS,
    RuleCoverage,
    rules_tested,
)

__all__ = [
    "MAX_WORK",
    "REFUTABLE_BY",
    "RETURNED",
    "STATE_RULES",
    "STATUS",
    "Entity",
    "NotViolated",
    "ResultPath",
    "RuleCoverage",
    "VerdictBasis",
    "coarse_subtraces",
    "dependency_edges",
    "describe_observation",
    "event_entities",
    "header_hint",
    "key_entities",
    "minimal_subsequence",
    "minimize_trace",
    "observed_entities",
    "relevant_steps",
    "result_paths",
    "rules_tested",
    "simpler_starts",
    "verdict_basis",
]
