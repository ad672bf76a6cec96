"""What `watch` wraps can still be copied, and unusual forms of a call are still checked."""
# ruff: noqa: D102, D107

import pickle
import subprocess
import sys
import threading
from contextlib import closing, suppress
from copy import copy, deepcopy
from functools import wraps
from unittest import mock

import pytest

from clusckpt import MemoryCopier, ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.events import Observe, RegCreateKeyEx
from tests.support.classes.habit_classes import KEY, WRITE, Correct
from tests.support.suite.selection import REPOSITORY


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        yield created


def test_a_wrapped_function_is_copied_and_printed_like_a_function(oracle):
    oracle.watch(ReferenceCluster)
    function = ReferenceCluster.state

    assert copy(function) is deepcopy(function) is function
    assert pickle.loads(pickle.dumps(function)) is function  # noqa: S301 - our own data
    assert repr(function).startswith("<function ReferenceCluster.state")


def test_an_exception_for_an_unknown_name_can_be_copied(oracle):
    with pytest.raises(KeyError) as raised:
        oracle.watch(Correct).set_value("N9", KEY, "Port", 2)

    assert str(copy(raised.value)) == str(raised.value)


@pytest.mark.parametrize("count", [1, 2])
def test_each_event_of_an_override_with_several_is_performed_and_checked(oracle, count):
    class Batches(ReferenceCluster):
        def perform(self, *events):
            return [ReferenceCluster.perform(self, event) for event in events[:count]][-1]

    system = oracle.watch(Batches)
    events = [RegCreateKeyEx("N1", KEY), WRITE]
    system.perform(*events)

    assert [line.event for line in oracle.trace.lines if line.event != Observe()] == events[:count]


def test_an_event_that_only_an_override_knows_is_a_helper(oracle):
    class Pings(ReferenceCluster):
        def perform(self, event, **fields):
            return 0 if event == "Ping" else super().perform(event, **fields)

    system = oracle.watch(Pings)
    system.online("SQL")
    system.perform("Ping")

    assert not oracle.undecided_reason


def test_a_requested_check_reads_after_the_with_block(oracle):
    class Damages(Correct):
        def __enter__(self):
            return self

        def __exit__(self, *_):
            self.keys["N1"].clear()

    with oracle.watch(Damages) as system:
        system.online("SQL")

    with pytest.raises(RuleBroken):
        oracle.check()


def test_a_stored_bound_method_equals_one_that_is_taken_after_the_test():
    class Listens(Correct):
        def __init__(self, *start):
            super().__init__(*start)
            self.listeners = {self.on_change}

        def on_change(self):
            pass

    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(Listens)

    assert system.on_change in system.listeners


class Background(Correct):
    """Starts a thread when it is created, and at each move."""

    def __init__(self, *start):
        super().__init__(*start)
        threading.Thread(target=int).start()

    def move(self, group, node):
        threading.Thread(target=int).start()
        super().move(group, node)


@pytest.mark.parametrize("autospec", [None, True])
@pytest.mark.parametrize("is_early", [True, False], ids=["before watch", "after watch"])
def test_a_mock_of_start_gets_its_own_arguments_and_is_not_kept(oracle, autospec, is_early):
    real = vars(threading.Thread)["start"]
    system = None if is_early else oracle.watch(Background)
    with mock.patch("threading.Thread.start", autospec=autospec) as start:
        (system or oracle.watch(Background)).move("G", "N2")

    assert [len(call.args) for call in start.call_args_list] == [bool(autospec)] * (1 + is_early)
    assert vars(threading.Thread)["start"] is real


def test_a_spy_on_start_does_not_hide_a_thread_of_the_test(oracle, monkeypatch):
    """A thread of the test starts a writer during a slow wait()."""
    has_begun, has_written = threading.Event(), threading.Event()
    real = threading.Thread.start
    monkeypatch.setattr(threading.Thread, "start", wraps(real)(lambda self: real(self)))  # noqa: PLW0108 - the spy

    class Slow(Correct):
        def wait(self):
            has_begun.set()
            has_written.wait(60)

    def write():
        with suppress(UnusableInput):
            system.set_value("N1", KEY, "Port", 2)
        has_written.set()

    def start_writer():
        has_begun.wait(60)
        writer.start()

    def wait_and_check():
        system.wait()
        oracle.check()

    system = oracle.watch(Slow)
    system.online("SQL")
    writer = threading.Thread(target=write, name="writer")
    client = threading.Thread(target=start_writer)
    client.start()
    with pytest.raises(UnusableInput, match=r'another thread called set_value.*"writer"'):
        wait_and_check()
    client.join()
    writer.join()


def test_a_mock_of_main_thread_changes_nothing(oracle):
    system = oracle.watch(Correct)
    with mock.patch("threading.main_thread"):
        system.online("SQL")
        system.set_value("N1", KEY, "Port", 2)
        system.move("G", "N2")
    oracle.check()

    assert oracle.judgement.kind == "conforms"


FIRST_WATCH = """
import sys
from functools import wraps
from unittest import mock
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle
from tests.support.classes.plain_cluster import PlainCluster

with mock.patch("threading.Thread") as mocked:
    CheckpointOracle().watch(PlainCluster).online("SQL")
CheckpointOracle().watch(PlainCluster).online("SQL")
for name, module in [*sys.modules.items()]:
    if "main__" not in name and any(value is mocked for value in vars(module).values()):
        sys.exit(name)
"""


def test_no_module_keeps_a_mock_of_thread_under_which_it_was_imported():
    command = [sys.executable, "-c", FIRST_WATCH]
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=False)  # noqa: S603

    assert (done.returncode, done.stderr) == (0, "")


class Copies(MemoryCopier):
    """Inherits every operation."""

    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


class Overrides(Copies):
    """Accepts what its base class accepts."""

    def move(self, group, node):
        return super().move(group, node) or None


@pytest.mark.parametrize("node", ["N1", "N9"])
def test_an_invalid_join_of_the_base_class_has_no_effect(oracle, node):
    system = oracle.watch(Copies)
    system.set_value("N1", KEY, "Port", 2)
    with pytest.raises((KeyError, SystemFault)):
        system.join(node)
    system.online("SQL")
    system.crash("N1")

    assert not oracle.undecided_reason


@pytest.mark.parametrize(("kind", "is_decided"), [(Copies, True), (Overrides, False)])
@pytest.mark.parametrize(("node", "error"), [("N9", KeyError), ("N2", SystemFault)])
def test_a_caught_error_is_undecided_only_for_a_method_of_the_user(
    oracle, kind, is_decided, node, error
):
    system = oracle.watch(kind)
    system.online("SQL")
    system.crash("N2")
    with pytest.raises(error):
        system.move("G", node)

    assert ("raised nothing" not in oracle.undecided_reason) == is_decided
