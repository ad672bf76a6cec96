"""At the state limit, a sample of the states can show that a trace conforms."""

import pytest

from clusckpt.oracle import JudgementKind, VerdictKind, judge
from clusckpt.oracle.common import candidates
from clusckpt.oracle.following.follower import Follower
from clusckpt_model.rules import MSCS_PAGE_RULES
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
    OnlineClusterResource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, TraceLine
from clusckpt_spec.readings import MSCS_PAGE

NAMES = ("A", "B", "C", "D")


def _header(nodes: tuple[str, ...] = ("N1", "N2")) -> Header:
    """Four resources in one group, each with a root of its own."""
    resources = tuple(
        Resource(name, group="G", registry_checkpoints=(RegistryCheckpoint(f"Software\\{name}"),))
        for name in NAMES
    )
    cluster = Cluster(CLUSTER_FORMAT, nodes, (Group("G", owner="N1"),), resources)
    return Header(TRACE_FORMAT, cluster)


def _lines(*steps: tuple[AnyEvent, Observation | None]) -> tuple[TraceLine, ...]:
    return tuple(TraceLine(at, event, None, seen) for at, (event, seen) in enumerate(steps, 2))


ONLINE = [(OnlineClusterResource(name), None) for name in NAMES]


def test_one_matching_run_shows_conformance_past_the_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(candidates, "MAX_CANDIDATES", 10)
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 1)
    last = Observation(states=dict.fromkeys(NAMES, "Online"), owners={"G": "N2"})
    header, lines = _header(), _lines(*ONLINE, (MoveClusterGroup("G", "N2"), last))

    assert Follower(header, MSCS_PAGE_RULES).follow_all(lines).kind is VerdictKind.UNDECIDED
    assert judge(header, lines, [MSCS_PAGE], [MSCS_PAGE]).kind is JudgementKind.CONFORMS


def test_trace_is_undecided_if_no_sampled_run_matches(monkeypatch: pytest.MonkeyPatch) -> None:
    """A sample of the states cannot show a violation."""
    monkeypatch.setattr(candidates, "MAX_CANDIDATES", 10)
    monkeypatch.setattr("clusckpt.oracle.following.factored.component.MAX_PRODUCTS", 1)
    last = Observation(states={"A": "Failed"})
    header, lines = _header(), _lines(*ONLINE, (MoveClusterGroup("G", "N2"), last))

    assert judge(header, lines, [MSCS_PAGE], [MSCS_PAGE]).kind is JudgementKind.UNDECIDED
