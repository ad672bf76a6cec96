"""Run the programs for duties and shapes, and leave out only the shapes that a system refuses."""

from collections.abc import Callable, Collection
from typing import Final

from clusckpt.testkit.conformance.execution.checked_run import Execution
from clusckpt.testkit.conformance.generators.duty_programs import (
    Pairing,
    duty_program,
    selected_pairings,
)
from clusckpt.testkit.conformance.generators.shapes import (
    Shape,
    Shapes,
    possible_shapes,
    shown_shapes,
    start_with,
)
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.conformance.suites.result import Plan
from clusckpt_spec.formats.adapter import Capabilities

MAX_FAULTS_IN_A_ROW: Final = 2
"""So many faults end these programs, but not the run: a broken cluster should get few calls."""


def run_duty_programs(
    run: Callable[[Program], Execution | None],
    capabilities: Capabilities,
    operations: Collection[str],
    plan: Plan,
) -> Shapes:
    """Return the shapes that were tested. `run` returns None for a program that it has not run."""
    tested: set[Shape] = set()
    waits = not all(reading.captures_immediately for reading in plan.readings)
    pending = [*selected_pairings(operations, plan.rules)]
    faults = 0
    while pending and faults < MAX_FAULTS_IN_A_ROW:
        shapes, duties = pending.pop(0)
        shapes = possible_shapes(shapes, operations, capabilities.nodes)
        if not shapes:
            continue
        start = start_with(shapes, capabilities.nodes, capabilities.platform or "x64")
        program = duty_program(Pairing(shapes, duties), start, operations, waits=waits)
        if (execution := run(program)) is None:
            continue
        faults = faults + 1 if execution.fault else 0
        shown = shown_shapes(shapes, plan.sandbox.confine(program).start, execution)
        if shown == shapes:
            tested |= shown
        elif shown:  # What was refused may have spoilt the others.
            pending.insert(0, Pairing(shown, duties))
        elif len(shapes) > 1:
            pending[:0] = (Pairing(frozenset({shape}), duties) for shape in sorted(shapes))
    return frozenset(tested)
