"""Run the internal steps that follow a call, and put outcomes in a reproducible order.

After each call, internal steps run until nothing is pending. Timer captures wait for
`CaptureDelayPasses`. A resource DLL always finishes in time, so Terminate runs only if no other
step is possible. Failover, failback and automatic restarts follow only failures and recoveries,
never an offline or move request.

Outcomes are sorted by `canonical_text`, because the iteration order of sets and maps depends on
string hashing, which varies between processes.
"""

from collections.abc import Callable, Mapping
from collections.abc import Set as AbstractSet
from functools import lru_cache
from itertools import chain
from typing import Any

from clusckpt_model.names import fold
from clusckpt_model.registry import RegistryKey, Value
from clusckpt_model.rules import LogEntry, Rulebook
from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome
from clusckpt_model.steps.internal import (
    CaptureStep,
    late_deletions,
    owner_changes,
    steps_of_resources,
)
from clusckpt_model.steps.restore import restorable
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.formats.events import (
    AnyEvent,
    BringOnline,
    DllOnline,
    DllTerminate,
    FailbackClusterGroup,
    FailoverClusterGroup,
    InternalEvent,
    RestoreCheckpoint,
)


def canonical_text(value: object) -> str:
    """Serialize a model value deterministically, with its sets and maps sorted.

    >>> canonical_text(frozenset({"b", "a"}))
    "{'a' 'b'}"
    """
    if isinstance(value, str | int | Value):
        return repr(value)
    # Recent versions of msgspec define the attribute only on the class.
    if hasattr(type(value), "__match_args__"):
        return _text_of_tree(value) if isinstance(value, RegistryKey) else _text_of_record(value)
    if isinstance(value, Mapping):
        entries = [f"{canonical_text(key)}:{canonical_text(item)}" for key, item in value.items()]
        return "{" + " ".join(sorted(entries)) + "}"
    if isinstance(value, AbstractSet):
        return "{" + " ".join(sorted(canonical_text(item) for item in value)) + "}"
    if isinstance(value, tuple | list):
        return "(" + " ".join(canonical_text(item) for item in value) + ")"
    return repr(value)


# The text of a state includes every tree. With large trees, thousands of texts take a gigabyte.
@lru_cache(maxsize=256)
def _text_of_record(record: Any) -> str:  # noqa: ANN401 - of any class with fields
    """Serialize a record. The result is cached because successive states share most records."""
    kind = type(record)
    inner = [f"{name}={canonical_text(getattr(record, name))}" for name in kind.__match_args__]
    return f"{kind.__name__}({' '.join(inner)})"


@lru_cache(maxsize=256)
def _text_of_tree(tree: RegistryKey) -> str:
    """Serialize a tree breadth first, because it can be deep, and without its cached hashes."""
    keys = [tree]
    parts = []
    for key in keys:
        below = [key.subkeys[name] for name in sorted(key.subkeys)]
        parts.append(f"{canonical_text(key.values)}{[name for name, _ in below]}")
        keys += (subkey for _, subkey in below)
    return f"RegistryKey({' '.join(parts)})"


def text_of_effect(outcome: Outcome) -> str:
    """Serialize an outcome without its steps, of which the model reports any one possible order."""
    return canonical_text((outcome.status, outcome.state, outcome.listing, outcome.logged))


Choose = Callable[[ClusterState, AnyEvent], Outcome | None]
"""Selects one outcome of an event in a state, or returns None if the event is impossible."""

_OWNER_CHANGES = (FailoverClusterGroup, FailbackClusterGroup)


def settle(
    outcome: Outcome, event: AnyEvent, rules: Rulebook, choose: Choose, *, recovers: bool = True
) -> tuple[ClusterState, frozenset[LogEntry]]:
    """Run internal steps until none is pending, and return the final state and the log entries.

    Each step runs at most once between changes of owner, so a failing step is not retried forever.
    The exception is a restore that succeeded: the start of a dependency with its key can undo it.

    Args:
        outcome: the outcome of the event.
        event: the event that was just applied.
        rules: the rulebook, which carries the reading.
        choose: selects the outcome of each internal step.
        recovers: whether failovers and restarts may follow the event.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> from clusckpt_model.steps import step
    >>> def first(state, event):
    ...     return min(step(state, event), key=str)
    >>> from clusckpt_spec.formats.events import NodeCrash
    >>> crash = NodeCrash("N1")
    >>> crashed = first(two_nodes(), crash)
    >>> settle(crashed, crash, MSCS_PAGE_RULES, first)[0].owner_of("A")
    'N2'
    """
    state = outcome.state
    logged = outcome.logged
    done: set[InternalEvent] = set()
    restored: set[InternalEvent] = set()
    # A request for one resource or group does its own starts. Other events leave them to recovery.
    traits = event.traits
    is_direct = traits.origin == "service" or (
        traits.origin == "request" and traits.reach != "cluster"
    )
    unasked = recovers and traits.starts != "none" and not is_direct
    while (internal := _next_internal_step(state, rules, done, unasked=unasked)) is not None:
        if isinstance(internal, _OWNER_CHANGES):
            done = {step_taken for step_taken in done if isinstance(step_taken, _OWNER_CHANGES)}
        done.add(internal)
        if (further := choose(state, internal)) is not None:
            left = _restores_left(further.state, internal, rules)
            if left < _restores_left(state, internal, rules):
                restored.add(internal)
                if left:
                    done.remove(internal)
            if isinstance(internal, DllOnline):
                done -= restored
            state = further.state
            logged = logged | further.logged
    return state, logged


def _restores_left(state: ClusterState, event: InternalEvent, rules: Rulebook) -> int:
    """Count the restores that an event can still stand for. Roots in two views can share a name."""
    if not isinstance(event, RestoreCheckpoint):
        return 0
    due = restorable(rules, state, fold(event.resource))
    return sum(rules.names(event.checkpoint, entry) for entry in due)


def _next_internal_step(
    state: ClusterState, rules: Rulebook, done: set[InternalEvent], *, unasked: bool
) -> InternalEvent | None:
    """Return the next internal step, if any. Failover and failback take priority."""
    changes = owner_changes(state) if unasked else ()
    last_resort = None
    # The events are found lazily, because a crash can enable one for each of many groups.
    for event in chain(changes, steps_of_resources(state, rules), late_deletions(state, rules)):
        if event in done or _is_timer_capture(state, event):
            continue
        if isinstance(event, DllTerminate):
            last_resort = last_resort or event
        elif unasked or not isinstance(event, BringOnline):
            return event
    return last_resort


def _is_timer_capture(state: ClusterState, event: InternalEvent) -> bool:
    """Return whether an event is a timer capture, as opposed to a save while going offline."""
    if not isinstance(event, CaptureStep):
        return False
    return state.resources[fold(event.resource)].state is not ResourceState.OFFLINE_PENDING
