"""Run one step of a plan on the reference model, over all outcomes."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from msgspec import structs

from clusckpt.design.plans.plan import CopyKey, ExportKey, ImportKey, OwnerOf, PlanAction, SetOwners
from clusckpt_model.names import Folded, FoldedPath, fold, fold_path, overlap, parse_path
from clusckpt_model.registry import RegistryKey, canonical, find
from clusckpt_model.registry.serialization import written_tree
from clusckpt_model.rules import WINDOWS_OBSERVED_RULES, Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import step
from clusckpt_model.steps.internal import CaptureStep, internal_events
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events

MAX_STATES: Final = 5_000

_PENDING: Final = (ResourceState.ONLINE_PENDING, ResourceState.OFFLINE_PENDING)


class StepRefused(Exception):
    """The step can fail on the model."""


class TooManyStates(Exception):
    """More than MAX_STATES states are possible."""


@dataclass(frozen=True, slots=True)
class Run:
    """A cluster state, and the files exported so far as (node, key, contents)."""

    state: ClusterState
    files: frozenset[tuple[Folded, FoldedPath, RegistryKey]] = frozenset()


def key_path(key: str) -> FoldedPath:
    """Return the path under which the model compares a key of the 64-bit view."""
    return fold_path(canonical(parse_path(key)))


def successors(
    states: Iterable[ClusterState], event: events.AnyEvent, rules: Rulebook = WINDOWS_OBSERVED_RULES
) -> set[ClusterState]:
    """Return every state after an event has run to completion, as a cmdlet waits for it to.

    Raises:
        StepRefused: the event cannot complete, or can fail, in one of the states.
    """
    after: set[ClusterState] = set()
    errors: set[str] = set()
    for state in states:
        finished = [
            outcome
            for outcome in step(state, event, rules)
            if outcome.status is not Status.ERROR_IO_PENDING
            and not any(entry.state in _PENDING for entry in outcome.state.resources.values())
        ]
        errors |= {outcome.status.name for outcome in finished} or {"it cannot complete"}
        after.update(outcome.state for outcome in finished)
    if errors := errors - {Status.ERROR_SUCCESS.name}:
        raise StepRefused(", ".join(sorted(errors)))
    return after


def perform(run: Run, action: PlanAction, rules: Rulebook) -> set[Run]:
    """Return every result of an action.

    Raises:
        StepRefused: the action can fail.
    """
    state = run.state
    if isinstance(owner := getattr(action, "node", None), OwnerOf):
        action = structs.replace(action, node=state.owner(owner))
    if isinstance(action, ExportKey):
        path = key_path(action.key)
        trees = {name: find(node.registry, path) for name, node in state.nodes.items() if node.up}
        files = {(name, path, tree) for name, tree in trees.items() if tree is not None}
        # A second export on a node replaces its file.
        older = {file for file in run.files if trees.get(file[0]) is None}
        return {Run(state, frozenset(older | files))}
    if isinstance(action, SetOwners):
        name = fold(action.resource)
        owners = frozenset(map(fold, action.nodes))
        if state.owner_of(name) not in owners:
            message = "the current owner must remain a possible owner"
            raise StepRefused(message)
        resource = replace(state.resources[name], possible_owners=owners)
        return {Run(state.with_resource(name, resource), run.files)}
    states = {state}
    for event in _merge(run, action) if isinstance(action, CopyKey | ImportKey) else (action,):
        states = successors(states, event, rules)
    return {Run(after, run.files) for after in states}


def _merge(run: Run, action: CopyKey | ImportKey) -> Iterator[events.AnyEvent]:
    """Yield the writes of a copy or an import. Neither deletes what is already there."""
    path = key_path(action.key)
    if isinstance(action, CopyKey):
        tree = find(run.state.nodes[fold(action.node)].registry, path)
        target = action.target
    else:
        wanted = (fold(action.source), path)
        target = action.key
        tree = next((file[2] for file in run.files if file[:2] == wanted), None)
    if tree is None:
        message = "its source does not exist"
        raise StepRefused(message)
    for key, values in written_tree(tree, parse_path(target)).items():
        yield events.RegCreateKeyEx(action.node, key)
        for name, value in values.items():
            yield events.RegSetValueEx(action.node, key, name, value)


def with_captures(runs: Iterable[Run], keys: Sequence[FoldedPath], rules: Rulebook) -> set[Run]:
    """Add every state that background captures can reach, except those of unrelated keys.

    Raises:
        TooManyStates: there are more than MAX_STATES.
    """
    reached = set(runs)
    queue = list(reached)
    while queue:
        if len(reached) > MAX_STATES:
            raise TooManyStates
        run = queue.pop()
        for event in internal_events(run.state, rules):
            if isinstance(event, CaptureStep) and _concerns(run.state, event, keys):
                found = {Run(end.state, run.files) for end in step(run.state, event, rules)}
                queue += found - reached
                reached |= found
    return reached


def after_captures(states: Iterable[ClusterState], key: str) -> set[ClusterState]:
    """Return these states and every state that background captures of the key can reach."""
    runs = with_captures(map(Run, states), [key_path(key)], WINDOWS_OBSERVED_RULES)
    return {run.state for run in runs}


def _concerns(
    state: ClusterState,
    event: events.CaptureCheckpoint | events.TakeSnapshot | events.StoreSnapshot,
    keys: Sequence[FoldedPath],
) -> bool:
    return any(
        not entry.root or any(overlap(entry.folded_root, key) for key in keys)
        for entry in state.resources[fold(event.resource)].checkpoints.values()
        if entry.given == event.checkpoint
    )
