"""The ADD and DELETE control codes for registry and crypto checkpoints."""

from clusckpt_model.containers import container_id
from clusckpt_model.names import Folded
from clusckpt_model.registry import canonical, find
from clusckpt_model.rules import Rulebook
from clusckpt_model.rules.clause import clause
from clusckpt_model.state import Checkpoint, CheckpointKind, CheckpointName, ClusterState, Resource
from clusckpt_model.steps.checkpoint_list import add_checkpoint, add_without_copy, remove_checkpoint
from clusckpt_model.steps.codes.call import (
    CodeCall,
    container_text,
    containers_named,
    registry_path,
    roots_named,
)
from clusckpt_model.steps.outcome import Outcome, refusals, unchanged
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.cluster import View
from clusckpt_spec.register.record import RuleID

_VIEWS_OF_CALLERS: dict[str | None, tuple[View, ...]] = {
    "32": ("32",),
    "64": ("native",),
    None: ("native", "32"),
}


@clause(RuleID.ADD_REGISTRY, RuleID.KB_CAPTURE_AT_ADD)
def add_registry(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Add a root in the server's native view or in the caller's view (A13).

    If the caller's view is unknown, both are possible.
    """
    possible: tuple[View, ...] = ("native",)
    if rules.reading.adds_in_caller_view:
        possible = _VIEWS_OF_CALLERS[call.event.caller]
    outcomes = [
        _add_root(rules, state, call, path_view=view, listed_view="native") for view in possible
    ]
    return frozenset[Outcome]().union(*outcomes)


@clause(RuleID.ADD_REGISTRY_64BIT)
def add_registry_64bit(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Add a root in the 64-bit view, which [MS-CMRP] calls the default registry."""
    return _add_root(rules, state, call, path_view="64", listed_view="64")


@clause(RuleID.ADD_REGISTRY_32BIT)
def add_registry_32bit(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Add a root in the 32-bit view. On x86 this is the native view (A14)."""
    return _add_root(
        rules,
        state,
        call,
        path_view="32",
        listed_view="32" if state.platform == "x64" else "native",
    )


def _add_root(
    rules: Rulebook, state: ClusterState, call: CodeCall, *, path_view: View, listed_view: View
) -> frozenset[Outcome]:
    """Add the root that the input names in `path_view`, and record `listed_view` in the entry.

    The key need not exist if the path is accepted unchecked (A8) or the reading allows a missing
    key (A6).
    """
    rule = call.code.rule
    resource = state.resources[call.name]
    path = registry_path(rules, call.input)
    if path is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    identity = _free_name(rules, resource, _identity(rules, state, path.text, path_view), path.text)
    same_path = roots_named(rules, resource, path.text)
    root = canonical(path.path, path_view, platform=state.platform)
    checkpoint = Checkpoint(identity, path.text, root, listed_view, _next_place(rules, resource))
    exists = find(state.nodes[call.executor].registry, root) is not None
    is_missing = path.is_checked and not exists and rules.reading.add_requires_existing_key
    if any(_is_duplicate(entry.name, identity) for entry in same_path):
        return unchanged(Status.ERROR_ALREADY_EXISTS, state, rule) | refusals(
            state, rule, (is_missing, Status.UNSPECIFIED_FAILURE)
        )
    if is_missing:
        return _reject_add(rules, state, call, checkpoint, Status.UNSPECIFIED_FAILURE)
    return _accept_add(rules, state, call, checkpoint)


def _identity(rules: Rulebook, state: ClusterState, text: str, view: View) -> CheckpointName:
    """Return the identity of a root: its path, and its view if the reading separates them (A10)."""
    separate_views = rules.reading.allows_path_in_both_views
    alternate = separate_views and view == "32" and state.platform == "x64"
    return CheckpointName(CheckpointKind.REGISTRY, rules.comparison(text), alternate)


def _free_name(
    rules: Rulebook, resource: Resource, name: CheckpointName, text: str
) -> CheckpointName:
    """Return an identity that no checkpoint with another spelling has.

    The header's checkpoints have folded names under every reading. If case matters (A9), an
    upper-case addition finds its name taken, and so takes the spelling of that checkpoint.
    """
    while (other := resource.checkpoints.get(name)) and not rules.names(text, other):
        name = CheckpointName(name.kind, rules.comparison(other.given), name.alternate)
    return name


def _is_duplicate(listed: CheckpointName, new: CheckpointName) -> bool:
    """Return whether an existing entry prevents adding the same path.

    [MS-CMRP] 3.1.1.1.1.1 allows a path in the alternate registry "as long as the same path in the
    native registry has not already been checkpointed". It does not mention the reverse order.
    """
    return new.alternate or not listed.alternate


@clause(RuleID.ADD_CRYPTO, RuleID.CRYPTO_CONTAINERS)
def add_crypto(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Add a key container, which must exist and have exportable keys.

    Adding it twice fails. The status is undocumented and may be the same as for a root (A19).
    """
    resource = state.resources[call.name]
    text = container_text(rules, call.input)
    if text is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.ADD_CRYPTO)
    identity = CheckpointName(CheckpointKind.CRYPTO, rules.comparison(text))
    identity = _free_name(rules, resource, identity, text)
    checkpoint = Checkpoint(identity, text, place=_next_place(rules, resource))
    container = state.nodes[call.executor].containers.get(container_id(text))
    is_unusable = container is None or not container.exportable
    error = Status.NTE_BAD_KEYSET if container is None else Status.NTE_BAD_KEY
    if containers_named(rules, resource, text):
        duplicate = unchanged(_duplicate_container_status(rules), state, RuleID.ADD_CRYPTO)
        return duplicate | refusals(state, RuleID.ADD_CRYPTO, (is_unusable, error))
    if is_unusable:
        return _reject_add(rules, state, call, checkpoint, error)
    return _accept_add(rules, state, call, checkpoint)


def _duplicate_container_status(rules: Rulebook) -> Status:
    like_registry = rules.reading.containers_use_registry_errors
    return Status.ERROR_ALREADY_EXISTS if like_registry else Status.UNSPECIFIED_FAILURE


def _accept_add(
    rules: Rulebook, state: ClusterState, call: CodeCall, checkpoint: Checkpoint
) -> frozenset[Outcome]:
    """Add the checkpoint, capturing it from the node that runs the control code."""
    elsewhere: Folded | None = call.executor
    if call.executor == state.owner_of(call.name):
        elsewhere = None
    return add_checkpoint(rules, state, call.name, checkpoint, call.code.rule, executor=elsewhere)


def _reject_add(
    rules: Rulebook, state: ClusterState, call: CodeCall, checkpoint: Checkpoint, status: Status
) -> frozenset[Outcome]:
    """Fail an add that has nothing to capture. The entry may still be listed (A41)."""
    if rules.reading.failed_add_stays_listed:
        return add_without_copy(state, call.name, checkpoint, status, call.code.rule)
    return unchanged(status, state, call.code.rule)


def _next_place(rules: Rulebook, resource: Resource) -> int:
    """Return the position of a new entry, or 0 if lists are unordered (A15)."""
    if rules.reading.lists_in_any_order:
        return 0
    return 1 + max((entry.place for entry in resource.checkpoints.values()), default=0)


@clause(RuleID.DELETE_REGISTRY)
def delete_registry(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Delete a registry checkpoint by path, in any view or only in the native view (A11).

    If the path is listed in both views (A10), either entry may be deleted.
    """
    path = registry_path(rules, call.input)
    if path is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.DELETE_REGISTRY)
    listed = roots_named(rules, state.resources[call.name], path.text)
    deletable = [entry for entry in listed if _can_be_deleted(rules, entry.view)]
    if not listed:
        return unchanged(Status.ERROR_FILE_NOT_FOUND, state, RuleID.DELETE_REGISTRY)
    if not deletable:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.DELETE_REGISTRY)
    return _remove_any(rules, state, call, deletable)


def _remove_any(
    rules: Rulebook, state: ClusterState, call: CodeCall, entries: list[Checkpoint]
) -> frozenset[Outcome]:
    """Return the outcomes of removing any one of the entries."""
    outcomes = [
        remove_checkpoint(rules, state, call.name, entry.name, call.code.rule) for entry in entries
    ]
    return frozenset[Outcome]().union(*outcomes)


def _can_be_deleted(rules: Rulebook, view: str) -> bool:
    """Return whether the DELETE code applies to an entry in this view (A11)."""
    return view == "native" or rules.reading.deletes_in_every_view


@clause(RuleID.DELETE_CRYPTO)
def delete_crypto(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Delete a crypto checkpoint. The status for an unknown name depends on A19."""
    text = container_text(rules, call.input)
    if text is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.DELETE_CRYPTO)
    listed = containers_named(rules, state.resources[call.name], text)
    if listed:
        return _remove_any(rules, state, call, listed)
    like_registry = rules.reading.containers_use_registry_errors
    unknown = Status.ERROR_FILE_NOT_FOUND if like_registry else Status.UNSPECIFIED_FAILURE
    return unchanged(unknown, state, RuleID.DELETE_CRYPTO)
