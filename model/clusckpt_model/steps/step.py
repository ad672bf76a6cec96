"""The `step` function, which dispatches an event to its handler."""

from collections.abc import Callable
from typing import Any

from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt_model.state import ClusterState, Quorum
from clusckpt_model.steps import codes, internal, lifecycle, ownership, quorum, registry_writes
from clusckpt_model.steps.outcome import Outcome, unchanged
from clusckpt_model.steps.side_effects import with_side_effects
from clusckpt_spec.api.control_codes import control_code
from clusckpt_spec.api.status import Status
from clusckpt_spec.formats import events
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.register.record import RuleID

Handler = Callable[[Rulebook, ClusterState, Any], frozenset[Outcome]]


def _observe(_rules: Rulebook, state: ClusterState, _: events.Observe) -> frozenset[Outcome]:
    return unchanged(Status.ERROR_SUCCESS, state, RuleID.ONLINE_STATES)


_HANDLERS: dict[type[events.Event], Handler] = {
    events.RegCreateKeyEx: registry_writes.create_key,
    events.RegSetValueEx: registry_writes.set_value,
    events.RegDeleteValue: registry_writes.delete_value,
    events.RegDeleteTree: registry_writes.delete_tree,
    events.CryptGenKey: registry_writes.generate_keys,
    events.RegOpenKeyEx: registry_writes.open_key,
    events.RegCloseKey: registry_writes.close_key,
    events.RegSetKeySecurity: registry_writes.set_key_security,
    events.CryptSetProvParam: registry_writes.set_container_security,
    events.ClusterResourceControl: codes.control_resource,
    events.CreateClusterResource: lifecycle.create_resource,
    events.OnlineClusterResource: lifecycle.bring_online,
    events.OfflineClusterResource: lifecycle.take_offline,
    events.FailClusterResource: lifecycle.fail_resource,
    events.DeleteClusterResource: lifecycle.delete_resource,
    events.MoveClusterGroup: ownership.move_group,
    events.NodeCrash: ownership.crash_node,
    events.NodeJoin: ownership.join_node,
    events.BackupClusterDatabase: quorum.back_up,
    events.RestoreClusterDatabase: quorum.restore_backup,
    events.QuorumChange: quorum.change_quorum,
    events.LoseStoredCopy: quorum.lose_copy,
    events.RecreateCheckpoints: quorum.recreate_checkpoints,
    events.CaptureDelayPasses: internal.let_delay_pass,
    events.Observe: _observe,
    events.Alive: _observe,
    events.Died: lifecycle.die,
    events.FailoverClusterGroup: ownership.fail_over_group,
    events.FailbackClusterGroup: ownership.fail_back_group,
    events.BringOnline: lifecycle.auto_start,
    events.TakeOffline: lifecycle.auto_stop,
    events.RestoreCheckpoint: internal.restore_checkpoint,
    events.DllOnline: internal.dll_online,
    events.DllOffline: internal.dll_offline,
    events.DllTerminate: internal.dll_terminate,
    events.CaptureCheckpoint: internal.capture_checkpoint,
    events.TakeSnapshot: internal.take_snapshot,
    events.StoreSnapshot: internal.store_snapshot,
    events.DropStoredCopies: internal.drop_copies,
}


def step(
    state: ClusterState, event: AnyEvent, rules: Rulebook = MSCS_PAGE_RULES
) -> frozenset[Outcome]:
    r"""Return every outcome that the rules allow, or the empty set if the event cannot happen.

    Args:
        state: the cluster before the event.
        event: the API call or other event. The nodes and groups that it names must exist.
        rules: the rulebook, which carries the reading.

    Raises:
        InvalidPath: if a registry event has a malformed path, such as `\Software`. The file
            readers and `oracle.api` validate paths before they call this function.
        KeyError: if the event names a node or a group that the cluster does not have.
        TooManyOrders: if the orders and failures of restores give too many different results.
        UnknownControlCode: if a control code is not a checkpoint control code.
        ValueError: if `input_bytes` is not hexadecimal, or a value does not fit its type.

    >>> from clusckpt.examples import two_nodes
    >>> from clusckpt_spec.formats.events import OnlineClusterResource
    >>> sorted(outcome.status.name for outcome in step(two_nodes(), OnlineClusterResource("A")))
    ['ERROR_IO_PENDING', 'ERROR_SUCCESS']
    """
    outcomes = _HANDLERS[type(event)](rules, state, event)
    if state.quorum is Quorum.FULL and _writes_database(event):
        # KB251284: "changes to the cluster registry will be prevented". It names no calls.
        rule = min(outcome.rule for outcome in outcomes)
        outcomes |= unchanged(Status.UNSPECIFIED_FAILURE, state, rule)
    if rules.has_side_effects:
        outcomes = frozenset(
            end for outcome in outcomes for end in with_side_effects(rules, state, event, outcome)
        )
    return outcomes


def _writes_database(event: AnyEvent) -> bool:
    """Return whether an event is a request that may have to write to the quorum."""
    if isinstance(event, events.ClusterResourceControl):
        return control_code(event.code).needs_all_access
    return event.traits.origin == "request"
