"""Convert an executed run to the record that is stored in a certificate."""

from collections.abc import Iterable
from dataclasses import asdict
from typing import Literal

from clusckpt_proofs.recheck.records import Run, RunClaim, RunStep, Sizes
from clusckpt_spec.system.compiler import Concrete, Instance, Program


def record_run(
    program: Program,
    state: Concrete,
    schedule: Iterable[Instance],
    shows: RunClaim,
    *,
    start: Literal["initial", "promised"] = "initial",
) -> Run:
    """Return the record of a run from `state`. `shows` states what the run demonstrates.

    `start` is `initial` if the run begins in an initial state, so that all its states are
    reachable. It is `promised` if the first state only satisfies the invariants and may be
    unreachable.
    """
    return Run(
        specification=program.specification.name,
        reading=program.reading.name,
        sizes=Sizes(**asdict(program.scope)),
        rigid=dict(program.rigid),
        state={entry.name: table for entry, table in zip(program.symbols, state, strict=True)},
        start=start,
        steps=tuple(RunStep(action=name, elements=elements) for name, elements in schedule),
        shows=shows,
    )
