"""Candidate repair plans, and the search for one that is verified from every possible state."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from clusckpt.design.plans import (
    ExportKey,
    ImportKey,
    OwnerOf,
    Placeholder,
    Plan,
    PlanStep,
    add_checkpoint,
    remove_checkpoint,
    verify,
)
from clusckpt.explain.causes import Cause
from clusckpt.explain.facts import Facts, Then
from clusckpt.explain.lookalikes import CLUSTER_DATABASE
from clusckpt.explain.moves import condition_of_move, objection_to_move
from clusckpt.explain.objections import (
    NEVER_CHECKPOINTED,
    OWN_KEYS,
    colliding_resource,
    describe,
    is_in_cluster_database,
    is_own_key,
    warning_against,
)
from clusckpt.explain.scenarios import ADDED, Setting
from clusckpt_model.names import fold
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import RegistryCheckpoint


@dataclass(frozen=True, slots=True)
class NoRepair:
    """Why a repair cannot be advised."""

    reason: str


def export_step(setting: Setting) -> PlanStep:
    """Return the step that comes before any change. It changes nothing in the cluster."""
    reason = "Export the key on every node, and keep the files."
    ban = "Do not start, stop or move the service yet: that can overwrite the last good value."
    return PlanStep(
        ExportKey(setting.topology.root), f"{ban} {reason}" if setting.can_be_restored else reason
    )


def find_plan(
    cause: Cause,
    facts: Facts,
    setting: Setting,
    states: Collection[ClusterState],
    *,
    others_differ: bool = False,
) -> Plan | NoRepair:
    """Return the least disruptive plan that is verified and that `review` accepts.

    `others_differ` is true if the files disagree on further values under the checkpoint's root.
    """
    if reason := _objection(cause, facts, setting):
        return NoRepair(reason)
    topology = setting.topology
    if cause is Cause.NOT_LISTED and (reason := _objection_to_checkpoint(setting)):
        steps = _on_each_node(facts, setting, reason)
        return _first_verified([(steps, False)], facts, setting, states)
    is_blocked = any(node.denied for state in states for node in state.nodes.values())
    facts = facts.over(Facts(restore_failed=is_blocked))
    add = _add(setting)
    warning = warning_against(topology, add=topology.holders, remove=topology.holders)
    notes = []
    if warning and warning not in NEVER_CHECKPOINTED:
        # The checkpoint stays as it was found, because the application may need it.
        text = f"The checkpoint is back as it was. clusckpt review warns of it: {describe(warning)}"
        notes = [PlanStep(None, text)]
        warning = None
    has_left = any(
        state.owner_of(fold(topology.service)) != fold(setting.first) for state in states
    )
    correct = _correct(facts, setting)
    # The previous owner had the current values when the service left it.
    has_better_node = has_left and facts.kept and facts.on_owner is not False
    if others_differ and has_better_node and not warning:
        correct = [_import(setting), *correct]
    candidates = [
        (steps + (notes if add[0] in steps else []), cause is not Cause.MACHINE_BOUND)
        for steps in _candidates(cause, facts, setting, correct, has_left=has_left)
        if not (warning and add[0] in steps)
    ]
    can_remove = len(topology.holders) == 1 and not _objection_to_removal(facts, setting)
    if warning and can_remove and cause is not Cause.SHARED_KEY:
        advice = PlanStep(
            None,
            "Correct the value on the other nodes too, because this key no longer follows the "
            f"service. clusckpt review warns against adding it again: {describe(warning)}",
        )
        removal = _remove(setting, "the key belongs to the node, not to the service")
        candidates.append(([*removal, *_correct(facts, setting), advice], False))
    plan = _first_verified(candidates, facts, setting, states)
    if warning and isinstance(plan, NoRepair):
        return NoRepair(
            "None passed replay without adding the checkpoint again, which clusckpt review warns "
            f"against: {describe(warning)}"
        )
    return plan


def _first_verified(
    candidates: list[tuple[list[PlanStep], bool]],
    facts: Facts,
    setting: Setting,
    states: Collection[ClusterState],
) -> Plan | NoRepair:
    """Each candidate has its steps, and whether the value should follow the service afterwards."""
    failures = []
    for steps, survives_move in candidates:
        plan = (export_step(setting), *steps, *_start(facts, setting))
        failure = verify(plan, states, [replace(setting.goal, survives_move=survives_move)])
        if failure is None:
            return plan
        failures.append(failure)
    return NoRepair(
        f"None passed replay for every possible cause: {failures[0]}. Pass more options or files "
        "to narrow down the cause."
    )


def _objection(cause: Cause, facts: Facts, setting: Setting) -> str:
    """Return why no plan for this cause can be advised, or an empty string."""
    topology = setting.topology
    if is_in_cluster_database(topology.key):
        return f"{CLUSTER_DATABASE.happened} {CLUSTER_DATABASE.avoid}"
    if cause is Cause.MACHINE_BOUND:
        return _objection_to_removal(facts, setting)
    if cause is Cause.SHARED_KEY:
        for guest in topology.guests or (topology.guest,):
            if reason := objection_to_move(topology, guest, _guest_target(facts, setting)):
                return (
                    "The other service must leave the node first, or it captures your correction. "
                    f"{reason} Give each service its own key; clusckpt review proposes how."
                )
    if cause is Cause.NOT_LISTED and (other := colliding_resource(topology)):
        return (
            f"A new checkpoint of this key could collide with that of {other}. Give each service "
            "its own key, and check the design with clusckpt review."
        )
    return ""


def _objection_to_checkpoint(setting: Setting) -> str:
    """Return why the key must not get a new checkpoint, or an empty string."""
    topology = setting.topology
    warning = warning_against(topology, add=[(topology.service, RegistryCheckpoint(topology.key))])
    if warning:
        return f"clusckpt review warns against it ({warning.id}). {warning.title}. {warning.reason}"
    if isinstance(topology.key, Placeholder) or is_own_key(topology.key, topology.service):
        return ""
    return (
        "It would copy the whole key from one node over that of another, which is safe only for "
        f"the application's own key: {OWN_KEYS}."
    )


def _objection_to_removal(facts: Facts, setting: Setting) -> str:
    """Return why the checkpoint cannot be removed permanently, or an empty string."""
    topology = setting.topology
    if isinstance(topology.key, Placeholder) or not facts.listed:
        return (
            "It would remove a checkpoint permanently, and nothing confirms that the setting is "
            "under one. Pass --key, and either --on-list or the checkpoint list with --file."
        )
    warning = warning_against(topology, remove=topology.holders)
    return f"Without the checkpoint, clusckpt review warns: {describe(warning)}" if warning else ""


def _candidates(
    cause: Cause, facts: Facts, setting: Setting, correct: list[PlanStep], *, has_left: bool
) -> Iterator[list[PlanStep]]:
    if cause is Cause.MACHINE_BOUND:
        reason = "Restore the secret from its backup on the owner, and after a move on each node."
        manual = "Use the tool of the application, with the backup file and its password."
        remove = _remove(setting, "each node needs its own secret")
        write, *rest = _correct(facts, setting)
        yield [*remove, PlanStep(write.action, reason, manual=manual), *rest]
        return
    topology = setting.topology
    before = list(_preparations(cause, facts, setting))
    is_new = cause is Cause.NOT_LISTED
    remove = [] if is_new else _remove(setting)
    add = [_add_new(setting)] if is_new else _add(setting)
    if has_left and facts.on_owner is not False and (is_new or cause is Cause.RESTORE_FAILED):
        # No restore has reached the owner, so its other values may be stale too.
        if reason := objection_to_move(topology, topology.group, setting.first, has_run_there=True):
            text = f"Leave the service where it is. {reason}"
            manual = "Compare the exports, and correct any other stale value on the owner."
            before.append(PlanStep(None, text, manual=manual))
        else:
            go_back = [*before, *remove, _move_back(setting)]
            if facts.starts is not False:
                yield [*go_back, *add]
            yield [*go_back, *_correct(facts, setting), *add]
    if not is_new:
        wait = (
            "Wait for the cluster to capture the change. Then restart the service if it needs that."
        )
        yield [*before, *correct, PlanStep(events.CaptureDelayPasses(), wait)]
        yield [*before, *remove, *correct, *add]
    # If the stored copy may be the last good one, it can go only after the correction.
    yield [*before, *correct, *remove, *add]


def _preparations(cause: Cause, facts: Facts, setting: Setting) -> Iterator[PlanStep]:
    """Yield the steps that remove what would undo the repair."""
    topology = setting.topology
    if cause is Cause.NOT_LISTED and isinstance(topology.key, Placeholder):
        reason = f"Continue only if the key is the application's own: {OWN_KEYS}."
        manual = "For any other key, set the value on each node, with no move and no checkpoint."
        yield PlanStep(None, reason, manual=manual)
    if cause is Cause.RECREATED and facts.then in {None, Then.NOTHING}:
        reason = "Recreating a key deletes its other values, and this repair captures what is left."
        yield PlanStep(None, reason, manual="Compare the exports, and put back what is missing.")
    if facts.save_failed:
        reason = "A log shows a failed save. Continue only when the cluster can save again."
        yield PlanStep(None, reason, manual="Check the quorum disk and the temporary folder.")
    if cause is Cause.SHARED_KEY:
        reason = (
            "If the other service is still on the same node, move it away, so that it does not "
            "capture your correction. Do not stop or move the affected service: that saves the "
            "wrong value over its stored copy."
        )
        move = events.MoveClusterGroup(topology.guest, _guest_target(facts, setting))
        yield PlanStep(move, reason + condition_of_move(topology, topology.guest))
    if facts.restore_failed:
        unblock = events.RegSetKeySecurity(setting.second, topology.root, writable=True)
        manual = "Close programs that have the key open, and let SYSTEM write the key."
        yield PlanStep(
            unblock, "Unblock the key on any node that logged event 1024.", manual=manual
        )


def _guest_target(facts: Facts, setting: Setting) -> str | None:
    is_chosen = facts.then is Then.OTHER_SERVICE and not isinstance(setting.second, Placeholder)
    return setting.second if is_chosen else None


def _move_back(setting: Setting) -> PlanStep:
    topology = setting.topology
    reason = (
        "Move the service to the node where the change was made. With no checkpoint at, above or "
        "below the key, the move does not overwrite it. It interrupts the service."
    )
    move = events.MoveClusterGroup(topology.group, setting.first)
    return PlanStep(move, reason + condition_of_move(topology, topology.group))


def _add_new(setting: Setting) -> PlanStep:
    topology = setting.topology
    reason = "Add the checkpoint. The cluster captures the key as the owner has it."
    if isinstance(topology.key, Placeholder):
        reason += " Do this only for the application's own key, and never for a key of Windows."
    return PlanStep(add_checkpoint(topology.service, topology.key), reason)


def _import(setting: Setting) -> PlanStep:
    topology = setting.topology
    reason = (
        f"Copy the export from {setting.first} to the node that owns the service, "
        "and import it there, so that no stale value is captured. An import only merges, so delete "
        "any value that should be gone."
    )
    return PlanStep(ImportKey(OwnerOf(topology.service), topology.root, setting.first), reason)


def _on_each_node(facts: Facts, setting: Setting, objection: str) -> list[PlanStep]:
    where = "on each node, unless it identifies a node, as a name or an address does"
    write, *rest = _correct(facts, setting, where)
    reason = f"{write.reason} Do not checkpoint this key. {objection}"
    return [replace(write, reason=reason), *rest]


def _write(setting: Setting, where: str) -> PlanStep:
    owner = OwnerOf(setting.topology.service)
    key = setting.topology.key
    if setting.value is None:
        delete = events.RegDeleteValue(owner, key, setting.name)
        return PlanStep(delete, f"Delete the value, {where}.", optional=True)
    write = events.RegSetValueEx(owner, key, setting.name, setting.value)
    return PlanStep(write, f"Correct the value, {where}. A missing value also needs -Type.")


def _correct(
    facts: Facts,
    setting: Setting,
    where: str = "on the node that owns the service (Get-ClusterGroup shows it)",
) -> list[PlanStep]:
    owner = OwnerOf(setting.topology.service)
    key = setting.topology.key
    steps = [_write(setting, where)]
    if facts.starts is False:
        reason = (
            "If a value was added by mistake, delete it there. Importing a good export is not "
            "enough, because an import only merges."
        )
        steps.append(PlanStep(events.RegDeleteValue(owner, key, ADDED), reason, optional=True))
    return steps


def _remove(setting: Setting, why_permanent: str = "") -> list[PlanStep]:
    reason = "Remove the checkpoint, so that no start restores it. Note its resource and key."
    if why_permanent:
        reason = (
            f"Remove the checkpoint permanently, because {why_permanent}. No value below it "
            "will follow the service any more."
        )
    return [
        PlanStep(remove_checkpoint(name, entry.key), reason, permanent=bool(why_permanent))
        for name, entry in setting.topology.holders
    ]


def _add(setting: Setting) -> list[PlanStep]:
    reason = "Add the checkpoint again, now and not earlier: adding captures what the owner has."
    topology = setting.topology
    if isinstance(topology.holders[0][1].key, Placeholder):
        reason += (
            " Add only a checkpoint that you have just removed. For a 32-bit program, give the "
            "path below Wow6432Node."
        )
    return [
        PlanStep(add_checkpoint(name, entry.key, entry.view, topology.platform), reason)
        for name, entry in topology.holders
    ]


def _start(facts: Facts, setting: Setting) -> list[PlanStep]:
    reason = "Bring the resource online if it is not. That also starts what it depends on."
    names = () if facts.starts else setting.topology.top_resources()
    return [PlanStep(events.OnlineClusterResource(name), reason) for name in names]
