"""Prove liveness under weak fairness, for any cluster size, with Lamport's rule WF1.

The solver proves the three premises of the rule: the helpful action is enabled while the waiting
condition holds, no action ends the waiting without reaching the goal, and the helpful action
reaches the goal. That the goal is eventually reached follows from the rule, not from the solver.
"""

from collections.abc import Iterator

from z3 import Not, Or

from clusckpt_proofs.proving.obligation import Kind, Obligation, Refutation
from clusckpt_proofs.proving.unbounded import proof
from clusckpt_spec.readings import Reading
from clusckpt_spec.system.checkpoints import CHECKPOINTS
from clusckpt_spec.system.clause import Action, Transition, equalities
from clusckpt_spec.system.progress import PROGRESS, Progress
from clusckpt_spec.system.symbols import unbounded
from clusckpt_spec.system.system import Specification, TransitionSystem
from clusckpt_spec.system.termination import termination_goals
from clusckpt_spec.system.terms import Term


def progress_obligations(specification: Specification, reading: Reading) -> Iterator[Obligation]:
    """Yield the obligations of every liveness property that a reading claims."""
    if specification is CHECKPOINTS:
        system = TransitionSystem(specification, reading, unbounded())
        for progress in PROGRESS:
            if progress.when(reading):
                yield from wf1_obligations(system, progress)
        yield from termination_obligations(system)


def termination_obligations(system: TransitionSystem) -> Iterator[Obligation]:
    """Yield the premises of the properties that are proved with a ranking function."""
    prefix = f"{system.reading.name}/{system.specification.name}/progress"
    for name, rules, refutation in termination_goals(system):
        yield proof(f"{prefix}/{name}", Kind.PROGRESS, rules, refutation)


def wf1_obligations(system: TransitionSystem, progress: Progress) -> Iterator[Obligation]:
    """Yield the WF1 premises of one liveness property: enabled, reached and stable."""
    yield from _LivenessProof(system, progress).obligations()


class _LivenessProof:
    """The WF1 premises of one liveness property, for arbitrary values of its variables."""

    def __init__(self, system: TransitionSystem, progress: Progress) -> None:
        self.system = system
        self.progress = progress
        self.elements = progress.elements(system.before)
        self.prefix = f"{system.reading.name}/{system.specification.name}/progress/{progress.name}"

    def obligations(self) -> Iterator[Obligation]:
        """Yield `enabled`, `reached`, and one `stable` obligation for each action."""
        yield self._obligation("enabled", self._enabled)
        yield self._obligation("reached", self._reached)
        for action in self.system.specification.actions_under(self.system.reading):
            yield self._stable(action)

    def _obligation(self, name: str, refutation: Refutation) -> Obligation:
        return proof(f"{self.prefix}/{name}", Kind.PROGRESS, self.progress.rules, refutation)

    def _assumptions(self) -> list[Term]:
        waiting = self.progress.waiting(self.system.before, *self.elements)
        return [*self.system.axioms.values(), self.system.invariant, waiting]

    def _helpful_step(self) -> Transition:
        helpful = self.progress.helpful
        return helpful.clause(self.system.before, *self.elements[: len(helpful.parameters)])

    def _enabled(self) -> list[Term]:
        return [*self._assumptions(), Not(self._helpful_step().guard)]

    def _reached(self) -> list[Term]:
        step = self._helpful_step()
        after = self.system.after
        transition = [step.guard, *equalities(step.after, after)]
        return [*self._assumptions(), *transition, Not(self.progress.goal(after, *self.elements))]

    def _stable(self, action: Action) -> Obligation:
        def refutation() -> list[Term]:
            after = self.system.after
            still_waiting = self.progress.waiting(after, *self.elements)
            stable = Or(still_waiting, self.progress.goal(after, *self.elements))
            return [*self._assumptions(), self.system.relations[action.name], Not(stable)]

        return self._obligation(f"stable/{action.name}", refutation)
