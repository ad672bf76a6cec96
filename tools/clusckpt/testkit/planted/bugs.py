"""The list of planted bugs. Every rule has at least one bug that violates it before any other."""

from dataclasses import replace

from clusckpt.testkit.planted import clauses, codes, service_faults
from clusckpt.testkit.planted.definitions import PlantedBug
from clusckpt.testkit.planted.failure_bugs import DELAY_BUGS, FAILURE_BUGS
from clusckpt_model.rules import KB174070_RULES, MSCS_PAGE_RULES
from clusckpt_model.rules.removal import case_sensitive
from clusckpt_model.state import CheckpointKind
from clusckpt_spec.api.control_codes import ControlCode
from clusckpt_spec.readings import KB174070
from clusckpt_spec.register.record import RuleID

_PAGE = MSCS_PAGE_RULES

PAGE_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "skip capture",
        RuleID.CAPTURE_ONLINE,
        "A change while the resource is online is not copied to the quorum.",
        replace(_PAGE, capture=clauses.nothing_captured),
    ),
    PlantedBug(
        "capture without subkeys",
        RuleID.CAPTURE_ONLINE,
        "The stored copy contains the root's values but none of its subkeys.",
        replace(_PAGE, capture=clauses.roots_captured_without_subkeys),
    ),
    PlantedBug(
        "capture while offline",
        RuleID.OFFLINE_OVERWRITTEN,
        "A change made while the resource is offline is copied, so the next online keeps it.",
        replace(_PAGE, capture=clauses.captured_offline_too),
    ),
    PlantedBug(
        "restore after online",
        RuleID.RESTORE_BEFORE_ONLINE,
        "The resource comes online before its checkpoints are restored.",
        replace(_PAGE, waits=clauses.waits_for_nothing),
    ),
    PlantedBug(
        "restore to the old node",
        RuleID.RESTORE_BEFORE_ONLINE,
        "Checkpoints are restored on the group's first owner, even after a move.",
        replace(_PAGE, target=clauses.on_the_first_owner),
    ),
    PlantedBug(
        "restore on the wrong node",
        RuleID.RESTORE_BEFORE_ONLINE,
        "Checkpoints are restored on a node that does not host the resource.",
        replace(_PAGE, target=clauses.on_another_node),
    ),
    PlantedBug(
        "keep the checkpoint of a deleted resource",
        RuleID.DELETED_WITH_RESOURCE,
        "The resource is deleted, but its stored copies remain on the quorum.",
        replace(_PAGE, deletion=clauses.resource_deleted_alone),
    ),
    PlantedBug(
        "lose checkpoints in a backup",
        RuleID.IN_BACKUP,
        "The backup contains the checkpoint lists but not the stored copies.",
        replace(_PAGE, backup=clauses.backed_up_without_copies),
    ),
    PlantedBug(
        "one copy for a key name",
        RuleID.INSTANCES,
        "Copies are stored by key name, so two resources with the same key share one copy.",
        replace(_PAGE, capture=clauses.captured_by_key_name),
    ),
    PlantedBug(
        "pass codes to the resource DLL",
        RuleID.NOT_PASSED_TO_DLL,
        "A checkpoint control code reaches the DLL of an online resource, which hangs and fails.",
        behaviour=codes.passed_to_the_dll,
    ),
    PlantedBug(
        "merge instead of replace",
        RuleID.TREE_REPLACED,
        "A restore merges the stored copy into the existing tree and deletes nothing.",
        replace(_PAGE, replacement=clauses.merged),
    ),
    PlantedBug(
        "copy an empty tree when the root is gone",
        RuleID.ROOT_DELETED,
        "When the root is deleted while online, an empty tree replaces the last good copy.",
        replace(_PAGE, capture=clauses.captured_empty_without_root),
    ),
    PlantedBug(
        "keep the container that is there",
        RuleID.CRYPTO_CONTAINERS,
        "A restore does not overwrite a key container that already exists on the node.",
        replace(_PAGE, restoration=clauses.keeps_containers),
    ),
)
"""Bugs that violate Microsoft's "Checkpointing" page or the rules that it relies on."""

KB174070_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "no copy at add",
        RuleID.KB_CAPTURE_AT_ADD,
        "Adding a checkpoint to a resource that is not online takes no initial copy.",
        behaviour=codes.no_copy_at_add,
    ),
    PlantedBug(
        "restart without restore",
        RuleID.KB_RESTORE_AT_ONLINE,
        "A failed resource is restarted on its node without a restore.",
        behaviour=service_faults.restarted_without_restore,
    ),
    PlantedBug(
        "no save at offline",
        RuleID.KB_SAVE_AT_OFFLINE,
        "An orderly offline saves nothing, although KB174070 requires a save.",
        _PAGE,
        KB174070,
    ),
    PlantedBug(
        "rely on the save at offline",
        RuleID.KB_CAPTURE_ONLINE,
        "Changes are saved only at offline, so a crash loses them.",
        replace(KB174070_RULES, capture=clauses.nothing_captured),
        KB174070,
    ),
)
"""Bugs that violate KB174070."""

CODE_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "case-sensitive duplicate check",
        RuleID.NAMES_CASELESS,
        "A root that is already listed in different letter case is added again.",
        replace(_PAGE, comparison=case_sensitive),
    ),
    PlantedBug(
        "strip a leading backslash",
        RuleID.ADD_REGISTRY,
        "The add code accepts a path with a leading backslash instead of failing.",
        behaviour=codes.backslash_stripped,
    ),
    PlantedBug(
        "ignore the 32-bit view",
        RuleID.ADD_REGISTRY_32BIT,
        "The 32-bit add code adds the root in the native view.",
        behaviour=codes.executed_as(
            ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT, ControlCode.ADD_REGISTRY_CHECKPOINT
        ),
    ),
    PlantedBug(
        "take the 64-bit view for the 32-bit one",
        RuleID.ADD_REGISTRY_64BIT,
        "The 64-bit add code adds a root under Wow6432Node.",
        behaviour=codes.executed_as(
            ControlCode.ADD_REGISTRY_CHECKPOINT_64BIT, ControlCode.ADD_REGISTRY_CHECKPOINT_32BIT
        ),
    ),
    PlantedBug(
        "delete what is not listed",
        RuleID.DELETE_REGISTRY,
        "Deleting a root that is not listed succeeds.",
        behaviour=codes.unknown_deleted,
    ),
    PlantedBug(
        "list nothing while offline",
        RuleID.GET_REGISTRY,
        "The list code returns no roots unless the resource is online.",
        behaviour=codes.list_empty_offline,
    ),
    PlantedBug(
        "take keys that cannot be exported",
        RuleID.ADD_CRYPTO,
        "A container is added although its keys cannot be exported.",
        behaviour=codes.unexportable_keys_added,
    ),
    PlantedBug(
        "list what failed to be added",
        RuleID.ADD_CRYPTO_EX,
        "The extended add code fails but still adds the container to the list.",
        behaviour=codes.listed_though_it_failed,
    ),
    PlantedBug(
        "leave the copy of a deleted crypto checkpoint",
        RuleID.DELETE_CRYPTO,
        "The checkpoint is removed from the list, but its stored copy remains on the quorum.",
        behaviour=codes.crypto_copy_left,
    ),
    PlantedBug(
        "keep a deleted crypto checkpoint on the list",
        RuleID.DELETE_CRYPTO,
        "The delete returns success, but the container is still listed and restored.",
        behaviour=codes.crypto_kept_listed,
    ),
    PlantedBug(
        "list roots for containers",
        RuleID.GET_CRYPTO,
        "The list code for key containers returns registry roots.",
        behaviour=codes.executed_as(
            ControlCode.GET_CRYPTO_CHECKPOINTS, ControlCode.GET_REGISTRY_CHECKPOINTS
        ),
    ),
    PlantedBug(
        "list roots for a type",
        RuleID.TYPE_GET_REGISTRY,
        "An unsupported control code returns the roots of a resource.",
        behaviour=codes.types_list(
            ControlCode.TYPE_GET_REGISTRY_CHECKPOINTS, CheckpointKind.REGISTRY
        ),
    ),
    PlantedBug(
        "list containers for a type",
        RuleID.TYPE_GET_CRYPTO,
        "An unsupported control code returns the key containers of a resource.",
        behaviour=codes.types_list(ControlCode.TYPE_GET_CRYPTO_CHECKPOINTS, CheckpointKind.CRYPTO),
    ),
)
"""Bugs that violate the contracts of the control codes."""

LIFE_BUGS: tuple[PlantedBug, ...] = (
    PlantedBug(
        "accept a second online request",
        RuleID.ONLINE_STATES,
        "An online request is accepted while the resource is already coming online.",
        behaviour=service_faults.accepted_twice,
    ),
    PlantedBug(
        "answer success for a failed resource",
        RuleID.OFFLINE_STATES,
        "Taking a failed resource offline returns success, although it may stay failed.",
        behaviour=service_faults.failed_counts_as_offline,
    ),
    PlantedBug(
        "delete an online resource",
        RuleID.DELETE_STATES,
        "A resource is deleted although it is online.",
        behaviour=service_faults.deleted_while_online,
    ),
    PlantedBug(
        "leave resources offline after a move",
        RuleID.MOVE_GROUP,
        "A move does not bring the resources back to their persistent state.",
        behaviour=service_faults.left_offline_by_a_move,
    ),
    PlantedBug(
        "run on after a crash",
        RuleID.FAILOVER,
        "Resources on a crashed node are still reported as running there.",
        behaviour=service_faults.online_after_a_crash,
    ),
    PlantedBug(
        "restore lists without copies",
        RuleID.RESTORE_DATABASE,
        "A database restore brings back the checkpoint lists but keeps the current stored copies.",
        behaviour=service_faults.lists_restored_alone,
    ),
)
"""Bugs in resource states, moves, failover and database restores."""

GALLERY: tuple[PlantedBug, ...] = (
    *PAGE_BUGS,
    *KB174070_BUGS,
    *CODE_BUGS,
    *LIFE_BUGS,
    *DELAY_BUGS,
    *FAILURE_BUGS,
)
"""Every planted bug."""
