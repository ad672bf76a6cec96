"""Generated tests await the methods of a class, and refuse those that they cannot await."""

import asyncio
import signal
import threading
from contextlib import closing, nullcontext
from functools import partial

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.systems.blocking import WRAPPER, EventLoop
from tests.support.classes.plain_cluster import PlainCluster, cluster_class
from tests.support.model.machines import bounded
from tests.support.project.documents import page

REQUIRED_METHODS = "set_value", "read_key", "online", "offline", "move"
conform = partial(clusckpt.conform, budget=3, shrink=False)


class Copies(clusckpt.MemoryCopier):
    """A correct copier."""

    def capture(self, node, root):
        """Return the tree."""
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        """Replace the tree."""
        self.delete_key(node, root)
        self.write_tree(node, copy)


async def never_runs(*_):
    raise AssertionError


def returns_a_coroutine(*_):
    return never_runs()


def run_machine(system):
    settings = {"create_system": system, "artifacts": None, "large_trees": False}
    machine = type("Machine", (CheckpointMachine,), settings)
    run_state_machine_as_test(machine, settings=bounded(4, 10))


@pytest.mark.long(keep=["*-conform", "Copies-capture-*"])
@pytest.mark.parametrize("run", [conform, run_machine], ids=["conform", "machine"])
@pytest.mark.parametrize(
    ("base", "name", "method"),
    [
        (PlainCluster, "online", returns_a_coroutine),
        (Copies, "capture", never_runs),
        (Copies, "restore", never_runs),
    ],
)
def test_an_async_method_is_refused_by_name(run, base, name, method):
    with pytest.raises(UnusableInput, match=rf"{name}\(\).*asynchronous"):
        run(type("Mine", (base,), {name: method}))


def test_other_results_and_async_helpers_are_ignored():
    class Mine(Copies):
        notify = never_runs

        def online(self, resource):
            super().online(resource)
            return iter(())

    assert conform(Mine).passed


def test_conform_runs_inside_an_example_of_hypothesis():
    reports = []

    @settings(max_examples=1, suppress_health_check=[])
    @given(st.just(0))
    def example(seed):
        # A smaller budget ends before any program is drawn.
        reports.append(conform(PlainCluster, budget=8, seed=seed))

    example()

    assert [report.passed for report in reports] == [True]


def awaited(name):
    async def method(self, *arguments):
        assert asyncio.get_running_loop() is self.task.get_loop()
        await asyncio.sleep(0)
        return getattr(self.plain, name)(*arguments)

    return method


class Async:
    """A class whose constructor starts a task."""

    quirk = ""

    def __init__(self, cluster, registry):
        """Forward to a plain class."""
        self.task = asyncio.create_task(asyncio.Event().wait())
        self.plain = cluster_class(self.quirk)(cluster, registry)

    set_value, read_key, online, offline, move = map(awaited, REQUIRED_METHODS)


class NoRestore(Async):
    """It has a bug."""

    quirk = "no restore at a move"


def create(cluster, registry):
    """Only its result shows that a function makes async objects."""
    return Async(cluster, registry)


@pytest.mark.parametrize("factory", [Async, create])
def test_a_correct_async_class_conforms(factory):
    assert conform(factory).passed


def test_the_machine_awaits_and_finds_a_bug():
    run_machine(Async)
    with pytest.raises(RuleBroken) as raised:
        run_machine(NoRestore)

    assert "watch(Blocking, cluster)" in "".join(raised.value.__notes__)


def test_conform_works_inside_a_running_loop():
    async def main():
        return conform(Async)

    assert asyncio.run(main()).passed


@pytest.mark.parametrize(
    ("system", "outcome"), [(NoRestore, pytest.raises(RuleBroken)), (Async, nullcontext())]
)
def test_the_printed_regression_test_runs(system, outcome):
    names = {"NoRestore": system}
    exec("\n".join(conform(NoRestore).findings[0].regression_test), names)  # noqa: S102 - our own text

    with outcome, closing(CheckpointOracle()) as oracle:
        names["test_regression"](oracle, SmallCluster())


def test_watch_refuses_it_and_points_to_the_wrapper_of_the_manual():
    with closing(CheckpointOracle()) as oracle, pytest.raises(UnusableInput, match="Async classes"):
        oracle.watch(Async)

    assert WRAPPER in page("reference/classes.md")


def test_the_wrapper_forwards_a_helper():
    class Mine(Async):
        async def port(self):
            return (await self.read_key("N1", "Software\\Acme"))["port"]

    names = {"Mine": Mine}
    exec(WRAPPER, names)  # noqa: S102 - our own text

    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(names["Blocking"])
        system.online("SQL")
        assert system.port() == 1


class Awaited:
    """Has async operations."""

    def __init__(self, cluster, registry):
        """Wrap a correct class."""
        self.inner = Copies(cluster, registry)

    async def set_value(self, *arguments):
        """Forward."""
        self.inner.set_value(*arguments)

    def __getattr__(self, name):
        """Forward the other required methods."""
        return getattr(self.inner if name in REQUIRED_METHODS else None, name)


@pytest.mark.parametrize("error", [KeyError, SystemExit, asyncio.CancelledError])
@pytest.mark.parametrize("method", ["online", "close"])
@pytest.mark.parametrize("base", [Copies, Awaited])
def test_whatever_a_method_raises_is_a_fault_of_the_class(base, method, error):
    def raises(*_):
        raise error

    with pytest.warns(RuntimeWarning, match="the class under test raised"):
        report = conform(type("Raises", (base,), {method: raises}))

    assert report.verdict == "undecided"
    assert error.__name__ in str(report)


def test_an_async_method_that_is_never_called_leaves_a_class_plain():
    class RunsItsOwnLoop(Copies):
        def online(self, resource):
            asyncio.run(asyncio.sleep(0))
            super().online(resource)

        async def back_up(self):
            """It belongs to a feature that the class does not declare."""

    assert conform(RunsItsOwnLoop).verdict == "conforms"


def test_ctrl_c_cancels_a_call_and_shows_where_it_hung():
    async def hangs():
        asyncio.get_running_loop().call_later(0.05, signal.pthread_kill, main, signal.SIGINT)
        await asyncio.Event().wait()

    main = threading.main_thread().ident
    previous = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with closing(EventLoop()) as loop, pytest.raises(KeyboardInterrupt) as raised:
            loop.run(hangs)
    finally:
        signal.signal(signal.SIGINT, previous)

    assert "hangs" in [entry.name for entry in raised.traceback]


def test_the_machine_reports_an_exit_as_a_failure_of_the_class():
    class Exits(Copies):
        def move(self, *_):
            raise SystemExit(0)

    class Machine(CheckpointMachine):
        create_system = Exits
        max_shrinks = 0

    with pytest.raises(RuntimeError, match="raised SystemExit"):
        Machine.TestCase().runTest()


def test_the_signal_of_a_time_out_cancels_a_call_that_holds_a_lock():
    """pytest-timeout raises an exception in a signal handler, and `close` then needs the lock."""
    lock = asyncio.Lock()

    async def hangs():
        async with lock:
            asyncio.get_running_loop().call_later(0.05, signal.pthread_kill, main, signal.SIGINT)
            await asyncio.Event().wait()

    main = threading.main_thread().ident
    previous = signal.signal(signal.SIGINT, lambda *_: pytest.fail("Timeout"))
    try:
        with closing(EventLoop()) as loop:
            with pytest.raises(pytest.fail.Exception):
                loop.run(hangs)

            assert not lock.locked()
    finally:
        signal.signal(signal.SIGINT, previous)
