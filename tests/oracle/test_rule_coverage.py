"""A trace tests the rules that would be blamed if its results were different."""

import pytest

from clusckpt.core.rules import KB174070_RULES, MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt.oracle import line as line_module
from clusckpt.oracle.candidates import TooManyCandidates
from clusckpt.oracle.rule_coverage import UnreadTree, VerdictBasis, rules_tested, verdict_basis
from clusckpt.testkit.predictions import bundled_trace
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


def test_a_save_at_offline_is_tested_where_there_is_one() -> None:
    """RC01 tests the save at offline under the reading that has it, and under the page does not."""
    trace = bundled_trace("rc01-service-root-key")
    with_save, without = (rules_tested(trace, one) for one in (KB174070_RULES, MSCS_PAGE_RULES))

    assert with_save - without == {RuleID.KB_SAVE_AT_OFFLINE}
    assert {RuleID.CAPTURE_ONLINE, RuleID.OFFLINE_OVERWRITTEN} <= without


def test_a_broken_rule_is_tested() -> None:
    """The rule that a trace breaks counts, and what comes after does not."""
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
            {RuleID.CRYPTO_CONTAINERS},
        ),
        (TraceLine(2, BackupClusterDatabase("p"), 0), {RuleID.IN_BACKUP}),
    ],
)
def test_what_was_not_looked_at_tests_nothing(line: TraceLine, tested: set[RuleID]) -> None:
    """An event alone tests no rule; what it answered and what was seen do."""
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


def test_what_the_service_wrote_and_nobody_read() -> None:
    """A move without a look at the new node rests on nothing, and the place is named."""
    found = _grounds((ONLINE, None), (WRITE, None), (MOVE, None))

    assert found == VerdictBasis((), (UnreadTree(4, KEY, "N2"),), 3)


def test_what_was_read_later_was_looked_at() -> None:
    """A value that was read after a move, with the next line, shows that it was restored."""
    seen = Observation(registry={"N2": {KEY: {"v": 2}}})
    found = _grounds((ONLINE, None), (WRITE, None), (MOVE, None), (ONLINE, seen))

    assert found == VerdictBasis((RuleID.RESTORE_BEFORE_ONLINE,), (), 4)


@pytest.mark.parametrize(
    ("event", "seen"),
    [
        (WRITE, Observation(registry={"N1": {KEY: {"v": 2}}})),
        (WRITE, Observation(states={"R": "Offline"}, owners={"G": "N1"})),
        (FailClusterResource("R"), Observation(states={"R": "Failed"})),
    ],
)
def test_what_no_rule_decides_shows_nothing(event: AnyEvent, seen: Observation) -> None:
    """What somebody has just written, what never changed, and a failure are no test of a rule."""
    start = [] if isinstance(event, RegSetValueEx) else [(ONLINE, None)]
    found = _grounds(*start, (event, seen))

    assert found is not None
    assert found.rules == ()


def test_a_trace_that_cannot_be_followed_has_no_grounds(monkeypatch: pytest.MonkeyPatch) -> None:
    """Where too many states remain possible, nothing is said."""
    monkeypatch.setattr(line_module, "closure", _too_many)
    seen = Observation(registry={"N2": {KEY: {"v": 3}}})

    assert _grounds((ONLINE, None), (MOVE, seen)) is None


def _too_many(*_: object, **__: object) -> None:
    raise TooManyCandidates
