"""The oracle infers the unlogged causes of event log entries, and no other events."""

import pytest

from clusckpt.oracle import Report, VerdictKind, replay
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureCheckpoint,
    CaptureDelayPasses,
    CryptSetProvParam,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegDeleteTree,
    RegOpenKeyEx,
    RegSetValueEx,
    RestoreCheckpoint,
)
from clusckpt_spec.formats.trace import (
    TRACE_FORMAT,
    Header,
    LoggedEvent,
    Missing,
    Observation,
    TraceLine,
)

KEY, BOX = "Software\\Acme", "1\\\\Box"
ENTRIES = (RegistryCheckpoint(KEY),)
RESOURCE = Resource("A", group="G", registry_checkpoints=ENTRIES, crypto_checkpoints=(BOX,))
CLUSTER = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", owner="N1"),), (RESOURCE,))
EVERY: tuple[Missing, ...] = ("registry", "lifecycle", "ownership", "hindrances")


def _replayed(missing: tuple[Missing, ...], *steps: tuple[AnyEvent, Observation | None]) -> Report:
    nodes = CLUSTER.nodes
    header = Header(
        TRACE_FORMAT,
        CLUSTER,
        registry={node: {KEY: {}} for node in nodes},
        containers={node: {BOX: "keys"} for node in nodes},
        missing=missing,
    )
    lines = [TraceLine(n, event, None, seen) for n, (event, seen) in enumerate(steps, start=2)]
    return replay(header, lines, WINDOWS_OBSERVED_RULES)


def _logs(number: int, about: str, node: str | None = None) -> Observation:
    owners = {} if node is None else {"G": node}
    return Observation(logged=(LoggedEvent(number, "A", about),), owners=owners)


NOT_RESTORED = RestoreCheckpoint("A", KEY), _logs(1024, KEY)
NOT_SAVED = CaptureDelayPasses(), _logs(1080, KEY)


def test_a_failed_restore_is_explained_by_an_open_key_and_an_online() -> None:
    """Event 1024 conforms in a log without handles and requests, and its cause is reported."""
    report = _replayed(EVERY, NOT_RESTORED)

    assert report.kind is VerdictKind.CONFORMS
    assert [one.events for one in report.assumed] == [
        (RegOpenKeyEx("N1", KEY), OnlineClusterResource("A"))
    ]


def test_later_failed_restore_implies_another_online() -> None:
    """This applies if the group did not move in between."""
    report = _replayed(EVERY, (OnlineClusterResource("A"), None), NOT_SAVED, NOT_RESTORED)

    assert report.kind is VerdictKind.CONFORMS
    assert report.assumed[-1].events == (
        RegOpenKeyEx("N1", KEY),
        OfflineClusterResource("A"),
        OnlineClusterResource("A"),
    )


def test_failed_container_restore_is_explained_by_a_lock() -> None:
    """Event 1121 is explained by a container that the cluster service may not write."""
    seen = _logs(1121, BOX, "N2")
    report = _replayed(EVERY, (RestoreCheckpoint("A", BOX), seen))

    assert report.kind is VerdictKind.CONFORMS
    assert [one.events for one in report.assumed] == [
        (
            CryptSetProvParam("N2", BOX, writable=False),
            MoveClusterGroup("G", "N2"),
            OnlineClusterResource("A"),
        )
    ]


def test_a_failed_save_is_explained_by_a_deleted_root() -> None:
    """Event 1080 is explained once, and the cause covers every further attempt (KB897666)."""
    report = _replayed(EVERY, NOT_SAVED, NOT_SAVED)

    assert report.kind is VerdictKind.CONFORMS
    assert [one.events for one in report.assumed] == [
        (OnlineClusterResource("A"), RegDeleteTree("N1", KEY))
    ]


def test_a_capture_is_explained_by_a_change() -> None:
    """Each save in a log is attributed to a write of an unknown value."""
    captured = CaptureCheckpoint("A", KEY), None
    report = _replayed(EVERY, captured, captured)

    assert report.kind is VerdictKind.CONFORMS
    assert [one.events[-1] for one in report.assumed] == [
        RegSetValueEx("N1", KEY, "unknown", f"changed before line {line}") for line in (2, 3)
    ]


@pytest.mark.parametrize(
    ("step", "needed"),
    [(NOT_RESTORED, "hindrances"), (NOT_SAVED, "registry"), (NOT_SAVED, "lifecycle")],
)
def test_cause_is_not_inferred_if_the_log_would_show_it(
    step: tuple[AnyEvent, Observation], needed: Missing
) -> None:
    """Positive control: if the log would show the cause but does not, a rule is violated."""
    missing = tuple(kind for kind in EVERY if kind != needed)

    assert _replayed(missing, step).kind is VerdictKind.VIOLATES


@pytest.mark.parametrize("about", ["Software\\Other", "\\\\", ""])
def test_entry_about_a_key_without_a_checkpoint_violates(about: str) -> None:
    report = _replayed(EVERY, (CaptureDelayPasses(), _logs(1024, about)))

    assert report.kind is VerdictKind.VIOLATES
    assert report.assumed == ()
