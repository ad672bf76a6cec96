"""Under `watch`, a habit of a test suite neither fails a correct class nor passes a faulty one.

Each habit is a test that gets a way to create an object, and a correct or a faulty class.
The expected outcomes are model-labelled.
"""

import asyncio
import inspect
import pickle
import sqlite3
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from copy import deepcopy
from functools import partial, singledispatchmethod
from types import SimpleNamespace
from typing import NamedTuple
from unittest import mock

import pytest

from clusckpt import ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.formats.events import RegCreateKeyEx
from tests.support.classes.habit_classes import (
    KEY,
    REQUIRED,
    WRITE,
    CallingProxy,
    Correct,
    Decorator,
    DropsWrites,
    Lax,
    NeverDeletes,
    Performs,
    Proxy,
    Stale,
)

PASSES = "passes"
VIOLATES = "violates"
CAUGHT = "undecided: {}() raised nothing"
LAST_READ = "Only the read that watch makes at the end of the test failed"


class Habit(NamedTuple):
    """A test, its two classes, and a part of the outcome of each under `watch`."""

    test: object
    correct: type
    faulty: type
    if_correct: str
    if_faulty: str


HABITS = {}


def habit(correct=Correct, faulty=Stale, *, if_correct=PASSES, if_faulty=VIOLATES):
    def register(test):
        HABITS[test.__name__] = Habit(test, correct, faulty, if_correct, if_faulty)
        return test

    return register


perform_habit = partial(habit, Performs, DropsWrites)


def written(system):
    system.online("SQL")
    system.set_value("N1", KEY, "Port", 2)
    return system


def moved(system):
    written(system).move("G", "N2")
    return system


def flushed(system):
    """Only the helper's call of `wait` obliges the write to survive."""
    written(system).flush()
    system.crash("N1")


def performed(system, *arguments, **keywords):
    system.online("SQL")
    system.perform(*arguments, **keywords)
    system.move("G", "N2")


def behind(proxy, base):
    return lambda *start: proxy(base(*start))


@habit()
def plain_calls(create, base):
    moved(create(base))


@habit()
def only_the_required_methods(create, base):
    def five(system):
        return SimpleNamespace(**{name: getattr(system, name) for name in REQUIRED})

    moved(create(behind(five, base)))


# Expected exceptions.


@habit(faulty=Lax, if_faulty=CAUGHT.format("move"))
def raises_for_an_unknown_node(create, base):
    system = written(create(base))
    with pytest.raises(ValueError, match="N9"):
        system.move("G", "N9")


@habit(faulty=Lax, if_faulty=CAUGHT.format("set_value"))
def raises_for_a_crashed_node(create, base):
    system = written(create(base))
    system.wait()
    system.crash("N1")
    with pytest.raises(Exception, match="N1"):
        system.set_value("N1", KEY, "Port", 3)


@habit()
def raises_with_the_message_of_the_class(create, base):
    system = create(base)
    with pytest.raises(ValueError, match="no such node: N9") as raised:
        system.move("G", "N9")
    assert raised.value.args == (str(raised.value),) == ("no such node: N9",)
    moved(system)


@habit()
def raises_for_a_missing_argument(create, base):
    system = create(base)
    with pytest.raises(TypeError, match="node"):
        system.move("G")
    moved(system)


@habit()
def catches_every_exception(create, base):
    with suppress(Exception):
        moved(create(base))


# Arguments.


@habit()
def keyword_only_parameter(create, base):
    class Mine(base):
        def move(self, group, *, node):
            super().move(group, node)

    written(create(Mine)).move("G", node="N2")


@habit()
def keywords_with_other_names(create, base):
    class Mine(base):
        def move(self, role, *, target, force=False):
            assert force
            super().move(role, target)

    written(create(Mine)).move("G", force=True, target="N2")


@habit()
def default_arguments(create, base):
    class Mine(base):
        def move(self, group="G", node="N2"):
            super().move(group, node)

    written(create(Mine)).move()


# Overrides of `perform`.


@perform_habit()
def perform_an_event(create, base):
    performed(create(base), WRITE)


@perform_habit()
def perform_with_a_keyword_of_its_own(create, base):
    class Mine(base):
        def perform(self, event, *, actor="admin", **fields):
            self.actor = actor
            return self._apply(event, **fields)

    performed(create(Mine), "RegSetValueEx", node="N1", key=KEY, name="Port", value=2, actor="me")


@perform_habit()
def perform_with_a_renamed_parameter(create, base):
    class Mine(base):
        def perform(self, request):
            return self._apply(request)

    performed(create(Mine), request=WRITE)


@perform_habit()
def perform_returns_a_number(create, base):
    class Mine(base):
        def perform(self, event):
            return int(self._apply(event))

    performed(create(Mine), WRITE)


@perform_habit()
def perform_creates_a_key(create, base):
    performed(create(base), RegCreateKeyEx("N1", f"{KEY}\\Sub"))


@perform_habit()
def perform_behind_a_proxy(create, base):
    performed(create(behind(Proxy, base)), WRITE)


@perform_habit(
    if_correct="undecided: perform() accepted", if_faulty="undecided: perform() accepted"
)
def perform_takes_a_list(create, base):
    class Mine(base):
        def perform(self, events):
            for event in events if isinstance(events, list) else [events]:
                status = self._apply(event)
            return status

    performed(create(Mine), [WRITE])


# Proxies, and other ways to reach a method.


@habit()
def helper_behind_a_proxy(create, base):
    flushed(create(behind(Proxy, base)))


@habit()
def helper_behind_a_calling_proxy(create, base):
    flushed(create(behind(CallingProxy, base)))


@habit()
def helper_behind_a_proxy_with_slots(create, base):
    members = {"__slots__": ("inner",), "__init__": Proxy.__init__}
    slotted = type("Slotted", (), members | {"__getattr__": Proxy.__getattr__})
    flushed(create(behind(slotted, base)))


@habit(ReferenceCluster, NeverDeletes)
def feature_behind_a_proxy(create, base):
    system = written(create(behind(Proxy, base)))
    system.offline("SQL")
    system.delete_resource("SQL")
    system.create_resource("SQL", "G")
    system.move("G", "N2")
    system.online("SQL")


@habit()
def bound_method_under_a_lambda(create, base):
    class Mine(base):
        def __init__(self, *start):
            super().__init__(*start)
            self.commands = {"wait": self.wait}

    system = written(create(lambda cluster, registry: Mine(cluster, dict(registry))))
    system.commands["wait"]()
    system.crash("N1")


@habit(if_faulty="undecided: line 4 shows that the write of line 3 was lost")
def function_taken_before_watch(create, base):
    """`watch` misses the wait, so the rules allow the loss."""
    wait = base.wait
    system = written(create(base))
    wait(system)
    system.crash("N1")


@habit()
def copies_of_the_object(create, base):
    system = written(create(base))
    for copy in (deepcopy(system), pickle.loads(pickle.dumps(system))):  # noqa: S301 - our own
        copy.move("G", "N2")
    assert system.owner("G") == "N1"
    system.move("G", "N2")


# Mocks and decorators.


@habit()
def patch_of_an_async_helper(create, base):
    class Mine(base):
        async def notify(self):
            raise ConnectionError

    system = create(Mine)
    with mock.patch.object(system, "notify") as notify:
        asyncio.run(system.notify())
    notify.assert_awaited_once()
    moved(system)


@habit()
def async_helper_calls_an_operation(create, base):
    class Mine(base):
        async def fail_over(self):
            await asyncio.to_thread(self.move, "G", "N2")

    system = written(create(Mine))
    assert inspect.iscoroutinefunction(system.fail_over)
    asyncio.run(system.fail_over())


@habit(if_correct="refused: move() is asynchronous", if_faulty="refused: move() is asynchronous")
def async_operation(create, base):
    class Mine(base):
        async def move(self, group, node):
            super().move(group, node)

    asyncio.run(written(create(Mine)).move("G", "N2"))


@habit()
def spy_in_the_class(create, base):
    mine = type("Mine", (base,), {})
    with mock.patch.object(mine, "move", autospec=True, side_effect=base.move):
        assert moved(create(mine)).move.call_count == 1


@habit(if_correct="undecided: move() was replaced", if_faulty="refused: move() was replaced")
def spy_after_watch(create, base):
    system = create(base)
    with mock.patch.object(system, "move", wraps=system.move) as move:
        moved(system)
    move.assert_called_once_with("G", "N2")


@habit()
def mock_that_wraps(create, base):
    system = written(create(lambda *start: mock.Mock(wraps=base(*start), spec=base)))
    system.move("G", node="N2")
    system.online.assert_called_once_with("SQL")
    system.move.assert_called_once_with("G", node="N2")


@habit()
def decorator_that_needs_the_instance(create, base):
    class Mine(base):
        move = Decorator(base.move)

    assert moved(create(Mine)).is_decorated


@habit()
def operation_that_is_no_function(create, base):
    class Mine(base):
        @singledispatchmethod
        def move(self, group, node):
            super().move(group, node)

    moved(create(Mine))


@habit()
def helper_that_warns(create, base):
    class Mine(base):
        def old_name(self):
            warnings.warn("use move", DeprecationWarning, stacklevel=2)

    system = create(Mine)
    with pytest.warns(DeprecationWarning, match="use move"):
        system.old_name()
    moved(system)


# Threads.


@habit()
def pool_grows_during_a_call(create, base):
    is_writing, has_grown, lock = threading.Event(), threading.Event(), threading.Lock()

    class Slow(base):
        def set_value(self, *arguments):
            is_writing.set()
            assert has_grown.wait(60)
            super().set_value(*arguments)

    def write(name):
        with lock:
            system.set_value("N1", KEY, name, 5)

    system = create(Slow)
    system.online("SQL")
    with ThreadPoolExecutor(2) as pool:
        writes = [pool.submit(write, "Other")]
        assert is_writing.wait(60)
        writes.append(pool.submit(write, "Port"))
        has_grown.set()
    assert [write.result() for write in writes] == [None, None]
    system.move("G", "N2")


@habit(if_correct='during an operation: "worker_0"', if_faulty='during an operation: "worker_0"')
def calls_overlap(create, base):
    class Mine(base):
        def move(self, group, node):
            pool.submit(self.wait).result()
            super().move(group, node)

    with ThreadPoolExecutor(1, "worker") as pool:
        pool.submit(int).result()
        moved(create(Mine))


# Context managers and clean-up.


def with_store(base):
    """Return a subclass that loses its data at the end of a `with` block."""

    class Mine(base):
        def __enter__(self):
            return self

        def __exit__(self, *_):
            for keys in self.keys.values():
                keys.clear()

    return Mine


@habit()
def with_block(create, base):
    with create(with_store(base)) as system:
        moved(system)


@habit()
def exit_stack(create, base):
    with ExitStack() as stack:
        moved(stack.enter_context(create(with_store(base))))


@habit()
def helper_is_a_context_manager(create, base):
    class Mine(base):
        @contextmanager
        def stopped(self):
            self.offline("SQL")
            yield
            self.online("SQL")

    with written(create(Mine)).stopped():
        pass


@habit(if_correct=LAST_READ)
def data_is_removed_first(create, base):
    moved(create(base)).keys["N2"].clear()


@habit(if_correct=LAST_READ)
def connection_is_closed_first(create, base):
    class Mine(base):
        def read_key(self, node, key):
            database.execute("select 1")
            return super().read_key(node, key)

    with closing(sqlite3.connect(":memory:")) as database:
        moved(create(Mine))


@habit()
def object_is_closed_first(create, base):
    class Mine(base):
        def close(self):
            self.keys.clear()

    with closing(create(Mine)) as system:
        moved(system)


def unwatched(factory):
    return factory(*SmallCluster().initial)


def outcome_under_watch(test, base):
    """Run a habit as the fixture does, and describe how it ends."""
    with closing(CheckpointOracle()) as oracle:
        try:
            test(oracle.watch, base)
            # Beginning another trace makes the last read, as the end of a test does.
            oracle.begin(SmallCluster())
        except (RuleBroken, sqlite3.Error) as error:
            kind = VIOLATES if isinstance(error, RuleBroken) else "raises"
            return " ".join((kind, *getattr(error, "__notes__", ())))
        except UnusableInput as error:
            return f"refused: {error.came.removeprefix('an object that cannot be watched: ')}"
        return oracle.undecided_reason or PASSES


@pytest.mark.long(
    keep=["raises_for_an_unknown_node", "async_operation", "calls_overlap", "spy_after_watch"]
)
@pytest.mark.parametrize("name", HABITS)
def test_a_habit_changes_no_verdict(name):
    test, correct, faulty, if_correct, if_faulty = HABITS[name]
    test(unwatched, correct)
    # Without `watch`, only the test that expects an exception can find the fault.
    with pytest.raises(pytest.fail.Exception) if faulty is Lax else ExitStack():
        test(unwatched, faulty)
    outcome = outcome_under_watch(test, faulty)

    assert if_correct in outcome_under_watch(test, correct)
    assert if_faulty in outcome
    assert LAST_READ not in outcome
