"""The last read of `watch`: at the end of a test, of an example of Hypothesis, or of a block."""
# ruff: noqa: D101, D102

import asyncio
from contextlib import closing, suppress
from pathlib import Path
from queue import Queue
from threading import Thread

import pytest
from hypothesis import HealthCheck, Phase, assume, given, settings
from hypothesis import strategies as st

from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from tests.support.classes.plain_cluster import PlainCluster

pytest_plugins = ["pytester"]

KEY, PATH = "Software\\Acme", ("software", "acme")
LARGE = 5
FEW = settings(max_examples=8, suppress_health_check=list(HealthCheck), derandomize=True)


class Mine(PlainCluster):
    has_exited = False

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.has_exited = True
        self.keys["N1"].clear()


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        created.is_fixture = True
        yield created


def written(system, port=2):
    system.online("SQL")
    system.set_value("N1", KEY, "Port", port)
    return system


def move_loses_a_large_port(system, port):
    system.quirk = "no restore at a move" if port >= LARGE else ""
    system.move("G", "N2")


def violation_is_caught(system, port):
    with suppress(RuleBroken):
        move_loses_a_large_port(system, port)


def example_is_discarded(system, port):
    violation_is_caught(system, port)
    assume(port < LARGE)


def only_the_last_read_shows_it(system, port):
    if port >= LARGE:
        system.keys["N1"][PATH]["port"] = 0


@pytest.mark.parametrize(
    "act",
    [
        move_loses_a_large_port,
        violation_is_caught,
        example_is_discarded,
        only_the_last_read_shows_it,
    ],
)
def test_hypothesis_shrinks_to_an_example_that_fails(oracle, act):
    ports = []

    @settings(FEW, phases=[Phase.generate, Phase.shrink], report_multiple_bugs=False)
    @given(st.integers(3, 7))
    def example(port):
        ports.append(port)
        act(written(oracle.watch(Mine), port), port)

    with pytest.raises(RuleBroken):
        example()

    assert ports[-1] == LARGE


def test_examples_of_a_correct_class_conform(oracle):
    @FEW
    @given(st.integers(2, 4))
    def example(port):
        violation_is_caught(written(oracle.watch(Mine), port), port)

    example()

    assert [kind.value for kind, _ in oracle.verdicts()] == ["conforms"] * 3


def test_damage_before_the_end_of_a_block_is_found(oracle):
    system = written(oracle.watch(Mine))
    with pytest.raises(RuleBroken) as raised, system:
        only_the_last_read_shows_it(system, LARGE)

    assert system.has_exited
    assert not hasattr(raised.value, "__notes__")


def test_an_operation_after_a_block_is_checked(oracle):
    class Reusable(Mine):
        def __exit__(self, *_):
            pass

    with oracle.watch(Reusable) as system:
        written(system)

    with pytest.raises(RuleBroken):
        move_loses_a_large_port(system, LARGE)


TEAR_DOWN = r"""
import unittest
import pytest
from tests.support.classes.plain_cluster import PlainCluster

class Closable(PlainCluster):
    def close(self):
        pass

class Test(unittest.TestCase):
    @pytest.fixture(autouse=True)
    def _oracle(self, checkpoint_oracle):
        self.oracle = checkpoint_oracle

    def start(self, kind):
        self.system = self.oracle.watch(kind)
        self.system.online("SQL")

    def tearDown(self):
        self.system.keys["N1"].clear()

    def test_open(self):
        self.start(Closable)

    def test_closed(self):
        self.start(Closable)
        self.system.close()

    def test_open_without_the_method(self):
        self.start(PlainCluster)

    def test_closed_without_the_method(self):
        self.start(PlainCluster)
        self.oracle.check()
        self.oracle.close()
"""


def test_a_failed_last_read_names_a_call_that_helps(pytester):
    pytester.makepyfile(TEAR_DOWN)
    ran = pytester.inline_run("-W", "error", "--tb=short")
    passed, _, failed = ran.listoutcomes()
    with_method, without_method = (report.longreprtext for report in failed)

    assert [report.head_line for report in passed] == [
        "Test.test_closed",
        "Test.test_closed_without_the_method",
    ]
    assert "Only the read that watch makes at the end of the test failed" in with_method
    assert "call close() on the object" in with_method
    assert "call checkpoint_oracle.check() and then checkpoint_oracle.close()" in without_method


class Purges(Mine):
    reads = 0

    def __exit__(self, *_):
        self.count()

    async def __aenter__(self):
        return self

    async def __aexit__(self, *_):
        self.count()

    def read_key(self, node, key):
        self.reads += 1
        return super().read_key(node, key)

    def count(self):
        return len(self.keys)

    def purge(self):
        self.keys["N1"].clear()


def after_block(system):
    with system:
        written(system)
    return system


def after_async_block(system):
    async def block():
        async with system:
            written(system)

    asyncio.run(block())
    return system


@pytest.mark.parametrize("block", [after_block, after_async_block])
def test_only_check_reads_after_a_block(oracle, block):
    system = block(oracle.watch(Purges))
    system.reads = 0
    system.count()
    system.purge()
    oracle.check_at_end()
    assert (system.reads, oracle.undecided_reason) == (0, "")

    with pytest.raises(UnusableInput, match=r"purge\(\) changed the cluster"):
        oracle.check()


@pytest.mark.parametrize("block", [after_block, after_async_block])
def test_nothing_is_read_after_a_block_without_a_later_helper(oracle, block):
    class Stops(Purges):
        def __exit__(self, *error):
            self.reads = 0
            super().__exit__(*error)
            self.count()

        async def __aexit__(self, *error):
            self.reads = 0
            await super().__aexit__(*error)
            self.count()

    system = block(oracle.watch(Stops))
    oracle.check_at_end()

    assert system.reads == 0
    assert not oracle.undecided_reason


@pytest.mark.parametrize("result", [None, {"moves": 1}, Path("store"), object()])
def test_a_test_may_clean_up_after_a_helper_that_returns_data(oracle, result):
    class Reports(Purges):
        def stats(self):
            return result

    system = after_block(oracle.watch(Reports))
    system.stats()
    system.keys.clear()
    oracle.check_at_end()

    assert not oracle.undecided_reason


def test_a_getter_may_follow_an_exit_that_drops_the_data(oracle):
    class Closes(Purges):
        def __exit__(self, *_):
            self.keys = {}

    assert after_block(oracle.watch(Closes)).count() == 0
    oracle.check_at_end()

    assert not oracle.undecided_reason


def test_a_getter_may_follow_an_exit_that_stops_the_thread_for_reads(oracle):
    """A read after the block would wait for ever, so here it times out."""

    class Worker(Mine):
        def __init__(self, *start):
            super().__init__(*start)
            self.jobs = Queue()
            self.thread = Thread(target=self._serve, daemon=True)
            self.thread.start()

        def _serve(self):
            for place, answer in iter(self.jobs.get, None):
                answer.put(PlainCluster.read_key(self, *place))

        def read_key(self, node, key):
            answer = Queue()
            self.jobs.put(((node, key), answer))
            return answer.get(timeout=60)

        def __exit__(self, *_):
            self.jobs.put(None)
            self.thread.join()

        def is_running(self):
            return self.thread.is_alive()

    system = after_block(oracle.watch(Worker))
    assert not system.is_running()
    oracle.check_at_end()

    assert system.jobs.empty()
    assert not oracle.undecided_reason
