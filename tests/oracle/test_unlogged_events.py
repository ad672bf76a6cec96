"""An incomplete log gets no false violation for its missing events; real ones are still found."""

import pytest
from msgspec import structs

from clusckpt import ReferenceCluster, check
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
    MoveClusterGroup,
    Observe,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Missing, Observation, Trace, TraceLine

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


@pytest.mark.parametrize("rules", [MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES])
def test_a_write_that_was_not_logged_is_assumed(rules: Rulebook) -> None:
    """Data that moved with the resource implies a write, which is reported."""
    report = _replayed(("registry",), ONLINE, MOVED, rules=rules)

    assert report.kind is VerdictKind.CONFORMS
    (assumed,) = report.assumed
    assert assumed.line == 3
    assert isinstance(assumed.events[-1], RegSetValueEx)


def test_fully_logged_event_type_is_not_assumed() -> None:
    """Positive control: if the log has every write, the same trace violates."""
    assert _replayed((), ONLINE, MOVED).kind is VerdictKind.VIOLATES
    assert _replayed(("lifecycle", "ownership"), ONLINE, MOVED).kind is VerdictKind.VIOLATES


def test_a_move_and_an_online_are_assumed() -> None:
    """Unlogged changes of owner and state are explained by the requests that cause them."""
    seen = Observation(states={"A": "Online"}, owners={"G": "N2"})
    step: Step = (RegSetValueEx("N1", "Software\\Other", "v", "1"), 0, seen)

    assert _replayed(("lifecycle", "ownership"), step).kind is VerdictKind.CONFORMS
    assert _replayed(("ownership",), step).kind is VerdictKind.VIOLATES


def test_trace_that_no_missing_event_explains_violates() -> None:
    """No write makes an offline request fail. Unlogged crashes of all nodes would."""
    report = _replayed(("registry",), ONLINE, (OfflineClusterResource("A"), 5, None))

    assert report.kind is VerdictKind.VIOLATES
    assert report.assumed == ()


def test_conforming_trace_needs_no_assumed_events() -> None:
    report = _replayed(("registry",), ONLINE, (MoveClusterGroup("G", "N2"), 0, _sees("N2", "old")))

    assert report.kind is VerdictKind.CONFORMS
    assert report.assumed == ()


def test_hundreds_of_missing_writes_are_inferred():
    """A search from the start for each of them would use up the budget."""
    start = structs.replace(ReferenceCluster().trace.header, missing=("registry",))
    seen = (Observation(registry={"N1": {"Software\\Acme": {"v": n}}}) for n in range(300))
    lines = tuple(TraceLine(n, Observe(), None, each) for n, each in enumerate(seen, 2))

    assert check(Trace(start, lines), other_readings=False).passed
