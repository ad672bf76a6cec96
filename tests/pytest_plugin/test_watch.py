"""`watch` checks every operation of an object, which behaves as it does unwatched."""
# ruff: noqa: D101, D102

import asyncio
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from threading import Thread

import pytest

from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, UndecidedWarning
from tests.support.classes.plain_cluster import OPTIONAL, PlainCluster, cluster_class

KEY, PATH = "Software\\Acme", ("software", "acme")


class Convenient(PlainCluster):
    closed = 0

    def move(self, group, node, timeout=5):
        if timeout < 0:
            raise TimeoutError
        with ThreadPoolExecutor(1) as pool:
            pool.submit(super().move, group, node).result()
        return node, timeout

    def create_key(self, node, key):
        self._create(node, tuple(key.lower().split("\\")))

    def by_self(self):
        self.move("G", "N2")

    def by_super(self):
        super().move("G", "N2")

    def poke(self):
        self.keys["N1"][PATH]["port"] = 9

    def close(self):
        self.closed += 1
        self.keys.clear()


@pytest.fixture
def oracle():
    with closing(CheckpointOracle(strict=True)) as created:
        yield created


@pytest.fixture
def system(oracle):
    watched = oracle.watch(Convenient)
    watched.online("SQL")
    return watched


def calls(oracle):
    oracle.check()
    return [type(line.event).__name__ for line in oracle.trace.lines[1:]]


def test_results_arguments_and_exceptions_pass_through(oracle, system):
    with pytest.raises(TimeoutError):
        system.move("G", "N2", -1)

    assert type(system) is Convenient
    assert system.move(node="N2", group="G", timeout=9) == ("N2", 9)
    assert calls(oracle) == ["MoveClusterGroup"]


@pytest.mark.parametrize("method", ["by_self", "by_super"])
def test_a_convenience_method_is_checked(oracle, system, method):
    getattr(system, method)()
    assert calls(oracle) == ["MoveClusterGroup"]
    system.move("G", "N1")
    system.set_value("N1", KEY, "Port", 2)
    system.quirk = "no restore at a move"

    with pytest.raises(RuleBroken):
        getattr(system, method)()


def test_an_empty_key_must_follow_a_move(system):
    system.create_key("N1", f"{KEY}\\Empty")
    system.move("G", "N2")
    system.quirk = "capture without subkeys"

    with pytest.raises(RuleBroken, match="Empty"):
        system.move("G", "N1")


def test_the_registries_are_read_again_at_the_end(oracle, system):
    system.keys["N1"][PATH].clear()

    with pytest.raises(RuleBroken):
        oracle.check()


def test_a_change_without_an_operation_gets_no_verdict(oracle, system):
    system.poke()

    with pytest.raises(UnusableInput, match=r"cannot be watched: poke\(\) changed"):
        system.move("G", "N2")
    assert oracle.judgement.kind == "undecided"


def test_an_asynchronous_operation_gets_no_verdict(oracle):
    class Asynchronous(PlainCluster):
        def online(self, resource):  # Only its result shows that.
            return asyncio.sleep(0, resource)

    with pytest.raises(UnusableInput, match="asynchronous"):
        oracle.watch(Asynchronous).online("SQL")
    with pytest.raises(UnusableInput, match="asynchronous"):
        oracle.check()


def test_delegated_operations_are_checked(oracle):
    class Facade:
        def __init__(self, *start):
            self.inner = PlainCluster(*start)

        def __getattr__(self, name):
            return getattr(self.inner, name)

    system = oracle.watch(Facade)
    system.online("SQL")
    system.inner.quirk = "no restore at a move"

    with pytest.raises(RuleBroken):
        system.move("G", "N2")


def test_closing_restores_the_class_and_happens_once(oracle):
    before = dict(vars(Convenient))
    system = oracle.watch(Convenient)
    system.online("SQL")
    system.close()
    oracle.check()
    oracle.close()

    assert (system.closed, vars(Convenient)) == (1, before)


def test_a_resource_that_never_starts_tests_neither_capture_nor_restore(oracle):
    system = oracle.watch(PlainCluster)
    system.set_value("N1", KEY, "Port", 2)
    system.move("G", "N2")

    assert oracle.verdicts() == [("conforms", ("CKPT-MOVE-GROUP",))]


def test_a_pass_says_if_subkeys_were_not_checked(oracle):
    oracle.watch(PlainCluster)
    oracle.watch(type("Bare", (PlainCluster,), {"list_subkeys": None}))

    late = "not seen: a restore that comes after the start, but before online() returns"
    assert oracle.notes == [
        f"PlainCluster: {late}",
        "Bare: extra subkeys were not checked: add list_subkeys(node, key)",
        f"Bare: {late}",
    ]


def test_the_object_of_an_earlier_trace_is_not_ignored_in_silence(oracle, system):
    oracle.watch(PlainCluster)

    with pytest.raises(UnusableInput, match="another trace"):
        system.move("G", "N2")


def test_a_replaced_operation_is_not_a_pass(oracle, system):
    system.move = lambda *_: None
    system.move("G", "N2")
    oracle.check()

    with pytest.warns(UndecidedWarning, match=r"move\(\) was replaced"):
        oracle.warn()


def test_a_thread_can_be_started_with_a_keyword(oracle):
    system = oracle.watch(PlainCluster)
    thread = Thread(target=system.online, args=["SQL"])
    Thread.start(self=thread)
    thread.join()

    assert oracle.judgement.kind == "conforms"


def test_an_operation_on_a_thread_of_the_object_is_not_a_pass(oracle):
    class Queued(PlainCluster):
        def online(self, resource):
            pool.submit(super().online, resource).result()

        def move(self, group, node):
            pass

    with ThreadPoolExecutor(1) as pool:
        system = oracle.watch(Queued)
        system.online("SQL")
        assert oracle.judgement.kind == "conforms"
        pool.submit(system.move, "G", "N2").result()

    with pytest.warns(UndecidedWarning, match=r"a thread of the object called move"):
        oracle.warn()


def test_every_key_that_was_written_is_read_again(oracle):
    """Without `list_subkeys`, only the calls show which subkeys must exist."""
    system = oracle.watch(
        cluster_class("capture without subkeys", set(OPTIONAL) - {"list_subkeys"})
    )
    system.online("SQL")
    system.set_value("N1", KEY, "Port", 2)
    system.set_value("N1", f"{KEY}\\Sub", "Port", 3)

    with pytest.raises(RuleBroken, match="Sub"):
        system.move("G", "N2")
