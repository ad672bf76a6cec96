"""A short run checks each duty in each simple shape, and says which shapes it has left out."""
# ruff: noqa: D107

from functools import partial

import pytest
from hypothesis import HealthCheck, Phase, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt import ReferenceCluster
from clusckpt.oracle.common import tolerant_rulebook
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt.testkit import conformance
from clusckpt.testkit.conformance import Budget, Plan, execute, run
from clusckpt.testkit.conformance.generators.shapes import Shape
from clusckpt.testkit.conformance.suites.shape_search import MAX_FAULTS_IN_A_ROW, run_duty_programs
from clusckpt.testkit.systems.methods import method_of
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.objects import ReportingSystem
from clusckpt_spec.readings import MSCS_PAGE, READINGS, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.classes.duty_faults import PAIRS, Correct
from tests.support.samples import seeded_sample
from tests.support.shapes import bugs, database_bugs
from tests.support.shapes.cluster import Cluster, under

TEN = Budget(programs=10)
CAPTURE = frozenset({RuleID.CAPTURE_ONLINE})


def duty_runs(factory, reading=WINDOWS_OBSERVED, rules=()):
    """Run only the programs for duties, up to a violation. Return them and the untested shapes."""
    system = ReportingSystem(factory)
    capabilities = system.initialize()
    runs = []

    def run_one(program):
        if runs and runs[-1].violation:
            return None
        runs.append(execute(system, capabilities, program, [tolerant_rulebook(reading)]))
        return runs[-1]

    plan = Plan((reading,), rules=frozenset(rules))
    tested = run_duty_programs(run_one, capabilities, system.operations, plan)
    return runs, {*Shape} - tested


def methods_in(runs):
    return {method_of(line.event) for execution in runs for line in execution.trace.lines}


@pytest.mark.long(keep=["SkipsSave: second resource"])
@pytest.mark.parametrize("name", seeded_sample(PAIRS, 60))
def test_the_fault_of_a_pair_is_found(name):
    fault = PAIRS[name]
    runs, _ = duty_runs(fault)

    assert runs[-1].violation


@pytest.mark.long(keep=["DeletionKeepsCopies"])
@pytest.mark.parametrize("bug", bugs.BUGS + database_bugs.BUGS, ids=lambda bug: bug.__name__)
def test_a_bug_that_was_written_without_the_programs_is_found(bug):
    runs, _ = duty_runs(bug)

    assert runs[-1].violation


@pytest.mark.parametrize("bug", bugs.MSCS_PAGE_ONLY)
def test_no_wait_hides_a_late_capture_from_a_reading_that_forbids_it(bug):
    assert duty_runs(bug, MSCS_PAGE)[0][-1].violation


@pytest.mark.long
def test_the_class_without_a_fault_gets_every_call_and_passes():
    runs, untested = duty_runs(Correct)

    assert {execution.judgement.kind for execution in runs} == {"conforms"}
    assert not any(execution.skipped or execution.unsupported for execution in runs)
    assert not untested


@pytest.mark.long
@pytest.mark.parametrize("reading", READINGS.values(), ids=READINGS)
def test_the_reference_passes_under_each_reading(reading):
    runs, _ = duty_runs(partial(ReferenceCluster, reading=reading), reading)

    assert {execution.judgement.kind for execution in runs} == {"conforms"}


def test_a_deletion_in_the_root_itself_is_tested_without_any_feature():
    class SaveMergesRoot(Correct):
        checkpoint_features = ()

        def _save(self, r, root):
            old = self.copies[r].get(root, {}).get(root, {})
            super()._save(r, root)
            if root in self.copies[r]:
                self.copies[r][root][root] = old | self.copies[r][root][root]

    assert duty_runs(SaveMergesRoot)[0][-1].violation


@pytest.mark.parametrize("is_apart", [False, True])
def test_a_shared_key_gets_its_first_copy_although_another_instance_runs(is_apart):
    class ReliesOnTheOther(Cluster):
        def _first_copy(self, r, root):
            running = [x for x in self.roots if x != r and self.status[x] == "Online"]
            nodes = [self._node(x) for x in running if root in self.roots[x]]
            if not any((node != self._node(r)) == is_apart for node in nodes):
                super()._first_copy(r, root)

    assert duty_runs(ReliesOnTheOther, rules=[RuleID.KB_CAPTURE_AT_ADD])[0][-1].violation


@pytest.mark.long
def test_a_removal_must_leave_the_watch_of_another_instance():
    class SharesWatch(Cluster):
        closed = frozenset()

        def remove_checkpoint(self, resource, key):
            super().remove_checkpoint(resource, key)
            self.closed = {r for r in self.roots if self._node(r) == self._node(resource)}
            self.closed -= {resource}

        def _start(self, r):
            self.closed -= {r}
            super()._start(r)

        def _capture(self, r, *change):
            if r not in self.closed:
                super()._capture(r, *change)

    runs, _ = duty_runs(SharesWatch)

    assert runs[-1].violation


@pytest.mark.parametrize("fault", ["closed", "moved", "doubled"])
def test_an_addition_must_leave_the_watch_of_another_instance(fault):
    class ChangesWatch(Cluster):
        def __init__(self, cluster, registry):
            self.watched = {}  # the nodes, for each instance whose watch was changed
            super().__init__(cluster, registry)

        def add_checkpoint(self, resource, key):
            super().add_checkpoint(resource, key)
            here = self._node(resource)
            for r in self.roots.keys() - {resource}:
                own = {self._node(r)}
                nodes = {"closed": own - {here}, "moved": {here}, "doubled": own | {here}}
                self.watched[r] = nodes[fault]

        def _start(self, r):
            self.watched.pop(r, None)
            super()._start(r)

        def _changed(self, node, key, _how):
            for r, roots in self.roots.items():
                if self.status[r] == "Online" and node in self.watched.get(r, [self._node(r)]):
                    changed = [root for root in roots if under(root, key) or under(key, root)]
                    for root in changed:
                        if tree := self._tree(node, root):
                            self.copies[r][root] = tree

    runs, _ = duty_runs(ChangesWatch, rules=[RuleID.KB_CAPTURE_AT_ADD])

    assert runs[-1].violation
    assert len(runs[-1].program.start.cluster.resources) == 2


@pytest.mark.parametrize("is_apart", [False, True])
def test_an_added_key_must_be_watched_although_another_instance_watches_it(is_apart):
    class OneWatch(Cluster):
        unwatched = frozenset()

        def add_checkpoint(self, resource, key):
            super().add_checkpoint(resource, key)
            others = [r for r in self.roots if r != resource and self.status[r] == "Online"]
            if any((self._node(r) != self._node(resource)) == is_apart for r in others):
                self.unwatched |= {resource}

        def _start(self, r):
            self.unwatched -= {r}
            super()._start(r)

        def _capture(self, r, *change):
            if r not in self.unwatched:
                super()._capture(r, *change)

    assert duty_runs(OneWatch, rules=[RuleID.KB_CAPTURE_AT_ADD])[0][-1].violation


@pytest.mark.long
def test_no_open_choice_excuses_a_first_copy_from_another_instance():
    class TakesOtherCopy(Cluster):
        def _first_copy(self, r, root):
            super()._first_copy(r, root)
            for other, copies in self.copies.items():
                is_apart = self._node(other) != self._node(r) and self.status[other] == "Online"
                if is_apart and root in copies:
                    self.copies[r][root] = copies[root]

    assert clusckpt.conform(TakesOtherCopy, budget=10, shrink=False).verdict == "violates"


def test_the_programs_end_if_a_system_keeps_failing():
    class Broken(Cluster):
        def online(self, _resource):
            raise OSError

    runs, untested = duty_runs(Broken)

    assert len(runs) == MAX_FAULTS_IN_A_ROW
    assert untested == {*Shape}


class TwoNodes(Cluster):
    """Its constructor raises an exception for a third node."""

    def __init__(self, cluster, registry):
        _, _ = cluster.nodes
        super().__init__(cluster, registry)


class NoDeepKeys(Cluster):
    """Excludes the input of one shape."""

    excluded_inputs = (lambda key, _name, _value: key.count("\\") > 2,)


class NoCrash(Cluster):
    """Lacks the call of one shape."""

    crash = None


@pytest.mark.long
@pytest.mark.parametrize(
    ("kind", "shape"),
    [(TwoNodes, Shape.THIRD_NODE), (NoDeepKeys, Shape.DEEP_SUBKEY), (NoCrash, Shape.CRASH)],
)
def test_a_refusal_drops_only_its_shape_and_does_not_prevent_a_pass(kind, shape):
    def checked(factory):
        system = ReportingSystem(factory)
        plan = Plan((MSCS_PAGE,), TEN, required=CAPTURE, shrink=False)
        return conformance.report(run(system, system.initialize(), plan))

    report = checked(kind)
    with_bug = checked(type("Mine", (kind, bugs.CaptureSecondGroup), {}))

    assert (report.verdict, report.shapes_not_tested) == ("conforms", (shape,))
    assert f"shapes not tested: {shape}" in str(report)
    assert ("some clusters were refused: ValueError" in str(report)) == (kind is TwoNodes)
    assert with_bug.verdict == "violates"


@pytest.mark.long
def test_an_exception_for_a_third_resource_is_in_the_report_of_a_pass():
    class TwoSlots(Cluster):
        def __init__(self, cluster, registry):
            super().__init__(cluster, registry)
            self.slots = [None, None]
            for index, resource in enumerate(cluster.resources):
                self.slots[index] = resource.name

    report = clusckpt.conform(TwoSlots, budget=10)

    assert report.verdict == "conforms"
    assert "some clusters were refused: IndexError" in str(report)


def test_a_smoke_test_says_that_it_has_only_the_simplest_tests():
    report = clusckpt.conform(bugs.CaptureSecondRoot, budget=2)

    assert report.verdict == "conforms"
    assert "each rule got only its simplest test" in str(report)
    assert "shapes not tested" not in str(report)


def test_only_the_duties_of_the_selected_rules_run():
    runs, _ = duty_runs(Cluster, rules=[RuleID.INSTANCES])

    assert {"back_up", "generate_keys", "remove_checkpoint"}.isdisjoint(methods_in(runs))
    assert len(runs) == 2
    assert duty_runs(Cluster, rules=[RuleID.NOT_PASSED_TO_DLL])[0] == []


@pytest.mark.long
@pytest.mark.parametrize(
    ("rule", "is_restored"), [(RuleID.RESTORE_DATABASE, False), (RuleID.IN_BACKUP, True)]
)
def test_the_database_of_an_adapter_is_restored_only_if_the_first_programs_do(rule, is_restored):
    programs = []

    class Records(ModelSystem):
        def reset(self, start):
            programs.append([])
            super().reset(start)

        def call(self, event):
            programs[-1].append(method_of(event))
            return super().call(event)

    system = Records(MSCS_PAGE)
    plan = Plan((MSCS_PAGE,), TEN, rules=frozenset({rule}))
    run(system, system.initialize(), plan)

    with_duties = [calls for calls in programs[:6] if "back_up" in calls]
    assert {"restore_backup" in calls for calls in with_duties} == {is_restored}


@pytest.mark.long(keep=["NeverCaptures"])
@pytest.mark.parametrize("bug", [bugs.NeverCaptures, bugs.CaptureSecondRoot])
def test_a_missed_capture_is_reported_as_one_after_shrinking(bug):
    (finding,) = clusckpt.conform(bug, budget=10, readings=["kb174070"]).findings

    assert "CAPTURE-ONLINE" in finding.rule


@pytest.mark.long
def test_a_failure_counts_the_programs_so_far_and_not_the_runs_that_shrink_it():
    report = clusckpt.conform(bugs.CaptureSecondRoot, budget=10)

    assert report.programs == 10 < report.executions


@pytest.mark.long(keep=["features0"])
@pytest.mark.parametrize("features", [("containers",), ("containers", "backups", "lists")])
def test_a_class_without_deletion_is_given_no_container_twice(features):
    class Strict(Correct):
        checkpoint_features = features

        def add_crypto_checkpoint(self, resource, container):
            assert container.upper() not in self.keys[resource]
            super().add_crypto_checkpoint(resource, container)

    runs, _ = duty_runs(Strict, rules=[RuleID.CRYPTO_CONTAINERS])

    assert not any(execution.fault or execution.violation for execution in runs)


@pytest.mark.long
def test_a_default_machine_gets_nested_roots_by_adding_one():
    class Machine(CheckpointMachine):
        create_system = bugs.RemovalNestedRoots

    few = settings(max_examples=6, phases=[Phase.generate], suppress_health_check=list(HealthCheck))
    with pytest.raises(RuleBroken):
        run_state_machine_as_test(Machine, settings=few)
