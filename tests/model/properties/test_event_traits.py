"""The traits that each event declares are true of the reference model."""

from collections import defaultdict
from dataclasses import replace
from itertools import count
from random import Random
from typing import get_args
from unittest.mock import patch

import pytest

from clusckpt.oracle.evidence import with_choice
from clusckpt_model.initial import initial_state
from clusckpt_model.names import fold
from clusckpt_model.rules import Part, rulebook
from clusckpt_model.settling import canonical_text
from clusckpt_model.state import STOPPED
from clusckpt_model.steps import step
from clusckpt_model.steps.elementary import can_host
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats import events
from clusckpt_spec.readings import READINGS, WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.oracle.factored.comparison import random_rules
from tests.support.oracle.factored.traces import random_events, random_header

TYPES = get_args(events.AnyEvent)
STEPS = 40


def differing(before, after):
    """Return the keys at which two maps differ."""
    return {key for key in {*before, *after} if not before.get(key) == after.get(key)}  # noqa: SIM201 - rpds


def is_capture(before, after, name, checkpoint):
    """Return whether the Cluster service had a reason to store this copy."""
    old, new = before.resources[name], after.resources[name]
    is_due = checkpoint in old.dirty | old.doubtful | old.uncaptured
    is_running = old.state not in STOPPED or new.state not in STOPPED
    return (name, checkpoint) in after.copies and (is_due or is_running)


def blocks(node):
    """Return the handles and denied permissions of a node."""
    return {(kind, name) for kind in ("opened", "denied", "locked") for name in getattr(node, kind)}


def effects(before, outcome):
    """Return the effects of a step, without those of its captures and restores."""
    after = outcome.state
    nodes = {name: (node, after.nodes[name]) for name, node in before.nodes.items()}
    kept = {
        name: (resource, after.resources[name])
        for name, resource in before.resources.items()
        if name in after.resources
    }
    restored = {
        change.subject
        for change in outcome.changes
        if (change.part, change.rule) == (Part.REGISTRY, RuleID.RESTORE_BEFORE_ONLINE)
        or (change.part, change.rule) == (Part.CONTAINER, RuleID.RESTORE_BEFORE_ONLINE)
    }
    written = [pair for name, pair in nodes.items() if name not in restored]
    groups = differing(before.groups, after.groups)
    moved = {name for name in groups if before.groups[name].owner != after.groups[name].owner}
    found = {
        "registry": any(old.registry != new.registry for old, new in written),
        "containers": any(differing(old.containers, new.containers) for old, new in written),
        "access": any(
            blocks(new) - blocks(old)
            or (blocks(old) - blocks(new) and new.up and old.registry == new.registry)
            for old, new in nodes.values()
        ),
        "resources": {*before.resources} != {*after.resources}
        or any(not can_host(before, group, after.groups[group].owner) for group in moved)
        or any(
            getattr(old, field) != getattr(new, field)
            for old, new in kept.values()
            for field in ("group", "possible_owners", "dependencies")
        ),
        "lists": any(differing(old.checkpoints, new.checkpoints) for old, new in kept.values()),
        "copies": any(
            name in kept
            and all(checkpoint in resource.checkpoints for resource in kept[name])
            and not is_capture(before, after, name, checkpoint)
            for name, checkpoint in differing(before.copies, after.copies)
        ),
        "states": any(
            (old.state, old.persistent_online) != (new.state, new.persistent_online)
            for old, new in kept.values()
        )
        or groups - moved,
        "owners": moved,
        "nodes": any(old.up != new.up for old, new in nodes.values()),
        "quorum": before.quorum is not after.quorum,
        "backups": differing(before.backups, after.backups),
    }
    return {effect for effect, happened in found.items() if happened}


def starts(before, after):
    """Return the least value of the trait `starts` that allows a step."""
    wanted = {name for name, resource in before.resources.items() if resource.persistent_online}
    if any(new.persistent_online and name not in wanted for name, new in after.resources.items()):
        return "any"
    for _ in before.resources:
        wanted = wanted.union(*(before.resources[name].dependencies for name in wanted))
    started = {
        name
        for name, new in after.resources.items()
        if new.state is not ResourceState.OFFLINE
        if name not in before.resources or before.resources[name].state is ResourceState.OFFLINE
    }
    return "any" if started - wanted else "persistent" if started else "none"


def out_of_reach(before, event, after):
    """Return whether a step changed a node, or the state of a group, that it does not name."""
    reach = event.traits.reach
    if reach in {"cluster", "nothing"}:
        return reach == "nothing" and after != before
    groups = differing(before.groups, after.groups) | {
        old.group
        for name, old in before.resources.items()
        if name in after.resources and after.resources[name].state is not old.state
    }
    if reach in {"key", "container"}:
        named = fold(event.node)
        return bool(groups) or any(
            blocks(node) != blocks(after.nodes[name])
            for name, node in before.nodes.items()
            if name != named
        )
    if reach == "group":
        return bool(groups - {fold(event.group)})
    resource = before.resources.get(fold(event.resource))
    return bool(groups - {resource and resource.group})


def denied(before, event, outcomes):
    """Yield what the outcomes of an event show and its traits deny."""
    traits, order = event.traits, ("none", "persistent", "any")
    if not outcomes and traits.origin not in {"environment", "service"}:
        yield "has no outcome"
    for outcome in outcomes:
        yield from (f"changes {effect}" for effect in effects(before, outcome) - traits.changes)
        if order.index(level := starts(before, outcome.state)) > order.index(traits.starts):
            yield f"starts {level}"
        if out_of_reach(before, event, outcome.state):
            yield f"reaches beyond its {traits.reach}"
        if traits.origin == "environment" and outcome.status != 0:
            yield "is refused"


def random_steps(runs):
    """Return the steps of random runs by event type, each as its state, event and outcomes."""
    rare = [(AmbiguityID.A32, "registry-removed"), (AmbiguityID.A42, "two-steps")]
    found = defaultdict(list)
    for seed in range(runs):
        random, values = Random(seed), count()  # noqa: S311 - repeatable
        rules = random_rules(random, random.choice(list(READINGS)))
        if seed % 4 == 0:
            rules = rulebook(with_choice(WINDOWS_OBSERVED, *random.choice(rare)))
        state, batch = initial_state(random_header(random)), [events.OnlineClusterResource("A")]
        batch.append(events.Alive("A", "N1"))
        for _ in range(STEPS):
            for event in batch:
                outcomes = sorted(step(state, event, rules), key=canonical_text)
                found[type(event)].append((state, event, outcomes))
                state = random.choice(outcomes).state if outcomes else state
            # Left to chance, a key that is open is hardly ever closed.
            opened = [event for event in batch if isinstance(event, events.RegOpenKeyEx)]
            batch = random_events(random, state, rules, values)
            if seed % 2:
                batch = [*batch, *(events.RegCloseKey(one.node, one.key) for one in opened)]
    return found


def _denials(taken):
    return {denial for one_step in taken for denial in denied(*one_step)}


UNDERSTATED = [
    (events.RegSetValueEx, "changes", set(), "changes registry"),
    (events.CryptGenKey, "changes", set(), "changes containers"),
    (events.RegCloseKey, "changes", set(), "changes access"),
    (events.CreateClusterResource, "changes", set(), "changes resources"),
    (events.DeleteClusterResource, "changes", {"resources"}, "changes registry"),
    (events.ClusterResourceControl, "changes", set(), "changes lists"),
    (events.LoseStoredCopy, "changes", set(), "changes copies"),
    (events.RecreateCheckpoints, "changes", set(), "changes copies"),
    (events.RestoreCheckpoint, "changes", set(), "changes states"),
    (events.MoveClusterGroup, "changes", {"states"}, "changes owners"),
    (events.NodeJoin, "changes", set(), "changes nodes"),
    (events.QuorumChange, "changes", {"states", "nodes"}, "changes quorum"),
    (events.BackupClusterDatabase, "changes", set(), "changes backups"),
    (events.OnlineClusterResource, "starts", "persistent", "starts any"),
    (events.BringOnline, "starts", "none", "starts persistent"),
    (events.NodeCrash, "reach", "key", "reaches beyond its key"),
    (events.NodeCrash, "origin", "request", "has no outcome"),
    (events.FailClusterResource, "origin", "environment", "is refused"),
]
"""For some events: a trait with a value that leaves something out, and what then gets denied."""


@pytest.mark.long(keep=["100"])
@pytest.mark.gate
@pytest.mark.parametrize("runs", [100, 600])
def test_random_runs_confirm_the_traits_and_refute_understated_ones(runs):
    """This is one test, because each worker would otherwise repeat the slow runs."""
    steps = random_steps(runs)

    assert [kind for kind in TYPES if not any(outcomes for _, _, outcomes in steps[kind])] == []
    assert {kind: _denials(steps[kind]) for kind in TYPES} == {kind: set() for kind in TYPES}
    for kind, trait, value, denial in UNDERSTATED:
        with patch.object(kind, "traits", replace(kind.traits, **{trait: value})):
            assert _denials(steps[kind]) == {denial}, kind
