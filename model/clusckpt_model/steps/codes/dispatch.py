"""Validate and dispatch the checkpoint control codes, and implement the GET codes.

The Cluster service handles these codes itself and never passes them to a resource DLL
(CKPT-NOT-PASSED-TO-DLL).

A call first passes through the gates. Each gate checks one precondition: the Windows version (A43),
the platform (A14), the handle's access level (A37), the server's state (A38) or the requested node.
No document gives the status of a call that a gate refuses.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable
from enum import IntEnum

from clusckpt_model.buffers import ListResult, Ranks, list_results
from clusckpt_model.names import Folded, fold
from clusckpt_model.rules import Rulebook, Transition
from clusckpt_model.rules.clause import clause
from clusckpt_model.state import Checkpoint, CheckpointKind, ClusterState
from clusckpt_model.steps.codes.call import CodeCall, Handler
from clusckpt_model.steps.codes.changes import (
    add_crypto,
    add_registry,
    add_registry_32bit,
    add_registry_64bit,
    delete_crypto,
    delete_registry,
)
from clusckpt_model.steps.outcome import Outcome, outcome, precondition_failure, unchanged
from clusckpt_spec.api.control_codes import ControlCode, control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats.events import ClusterResourceControl
from clusckpt_spec.register.record import RuleID

_SINCE_2008 = (
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT,
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT,
)
_SINCE_2012_R2 = (ControlCode.ADD_CRYPTO_CHECKPOINT_EX,)


class GateResult(IntEnum):
    """The result of a gate. The strictest result of all gates applies."""

    PASSES = 0
    MAY_REFUSE = 1
    """The documents allow the call to be either accepted or refused."""
    MUST_REFUSE = 2


Gate = Callable[[Rulebook, ClusterState, CodeCall], GateResult]


def code_exists(rules: Rulebook, _: ClusterState, call: CodeCall) -> GateResult:
    """Check the version. The 32BIT, 64BIT and EX codes did not exist before Server 2008 (A43)."""
    early = rules.reading.is_before_2008
    later = (*_SINCE_2008, *_SINCE_2012_R2)
    return GateResult.MUST_REFUSE if early and call.code in later else GateResult.PASSES


def view_exists(rules: Rulebook, state: ClusterState, call: CodeCall) -> GateResult:
    """Check the platform. 32-bit Windows has one view and may refuse the 32BIT code (A14)."""
    narrow = call.code is ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT
    refuses = rules.reading.refuses_32bit_code_on_x86
    missing = narrow and state.platform == "x86"
    return GateResult.MUST_REFUSE if missing and refuses else GateResult.PASSES


def access_suffices(rules: Rulebook, _: ClusterState, call: CodeCall) -> GateResult:
    """Check that a modifying code has a handle with All access ([MS-CMRP] 3.1.4.2.74, A37)."""
    if call.event.access == "All" or not call.code.needs_all_access:
        return GateResult.PASSES
    waived = rules.reading.may_waive_access_check
    return GateResult.MAY_REFUSE if waived else GateResult.MUST_REFUSE


def server_accepts(rules: Rulebook, _: ClusterState, call: CodeCall) -> GateResult:
    """Check the server state. A read-only server SHOULD accept GET; A38 covers other codes."""
    if call.event.server == "read/write":
        return GateResult.PASSES
    refuses = rules.reading.refuses_when_read_only
    changes = call.code.needs_all_access
    return GateResult.MUST_REFUSE if changes and refuses else GateResult.MAY_REFUSE


def host_available(_: Rulebook, state: ClusterState, call: CodeCall) -> GateResult:
    """Check the requested node. The result is documented only if it is the owner."""
    asked = call.event.host_node
    if asked is None or fold(asked) == state.owner_of(call.name):
        return GateResult.PASSES
    node = state.nodes.get(fold(asked))
    return GateResult.MAY_REFUSE if node is not None and node.up else GateResult.MUST_REFUSE


GATES: tuple[Gate, ...] = (
    code_exists,
    view_exists,
    access_suffices,
    server_accepts,
    host_available,
)


def check_gates(rules: Rulebook, state: ClusterState, call: CodeCall) -> GateResult:
    """Return the strictest result of all gates."""
    return max(gate(rules, state, call) for gate in GATES)


@clause(RuleID.GET_REGISTRY)
def get_registry(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """List the roots as they were added, in every view or only in the native view (A12)."""
    every = rules.reading.lists_every_view
    entries = _entries(state, call, CheckpointKind.REGISTRY)
    listed = [entry for entry in entries if every or entry.view == "native"]
    return _list_outcomes(rules, state, call, listed)


@clause(RuleID.GET_CRYPTO)
def get_crypto(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """List the containers as they were added."""
    return _list_outcomes(rules, state, call, _entries(state, call, CheckpointKind.CRYPTO))


@clause(RuleID.TYPE_GET_REGISTRY, RuleID.TYPE_GET_CRYPTO)
def get_of_type(rules: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Fail or list nothing. These codes are "not supported", and their result is undocumented."""
    failed = unchanged(Status.UNSPECIFIED_FAILURE, state, call.code.rule)
    return failed | _list_outcomes(rules, state, call, [])


def _entries(state: ClusterState, call: CodeCall, kind: CheckpointKind) -> list[Checkpoint]:
    listed = state.resources[call.name].checkpoints.values()
    return [entry for entry in listed if entry.name.kind is kind]


def _list_outcomes(
    rules: Rulebook, state: ClusterState, call: CodeCall, entries: Iterable[Checkpoint]
) -> frozenset[Outcome]:
    """Return every result that the output buffer allows. The state is unchanged."""
    possible = list_results(_ranks(entries), call.output_buffer, rules.reading)
    return frozenset(_outcome(state, call, result) for result in possible)


def _ranks(entries: Iterable[Checkpoint]) -> Ranks:
    """Group the strings by position in the list. An unordered list has a single group."""
    by_place: defaultdict[int, list[str]] = defaultdict(list)
    for entry in entries:
        by_place[entry.place].append(entry.given)
    return tuple(tuple(sorted(given)) for _, given in sorted(by_place.items()))


def _outcome(state: ClusterState, call: CodeCall, result: ListResult) -> Outcome:
    listing = result.listing
    written = listing is not None and listing.is_written
    output = frozenset(listing.strings) if listing is not None and written else None
    return outcome(result.status, Transition(state), call.code.rule, output, listing)


@clause(RuleID.NOT_PASSED_TO_DLL)
def control_resource(
    rules: Rulebook, state: ClusterState, event: ClusterResourceControl
) -> frozenset[Outcome]:
    """Handle ClusterResourceControl for a checkpoint control code, given by name or number.

    CKPT-NOT-PASSED-TO-DLL: "the Cluster service does not pass any of the control codes involved
    with checkpointing to resource DLLs". The result therefore never depends on the DLL.

    Raises:
        UnknownControlCode: if the code is not a checkpoint control code.
        ValueError: if `input_bytes` is not hexadecimal.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_model.rules import MSCS_PAGE_RULES
    >>> code = "CLUSCTL_RESOURCE_GET_REGISTRY_CHECKPOINTS"
    >>> call = ClusterResourceControl("A", code, output_size=4)
    >>> (listed,) = control_resource(MSCS_PAGE_RULES, two_nodes(), call)
    >>> listed.status.name, sorted(listed.output)
    ('ERROR_SUCCESS', [])
    """
    code = control_code(event.code)
    name = fold(event.resource)
    if failure := precondition_failure(state, name, code.rule):
        return failure
    failed = unchanged(Status.UNSPECIFIED_FAILURE, state, code.rule)
    is_owner_up = state.nodes[state.owner_of(name)].up
    # Every node has the list. Whether another node serves it for the owner is undocumented.
    if not is_owner_up and code.needs_all_access:
        return failed
    call = CodeCall(code, name, _executor(state, name, event), event)
    gates = check_gates(rules, state, call)
    if gates is GateResult.MUST_REFUSE:
        return failed
    carried_out = _HANDLERS[code](rules, state, call)
    return carried_out if gates is GateResult.PASSES and is_owner_up else failed | carried_out


def _executor(state: ClusterState, name: Folded, event: ClusterResourceControl) -> Folded:
    """Return the node that runs a control code: hHostNode, or the owner if that is NULL."""
    return state.owner_of(name) if event.host_node is None else fold(event.host_node)


@clause(RuleID.ADD_CRYPTO_EX)
def add_crypto_extended(_: Rulebook, state: ClusterState, call: CodeCall) -> frozenset[Outcome]:
    """Allow every status on this code's page, which says "TBD". No effect is documented."""
    statuses = (Status.ERROR_SUCCESS, Status.ERROR_MORE_DATA, Status.UNSPECIFIED_FAILURE)
    return frozenset(
        result for status in statuses for result in unchanged(status, state, call.code.rule)
    )


_HANDLERS: dict[ControlCode, Handler] = {
    ControlCode.ADD_REGISTRY_CHECKPOINT: add_registry,
    ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT: add_registry_64bit,
    ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT: add_registry_32bit,
    ControlCode.DELETE_REGISTRY_CHECKPOINT: delete_registry,
    ControlCode.GET_REGISTRY_CHECKPOINTS: get_registry,
    ControlCode.ADD_CRYPTO_CHECKPOINT: add_crypto,
    ControlCode.DELETE_CRYPTO_CHECKPOINT: delete_crypto,
    ControlCode.GET_CRYPTO_CHECKPOINTS: get_crypto,
    ControlCode.ADD_CRYPTO_CHECKPOINT_EX: add_crypto_extended,
    ControlCode.TYPE_GET_REGISTRY_CHECKPOINTS: get_of_type,
    ControlCode.TYPE_GET_CRYPTO_CHECKPOINTS: get_of_type,
}
