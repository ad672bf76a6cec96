"""Saved programs displace no generated one, and a selected rule gets a manual program."""

from clusckpt.pytest_plugin import SmallCluster
from clusckpt.testkit.conformance import Budget, Plan, Program, execute, run
from clusckpt.testkit.conformance.generators.manual_programs import select_manual_programs
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_model.rules import MSCS_PAGE_RULES
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID
from tests.support.testkit.conformance.databases import save_program
from tests.support.testkit.conformance.faulty_system import DeafParty

KEY = "Software\\App"
BUDGET = 10
"""The least budget that is no smoke test."""


class Counting(DeafParty):
    """A correct system with few calls, which counts the programs that it runs."""

    programs = 0

    def reset(self, *arguments):
        """Begin a program."""
        self.programs += 1
        return super().reset(*arguments)


def programs_run(database):
    system = Counting("OnlineClusterResource", "MoveClusterGroup")
    plan = Plan((MSCS_PAGE,), Budget(BUDGET), database=database)
    run(system, system.initialize(), plan)
    return system.programs


def test_a_saved_program_runs_on_top_of_the_budget(tmp_path):
    header = SmallCluster(resources={"SQL": [KEY]}).header
    program = Program(ResetParams(header.cluster, header.registry), (event_of("online", "SQL"),))
    save_program(tmp_path, RuleID.RESTORE_BEFORE_ONLINE, program)

    assert programs_run(tmp_path) == programs_run(None) + 1


def test_a_selected_rule_that_refines_another_gets_a_manual_program():
    system = ModelSystem(MSCS_PAGE)
    capabilities = system.initialize()

    programs = select_manual_programs(capabilities, MSCS_PAGE, frozenset({RuleID.ROOT_DELETED}))
    executions = (execute(system, capabilities, program, [MSCS_PAGE_RULES]) for program in programs)

    assert any(RuleID.ROOT_DELETED in execution.tested for execution in executions)
