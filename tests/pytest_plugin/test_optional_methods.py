"""Ordinary tests work on a class without `state`, `owner` or `list_subkeys`."""
# ruff: noqa: D101, D102

import runpy
from contextlib import closing
from unittest.mock import patch

import pytest

import clusckpt
from clusckpt import ReferenceCluster
from clusckpt.oracle.decision import open_choices
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt.stateful import CheckpointMachine
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from tests.support.classes import contract_tests
from tests.support.commands import run
from tests.support.stateful.full_replicator import FullReplicator
from tests.support.suite.selection import REPOSITORY

SmallDatabase = runpy.run_path(str(REPOSITORY / "docs/examples/small_database.py"))["SmallDatabase"]
KEY, BOX = "Software\\Acme", "1\\Provider\\Box"
SEEDS = [range(10, 25), range(25, 125)]
FAILURE = [("online", "SQL"), ("fail", "SQL")]
RECOVERY = [("back_up",), ("restore_backup", "N2"), ("online", "SQL")]
NEW_CONTAINER = [("generate_keys", "N1", BOX, "first"), ("add_crypto_checkpoint", "SQL", BOX)]
NEW_ROOT = [("set_value", "N1", "New", "Port", 2), ("add_checkpoint", "SQL", "New")]


class Bare(FullReplicator):
    state = owner = None


class NoCopies(SmallDatabase):
    def back_up(self):
        super().back_up()
        for resource, copies in self.copies.items():
            self.backup[1][resource] = dict.fromkeys(copies)


@pytest.fixture
def oracle():
    with closing(CheckpointOracle()) as own:
        yield own


def make(calls, system):
    for method, *arguments in calls:
        getattr(system, method)(*arguments)


@pytest.mark.long(keep=["seeds0"])
@pytest.mark.parametrize("seeds", SEEDS)
def test_a_correct_class_passes_whatever_is_hidden(seeds):
    for case in map(contract_tests.correct_case, seeds):
        assert contract_tests.result(case, case.hidden) == "conforms", case


@pytest.mark.long(keep=["seeds0"])
@pytest.mark.parametrize("seeds", SEEDS)
def test_a_bug_in_data_is_caught_whatever_is_hidden(seeds):
    for case in map(contract_tests.faulty_case, seeds):
        assert contract_tests.result(case, case.hidden) == "violates", case


@pytest.mark.parametrize(
    ("kind", "calls"),
    [
        (SmallDatabase, [*NEW_CONTAINER, ("online", "SQL"), ("move", "G", "N2")]),
        (Bare, [*NEW_ROOT, ("online", "SQL"), ("move", "G", "N2")]),
        (SmallDatabase, RECOVERY),
        (Bare, [*FAILURE, ("move", "G", "N2"), ("offline", "SQL")]),
        (Bare, [("fail", "SQL"), ("offline", "SQL")]),
    ],
)
def test_valid_calls_pass(oracle, kind, calls):
    make(calls, oracle.watch(kind))

    assert oracle.judgement.kind == "conforms"


@pytest.mark.parametrize(
    ("calls", "reason"),
    [
        ([("move", "G", "N2"), *NEW_ROOT], '"New" does not exist on the owner N2'),
        ([("crash", "N1"), NEW_ROOT[1]], "on the owner N2, or .* on the owner N3"),
        ([*FAILURE, ("move", "G", "N2"), ("delete_resource", "SQL")], '"SQL" is online'),
        ([*RECOVERY, ("move", "G", "N1")], "N1 is down"),
        ([("add_checkpoint", "SQL", KEY)], "already a checkpoint"),
    ],
)
def test_watch_says_why_a_call_is_invalid(oracle, calls, reason):
    system = oracle.watch(Bare, SmallCluster(nodes=["N1", "N2", "N3"]))

    with pytest.raises(SystemFault, match=reason):
        make(calls, system)


@pytest.mark.parametrize(
    ("calls", "is_made"),
    [
        (NEW_ROOT, True),
        ([("move", "G", "N3"), ("crash", "N3"), *NEW_ROOT], False),
        ([*FAILURE, ("offline", "SQL")], False),
        ([*FAILURE, ("move", "G", "N1"), ("offline", "SQL")], False),
        ([*FAILURE, ("move", "G", "N2"), ("offline", "SQL")], True),
        ([*FAILURE, ("crash", "N1"), ("offline", "SQL")], False),
        ([("open_handle", "N1", KEY), ("online", "SQL"), ("offline", "SQL")], False),
        ([("online", "SQL"), *RECOVERY[:2], ("delete_resource", "SQL")], False),
        (RECOVERY, True),
    ],
)
def test_the_machine_makes_a_call_only_if_it_is_valid_in_every_state(calls, is_made):
    class Machine(CheckpointMachine):
        create_system = Bare
        cluster = SmallCluster(nodes=["N1", "N2", "N3"]).header.cluster

    machine = Machine()
    make(calls[:-1], machine)
    name = calls[-1][0]
    with patch.object(machine.system, name, wraps=getattr(machine.system, name)) as method:
        make(calls[-1:], machine)
    machine.teardown()

    assert method.called is is_made


def test_a_backup_without_copies_violates_only_in_the_trace_of_a_class(oracle, tmp_path):
    with pytest.raises(RuleBroken):
        make(RECOVERY, oracle.watch(NoCopies))
    new, old = tmp_path / "new.jsonl", tmp_path / "old.jsonl"
    new.write_text(oracle.text())
    old.write_text(oracle.text().replace(',"is_class":true', ""))

    assert [run("check", path).returncode for path in (new, old)] == [1, 0]


def test_conform_saves_the_trace_of_a_class_as_such():
    kind = type("NeverStarts", (Bare,), {"online": lambda *_: None})
    report = clusckpt.conform(kind, readings=["windows-observed"], budget=5)

    assert "is_class" in str(report.findings[0].trace[0])


@pytest.mark.parametrize("hidden", [["state"], ["owner"], ["state", "owner"]])
def test_no_unseen_step_excuses_a_move_that_restores_nothing(oracle, hidden):
    system = oracle.watch(type("Hidden", (FullReplicator,), dict.fromkeys(hidden)))
    make(FAILURE, system)

    with patch.object(system, "_restore"), pytest.raises(RuleBroken):
        system.move("G", "N2")


def test_no_unseen_restart_follows_the_stop_of_a_provider(oracle):
    provider = Resource("SQL", "G", registry_checkpoints=(RegistryCheckpoint(KEY),))
    resources = (provider, Resource("Web", "G", dependencies=("SQL",)))
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), resources)
    system = oracle.watch(Bare, cluster)
    make([("online", "Web"), ("set_value", "N1", KEY, "Port", 1), ("offline", "SQL")], system)
    make([("wait",), ("crash", "N2"), ("set_value", "N1", KEY, "Port", 2)], system)

    with patch.object(system, "_restore"), pytest.raises(RuleBroken):
        system.online("SQL")


@pytest.mark.parametrize("hosts", [("N1",), ("N1", "N2")])
def test_a_restore_moves_a_group_exactly_if_the_node_can_run_it(oracle, hosts):
    resource = Resource("SQL", "G", possible_owners=hosts)
    cluster = Cluster(CLUSTER_FORMAT, ("N1", "N2"), (Group("G", "N1"),), (resource,))
    wrong = type("Wrong", (FullReplicator,), {"_can_host": lambda *_: "N2" not in hosts})
    make(RECOVERY[:2], oracle.watch(FullReplicator, cluster))
    system = oracle.watch(wrong, cluster)

    with oracle.breaks("CKPT-RESTORE-DATABASE"):
        make(RECOVERY[:2], system)


@pytest.mark.parametrize("node", ["N1", "N2"])
def test_a_restore_that_does_nothing_needs_few_trials(oracle, node):
    system = oracle.watch(type("Idle", (ReferenceCluster,), {"restore_backup": lambda *_: None}))
    make([("back_up",), *NEW_CONTAINER, *NEW_ROOT, ("remove_checkpoint", "SQL", KEY)], system)
    with (
        patch.object(open_choices, "trial", wraps=open_choices.trial) as trial,
        pytest.raises(RuleBroken),
    ):
        system.restore_backup(node)

    assert oracle.judgement.kind == "violates"
    assert trial.call_count <= 12
