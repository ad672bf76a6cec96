"""Test what a conformance run covers, and how its report states that scope."""

import pytest
from msgspec.structs import replace

from clusckpt.cli import progress
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance import Budget, Plan
from clusckpt.testkit.conformance.generators.swarm import Swarm
from clusckpt.testkit.conformance.programs.sandbox import DEFAULT_SANDBOX
from clusckpt.testkit.conformance.reports.report import report
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run

REFUSAL = SystemFault(Fault(FaultKind.UNSUPPORTED, "", "", ""))


class Limited(ModelSystem):
    """Has three nodes, reports no status, and refuses to take a resource offline."""

    def reset(self, start):
        """Refuse other clusters."""
        if len(start.cluster.nodes) != 3:
            raise REFUSAL
        super().reset(start)

    def call(self, event):
        """Hide the status."""
        if type(event).__name__ == "OfflineClusterResource":
            raise REFUSAL
        return replace(super().call(event), returned=None)


def limited(nodes):
    """The report of a short run, with or without a declared node count."""
    system = Limited(WINDOWS_OBSERVED)
    capabilities = replace(system.initialize(), nodes=nodes)
    return report(
        conformance.run(system, capabilities, Plan((WINDOWS_OBSERVED,), Budget(programs=6)))
    )


@pytest.mark.long
def test_refused_programs_do_not_count_against_the_budget():
    """The simplest programs have two nodes."""
    document = limited(None)

    assert document.programs == 6
    assert document.programs_not_run > 0


def test_programs_fit_node_count_and_report_states_scope():
    """A declared node count is used."""
    document = limited(3)
    first = next(iter(text(document)))

    assert (document.programs, document.programs_not_run) == (6, 0)
    assert document.always_refused == ("OfflineClusterResource",)
    assert "OnlineClusterResource" in document.without_status
    assert all(word in first for word in ("rules tested", "status", "OfflineClusterResource"))


@pytest.mark.parametrize(("rule", "status"), [("CKPT-ONLINE-STATES", 0), ("CKPT-IN-BACKUP", 3)])
def test_require_fails_if_the_rule_was_not_tested(rule, status):
    """A rule that was not tested is not a pass."""
    assert (
        run("conform", "--model", "mscs-page", "--budget", "1", "--require", rule).returncode
        == status
    )


def test_dry_run_lists_changes_without_starting_the_adapter():
    options = "conform", "--dry-run", "--key-prefix", r"Software\Lab"
    random, quick = run(*options, "--", "missing"), run(*options, "--suite", "quick")

    assert random.returncode == quick.returncode == 0
    assert all(
        word in random.stdout
        for word in (r"HKLM\Software\Lab\App", "Box", r"D:\Backup", "NodeCrash")
    )
    assert "NodeCrash" not in quick.stdout


def test_progress_is_logged_without_a_terminal(monkeypatch):
    """Standard error is not a terminal here."""
    monkeypatch.setattr(progress, "LOG_INTERVAL", 0)

    assert "2 of 2 programs" in run("conform", "--model", "mscs-page", "--budget", "2").stderr


@pytest.mark.parametrize("seed", range(3))
def test_few_programs_try_all_pairs(seed):
    """They fit the default budget and the sandbox."""
    swarm, programs = Swarm(ModelSystem(WINDOWS_OBSERVED).initialize(), seed), []
    while swarm.has_untried_pairs:
        programs.append(swarm.program())

    assert 20 <= len(programs) <= 45
    assert [DEFAULT_SANDBOX.confine(program) for program in programs] == programs
