"""The oracle: decides whether the checkpoint rules allow a trace.

The oracle tracks every model state that is consistent with the lines so far. A line that leaves no
state is a violation. `replay` checks a trace under one reading, and `judge` under several.

Every entry point builds a `policy`. `decide` gives the verdict on a whole trace under it, and
`live` follows a running system and hands its rejections to `decide`.

Start with the module `replay`, which defines the follower (the object that consumes a trace line by
line), and `line`, which applies one line to a list of states. `factored` is the faster
implementation that the commands use. `observation` compares states with what was observed, `blame`
chooses the rule to report, and `minimization` shrinks a violating trace.

Other packages use the names in `__all__`, which do not validate their arguments. `api` has the
validating wrappers that `clusckpt` exports.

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

from clusckpt.oracle.evidence import Evidence, evidence
from clusckpt.oracle.factored import replay
from clusckpt.oracle.judgement import (
    PRODUCT_READINGS,
    WINDOWS_READINGS,
    Judgement,
    JudgementKind,
    OpenChoice,
    judge,
)
from clusckpt.oracle.policy import for_products
from clusckpt.oracle.underspecified import with_open_choices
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
