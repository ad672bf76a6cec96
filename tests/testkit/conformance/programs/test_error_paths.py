"""The programs for refused calls and two generations find lost data, and tolerate the rest."""

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt.files.traces.trace_line import CALLS
from clusckpt.testkit.conformance import Budget, Plan, report, run
from clusckpt.testkit.conformance.generators.generations import generation_programs
from clusckpt.testkit.conformance.generators.situations import requests
from clusckpt.testkit.conformance.programs.sandbox import SIBLING_BACKUPS
from clusckpt.testkit.conformance.suites.saved_programs import saved_programs
from clusckpt.testkit.systems.methods import BACKUP
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import Answer
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.testkit.conformance.databases import save_program
from tests.support.testkit.conformance.error_paths import (
    START,
    Refusing,
    TwoGenerations,
    clears,
    completed,
    programs,
    session_on,
    takes_effect,
)

EVERYTHING = ("registry", "states", "owners", "stored")
FAILED_BACKUP = "back up over a backup, while offline, on a full quorum"
STALE_NODE = "the node that stopped first forms the cluster"
TWO_PATHS = "restore the earlier of two backups in two paths after a change"
UNFORCED = "restore without force, while offline"
RESTORE = events.RestoreClusterDatabase(BACKUP, "N1")
BACK_UP = events.BackupClusterDatabase(BACKUP)


@pytest.mark.long(keep=["create an existing name-*", "back up over*-takes_effect", "move-clears"])
@pytest.mark.parametrize("bug", [clears, takes_effect])
@pytest.mark.parametrize("refused", [*requests()], ids=lambda request: request.name)
def test_a_refusal_violates_exactly_if_it_changes_data(refused, bug):
    system = Refusing(refused.call, bug, 0)
    session = session_on(system)
    own = [program for case, program in programs().items() if case.startswith(f"{refused.name},")]
    is_found = any(session.run_program(program).violation for program in own)
    # A move that takes effect only puts the right data on another node, which A31 allows.
    is_replication = refused.name.startswith("move") and any(
        "A31" in session.own_choices(reading) for reading in session.readings
    )

    assert own
    assert (is_found or is_replication) == system.has_changed_data


@pytest.mark.long(keep=["forms with old copies-*"])
@pytest.mark.parametrize(
    ("bug", "case"),
    [
        ("ignores the path", TWO_PATHS),
        (
            "a deletion ages the backup",
            "restore the later of two backups in one path after a deletion",
        ),
        ("forms with old copies", STALE_NODE),
    ],
)
def test_the_wrong_generation_violates(bug, case):
    assert session_on(TwoGenerations(bug)).run_program(programs()[case]).violation
    assert session_on(Refusing()).run_program(programs()[case]).judgement.consistent


@pytest.mark.long
@pytest.mark.parametrize("observes", [("registry",), EVERYTHING], ids=["registry", "everything"])
def test_a_system_that_refuses_whatever_it_may_passes_every_case(observes):
    session = session_on(Refusing(), observes)

    assert [case for case, p in programs().items() if session.run_program(p).violation] == []
    assert session.error_paths == dict.fromkeys(programs(), "")


class _Reacting(Refusing):
    """Reacts to one call, the first time, with a status or a fault and without an effect."""

    def __init__(self, event, reaction):
        super().__init__()
        self._reactions = {event: reaction}

    def call(self, event):
        reaction = self._reactions.pop(event, None)
        if isinstance(reaction, FaultKind):
            raise SystemFault(Fault(reaction, type(event).__name__, "it went wrong", ""))
        return super().call(event) if reaction is None else Answer(reaction)

    def has_all_nodes(self):
        return all(node.up for node in self._view.state.nodes.values())


@pytest.mark.parametrize(
    ("case", "event", "reaction", "is_tested"),
    [
        (UNFORCED, RESTORE, 87, True),
        (UNFORCED, RESTORE, 0, False),
        (UNFORCED, RESTORE, FaultKind.REFUSES, False),
        (UNFORCED, RESTORE, FaultKind.UNSUPPORTED, False),
        (UNFORCED, RESTORE, FaultKind.HANGS, False),
        (UNFORCED, RESTORE, FaultKind.CRASHED, False),
        (STALE_NODE, events.NodeJoin("N2"), 87, True),
        (STALE_NODE, events.NodeJoin("N2"), FaultKind.REFUSES, False),
        (TWO_PATHS, events.BackupClusterDatabase(SIBLING_BACKUPS[1]), 3, False),
    ],
)
def test_a_reaction_that_loses_no_data_is_tolerated(case, event, reaction, is_tested):
    system = _Reacting(event, reaction)
    session = session_on(system, EVERYTHING)
    execution = session.run_program(programs()[case])

    assert (execution.violation, execution.fault) == (None, None)
    assert (session.error_paths[case] == "") == is_tested
    assert system.has_all_nodes()


def test_other_calls_and_other_programs_stay_strict():
    program = programs()[UNFORCED]
    plain = replace(programs()[FAILED_BACKUP], case="")

    assert session_on(_Reacting(BACK_UP, FaultKind.CRASHED)).run_program(program).fault
    assert session_on(_Reacting(RESTORE, 87)).run_program(replace(program, case="")).violation
    assert session_on(Refusing()).run_program(plain).sent.count(BACK_UP) == 1


def replayed(system, folder):
    """Run the saved program, and one more that moves a write, which a pass needs."""
    plan = Plan((WINDOWS_OBSERVED,), Budget(2), database=folder)
    return report(run(system, system.initialize(), plan))


def test_a_refusal_that_only_stops_the_resource_is_listed_as_not_tested(tmp_path):
    stop = events.OfflineClusterResource("R1")
    system = Refusing(events.DeleteClusterResource("R1"), lambda state, _: completed(state, stop))
    save_program(tmp_path, RuleID.IN_BACKUP, programs()["delete, while online"])
    document = replayed(system, tmp_path)

    assert document.verdict == "conforms"
    assert "not tested: delete, while online" in str(document)


def test_a_shrunk_and_saved_program_keeps_its_refused_call(tmp_path):
    save_program(tmp_path, RuleID.RESTORE_DATABASE, programs()[FAILED_BACKUP])
    (finding,) = replayed(Refusing(BACK_UP, clears), tmp_path).findings
    (saved,) = saved_programs(tmp_path)

    assert "the refused BackupClusterDatabase" in finding.cause
    assert "the quorum was full" in finding.cause
    assert len(saved.events) == 5
    assert replayed(Refusing(BACK_UP, clears), tmp_path).verdict == "violates"
    assert replayed(Refusing(), tmp_path).verdict == "conforms"


def paths_of(program):
    return {event.path for event in program.events if hasattr(event, "path")}


def test_the_backup_folder_is_never_used_with_its_subfolders():
    of_a_class = generation_programs(START, {*CALLS.values()}, is_class=True)

    assert all(paths == {BACKUP} for paths in map(paths_of, programs().values()) if BACKUP in paths)
    assert [*map(paths_of, of_a_class)] == [{BACKUP}, {BACKUP}]


@pytest.mark.long
@pytest.mark.parametrize(("budget", "verdict"), [(49, "conforms"), (50, "violates")])
def test_they_run_from_a_budget_of_50(budget, verdict):
    document = clusckpt.conform(Refusing(BACK_UP, clears), budget=budget, shrink=False)

    assert document.verdict == verdict
    assert bool(document.error_paths) == (budget == 50)
