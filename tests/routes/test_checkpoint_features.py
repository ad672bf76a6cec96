"""`checkpoint_features` under `watch`, the machine and `conform`."""
# ruff: noqa: D101, D102, D107 - the names of these small classes say what they do

import runpy
from contextlib import closing
from unittest.mock import patch

import pytest
from hypothesis import strategies as st
from hypothesis.stateful import invariant, rule

import clusckpt
from clusckpt import MemoryCopier, ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken
from clusckpt.stateful import CheckpointMachine, driver, machine
from clusckpt.testkit.next_steps import PASTE_TITLE
from clusckpt.testkit.systems.methods import FEATURE_OPERATIONS, method_of
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.tested_rules import LATE_RESTORE
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.stateful import full_replicator
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.stateful.machine_runs import machine_summary, run_pasted_test
from tests.support.suite.selection import REPOSITORY

KEY, BOX = "Software\\Acme", "1\\\\Box"


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as own:
        yield own


def changed(base=ReferenceCluster, **members):
    return type("Changed", (base,), members)


def use_every_feature(system):
    system.online("SQL")
    system.generate_keys(node="N1", container=BOX, keys="first")
    system.add_crypto_checkpoint(resource="SQL", container=BOX)
    system.back_up()
    system.set_value("N1", KEY, "Port", 2)
    system.offline("SQL")
    system.remove_crypto_checkpoint("SQL", BOX)
    system.delete_resource("SQL")
    system.create_resource("SQL", "G")
    system.restore_backup("N2")
    system.join("N1")
    system.move("G", "N1")
    system.online("SQL")


@pytest.mark.parametrize("kind", [ReferenceCluster, FullReplicator, *full_replicator.VARIANTS[:2]])
def test_a_correct_class_passes_under_watch(oracle, kind):
    system = oracle.watch(kind)
    use_every_feature(system)
    system.create_resource("New", "G")
    system.online("New")
    oracle.check()

    notes = [] if kind is ReferenceCluster else [f"{kind.__name__}: {LATE_RESTORE}"]
    assert (oracle.judgement.kind, oracle.assumptions, oracle.notes) == ("conforms", (), notes)


@pytest.mark.parametrize(
    "names",
    [
        ("delete_resource", "create_resource"),
        ("restore_backup",),
        ("generate_keys",),
        ("add_crypto_checkpoint",),
        ("remove_crypto_checkpoint",),
    ],
)
def test_a_method_that_does_nothing_fails_under_watch(oracle, names):
    system = oracle.watch(changed(**dict.fromkeys(names, lambda *_, **__: None)))

    with pytest.raises(RuleBroken):
        use_every_feature(system)
    assert oracle.judgement.kind == "violates"


def test_backups_that_do_nothing_cannot_pass_as_unsupported():
    """Windows refuses both calls since Server 2008 (A43), which is an open choice."""
    kind = changed(FullReplicator, back_up=lambda _: None, restore_backup=lambda *_: None)
    report = clusckpt.conform(kind, readings=["windows-observed"], budget=48)

    assert report.verdict == "violates"
    assert "    system.back_up()" in report.findings[0].regression_test


def test_a_list_that_omits_the_only_checkpoint_fails(oracle, checkpoint_cluster):
    kind = changed(FullReplicator, checkpoints=lambda *_: [])
    system = oracle.watch(kind, checkpoint_cluster(resources={"SQL": []}))
    system.generate_keys("N1", BOX, "first")

    with pytest.raises(RuleBroken, match="checkpoints of SQL"):
        system.add_crypto_checkpoint("SQL", BOX)


def test_the_deletion_of_a_failed_resource_cannot_pass_as_refused(oracle):
    system = oracle.watch(FullReplicator)
    system.online("SQL")
    system.fail("SQL")
    system.delete_resource("SQL")

    assert oracle.trace.lines[-1].returned == 0


def test_watch_keeps_backups_with_different_paths_apart(oracle):
    system = oracle.watch(ReferenceCluster)
    system.online("SQL")
    system.back_up("Monday")
    system.set_value("N1", KEY, "Port", 2)
    system.back_up()
    system.restore_backup("N1", path="Monday")
    system.restore_backup("N1", "Backup")

    assert oracle.judgement.kind == "conforms"


def test_a_cluster_that_starts_with_containers_is_undecided(oracle, checkpoint_cluster):
    system = oracle.watch(ReferenceCluster, checkpoint_cluster(containers={"N2": {BOX: "old"}}))
    system.generate_keys("N1", BOX, "new")
    system.online("SQL")
    system.move("G", "N2")

    assert oracle.judgement.kind == "undecided"
    assert "starts with some" in oracle.configuration_notes[0]


class Proxy:
    def __init__(self, cluster, registry):
        self.inner = changed(checkpoint_features=())(cluster, registry)

    def __getattr__(self, name):
        return getattr(self.inner, name)


@pytest.mark.parametrize("kind", [changed(checkpoint_features=()), Proxy])
def test_the_summary_and_the_failure_name_the_attribute(oracle, kind):
    system = oracle.watch(kind)
    system.back_up()
    system.online("SQL")
    system.set_value("N1", KEY, "Port", 2)
    system.offline("SQL")
    system.restore_backup("N1")

    assert 'checkpoint_features lacks "backups"' in oracle.notes[0]
    with pytest.raises((RuleBroken, UnusableInput), match="checkpoint_features"):
        system.online("SQL")


def test_an_error_after_an_undeclared_deletion_names_the_attribute(oracle):
    system = oracle.watch(changed(FullReplicator, checkpoint_features=()))

    with pytest.raises(KeyError) as raised:
        system.delete_resource("SQL")
    assert 'checkpoint_features lacks "deletion"' in raised.value.__notes__[0]


@pytest.mark.parametrize(
    ("members", "words"),
    [
        ({"checkpoint_features": ["backup"]}, 'unknown feature "backup"'),
        ({"checkpoint_features": "backups"}, "a list with some of"),
        ({"checkpoint_features": ["backups"], "restore_backup": None}, "no method restore_backup"),
    ],
)
def test_a_wrong_declaration_is_an_error_on_every_route(oracle, members, words):
    kind = changed(**members)
    for route in (oracle.watch, clusckpt.conform, lambda k: machine_summary(create_system=k)):
        with pytest.raises(UnusableInput, match=words):
            route(kind)


class CopierWithItsOwnBackUp(MemoryCopier):
    def back_up(self, node, root):
        return self.read_tree(node, root)

    def capture(self, node, root):
        return self.back_up(node, root)

    def restore(self, node, root, copy):
        self.delete_key(node, root)
        self.write_tree(node, copy)


def test_a_copier_may_use_the_names_and_is_not_told_to_declare_them():
    report = clusckpt.conform(CopierWithItsOwnBackUp, budget=3)

    for text in (str(report), machine_summary(create_system=CopierWithItsOwnBackUp, examples=2)):
        assert "deletion (rule 4), backup (rule 5), key containers: a Copier" in text
        assert "checkpoint_features" not in text


@pytest.mark.long
def test_a_pass_names_the_features_that_a_class_lacks():
    kind = changed(FullReplicator, checkpoint_features=["deletion"])

    assert 'Not tested: backup (rule 5), key containers: this needs "backups", "containers" in' in (
        machine_summary(create_system=kind)
    )


class WithAnInvariant(CheckpointMachine):
    create_system = ReferenceCluster
    left_out = ("remove_checkpoint",)

    @invariant()
    def the_resource_keeps_its_root(self):
        assert self.roots[0] in self.system.checkpoints("R1")
        assert not self.system.snapshot.backups


class WithItsOwnBackUp(CheckpointMachine):
    create_system = ReferenceCluster

    @rule(path=st.just("Backup"))
    def back_up(self, path):
        self.system.back_up(path)


@pytest.mark.long
@pytest.mark.parametrize("base", [WithAnInvariant, WithItsOwnBackUp])
def test_a_machine_with_its_own_steps_passes_and_tests_the_features(base):
    tested = machine_summary(base).splitlines()[1]

    assert "deletion (rule 4), backup (rule 5)" in tested


def test_no_restore_stops_a_node_if_crashes_are_left_out():
    kind = changed(FullReplicator, restore_backup=lambda *_: pytest.fail("it was called"))
    summary = machine_summary(create_system=kind, left_out=["crash"])

    assert "backup (rule 5): remove crash from `left_out`" in summary


def test_the_machine_makes_none_of_these_calls_on_an_adapter():
    system = ModelSystem(WINDOWS_OBSERVED)
    with (
        patch.object(machine, "ProcessSystem", return_value=system),
        patch.object(system, "call", wraps=system.call) as call,
    ):
        machine_summary(command=["model"])
    methods = {method_of(made.args[0]) for made in call.call_args_list}

    assert "remove_checkpoint" in methods
    assert methods.isdisjoint(FEATURE_OPERATIONS)


@pytest.mark.long(keep=["ListShowsOnlyStoredCopies-1"])
@pytest.mark.parametrize(
    ("bug", "calls"),
    [(full_replicator.DeletionClearsTheGroup, 4), (full_replicator.ListShowsOnlyStoredCopies, 1)],
)
def test_the_machine_shrinks_a_failure_and_prints_a_test(bug, calls):
    with pytest.raises(RuleBroken) as raised:
        machine_summary(create_system=bug, max_shrinks=None)
    (note,) = (note for note in raised.value.__notes__ if note.startswith(PASTE_TITLE))
    source = note.removeprefix(PASTE_TITLE)

    assert source.count("    system.") <= calls + 1
    run_pasted_test(source, bug.__name__, FullReplicator)
    with pytest.raises(RuleBroken):
        run_pasted_test(source, bug.__name__, bug)


def test_a_mismatch_fails_the_machine_if_the_search_for_choices_is_cut_short(monkeypatch):
    monkeypatch.setattr(driver, "_UNITS_FOR_CHOICES", 1)

    with pytest.raises(RuleBroken, match="undecided whether an open choice"):
        machine_summary(create_system=full_replicator.RecreatedNameInheritsCopies)


@pytest.mark.long
@pytest.mark.parametrize("kind", [ReferenceCluster, full_replicator.StaysOfflineAfterRestore])
def test_a_class_with_every_feature_passes_the_quick_suite(kind):
    report = clusckpt.conform(kind, suite="quick", allow=["crashes", "database-restore"])

    assert report.status == 0, str(report)
    assert "rules tested: capture (rule 1)" in str(report)


@pytest.mark.long
def test_the_example_class_passes():
    kind = runpy.run_path(str(REPOSITORY / "docs/examples/small_database.py"))["SmallDatabase"]
    features = ["CKPT-DELETED-WITH-RESOURCE", "CKPT-IN-BACKUP", "CKPT-CRYPTO-CONTAINERS"]
    report = clusckpt.conform(kind, budget=45, require=features)

    assert report.status == 0, str(report)
    assert clusckpt.conform(kind, budget=15).status == 0  # before any container is added
