"""A subclass of `ReferenceCluster` may rely on the features that it inherits, or know of none."""

from contextlib import nullcontext
from copy import deepcopy
from functools import partial

import pytest

from clusckpt import ReferenceCluster
from clusckpt.stateful.starts import DEFAULT_CLUSTER
from clusckpt.testkit.systems.methods import FEATURES, InvalidFeatures, declared_features, event_of
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt.testkit.systems.system import SystemFault
from clusckpt_spec.formats.adapter import ResetParams
from tests.support.stateful.machine_runs import machine_summary
from tests.support.stateful.replicators import machine_for

ADVICE = "checkpoint_features = ()"


def subclass(**members):
    return type("Mine", (ReferenceCluster,), members)


def unimplemented(*_):
    raise NotImplementedError


def as_in_conform(kind):
    system = ReportingSystem(kind)
    system.reset(ResetParams(DEFAULT_CLUSTER))
    return system


@pytest.mark.parametrize(
    ("members", "lost"),
    [
        ({}, None),
        ({"back_up": lambda _self: None}, None),
        ({"restore_backup": lambda _self, _host, _path="": None}, None),
        ({"back_up": lambda _self, _path: None}, "backups"),
        ({"delete_resource": None}, "deletion"),
        ({"read_container": lambda _self, _name: None}, "containers"),
        ({"checkpoints": property(unimplemented)}, "lists"),
    ],
)
def test_a_feature_is_left_out_only_if_a_method_is_replaced_by_something_else(members, lost):
    assert declared_features(deepcopy(subclass(**members)())) == {*FEATURES} - {lost}


def test_a_declared_feature_is_never_left_out():
    by_class = subclass(back_up=None, checkpoint_features=ReferenceCluster.checkpoint_features)()
    by_object = subclass(back_up=None)()
    by_object.checkpoint_features = ["backups"]

    for target in (by_class, by_object):
        with pytest.raises(InvalidFeatures, match="back_up"):
            declared_features(target)


@pytest.mark.parametrize("reading", ["mscs-page", "windows-observed"])
@pytest.mark.checkpoint_cluster(resources={"R": ["App"]})
def test_an_attribute_may_be_named_checkpoints(checkpoint_oracle, reading):
    class Mine(ReferenceCluster):
        def __init__(self, *arguments, **options):
            super().__init__(*arguments, **options)
            self.checkpoints = []

    system = checkpoint_oracle.watch(partial(Mine, reading=reading))
    system.online("R")

    assert system.state("R") == "Online"


@pytest.mark.long
def test_the_machine_tests_deletion_with_the_names_that_a_subclass_knows():
    class Mine(ReferenceCluster):
        def online(self, resource):
            assert resource == "R1"
            super().online(resource)

    summary = machine_summary(create_system=Mine, examples=5, left_out=["back_up"])

    assert "deletion (rule 4)" in summary.partition("rules tested:")[2].splitlines()[0]


def test_a_rule_of_the_user_may_create_any_name():
    state = machine_for(subclass())()
    state.create_resource("New", "G1")

    assert state.system.state("New") == "Offline"


@pytest.mark.parametrize(
    ("kind", "gets_new_names"),
    [
        (subclass(), False),
        (ReferenceCluster, True),
        (subclass(checkpoint_features=["deletion"]), True),
        (subclass(back_up=ReferenceCluster.back_up), True),
    ],
)
def test_conform_gives_new_names_only_to_a_class_that_knows_of_features(kind, gets_new_names):
    system = as_in_conform(kind)
    system.call(event_of("delete_resource", "R1"))
    system.call(event_of("create_resource", "R1", "G1"))
    with nullcontext() if gets_new_names else pytest.raises(SystemFault, match="does not support"):
        system.call(event_of("create_resource", "New", "G1"))

    assert ("New" in system.resources) == gets_new_names


@pytest.mark.parametrize(
    ("members", "calls", "has_advice"),
    [
        ({}, [event_of("back_up")], True),
        ({}, [], False),
        ({"checkpoint_features": ["backups"]}, [event_of("back_up")], False),
    ],
)
def test_conform_says_how_to_turn_off_an_inherited_feature_that_it_used(members, calls, has_advice):
    system = as_in_conform(subclass(wait=lambda _self: unimplemented(), **members))
    for call in calls:
        system.call(call)
    with pytest.raises(SystemFault) as raised:
        system.call(event_of("wait"))

    assert (ADVICE in raised.value.fault.advice) == has_advice


def test_the_machine_says_how_to_turn_off_an_inherited_feature():
    with pytest.raises(NotImplementedError) as raised:
        machine_summary(create_system=subclass(generate_keys=lambda _self, *_: unimplemented()))

    assert sum(ADVICE in note for note in raised.value.__notes__) == 1


@pytest.mark.parametrize(
    ("members", "lost"),
    [
        ({"back_up": lambda _self, _path: None}, None),
        ({"restore_backup": lambda _self, _node, *, path: path}, None),
        ({"create_resource": lambda _self, _resource, _group, _kind: None}, None),
        ({"create_resource": lambda _self, _resource: None}, "deletion"),
        ({"checkpoints": lambda _self, _resource, _kind: None}, "lists"),
    ],
)
def test_under_watch_an_operation_may_require_further_arguments(members, lost):
    assert declared_features(subclass(**members)(), is_watched=True) == {*FEATURES} - {lost}


@pytest.mark.parametrize("restores", [True, False])
def test_watch_checks_backup_methods_that_require_a_path(checkpoint_oracle, restores):
    class Mine(ReferenceCluster):
        def restore_backup(self, node, path):
            if restores:
                super().restore_backup(node, path)

    cluster = checkpoint_oracle.watch(Mine)
    cluster.online("SQL")
    cluster.back_up("D:\\Backup")
    cluster.set_value("N1", "Software\\Acme", "Port", 5)
    cluster.offline("SQL")

    with nullcontext() if restores else checkpoint_oracle.breaks("CKPT-RESTORE-DATABASE"):
        cluster.restore_backup("N1", "D:\\Backup")
        cluster.online("SQL")
