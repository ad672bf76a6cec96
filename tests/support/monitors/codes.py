"""Monitors for the status, output and effects of the add, delete and list control codes.

The agreement check does not cover statuses, names, views or key containers.
"""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Final

from clusckpt_model.containers import container_id
from clusckpt_model.names import SEPARATOR, Folded, FoldedPath, fold, fold_path
from clusckpt_model.registry import canonical, find, key_fits
from clusckpt_model.state import PROGRESS_FIELDS, Checkpoint, CheckpointKind, ClusterState, Quorum
from clusckpt_model.steps import Outcome
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import AnyEvent, ClusterResourceControl
from clusckpt_spec.readings import Reading
from clusckpt_spec.register import RuleID
from tests.support.monitors.monitor import Violation, monitor_of, violation, wrong_refusal

_ADDS: Final = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: CheckpointKind.REGISTRY,
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: CheckpointKind.REGISTRY,
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: CheckpointKind.REGISTRY,
    ControlCode.ADD_CRYPTO_CHECKPOINT: CheckpointKind.CRYPTO,
}
_DELETES: Final = {
    ControlCode.DELETE_REGISTRY_CHECKPOINT: CheckpointKind.REGISTRY,
    ControlCode.DELETE_CRYPTO_CHECKPOINT: CheckpointKind.CRYPTO,
}
_LISTS: Final = {
    ControlCode.GET_REGISTRY_CHECKPOINTS: CheckpointKind.REGISTRY,
    ControlCode.GET_CRYPTO_CHECKPOINTS: CheckpointKind.CRYPTO,
}
_FOR_TYPES: Final = {
    ControlCode.TYPE_GET_REGISTRY_CHECKPOINTS: CheckpointKind.REGISTRY,
    ControlCode.TYPE_GET_CRYPTO_CHECKPOINTS: CheckpointKind.CRYPTO,
}
_EXTENDED: Final = {ControlCode.ADD_CRYPTO_CHECKPOINT_EX: CheckpointKind.CRYPTO}

_PARTS: Final = 3
"""The number of components in a key container name."""


@dataclass(frozen=True, slots=True)
class Request:
    """A checkpoint control code sent for a resource, with its input."""

    code: ControlCode
    kind: CheckpointKind
    name: Folded
    given: str


@monitor_of(RuleID.NOT_PASSED_TO_DLL)
def codes_wait_for_no_dll(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a checkpoint code returns immediately and changes no resource's state.

    The model has no resource DLLs, so the monitor checks for the effects that calling one would
    have.
    """
    if not isinstance(event, ClusterResourceControl):
        return
    rule = RuleID.NOT_PASSED_TO_DLL
    if outcome.status is Status.ERROR_IO_PENDING:
        yield violation(rule, f"{event.code} is pending", "an immediate result")
    for name, resource in sorted(before.resources.items()):
        now = outcome.state.resources.get(name)
        if now is None or now.state is not resource.state:
            got = f"{event.code} changed the state of {name}"
            yield violation(rule, got, "no resource changes its state")


@monitor_of(
    RuleID.ADD_REGISTRY,
    RuleID.ADD_REGISTRY_32BIT,
    RuleID.ADD_REGISTRY_64BIT,
    RuleID.ADD_CRYPTO,
    RuleID.DELETE_REGISTRY,
    RuleID.DELETE_CRYPTO,
    RuleID.NAMES_CASELESS,
)
def list_changes_as_asked(
    reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that exactly one entry and its copy are added or removed, or the call is refused."""
    request = _request(event, {**_ADDS, **_DELETES})
    if request is None:
        return
    listed = _listed(before, request)
    unlisted = _refusal(reading, before, request, None)
    refusal = _refusal(reading, before, request, listed)
    alike = listed is None or listed.given == request.given
    # A case-sensitive comparison would let this add succeed, so it does not explain the failure.
    has_other_cause = (
        refusal is Status.ERROR_ALREADY_EXISTS
        and unlisted is None
        and outcome.status is Status.UNSPECIFIED_FAILURE
    )
    rule = request.code.rule if alike or has_other_cause else RuleID.NAMES_CASELESS
    if refusal is Status.ERROR_ALREADY_EXISTS and not refusal.satisfied_by(outcome.status):
        # Another error may apply as well, and no source ranks them.
        refusal = unlisted or refusal
    if refusal is not None:
        yield from wrong_refusal(rule, before, outcome, refusal)
        return
    name, after = request.name, outcome.state
    if outcome.status is not Status.ERROR_SUCCESS or name not in after.resources:
        yield violation(rule, f"{outcome.status.name} for {request.given}", "ERROR_SUCCESS")
        return
    was, now = _entries(before, name), _entries(after, name)
    if listed is None:
        expected = was | {(request.given, _root(before, request))}
    else:
        expected = was - {(listed.given, listed.folded_root)}
    if now != expected:
        yield violation(rule, f"{name} lists {sorted(now)}", f"{sorted(expected)}")
    elif listed is not None and (name, listed.name) in after.copies:
        yield violation(
            rule, f"the stored copy of {listed.given} remains", "its stored copy is deleted (A33)"
        )
    elif not _only_list_changed(reading, before, after, name):
        yield violation(
            rule,
            "something other than the list changed",
            "only one entry and its stored copy change",
        )


@monitor_of(RuleID.GET_REGISTRY, RuleID.GET_CRYPTO, RuleID.NAMES_CASELESS)
def list_is_complete(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a list code returns every listed string, in its original letter case.

    The buffer size is unknown, so ERROR_MORE_DATA is also allowed.
    """
    request = _request(event, _LISTS)
    if request is None:
        return
    rule, output = request.code.rule, outcome.output or frozenset()
    refusal = _unreachable(before, request)
    is_answered = (
        before.is_served and request.name in before.resources and outcome.status is not refusal
    )
    if refusal is not None and not is_answered:
        yield from wrong_refusal(rule, before, outcome, refusal)
        return
    expected = {entry.given for entry in _of_kind(before, request)}
    too_small = outcome.status is Status.ERROR_MORE_DATA and not output
    if not too_small and (outcome.status is not Status.ERROR_SUCCESS or output != expected):
        alike = {fold(text) for text in output} == {fold(text) for text in expected}
        yield violation(
            RuleID.NAMES_CASELESS if alike and output != expected else rule,
            f"{outcome.status.name} with {sorted(output)}",
            f"ERROR_SUCCESS with {sorted(expected)}",
        )
    if outcome.state != before:
        yield violation(rule, "the cluster changed", "a list code changes nothing")


@monitor_of(RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO)
def types_have_no_list(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that the two resource type codes list nothing and change nothing."""
    request = _request(event, _FOR_TYPES)
    if request is not None and (outcome.output or outcome.state != before):
        yield violation(
            request.code.rule,
            f"a list of {sorted(outcome.output or ())}, or a change",
            "no checkpoint is listed and nothing changes",
        )


@monitor_of(RuleID.ADD_CRYPTO_EX)
def extended_add_fails_cleanly(
    _reading: Reading, before: ClusterState, event: AnyEvent, outcome: Outcome
) -> Iterator[Violation]:
    """Check that a failed extended add changes nothing, which is all that is documented (A41)."""
    failed = Status.UNSPECIFIED_FAILURE.satisfied_by(outcome.status)
    if _request(event, _EXTENDED) is not None and failed and outcome.state != before:
        got = f"{outcome.status.name}, and the cluster changed"
        yield violation(RuleID.ADD_CRYPTO_EX, got, "a call that fails changes nothing")


def _request(event: AnyEvent, codes: Mapping[ControlCode, CheckpointKind]) -> Request | None:
    """Return the request for an event if it is an ordinary call with one of these codes.

    An ordinary call has a string input, a handle with All access, a read/write server, no host
    node, and a buffer that is large enough or of unknown size.
    """
    if not isinstance(event, ClusterResourceControl):
        return None
    code = control_code(event.code)
    if code not in codes or event != ClusterResourceControl(
        event.resource, event.code, event.input
    ):
        return None
    return Request(code, codes[code], fold(event.resource), event.input or "")


def _of_kind(state: ClusterState, request: Request) -> list[Checkpoint]:
    """Return the list entries of the kind that a request addresses, sorted by name."""
    resource = state.resources.get(request.name)
    entries = () if resource is None else sorted(resource.checkpoints.items())
    return [entry for name, entry in entries if name.kind is request.kind]


def _listed(state: ClusterState, request: Request) -> Checkpoint | None:
    """Return the entry that matches a request case-insensitively, preferring an exact match."""
    entries = _of_kind(state, request)
    alike = [entry for entry in entries if fold(entry.given) == fold(request.given)]
    return min(alike, key=lambda entry: entry.given != request.given, default=None)


def _entries(state: ClusterState, name: Folded) -> set[tuple[str, FoldedPath]]:
    """Return each string in a resource's checkpoint list, with the root that it denotes."""
    listed = state.resources[name].checkpoints.values()
    return {(entry.given, entry.folded_root) for entry in listed}


def _refusal(
    reading: Reading, before: ClusterState, request: Request, listed: Checkpoint | None
) -> Status | None:
    """Return the status with which an add or delete must fail, or None if it must succeed."""
    unreachable = _unreachable(before, request)
    if unreachable is not None:
        return unreachable
    if request.code in _DELETES:
        return _refused_delete(reading, request, listed)
    if request.kind is CheckpointKind.CRYPTO:
        return _refused_container(before, request, listed)
    if listed is not None:
        return Status.ERROR_ALREADY_EXISTS
    return None if _is_usable(reading, before, request) else Status.UNSPECIFIED_FAILURE


def _unreachable(before: ClusterState, request: Request) -> Status | None:
    """Return the failure status if the resource is unknown or its owner is down, else None."""
    if before.is_served and request.name not in before.resources:
        return Status.ERROR_RESOURCE_NOT_FOUND
    if not before.is_served or not before.nodes[before.owner_of(request.name)].up:
        return Status.UNSPECIFIED_FAILURE
    return None


def _refused_delete(reading: Reading, request: Request, listed: Checkpoint | None) -> Status | None:
    """Return the failure status for deleting an unlisted root or one in another view (A11)."""
    if listed is None:
        path = _is_path(request.given) and request.kind is CheckpointKind.REGISTRY
        return Status.ERROR_FILE_NOT_FOUND if path else Status.UNSPECIFIED_FAILURE
    kept = listed.view != "native" and reading.deletes_in_native_view_only
    return Status.UNSPECIFIED_FAILURE if kept else None


def _refused_container(
    before: ClusterState, request: Request, listed: Checkpoint | None
) -> Status | None:
    """Return the failure status for adding a missing, non-exportable or duplicate container.

    The status for a duplicate is not documented (A19).
    """
    if listed is not None or not _names_container(request.given):
        return Status.UNSPECIFIED_FAILURE
    containers = before.nodes[before.owner_of(request.name)].containers
    container = containers.get(container_id(request.given))
    if container is None:
        return Status.NTE_BAD_KEYSET
    if not container.exportable:
        return Status.NTE_BAD_KEY
    return None if before.quorum is Quorum.ONLINE else Status.UNSPECIFIED_FAILURE


def _is_usable(reading: Reading, before: ClusterState, request: Request) -> bool:
    """Return whether the input is a valid, existing key (A6, A7, A8) and there is room for it."""
    if not _is_path(request.given) or before.quorum is not Quorum.ONLINE:
        return False
    most = reading.product.most_checkpoints
    if most is not None and len(before.resources[request.name].checkpoints) >= most:
        return False
    registry = before.nodes[before.owner_of(request.name)].registry
    there = find(registry, _root(before, request)) is not None
    return there or reading.add_accepts_missing_key


def _root(state: ClusterState, request: Request) -> FoldedPath:
    """Return the root that an input denotes in the code's view, or () for a key container."""
    if request.kind is CheckpointKind.CRYPTO:
        return ()
    narrow = request.code is ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT
    path = tuple(request.given.split(SEPARATOR))
    return fold_path(canonical(path, "32" if narrow else "native", platform=state.platform))


def _is_path(given: str) -> bool:
    r"""Return whether a string is a valid path relative to HKEY_LOCAL_MACHINE (A7, A8).

    >>> _is_path("Software\\A"), _is_path("Software\\"), _is_path("HKLM\\Software")
    (True, False, False)
    """
    parts = given.split(SEPARATOR)
    hive = fold(parts[0]) in (fold("HKLM"), fold("HKEY_LOCAL_MACHINE"))
    return _is_unicode(given) and all(parts) and not hive and key_fits(tuple(parts))


def _names_container(given: str) -> bool:
    r"""Return whether a string is exactly `Type\Name\Key` with a decimal type (A21).

    >>> _names_container("1\\\\K"), _names_container("1\\P\\K\\x"), _names_container("RSA\\\\K")
    (True, False, False)
    """
    parts = given.split(SEPARATOR)
    decimal = parts[0].isascii() and parts[0].isdigit()
    return _is_unicode(given) and len(parts) == _PARTS and decimal and bool(parts[-1])


def _is_unicode(given: str) -> bool:
    """Return whether a string contains neither a NUL nor an unpaired surrogate."""
    return not any(character == "\0" or "\ud800" <= character <= "\udfff" for character in given)


def _only_list_changed(
    reading: Reading, before: ClusterState, after: ClusterState, name: Folded
) -> bool:
    """Return whether only one resource's list, and the copies of changed entries, differ.

    If captures replicate to other nodes (A31), the nodes may differ too.
    """
    was, now = before.resources[name], after.resources[name]
    changed = {*was.checkpoints} ^ {*now.checkpoints}
    under_way = {kind: getattr(was, kind) for kind in (*PROGRESS_FIELDS, "snapshots")}
    copies = after.copies
    for checkpoint in changed:
        copies = copies.discard((name, checkpoint))
        if (name, checkpoint) in before.copies:
            copies = copies.insert((name, checkpoint), before.copies[name, checkpoint])
    spread = reading.product.restore_when == "continuous" or reading.replicates_eagerly
    reverted = replace(
        after.with_resource(name, replace(now, checkpoints=was.checkpoints, **under_way)),
        copies=copies,
        nodes=before.nodes if spread else after.nodes,
    )
    return reverted == before
