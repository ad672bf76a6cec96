"""State machines that check the reference model with monitors and against the specification.

On a failure, both machines report a program of events that can be replayed. Every drawn value is a
small number or a name, so that Hypothesis can shrink the program well.
"""

from collections import Counter
from collections.abc import Callable, Iterator
from dataclasses import replace
from itertools import chain
from typing import get_args

from hypothesis import Phase, seed, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    rule,
    run_state_machine_as_test,
)

from clusckpt_model.names import FoldedPath, fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.rules.capture import local_copy
from clusckpt_model.state import STOPPED, ClusterState
from clusckpt_model.steps import Outcome, internal_events, step
from clusckpt_proofs.agreement import FiniteScope, explained
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from tests.support.model.model_machine import ADDS, ModelMachine, RuleBroken, either, pick
from tests.support.model.strategies import choices, picks
from tests.support.monitors.run import Run

__all__ = ["AgreementMachine", "RuleBroken", "bounded", "check_agreement", "check_model"]

EVENTS_OF: dict[str, tuple[type[AnyEvent], ...]] = {
    "write": get_args(events.RegistryWrite),
    "delete_tree": (events.RegDeleteTree,),
    "add_checkpoint": (events.ClusterResourceControl,),
    "remove_checkpoint": (events.ClusterResourceControl,),
    "begin_online": (events.OnlineClusterResource,),
    "restore": (events.RestoreCheckpoint,),
    "complete_online": (events.DllOnline,),
    "begin_offline": (events.OfflineClusterResource, events.TakeOffline),
    "save": (events.CaptureCheckpoint,),
    "complete_offline": (events.DllOffline,),
    "terminate": (events.DllTerminate, events.OfflineClusterResource),
    "capture": (events.CaptureCheckpoint,),
    "take_snapshot": (events.TakeSnapshot,),
    "store_snapshot": (events.StoreSnapshot,),
    "block": (events.RegOpenKeyEx,),
    "unblock": (events.RegCloseKey,),
    "fail_restore": (events.RestoreCheckpoint,),
    "miss_copy": (events.RestoreCheckpoint,),
    "lose_copy": (events.LoseStoredCopy,),
    "recreate": (events.RecreateCheckpoints,),
    "create": (events.CreateClusterResource,),
    "fail": (events.FailClusterResource,),
    "delete": (events.DeleteClusterResource,),
    "move": (events.MoveClusterGroup, events.FailoverClusterGroup),
    "failover": (events.FailoverClusterGroup,),
    "crash": (events.NodeCrash,),
    "join": (events.NodeJoin,),
    "backup": (events.BackupClusterDatabase,),
    "restore_database": (events.RestoreClusterDatabase,),
}
"""The events of the model that each action of the transition system may stand for."""


def bounded(examples: int, steps: int, *, explain: bool = False) -> settings:
    """Return deterministic settings for the given numbers of runs and steps."""
    phases = [Phase.explicit, Phase.generate, Phase.shrink] + [Phase.explain] * explain
    return settings(
        max_examples=examples,
        stateful_step_count=steps,
        derandomize=True,
        database=None,
        deadline=None,
        print_blob=True,
        report_multiple_bugs=False,
        phases=phases,
    )


_KINDS = (
    *(events.InternalEvent,) * 6,
    *(events.OnlineClusterResource, events.BackupClusterDatabase) * 2,
    *(
        kind
        for kind in get_args(AnyEvent)
        if kind in {*chain(*EVENTS_OF.values())}
        if kind.traits.origin != "service"
    ),
)


def _effects(before: ClusterState, outcome: Outcome) -> Iterator[str]:
    """Yield the actions of an outcome, and which rules changed any data in it."""
    after, actions = outcome.state, {move.action for move in outcome.moves}
    yield from actions
    if "backup" in actions and before.copies:
        yield "backup of a copy"
    for name, resource in after.resources.items():
        node, old = after.owner_of(name), before.resources.get(name)
        for root, entry in resource.checkpoints.items():
            is_captured = {"write", "delete_tree", "capture", "store_snapshot"} & actions
            if is_captured and before.copies.get((name, root)) != after.copies.get((name, root)):
                yield "captured change"
            tree = local_copy(before, node, entry)
            if {"restore", "replicate"} & actions and tree not in (
                None,
                local_copy(after, node, entry),
            ):
                was_here = old and old.state not in STOPPED and before.owner_of(name) == node
                is_own = any(move.arguments[:1] == (name,) for move in outcome.moves)
                yield "overwriting restore"
                yield from ["collision"] if was_here and not is_own else []


class AgreementMachine(RuleBasedStateMachine):
    """Runs the model and the transition system in lockstep, in a scope too large to enumerate."""

    def __init__(self, scope: FiniteScope, rulebook: Rulebook, reached: Counter) -> None:
        """The rulebook applies to the model. `reached` counts what the compared steps did."""
        super().__init__()
        self.scope, self.rulebook, self.abstraction = scope, rulebook, Abstraction(scope)
        self.state, self.reached = scope.start, reached

    @initialize(roots=st.lists(picks, min_size=3, max_size=3))
    def start(self, roots: list[int]) -> None:
        """Bring the resources online with a checkpoint, on different nodes and with other data."""
        scope = self.scope
        for number, (name, root) in enumerate(zip(scope.resource_names, roots, strict=False)):
            self.perform(
                events.MoveClusterGroup(scope.groups[number], pick(scope.node_names, number))
            )
            key = pick(scope.keys, root)
            self.write(fold(name), key, number)
            self.perform(events.ClusterResourceControl(name, ADDS[0].value, key))
            self.perform(events.OnlineClusterResource(name))

    def write(self, resource: str, root: str, number: int) -> None:
        """Change a key at or under a root, on the owner of a resource."""
        writes = [
            event
            for event in self.scope.events
            if isinstance(event, events.RegSetValueEx | events.RegCreateKeyEx)
            if event.node == self.state.owner_of(resource) and event.key.startswith(root)
        ]
        self.perform(pick(writes, number))

    @rule(resource=picks, number=st.integers(0, 20), waits=either)
    def change_settings(self, resource: int, number: int, *, waits: bool) -> None:
        """Write to the checkpointed trees of a resource, which few of all writes do."""
        name = fold(pick(self.scope.resource_names, resource))
        listed = self.state.resources[name].checkpoints if name in self.state.resources else {}
        for root in sorted(entry.given for entry in listed.values()):
            self.write(name, root, number)
            if waits:
                self.perform(events.CaptureCheckpoint(name, root))

    @rule(group=picks, other=picks)
    def bring_together(self, group: int, other: int) -> None:
        """Move a group to the node of another one, where their roots can collide."""
        node = self.state.groups[fold(pick(self.scope.groups, group + other + 1))].owner
        self.perform(events.MoveClusterGroup(pick(self.scope.groups, group), node))

    @rule(kind=st.sampled_from(_KINDS), number=st.integers(0, 10_000), choice=choices)
    def model_moves(self, kind: type[AnyEvent], number: int, choice: int) -> None:
        """Draw the kind first: most events of a scope are writes, or steps that are not enabled."""
        enabled = {*internal_events(self.state, self.rulebook)}
        candidates = [
            event
            for event in self.scope.events
            if isinstance(event, kind) and (event.traits.origin != "service" or event in enabled)
        ]
        if candidates:
            self.perform(pick(candidates, number), choice)

    def perform(self, event: AnyEvent, choice: int = 0) -> None:
        """Check that the transition system allows every outcome of an event."""
        outcomes = sorted(
            step(self.state, event, self.rulebook),
            key=lambda outcome: (outcome.status, -len(outcome.moves)),
        )
        for outcome in outcomes:
            after, reason = explained(self.abstraction, self.state, outcome)

            assert reason == "", f"{event}: {reason}, in {after}"
        self.reached.update(
            {name for outcome in outcomes for name in _effects(self.state, outcome)}
        )
        if outcomes:
            self.state = pick(outcomes, choice).state

    @rule(number=st.integers(0, 10_000))
    def system_moves(self, number: int) -> None:
        """Check that some event of the model matches a step of the transition system.

        The system has no persistent states or targets, so the model may use any. It does not record
        why a key is blocked, although a crash clears only open handles. Scopes in which the
        system allows more than the model are skipped.
        """
        if self.scope.only_forward:
            return
        before = self.abstraction.state(self.state)
        instance, after = pick(list(self.scope.program.steps(before)), number)
        kinds = EVENTS_OF[instance[0]]
        for state in (self.state, *_alike(self.state)):
            for event in self.scope.events:
                for outcome in (
                    step(state, event, self.rulebook) if isinstance(event, kinds) else ()
                ):
                    if self.abstraction.state(outcome.state) == after:
                        self.state = outcome.state
                        return

        message = f"the model has no event for {instance} in {before}"
        raise AssertionError(message)


def check_model(
    begin: Callable[[ClusterState], Run], how: settings, first: int | None = None
) -> None:
    """Run the model machine with `begin`, and raise RuleBroken at the first violation.

    `first` is a seed that gives other runs than the settings alone.
    """

    class Machine(ModelMachine):
        def __init__(self) -> None:
            super().__init__(begin)

    _run(Machine, how, first)


def check_agreement(
    scope: FiniteScope, how: settings, rulebook: Rulebook | None = None, first: int | None = None
) -> Counter:
    """Run the agreement machine, by the scope's rulebook or another. Return what it reached."""
    reached = Counter()

    class Machine(AgreementMachine):
        def __init__(self) -> None:
            super().__init__(scope, rulebook or scope.rules, reached)

    _run(Machine, how, first)
    return reached


def _run(machine: type[RuleBasedStateMachine], how: settings, first: int | None) -> None:
    if first is not None:
        seed(first)(machine)
    run_state_machine_as_test(machine, settings=how)


def _unwanted(state: ClusterState) -> ClusterState:
    """Return the same state, except that no group is moving and no stopped resource is wanted."""
    for group in state.groups:
        state = state.with_target(group, None)
    for name, resource in state.resources.items():
        if resource.state in STOPPED:
            state = state.with_resource(name, replace(resource, persistent_online=False))
    return state


def _alike(state: ClusterState) -> Iterator[ClusterState]:
    """Return states that the transition system treats as equal: keys blocked for another reason."""
    yield _unwanted(state)
    for is_open in (True, False):
        alike, none = state, frozenset[FoldedPath]()
        for name, node in state.nodes.items():
            both = node.denied | node.opened
            blocked = replace(
                node, opened=both if is_open else none, denied=none if is_open else both
            )
            alike = alike.with_node(name, blocked)
        yield alike
