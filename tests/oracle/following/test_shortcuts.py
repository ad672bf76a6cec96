"""The shortcuts of the factored follower save work, and lose neither a run nor a verdict."""

from itertools import chain
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.decision.passes import ordinary_report
from clusckpt.oracle.following.factored import cell
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factored.guesses import with_fewest_persistent
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.values import RawValue
from tests.support.oracle.factored.clusters import header, line

RULES = WINDOWS_OBSERVED_RULES
ROOT = "S\\A"
NESTED = [ROOT + "\\X" * depth for depth in range(4)]
ONLINE = line(events.OnlineClusterResource("A"), 0)


def write(key, value, **seen):
    """Return a write on the first owner."""
    return line(events.RegSetValueEx("N1", key, "v", value), 0, **seen)


def report(start, *lines):
    """Follow some lines after the start of A, without the views that decide an inexact search."""
    return report_of(ProductFollower(start, RULES).follow_all([ONLINE, *lines]))


def test_a_wrong_stored_copy_of_four_nested_roots_is_a_violation():
    """Only an exact search can reject a stored copy, so such a cell must be within the limits."""
    key = NESTED[-1]
    wrong = line(events.Observe(), stored={"A": {key: {key: {"v": 99}}}})

    found = report(header({"A": NESTED}), write(key, 1), wrong)

    assert (found.kind, found.explained) == (VerdictKind.VIOLATES, 2)


@pytest.mark.parametrize(
    ("stored", "expected"),
    [({}, VerdictKind.VIOLATES), ({"A": {ROOT: {ROOT: {"v": 0}}}}, VerdictKind.UNDECIDED)],
)
def test_a_search_without_snapshots_decides_unless_a_stored_copy_is_observed(stored, expected):
    """The low limit makes the search drop the snapshots. Nobody wrote 99."""
    key = NESTED[-1]
    move = line(
        events.MoveClusterGroup("GA", "N2"), 0, registry={"N2": {key: {"v": 99}}}, stored=stored
    )

    with patch.object(cell, "MAX_SHAPES", 64):
        found = report(header({"A": NESTED}), write(key, 1), move)

    assert found.kind is expected


@pytest.mark.parametrize("value_type", ["REG_NONE", "REG_SZ", "REG_EXPAND_SZ", "REG_BINARY"])
def test_an_empty_default_value_is_not_mistaken_for_a_symbolic_tree(value_type):
    """The stored copy is any version of a burst, while the passive node keeps its own tree."""
    passive = {ROOT: {"": RawValue(value_type, "")}}
    start = replace(header({"A": [ROOT]}), registry={"N1": {ROOT: {"v": 0}}, "N2": passive})

    def verdict(shown):
        return report(
            start,
            *(write(ROOT, value) for value in range(1, 9)),
            line(events.RegOpenKeyEx("N2", ROOT), 0),
            line(events.Observe(), registry={"N2": shown}),
        ).kind

    assert verdict(passive) is VerdictKind.CONFORMS
    assert verdict({ROOT: {"v": 4}}) is VerdictKind.VIOLATES


def test_an_observed_write_does_not_end_the_burst_in_another_root():
    """Alternating between two roots costs about as much as finishing one before the other."""
    other = "S\\B"
    burst = [write(ROOT, value) for value in range(1, 31)]
    observed = [
        write(other, value, stored={"A": {other: {other: {"v": value}}}}) for value in range(1, 31)
    ]

    def work(lines):
        with work_budget(1_000_000) as budget:
            assert report(header({"A": [ROOT, other]}), *lines).kind is VerdictKind.CONFORMS
        return budget.spent

    assert work(chain(*zip(burst, observed, strict=True))) < 2 * work([*observed, *burst])


@pytest.mark.parametrize("pending", ["B", "C"])
def test_a_resource_without_checkpoints_stays_pending_while_the_others_start(pending):
    """The ordinary run finishes the starts after a failover, except the one shown as unfinished."""
    start = header({"A": []})
    resources = tuple(Resource(name, "GA") for name in "ABC")
    start = replace(start, cluster=replace(start.cluster, resources=resources))
    lines = [line(events.OnlineClusterResource(name), 0) for name in "ABC"]
    states = dict.fromkeys("ABC", "Online") | {pending: "OnlinePending"}
    lines.append(line(events.NodeCrash("N1"), states=states))

    assert ordinary_report(PreparedTrace(start, lines, RULES)).kind is VerdictKind.CONFORMS


def test_no_persistent_state_is_guessed_during_a_failover():
    """These states differ in the progress of the failover, and a later line can show each."""
    follower = ProductFollower(header({"A": [ROOT]}), RULES)
    crash = line(events.NodeCrash("N1"))
    follower.follow_all([ONLINE, crash, line(events.Observe())])
    components = follower.inspect(lambda states: states.components.values(), crash)
    component = max(components, key=lambda component: len(component.products)).closed()

    assert len({product.control.state for product in component.products}) > 2
    assert with_fewest_persistent(component, tolerated=2) is None
