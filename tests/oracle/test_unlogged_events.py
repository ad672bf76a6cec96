"""A log that needs a missing event is undecided. What no such event explains is a violation."""

import pytest

from clusckpt.oracle import Report, VerdictKind, replay
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES, Rulebook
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
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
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

KEY = "Software\\Acme"
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    (Group("G", owner="N1"),),
    (Resource("A", group="G", registry_checkpoints=(RegistryCheckpoint(KEY),)),),
)
Step = tuple[AnyEvent, int | None, Observation | None]


def _replayed(
    missing: tuple[Missing, ...], *steps: Step, rules: Rulebook = MSCS_PAGE_RULES
) -> Report:
    header = Header(TRACE_FORMAT, CLUSTER, registry={"N1": {KEY: {"v": "old"}}}, missing=missing)
    lines = [TraceLine(number, *step) for number, step in enumerate(steps, start=2)]
    return replay(header, lines, rules)


def _sees(node: str, value: str | None) -> Observation:
    return Observation(registry={node: {KEY: {"v": value}}})


ONLINE: Step = (OnlineClusterResource("A"), 0, None)
ARRIVED = Observation(states={"A": "Online"}, registry=_sees("N2", "new").registry)
MOVED: Step = (MoveClusterGroup("G", "N2"), 0, ARRIVED)


EVERY: tuple[Missing, ...] = ("registry", "lifecycle", "ownership", "hindrances")


def _logs(number: int, about: str = KEY) -> Observation:
    return Observation(logged=(LoggedEvent(number, "A", about),))


NOT_RESTORED: Step = (RestoreCheckpoint("A", KEY), None, _logs(1024))
NOT_SAVED: Step = (CaptureDelayPasses(), None, _logs(1080))


@pytest.mark.parametrize("rules", [MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES])
def test_a_trace_that_needs_an_unlogged_write_is_undecided(rules: Rulebook) -> None:
    report = _replayed(("registry",), ONLINE, MOVED, rules=rules)

    assert (report.kind, report.violations) == (VerdictKind.UNDECIDED, ())
    assert report.decisive.startswith("line 3 needs an event that the log omits")
    assert '(registry writes) and remove "missing"' in report.decisive


@pytest.mark.parametrize("missing", [(), ("lifecycle", "ownership", "hindrances")])
def test_a_value_that_nobody_wrote_violates_if_the_log_has_every_write(missing) -> None:
    report = _replayed(missing, ONLINE, MOVED)

    assert (report.kind, report.violation.line) == (VerdictKind.VIOLATES, 3)


def test_a_resource_is_online_only_if_a_start_is_logged_or_missing() -> None:
    seen = Observation(states={"A": "Online"}, owners={"G": "N2"})
    step: Step = (RegSetValueEx("N1", "Software\\Other", "v", "1"), 0, seen)

    assert _replayed(("lifecycle", "ownership"), step).kind is VerdictKind.UNDECIDED
    assert _replayed(("ownership",), step).kind is VerdictKind.VIOLATES


def test_a_wrong_status_does_not_pass() -> None:
    """No write makes an offline request fail, but only a search could prove that."""
    report = _replayed(("registry",), ONLINE, (OfflineClusterResource("A"), 5, None))

    assert report.kind is VerdictKind.UNDECIDED
    assert "or else it shows a fault" in report.decisive


def test_a_trace_that_needs_no_missing_event_conforms() -> None:
    report = _replayed(("registry",), ONLINE, (MoveClusterGroup("G", "N2"), 0, _sees("N2", "old")))

    assert report.kind is VerdictKind.CONFORMS


@pytest.mark.parametrize(
    "step", [NOT_RESTORED, NOT_SAVED, (CaptureCheckpoint("A", KEY), None, None)]
)
def test_a_step_of_the_service_without_its_cause_is_undecided(step: Step) -> None:
    report = _replayed(EVERY, step, rules=WINDOWS_OBSERVED_RULES)

    assert report.kind is VerdictKind.UNDECIDED
    assert report.decisive.startswith("line 2 needs an event that the log omits")


@pytest.mark.parametrize(
    ("step", "needed"),
    [(NOT_RESTORED, "hindrances"), (NOT_SAVED, "registry"), (NOT_SAVED, "lifecycle")],
)
def test_an_entry_violates_if_the_log_would_show_its_cause(step: Step, needed: Missing) -> None:
    missing = tuple(kind for kind in EVERY if kind != needed)
    registry = {node: {KEY: {}} for node in CLUSTER.nodes}
    header = Header(TRACE_FORMAT, CLUSTER, registry=registry, missing=missing)
    report = replay(header, [TraceLine(2, *step)], WINDOWS_OBSERVED_RULES)

    assert report.kind is VerdictKind.VIOLATES


@pytest.mark.parametrize("about", ["Software\\Other", "\\\\", ""])
def test_entry_about_a_key_without_a_checkpoint_violates(about: str) -> None:
    step: Step = (CaptureDelayPasses(), None, _logs(1024, about))

    assert _replayed(EVERY, step, rules=WINDOWS_OBSERVED_RULES).kind is VerdictKind.VIOLATES
