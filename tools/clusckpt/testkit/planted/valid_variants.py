"""Valid variants: unusual behaviour that the documents permit.

A checker that reports a violation for one of these is wrong, even if it detects every planted bug.
"""

from collections.abc import Collection
from dataclasses import replace

from clusckpt.oracle.common import with_choice
from clusckpt.testkit.planted.clauses import captured
from clusckpt.testkit.planted.definitions import ValidVariant
from clusckpt_model.names import Folded, fold
from clusckpt_model.registry import RegistryKey, Value, find
from clusckpt_model.rules import (
    KB174070_RULES,
    MSCS_PAGE_RULES,
    WINDOWS_OBSERVED_RULES,
    Rulebook,
    Transition,
    rulebook,
)
from clusckpt_model.rules.capture import IsChanged, ignore_change
from clusckpt_model.state import Backup, CheckpointName, ClusterState, Quorum
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    AnyEvent,
    CaptureCheckpoint,
    OfflineClusterResource,
    TakeSnapshot,
)
from clusckpt_spec.readings import KB174070, WINDOWS_OBSERVED

Outcomes = frozenset[Outcome]


def every_tree_captured(transition: Transition, node: Folded, changed: IsChanged) -> Transition:
    """On any change, capture every tree of every online resource on the node."""
    transition = captured(transition, node, changed)
    state = transition.state
    for name, resource in state.hosted_on(node):
        if resource.state is ResourceState.ONLINE:
            state = recaptured(state, name, resource.checkpoints)
    return transition.to(state)


def every_waiting_tree_captured(
    transition: Transition, node: Folded, changed: IsChanged
) -> Transition:
    """On any change, complete all pending captures of the node's online resources.

    Other trees are left alone, because one whose restore failed must not be captured until it
    changes.
    """
    transition = captured(transition, node, changed)
    state = transition.state
    for name, resource in state.hosted_on(node):
        if resource.state is ResourceState.ONLINE:
            state = recaptured(state, name, resource.dirty | resource.doubtful)
    return transition.to(state)


def recaptured_at_offline(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Capture the trees of an online resource before taking it offline.

    This has no visible effect if every change was captured immediately.
    """
    name = fold(event.resource) if isinstance(event, OfflineClusterResource) else Folded("")
    resource = state.resources.get(name)
    if resource is not None and resource.state is ResourceState.ONLINE:
        state = recaptured(state, name, resource.checkpoints)
    return step(state, event, rules)


def never_captured_early(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Take no capture step, except for the save that an orderly offline requires."""
    if isinstance(event, CaptureCheckpoint | TakeSnapshot) and (
        state.resources[fold(event.resource)].state is not ResourceState.OFFLINE_PENDING
    ):
        return frozenset()
    return step(state, event, rules)


def recaptured(
    state: ClusterState, name: Folded, checkpoints: Collection[CheckpointName]
) -> ClusterState:
    """Replace the stored copies of these checkpoints with the owner's current trees.

    A tree without a copy gets none, because a tree that did not change while online must not be
    captured. Key containers are not watched (A39).
    """
    registry = state.nodes[state.owner_of(name)].registry
    copies = state.copies
    resource = state.resources[name]
    if state.quorum is Quorum.ONLINE:
        for entry in resource.checkpoints.values():
            there = find(registry, entry.root) if entry.root else None
            has_copy = isinstance(copies.get((name, entry.name)), RegistryKey)
            if there is not None and has_copy and entry.name in checkpoints:
                copies = copies.insert((name, entry.name), there)
    return replace(state, copies=copies)


def written_into(there: RegistryKey | None, copy: RegistryKey) -> RegistryKey:
    """Make a tree equal to the stored copy, keeping the letter case of existing names."""
    if there is None:
        return copy
    values = copy.values
    subkeys = copy.subkeys
    for folded, value in copy.values.items():
        known = there.values.get(folded, value)
        values = values.insert(folded, Value(known.name, value.type, value.content))
    for folded, (_, key) in copy.subkeys.items():
        if folded in there.subkeys:
            name, below = there.subkeys[folded]
            subkeys = subkeys.insert(folded, (name, written_into(below, key)))
    return RegistryKey(values, subkeys)


def backed_up_at_rest(state: ClusterState) -> Backup:
    """Back up every resource as offline, which is its state after a database restore."""
    resources = state.resources
    for name, resource in state.resources.items():
        rested = replace(resource, state=ResourceState.OFFLINE, restored=frozenset())
        resources = resources.insert(name, rested)
    return Backup(resources, state.copies)


def compared_in_lower_case(given: str) -> Folded:
    """Fold names to lower case."""
    return Folded(given.lower())


VALID_VARIANTS: tuple[ValidVariant, ...] = (
    ValidVariant(
        "saves at offline, as KB174070 says",
        "An orderly offline saves every checkpoint, as KB174070 describes.",
        KB174070_RULES,
        KB174070,
    ),
    ValidVariant(
        "saves at offline, though the page does not ask for it",
        "Taking a resource offline refreshes every stored copy from the owner node.",
        MSCS_PAGE_RULES,
        behaviour=recaptured_at_offline,
    ),
    ValidVariant(
        "captures every tree at any change",
        "Any change captures more trees than necessary, but only for online resources.",
        replace(MSCS_PAGE_RULES, capture=every_tree_captured),
    ),
    ValidVariant(
        "restores into the names that are there",
        "A restore keeps the letter case of existing keys and values; names are case-insensitive.",
        replace(MSCS_PAGE_RULES, replacement=written_into),
    ),
    ValidVariant(
        "backs up resources as if at rest",
        "The backup contains every checkpoint but does not record which resources were running.",
        replace(MSCS_PAGE_RULES, backup=backed_up_at_rest),
    ),
    ValidVariant(
        "compares names in lower case",
        "Names are compared in lower case instead of upper case, which is not observable.",
        replace(MSCS_PAGE_RULES, comparison=compared_in_lower_case),
    ),
    ValidVariant(
        "captures at once, though it may wait",
        "Every change made while online is captured immediately and separately.",
        replace(WINDOWS_OBSERVED_RULES, capture=MSCS_PAGE_RULES.capture),
        WINDOWS_OBSERVED,
    ),
    ValidVariant(
        "captures all that waits at any change",
        "Each change triggers all pending captures on the node.",
        replace(WINDOWS_OBSERVED_RULES, capture=every_waiting_tree_captured),
        WINDOWS_OBSERVED,
    ),
    ValidVariant(
        "captures as late as it may",
        "Nothing is captured until the delay has passed; one capture then covers all changes.",
        WINDOWS_OBSERVED_RULES,
        WINDOWS_OBSERVED,
        never_captured_early,
    ),
    ValidVariant(
        "follows a root that was made anew",
        "A key that replaces a deleted root is captured, as the documents specify.",
        rulebook(with_choice(WINDOWS_OBSERVED, AmbiguityID.A45, "followed")),
        with_choice(WINDOWS_OBSERVED, AmbiguityID.A45, "either"),
    ),
    ValidVariant(
        "captures what another resource restored",
        "A restore for one resource counts as a change that another resource captures immediately.",
        replace(WINDOWS_OBSERVED_RULES, recapture=MSCS_PAGE_RULES.capture),
        WINDOWS_OBSERVED,
    ),
    ValidVariant(
        "takes no notice of what another resource restored",
        (
            "A restore for one resource does not trigger a capture for another resource with "
            "the same key."
        ),
        replace(WINDOWS_OBSERVED_RULES, recapture=ignore_change),
        WINDOWS_OBSERVED,
    ),
    ValidVariant(
        "takes no notice of changes between online and offline",
        "Changes made while a resource is coming online are neither captured nor overwritten.",
        replace(WINDOWS_OBSERVED_RULES, between=ignore_change),
        WINDOWS_OBSERVED,
    ),
)
"""All valid variants of the model."""
