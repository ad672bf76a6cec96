"""Keys and values as newcomers write them, and the messages for their first mistakes."""
# ruff: noqa: D101, D102, D107

from contextlib import closing
from dataclasses import dataclass
from importlib.metadata import version
from random import Random

import pytest

import clusckpt
from clusckpt import Copier, MemoryCopier, ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.pytest_plugin.recorder import FULLY_READ_WRITES
from clusckpt.stateful import CheckpointMachine
from clusckpt_spec.formats import events
from clusckpt_spec.formats.values import RawValue
from tests.support.classes.short_tests import (
    KEY,
    KeepsFirstCopy,
    WithDatabase,
    outcome,
    random_calls,
)
from tests.support.messages import assert_facts

HIVES = ("HKLM\\", "hklm:\\", "HKEY_LOCAL_MACHINE\\")
FULL_KEY = "HKLM\\" + KEY
ADD = "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT"


class Correct(MemoryCopier):
    def capture(self, node, root):
        return self.read_tree(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as created:
        yield created


@pytest.mark.long(keep=["1-KeepsFirstCopy-True"])
@pytest.mark.gate
@pytest.mark.parametrize(("system", "fails"), [(WithDatabase, False), (KeepsFirstCopy, True)])
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_respelling_the_keys_changes_no_verdict(system, fails, seed):
    random = Random(seed)  # noqa: S311 - seeded test data
    rules = []
    for _ in range(10):
        calls = random_calls(random, SmallCluster(), 10)
        respelled = [
            [random.choice(HIVES) + part if KEY in str(part) else part for part in call]
            for call in calls
        ]
        expected = outcome(system, calls)
        rules.append(expected[0])

        assert outcome(system, respelled) == expected, respelled
    assert any(rules) == fails


class Delegating:
    def __init__(self, cluster, registry):
        self.inner = Correct(cluster, registry)

    def __getattr__(self, name):
        return getattr(self.inner, name)


@pytest.mark.parametrize("kind", [Correct, Delegating, ReferenceCluster])
def test_operations_and_readers_accept_a_hive(oracle, kind):
    system = oracle.watch(kind)
    system.online("SQL")
    system.set_value(node="N1", key=FULL_KEY + "\\Db", name="Path", value=FULL_KEY)
    system.delete_value("N1", FULL_KEY, "Port")
    system.create_key("N1", FULL_KEY + "2")
    system.add_checkpoint("SQL", FULL_KEY + "2")
    system.move("G", "N2")
    system.remove_checkpoint("SQL", root=FULL_KEY + "2")
    system.delete_key("N1", FULL_KEY)

    assert system.read_key("N2", key=FULL_KEY + "\\Db") == {"Path": FULL_KEY}
    assert system.read_key("N2", FULL_KEY) == system.read_key("N2", KEY + "2") == {}
    assert system.list_subkeys("N2", FULL_KEY) == ["Db"]
    assert system.read_key("N1", KEY) is None


def test_read_tree_accepts_a_hive(oracle):
    assert oracle.watch(Correct).read_tree("N1", root=FULL_KEY) == {KEY: {"Port": 1}}


def test_a_hive_that_the_class_adds_for_itself_stays(oracle):
    class Prefixing(Correct):
        def set_value(self, node, key, name, value):
            super().set_value(node, "HKLM\\" + key, name, value)

        def read_key(self, node, key):
            return super().read_key(node, "HKLM\\" + key)

    assert oracle.watch(Prefixing).read_key("N1", FULL_KEY) == {"Port": 1}


def test_the_machine_accepts_a_hive_and_passes_raw_values():
    machine = type("Machine", (CheckpointMachine,), {"create_system": Correct})()
    machine.online("R1")
    machine.set_value("N1", FULL_KEY, "Data", b"A")
    machine.add_checkpoint("R1", FULL_KEY)
    machine.move("G1", "N2")
    machine.remove_checkpoint("R1", FULL_KEY)
    machine.delete_key("N1", FULL_KEY)
    machine.perform(events.ClusterResourceControl("R1", ADD, FULL_KEY))  # no valid root
    machine.move("G1", "N1")

    assert machine.system.read_key("N2", KEY) == {"Data": RawValue("REG_BINARY", "41")}
    assert machine.system.read_key("N1", KEY) is None
    machine.teardown()


def test_saw_keeps_the_hive_in_the_input_of_a_control_code(oracle):
    oracle.begin(SmallCluster())
    oracle.saw(events.ClusterResourceControl("SQL", ADD, FULL_KEY))

    assert oracle.trace.lines[0].event.input == FULL_KEY


@pytest.mark.parametrize(
    ("value", "raw"),
    [
        (b"\0\xff", RawValue("REG_BINARY", "00ff")),
        (bytearray(b"A"), RawValue("REG_BINARY", "41")),
        (b"", RawValue("REG_BINARY", "")),
        (["a", "b"], RawValue("REG_MULTI_SZ", "61000000620000000000")),
        ([], RawValue("REG_MULTI_SZ", "0000")),
    ],
)
def test_bytes_and_lists_are_values(oracle, value, raw):
    cluster = SmallCluster(registry={"N1": {KEY: {"First": value}}})
    for kind, expected in (Correct, value), (ReferenceCluster, raw):
        system = oracle.watch(kind, cluster)
        system.online("SQL")
        system.set_value("N1", KEY, "Data", value)
        system.move("G", "N2")

        assert system.read_key("N2", KEY) == {"First": raw, "Data": expected}
    assert Copier.to_bytes(value) == Copier.to_bytes(raw)


def test_bytes_are_read_back_after_many_writes_and_their_loss_is_found(oracle):
    system = oracle.watch(KeepsFirstCopy)
    system.online("SQL")
    for number in range(FULLY_READ_WRITES + 2):
        system.set_value("N1", FULL_KEY, "Data", bytes([number]))

    assert oracle.trace.lines[-1].observed is None
    with pytest.raises(RuleBroken):
        system.move("G", "N2")


@pytest.mark.parametrize("value", [[1], ["a\0b"]])
def test_a_list_that_is_no_multi_string_is_rejected(oracle, value):
    for system in ReferenceCluster(), oracle.watch(Correct):
        with pytest.raises(UnusableInput, match="REG_MULTI_SZ"):
            system.set_value("N1", KEY, "Data", value)


@dataclass
class Uninitialized(Correct):
    cluster: object
    registry: object


def changed(**methods):
    return type("Mine", (Correct,), methods)


@pytest.mark.parametrize(
    ("system", "kind", "advice"),
    [
        (ReferenceCluster(), TypeError, "watch(ReferenceCluster)"),
        ("Mine", TypeError, "watch(YourClass)"),
        (MemoryCopier, TypeError, "define capture, restore"),
        (changed(__init__=lambda _: None), TypeError, "def __init__(self, cluster, registry)"),
        (changed(capture=lambda _: None), TypeError, "def capture(self, node, root)"),
        (changed(restore=lambda _: None), TypeError, "def restore(self, node, root, copy)"),
        (Uninitialized, AttributeError, "super().__init__(cluster, registry)"),
    ],
)
def test_a_first_mistake_says_what_to_write(oracle, system, kind, advice):
    with pytest.raises(kind) as watched:
        oracle.watch(system).online("SQL")
    with pytest.raises(kind) as generated:
        type("Machine", (CheckpointMachine,), {"create_system": system})().online("R1")

    assert_facts(str(watched.value), advice)
    assert_facts(str(generated.value), advice)


def test_a_type_error_inside_the_class_is_left_alone(oracle):
    with pytest.raises(TypeError, match="has no len") as raised:
        oracle.watch(changed(capture=lambda *_: len(1)))

    assert raised.type is TypeError


def test_the_package_has_its_version():
    assert clusckpt.__version__ == version("clusckpt")
