"""Verify a plan by replay from every start state, with background captures between the steps.

Crashes and failovers during the plan are not explored.
"""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from enum import StrEnum
from math import inf

from clusckpt.design.plans.plan import Plan, PlanStep
from clusckpt.design.plans.replay import (
    Run,
    StepRefused,
    TooManyStates,
    key_path,
    perform,
    successors,
    with_captures,
)
from clusckpt.design.plans.required import required_by
from clusckpt.reporting.powershell import Placeholder, literal
from clusckpt_model.containers import container_id
from clusckpt_model.names import FoldedPath, fold, lies_under
from clusckpt_model.registry import RegistryKey, find
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_model.state import Backup, Checkpoint, ClusterState, Container, Node
from clusckpt_model.steps.elementary import can_host, sorted_checkpoints
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    AnyEvent,
    ClusterResourceControl,
    MoveClusterGroup,
    OfflineClusterResource,
    OnlineClusterResource,
)


@dataclass(frozen=True, slots=True)
class Goal:
    r"""The data that a resource must find after the plan, and after a later restart or move.

    Attributes:
        resource: the resource that reads the data.
        key: the key in the 64-bit view, or the container `Type\Provider\Key`.
        good: the right contents.
        name: compare only this value of the key; by default the whole tree.
        old_key: where the data are before the plan, if the plan relocates them.
        survives_move: whether to test a move to every other possible owner.
    """

    resource: str
    key: str
    good: RegistryKey | Container
    name: str | None = None
    old_key: str = ""
    survives_move: bool = True

    @property
    def keys(self) -> tuple[str, ...]:
        """The places where a good copy counts."""
        return (self.key, self.old_key) if self.old_key else (self.key,)

    def matches(self, found: object) -> bool:
        """Return whether a key or container has the right contents."""
        if self.name is None or not isinstance(self.good, RegistryKey):
            return found == self.good
        name = fold(self.name)
        actual = found.values.get(name) if isinstance(found, RegistryKey) else None
        wanted = self.good.values.get(name)
        if actual is None or wanted is None:
            return actual is wanted
        return (actual.type, actual.content) == (wanted.type, wanted.content)

    def is_on(self, node: Node, key: str = "") -> bool:
        """Return whether a node has the right contents, by default under `self.key`."""
        if isinstance(self.good, Container):
            return self.matches(node.containers.get(container_id(key or self.key)))
        return self.matches(find(node.registry, key_path(key or self.key)))


class Property(StrEnum):
    """What a plan must satisfy."""

    RUNS = "every step succeeds"
    KEEPS_GOOD_COPY = "the last good copy is never destroyed"
    KEEPS_ONLINE = "every resource that was online is online at the end"
    KEEPS_CHECKPOINTS = "no checkpoint is lost, except on purpose and if no product requires it"
    FIXES = "the setting is right at the end, and stays right"
    DECIDED = "all states were explored"


@dataclass(frozen=True, slots=True)
class Failure:
    """A violated property; `step` counts from 1, and is None for the end of the plan."""

    violated: Property
    step: int | None
    detail: str

    def __str__(self) -> str:
        """Describe the failure in one line."""
        return f"{f'at step {self.step}' if self.step else 'after the plan'}, {self.detail}"


def verify(
    plan: Plan,
    starts: Iterable[ClusterState],
    goals: Sequence[Goal],
    rules: Rulebook = WINDOWS_OBSERVED_RULES,
) -> Failure | None:
    """Return the earliest failure of a plan, or None if it is verified from every start state.

    The result does not depend on the order of the states, which varies with the hash seed.

    Raises:
        ValueError: there is no start state, so nothing would be verified.
    """
    states = list(starts)
    if not states:
        message = "a plan needs at least one start state"
        raise ValueError(message)
    failures: list[Failure] = []
    for state in states:
        try:
            failures += _failures(plan, state, goals, rules)
        except TooManyStates:
            failures.append(Failure(Property.DECIDED, None, "too many states are possible"))
    return min(failures, key=lambda f: (f.step or inf, f.violated, f.detail), default=None)


def good_copies(state: ClusterState, goal: Goal) -> tuple[frozenset[str], frozenset[str]]:
    """Return the nodes that have the good data, and the resources whose stored copy has them."""
    nodes = (n.name for n in state.nodes.values() if any(goal.is_on(n, key) for key in goal.keys))
    return frozenset(nodes), frozenset(_good_stored_copies(state, goal))


def _good_stored_copies(state: ClusterState | Backup, goal: Goal) -> Iterator[str]:
    for name, resource in state.resources.items():
        for entry in resource.checkpoints.values():
            copy = state.copies.get((name, entry.name))
            if isinstance(copy, RegistryKey):
                if _tree_is_good(entry.folded_root, copy, goal):
                    yield resource.name
            elif copy == goal.good:
                yield resource.name


def _tree_is_good(root: FoldedPath, tree: RegistryKey, goal: Goal) -> bool:
    return isinstance(goal.good, RegistryKey) and any(
        lies_under(root, path) and goal.matches(find(tree, path[len(root) :]))
        for path in map(key_path, goal.keys)
    )


def _has_good_copy(run: Run, goal: Goal) -> bool:
    in_files = any(_tree_is_good(root, tree, goal) for _, root, tree in run.files)
    backed_up = any(any(_good_stored_copies(backup, goal)) for backup in run.state.backups.values())
    return in_files or backed_up or any(good_copies(run.state, goal))


def _failures(
    plan: Plan, start: ClusterState, goals: Sequence[Goal], rules: Rulebook
) -> list[Failure]:
    """Return all failures of the first step that has any, or else those at the end of the plan."""
    keys = [key_path(k) for goal in goals if isinstance(goal.good, RegistryKey) for k in goal.keys]
    runs = with_captures([Run(start)], keys, rules)
    for number, step in enumerate(plan, 1):
        after: set[Run] = set()
        failures = []
        for run in runs:
            try:
                results = _results(run, step, rules)
            except StepRefused as error:
                failures.append(Failure(Property.RUNS, number, f"the step can fail: {error}"))
                continue
            # A loss by a capture that was due anyway is not the step's doing.
            failures += [
                _lost(number, goal)
                for goal in goals
                if _has_good_copy(run, goal) and not _always_has_good_copy(results, goal)
            ]
            after |= results
        if failures:
            return failures
        runs = with_captures(after, keys, rules)
        for goal in goals:
            safe = _always_has_good_copy(after, goal) and _is_stable(start, goal, keys, rules)
            if safe and not _always_has_good_copy(runs, goal):
                return [_lost(number, goal)]
    ends = (
        _lost_checkpoint(plan, start, state) or _check_end(start, state, goals, rules)
        for state in {run.state for run in runs}
    )
    return [*filter(None, ends)]


def _lost_checkpoint(plan: Plan, start: ClusterState, end: ClusterState) -> Failure | None:
    """Find a checkpoint that is gone at the end. One that is back under another name is kept."""
    intended = {
        (fold(step.action.resource), fold(step.action.input or ""))
        for step in plan
        if step.permanent and isinstance(step.action, ClusterResourceControl)
    }
    for name, resource in sorted(start.resources.items()):
        after = end.resources.get(name)
        kept = {*map(_subject, after.checkpoints.values())} if after else set()
        for entry in sorted_checkpoints(resource):
            product = required_by(entry.folded_root)
            is_intended = not product and (name, fold(entry.given)) in intended
            if _subject(entry) not in kept and not is_intended:
                detail = f"{resource.name} has no checkpoint of {entry.given}"
                detail += product and f", which {product} requires"
                return Failure(Property.KEEPS_CHECKPOINTS, None, detail)
    return None


def _subject(entry: Checkpoint) -> object:
    return entry.folded_root or container_id(entry.given)


def _always_has_good_copy(runs: Iterable[Run], goal: Goal) -> bool:
    return all(_has_good_copy(run, goal) for run in runs)


def _is_stable(start: ClusterState, goal: Goal, keys: list[FoldedPath], rules: Rulebook) -> bool:
    """Return whether a good copy would survive if nobody did anything."""
    return _always_has_good_copy(with_captures([Run(start)], keys, rules), goal)


def _lost(number: int, goal: Goal) -> Failure:
    detail = f"the last good copy of {goal.key} for {goal.resource} can be destroyed"
    return Failure(Property.KEEPS_GOOD_COPY, number, detail)


def _results(run: Run, step: PlanStep, rules: Rulebook) -> set[Run]:
    try:
        return {run} if step.action is None else perform(run, step.action, rules)
    except StepRefused:
        if step.optional:
            return {run}
        raise


def _check_end(
    start: ClusterState, end: ClusterState, goals: Sequence[Goal], rules: Rulebook
) -> Failure | None:
    for name, before in sorted(start.resources.items()):
        after = end.resources.get(name)
        if before.state is ResourceState.ONLINE and (not after or after.state is not before.state):
            return Failure(Property.KEEPS_ONLINE, None, f"{before.name} is not online")
    for goal in goals:
        for when, probe in _probes(end, goal):
            states = {end}
            try:
                for event in probe:
                    states = successors(states, event, rules)
            except StepRefused as error:
                return Failure(Property.FIXES, None, f"{goal.resource} can fail{when}: {error}")
            if not all(goal.is_on(s.nodes[s.owner_of(fold(goal.resource))]) for s in states):
                key = literal(goal.key) if isinstance(goal.key, Placeholder) else goal.key
                detail = f"{goal.resource} can find wrong data in {key}{when}"
                return Failure(Property.FIXES, None, detail)
    return None


def _probes(state: ClusterState, goal: Goal) -> Iterator[tuple[str, list[AnyEvent]]]:
    """Yield what may happen next without bringing the wrong data back."""
    resource = state.resources[fold(goal.resource)]
    start = OnlineClusterResource(resource.name)
    yield "", [start]
    members = [state.resources[name] for name in state.members(resource.group)]
    running = [member.name for member in members if member.state is ResourceState.ONLINE]
    restart: list[AnyEvent] = [
        *map(OfflineClusterResource, running),
        *map(OnlineClusterResource, running),
    ]
    yield " after a restart", [*restart, start]
    group = state.groups[resource.group]
    for name, node in sorted(state.nodes.items()):
        if goal.survives_move and name != group.owner and can_host(state, resource.group, name):
            yield f" after a move to {node.name}", [MoveClusterGroup(group.name, node.name), start]
