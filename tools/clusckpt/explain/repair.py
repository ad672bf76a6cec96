"""Candidate repair plans, and the search for one that is verified from every possible state."""

from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace

from clusckpt.design.plans import (
    ExportKey,
    OwnerOf,
    Placeholder,
    Plan,
    PlanStep,
    add_checkpoint,
    remove_checkpoint,
    verify,
)
from clusckpt.explain.causes import Cause
from clusckpt.explain.facts import Facts
from clusckpt.explain.lookalikes import CLUSTER_DATABASE
from clusckpt.explain.objections import (
    NEVER_CHECKPOINTED,
    colliding_resource,
    describe,
    is_in_cluster_database,
    warning_against,
)
from clusckpt.explain.scenarios import ADDED, Setting
from clusckpt_model.state import ClusterState
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import RegistryCheckpoint


@dataclass(frozen=True, slots=True)
class NoRepair:
    """Why a repair cannot be advised."""

    reason: str


def export_step(setting: Setting) -> PlanStep:
    """Return the step that comes before any change. It changes nothing in the cluster."""
    return PlanStep(
        ExportKey(setting.topology.root),
        "Do not start, stop or move the service yet: that can overwrite the last good value. First "
        "export the key on every node, and keep the files.",
    )


def find_plan(
    cause: Cause, facts: Facts, setting: Setting, states: Collection[ClusterState]
) -> Plan | NoRepair:
    """Return the least disruptive plan that is verified and that `review` accepts."""
    if reason := _objection(cause, facts, setting):
        return NoRepair(reason)
    topology = setting.topology
    add = _add(setting)
    warning = warning_against(topology, add=topology.holders, remove=topology.holders)
    notes = []
    if warning and warning not in NEVER_CHECKPOINTED:
        # The checkpoint stays as it was found, because the application may need it.
        text = f"The checkpoint is back as it was. clusckpt review warns of it: {describe(warning)}"
        notes = [PlanStep(None, text)]
        warning = None
    candidates = [
        (steps + (notes if add[0] in steps else []), cause is not Cause.MACHINE_BOUND)
        for steps in _candidates(cause, facts, setting)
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
    failures = []
    for steps, survives_move in candidates:
        plan = (export_step(setting), *steps, *_start(facts, setting))
        failure = verify(plan, states, [replace(setting.goal, survives_move=survives_move)])
        if failure is None:
            return plan
        failures.append(failure)
    if warning:
        return NoRepair(
            "None passed replay without adding the checkpoint again, which clusckpt review warns "
            f"against: {describe(warning)}"
        )
    return NoRepair(
        f"None passed replay for every possible cause: {failures[0]}. Pass more options or files "
        "to narrow down the cause."
    )


def _objection(cause: Cause, facts: Facts, setting: Setting) -> str:
    """Return why no plan for this cause can be advised, or an empty string."""
    topology = setting.topology
    if is_in_cluster_database(topology.key):
        return f"{CLUSTER_DATABASE.happened} {CLUSTER_DATABASE.avoid}"
    if {facts.listed, topology.listed} == {True, False}:
        return (
            f"The files show that the key is {'' if topology.listed else 'not '}on the checkpoint "
            "list, which contradicts the other facts. Check --key, --service and --on-list, and "
            "that the files are current."
        )
    if cause is Cause.MACHINE_BOUND:
        return _objection_to_removal(facts, setting)
    if cause is not Cause.NOT_LISTED:
        return ""
    if other := colliding_resource(topology):
        return (
            f"A new checkpoint of this key could collide with that of {other}. Give each service "
            "its own key, and check the design with clusckpt review."
        )
    warning = warning_against(topology, add=[(topology.service, RegistryCheckpoint(topology.key))])
    return f"clusckpt review warns against this checkpoint: {describe(warning)}" if warning else ""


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


def _candidates(cause: Cause, facts: Facts, setting: Setting) -> Iterator[list[PlanStep]]:
    correct = _correct(facts, setting)
    remove = _remove(setting)
    add = _add(setting)
    topology = setting.topology
    changed_on = setting.second if facts.on_owner is False else setting.first
    go_back = [
        PlanStep(
            events.MoveClusterGroup(topology.group, changed_on),
            "Move the service to the node where the change was made. Without a checkpoint, the "
            "move overwrites nothing. It interrupts the service.",
        ),
        *(correct if facts.starts is False else ()),
    ]
    wait = PlanStep(
        events.CaptureDelayPasses(),
        "Wait for the cluster to capture the change. Then restart the service if it needs that.",
    )
    if cause is Cause.MACHINE_BOUND:
        reason = "Restore the secret from its backup on the owner, and after a move on each node."
        manual = "Use the tool of the application, with the backup file and its password."
        remove = _remove(setting, "each node needs its own secret")
        yield [*remove, PlanStep(correct[0].action, reason, manual=manual), *correct[1:]]
        return
    if cause is Cause.NOT_LISTED:
        reason = "Add the checkpoint there. The cluster captures the key as that node has it."
        yield [*go_back, PlanStep(add_checkpoint(topology.service, topology.key), reason)]
        return
    before = []
    if cause is Cause.SHARED_KEY:
        reason = (
            "Move the other service away, so that it does not capture your correction. Do not stop "
            "or move the affected service: that saves the wrong value over its stored copy."
        )
        before = [PlanStep(events.MoveClusterGroup(topology.guest), reason)]
    if facts.restore_failed:
        unblock = events.RegSetKeySecurity(setting.second, topology.root, writable=True)
        manual = "Close programs that have the key open, and let SYSTEM write the key."
        before = [PlanStep(unblock, "Unblock the key on the node that logged it.", manual=manual)]
    if cause in {Cause.RESTORE_FAILED, Cause.RECREATED}:
        # Other values may be stale too, so prefer the node that has all of them.
        yield [*before, *remove, *go_back, *add]
    yield [*before, *correct, wait]
    yield [*before, *remove, *correct, *add]
    # If the stored copy may be the last good one, it can go only after the correction.
    yield [*before, *correct, *remove, *add]


def _correct(facts: Facts, setting: Setting) -> list[PlanStep]:
    owner = OwnerOf(setting.topology.service)
    key = setting.topology.key
    where = "on the node that owns the service (Get-ClusterGroup shows it)"
    if setting.value is None:
        delete = events.RegDeleteValue(owner, key, setting.name)
        steps = [PlanStep(delete, f"Delete the value, {where}.", optional=True)]
    else:
        write = events.RegSetValueEx(owner, key, setting.name, setting.value)
        steps = [PlanStep(write, f"Correct the value, {where}. A missing value also needs -Type.")]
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
        reason += " For a 32-bit program, give the path below Wow6432Node."
    return [
        PlanStep(add_checkpoint(name, entry.key, entry.view, topology.platform), reason)
        for name, entry in topology.holders
    ]


def _start(facts: Facts, setting: Setting) -> list[PlanStep]:
    reason = "Bring the resource online if it is not. That also starts what it depends on."
    names = () if facts.starts else setting.topology.top_resources()
    return [PlanStep(events.OnlineClusterResource(name), reason) for name in names]
