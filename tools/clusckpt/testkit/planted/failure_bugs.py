"""Planted bugs in delayed captures, failed restores, dependencies and quorum handling."""

from clusckpt.oracle.common import with_choice
from clusckpt.testkit.planted import delays, service_faults
from clusckpt.testkit.planted.definitions import PlantedBug
from clusckpt_model.rules import KB174070_RULES, WINDOWS_OBSERVED_RULES, rulebook
from clusckpt_spec.ambiguities import AmbiguityID
from clusckpt_spec.formats.events import OfflineClusterResource, OnlineClusterResource
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED
from clusckpt_spec.register.record import RuleID

_OBSERVED = WINDOWS_OBSERVED_RULES


DELAY_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "watch a tree once",
        RuleID.CAPTURE_ONLINE,
        "The change notification is not renewed after a capture, so later changes are missed.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        delays.armed_once,
    ),
    PlantedBug(
        "keep deleted keys in the copy",
        RuleID.CAPTURE_ONLINE,
        "A delayed capture merges into the old copy, so deleted keys remain in it.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        delays.kept_what_was_deleted,
    ),
    PlantedBug(
        "capture after the resource is offline",
        RuleID.OFFLINE_OVERWRITTEN,
        "The capture timer keeps running after offline, so offline changes are captured.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        delays.captured_after_offline,
    ),
    PlantedBug(
        "leave the save at offline to the timer",
        RuleID.KB_SAVE_AT_OFFLINE,
        "An orderly offline saves nothing, even if the latest changes have not been captured.",
        rulebook(with_choice(WINDOWS_OBSERVED, AmbiguityID.A2, "not-saved")),
        WINDOWS_OBSERVED,
    ),
    PlantedBug(
        "hold on to a deleted root",
        RuleID.CAPTURE_ONLINE,
        "A root that is deleted and recreated while online is never captured again.",
        rulebook(with_choice(MSCS_PAGE, AmbiguityID.A45, "not-followed")),
    ),
    PlantedBug(
        "save what is terminated",
        RuleID.KB_SAVE_AT_OFFLINE,
        "A resource that is terminated after an offline timeout is still saved.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        delays.saved_when_terminated,
    ),
    PlantedBug(
        "capture on a full quorum",
        RuleID.CAPTURE_ONLINE,
        "A capture reports success although the quorum is full.",
        behaviour=delays.captured_without_room,
    ),
)
"""Bugs in which a capture or save is late, missing or not allowed."""

FAILURE_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "survive a failed restore silently",
        RuleID.RESTORE_BEFORE_ONLINE,
        "A restore fails and the resource comes online, but no event is logged.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        service_faults.failed_silently,
    ),
    PlantedBug(
        "survive a failed restore against the MUST",
        RuleID.RESTORE_BEFORE_ONLINE,
        "A restore fails and the resource comes online, though the reading forbids it.",
        rulebook(with_choice(MS_CMRP, AmbiguityID.A25, "logged-and-survived")),
        MS_CMRP,
        service_faults.always_blocked,
    ),
    PlantedBug(
        "come online without a copy",
        RuleID.RESTORE_BEFORE_ONLINE,
        "A copy is missing and the resource comes online, though the reading forbids it.",
        rulebook(with_choice(MS_CMRP, AmbiguityID.A27, "online-without-overwrite")),
        MS_CMRP,
    ),
    PlantedBug(
        "restore half-way over an open key",
        RuleID.TREE_REPLACED,
        "A restore that is blocked by an open key replaces part of the tree before it fails.",
        _OBSERVED,
        WINDOWS_OBSERVED,
        service_faults.restored_half_way,
    ),
    PlantedBug(
        "give up after the first failure",
        RuleID.KB_RESTORE_AT_ONLINE,
        "After one restore fails, the resource's other checkpoints are not restored.",
        rulebook(with_choice(WINDOWS_OBSERVED, AmbiguityID.A26, "all-or-nothing")),
        WINDOWS_OBSERVED,
        service_faults.always_blocked,
    ),
    PlantedBug(
        "bring back the checkpoints of a deleted resource",
        RuleID.DELETED_WITH_RESOURCE,
        (
            "A new resource inherits the backed-up checkpoints of a deleted resource with the "
            "same name."
        ),
        behaviour=service_faults.resurrected,
    ),
    PlantedBug(
        "come online before a dependency",
        RuleID.ONLINE_STATES,
        "A resource comes online while one of its providers is offline.",
        behaviour=service_faults.independent(OnlineClusterResource),
    ),
    PlantedBug(
        "go offline before a dependent",
        RuleID.OFFLINE_STATES,
        "A resource goes offline while one of its dependents is online.",
        behaviour=service_faults.independent(OfflineClusterResource),
    ),
    PlantedBug(
        "recreate copies from another node",
        RuleID.KB_CAPTURE_AT_ADD,
        "The recovery tool copies the trees of a node that does not own the resource.",
        KB174070_RULES,
        KB174070,
        service_faults.recreated_elsewhere,
    ),
    PlantedBug(
        "run on without a quorum",
        RuleID.FAILOVER,
        "The nodes keep running after the quorum is lost.",
        behaviour=service_faults.run_on_without_quorum,
    ),
    PlantedBug(
        "keep what is captured from the peer",
        RuleID.RESTORE_BEFORE_ONLINE,
        "A product that replicates continuously copies to the quorum but not to the other nodes.",
        rulebook(LIVE_PAIR),
        LIVE_PAIR,
        service_faults.not_replicated,
    ),
)
"""Bugs that appear only after a failure, with a missing copy, or with dependencies."""
