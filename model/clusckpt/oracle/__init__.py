"""The oracle: follows a trace with every state that remains possible.

Start by reading `replay`, which follows one reading; `judge` follows several at once. `library` has
the functions that `clusckpt` offers to programs, which check what they are given.

>>> from clusckpt.core.rules import WINDOWS_OBSERVED_RULES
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
    for_products,
    judge,
    with_open_choices,
)
from clusckpt.oracle.underspecified import OpenChoice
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
"""Its name in the first release."""

Silence = OpenChoice
"""Its name in the first release."""
