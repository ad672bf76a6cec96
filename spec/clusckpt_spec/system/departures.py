"""Why a reading does not satisfy a formula of the page, and what is proved in its place."""

from collections.abc import Mapping
from typing import Final

from clusckpt_spec.readings import Reading
from clusckpt_spec.system.actions.restore import restores

COUNTEREXAMPLES: Final[Mapping[str, str]] = {
    "delayed capture": "A key of an online resource is written, and the copy is still the old one.",
    "failed restore": (
        "A key is edited offline and held open. Its restore fails, and the resource comes online "
        "with the edit."
    ),
    "change while pending": (
        "A key is written after its restore, and the resource then comes online with that change."
    ),
    "no restore at online": "A key is edited offline, and the resource comes online with the edit.",
    "restore not captured": (
        "A second instance comes online on the node, and the first one's copy still has its own "
        "data."
    ),
    "replication": "The copy is written to a node on which the resource is not coming online.",
    "late store": "A capture reads the tree, a key changes, and the older tree is then stored.",
    "crash before capture": (
        "A key is written, its node crashes before the capture, and the resource comes online "
        "elsewhere without the change."
    ),
}
"""For each cause, the run that `clusckpt prove` executes, in words."""

WEAKER: Final[Mapping[str, str]] = {
    "captured_while_online": (
        "The copy equals the tree if no change awaits capture, the tree has not diverged (as after "
        "a failed restore), and no nested copies have differed."
    ),
    "copies_rest_with_their_resource": "No registry change reaches the copy of a stopped resource.",
    "restore_brings_the_copy": "A restore that succeeds replaces the tree with the copy.",
    "restored_is_the_copy": (
        "A restored tree equals its copy if the restore succeeded, the tree has not changed since, "
        "and no nested copies have differed."
    ),
    "tree_is_nobody_elses": "Without a key collision, no resource gets the data of another.",
    "registry_changes_under_roots_only": (
        "The cluster changes only checkpointed trees and their parents, on possible owners."
    ),
    "copy_is_some_past_tree": "A copy is the owner's whole tree at one past moment.",
    "captured_setting_survives": (
        "A setting survives if it was captured or saved at offline, no restore fails, and its root "
        "was not deleted between the last start and that capture. The theorem's exceptions apply, "
        "and two are wider: a collision or a differing nested root counts at any time while the "
        "resource starts."
    ),
}
"""Each claim that is proved in place of a formula, in words."""

_CAUSES: Final = {
    "online_change_is_stored": "delayed capture",
    "instances_overwrite_each_other": "restore not captured",
    "registry_otherwise_stays": "replication",
    "copy_otherwise_stays": "late store",
    "setting_survives": "crash before capture",
}


def departure(name: str, reading: Reading) -> str:
    """Return the cause for which a reading does not satisfy the named formula or theorem."""
    if name in _CAUSES:
        return _CAUSES[name]
    if not restores(reading):
        return "no restore at online"
    return "change while pending" if reading.failed_restore_is_fatal else "failed restore"
