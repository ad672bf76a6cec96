"""A move that returned 997 can outlast its line. Any other move cannot."""

import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factored.line_timing import Unfinished
from clusckpt.oracle.following.follower import Follower
from clusckpt.oracle.following.ordinary.follower import OrdinaryFollower
from clusckpt.oracle.following.ordinary.unfinished import unfinished_work
from clusckpt_model.names import fold
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import (
    TRACE_FORMAT,
    ConformSettings,
    Header,
    Observation,
    Trace,
    TraceLine,
)
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA

pytestmark = pytest.mark.usefixtures("no_slices")

HISTORIES = TEST_DATA / "traces/pacemaker-moves-and-crashes"
RULES = WINDOWS_OBSERVED_RULES
OUTRIGHT, VIOLATES = "outright", "violates"


def header(size=1, roots=1, *, chained=False):
    """Return a group of R0, R1 and so on, of which the first few have a checkpoint."""
    resources = tuple(
        Resource(
            f"R{index}",
            "G",
            dependencies=(f"R{index + 1}",) if chained and index + 1 < size else (),
            registry_checkpoints=(RegistryCheckpoint(f"S\\R{index}"),) if index < roots else (),
        )
        for index in range(size)
    )
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2", "N3"), (Group("G", "N1"),), resources)
    tree = {f"S\\R{index}": {"v": 0} for index in range(roots)}
    return Header(TRACE_FORMAT, cluster, registry={"N1": tree})


def line(event, returned=None, *, state=None, owner=None, value=None, **seen):
    """Return a line that can show the state of R0, the owner, and the value on N2."""
    seen |= {"states": {"R0": state}} if state else {}
    seen |= {"owners": {"G": owner}} if owner else {}
    seen |= {} if value is None else {"registry": {"N2": {"S\\R0": {"v": value}}}}
    return TraceLine(0, event, returned, Observation(**seen) if seen else None)


def move(returned=997, node="N2", **seen):
    """Return a move of the group."""
    return line(events.MoveClusterGroup("G", node), returned, **seen)


def write(value, node="N1", **seen):
    """Return a write to the root of R0."""
    return line(events.RegSetValueEx(node, "S\\R0", "v", value), **seen)


def poll(**seen):
    """Return a line that only observes."""
    return line(events.RegCloseKey("N3", "Other"), **seen)


def arrived(value):
    """Return a line that shows R0 online on N2 with a value."""
    return poll(state="Online", owner="N2", value=value)


def trace(*lines, start=None):
    """Return a trace in which every resource comes online before the lines."""
    start = start or header()
    online = [line(events.OnlineClusterResource(one.name), 0) for one in start.cluster.resources]
    numbered = (replace(one, number=number) for number, one in enumerate((*online, *lines), 2))
    return Trace(start, tuple(numbered))


def verdict(checked, *, strict=False):
    """Return "outright", the kinds of the assumptions, or another verdict than a pass."""
    (report,) = check_by_the_rules(checked, strict=strict, other_readings=False).traces
    if report.verdict != "conforms":
        return report.verdict
    return ", ".join(record.kind for record in report.assumptions) or OUTRIGHT


def verdicts(checked):
    """Return the default and the strict verdict."""
    return verdict(checked), verdict(checked, strict=True)


@pytest.mark.rule("CKPT-MOVE-GROUP")
def test_recorded_histories():
    """A write that counts needs an assumption if no line shows the move as unfinished."""
    assert verdicts(HISTORIES / "move-offline-pending.jsonl") == (OUTRIGHT, OUTRIGHT)
    assert verdicts(HISTORIES / "write-during-move.jsonl") == ("pending", VIOLATES)


OLD = {"state": "Online", "owner": "N1"}
POLLING = (move(), poll(**OLD), write(1), poll(**OLD), write(2), poll(state="OfflinePending"))
UNFINISHED = {
    "polling": (*POLLING, arrived(2)),
    "old owner": (move(), write(1), poll(owner="N1"), arrived(1)),
    "old owner on a write": (move(), write(1), write(2, owner="N1"), arrived(2)),
    "old owner, any target": (move(node=None), write(1), poll(owner="N1"), arrived(1)),
    "old owner at once": (move(**OLD), write(1), arrived(1)),
    "pending group": (move(), write(1), poll(groups={"G": "Pending"}), arrived(1)),
    "starting": (move(), write(1), poll(state="OnlinePending"), arrived(1)),
    "offline on each node": (
        move(state="Offline", owner="N1"),
        poll(state="Offline", owner="N2"),
        arrived(0),
    ),
    "logged steps": (
        move(),
        write(1),
        line(events.TakeOffline("R0")),
        line(events.DllOffline("R0")),
        line(events.FailoverClusterGroup("G", "N2")),
        line(events.BringOnline("R0")),
        arrived(1),
    ),
    "another node crashes": (
        move(),
        write(1),
        line(events.NodeCrash("N3")),
        poll(**OLD),
        arrived(1),
    ),
    "second move refused": (move(**OLD), move(5023, "N3"), arrived(0)),
    "target crashes": (move(**OLD), line(events.NodeCrash("N2")), poll(**OLD), poll(**OLD)),
}


@pytest.mark.long(
    keep=["offline on each node", "second move refused", "old owner at once", "starting"]
)
@pytest.mark.rule("CKPT-MOVE-GROUP")
@pytest.mark.parametrize("name", UNFINISHED)
def test_a_move_that_is_shown_unfinished_passes_outright(name):
    checked = trace(*UNFINISHED[name])

    assert verdicts(checked) == (OUTRIGHT, OUTRIGHT)
    assert Follower(checked.header, RULES).follow_all(checked.lines).kind is VerdictKind.CONFORMS


WRONG = {
    "earlier write lost": (write(1), move(state="OfflinePending"), arrived(0)),
    "write while online lost": (*POLLING[:4], arrived(0)),
    "third node": (move(state="OfflinePending"), poll(owner="N3")),
    "transfer to a third node": (
        move(state="Offline", owner="N1"),
        line(events.FailoverClusterGroup("G", "N3")),
    ),
    "write after the stop": (move(state="Offline", owner="N1"), write(1), arrived(1)),
    "restart on the old node": (move(state="OfflinePending"), poll(**OLD)),
    "back on the old node": (move(owner="N2"), poll(owner="N1")),
    "stop without a move": (line(events.TakeOffline("R0")),),
}


@pytest.mark.long(
    keep=["stop without a move", "transfer to a third node", "back on the old node", "third node"]
)
@pytest.mark.rule("CKPT-MOVE-GROUP")
@pytest.mark.parametrize("name", WRONG)
def test_no_move_explains(name):
    checked = trace(*WRONG[name])
    report = report_of(Follower(checked.header, RULES).follow_all(checked.lines))

    assert verdict(checked) == VIOLATES
    assert verdict(checked, strict=True) == VIOLATES
    assert report.violation.line == checked.lines[-1].number


@pytest.mark.parametrize("returned", [None, 0, 997])
@pytest.mark.parametrize("seen", [OLD, {"state": "OfflinePending"}])
def test_only_997_leaves_the_group_on_the_old_node(returned, seen):
    checked, is_allowed = trace(move(returned, **seen)), returned == 997
    explicit = report_of(Follower(checked.header, RULES).follow_all(checked.lines))

    assert verdict(checked) == (OUTRIGHT if is_allowed else VIOLATES)
    assert (explicit.kind is VerdictKind.CONFORMS) is is_allowed


@pytest.mark.parametrize("settled", [False, True])
def test_a_settled_move_has_left_the_old_node(settled):
    checked = trace(move(**OLD))
    report = report_of(
        FactoredFollower(checked.header, RULES, settled=settled).follow_all(checked.lines)
    )

    assert report.kind is (VerdictKind.VIOLATES if settled else VerdictKind.CONFORMS)


def test_a_settled_header_rules_out_a_slow_move():
    checked = trace(move(**OLD), start=replace(header(), conform=ConformSettings(settled=True)))

    assert verdicts(checked) == (VIOLATES, VIOLATES)
    assert Follower(checked.header, RULES).follow_all(checked.lines).kind is VerdictKind.VIOLATES


def test_online_alone_does_not_hold_a_resource_on_the_old_node():
    stale = {"state": "Online", "registry": {"N2": {"S\\R0": None}}}

    assert verdicts(trace(write(1), move(**stale))) == ("pending", VIOLATES)
    assert verdicts(trace(write(1), move(owner="N1", **stale))) == (OUTRIGHT, OUTRIGHT)


def test_a_later_request_is_no_sign_of_a_slow_move():
    stop = line(events.OfflineClusterResource("R0"), 997, state="OfflinePending")

    assert verdict(trace(move(), write(1), stop, poll(value=1)), strict=True) == VIOLATES
    assert verdict(trace(move(), write(1), stop, poll(value=0)), strict=True) == OUTRIGHT


@pytest.mark.parametrize(("returned", "owner"), [(997, "N2"), (0, "N1"), (None, "N1")])
def test_an_owner_alone_needs_no_second_pass(returned, owner):
    checked = trace(move(returned), write(1), poll(owner=owner))

    assert unfinished_work(checked.header.cluster, checked.lines, RULES) == {}


LARGE = [header(8, 2), header(8, 2, chained=True), header(8, 8), header(8, 8, chained=True)]


@pytest.mark.long
@pytest.mark.parametrize(
    "start",
    LARGE,  # Only the first runs out of budget in a second pass.
    ids=["2 roots", "2 chained", "8 roots", "8 chained"],
)
def test_polling_a_large_group(start):
    assert verdicts(trace(*POLLING, arrived(2), start=start)) == (OUTRIGHT, OUTRIGHT)
    assert verdicts(trace(*POLLING, arrived(0), start=start)) == (VIOLATES, VIOLATES)


@pytest.mark.long(
    keep=["last6-violates-2 roots", "last5-conforms-2 roots", "*-conforms-8 roots", "last5-*"]
)
@pytest.mark.parametrize("start", LARGE, ids=["2 roots", "2 chained", "8 roots", "8 chained"])
@pytest.mark.parametrize(
    ("last", "kind"),
    [
        (poll(**OLD), VerdictKind.CONFORMS),
        (poll(state="Offline", owner="N2"), VerdictKind.CONFORMS),
        *((arrived(value), VerdictKind.CONFORMS) for value in (1, 2, 3, 4)),
        (arrived(0), VerdictKind.VIOLATES),
    ],
)
def test_every_step_is_optional_in_an_unfinished_group(start, last, kind):
    """The states stay few, although each of 8 resources can be in 6 places."""
    lines = trace(write(1), move(), write(2), write(3, "N2"), write(4), last, start=start).lines
    work = {-1: Unfinished(groups=frozenset({fold("G")}))}
    follower = OrdinaryFollower(start, RULES, unfinished=work)

    assert follower.follow_all(lines).kind is kind
    assert len(follower.inspect(lambda states: states.components[1].products, last)) < 40


def test_by_default_a_pass_that_needs_an_assumption_is_undecided():
    (report,) = clusckpt.check(HISTORIES / "write-during-move.jsonl", other_readings=False).traces

    assert (report.verdict, report.reason) == ("undecided", "unusual-run")
