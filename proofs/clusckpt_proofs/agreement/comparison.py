"""Compare the model and the system in both directions, on every reachable state of a scope."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from clusckpt.testkit.systems.model import Behaviour
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.calls import CallAbstraction, CallScope
from clusckpt_proofs.agreement.containers import ContainerAbstraction, ContainerScope
from clusckpt_proofs.agreement.lists import ListAbstraction, ListScope
from clusckpt_proofs.agreement.scope import FiniteScope
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.system.compiler import Concrete, Instance

Step = tuple[Concrete, Instance]
"""An action instance with its pre-state."""

_RENAMED = frozenset({"write", "fail_restore"})
"""The actions whose post-state the model may reach with other arguments.

The model creates a key before it sets a value, and names only the first key that blocks a restore.
"""

_ABSTRACTIONS: Mapping[type[FiniteScope], type[Abstraction]] = {
    FiniteScope: Abstraction,
    ListScope: ListAbstraction,
    ContainerScope: ContainerAbstraction,
    CallScope: CallAbstraction,
}


@dataclass(frozen=True)
class Disagreement:
    """A step that only one of the reference model and the transition system allows."""

    event: AnyEvent | None
    instance: Instance | None
    before: Concrete
    after: Concrete
    reason: str


@dataclass(frozen=True)
class Comparison:
    """The result of an exhaustive comparison. Tests assert the exact counts."""

    model_states: int
    system_states: int
    model_steps: int
    system_steps: int
    disagreement: Disagreement | None


@dataclass(frozen=True)
class Reached:
    """The reachable state graph of the model, as states and actions of the transition system."""

    abstraction: Abstraction
    successors: dict[Concrete, set[Concrete]] = field(default_factory=dict)
    """The successors of each reachable state."""
    done: set[Step] = field(default_factory=set)
    """The steps that the model executed."""
    last: set[Step] = field(default_factory=set)
    """The steps that ended an outcome, so that their post-state was compared with the model."""

    def allows(self, before: Concrete, instance: Instance, after: Concrete) -> bool:
        """Return whether the model has a step of the system from a reachable state."""
        is_renamed = instance[0] in _RENAMED and after in self.successors[before]
        return is_renamed or (before, instance) in self.done


def reached(scope: FiniteScope) -> Reached:
    """Explore the model in a scope in which it agrees with the transition system."""
    explorer = _Explorer(scope, scope.rules)
    explorer.explore()
    return explorer.reached


def compare(
    scope: FiniteScope,
    rules: Rulebook | None = None,
    progress: Callable[[int], None] = lambda _: None,
    behaviour: Behaviour = step,
) -> Comparison:
    """Explore the model in a finite scope and compare each step with the transition system.

    Args:
        scope: the finite scope, which also selects the reading.
        rules: a replacement rulebook for the model, to test that a planted bug is detected.
        progress: called with the number of states found so far.
        behaviour: a replacement for the model's step function, for bugs outside the rulebook.
    """
    return _Explorer(scope, rules or scope.rules, progress, behaviour).compare()


def explained(
    abstraction: Abstraction,
    before: ClusterState,
    outcome: Outcome,
    done: Callable[[Step], None] = lambda _: None,
    event: AnyEvent | None = None,
) -> tuple[Concrete, str]:
    """Replay the moves of a model outcome on the transition system.

    Return the state reached and the reason why it does not match the outcome, or "" if it matches.
    `done` is called with the pre-state and instance of each system step. `lists`, `containers` and
    `calls` need the `event`, because they have actions for which the model logs no move.
    """
    current = abstraction.state(before)
    for instance in abstraction.steps(before, event, outcome):
        successor = abstraction.scope.program.step(current, instance)
        if successor is None:
            return current, f"the transition system does not allow {instance}"
        if not abstraction.returns(current, instance, outcome):
            return current, f"the transition system returns other names for {instance}"
        done((current, instance))
        current = abstraction.canonical(successor)
    if current != abstraction.state(outcome.state):
        return current, "the transition system reaches a different state"
    return current, ""


class _Explorer:
    """A depth-first search of the model's states that checks each step against the system."""

    def __init__(
        self,
        scope: FiniteScope,
        rules: Rulebook,
        progress: Callable[[int], None] = lambda _: None,
        behaviour: Behaviour = step,
    ) -> None:
        self.scope = scope
        self.rules = rules
        self.progress = progress
        self.behaviour = behaviour
        self.abstraction = _ABSTRACTIONS[type(scope)](scope)
        self.reached = Reached(self.abstraction)
        self.model_steps = 0

    def compare(self) -> Comparison:
        """Check model steps during the search, and system steps once all states are known."""
        model_states, forward = self.explore()
        system_steps = 0
        backward = None
        if forward is None and not self.scope.only_forward:
            system_steps, backward = self._backward()
        states = model_states, len(self.reached.successors)
        return Comparison(*states, self.model_steps, system_steps, forward or backward)

    def explore(self) -> tuple[int, Disagreement | None]:
        """Return the number of model states, and the first model step that the system rejects."""
        seen = {self.scope.start}
        stack = [self.scope.start]
        disagreement = None
        while stack and disagreement is None:
            state = stack.pop()
            self.progress(len(seen))
            disagreement = self._forward(state, seen, stack)
        return len(seen), disagreement

    def _forward(
        self, state: ClusterState, seen: set[ClusterState], stack: list[ClusterState]
    ) -> Disagreement | None:
        """Check that every outcome of every event in `state` is a run of the system."""
        before = self.abstraction.state(state)
        successors = self.reached.successors.setdefault(before, set())
        for event in self.scope.events:
            for outcome in self.behaviour(state, event, self.rules):
                self.model_steps += 1
                taken: list[Step] = []
                after, reason = explained(self.abstraction, state, outcome, taken.append, event)
                if reason:
                    return Disagreement(event, None, before, after, reason)
                successors.add(after)
                self.reached.done.update(taken)
                self.reached.last.update(taken[-1:])
                if outcome.state not in seen:
                    seen.add(outcome.state)
                    stack.append(outcome.state)
        return None

    def _backward(self) -> tuple[int, Disagreement | None]:
        """Check that every system step is the outcome of an event in a matching model state."""
        steps = 0
        missing = self.scope.missing_actions
        for before in self.reached.successors:
            for instance, after in self.scope.program.steps(before):
                if instance[0] in missing:
                    continue
                steps += 1
                if not self.reached.allows(before, instance, after):
                    reason = "the reference model has no event for this step"
                    return steps, Disagreement(None, instance, before, after, reason)
        return steps, None
