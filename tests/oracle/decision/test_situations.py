"""Which ambiguities could change a violation."""

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace
from clusckpt.oracle.decision.passes import full_report
from clusckpt.oracle.decision.situations import relevant_ambiguities
from clusckpt.oracle.preparation import prepare
from clusckpt_spec.ambiguities import AmbiguityID
from tests.support.checking.ordinary_traces import KEY, online, trace_file

WRONG_DATA = {"call": "Observe", "observed": {"registry": {"N1": {KEY: {"v": 9}}}}}


@pytest.fixture
def relevant(tmp_path):
    def ambiguities(*lines):
        trace = load_trace(trace_file(tmp_path, *lines))
        prepared = prepare(trace.header, trace.lines, WINDOWS_OBSERVED_RULES)
        return relevant_ambiguities(prepared, full_report(prepared))

    return ambiguities


def test_an_earlier_event_stays_relevant_to_wrong_data(relevant):
    lost = {"call": "LoseStoredCopy", "resource": "R", "checkpoint": KEY}

    assert AmbiguityID.A27 in relevant(online(), lost, WRONG_DATA)
    assert AmbiguityID.A27 not in relevant(online(), WRONG_DATA)


def test_a_blocked_start_stays_relevant_after_another_handle_is_opened(relevant):
    opened = {"call": "RegOpenKeyEx", "node": "N1", "key": KEY}

    assert AmbiguityID.A25 in relevant(opened, online(), opened, WRONG_DATA)
    assert AmbiguityID.A25 not in relevant(online(), opened, WRONG_DATA)


def test_an_addition_that_shows_its_key_was_not_refused_for_a_missing_key(relevant):
    other = "Software\\Other"
    write = {"call": "RegSetValueEx", "node": "N1", "key": other, "name": "v", "value": 1}
    code = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
    add = {"call": "ClusterResourceControl", "resource": "R", "code": code, "input": other}
    shows_key = {"observed": {"registry": {"N1": {other: {"v": 1}}}}}

    assert AmbiguityID.A6 in relevant(online(), write, add, WRONG_DATA)
    assert AmbiguityID.A6 not in relevant(online(), write, add | shows_key, WRONG_DATA)


def test_a_refused_control_code_is_no_sign_of_a_failed_restore(relevant):
    code = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"
    add = {"call": "ClusterResourceControl", "resource": "R", "code": code, "input": KEY}
    refused = add | {"returned": "ERROR_ALREADY_EXISTS", "observed": WRONG_DATA["observed"]}
    failed_start = online() | {"returned": "ERROR_RESOURCE_FAILED"}

    assert AmbiguityID.A27 not in relevant(online(), refused)
    assert AmbiguityID.A27 in relevant(failed_start)
