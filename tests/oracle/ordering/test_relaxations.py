"""The easier problems change no verdict, and decide logs for which the whole takes too long."""

import pytest

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.ordering import relaxations
from clusckpt.oracle.ordering.linearizability import Result, Stuck, linearize
from clusckpt_model.logs.definition import Definition
from tests.support.oracle.histories.model_logs import Setup, Simulation
from tests.support.oracle.histories.small_logs import small_log
from tests.support.oracle.histories.threads import random_workload, simulate


@pytest.mark.long
@pytest.mark.parametrize("first", [0, 300])
def test_parts_give_the_verdict_of_the_whole(first, monkeypatch):
    monkeypatch.setattr(relaxations, "_UNITS_FOR_THE_WHOLE", 0)
    monkeypatch.setattr(relaxations, "_UNITS_PER_MOMENT", 0)
    split = []
    for seed in range(first, first + 300):
        log = Definition.of(parse_trace(small_log(seed), "generated"))
        if len({*relaxations._parts(log.log).values()}) > 1:  # noqa: SLF001
            split.append(relaxations.search_for_run(log, may_split=True).stuck is None)

            assert split[-1] == (linearize(log).stuck is None), seed
    assert min(split.count(True), split.count(False)) >= 8


@pytest.mark.long
def test_a_violation_in_one_group_does_not_try_the_orders_of_another():
    log = Definition.of(parse_trace(simulate(86, random_workload(86, "torn")).text(), "torn"))

    with work_budget(3_000_000):
        found = relaxations.search_for_run(log, may_split=True)

    assert found.is_decided
    assert found.stuck.taken.moment.line.number == 102


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("first", [0, 150])
def test_one_read_is_refuted_only_in_a_log_without_a_run(first):
    refuted = 0
    for seed in range(first, first + 150):
        log = Definition.of(parse_trace(small_log(seed), "generated"))
        found = linearize(log)
        reads = [taken for taken in found.run if any(g.name == "data" for g in taken.action.guards)]
        for taken in reads[-1:] if found.stuck is None else ():
            guard = next(own for own in taken.action.guards if own.name == "data")

            assert not relaxations._refuted_read(log, Result([], Stuck(taken, guard))), seed  # noqa: SLF001
        refuted += bool(relaxations._refuted_read(log, found))  # noqa: SLF001
    assert refuted >= 20


def test_a_stale_copy_of_a_shared_key_needs_no_explanation_of_earlier_reads():
    text = Simulation(Setup("shared", "pending", 11, "stale copy")).text("operator", polls=False)

    with work_budget(2_000_000):
        found = relaxations.search_for_run(Definition.of(parse_trace(text, "log")), may_split=True)

    assert found.is_decided
    assert found.stuck.taken.moment.line.number == 344
