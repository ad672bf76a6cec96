"""The programs for error paths take the place of no random program."""

from unittest.mock import patch

from clusckpt.testkit.conformance import Plan, run
from clusckpt.testkit.conformance.suites.session import Session
from tests.support.testkit.conformance.faulty_system import DeafParty

CALLS = (
    "OnlineClusterResource",
    "OfflineClusterResource",
    "RegSetValueEx",
    "CreateClusterResource",
    "DeleteClusterResource",
)


def test_the_error_paths_of_a_default_run_use_none_of_its_budget():
    used = []  # for each program, its case and the budget that was used before it
    run_program = Session.run_program

    def recorded(session, program, **options):
        used.append((program.case, session.budget_used))
        if not program.case and session.error_paths:
            raise KeyboardInterrupt
        return run_program(session, program, **options)

    system = DeafParty(*CALLS)
    with patch.object(Session, "run_program", recorded):
        run(system, system.initialize(), Plan())
    *error_paths, (next_case, used_afterwards) = [e for e in used if e[0]] + used[-1:]

    assert len(error_paths) >= 5
    assert not next_case
    assert {count for _, count in error_paths} == {used_afterwards}
