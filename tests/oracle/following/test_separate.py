"""Checking an incomplete log component by component gives the same verdict as a whole check."""

from msgspec.structs import replace

from clusckpt.oracle import VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    NodeCrash,
    NodeJoin,
    OnlineClusterResource,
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

EVERY: tuple[Missing, ...] = ("registry", "lifecycle", "ownership", "hindrances")
NAMES = tuple(f"R{number}" for number in range(12))
CLUSTER = Cluster(
    CLUSTER_FORMAT,
    ("N1", "N2"),
    tuple(Group(f"G{name}") for name in NAMES),
    tuple(
        Resource(name, f"G{name}", registry_checkpoints=(RegistryCheckpoint(f"Software\\{name}"),))
        for name in NAMES
    ),
)
HEADER = Header(
    TRACE_FORMAT,
    CLUSTER,
    registry={node: {f"Software\\{name}": {} for name in NAMES} for node in CLUSTER.nodes},
    missing=EVERY,
)
FEW = replace(
    HEADER, cluster=replace(CLUSTER, groups=CLUSTER.groups[:2], resources=CLUSTER.resources[:2])
)


def _not_restored(number: int, name: str, about: str = "") -> TraceLine:
    key = f"Software\\{name}"
    seen = Observation(logged=(LoggedEvent(1024, about or name, key),))
    return TraceLine(number, RestoreCheckpoint(name, key), None, seen)


def test_independent_resources_are_checked_separately() -> None:
    """Twelve failed restores have too many states to check together."""
    follower = FactoredFollower(HEADER, WINDOWS_OBSERVED_RULES)
    for number, name in enumerate(NAMES, 2):
        follower.follow_window((_not_restored(number, name),))
    report = report_of(follower.result())

    assert (report.kind, report.explained) == (VerdictKind.CONFORMS, 12)
    assert [one.line for one in report.assumed] == list(range(2, 14))


def test_unordered_lines_are_checked_per_component() -> None:
    """A window too large to permute is decided if its lines are in separate components."""
    window = tuple(_not_restored(number, name) for number, name in enumerate(NAMES * 2, 2))
    follower = FactoredFollower(replace(HEADER, skew=9.0), WINDOWS_OBSERVED_RULES)
    follower.follow_window(window)

    assert follower.result().kind is VerdictKind.CONFORMS


def test_line_about_several_components_merges_them() -> None:
    """After a crash only the resource that had been brought online comes online elsewhere."""
    follower = FactoredFollower(replace(FEW, missing=("hindrances",)), MSCS_PAGE_RULES)
    follower.follow_window((TraceLine(2, OnlineClusterResource("R0"), 0),))
    follower.follow_window((TraceLine(3, NodeCrash("N1")),))
    for number, name in enumerate(("R0", "R1"), 4):
        seen = Observation(states={name: "Online"}, owners={f"G{name}": "N2"})
        follower.follow_window((TraceLine(number, NodeJoin("N1"), None, seen),))
    report = report_of(follower.result())

    assert (report.kind, report.explained) == (VerdictKind.VIOLATES, 3)
    assert [one.line for one in report.violations] == [5]


def test_log_entry_about_another_component_violates() -> None:
    """The entry and its event concern different resources, so no cause explains it."""
    follower = FactoredFollower(FEW, WINDOWS_OBSERVED_RULES)
    follower.follow_window((_not_restored(2, "R0", about="R1"),))

    assert follower.result().kind is VerdictKind.VIOLATES
