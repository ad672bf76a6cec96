"""Which ambiguities could change a violation."""

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.decision.passes import full_report
from clusckpt.oracle.decision.situations import relevant_ambiguities
from clusckpt.oracle.preparation import prepare
from clusckpt_spec.ambiguities import AmbiguityID
from tests.support.checking.ordinary_traces import KEY, online, trace_file


def test_an_earlier_event_stays_relevant_to_wrong_data(tmp_path):
    lost = {"call": "LoseStoredCopy", "resource": "R", "checkpoint": KEY}
    wrong = {"call": "Observe", "observed": {"registry": {"N1": {KEY: {"v": 9}}}}}

    def relevant(*lines):
        trace = load_trace(trace_file(tmp_path, online(), *lines))
        prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
        return relevant_ambiguities(prepared, full_report(prepared))

    assert AmbiguityID.A27 in relevant(lost, wrong) - relevant(wrong)
