"""With default settings, a test passes only if it shows that the rules were kept."""
# ruff: noqa: D101, D102

import runpy
from contextlib import closing

import pytest

import clusckpt
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.pytest_plugin.recorder import FULLY_READ_WRITES
from tests.support.classes.plain_cluster import PlainCluster
from tests.support.messages import assert_facts
from tests.support.suite.selection import REPOSITORY

Replicator = runpy.run_path(str(REPOSITORY / "docs/examples/replicator.py"))["Replicator"]
KEY = "Software\\Acme"
ONLINE = {"SQL": "Online"}
CAPTURE = "CKPT-CAPTURE-ONLINE"


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        yield created


def failure_of(test, *arguments):
    """End a test as the fixture does. Return its violation, or why it is undecided, or ""."""
    with closing(CheckpointOracle()) as oracle:
        try:
            test(oracle, *arguments)
            oracle.check_at_end()
        except RuleBroken as error:
            return f"violates {error.rule}"
        return oracle.undecided_reason


def move_without_states(oracle, port):
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL")
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
    oracle.saw("MoveClusterGroup", group="G", node="N2", returned=0)
    oracle.saw("Observe", registry={"N2": {KEY: {"Port": port}}}, exact=True)


def read_of_two_values(oracle, values):
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", states=ONLINE)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Host", value="db2")
    oracle.saw(
        "MoveClusterGroup", group="G", node="N2", states=ONLINE, registry={"N2": {KEY: values}}
    )


def written(oracle, kind, key=KEY):
    system = oracle.watch(kind)
    system.online("SQL")
    system.set_value("N1", key, "Port", 2)
    return system


def write_to(oracle, key):
    written(oracle, Replicator, key).move("G", "N2")


def crash_without_a_wait(oracle, kind):
    written(oracle, kind).crash("N1")


def move_after_a_write(oracle, kind):
    written(oracle, kind).move("G", "N2")


class KeepsFirstCopy(Replicator):
    saved = None

    def capture(self, node, root):
        self.saved = self.saved or super().capture(node, root)
        return self.saved


class Buffers(PlainCluster):
    """Only a read flushes the write buffer, so a save misses it."""

    buffer = ()

    def set_value(self, node, key, name, value):
        self.buffer += ((node, key, name, value),)

    def read_key(self, node, key):
        for write in self.buffer:
            PlainCluster.set_value(self, *write)
        self.buffer = ()
        return super().read_key(node, key)


@pytest.mark.parametrize(
    ("test", "bad", "good", "facts"),
    [
        (move_without_states, 1, 2, ["undecided", "line 5", "unless the cluster was slow"]),
        (read_of_two_values, {"Port": 2}, {"Port": 2, "Host": "db2"}, ["undecided", '"Host"']),
        (write_to, "Software\\Mine", KEY, ["undecided", "outside the checkpoints", "marker"]),
        (crash_without_a_wait, KeepsFirstCopy, Replicator, ["undecided", "lost", "call wait()"]),
        (move_after_a_write, Buffers, Replicator, ["violates"]),
    ],
)
def test_a_lost_setting_fails_and_its_correct_twin_passes(test, bad, good, facts):
    assert_facts(failure_of(test, bad), *facts)
    assert not failure_of(test, good)


@pytest.mark.parametrize(("port", "passes"), [(1, False), (2, True)])
def test_replay_is_false_for_a_pass_under_an_assumption(oracle, port, passes):
    move_without_states(oracle, port)
    trace = oracle.trace

    assert (
        bool(clusckpt.replay(trace.header, trace.lines, clusckpt.WINDOWS_OBSERVED_RULES)) == passes
    )


@pytest.mark.parametrize(("kind", "failure"), [(KeepsFirstCopy, "violates"), (PlainCluster, "")])
def test_the_advised_wait_gives_a_verdict(kind, failure):
    def with_wait(oracle):
        system = written(oracle, kind)
        system.wait()
        system.crash("N1")

    assert "call wait()" in failure_of(crash_without_a_wait, kind)
    assert failure_of(with_wait).partition(" ")[0] == failure


def without_a_read(oracle):
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", states=ONLINE)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)


def with_only_a_loss(oracle):
    crash_without_a_wait(oracle, PlainCluster)


def with_only_another_key(oracle):
    write_to(oracle, "Software\\Mine")


def with_a_survivor(oracle):
    move_after_a_write(oracle, PlainCluster)


def with_breaks(oracle):
    with oracle.breaks(CAPTURE):
        move_after_a_write(oracle, KeepsFirstCopy)


EMPTY_TRACES = [without_a_read, with_only_a_loss, with_only_another_key]


@pytest.mark.parametrize("trace", EMPTY_TRACES)
def test_a_test_is_undecided_if_none_of_its_traces_shows_anything(oracle, trace):
    trace(oracle)
    trace(oracle)
    oracle.check_at_end()

    assert oracle.undecided_reason.startswith("undecided")
    assert [kind for kind, _ in oracle.verdicts()] == ["undecided"] * 2


@pytest.mark.parametrize("order", [list, reversed])
@pytest.mark.parametrize("other", [with_a_survivor, with_breaks])
@pytest.mark.parametrize("empty", EMPTY_TRACES)
def test_one_trace_that_shows_something_is_enough(oracle, empty, other, order):
    for trace in order([empty, other]):
        trace(oracle)
    oracle.check_at_end()

    assert not oracle.undecided_reason
    assert "undecided" not in [kind for kind, _ in oracle.verdicts()]


def test_a_violation_of_a_status_is_enough_for_breaks(oracle):
    oracle.begin(SmallCluster())
    with oracle.breaks("CKPT-ONLINE-STATES"):
        oracle.saw("OnlineClusterResource", resource="SQL", returned=5)

    assert not oracle.undecided_reason


def loss_between_polls(oracle):
    """A failure and a restart between the two polls would explain the old value."""
    poll = {"states": ONLINE, "owners": {"G": "N1"}}
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", returned=0, at=1, done=1.2)
    oracle.saw("Observe", **poll, at=2, done=2.2)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2, at=10, done=10.2)
    oracle.saw("Observe", **poll, at=62, done=62.2)
    oracle.saw("Observe", registry={"N1": {KEY: {"Port": 1}}}, exact=True, at=63, done=63.2)
    oracle.check()


def test_breaks_accepts_a_violation_that_polls_leave_undecided(oracle):
    with pytest.raises(RuleBroken) as strict:
        loss_between_polls(CheckpointOracle(strict=True))
    with oracle.breaks(strict.value.rule):
        loss_between_polls(oracle)
    oracle.check_at_end()

    assert not oracle.undecided_reason
    assert_facts(failure_of(loss_between_polls), "undecided", "two polls", "--clusckpt-strict")


def test_breaks_rejects_another_rule_than_the_one_that_polls_leave_undecided(oracle):
    with pytest.raises(RuleBroken), oracle.breaks("CKPT-IN-BACKUP"):
        loss_between_polls(oracle)


class Logs(PlainCluster):
    """Logs its calls. Consecutive reads are one entry."""

    log = ()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.log += ("exit",)

    def read_key(self, node, key):
        self.log += () if self.log[-1:] == ("read",) else ("read",)
        return super().read_key(node, key)

    def set_value(self, node, key, name, value):
        self.log += ("write",)
        super().set_value(node, key, name, value)

    def move(self, group, node):
        self.log += ("move",)
        super().move(group, node)


def test_an_early_write_is_read_before_the_next_write_and_before_exit(oracle):
    with oracle.watch(Logs) as system:
        system.online("SQL")
        for number in range(FULLY_READ_WRITES):
            system.set_value("N1", KEY, "Port", number)
            assert system.log == ("read", "write") * (number + 1)
    oracle.check_at_end()

    assert system.log == ("read", "write") * FULLY_READ_WRITES + ("read", "exit")


@pytest.mark.parametrize("writes", [1, FULLY_READ_WRITES])
def test_nothing_is_read_between_an_early_write_and_a_move(oracle, writes):
    system = oracle.watch(Logs)
    system.online("SQL")
    for number in range(writes):
        system.set_value("N1", KEY, "Port", number)
    system.move("G", "N2")

    assert system.log[-3:] == ("write", "move", "read")
