"""Convert runs of the transition system to traces of the reference model.

A run has actions such as `restore(R1, K1)`; a trace has events that could have been logged. Each
action is matched with a model event that takes the same step to the same state, so a run that can
be converted is allowed by both the system and the model.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from msgspec.structs import replace

from clusckpt_model.state import ClusterState
from clusckpt_model.steps import Outcome, step
from clusckpt_proofs.agreement.abstraction import Abstraction
from clusckpt_proofs.agreement.comparison import explained
from clusckpt_proofs.agreement.scope import VALUE_NAME, FiniteScope
from clusckpt_spec.api.states import state_label
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.formats.trace import Observation, ObservedKey, Trace, TraceLine
from clusckpt_spec.system.compiler import Instance, Table


def retold(scope: FiniteScope, schedule: Iterable[Instance], title: str) -> Trace:
    """Return the trace of a run from the scope's initial state, with statuses and observations.

    Raises:
        ValueError: if the reference model has no event for a step of the run.
    """
    return replay_on_model(scope, schedule, title, exactly=True)[0]


def replay_on_model(
    scope: FiniteScope, schedule: Iterable[Instance], title: str, *, exactly: bool
) -> tuple[Trace, tuple[Instance, ...]]:
    """Return the trace of a run, and the steps that its events took.

    Unless `exactly`, an event may take extra steps: setting a value creates its key first, and a
    move restarts a failed resource.

    Raises:
        ValueError: if the reference model has no event for a step of the run.
    """
    abstraction = Abstraction(scope)
    state = scope.start
    lines: list[TraceLine] = []
    remaining = list(schedule)
    taken = list[Instance]()
    while remaining:
        event, outcome, instances = _matching_event(abstraction, state, remaining, exactly=exactly)
        state = outcome.state
        taken += instances
        for instance in instances[instances.index(remaining[0]) :]:
            if instance in remaining:
                remaining.remove(instance)
        status = None if outcome.status is Status.UNSPECIFIED_FAILURE else outcome.status.name
        lines.append(TraceLine(len(lines) + 2, event, status, _observe(abstraction, state)))
    return Trace(replace(scope.header, title=title), tuple(lines)), tuple(taken)


def _matching_event(
    abstraction: Abstraction, state: ClusterState, remaining: Sequence[Instance], *, exactly: bool
) -> tuple[AnyEvent, Outcome, list[Instance]]:
    """Return the first event that performs the next step, or the next few steps at once."""
    inexact = []
    for event in abstraction.scope.events:
        for outcome in step(state, event, abstraction.scope.rules):
            instances = abstraction.steps(state, event, outcome)
            if remaining[0] in instances and not explained(abstraction, state, outcome)[1]:
                if instances == list(remaining[: len(instances)]):
                    return event, outcome, instances
                inexact.append((event, outcome, instances))
    if inexact and not exactly:
        return min(inexact, key=lambda match: (len(match[2]), match[2]))
    message = f"the reference model has no event for {remaining[0]}"
    raise ValueError(message)


def _observe(abstraction: Abstraction, state: ClusterState) -> Observation:
    """Return an observation of every resource state, registry key and stored copy."""
    scope = abstraction.scope
    tables: Mapping[str, Any] = dict(
        zip(
            (entry.name for entry in scope.program.symbols),
            abstraction.state(state),
            strict=True,
        )
    )
    trees = zip(scope.node_names, tables["registry"], strict=True)
    names = enumerate(scope.resource_names)
    return Observation(
        states={
            resource.name: state_label(resource.state) for resource in state.resources.values()
        },
        registry={
            node: {key: _observed_key(data) for key, data in zip(scope.keys, tree, strict=True)}
            for node, tree in trees
        },
        stored={
            name: {
                root: _observed_copy(
                    scope, tables["stored"][number][index], tables["copy"][number][index], root
                )
                for index, root in enumerate(scope.keys)
            }
            for number, name in names
        },
    )


def _observed_copy(
    scope: FiniteScope, stored: Table, copy: Table, root: str
) -> dict[str, ObservedKey] | None:
    """Return the stored copy of a root, key by key, or None if there is none."""
    if not stored:
        return None
    below = [index for index, key in enumerate(scope.keys) if f"{key}\\".startswith(f"{root}\\")]
    return {scope.keys[index]: _observed_key(copy[index]) for index in below}


def _observed_key(data: Table) -> ObservedKey:
    """Return the observation of a key that is absent, empty or has a value."""
    if not data:
        return None
    return {VALUE_NAME: data - 1 if data > 1 else None}
