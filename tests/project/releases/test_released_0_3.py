"""Programs and stored files from version 0.3.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import sys
from pathlib import Path

import pytest
from hypothesis import Phase, given, settings
from hypothesis import strategies as st
from hypothesis.stateful import initialize, invariant, rule, run_state_machine_as_test
from msgspec.structs import replace

import clusckpt
from clusckpt.stateful import CheckpointMachine, RuleBroken, clusters, events, registry_trees
from clusckpt_proofs import check_invariant
from clusckpt_proofs.queries import Bounds, QueryVerdict, State, load_queries
from clusckpt_spec.formats.events import Event, RegSetValueEx
from tests.support.releases.released import (  # noqa: F401 - a fixture
    FILES,
    RELEASED,
    STATUSES,
    Forgetful,
    Replicator,
    documents,
    folder,
    has_all,
    in_folder,
    logged_adapter,
    resume_quick_run,
    run,
)

ROOT = "Software\\App"
OPTIONAL = "delete_value delete_key wait fail crash join add_checkpoint remove_checkpoint"
SYMBOLS = """up status owner possible under registry checkpoint stored copy snapshot dirty restored
backed_up backup_stored backup_copy alone origin absent empty"""
"""The symbols that the how-to on invariant queries lists."""


class Machine(CheckpointMachine):
    """The machine of the how-to."""

    def create_system(self, cluster, registry):
        """Return the released example."""
        return Replicator(cluster, registry)


def test_machine_defaults():
    cluster = CheckpointMachine.cluster
    (resource,) = cluster.resources

    assert cluster.nodes == ("N1", "N2")
    assert [(group.name, group.owner) for group in cluster.groups] == [("G1", "N1")]
    assert (resource.name, resource.group) == ("R1", "G1")
    assert [root.key for root in resource.registry_checkpoints] == [ROOT]
    assert getattr(Machine.reading, "name", Machine.reading) == "windows-observed"
    assert isinstance(Machine.values, st.SearchStrategy)
    assert (tuple(Machine.left_out), tuple(Machine.command), Machine.key_prefix) == ((), (), None)


def test_printed_steps_still_run():
    """Each operation takes the keywords that a reproduction has, and calls the system's method."""
    calls = []

    class Recorder(Replicator):
        """Records the optional operations. The steps below give none of them a visible effect."""

    for name in OPTIONAL.split():
        setattr(Recorder, name, lambda _, *arguments, name=name: calls.append((name, *arguments)))

    class Recording(CheckpointMachine):
        def create_system(self, cluster, registry):
            return Recorder(cluster, registry)

    state = Recording()
    state.online(resource="R1")
    state.set_value(key=ROOT, name="Port", node="N1", value=2)
    state.perform(RegSetValueEx("N1", ROOT, "Mode", "text"))
    state.move(group="G1", node="N2")
    moved = dict(state.system.read_key("N2", ROOT))
    state.delete_value(key=ROOT, name="Absent", node="N2")
    state.delete_key(node="N2", subkey=f"{ROOT}\\Sub")
    state.wait()
    state.crash(node="N1")
    state.join(node="N1")
    state.offline(resource="R1")
    running = set(state.system.running)
    state.remove_checkpoint(resource="R1", root=ROOT)
    state.add_checkpoint(resource="R1", root=ROOT)
    state.online(resource="R1")
    state.fail(resource="R1")
    state.teardown()

    assert (moved, running) == ({"port": 2, "mode": "text"}, set())
    assert calls == [
        ("delete_value", "N2", ROOT, "Absent"),
        ("delete_key", "N2", f"{ROOT}\\Sub"),
        ("wait",),
        ("crash", "N1"),
        ("join", "N1"),
        ("remove_checkpoint", "R1", ROOT),
        ("add_checkpoint", "R1", ROOT),
        ("fail", "R1"),
    ]


def test_machine_attributes():
    """A machine lists the names in its cluster and the operations that the system lacks."""
    state = Machine()
    state.teardown()

    assert (state.nodes, state.groups, state.resources) == (("N1", "N2"), ("G1",), ("R1",))
    assert state.roots == (ROOT,)
    assert f"{ROOT}\\Sub" in state.subkeys
    assert {*state.roots, *state.subkeys} <= set(state.keys)
    assert {"wait", "crash"} <= set(state.left_out)
    assert "move" not in state.left_out


def test_machine_raises_rule_broken():

    class Buggy(CheckpointMachine):
        def create_system(self, cluster, registry):
            return Forgetful(cluster, registry)

    state = Buggy()
    state.online(resource="R1")
    with pytest.raises(RuleBroken) as broken:
        state.move(group="G1", node="N2")
    state.teardown()

    assert broken.value.rule == "CKPT-RESTORE-BEFORE-ONLINE"


@pytest.mark.filterwarnings("ignore::UserWarning")  # the example has no `wait`
def test_customized_machine_passes():
    """A subclass can set the attributes, vary the cluster, and add rules and invariants."""
    seen = set()

    class Customized(Machine):
        reading = "windows-observed"
        values = st.just(7)
        left_out = ("offline",)

        @initialize(cluster=clusters(nodes=2))
        def vary(self, cluster):
            # The example supports neither restricted owners nor dependencies.
            resource = replace(cluster.resources[0], possible_owners=None, dependencies=())
            self.reset(replace(cluster, resources=(resource,)))

        @rule()
        def write_port(self):
            self.set_value(self.nodes[0], self.roots[0], "Port", 1)
            seen.add("rule")

        @invariant()
        def has_a_system(self):
            seen.add(type(self.system))

    run_state_machine_as_test(
        Customized,
        settings=settings(max_examples=10, stateful_step_count=20, phases=[Phase.generate]),
    )

    assert seen == {"rule", Replicator}


@settings(max_examples=10)
@given(events(CheckpointMachine.cluster), registry_trees([ROOT]))
def test_strategies(event, tree):
    assert isinstance(event, Event)
    assert set(tree) <= {ROOT}


def test_conform_function():
    """`conform` takes a class or a command, and returns the report."""
    passed = clusckpt.conform(Replicator, readings=["windows-observed"], budget=3, seed=1)
    failed = clusckpt.conform(Forgetful, budget=20, key_prefix="Software\\ClusckptTest")
    command = [sys.executable, "-m", "clusckpt.testkit.systems"]
    untested = clusckpt.conform(command, budget=1, require=["CKPT-IN-BACKUP"], timeout=60)

    assert (passed.verdict, passed.seed) == ("conforms", 1)
    assert passed.consistent == ("windows-observed",)
    assert (failed.verdict, bool(failed.findings)) == ("violates", True)
    assert (untested.verdict, untested.required_not_tested) == ("undecided", ("CKPT-IN-BACKUP",))


def test_review_function():
    """`review` takes a cluster or paths, and reports the same findings and failover changes."""
    cluster = clusckpt.load_cluster(RELEASED / "cluster.yaml")
    found = clusckpt.review(cluster, witness=True, fail=["N1"], fail_on="never", reading="kb174070")
    (before,), (then,) = documents(RELEASED / "review.json"), documents(FILES / "review.json")
    now = clusckpt.review(FILES / "cluster.yaml", FILES / "N1.reg", str(FILES / "N2.reg"))

    assert found.status == 0
    assert {finding.fingerprint for finding in found.findings} == {
        finding["fingerprint"] for finding in before["findings"]
    }
    assert {advice.fingerprint for advice in now.advice} >= {
        advice["fingerprint"] for advice in then["advice"]
    }
    assert [(move.target, [change.key for change in move.changes]) for move in now.failovers] == [
        (move["target"], [change["key"] for change in move["changes"]])
        for move in then["failovers"]
    ]


def test_graph_attributes_and_state_accessors():
    graph = clusckpt.collision_graph(clusckpt.load_cluster(FILES / "cluster.yaml"))
    vertices = {data["name"]: data for _, data in graph.nodes(data=True)}
    state = clusckpt.initial_state(clusckpt.load_trace(FILES / "trace.jsonl").header)
    key = "Software\\Acme"

    assert has_all(vertices, {"N1": {"kind": "node"}, key: {"kind": "registry key"}})
    assert has_all(vertices["SQL"], {"kind": "resource", "group": "G", "hosts_known": True})
    assert {name for *_, name in graph.edges(data="relation")} == {"may run on", "checkpoints"}
    assert (state.owner("r"), state.resource_state("r")) == ("N1", "Offline")
    assert state.registry("n1")[key] == state.stored_copy("r", key)[key] == {"Port": 1}


@in_folder
def test_prove_invariant_keeps_its_verdicts_and_fields():
    """A stored file of queries gets the same verdicts, JSON fields and counterexample files."""
    status = run(
        "clusckpt prove --invariant 0.3.0/questions.py --reading mscs-page --scope 2 2 2 --steps 1"
        " --timeout 60 --counterexamples found --format json --output now.json"
    )
    (now,), (then,) = documents(Path("now.json")), documents(FILES / "queries.json")
    exact = [{name: old[name] for name in ("name", "reading", "verdict", "trace")} for old in then]

    assert status == 1
    assert has_all(now, exact)
    assert all(Path(result["trace"]).is_file() for result in now if result["trace"])
    for new, old in zip(now, then, strict=True):
        assert [name for name in old if type(new.get(name)) is not type(old[name])] == []


def test_query_functions():
    """`check_invariant` returns a result with the documented attributes."""
    proved, violated, *_ = load_queries(FILES / "questions.py")
    bounds = Bounds(nodes=2, steps=1)
    result = check_invariant(violated, "mscs-page", lemmas=[proved], bounds=bounds, timeout=60)

    assert (result.verdict, result.status, bool(result)) == (QueryVerdict.VIOLATED, 1, False)
    assert (result.steps, result.warnings) == (("add_checkpoint",), ())
    assert result.summary
    assert result.counterexample
    assert result.trace.lines
    assert set(SYMBOLS.split()) <= set(State.__annotations__)


@in_folder
@pytest.mark.parametrize("version", [f"0.{minor}.0" for minor in range(3, 10)])
def test_database_program_runs_first(version):
    """A run starts with the program that a release saved with `--database`."""
    (saved,) = documents(RELEASED / version / "database" / "CKPT-CAPTURE-ONLINE.json")
    status = run(f"clusckpt conform --budget 1 --database {version}/database -- {logged_adapter()}")
    _, reset, *requests = documents(Path("requests.jsonl"))
    calls = [
        {"call": request["method"], **request["params"]}
        for request in requests
        if request["method"] != "observe"
    ]

    assert status == 0
    assert has_all(reset["params"], saved["start"])
    assert has_all(calls[: len(saved["events"])], saved["events"])


@pytest.mark.repeated
@in_folder
@pytest.mark.parametrize("verdict", STATUSES)
def test_half_finished_quick_run_resumes(verdict):
    """A `quick/1` run resumes."""
    resume_quick_run(FILES, verdict)
