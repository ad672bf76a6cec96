"""`ReferenceCluster` under `watch`: `perform`, pasted keys, and failures that must not be lost."""

from contextlib import closing
from unittest.mock import patch

import pytest
from msgspec.structs import asdict

from clusckpt import ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.pytest_plugin.recorder import FULLY_READ_WRITES
from clusckpt.testkit.systems.methods import event_of
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events

KEY, BOX = "Software\\Acme", "1\\Provider\\Box"


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as own:
        yield own


@pytest.fixture
def system(oracle):
    return oracle.watch(ReferenceCluster)


def test_perform_counts_as_the_operation(oracle, system):
    system.perform(events.OnlineClusterResource("SQL"))
    system.perform(events.RegSetValueEx("N1", f"HKLM\\{KEY}", "Port", b"2"))
    system.perform(event=events.CryptGenKey("N1", BOX, "first"))
    system.add_crypto_checkpoint("SQL", BOX)
    system.perform(events.BackupClusterDatabase("Backup"))
    system.perform(event_of("remove_checkpoint", "SQL", KEY))
    system.restore_backup("N2")
    oracle.check()

    assert oracle.judgement.kind == "conforms"


def test_perform_records_a_name_with_fields_like_its_event():
    calls = [
        events.OnlineClusterResource("SQL"),
        events.RegSetValueEx("N1", f"HKLM\\{KEY}", "Port", b"2"),
        events.RegSetValueEx("N1", KEY, "Hosts", ["a", "b"]),
        events.CryptGenKey("N1", BOX, "first"),
        events.BackupClusterDatabase("Backup"),
        events.MoveClusterGroup("G", "N2"),
        events.CreateClusterResource("Agent", "G"),
        event_of("add_checkpoint", "Agent", KEY),
        events.NodeCrash("N2"),
    ]
    with closing(CheckpointOracle()) as by_event, closing(CheckpointOracle()) as by_name:
        first = by_event.watch(ReferenceCluster)
        second = by_name.watch(ReferenceCluster)
        for event in calls:
            first.perform(event)
            second.perform(type(event).__name__, **asdict(event))

        assert len(by_name.trace.lines) == len(calls) + 1  # with a read between the two writes
        assert by_name.trace.lines == by_event.trace.lines
        assert by_name.judgement.kind == "conforms"


def test_perform_is_checked(system):
    system.online("SQL")
    before = system.snapshot

    with (
        patch("clusckpt_model.cluster.settle", return_value=(before, ())),
        pytest.raises(RuleBroken),
    ):
        system.perform(events.MoveClusterGroup("G", "N2"))


class IgnoresMoves(ReferenceCluster):
    """The move never reaches `ReferenceCluster.perform`, where `watch` would check it too."""

    def perform(self, event, **fields):
        """Report success for a move, and do nothing."""
        if event == "MoveClusterGroup" or isinstance(event, events.MoveClusterGroup):
            return Status.ERROR_SUCCESS
        return super().perform(event, **fields)


@pytest.mark.parametrize(
    ("arguments", "keywords"),
    [
        ([events.MoveClusterGroup("G", "N2")], {}),
        (["MoveClusterGroup"], {"group": "G", "node": "N2"}),
        ([], {"event": "MoveClusterGroup", "group": "G", "node": "N2"}),
    ],
)
def test_an_override_of_perform_is_checked_in_every_form(oracle, arguments, keywords):
    system = oracle.watch(IgnoresMoves)
    system.online("SQL")

    with pytest.raises(RuleBroken):
        system.perform(*arguments, **keywords)


def test_perform_still_refuses_in_its_own_way(oracle, system):
    system.online("SQL")
    refused = [
        events.DeleteClusterResource("SQL"),
        event_of("add_checkpoint", "SQL", f"HKLM\\{KEY}"),
    ]

    assert all(system.perform(event).name != "ERROR_SUCCESS" for event in refused)
    with pytest.raises(UnusableInput):
        system.perform("online")
    oracle.check()
    assert len(oracle.trace.lines) == 1


@pytest.mark.parametrize("is_watched", [False, True])
def test_a_key_from_the_address_bar_of_regedit(oracle, is_watched):
    pasted = f"Computer\\HKEY_LOCAL_MACHINE\\{KEY}"
    cluster = oracle.watch(ReferenceCluster) if is_watched else ReferenceCluster()
    cluster.online("SQL")
    cluster.set_value("N1", pasted, "Port", 2)
    cluster.crash("N1")

    assert cluster.read_key("N2", pasted) == cluster.read_key("N2", KEY) == {"Port": 2}


def test_an_operation_after_close_is_not_a_pass(oracle, system):
    system.online("SQL")
    system.close()
    assert oracle.judgement.kind == "conforms"
    system.move("G", "N2")

    assert oracle.judgement.kind == "undecided"


def test_an_operation_whose_result_could_not_be_read_is_not_a_pass(oracle, system):
    system.online("SQL")
    with patch.object(system, "_key", side_effect=TimeoutError), pytest.raises(TimeoutError):
        system.wait()
    oracle.check()

    assert oracle.judgement.kind == "undecided"


def test_a_wrong_list_of_subkeys_counts_even_if_the_next_one_is_right(system):
    with patch.object(system, "list_subkeys", return_value=[]):
        system.stored_copy("SQL", KEY)

    with pytest.raises(SystemFault, match="which exists"):
        system.online("SQL")


def test_a_read_that_raises_only_once_fails_a_late_write(system):
    for value in range(FULLY_READ_WRITES):
        system.set_value("N1", KEY, "Port", value)
    errors = [TimeoutError()]
    find_key = system._key  # noqa: SLF001

    def flaky(node, key):
        if errors:
            raise errors.pop()
        return find_key(node, key)

    with patch.object(system, "_key", flaky), pytest.raises(TimeoutError):
        system.set_value("N1", KEY, "Port", 99)
