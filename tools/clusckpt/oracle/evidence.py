"""Find which choices of an ambiguity an observed trace supports.

A trace is evidence about an ambiguity if, with a reading's other choices fixed, some of the
ambiguity's choices explain every line and others do not. A choice is not refuted if any built-in
reading that makes it explains the trace, or if a trial is undecided.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace

from clusckpt.oracle.common.policy import is_from_system, with_choice
from clusckpt.oracle.decision.passes import full_report
from clusckpt.oracle.preparation.prepared_trace import PreparedTrace, prepare
from clusckpt.oracle.verdict import VerdictKind
from clusckpt_model.rules import Rulebook, rulebook
from clusckpt_spec.ambiguities import AMBIGUITIES, AmbiguityID
from clusckpt_spec.formats.trace import Trace
from clusckpt_spec.readings import READINGS, Reading
from clusckpt_spec.readings.record import track_choices


@dataclass(frozen=True, slots=True)
class Evidence:
    """The choices of one ambiguity that explain a trace, and those that do not."""

    ambiguity: AmbiguityID
    supported: frozenset[str]
    refuted: frozenset[str]


def evidence(
    trace: Trace, reading: Reading, built_in: Sequence[Reading] = tuple(READINGS.values())
) -> Iterator[Evidence]:
    """Yield the evidence about each ambiguity, relative to a reading that explains the trace.

    Args:
        trace: the whole trace. Nothing is yielded if the reading does not explain it.
        reading: the reading to vary, one choice at a time.
        built_in: the readings whose choices are not refuted if they explain the trace.

    >>> from clusckpt_spec.api.status import Status
    >>> from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
    >>> from clusckpt_spec.formats.events import BackupClusterDatabase
    >>> from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, TraceLine
    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("SQL", group="G"),))
    >>> line = TraceLine(2, BackupClusterDatabase("D:/B"), "ERROR_SUCCESS")
    >>> (found,) = evidence(Trace(Header(TRACE_FORMAT, cluster), (line,)), MSCS_PAGE)
    >>> str(found.ambiguity), sorted(found.refuted)
    ('A43', ['since-2008'])
    """
    prepared = prepare(trace.header, trace.lines, rulebook(reading))
    kind, asked = record_ambiguities(lambda rules: _verdict(prepared, rules), reading)
    if kind is not VerdictKind.CONFORMS:
        return
    known = [(reading, kind), *((other, _verdict(prepared, rulebook(other))) for other in built_in)]
    for ambiguity, record in AMBIGUITIES.items():
        if ambiguity not in asked:
            continue
        supported = set()
        refuted = set()
        for name in (choice.name for choice in record.choices):
            kinds = {kind for other, kind in known if other[ambiguity] == name}
            if VerdictKind.CONFORMS not in kinds:
                kinds.add(_verdict(prepared, rulebook(with_choice(reading, ambiguity, name))))
            if VerdictKind.CONFORMS in kinds:
                supported.add(name)
            elif VerdictKind.UNDECIDED not in kinds:
                refuted.add(name)
        if refuted:
            yield Evidence(ambiguity, frozenset(supported), frozenset(refuted))


def record_ambiguities[Answer](
    function: Callable[[Rulebook], Answer], reading: Reading
) -> tuple[Answer, Sequence[AmbiguityID]]:
    """Call a function with a reading's rulebook; return the result and the ambiguities consulted.

    >>> from clusckpt_spec.readings import MSCS_PAGE
    >>> answer, asked = record_ambiguities(lambda rules: rules.restores_at_move, MSCS_PAGE)
    >>> answer, AmbiguityID.A30 in asked, AmbiguityID.A43 in asked
    (False, True, False)
    """
    # Bypass the cache: a cached rulebook has already looked up its choices.
    answer, choices = track_choices(
        lambda recording: function(rulebook.__wrapped__(recording)), reading
    )
    return answer, tuple(choices)


def _verdict(trace: PreparedTrace, rules: Rulebook) -> VerdictKind:
    rules = replace(rules, of_product=is_from_system(trace.header), harmless_captures=True)
    return full_report(trace.under(rules)).kind
