"""Prove completeness of the collision theorem: one schedule loses data for any conflict.

Each state of the schedule has its own symbols, related to the previous state by the action's
clause. The solver proves that each step is enabled and that the last state meets the goal, for
arbitrary resources, roots, key and node, and registries of any size.
"""

from collections.abc import Iterator
from functools import cached_property
from itertools import chain

from z3 import Not

from clusckpt_proofs.proving.obligation import Kind, Obligation
from clusckpt_proofs.proving.unbounded import proof
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Transition, equalities
from clusckpt_spec.system.collision import COLLISION_RULE, MOVERS, Collision
from clusckpt_spec.system.state import State
from clusckpt_spec.system.symbols import declare, unbounded
from clusckpt_spec.system.system import Specification
from clusckpt_spec.system.terms import Term


def schedule_obligations(specification: Specification, reading: Reading) -> Iterator[Obligation]:
    """Yield the obligations of the schedule, for each choice of resources that must move first."""
    if specification is CHECKPOINTS:
        for movers in MOVERS:
            yield from _ScheduleProof(Collision(reading, unbounded(), movers)).obligations()


class _ScheduleProof:
    """The collision schedule for one case, unrolled over symbolic states."""

    def __init__(self, collision: Collision) -> None:
        self.collision = collision
        case = "_and_".join(collision.movers) or "nobody"
        self.prefix = f"{collision.reading.name}/{CHECKPOINTS.name}/collision/{case}_moves"

    def obligations(self) -> Iterator[Obligation]:
        """Yield one obligation for each step's guard and one for each part of the goal."""
        for number, planned in enumerate(self.collision.schedule):
            yield self._proof(f"step_{number + 1}_{planned.action.name}", number)
        for part in self.collision.goal(self.states[0], self.states[-1]):
            yield self._proof(part.replace(" ", "_"), len(self.collision.schedule), part)

    @cached_property
    def states(self) -> list[State]:
        """The symbols of each state. Those of the first state have no suffix."""
        sorts = self.collision.sorts
        reading = self.collision.reading
        numbers = range(len(self.collision.schedule) + 1)
        return [declare(State, sorts, reading, f"_{index}" if index else "") for index in numbers]

    @cached_property
    def steps(self) -> list[Transition]:
        """The clause of each step, applied to its pre-state."""
        elements = self.collision.elements
        return [
            planned.action.clause(state, *(elements[name] for name in planned.arguments))
            for planned, state in zip(self.collision.schedule, self.states, strict=False)
        ]

    @cached_property
    def transitions(self) -> list[list[Term]]:
        """The guard and the update equations of each step."""
        pairs = zip(self.steps, self.states[1:], strict=True)
        return [[step.guard, *equalities(step.after, after)] for step, after in pairs]

    def _proof(self, name: str, number: int, part: str | None = None) -> Obligation:
        """Return the obligation that step `number` is enabled, or that `part` of the goal holds."""

        def refutation() -> list[Term]:
            if part is None:
                return [*self._unrolled(number), Not(self.steps[number].guard)]
            goal = self.collision.goal(self.states[0], self.states[-1])
            return [*self._unrolled(number), Not(goal[part])]

        return proof(f"{self.prefix}/{name}", Kind.COLLISION, (COLLISION_RULE,), refutation)

    @cached_property
    def start(self) -> list[Term]:
        """The axioms and the assumptions about the first state."""
        first = self.states[0]
        return [
            *CHECKPOINTS.axioms(first).values(),
            *CHECKPOINTS.initial(first).values(),
            *self.collision.premises(first).values(),
        ]

    def _unrolled(self, number: int) -> list[Term]:
        """Return the start conditions and the first `number` transitions."""
        return [*self.start, *chain.from_iterable(self.transitions[:number])]
