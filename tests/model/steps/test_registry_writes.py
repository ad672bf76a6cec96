"""Tests for the results of registry and key container calls, and the captures they cause."""

import pytest

from clusckpt_model.names import InvalidPath, fold
from clusckpt_model.registry import find
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    CryptGenKey,
    FailClusterResource,
    OnlineClusterResource,
    RegCreateKeyEx,
    RegDeleteTree,
    RegDeleteValue,
    RegSetValueEx,
    RestoreCheckpoint,
)
from clusckpt_spec.register import RuleID
from tests.support.model.drive import ADD, ADD_CRYPTO, Driver, rules_with

KEY, SUB = "Software\\Acme", "Software\\Acme\\Sub"
BOX = "1\\\\Box"
MISSING = {Status.ERROR_FILE_NOT_FOUND}


@pytest.fixture
def cluster() -> Driver:
    """A cluster in which A is online on N1 with a root."""
    driver = Driver()
    driver.write("N1", KEY, "first")
    driver.control("A", ADD, KEY)
    driver.do(OnlineClusterResource("A"))
    return driver


def actions(cluster: Driver, event: AnyEvent) -> list[str]:
    """The elementary steps of an event that succeeds."""
    return [move.action for move in cluster.do(event).moves]


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_creating_a_key_creates_missing_parents(cluster: Driver) -> None:
    """Creating a key that already exists opens it."""
    assert actions(cluster, RegCreateKeyEx("N1", SUB + "\\Deep")) == ["write", "write"]
    assert actions(cluster, RegCreateKeyEx("N1", SUB)) == []
    copy = cluster.copy("A", KEY)

    assert find(copy, ("Sub", "Deep")) is not None  # type: ignore[arg-type]


def test_writing_the_same_value_changes_nothing(cluster: Driver) -> None:
    before = cluster.state

    assert actions(cluster, RegSetValueEx("N1", KEY, "v", "first")) == []
    assert cluster.state == before


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_a_deleted_value_is_captured(cluster: Driver) -> None:
    cluster.do(RegDeleteValue("N1", KEY, "V"))

    assert cluster.value("N1", KEY) is None
    assert cluster.copied("A", KEY) is None
    assert cluster.copy("A", KEY) is not None


@pytest.mark.parametrize(
    "event",
    [
        RegDeleteValue("N1", KEY, "unknown"),
        RegDeleteValue("N1", "Software\\Unknown", "v"),
        RegDeleteTree("N1", "Software\\Unknown"),
        RegDeleteTree("N2", KEY),
    ],
)
def test_deleting_a_missing_key_or_value_fails(cluster: Driver, event: AnyEvent) -> None:
    assert cluster.statuses(event) == MISSING


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_a_deleted_subtree_is_captured(cluster: Driver) -> None:
    cluster.write("N1", SUB, "below")
    cluster.do(RegDeleteTree("N1", SUB))

    assert find(cluster.copy("A", KEY), ("Sub",)) is None  # type: ignore[arg-type]


@pytest.mark.rule("CKPT-CAPTURE-ONLINE", "CKPT-OFFLINE-OVERWRITTEN")
@pytest.mark.parametrize(
    ("key", "rule"),
    [
        (KEY, RuleID.OFFLINE_OVERWRITTEN),
        ("Software", RuleID.OFFLINE_OVERWRITTEN),
        ("Software\\Other", RuleID.CAPTURE_ONLINE),
    ],
)
def test_offline_change_rule_applies_only_to_stopped_resources(
    cluster: Driver, key: str, rule: RuleID
) -> None:
    online = {change.rule for change in cluster.write("N1", KEY, "second").changes}
    cluster.do(FailClusterResource("A"))
    (change,) = cluster.write("N1", key, "third").changes[-1:]

    assert online == {RuleID.CAPTURE_ONLINE}
    assert change.rule is rule


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_generating_the_same_keys_again_changes_nothing() -> None:
    cluster = Driver()
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    before = cluster.state

    assert cluster.do(CryptGenKey("N1", "1\\\\BOX", "k1")).changes == ()
    assert cluster.state == before
    assert len(cluster.do(CryptGenKey("N1", BOX, "k2")).changes) == 1


@pytest.mark.rule("CKPT-CRYPTO-CONTAINERS")
def test_new_keys_before_online_are_overwritten() -> None:
    """Keys generated between the restore and online force another restore (A3)."""
    cluster = Driver(rules_with({AmbiguityID.A3: "overwritten"}))
    cluster.do(CryptGenKey("N1", BOX, "k1"))
    cluster.control("A", ADD_CRYPTO, BOX)
    cluster.do(OnlineClusterResource("A"), Status.ERROR_IO_PENDING)
    cluster.do(RestoreCheckpoint("A", BOX))
    cluster.do(CryptGenKey("N1", BOX, "k2"))

    assert cluster.by_itself() == [RestoreCheckpoint("A", BOX)]
    assert cluster.resource_state("A") is ResourceState.ONLINE_PENDING


def test_event_with_invalid_key_path_is_rejected() -> None:
    with pytest.raises(InvalidPath, match="leading, trailing or doubled backslash"):
        Driver().outcomes(RegSetValueEx("N1", "\\Software", "v", 1))


@pytest.mark.parametrize(
    ("key", "name"), [("Software\\" + "x" * 256, "v"), ("Software", "v" * 16_384)]
)
def test_overlong_key_or_value_name_is_rejected(key: str, name: str) -> None:
    event = RegSetValueEx("N1", key, name, 1)

    assert Driver().statuses(event) == {Status.UNSPECIFIED_FAILURE}


def test_value_over_one_megabyte_may_be_rejected() -> None:
    event = RegSetValueEx("N1", "Software", "v", "x" * (1 << 19))

    assert Driver().statuses(event) == {Status.ERROR_SUCCESS, Status.UNSPECIFIED_FAILURE}


def test_a_call_that_creates_more_than_32_levels_may_fail() -> None:
    """Only missing levels count, and the registries of other nodes are unchanged."""
    deep = "\\".join(["L"] * 32)
    cluster = Driver()
    either = {Status.ERROR_SUCCESS, Status.UNSPECIFIED_FAILURE}

    assert cluster.statuses(RegCreateKeyEx("N1", deep + "\\L")) == either
    assert cluster.statuses(RegSetValueEx("N1", deep + "\\L", "v", 1)) == either
    assert cluster.statuses(RegCreateKeyEx("N1", deep)) == {Status.ERROR_SUCCESS}
    cluster.do(RegCreateKeyEx("N1", deep))
    cluster.do(RegCreateKeyEx("N1", deep + "\\L"))
    assert find(cluster.state.nodes[fold("N2")].registry, ("L",)) is None
