"""The fixed programs find bugs that a save hides, or that need two names or an encoding."""

import re
from functools import cache, partial

import pytest
from hypothesis import Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.stateful import CheckpointMachine, RuleBroken, clusters
from clusckpt.stateful.coverage import take_reports
from clusckpt.testkit.conformance import execute
from clusckpt.testkit.conformance.execution.tolerances import tolerant_rulebook
from clusckpt.testkit.conformance.generators.awkward_data import catalogue_programs
from clusckpt.testkit.conformance.generators.clusters import node_names, walk_cluster
from clusckpt.testkit.conformance.generators.histories import history_programs
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.programs.reduction import shrink_program
from clusckpt.testkit.next_steps import exclusion_advice
from clusckpt.testkit.systems.methods import event_of, method_of, operations_of
from clusckpt.testkit.systems.objects import ObjectSystem
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.readings import READINGS
from tests.support.route_matrix.adapter import ADAPTER_FEATURES, Adapter
from tests.support.route_matrix.cases import QUIRKS_OF_READING
from tests.support.route_matrix.cluster import cluster_class
from tests.support.stateful import sequence_replicator
from tests.support.stateful.storing_replicator import DECODERS, FILES, ROWS, Replicator

ROOT = "Software\\App"
DELETED_ROOT, FULL_QUORUM = "hold on to a deleted root", "capture on a full quorum"
OLD_DELETIONS = partial(sequence_replicator.Replicator, bug="tombstones_outlive_checkpoint")


def start_with(root=ROOT):
    cluster = walk_cluster([("R1", "G1", [root])], node_names(2), "N1")
    return ResetParams(cluster, {node: {root: {"v": 1}} for node in cluster.nodes})


def fixed_programs(system, exclusions=(), *, any_cluster=True):
    capabilities = system.initialize()
    calls = (*operations_of(capabilities), *capabilities.calls)
    return history_programs(start_with(), calls, exclusions, any_cluster=any_cluster)


def short_programs(system, **options):
    return [entry.program for entry in fixed_programs(system, **options) if entry.is_short]


def executions(system, programs, reading="windows-observed"):
    rules = [tolerant_rulebook(READINGS[reading])]
    return (execute(system, system.initialize(), program, rules) for program in programs)


def is_found(system, programs=None, reading="windows-observed"):
    return any(e.violation for e in executions(system, programs or short_programs(system), reading))


def adapter(reading, *quirks, features=ADAPTER_FEATURES):
    return Adapter({*quirks, *QUIRKS_OF_READING.get(reading, ())}, features)


def run_machine(number=0, phases=(Phase.generate,), examples=3, **members):
    machine = seed(number)(type("Machine", (CheckpointMachine,), members | {"artifacts": None}))
    how = settings(machine.TestCase.settings, max_examples=examples, database=None, phases=phases)
    take_reports()
    run_state_machine_as_test(machine, settings=how)
    return "".join(take_reports())


@pytest.fixture
def _at_once(monkeypatch):
    """Leave out the random programs that come before the fixed ones."""
    monkeypatch.setattr("clusckpt.stateful.fixed_programs.BEFORE_HISTORIES", 0)
    monkeypatch.setattr(
        "clusckpt.testkit.conformance.suites.search_loop._PROGRAMS_BEFORE_HISTORIES", 0
    )
    monkeypatch.setattr(
        "clusckpt.testkit.conformance.suites.search_loop.scenarios_for", lambda *_: ()
    )


@pytest.mark.long(keep=["live-pair", "mscs-page"])
@pytest.mark.parametrize("reading", READINGS)
def test_a_correct_system_makes_every_call_and_passes(reading):
    system = adapter(reading)
    # The adapter restores at every start, which `live-pair` forbids for resources that share a key.
    programs = short_programs(system)[: -1 if reading == "live-pair" else None]

    for program, run in zip(programs, executions(system, programs, reading), strict=True):
        assert run.judgement.consistent
        assert len(run.trace.lines) == len(program.events)


@pytest.mark.parametrize("reading", sorted(READINGS.keys() - {"live-pair"}))
def test_restarts_do_not_require_a_save_that_the_reading_lacks(reading):
    system = adapter(reading)
    restarts = [program for program, count, _ in fixed_programs(system) if count][4]
    (run,) = executions(system, [restarts], reading)

    assert {"offline", "wait"} & {*map(method_of, restarts.events)} == {"offline"}
    assert run.judgement.consistent


@pytest.mark.parametrize("reading", sorted(READINGS.keys() - {"windows-observed"}))
def test_a_recreated_root_must_be_captured(reading):
    system = adapter(reading, DELETED_ROOT)

    assert is_found(system, short_programs(system)[:2], reading)


def test_windows_need_not_capture_a_recreated_root():
    assert not is_found(ObjectSystem(cluster_class([DELETED_ROOT])))


@pytest.mark.parametrize("reading", READINGS)
def test_a_capture_on_a_full_quorum_is_found_with_few_calls(reading):
    system = adapter(reading, FULL_QUORUM, features=("QuorumChange", "crash", "wait"))

    assert is_found(system, short_programs(system)[:1], reading)


@pytest.mark.parametrize("reading", sorted(READINGS.keys() - {"live-pair"}))
def test_deletions_must_not_outlive_their_checkpoint(reading):
    class Tombstones(cluster_class(QUIRKS_OF_READING.get(reading, ()))):
        deleted = ()

        def delete_value(self, node, key, name):
            self.deleted += (self.fold(name),)
            super().delete_value(node, key, name)

        def add_checkpoint(self, resource, key):
            super().add_checkpoint(resource, key)
            for name in self.deleted:
                self.copies[resource, self.path(key)][self.path(key)].values.pop(name, None)

    system = ObjectSystem(Tombstones)

    assert is_found(system, short_programs(system)[2:4], reading)


@pytest.mark.parametrize("bug", FILES)
def test_two_stored_copies_in_one_file_are_found(bug):
    system = ObjectSystem(partial(Replicator, bug=bug))

    assert is_found(system, short_programs(system)[-2:])
    assert is_found(system, short_programs(system, any_cluster=False)[-1:]) is ("root" in bug)


@cache
def part_of_the_catalogue(key):
    (whole,) = catalogue_programs(start_with(), ())
    calls = [call for call in whole.events if key in getattr(call, "key", key)]
    return [Program(whole.start, (*calls,))]


@pytest.mark.long(
    keep=["key_half_escaped", "key_joined_to_name", "key_and_name_with_colon", "key_with_hyphens"]
)
@pytest.mark.parametrize("bug", [*ROWS, *DECODERS])
def test_the_catalogue_has_lookalikes_and_encoded_data(bug):
    programs = part_of_the_catalogue("\\Alike" if bug in ROWS else "\\Data")

    assert is_found(ObjectSystem(partial(Replicator, bug=bug)), programs)


def test_excluded_names_are_left_out():
    system = ObjectSystem(Replicator)
    programs = short_programs(system, exclusions=["punctuation-in-names", "large-trees"])
    resources = [r for program in programs for r in program.start.cluster.resources]

    assert {resource.name for resource in resources} == {"R1"}
    assert max(len(resource.registry_checkpoints) for resource in resources) == 3


@pytest.mark.long
@pytest.mark.usefixtures("_at_once")
@pytest.mark.parametrize(
    ("number", "system", "reading"),
    [
        (0, cluster_class([DELETED_ROOT, *QUIRKS_OF_READING["kb174070"]]), "kb174070"),
        (1, OLD_DELETIONS, "windows-observed"),
        (2, partial(Replicator, bug="root_with_dots"), "windows-observed"),
        (3, partial(Replicator, bug="resource_without_spaces"), "windows-observed"),
        (4, partial(Replicator, bug="stop_skips_known_tree"), "windows-observed"),
    ],
)
def test_both_routes_run_the_fixed_programs(number, system, reading, monkeypatch):
    monkeypatch.setattr(
        "clusckpt.testkit.conformance.suites.search_loop.Swarm.has_untried_pairs", False
    )
    report = clusckpt.conform(system, readings=[reading], budget=20, seed=number, shrink=False)
    members = {"create_system": staticmethod(system), "cluster": clusters(dependencies=False)}

    assert report.verdict == "violates"
    with pytest.raises(RuleBroken):
        run_machine(number, examples=8, reading=reading, **members)


@pytest.mark.usefixtures("_at_once")
@pytest.mark.usefixtures("machine_steps")
def test_the_machine_fills_the_quorum_of_an_adapter(monkeypatch):
    system = adapter("mscs-page", FULL_QUORUM, features=("QuorumChange", "crash"))
    monkeypatch.setattr("clusckpt.stateful.machine.ProcessSystem", lambda *_, **__: system)
    members = {"command": ["adapter"], "reading": "mscs-page"}
    with pytest.raises(RuleBroken) as failure:
        run_machine(phases=[Phase.generate, Phase.shrink], **members)
    steps = [note for note in failure.value.__notes__ if note.startswith("state.")]

    assert "state.perform(event={'call': 'QuorumChange', 'quorum': 'full'})" in steps
    with pytest.raises(RuleBroken):
        exec("\n".join(steps), {"state": type("M", (CheckpointMachine,), members)()})  # noqa: S102
    run_machine(left_out=["QuorumChange"], **members)


@pytest.mark.long
@pytest.mark.usefixtures("_at_once")
@pytest.mark.usefixtures("awkward_data")
def test_a_machine_keeps_to_the_users_own_clusters():
    seen = set()

    def create_system(cluster, registry):
        seen.add(len(cluster.resources))
        return Replicator(cluster, registry)

    own = clusters(dependencies=False).filter(lambda cluster: len(cluster.resources) == 1)
    run_machine(create_system=staticmethod(create_system), cluster=own)

    assert seen == {1}


def test_a_pass_says_that_no_history_ran():
    text = run_machine(create_system=Replicator)

    assert "return a key to an earlier state: a longer run includes them." in text


def test_a_root_that_is_added_after_a_write_shrinks_to_a_root_of_the_cluster():
    added = "Software\\App2"
    move = event_of("move", "G1", "N2")
    write = event_of("set_value", "N1", added, "v", 1)
    addition = event_of("add_checkpoint", "R1", added)

    def fails(program):
        resources = program.start.cluster.resources
        roots = [entry.key for resource in resources for entry in resource.registry_checkpoints]
        is_added = bool(resources) and program.events[:2] == (write, addition)
        return (added in roots or is_added) and move in program.events

    shrunk = shrink_program(Program(start_with(), (write, addition, move)), fails)

    assert shrunk.events == (move,)


def advice_after_shrinking(root, needs):
    calls = (event_of("set_value", "N1", root, "v", 1), event_of("move", "G1", "N2"))

    def fails(program):
        resources = program.start.cluster.resources
        roots = [entry.key for resource in resources for entry in resource.registry_checkpoints]
        keys = [call.key for call in program.events if hasattr(call, "key")]
        is_covered = any(key.startswith((*roots,)) for key in keys)
        return is_covered and any(needs in key for key in keys)

    shrunk = shrink_program(Program(start_with(root), calls), fails)
    return re.findall('"(.+?)"', "".join(exclusion_advice(shrunk.start, shrunk.events)))


@pytest.mark.parametrize(
    ("root", "needs", "kinds"),
    [
        ("Software\\Größe\\製品", "", []),
        ("Software\\Acme Ltd.\\Payroll 2.1 (x64)", "", []),
        ("Software\\Größe\\製品", "製", ["non-ascii-names"]),
        ("Software\\App\\é/a", "/", ["punctuation-in-names"]),
    ],
)
def test_only_an_exclusion_that_the_failure_needs_is_advised(root, needs, kinds):
    assert advice_after_shrinking(root, needs) == kinds
