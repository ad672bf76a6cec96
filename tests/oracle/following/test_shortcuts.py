"""The shortcuts of the factored follower save work, and lose neither a run nor a verdict."""

from itertools import chain
from unittest.mock import patch

import pytest
from msgspec.structs import replace

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.common.steps import Step
from clusckpt.oracle.decision.passes import ordinary_report
from clusckpt.oracle.following.factored import cell
from clusckpt.oracle.following.factored.follower import ProductFollower
from clusckpt.oracle.following.factored.guesses import with_fewest_persistent
from clusckpt.oracle.following.factored.sampling import sampled
from clusckpt.oracle.preparation import PreparedTrace
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import Resource
from clusckpt_spec.formats.trace import Observation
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


@pytest.mark.parametrize(
    ("shown", "expected"), [(0, VerdictKind.CONFORMS), (7, VerdictKind.VIOLATES)]
)
def test_a_read_after_a_32_bit_write_is_about_the_native_key(shown, expected):
    """The write and the observation spell the key alike, but only the write is redirected."""
    native = "Software\\A"
    start = header({"A": ["Software\\Wow6432Node\\A"], "B": [native]})
    event = events.RegSetValueEx("N1", native, "v", 7, "32")

    assert report(start, line(event, 0, registry={"N1": {native: {"v": shown}}})).kind is expected


@pytest.mark.parametrize("is_spontaneous", [False, True])
def test_the_ordinary_run_restarts_a_failed_resource_only_if_a_line_shows_it(is_spontaneous):
    """Only the restore of a restart explains that the write is gone."""
    lines = [
        ONLINE,
        line(events.FailClusterResource("A"), 0),
        line(events.Observe(), states={"A": "Failed"}),
        write(ROOT, 1),
        line(
            events.Observe(),
            registry={"N1": {ROOT: {"v": 0}}},
            states={} if is_spontaneous else {"A": "OnlinePending"},
        ),
    ]
    found = ordinary_report(PreparedTrace(header({"A": [ROOT]}), lines, RULES))

    assert (found.kind is VerdictKind.CONFORMS) is not is_spontaneous


def test_a_sample_includes_the_end_of_a_move():
    """The resource was online before the move too, so the sample must stop it all the same."""
    follower = ProductFollower(header({"A": [ROOT]}), RULES)
    move = line(events.MoveClusterGroup("GA", "N2"), 997)
    follower.follow_all([ONLINE, move])
    component = follower.inspect(
        lambda states: states.components[states.layout.component_of("A")], move
    )
    running = [
        product
        for product in component.products
        if product.control.state.groups["GA"].target
        and product.control.state.resources["A"].state is ResourceState.ONLINE
    ]
    seen = Observation(states={"A": "Online"}, owners={"GA": "N2"})

    found = sampled(component.with_products(running), seen, keeps_unfinished=False)

    assert "N2" in {product.control.state.groups["GA"].owner for product in found.products}


def test_an_undecided_step_of_a_timed_log_says_what_the_sampled_states_allow():
    key = NESTED[-1]
    seen = Observation(registry={"N2": {key: {"v": 99}}}, stored={"A": {ROOT: {ROOT: {"v": 0}}}})
    move = Step(4, events.MoveClusterGroup("GA", "N2"), 0, seen)

    with patch.object(cell, "MAX_SHAPES", 64):
        found = report(header({"A": NESTED}), write(key, 1), move)

    assert found.kind is VerdictKind.UNDECIDED
    assert "in one order, line 4" in found.decisive


def test_the_files_of_a_backup_have_a_witness_in_a_cluster_without_resources():
    follower = ProductFollower(header({}), RULES)
    files = {"P": ("Clusbackup.dat", "chk0001.tmp", "quolog.log")}
    backup = line(events.BackupClusterDatabase("P"), 0, backup_files=files)
    follower.follow_all([backup])

    assert [bool(part.observed) for part, *_ in follower.witnesses(backup)] == [False, True]
