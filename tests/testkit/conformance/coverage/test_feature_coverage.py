"""Test how a run reports its coverage, interruptions and capabilities that were never provided."""

import pytest
from msgspec.structs import replace

from clusckpt.oracle import VerdictKind
from clusckpt.testkit.conformance import Budget, Plan, report, run
from clusckpt.testkit.conformance.execution.calls import execute
from clusckpt.testkit.conformance.generators.clusters import application_names
from clusckpt.testkit.conformance.programs.contents import sample_tree
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.reports.text import text
from clusckpt.testkit.conformance.suites.feature_coverage import COVERAGE_ITEMS, covered_items
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt.testkit.systems.system import Fault, FaultKind, SystemFault
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats.adapter import Answer, ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    OnlineClusterResource,
)
from clusckpt_spec.readings import WINDOWS_OBSERVED

ROOT = application_names("App").roots[0]
START = ResetParams(
    Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G"),),
        (Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(ROOT),)),),
    ),
    {"N1": sample_tree(ROOT, is_large=True)},
)


class Promising(ModelSystem):
    """The model, which declares a call that it then rejects."""

    def __init__(self, refused: type[AnyEvent]) -> None:
        """Store the call to reject."""
        super().__init__(WINDOWS_OBSERVED)
        self._refused = refused

    def call(self, event: AnyEvent) -> Answer:
        """Reject that call, and execute all others."""
        if isinstance(event, self._refused):
            raise SystemFault(Fault(FaultKind.UNSUPPORTED, "call", "error", "mend it"))
        return super().call(event)


def test_data_under_a_root_is_covered_only_after_its_restore() -> None:
    """A tree with every kind of data covers them all once it is observed on another node."""
    data = {kind for kind in COVERAGE_ITEMS if kind.group == "data"}
    system = ModelSystem(WINDOWS_OBSERVED)
    black_box = replace(system.initialize(), observes=("registry",))
    program = Program(START, (OnlineClusterResource("R"), MoveClusterGroup("G", "N2")))
    lines = execute(system, black_box, program, [rulebook(WINDOWS_OBSERVED)]).trace.lines

    assert data <= covered_items(START, lines)
    assert not covered_items(START, lines[:1])


def test_interrupt_gives_a_partial_report() -> None:
    """The report notes the interruption and keeps the readings refuted so far."""

    def interrupted(programs: int) -> None:
        if programs == 8:
            raise KeyboardInterrupt

    system = ModelSystem(WINDOWS_OBSERVED)
    result = run(system, system.initialize(), Plan(), interrupted)
    lines = text(report(result), coverage=True)

    assert (result.programs, result.verdict) == (8, VerdictKind.UNDECIDED)
    assert result.consistent == ("windows-observed",)
    assert any(line.startswith("  interrupted before the budget was used up") for line in lines)


@pytest.mark.long
@pytest.mark.parametrize(
    ("system", "missing"),
    [
        (Promising(MoveClusterGroup), ["MoveClusterGroup"]),
        (Promising(ClusterResourceControl), ["ClusterResourceControl"]),
        (ModelSystem(WINDOWS_OBSERVED), []),
    ],
)
def test_declared_call_that_always_fails_gives_undecided(
    system: ModelSystem, missing: list[str]
) -> None:
    """A call listed in the capabilities must be accepted at least once."""
    result = run(system, system.initialize(), Plan(budget=Budget(24)))

    assert result.verdict is (VerdictKind.UNDECIDED if missing else VerdictKind.CONFORMS)
    assert [one.fault.method for one in result.faults] == missing
