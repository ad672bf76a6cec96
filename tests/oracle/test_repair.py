"""After a violation, the oracle accepts the observation as a fact and checks the later lines."""

from clusckpt.oracle import Judgement, VerdictKind, judge
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    DllOnline,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
    RegSetValueEx,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.register import RuleID

KEY = "Software\\Acme"
HEADER = Header(
    TRACE_FORMAT,
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", owner="N1"),),
        (Resource("A", group="G", registry_checkpoints=(RegistryCheckpoint(KEY),)),),
    ),
    registry={"N1": {KEY: {"v": "old"}}},
)

Step = tuple[AnyEvent, int | None, Observation | None]


def _judged(*steps: Step) -> Judgement:
    lines = [TraceLine(number, *step) for number, step in enumerate(steps, start=2)]
    return judge(HEADER, lines, (MSCS_PAGE,), (MSCS_PAGE,))


def _sees(node: str, text: str | None) -> Observation:
    return Observation(registry={node: {KEY: {"v": text}}})


def _broken(judgement: Judgement) -> list[tuple[int, RuleID]]:
    return [(one.line, one.rule) for one in judgement.deciding_report.violations]


def test_every_violation_of_a_trace_is_reported() -> None:
    """Two restores of wrong data are two violations, and the correct lines add none."""
    judgement = _judged(
        (OnlineClusterResource("A"), 0, _sees("N1", "old")),
        (RegSetValueEx("N1", KEY, "v", "new"), 0, None),
        (MoveClusterGroup("G", "N2"), 0, _sees("N2", "old")),
        (RegSetValueEx("N2", KEY, "v", "third"), 0, None),
        (MoveClusterGroup("G", "N1"), 0, _sees("N1", "third")),
        (MoveClusterGroup("G", "N2"), 0, _sees("N2", "old")),
    )

    assert [line for line, _ in _broken(judgement)] == [4, 7]
    assert judgement.deciding_report.explained == 2


def test_violating_data_becomes_the_current_state() -> None:
    wrong = (OnlineClusterResource("A"), 0, _sees("N1", "foreign"))
    same = _judged(wrong, (OfflineClusterResource("A"), 0, _sees("N1", "foreign")))
    other = _judged(wrong, (OfflineClusterResource("A"), 0, _sees("N1", "old")))

    assert [line for line, _ in _broken(same)] == [2]
    assert [line for line, _ in _broken(other)] == [2, 3]


def test_a_wrong_status_is_one_violation() -> None:
    """A call that fails contrary to the rules is reported once, and changes nothing."""
    judgement = _judged(
        (OnlineClusterResource("A"), 5, None),
        (OnlineClusterResource("A"), 0, Observation(states={"A": "Online"})),
    )

    assert [line for line, _ in _broken(judgement)] == [2]


def test_impossible_event_is_reported_and_then_applied() -> None:
    """An unexpected Online is a violation, and the resource is online afterwards."""
    judgement = _judged(
        (DllOnline("A"), None, None),
        (OfflineClusterResource("A"), 0, Observation(states={"A": "Offline"})),
    )

    assert _broken(judgement) == [(2, RuleID.RESTORE_BEFORE_ONLINE)]


def test_repeated_wrong_observation_is_reported_once() -> None:
    """The oracle adopts the observed states, owners, registry and stored copies."""
    seen = Observation(
        states={"A": "Online"},
        owners={"G": "N2"},
        registry={"N2": {KEY: {"v": "x", "w": None}}},
        stored={"A": {KEY: {KEY: {"v": "y"}}}},
    )
    judgement = _judged(
        (RegSetValueEx("N1", "Software\\Other", "v", "1"), 0, seen),
        (RegSetValueEx("N1", "Software\\Other", "v", "2"), 0, seen),
    )

    assert [line for line, _ in _broken(judgement)] == [2]


def test_a_trace_that_conforms_has_no_violation() -> None:
    """Positive control: a conforming trace needs no repair."""
    judgement = _judged((OnlineClusterResource("A"), 0, _sees("N1", "old")))

    assert judgement.deciding_report.kind is VerdictKind.CONFORMS
    assert judgement.deciding_report.violations == ()
