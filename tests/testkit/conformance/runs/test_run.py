"""A conformance run reports the right rule for planted bugs, and passes correct implementations."""

import sys
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest

from clusckpt.oracle import VerdictKind
from clusckpt.testkit.conformance import Budget, Execution, Plan, Result, report, run
from clusckpt.testkit.conformance.generators.scenarios import SCENARIOS
from clusckpt.testkit.conformance.generators.search import Batch, search
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites import search_loop
from clusckpt.testkit.conformance.suites.session import Session
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemUnderTest
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import CLUSTER_FORMAT, Cluster, Group, Resource
from clusckpt_spec.formats.events import AnyEvent, OfflineClusterResource, QuorumChange
from clusckpt_spec.readings import KB174070, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED, Reading
from clusckpt_spec.register import RuleID
from tests.support.testkit.conformance.faulty_system import (
    CrashingParty,
    ShyParty,
    planted_bug,
    with_bug,
)

CAUGHT = {
    "skip capture": 4,
    "restore to the old node": 4,
    "capture while offline": 8,
    "delete what is not listed": 4,
    "delete an online resource": 12,
    "strip a leading backslash": 24,
    "keep the checkpoint of a deleted resource": 4,
    "no copy at add": 12,
    "run on without a quorum": 24,
}
"""The number of programs about the broken rule within which each planted bug is found."""


def result_of(system: SystemUnderTest, plan: Plan) -> Result:
    """The result of a run on an implementation."""
    return run(system, system.initialize(), plan)


def events_of(result: Result) -> tuple[AnyEvent, ...]:
    """The calls of the program of the first finding."""
    return tuple(line.event for line in result.findings[0].execution.trace.lines)


@pytest.mark.long(
    keep=["keep the checkpoint of a deleted resource", "capture while offline", "skip capture"]
)
@pytest.mark.parametrize("name", CAUGHT)
def test_a_planted_bug_is_caught_for_its_rule(name: str) -> None:
    """The bug is found within a stated number of programs, and a short program reproduces it."""
    bug = planted_bug(name)
    rules = frozenset({bug.rule})
    plan = Plan((bug.judged_by,), Budget(CAUGHT[name]), rules=rules)
    result = result_of(with_bug(name), plan)
    (finding,) = result.findings

    assert finding.rule is bug.rule
    assert finding.steady
    assert len(events_of(result)) <= 10
    assert result.verdict is VerdictKind.VIOLATES
    assert result.consistent == ()


@pytest.mark.long(keep=["ms-cmrp-3"])
@pytest.mark.parametrize(
    ("reading", "programs"),
    [(MSCS_PAGE, 24), (KB174070, 16), (WINDOWS_OBSERVED, 16), (MS_CMRP, 3)],
    ids=lambda one: getattr(one, "name", one),
)
def test_model_conforms_to_its_own_reading(reading: Reading, programs: int) -> None:
    result = result_of(ModelSystem(reading), Plan((reading,), Budget(programs)))

    assert result.findings == ()
    assert result.verdict is VerdictKind.CONFORMS
    assert result.programs == programs


def test_missing_capture_is_found_without_observing_copies() -> None:
    """The violation appears at the next restore, and the report names both rules."""
    system = ShyParty(planted_bug("skip capture").rulebook)
    plan = Plan((MSCS_PAGE,), Budget(12), rules=frozenset({RuleID.CAPTURE_ONLINE}))
    result = result_of(system, plan)
    (finding,) = report(result).findings

    assert (finding.rule, finding.or_else) == ("CKPT-CAPTURE-ONLINE", "CKPT-RESTORE-BEFORE-ONLINE")


def test_a_rule_that_is_reported_as_another_is_named() -> None:
    system = ModelSystem(planted_bug("merge instead of replace").rulebook)
    plan = Plan((MSCS_PAGE,), Budget(30), rules=frozenset({RuleID.TREE_REPLACED}))
    found = report(result_of(system, plan))

    assert found.findings[0].instead_of == ("CKPT-TREE-REPLACED",)
    assert "this is how a violation of CKPT-TREE-REPLACED appears." in "\n".join(text(found))


def test_delayed_capture_violates_mscs_page() -> None:
    """Two calls show the violation."""
    result = result_of(ModelSystem(WINDOWS_OBSERVED), Plan((MSCS_PAGE,), Budget(10)))
    (finding,) = result.findings

    assert finding.rule is RuleID.CAPTURE_ONLINE
    assert len(events_of(result)) == 2


def test_run_conforms_if_any_reading_is_consistent() -> None:
    """The model of one reading refutes the other reading, but still conforms."""
    readings = (MSCS_PAGE, WINDOWS_OBSERVED)
    result = result_of(ModelSystem(WINDOWS_OBSERVED), Plan(readings, Budget(8)))

    assert result.findings == ()
    assert result.verdict is VerdictKind.CONFORMS
    assert result.consistent == ("windows-observed",)
    assert result.refuted["mscs-page"].rule is RuleID.CAPTURE_ONLINE
    assert len(result.refuted["mscs-page"].execution.trace.lines) == 2


def test_violation_of_every_reading_is_reported() -> None:
    """A deleted online resource breaks a rule that every reading has."""
    plan = Plan((WINDOWS_OBSERVED, MSCS_PAGE), Budget(20), rules=frozenset({RuleID.DELETE_STATES}))
    result = result_of(with_bug("delete an online resource"), plan)

    assert [one.rule for one in result.findings] == [RuleID.DELETE_STATES]
    assert result.findings[0].readings == ("windows-observed", "mscs-page")


@pytest.mark.long
def test_the_same_seed_gives_the_same_run() -> None:
    """The programs, their results and the shrunk program depend only on the seed."""
    plan = Plan((MSCS_PAGE,), Budget(8), seed=3)
    one, other = (result_of(with_bug("capture while offline"), plan) for _ in range(2))
    few = frozenset({RuleID.DELETE_CRYPTO})
    another = result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(6), 4, few))
    first = result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(6), 3, few))

    assert one.findings == other.findings
    assert (one.programs, one.executions) == (other.programs, other.executions)
    assert another.calls != first.calls


def test_run_ends_early_when_scenarios_are_exhausted(monkeypatch: pytest.MonkeyPatch) -> None:
    """The remaining budget is not used."""
    portions: list[Batch] = []
    monkeypatch.setattr(search_loop.Swarm, "has_untried_pairs", False)
    monkeypatch.setattr(search_loop, "rule_programs", lambda *_: ())
    monkeypatch.setattr(search_loop, "run_duty_programs", lambda *_: ())
    monkeypatch.setattr(search_loop, "search", lambda aim, _: portions.append(aim))
    result = result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(100_000)))

    assert result.programs == 0
    assert len(portions) == len(SCENARIOS) + 1
    assert result.verdict is VerdictKind.UNDECIDED


def test_saved_failing_program_runs_first(tmp_path: Path) -> None:
    """This holds for any seed."""
    rules = frozenset({RuleID.DELETE_STATES})

    def programs(seed: int) -> int:
        plan = Plan((MSCS_PAGE,), Budget(60), seed, rules, tmp_path)
        return result_of(with_bug("delete an online resource"), plan).programs

    programs(1)

    assert programs(2) == 1
    assert any(tmp_path.rglob("*"))


def test_saved_programs_count_towards_the_budget(tmp_path: Path) -> None:
    rules = frozenset({RuleID.DELETE_STATES})
    result_of(
        with_bug("delete an online resource"), Plan((MSCS_PAGE,), Budget(60), 1, rules, tmp_path)
    )
    saved = (tmp_path / f"{RuleID.DELETE_STATES}.json").read_bytes()
    (tmp_path / f"{RuleID.FAILOVER}.json").write_bytes(saved)

    result = result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(1), 1, rules, tmp_path))

    assert result.programs == 1


@pytest.mark.long
def test_keep_going_finds_other_rules() -> None:
    """A run that continues reports each rule once, and finds more rules than one that stops."""
    rules = frozenset({RuleID.CAPTURE_ONLINE, RuleID.DELETE_STATES})
    behaviour = planted_bug("delete an online resource").behaviour
    system = ModelSystem(planted_bug("skip capture").rulebook, behaviour=behaviour)
    plan = Plan((MSCS_PAGE,), Budget(48), rules=rules, keep_going=True)
    found = [one.rule for one in result_of(system, plan).findings]

    assert sorted(found) == sorted(rules)


@pytest.mark.long
def test_time_budget_ends_the_run() -> None:
    """At least one program runs."""
    result = result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(seconds=1)))

    assert result.programs > 0


@pytest.mark.long
def test_a_crash_is_a_fault_and_the_run_goes_on() -> None:
    """The adapter is restarted, and the fault does not count as a violation."""
    system = CrashingParty("OfflineClusterResource")
    result = result_of(system, Plan((MSCS_PAGE,), Budget(16), shrink=False))
    (seen,) = result.faults

    assert seen.fault.kind is FaultKind.CRASHED
    assert seen.times == system.restarts > 0
    assert any(isinstance(event, OfflineClusterResource) for event in seen.program.events)
    assert result.programs == 16
    assert result.findings == ()
    assert result.verdict is VerdictKind.UNDECIDED


def test_failed_adapter_restart_ends_the_run() -> None:
    """The run ends immediately, and reports the results so far."""
    system = CrashingParty("OnlineClusterResource", starts_again=False)
    result = result_of(system, Plan((MSCS_PAGE,), Budget(50)))

    assert result.programs < 50
    assert result.faults[-1].fault == Fault(
        FaultKind.NOT_STARTED, "initialize", "no such file", "name a program"
    )
    assert result.verdict is VerdictKind.UNDECIDED


def test_internal_error_propagates(monkeypatch: pytest.MonkeyPatch) -> None:
    """An error in the kit itself is not reported as conformance."""

    def fails(*_: object, **__: object) -> Execution:
        message = "a mistake of ours"
        raise TypeError(message)

    monkeypatch.setattr(sys.modules[Session.__module__], "execute", fails)
    with pytest.raises(TypeError, match="a mistake of ours"):
        result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(4)))


def test_progress_is_reported_once_per_program() -> None:
    seen: list[int] = []
    progress: Callable[[int], None] = seen.append
    system = ModelSystem(MSCS_PAGE)
    run(system, system.initialize(), Plan((MSCS_PAGE,), Budget(5)), progress)

    assert seen == [1, 2, 3, 4, 5]


def test_too_many_partial_checks_make_a_run_undecided() -> None:
    """At most one execution in twenty may be only partly checked."""
    whole = replace(result_of(ModelSystem(MSCS_PAGE), Plan((MSCS_PAGE,), Budget(2))), executions=40)

    assert replace(whole, undecided=2).verdict is VerdictKind.CONFORMS
    assert replace(whole, undecided=3).verdict is VerdictKind.UNDECIDED
    assert "2 of 40 executions were only partly checked" in "".join(
        text(report(replace(whole, undecided=2)))
    )


def test_an_intermittent_error_in_a_search_is_raised():
    """Hypothesis calls it flaky, which must not look like a batch that found nothing."""
    errors = [OSError("only once")]

    def check(_):
        if errors:
            raise errors.pop()

    with pytest.raises(OSError, match="only once"):
        search(Batch(("OnlineClusterResource", "RegSetValueEx"), None, 0, programs=3), check)


def test_a_fault_that_is_present_is_not_sent_again():
    """The quorum is online at the start, and the model would accept the event."""
    system = ModelSystem(MSCS_PAGE)
    cluster = Cluster(CLUSTER_FORMAT, ("N1",), (Group("G"),), (Resource("R", "G"),))
    program = Program(ResetParams(cluster), (QuorumChange("online"), QuorumChange("full")))
    execution = Session(system, system.initialize(), [MSCS_PAGE]).run_program(program)

    assert [line.event for line in execution.trace.lines] == [QuorumChange("full")]
