"""A trace tests a rule if breaking the rule would have changed its results."""

import pytest

from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.coverage.basis import UnreadTree, VerdictBasis, verdict_basis
from clusckpt.oracle.coverage.rule_coverage import rules_tested
from clusckpt.testkit.predictions import bundled_trace
from clusckpt_model.rules import KB174070_RULES, MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CryptGenKey,
    FailClusterResource,
    MoveClusterGroup,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import Header, Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID

CLUSTER = Cluster("clusckpt-cluster/1", ("N1",), (Group("G"),), (Resource("R", "G"),))
HEADER = Header("clusckpt-trace/1", CLUSTER)


def test_save_at_offline_is_not_tested_by_a_change_that_was_captured() -> None:
    """Both readings capture at once, so the save of kb174070 stores nothing new in RC01."""
    trace = bundled_trace("rc01-service-root-key")
    with_save, without = (rules_tested(trace, one) for one in (KB174070_RULES, MSCS_PAGE_RULES))

    assert with_save == without
    assert {RuleID.CAPTURE_ONLINE, RuleID.OFFLINE_OVERWRITTEN} <= without


@pytest.mark.parametrize("name", ["kb188674-mark-overwritten", "kb912397-setting-comes-back"])
def test_a_read_after_the_resource_has_failed_tests_the_restore(name: str) -> None:
    """The offline change is an empty key in one trace, and a value in the other."""
    tested = rules_tested(bundled_trace(name), KB174070_RULES)

    assert {RuleID.OFFLINE_OVERWRITTEN, RuleID.RESTORE_BEFORE_ONLINE} <= tested


def test_violated_rule_counts_as_tested() -> None:
    """RC11 violates the restore rule under mscs-page."""
    tested = rules_tested(bundled_trace("rc11-login-mode-flips"), MSCS_PAGE_RULES)

    assert RuleID.RESTORE_BEFORE_ONLINE in tested


@pytest.mark.parametrize(
    ("line", "tested"),
    [
        (TraceLine(2, CryptGenKey("N1", "1\\\\K", "k")), set()),
        (
            TraceLine(
                2,
                CryptGenKey("N1", "1\\\\K", "k"),
                observed=Observation(containers={"N1": {"1\\\\K": "k"}}),
            ),
            set(),  # no checkpoint is involved
        ),
        (TraceLine(2, BackupClusterDatabase("p"), 0), set()),  # its files were not listed
        (TraceLine(2, OnlineClusterResource("R"), 0), {RuleID.ONLINE_STATES}),
    ],
)
def test_only_statuses_and_observations_test_rules(line: TraceLine, tested: set[RuleID]) -> None:
    """An event alone tests no rule."""
    assert rules_tested(Trace(HEADER, (line,)), MSCS_PAGE_RULES) == tested


KEY = "Software\\Acme"
ONLINE, MOVE = OnlineClusterResource("R"), MoveClusterGroup("G", "N2")
WRITE = RegSetValueEx("N1", KEY, "v", 2)


def _grounds(*steps: tuple[AnyEvent, Observation | None]) -> VerdictBasis | None:
    owned = Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(KEY),))
    cluster = Cluster("clusckpt-cluster/1", ("N1", "N2"), (Group("G", "N1"),), (owned,))
    header = Header("clusckpt-trace/1", cluster, registry={"N1": {KEY: {"v": 1}}})
    lines = [TraceLine(at, event, None, seen) for at, (event, seen) in enumerate(steps, 2)]
    return verdict_basis(header, lines, WINDOWS_OBSERVED_RULES)


def test_unobserved_restore_is_listed_and_tests_no_rule() -> None:
    """The result names the line, the key and the node."""
    found = _grounds((ONLINE, None), (WRITE, None), (MOVE, None))

    assert found == VerdictBasis((), (UnreadTree(4, KEY, "N2"),), 3)


def test_observation_on_a_later_line_tests_the_restore() -> None:
    """A value that was read after a move, with the next line, shows that it was restored."""
    seen = Observation(registry={"N2": {KEY: {"v": 2}}})
    found = _grounds((ONLINE, None), (WRITE, None), (MOVE, None), (ONLINE, seen))
    rules = RuleID.KB_RESTORE_AT_ONLINE, RuleID.KB_SAVE_AT_OFFLINE, RuleID.RESTORE_BEFORE_ONLINE

    assert found == VerdictBasis(rules, (), 4)


@pytest.mark.parametrize(
    ("event", "seen"),
    [
        (WRITE, Observation(registry={"N1": {KEY: {"v": 2}}})),
        (WRITE, Observation(states={"R": "Offline"}, owners={"G": "N1"})),
        (FailClusterResource("R"), Observation(states={"R": "Failed"})),
    ],
)
def test_trivial_observations_test_no_rule(event: AnyEvent, seen: Observation) -> None:
    """A value just written, an unchanged state and a failure depend on no rule."""
    start = [] if isinstance(event, RegSetValueEx) else [(ONLINE, None)]
    found = _grounds(*start, (event, seen))

    assert found is not None
    assert found.rules == ()


def test_no_rule_counts_as_tested_past_the_work_budget() -> None:
    """A line that was not followed adds nothing."""
    seen = Observation(registry={"N2": {KEY: {"v": 1}}})
    with work_budget(0):
        found = _grounds((ONLINE, None), (MOVE, seen))

    assert found == VerdictBasis((), (), 0, is_whole=False, is_out_of_work=True)


def test_a_violation_has_no_basis() -> None:
    """No node ever had the observed value."""
    seen = Observation(registry={"N2": {KEY: {"v": 3}}})

    assert _grounds((ONLINE, None), (MOVE, seen)) is None
