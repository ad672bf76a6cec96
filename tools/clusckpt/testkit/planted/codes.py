"""Faulty replacements for `step` that mishandle control codes."""

from dataclasses import replace

from clusckpt.testkit.systems.model import Behaviour
from clusckpt_model.buffers import OutputBuffer, list_results
from clusckpt_model.names import fold
from clusckpt_model.rules import Rulebook
from clusckpt_model.state import CheckpointKind, ClusterState, Resource
from clusckpt_model.steps import Outcome, step
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.states import ResourceState
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl

Outcomes = frozenset[Outcome]


def executed_as(code: ControlCode, other: ControlCode) -> Behaviour:
    """Return a step function that executes `code` as if it were `other`."""

    def behave(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
        asked = _matching_call(event, code)
        if asked is not None:
            event = ClusterResourceControl(asked.resource, other.value, asked.input)
        return step(state, event, rules)

    return behave


def backslash_stripped(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Accept a path with a leading backslash in the plain add code."""
    asked = _matching_call(event, ControlCode.ADD_REGISTRY_CHECKPOINT)
    if asked is not None:
        given = (asked.input or "").removeprefix("\\")
        event = ClusterResourceControl(asked.resource, asked.code, given)
    return step(state, event, rules)


def unknown_deleted(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Return success for deleting a root that is not listed."""
    outcomes = step(state, event, rules)
    if _matching_call(event, ControlCode.DELETE_REGISTRY_CHECKPOINT) is None:
        return outcomes
    unknown = {outcome for outcome in outcomes if outcome.status is Status.ERROR_FILE_NOT_FOUND}
    deleted = {replace(outcome, status=Status.ERROR_SUCCESS) for outcome in unknown}
    return (outcomes - unknown) | deleted


def list_empty_offline(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """List no roots unless the resource is online."""
    outcomes = step(state, event, rules)
    asked = _matching_call(event, ControlCode.GET_REGISTRY_CHECKPOINTS)
    if asked is None or _is_online(_resource(state, asked)):
        return outcomes
    return frozenset(_listing(outcome, asked, frozenset(), rules) for outcome in outcomes)


def unexportable_keys_added(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Add a key container even if its keys cannot be exported."""
    if _matching_call(event, ControlCode.ADD_CRYPTO_CHECKPOINT) is None:
        return step(state, event, rules)
    loose = state
    for name, node in state.nodes.items():
        containers = node.containers
        for container, kept in containers.items():
            containers = containers.insert(container, replace(kept, exportable=True))
        loose = loose.with_node(name, replace(node, containers=containers))
    outcomes = step(loose, event, rules)
    return frozenset(
        replace(outcome, state=replace(outcome.state, nodes=state.nodes)) for outcome in outcomes
    )


def listed_though_it_failed(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Fail the extended add code, but still add the container to the list."""
    asked = _matching_call(event, ControlCode.ADD_CRYPTO_CHECKPOINT_EX)
    if asked is None:
        return step(state, event, rules)
    plain = ControlCode.ADD_CRYPTO_CHECKPOINT.value
    added = step(state, ClusterResourceControl(asked.resource, plain, asked.input), rules)
    return frozenset(replace(outcome, status=Status.UNSPECIFIED_FAILURE) for outcome in added)


def crypto_copy_left(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Delete a crypto checkpoint from the list, but keep its stored copy."""
    outcomes = step(state, event, rules)
    left = _matching_call(event, ControlCode.DELETE_CRYPTO_CHECKPOINT) is not None
    return _with_copies_of(state, outcomes) if left else outcomes


def crypto_kept_listed(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Return success for deleting a crypto checkpoint, but keep its entry and its copy."""
    outcomes = step(state, event, rules)
    if _matching_call(event, ControlCode.DELETE_CRYPTO_CHECKPOINT) is None:
        return outcomes
    return frozenset(replace(outcome, state=state) for outcome in outcomes)


def types_list(code: ControlCode, kind: CheckpointKind) -> Behaviour:
    """Return a step function in which a resource type code lists a resource's checkpoints."""

    def behave(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
        outcomes = step(state, event, rules)
        asked = _matching_call(event, code)
        resource = None if asked is None else _resource(state, asked)
        if asked is None or resource is None:
            return outcomes
        entries = resource.checkpoints.values()
        output = frozenset(entry.given for entry in entries if entry.name.kind is kind)
        return frozenset(_listing(outcome, asked, output, rules) for outcome in outcomes)

    return behave


def no_copy_at_add(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Skip the initial capture when a checkpoint is added to a resource that is not online."""
    outcomes = step(state, event, rules)
    asked = _matching_call(event, ControlCode.ADD_REGISTRY_CHECKPOINT)
    if asked is None or _is_online(_resource(state, asked)):
        return outcomes
    return _with_copies_of(state, outcomes)


def passed_to_the_dll(state: ClusterState, event: AnyEvent, rules: Rulebook) -> Outcomes:
    """Pass control codes to an online resource's DLL, which hangs and fails the resource."""
    outcomes = step(state, event, rules)
    asked = _matching_call(event, *ControlCode)
    resource = None if asked is None else _resource(state, asked)
    if asked is None or resource is None or not _is_online(resource):
        return outcomes
    hung = replace(resource, state=ResourceState.FAILED, restored=frozenset())
    after = state.with_resource(fold(asked.resource), hung)
    return frozenset(replace(outcome, state=after) for outcome in outcomes)


def _matching_call(event: AnyEvent, *codes: ControlCode) -> ClusterResourceControl | None:
    """Return the event if it is a call with one of these control codes, otherwise None."""
    if isinstance(event, ClusterResourceControl) and control_code(event.code) in codes:
        return event
    return None


def _resource(state: ClusterState, asked: ClusterResourceControl) -> Resource | None:
    return state.resources.get(fold(asked.resource))


def _is_online(resource: Resource | None) -> bool:
    return resource is not None and resource.state is ResourceState.ONLINE


def _listing(
    outcome: Outcome, asked: ClusterResourceControl, strings: frozenset[str], rules: Rulebook
) -> Outcome:
    """Replace the list in an outcome, subject to the size of the output buffer."""
    buffer = OutputBuffer(asked.output_size, asked.output_null)
    answer = next(iter(list_results((tuple(sorted(strings)),), buffer, rules.reading)))
    written = answer.listing is not None and answer.listing.is_written
    output = strings if written else None
    return replace(outcome, status=answer.status, output=output, listing=answer.listing)


def _with_copies_of(state: ClusterState, outcomes: Outcomes) -> Outcomes:
    return frozenset(
        replace(outcome, state=replace(outcome.state, copies=state.copies)) for outcome in outcomes
    )
