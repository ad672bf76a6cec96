"""The oracle: decides whether the checkpoint rules allow a trace.

A *run* is a sequence of steps of the model. A trace conforms if some run explains every line.
The packages are the stages, and each imports only earlier ones:

1. `preparation` turns the lines into a `PreparedTrace`, once.
2. `ordering` searches the guards of `clusckpt_model.logs` for a run, if the times matter.
3. `following` applies each line to every possible state, and rejects a line that leaves none.
4. `blame` chooses the rule that a rejected line violates.
5. `decision` runs those stages one after the other, and gives the verdict.
6. `explanation` shortens a violating trace, and finds what a pass has tested.

`common` and `verdict` have the types that they share. `evidence` compares the choices of an
ambiguity with a trace, and `api` has the wrappers that `clusckpt` exports.

To see how `check --strict` rejects docs/examples/lost-change.jsonl, read these in turn:

1. `decision.whole_trace.decide` calls `decision.passes.take_passes`, whose first pass creates an
   `OrdinaryFollower`. That follower gives this verdict.
2. Its inherited `BaseFollower.follow_all`, in `following.follower`, loops over the lines.
3. `LineApplier.result`, in `following.factored.states`, finds that line 5 leaves no state.
4. `Diagnosis.rejection` and `following.rejection.wrong_observation` list the allowed values.
5. `blame.violations.report_of` names the suspects, and `blame.causes.with_causes` the cause.

For a timed log, read `decision.engines` and `decision.histories` after `take_passes`.

Other packages import only from this package and its direct members, never from their modules.

`replay` and `judge` are simpler entry points that do not call `decide`. They skip the ordinary run,
and accept any run that the rules allow, as `decision.passes.full_report` does. `replay` checks a
trace under one reading, and `judge` under several:

>>> from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
>>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
>>> from clusckpt_spec.formats.events import OnlineClusterResource
>>> from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, TraceLine
>>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("SQL", group="G"),))
>>> header = Header(TRACE_FORMAT, cluster)
>>> lines = [TraceLine(2, OnlineClusterResource("SQL"), "ERROR_SUCCESS")]
>>> replay(header, lines, WINDOWS_OBSERVED_RULES).kind.value
'conforms'
>>> judge(header, lines, WINDOWS_READINGS).consistent
('mscs-page', 'kb174070', 'ms-cmrp', 'windows-observed')
>>> judgement = judge(header, lines, WINDOWS_READINGS)
>>> with_open_choices(judgement, header, lines, WINDOWS_READINGS).kind.value
'conforms'
"""

from clusckpt.oracle.common.policy import for_products
from clusckpt.oracle.decision.judgement import (
    PRODUCT_READINGS,
    WINDOWS_READINGS,
    Judgement,
    JudgementKind,
    OpenChoice,
    judge,
    replay,
)
from clusckpt.oracle.decision.open_choices import with_open_choices
from clusckpt.oracle.evidence import Evidence, evidence
from clusckpt.oracle.verdict import Assumption, Report, VerdictKind, Violation

__all__ = [
    "PRODUCT_READINGS",
    "WINDOWS_READINGS",
    "Assumption",
    "Evidence",
    "Judgement",
    "JudgementKind",
    "OpenChoice",
    "Report",
    "VerdictKind",
    "Violation",
    "evidence",
    "for_products",
    "judge",
    "replay",
    "with_open_choices",
]

with_silences = with_open_choices
"""Alias of `with_open_choices`, kept for compatibility with the first release."""

Silence = OpenChoice
"""Alias of `OpenChoice`, kept for compatibility with the first release."""
