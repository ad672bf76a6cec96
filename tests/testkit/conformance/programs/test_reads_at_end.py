"""Some programs read no data before their last call, because a read can hide a bug."""

import json
from itertools import groupby

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.testkit.conformance import Budget, Plan, report, run
from clusckpt.testkit.conformance.generators.rule_programs import unread_programs
from clusckpt.testkit.conformance.reports.artifacts import write_artifacts
from clusckpt.testkit.conformance.suites.saved_programs import saved_programs
from clusckpt.testkit.next_steps import NOT_READ_BETWEEN, PASTE_TITLE
from clusckpt.testkit.systems.methods import OPERATIONS
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import unwrapped
from tests.support.testkit.conformance.databases import save_program
from tests.support.testkit.conformance.error_paths import START, session_on
from tests.support.testkit.conformance.hidden_faults import BuffersWrites, SaveForgetsTheBuffer
from tests.support.testkit.conformance.limited_systems import NoRestore

DATA = ("registry", "stored", "containers")
WITH_A_MOVE = Budget(2)
"""The saved program has no move, so a pass needs the first fixed program too."""


class Recording(ModelSystem):
    """Lists its resets, its calls and its reads of data."""

    def __init__(self):
        """Start with an empty list."""
        super().__init__(WINDOWS_OBSERVED)
        self.requests = []

    def reset(self, start):
        """List the reset."""
        self.requests.append("reset")
        super().reset(start)

    def call(self, event):
        """List the call."""
        self.requests.append("call")
        return super().call(event)

    def observe(self, wanted):
        """List a read of data."""
        if any(getattr(wanted, part) for part in DATA):
            self.requests.append("read")
        return super().observe(wanted)


def test_no_data_is_read_between_the_reset_and_the_last_call():
    programs = [*unread_programs(START, OPERATIONS)]
    for program in programs:
        system = Recording()
        execution = session_on(system, (*DATA, "states", "owners")).run_program(program)
        kinds = [kind for kind, _ in groupby(system.requests)]

        assert execution.judgement.consistent
        assert (kinds == ["reset", "call", "read"]) == program.reads_at_end

    assert {program.reads_at_end for program in programs} == {False, True}


def result_of(kind, folder, budget, **settings):
    system = ObjectSystem(kind, plain_clusters=True)
    return run(system, system.initialize(), Plan(budget=budget, database=folder, **settings))


@pytest.fixture(scope="module")
def found(tmp_path_factory):
    """The shrunk violation of a run with the least budget that has these programs."""
    folder = tmp_path_factory.mktemp("database")
    return result_of(SaveForgetsTheBuffer, folder, Budget(10)), folder


@pytest.mark.long
def test_the_program_stays_unread_when_it_is_shrunk_saved_and_replayed(found):
    result, folder = found
    (finding,) = result.violations
    (saved,) = saved_programs(folder)

    assert finding.steady
    assert saved.reads_at_end
    assert len(saved.events) == 4  # start, write, stop, start
    assert result_of(SaveForgetsTheBuffer, folder, Budget(1)).verdict == "violates"
    assert result_of(BuffersWrites, folder, WITH_A_MOVE).verdict == "conforms"


@pytest.mark.long
def test_the_same_calls_pass_with_a_read_after_each(found, tmp_path):
    result, folder = found
    (saved,) = saved_programs(folder)
    save_program(tmp_path, result.violations[0].rule, replace(saved, reads_at_end=False))

    assert "reads_at_end" not in next(tmp_path.iterdir()).read_text()  # as in older files
    assert result_of(SaveForgetsTheBuffer, tmp_path, WITH_A_MOVE).verdict == "conforms"


def test_the_replay_script_reads_only_at_the_end_and_the_trace_violates(found, tmp_path):
    trace, script = write_artifacts(found[0], tmp_path)
    requests = json.loads(script.read_text().split('r"""')[1].split('"""')[0])
    reads = [
        index
        for index, (method, parameters) in enumerate(requests)
        if method == "observe" and any(map(parameters.get, DATA))
    ]

    assert reads == [len(requests) - 2]
    assert clusckpt.check(trace, other_readings=False).status == 1


def test_only_its_report_says_so_and_has_no_test_to_paste(found):
    unread = unwrapped(str(report(found[0])))
    ordinary = unwrapped(str(report(result_of(NoRestore, None, Budget(10)))))

    assert (NOT_READ_BETWEEN in unread, PASTE_TITLE in unread) == (True, False)
    assert (NOT_READ_BETWEEN in ordinary, PASTE_TITLE in ordinary) == (False, True)


@pytest.mark.long(keep=["SaveForgetsTheBuffer-9"])
@pytest.mark.parametrize(("kind", "budget"), [(SaveForgetsTheBuffer, 9), (BuffersWrites, 10)])
def test_a_smoke_test_and_a_correct_buffer_pass_with_the_whole_budget(kind, budget):
    document = report(result_of(kind, None, Budget(budget)))

    assert (document.verdict, document.programs) == ("conforms", budget)
