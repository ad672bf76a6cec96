"""The search for a run does not repeat work, and a part does not pay for the lines of another."""

import pytest

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.ordering import relaxations
from clusckpt.oracle.ordering.linearizability import Search, linearize
from clusckpt_model.logs.definition import Definition
from tests.support.oracle.histories.small_logs import small_log
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log

OTHER = "Software\\Other"
TWO_PARTS = {
    "groups": [{"name": "G", "owner": "N1"}, {"name": "H", "owner": "N2"}],
    "resources": [
        {"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]},
        {"name": "B", "group": "H", "registry_checkpoints": [{"key": OTHER}]},
    ],
}


@pytest.mark.parametrize("value", [5, 7], ids=["conforms", "violates"])
def test_an_easy_log_needs_the_budget_of_only_one_search(value):
    log = Definition.of(tiny_log("1 Started A N1 1", "2 set N1 5", f"3 read N1 {value}"))
    with work_budget(10**6) as single:
        linearize(log)

    with work_budget(10**6) as budget:
        found = relaxations.search_for_run(log, may_split=True)

    assert found.is_decided
    assert (found.stuck is None) == (value == 5)
    assert budget.spent <= single.spent


def test_a_move_into_a_known_failure_is_not_explored_again():
    """This log takes about 3,200 units, and 5,500 if known failures are not looked up ahead."""
    log = Definition.of(parse_trace(small_log(67), "generated"))

    with work_budget(4_300):
        found = linearize(log)

    assert found.is_decided
    assert found.stuck is None


def test_a_violation_is_found_among_the_lines_of_its_own_part(monkeypatch):
    searched = []

    def recording(problem):
        searched.append({moment.line.number for moment, _ in problem.moments})
        return Search(problem)

    monkeypatch.setattr(relaxations, "_UNITS_FOR_THE_WHOLE", 0)
    monkeypatch.setattr(relaxations, "_UNITS_PER_MOMENT", 0)
    monkeypatch.setattr(relaxations, "Search", recording)
    lines = "1 Started A N1 1", "2 Started B N2", "3 set N1 5", "4 Stopped B N2", "5 read N1 7"
    log = Definition.of(tiny_log(*lines, cluster=TWO_PARTS))

    found = relaxations.search_for_run(log, may_split=True)

    assert found.is_decided
    assert found.stuck.taken.moment.line.number == 6
    assert searched[-1] == {2, 4, 6}
