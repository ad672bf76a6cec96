"""A copier needs no cluster: it works with every entry point, and can exclude kinds of input."""

import runpy
from pathlib import Path
from typing import get_args

import pytest
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.cli.demo_replicator import MergingReplicator
from clusckpt.files.errors import UnusableInput
from clusckpt.stateful import RuleBroken, clusters
from clusckpt.testkit.exclusions import kinds_of
from clusckpt_spec.formats.adapter import InputKind
from clusckpt_spec.formats.values import RawValue
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import machine_for

EXAMPLES = Path(__file__).parents[3] / "docs" / "examples"
Replicator = runpy.run_path(str(EXAMPLES / "replicator.py"))["Replicator"]
KEY = "Software\\Acme"


class Deleting(Replicator):
    """Has the optional methods."""

    def delete_value(self, node, key, name):
        """Ignore a missing value."""
        (self.read_key(node, key) or {}).pop(name.lower(), None)

    def delete_key(self, node, key):
        """Ignore a missing key."""
        parent, _, name = key.rpartition("\\")
        (self.find(node, parent) or {"keys": {}})["keys"].pop(name.lower(), None)


class AsciiOnly(Deleting):
    """Loses the values of a root that have other names."""

    def capture(self, node, root):
        """Drop them."""
        tree = super().capture(node, root)
        return tree | {"values": {name: v for name, v in tree["values"].items() if name.isascii()}}


@pytest.mark.long(keep=["options1-Replicator"])
@pytest.mark.parametrize("system", [Replicator, Deleting])
@pytest.mark.parametrize("options", [{"budget": 35}, {"suite": "quick", "allow": ["crashes"]}])
@pytest.mark.usefixtures("awkward_data")
def test_a_correct_copier_conforms(system, options):
    report = clusckpt.conform(system, require=["CKPT-CAPTURE-ONLINE"], **options)

    assert report.passed, str(report)
    assert report.excluded_inputs == (("empty-keys",) if system is Replicator else ())


@pytest.mark.long
@pytest.mark.parametrize("examples", [5, 25])
def test_a_correct_copier_passes_on_clusters_with_dependencies(examples):
    machine = type("Machine", (machine_for(Deleting),), {"cluster": clusters()})

    run_state_machine_as_test(machine, settings=bounded(examples, 30))


@pytest.mark.long
@pytest.mark.parametrize("options", [{"budget": 15}, {"suite": "quick"}])
@pytest.mark.usefixtures("awkward_data")
def test_an_exclusion_gets_past_a_defect_and_is_reported(options):
    failed = clusckpt.conform(AsciiOnly, shrink=False, exclude=["nuls"], **options)
    passed = clusckpt.conform(AsciiOnly, exclude=["non-ascii-names"], **options)

    assert (failed.verdict, passed.verdict) == ("violates", "conforms")
    assert "excluded input: nuls" in failed.lines()
    assert "excluded input: non-ascii-names" in passed.caveats()


class Plain(Deleting):
    """Accepts only the plainest input."""

    excluded_inputs = get_args(InputKind)

    def set_value(self, node, key, name, value):
        """Reject the rest."""
        letters = (key + name).replace("\\", "").replace(" ", "")
        assert name
        assert letters.isascii()
        assert letters.isalnum()
        assert 0 < len(self.to_bytes(value)[1]) <= 1024
        assert not isinstance(value, str) or (value.isascii() and value.isprintable())
        assert len(self.read_key(node, key) or ()) < 100
        super().set_value(node, key, name, value)


@pytest.mark.long(keep=["options1-undecided"])
@pytest.mark.parametrize(
    ("options", "verdict"), [({"budget": 35}, "conforms"), ({"suite": "quick"}, "undecided")]
)
@pytest.mark.usefixtures("awkward_data")
def test_conform_sends_no_excluded_input(options, verdict):
    """The keys of the quick suite have hyphens, so it can write nothing."""
    report = clusckpt.conform(Plain, **options)

    assert (report.verdict, report.faults) == (verdict, ()), str(report)


@pytest.mark.long
@pytest.mark.usefixtures("awkward_data")
def test_the_machine_sends_no_excluded_input():
    members = {"cluster": clusters(dependencies=False)}
    run_state_machine_as_test(type("M", (machine_for(Plain),), members), settings=bounded(25, 30))

    with pytest.raises(AssertionError):
        run_state_machine_as_test(
            machine_for(type("All", (Plain,), {"excluded_inputs": ()})), settings=bounded(25, 30)
        )


@pytest.mark.parametrize(
    ("kind", "text", "has_nul"),
    [
        ("REG_SZ", "a\0", False),
        ("REG_SZ", "\0", False),
        ("REG_SZ", "a", True),
        ("REG_EXPAND_SZ", "a\0\0", True),
        ("REG_MULTI_SZ", "a\0b\0\0", False),
        ("REG_MULTI_SZ", "a\0\0b\0\0", True),
        ("REG_BINARY", "\0\0", False),
    ],
)
def test_a_terminator_is_not_a_nul_in_the_text(kind, text, has_nul):
    value = RawValue(kind, text.encode("utf-16-le").hex())

    assert ("nuls" in kinds_of(KEY, "v", value)) is has_nul


def test_an_unknown_kind_is_rejected():
    with pytest.raises(UnusableInput, match='did you mean "nuls"'):
        clusckpt.conform(Replicator, exclude=["nulls"])


def test_the_oracle_checks_each_call_of_a_watched_copier(checkpoint_oracle):
    def fail_over(system):
        system.online("SQL")
        system.set_value(node="N1", key=KEY, name="Größe", value=2)
        system.wait()
        system.crash("N1")
        return system.read_key("N2", KEY)

    assert fail_over(checkpoint_oracle.watch(Deleting)) == {"port": 1, "größe": 2}
    with checkpoint_oracle.breaks("CKPT-CAPTURE-ONLINE"), pytest.raises(RuleBroken, match="Größe"):
        fail_over(checkpoint_oracle.watch(AsciiOnly))


def test_the_initial_registry_may_name_a_node_in_another_case(
    checkpoint_cluster, checkpoint_oracle
):
    cluster = checkpoint_cluster(registry={"n1": {"Software\\Acme": {"Port": 5}}})
    system = checkpoint_oracle.watch(MergingReplicator, cluster)
    system.online("SQL")

    assert system.read_key("N1", "Software\\Acme") == {"port": 5}
    assert cluster.initial[1]["N1"]["Software\\Acme"] == {"Port": 5}
