"""Compare the model and the system in both directions, on every reachable state of a scope."""

from collections import defaultdict
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from clusckpt.core.rules import Rulebook
from clusckpt.core.state import ClusterState
from clusckpt.core.steps import Outcome, step
from clusckpt.testkit.systems.model import Behaviour
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.scope import FiniteScope
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.system.compiler import Concrete, Instance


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

    successors: Mapping[Concrete, frozenset[Concrete]]
    """The successors of each reachable state."""
    done: frozenset[tuple[Concrete, Instance]]
    """Each action instance that the model executed, with its pre-state."""


def reached(scope: FiniteScope) -> Reached:
    """Explore the model in a scope in which it agrees with the transition system."""
    explorer = _Explorer(scope, scope.rules)
    explorer.explore()
    successors = {state: frozenset(targets) for state, targets in explorer.reached.items()}
    return Reached(successors, frozenset(explorer.done))


def compare(
    carrier: FiniteScope,
    rules: Rulebook | None = None,
    progress: Callable[[int], None] = lambda _: None,
    behaviour: Behaviour = step,
) -> Comparison:
    """Explore the model in a finite scope and compare each step with the transition system.

    Args:
        carrier: the finite scope, which also selects the reading.
        rules: a replacement rulebook for the model, to test that a planted bug is detected.
        progress: called with the number of states found so far.
        behaviour: a replacement for the model's step function, for bugs outside the rulebook.
    """
    return _Explorer(carrier, rules or carrier.rules, progress, behaviour).compare()


def explained(
    abstraction: Abstraction,
    before: ClusterState,
    outcome: Outcome,
    done: Callable[[tuple[Concrete, Instance]], None] = lambda _: None,
) -> tuple[Concrete, str]:
    """Replay the moves of a model outcome on the transition system.

    Return the state reached and the reason why it does not match the outcome, or "" if it matches.
    `done` is called with the pre-state and instance of each system step.
    """
    current = abstraction.state(before)
    for instance in [action for move in outcome.moves for action in abstraction.instances(move)]:
        successor = abstraction.scope.program.step(current, instance)
        if successor is None:
            return current, f"the transition system does not allow {instance}"
        done((current, instance))
        current = successor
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
        self.scope, self.rules, self.progress = scope, rules, progress
        self.behaviour = behaviour
        self.abstraction = Abstraction(scope)
        self.reached: dict[Concrete, set[Concrete]] = defaultdict(set)
        self.done: set[tuple[Concrete, Instance]] = set()
        self.model_steps = 0

    def compare(self) -> Comparison:
        """Check model steps during the search, and system steps once all states are known."""
        model_states, forward = self.explore()
        system_steps, backward = (0, None)
        if forward is None and not self.scope.only_forward:
            system_steps, backward = self._backward()
        return Comparison(
            model_states, len(self.reached), self.model_steps, system_steps, forward or backward
        )

    def explore(self) -> tuple[int, Disagreement | None]:
        """Return the number of model states, and the first model step that the system rejects."""
        seen, stack = {self.scope.start}, [self.scope.start]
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
        successors = self.reached[before]
        for event in self.scope.events:
            for outcome in self.behaviour(state, event, self.rules):
                self.model_steps += 1
                after, reason = explained(self.abstraction, state, outcome, self.done.add)
                if reason:
                    return Disagreement(event, None, before, after, reason)
                successors.add(after)
                if outcome.state not in seen:
                    seen.add(outcome.state)
                    stack.append(outcome.state)
        return None

    def _backward(self) -> tuple[int, Disagreement | None]:
        """Check that every system step is the outcome of an event in a matching model state."""
        steps = 0
        missing = self.scope.missing_actions
        for before, successors in self.reached.items():
            for instance, after in self.scope.program.steps(before):
                if instance[0] in missing:
                    continue
                steps += 1
                if after not in successors:
                    reason = "the reference model has no event for this step"
                    return steps, Disagreement(None, instance, before, after, reason)
        return steps, None
