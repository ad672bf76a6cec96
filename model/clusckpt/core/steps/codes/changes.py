"""The add and delete codes: a root or a key container joins or leaves the list of a resource."""

from clusckpt.core.containers import container_id
from clusckpt.core.names import Folded
from clusckpt.core.registry import canonical, find
from clusckpt.core.rules import Rulebook
from clusckpt.core.rules.clause import clause
from clusckpt.core.state import Checkpoint, CheckpointKind, CheckpointName, ClusterState, Resource
from clusckpt.core.steps.checkpoint_list import add_checkpoint, add_without_copy, remove_checkpoint
from clusckpt.core.steps.codes.call import (
    CodeCall,
    container_text,
    containers_named,
    registry_path,
    roots_named,
)
from clusckpt.core.steps.outcome import Outcome, unchanged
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
    """Add a root in the native view of the server, or in the view of the caller (A13).

    A caller that is not known can have either. The first copy is taken at once (A4).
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
    """Add a root in the 32-bit view; without one it is a root like any other (A14)."""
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
    """Add the root that the input names in a view; `kind` is the code that the list remembers.

    A path that is taken without a check is listed whether or not its key is there (A8), and so
    is one whose key is missing, where a reading says that such an add succeeds (A6).
    """
    rule, resource = call.code.rule, state.resources[call.name]
    path = registry_path(rules, call.input)
    if path is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    identity = _identity(rules, state, path.text, path_view)
    same_path = roots_named(rules, resource, path.text)
    if any(_is_duplicate(entry.name, identity) for entry in same_path):
        return unchanged(Status.ERROR_ALREADY_EXISTS, state, rule)
    root = canonical(path.path, path_view, platform=state.platform)
    checkpoint = Checkpoint(identity, path.text, root, listed_view, _next_place(rules, resource))
    exists = find(state.nodes[call.executor].registry, root) is not None
    if path.is_checked and not exists and rules.reading.add_requires_existing_key:
        return _reject_add(rules, state, call, checkpoint, Status.UNSPECIFIED_FAILURE)
    return _accept_add(rules, state, call, checkpoint)


def _identity(rules: Rulebook, state: ClusterState, text: str, view: View) -> CheckpointName:
    """What identifies a root: its path, and the registry it is in where that counts (A10)."""
    separate_views = rules.reading.allows_path_in_both_views
    alternate = separate_views and view == "32" and state.platform == "x64"
    return CheckpointName(CheckpointKind.REGISTRY, rules.comparison(text), alternate)


def _is_duplicate(listed: CheckpointName, new: CheckpointName) -> bool:
    """Whether a listed path keeps the same path from being added.

    [MS-CMRP] 3.1.1.1.1.1 lets a path be one of the alternate registry "as long as the same path
    in the native registry has not already been checkpointed"; of the other order it says nothing.
    """
    return new.alternate or not listed.alternate


@clause(RuleID.ADD_CRYPTO, RuleID.CRYPTO_CONTAINERS)
def add_crypto(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Add a key container; it must exist and its keys must be exportable.

    What a second add answers is not published: it fails, perhaps like that of a root (A19).
    """
    resource = state.resources[call.name]
    text = container_text(rules, call.input)
    if text is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.ADD_CRYPTO)
    if containers_named(rules, resource, text):
        return unchanged(_duplicate_container_status(rules), state, RuleID.ADD_CRYPTO)
    identity = CheckpointName(CheckpointKind.CRYPTO, rules.comparison(text))
    checkpoint = Checkpoint(identity, text, place=_next_place(rules, resource))
    container = state.nodes[call.executor].containers.get(container_id(text))
    if container is None:
        return _reject_add(rules, state, call, checkpoint, Status.NTE_BAD_KEYSET)
    if not container.exportable:
        return _reject_add(rules, state, call, checkpoint, Status.NTE_BAD_KEY)
    return _accept_add(rules, state, call, checkpoint)


def _duplicate_container_status(rules: Rulebook) -> Status:
    like_registry = rules.reading.containers_use_registry_errors
    return Status.ERROR_ALREADY_EXISTS if like_registry else Status.UNSPECIFIED_FAILURE


def _accept_add(
    rules: Rulebook, state: ClusterState, call: CodeCall, checkpoint: Checkpoint
) -> frozenset[Outcome]:
    """The entry joins the list, with the copy that the executing node has."""
    elsewhere: Folded | None = call.executor
    if call.executor == state.owner_of(call.name):
        elsewhere = None
    return add_checkpoint(rules, state, call.name, checkpoint, call.code.rule, executor=elsewhere)


def _reject_add(
    rules: Rulebook, state: ClusterState, call: CodeCall, checkpoint: Checkpoint, status: Status
) -> frozenset[Outcome]:
    """The add finds nothing that it can copy; the list is as before, or has the entry (A41)."""
    if rules.reading.failed_add_stays_listed:
        return add_without_copy(state, call.name, checkpoint, status, call.code.rule)
    return unchanged(status, state, call.code.rule)


def _next_place(rules: Rulebook, resource: Resource) -> int:
    """The place of the next entry, where lists are in order (A15)."""
    if rules.reading.lists_in_any_order:
        return 0
    return 1 + max((entry.place for entry in resource.checkpoints.values()), default=0)


@clause(RuleID.DELETE_REGISTRY)
def delete_registry(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Delete a registry checkpoint by its path, of whatever kind, or of the plain one only (A11).

    Where a path can be listed once for each registry (A10), either of the two may go.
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
    """One of the entries leaves the list."""
    outcomes = [
        remove_checkpoint(rules, state, call.name, entry.name, call.code.rule) for entry in entries
    ]
    return frozenset[Outcome]().union(*outcomes)


def _can_be_deleted(rules: Rulebook, view: str) -> bool:
    """Whether the one delete code covers an entry of that kind."""
    return view == "native" or rules.reading.deletes_in_every_view


@clause(RuleID.DELETE_CRYPTO)
def delete_crypto(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Delete a crypto checkpoint; an unknown one fails, perhaps like an unknown root (A19)."""
    text = container_text(rules, call.input)
    if text is None:
        return unchanged(Status.UNSPECIFIED_FAILURE, state, RuleID.DELETE_CRYPTO)
    listed = containers_named(rules, state.resources[call.name], text)
    if listed:
        return _remove_any(rules, state, call, listed)
    like_registry = rules.reading.containers_use_registry_errors
    unknown = Status.ERROR_FILE_NOT_FOUND if like_registry else Status.UNSPECIFIED_FAILURE
    return unchanged(unknown, state, RuleID.DELETE_CRYPTO)
