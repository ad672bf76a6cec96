"""Legal programs from random runs for which the monitors once reported a false violation."""

import pytest

from clusckpt_model.names import fold
from clusckpt_model.rules import rulebook
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import (
    AnyEvent,
    BackupClusterDatabase,
    CaptureDelayPasses,
    CryptGenKey,
    DeleteClusterResource,
    DllOnline,
    MoveClusterGroup,
    NodeCrash,
    RegOpenKeyEx,
    RegSetValueEx,
    RestoreCheckpoint,
    RestoreClusterDatabase,
)
from clusckpt_spec.readings import LIVE_PAIR, READINGS, Reading
from tests.support.monitors.run import RecordedEvent, first_violation, start_run
from tests.support.monitors.scenes import (
    CONTAINER,
    KEY,
    MORE,
    ONLINE,
    ROOT_ONLINE,
    WITH_CONTAINER,
    WITH_ROOT,
    cluster,
    run_of,
)

Step = AnyEvent | tuple[AnyEvent, Status]

DELETED_RESOURCE_COMES_BACK: tuple[Step, ...] = (
    *WITH_ROOT,
    BackupClusterDatabase("P"),
    DeleteClusterResource("A"),
    NodeCrash("N2"),
    RestoreClusterDatabase("P", "N1"),
)
"""The model crashed under live-pair: it asked for the owner that a resource had while deleted."""

FAILED_RESTORE_AFTER_A_MOVE: tuple[Step, ...] = (
    *ROOT_ONLINE,
    RegSetValueEx("N2", KEY, "v", 3),
    RegOpenKeyEx("N2", KEY),
    MoveClusterGroup("GA", "N2"),
)
"""A monitor took the restore on the old node for one on the new (A25)."""

KEYS_GENERATED_AFTER_THEIR_RESTORE: tuple[Step, ...] = (
    *WITH_CONTAINER,
    (ONLINE, Status.ERROR_IO_PENDING),
    RestoreCheckpoint("A", CONTAINER),
    CryptGenKey("N1", CONTAINER, "other"),
    DllOnline("A"),
)
"""A monitor wanted the stored keys once more, which no document promises."""

PROGRAMS = {
    "a deleted resource comes back": DELETED_RESOURCE_COMES_BACK,
    "a restore fails after a move": FAILED_RESTORE_AFTER_A_MOVE,
    "keys are generated after their restore": KEYS_GENERATED_AFTER_THEIR_RESTORE,
}


def happened(*program: Step) -> tuple[RecordedEvent, ...]:
    """Return events with their statuses, which default to success."""
    pairs = [one if isinstance(one, tuple) else (one, Status.ERROR_SUCCESS) for one in program]
    return tuple(RecordedEvent(event, status) for event, status in pairs)


@pytest.mark.parametrize("reading", READINGS.values(), ids=READINGS)
@pytest.mark.parametrize("program", PROGRAMS.values(), ids=PROGRAMS)
def test_valid_program_has_no_false_violation(reading: Reading, program: tuple[Step, ...]) -> None:
    begun = start_run(rulebook(reading), cluster())

    assert first_violation(begun, happened(*program)) is None


def test_database_restore_is_not_replicated_to_other_nodes() -> None:
    """A product that replicates continuously does not replicate data from a database restore."""
    rules = rulebook(LIVE_PAIR)
    captured = (*ROOT_ONLINE, BackupClusterDatabase("P"), MORE, CaptureDelayPasses())
    run = run_of(*captured, rules=rules)
    (outcome,) = run.outcomes(RestoreClusterDatabase("P", "N1", force=True))

    assert outcome.status is Status.ERROR_SUCCESS
    assert [outcome.state.copies[one] == copy for one, copy in run.state.copies.items()] == [False]
    assert outcome.state.nodes[fold("N2")].registry == run.state.nodes[fold("N2")].registry
