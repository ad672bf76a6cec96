"""One sentence for each action of a counterexample. The fields are the action's parameters."""

from typing import Final

SENTENCES: Final = {
    "write": "Key {key} on {node} is set to {data}.",
    "delete_tree": "Key {key} and its subkeys are deleted on {node}.",
    "capture": "The changed tree under {root} becomes the stored copy of {resource}.",
    "take_snapshot": "The tree under {root} is read for {resource}, but not stored yet.",
    "store_snapshot": "The snapshot of {root} becomes the stored copy of {resource}.",
    "block": "An open handle or a permission now prevents replacing key {key} on {node}.",
    "unblock": "Key {key} on {node} can be replaced again.",
    "add_checkpoint": "Root {root} is added to the checkpoints of {resource}.",
    "remove_checkpoint": "Root {root} is removed from the checkpoints of {resource}.",
    "begin_online": "{resource} starts to come online.",
    "restore": "The stored copy of {root} replaces the tree on the owner of {resource}.",
    "fail_restore": (
        "The restore of {root} for {resource} fails, because key {key} is blocked. The owner "
        "keeps its own tree."
    ),
    "miss_copy": "{resource} cannot come online, because the stored copy of {root} is missing.",
    "replicate": "The stored copy of {root} of {resource} replaces the tree on {node}.",
    "complete_online": "{resource} comes online.",
    "begin_offline": "{resource} starts to go offline.",
    "save": "The tree under {root} is saved while {resource} goes offline.",
    "complete_offline": "{resource} goes offline.",
    "terminate": "{resource} is terminated, and nothing more is saved.",
    "fail": "{resource} fails, and nothing is saved.",
    "move": "{resource} moves to {node}.",
    "crash": "{node} crashes. Its resources go offline without a save.",
    "failover": "{resource} fails over to {node}.",
    "join": "{node} rejoins the cluster with its registry unchanged.",
    "delete": "{resource} is deleted, with its checkpoints and stored copies.",
    "create": "{resource} is created again, without checkpoints.",
    "backup": "The cluster database is backed up, with its checkpoints and stored copies.",
    "restore_database": "The cluster database is restored from the backup on {node}.",
    "lose_copy": "The stored copy of {root} of {resource} is lost from the quorum.",
    "recreate": "The stored copies of {resource} are recreated from the registry of its owner.",
}
