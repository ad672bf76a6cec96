"""A machine whose `cluster` is a strategy, and what a machine prints about a failure."""

import subprocess
import sys
from collections import Counter

import pytest
from hypothesis import Phase, Verbosity, settings
from hypothesis.stateful import run_state_machine_as_test
from hypothesis.strategies import just
from msgspec.structs import replace

from clusckpt.stateful import RuleBroken, clusters
from clusckpt.stateful.coverage import UNREPORTED, Coverage
from clusckpt.stateful.starts import DEFAULT_CLUSTER
from clusckpt.testkit.conformance.generators.clusters import WALK_LAYOUTS
from clusckpt_spec.formats.cluster import Group, Resource
from tests.support.model.machines import bounded
from tests.support.stateful.drawn_clusters import check_own_rules, drawing
from tests.support.stateful.replicators import Replicator, machine_for

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")


class FirstRootOnly(Replicator):
    """Passes on the default cluster."""

    def roots(self, name):
        """Forget the other roots."""
        return super().roots(name)[:1]


@pytest.mark.long
def test_examples_spread_over_the_layouts(monkeypatch):
    """Only the examples that count are measured, not the skipped mutations."""
    seen = []
    monkeypatch.setattr(Coverage, "add", lambda _, cluster, __: seen.append(cluster))
    run_state_machine_as_test(drawing(Replicator), settings=bounded(100, 3))
    UNREPORTED.clear()
    layouts = Counter(cluster.resources for cluster in seen)

    assert len(layouts) >= len({*map(str, WALK_LAYOUTS)}) - 2
    assert max(layouts.values()) <= 45
    assert sum(len(cluster.nodes) == 3 for cluster in seen) >= 45


@pytest.mark.usefixtures("machine_steps")
def test_the_printed_cluster_can_be_pasted():
    """It is shrunk, and needs no import."""
    machine = drawing(FirstRootOnly)
    with pytest.raises(RuleBroken) as failure:
        run_state_machine_as_test(machine, settings=bounded(100, 8))
    steps = [note for note in failure.value.__notes__ if note.startswith("state")]

    assert steps[1].startswith("state.reset(cluster={")
    assert steps[1].count("'group':") == 1  # of three resources
    with pytest.raises(RuleBroken, match=failure.value.rule):
        exec("\n".join(steps), {"Machine": machine})  # noqa: S102


def test_a_machine_constructed_by_hand_has_the_simplest_cluster():
    """That is a value of the strategy, and not the default cluster."""

    class Machine(machine_for(Replicator)):
        cluster = clusters(nodes=3, dependencies=False)

    state = Machine()
    state.online("R1")
    state.move("G1", "N3")

    assert state.cluster.nodes == ("N1", "N2", "N3")


def test_own_rules_see_the_drawn_cluster():
    """Hypothesis would otherwise run `@initialize` rules in any order."""
    assert len(check_own_rules()) > 3


def test_the_counterexample_names_the_dependency():
    """The example replicator does not start providers."""
    state = machine_for(Replicator)()
    dependent = Resource("R2", "G1", dependencies=("R1",))
    state.reset(replace(state.cluster, resources=(*state.cluster.resources, dependent)))
    state.set_value("N1", state.roots[0], "Port", 1)

    with pytest.raises(RuleBroken) as failure:
        state.online("R2")
    assert "(OnlineClusterResource); R2 depends on R1\n" in str(failure.value)
    assert "online('R2') must start R1 first" in str(failure.value)
    assert str(failure.value).endswith("use clusters(dependencies=False).")


class WithDependencies(Replicator):
    """Supports dependencies and possible owners as the how-to describes."""

    def online(self, resource):
        """Start the providers first."""
        for provider in self.resources[resource].dependencies:
            self.online(provider)
        super().online(resource)

    def offline(self, resource):
        """Stop the dependents first."""
        for other in self.resources.values():
            if resource in other.dependencies:
                self.offline(other.name)
        super().offline(resource)

    def move(self, group, node):
        """Move only to a possible owner."""
        members = [entry for entry in self.resources.values() if entry.group == group]
        if all(node in (entry.possible_owners or [node]) for entry in members):
            super().move(group, node)


@pytest.mark.long
@pytest.mark.parametrize("examples", [15, 40])
def test_a_class_that_supports_dependencies_passes(examples):
    """It gets every kind of cluster."""
    machine = type("Machine", (machine_for(WithDependencies),), {"cluster": clusters()})

    run_state_machine_as_test(machine, settings=bounded(examples, 12))


@pytest.mark.long
def test_shrinking_is_announced_once_despite_capture(tmp_path):
    """Captured output would be in the report on stdout. Two of the three runs print no notice."""
    (tmp_path / "test_it.py").write_text(
        f"import sys\nsys.path[:] = {sys.path!r}\n"
        f"from {__name__} import fail_three_times as test_it\n"
    )
    command = [sys.executable, "-m", "pytest", "-q", "test_it.py"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)  # noqa: S603

    assert done.returncode == 0, done.stdout
    assert done.stderr.count("Machine: found a violation of CKPT-") == 1


class LosesWrites(Replicator):
    """Fails at its first write."""

    def set_value(self, *_):
        """Write nothing."""


def fail_three_times():
    """Find a bug with shrinking, without it, and quietly."""
    machine = type("Machine", (machine_for(LosesWrites),), {"max_shrinks": 5})
    for changes in ({}, {"phases": [Phase.generate]}, {"verbosity": Verbosity.quiet}):
        with pytest.raises(RuleBroken):
            run_state_machine_as_test(machine, settings=settings(bounded(100, 4), **changes))


@pytest.mark.long(keep=["False"])
@pytest.mark.parametrize("is_drawn", [False, True])
def test_a_cluster_may_spell_its_names_in_any_case(is_drawn):
    resource = replace(DEFAULT_CLUSTER.resources[0], group="g1", possible_owners=("n1", "n2", "n3"))
    nodes, groups = ("N1", "N2", "N3"), (Group("G1", "n1"),)
    given = replace(DEFAULT_CLUSTER, nodes=nodes, groups=groups, resources=(resource,))

    class Machine(machine_for(Replicator)):
        cluster = just(given) if is_drawn else given

    run_state_machine_as_test(Machine, settings=bounded(7, 3))

    assert Machine().cluster.resources[0].group == "G1"
