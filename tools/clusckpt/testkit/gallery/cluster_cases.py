"""Gallery cases that run the example cluster as real processes, with one function replaced.

The example cluster is a separate program. Its `bugs.py` and `oddities.py` define the replacements,
under the names used here.
"""

import sys
from dataclasses import replace
from functools import partial
from importlib.resources import files
from typing import Final

from clusckpt.testkit.gallery.case import GalleryCase
from clusckpt.testkit.systems.process import ProcessSystem
from clusckpt_spec.formats.gallery import Kind
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID

OVER_CLUSTER: Final = "small_cluster"

DELAY: Final = "0.05"
"""The capture delay in seconds. It is long enough that not every capture appears immediate."""


def _system(*arguments: str) -> ProcessSystem:
    adapter = files("clusckpt") / "data" / "examples" / OVER_CLUSTER / "adapter.py"
    return ProcessSystem([sys.executable, str(adapter), "--delay", DELAY, *arguments])


def _bug(name: str, description: str, rule: RuleID, *also_broken: RuleID) -> GalleryCase:
    system = partial(_system, "--bug", name)
    return GalleryCase(
        f"small cluster {name}",
        Kind.BUG,
        OVER_CLUSTER,
        description,
        WINDOWS_OBSERVED,
        system,
        rule,
        also_broken,
    )


def _combined(name: str, description: str, rule: RuleID, *also_broken: RuleID) -> GalleryCase:
    """Return a case for a bug that needs several features at once, with asynchronous capture."""
    system = partial(_system, "--asynchronous", "--bug", name)
    return replace(_bug(name, description, rule, *also_broken), system=system)


def _valid_variant(name: str, description: str) -> GalleryCase:
    system = partial(_system, "--odd", name)
    return GalleryCase(
        f"small cluster {name}", Kind.ODD, OVER_CLUSTER, description, WINDOWS_OBSERVED, system
    )


_R = RuleID

CLUSTER_BUGS: Final = (
    _combined(
        "watches the native view", "Changes in the 32-bit view are not captured.", _R.CAPTURE_ONLINE
    ),
    _combined("watches 63 roots", "Only the first 63 roots are watched.", _R.CAPTURE_ONLINE),
    _combined(
        "drops the end of a burst",
        "Only the first write of a burst is captured.",
        _R.CAPTURE_ONLINE,
    ),
    _combined(
        "keeps old backup files",
        "A second backup keeps the copies of the first.",
        _R.IN_BACKUP,
        _R.RESTORE_DATABASE,
        _R.RESTORE_BEFORE_ONLINE,
    ),
    _combined(
        "stops watching after a failure",
        "The change watcher does not restart after a resource failure.",
        _R.CAPTURE_ONLINE,
    ),
    _combined(
        "restores dependents first",
        "A provider's tree overwrites its dependent's.",
        _R.RESTORE_BEFORE_ONLINE,
        _R.OFFLINE_OVERWRITTEN,
    ),
    _combined(
        "misses another letter case",
        "Writing PORT does not count as changing Port.",
        _R.CAPTURE_ONLINE,
    ),
    _combined(
        "stores 100 keys",
        "A large tree is truncated.",
        _R.CAPTURE_ONLINE,
        _R.KB_CAPTURE_AT_ADD,
        _R.RESTORE_BEFORE_ONLINE,
    ),
    _bug(
        "captures nothing",
        "The capture timer runs, but changes are not copied.",
        _R.CAPTURE_ONLINE,
    ),
    _bug(
        "watches only the root",
        "Changes in the subkeys of a root are not captured.",
        _R.CAPTURE_ONLINE,
    ),
    _bug(
        "captures while offline",
        "Changes are captured regardless of the resource's state.",
        _R.OFFLINE_OVERWRITTEN,
        _R.KB_SAVE_AT_OFFLINE,  # the copy that is overwritten is the one saved at offline
    ),
    _bug(
        "merges at restore",
        "A restore merges the stored copy into the existing tree and deletes nothing.",
        _R.TREE_REPLACED,
        _R.RESTORE_BEFORE_ONLINE,  # the observed tree differs from the stored copy
        _R.OFFLINE_OVERWRITTEN,  # or an offline change that is still there
    ),
    _bug(
        "restores the first root only",
        "Only the first checkpoint of a resource is restored.",
        _R.RESTORE_BEFORE_ONLINE,
    ),
    _bug(
        "saves nothing at offline",
        "An orderly offline saves nothing and cancels the capture timer.",
        _R.KB_SAVE_AT_OFFLINE,
        _R.RESTORE_BEFORE_ONLINE,  # after a move the new node lacks the unsaved changes
    ),
    _bug(
        "copies nothing at add",
        "An added root is listed, but its tree is not copied.",
        _R.KB_CAPTURE_AT_ADD,
    ),
    _bug(
        "keeps one file for a key",
        "Two resources with the same key share one stored copy file.",
        _R.INSTANCES,
        _R.OFFLINE_OVERWRITTEN,  # the copy of the other resource changes while that is offline
    ),
    _bug(
        "backs up no copies",
        "A backup contains the database but no stored copies.",
        _R.IN_BACKUP,
        _R.RESTORE_DATABASE,  # it shows when the backup is restored, and not before
        _R.RESTORE_BEFORE_ONLINE,  # or when the online after that finds no copy
    ),
    _bug(
        "compares roots with case",
        "A root that is already listed in different letter case is added again.",
        _R.NAMES_CASELESS,
        _R.ADD_REGISTRY,  # it is the add code that answers success
    ),
    _bug(
        "deletes what is not listed",
        "Deleting a root that is not listed succeeds.",
        _R.DELETE_REGISTRY,
    ),
    _bug(
        "adds the native view for the 32-bit one",
        "The 32-bit add code adds the root in the native view.",
        _R.ADD_REGISTRY_32BIT,
        _R.KB_CAPTURE_AT_ADD,  # the copy that the add takes is of the wrong tree
    ),
)

CLUSTER_VARIANTS: Final = (
    _valid_variant("captures at once", "A change is captured before the registry call returns."),
    _valid_variant(
        "captures every tree", "Any change captures every tree, including unchanged ones."
    ),
    _valid_variant(
        "captures at online", "Every tree is captured again immediately after it is restored."
    ),
    _valid_variant(
        "puts captures off", "Each change restarts the timer, so one capture covers many changes."
    ),
    _valid_variant(
        "restores the last root first", "The roots of a resource are restored in reverse order."
    ),
    _valid_variant(
        "notices what a restore changed",
        "A restore counts as a change for an online resource with the same key.",
    ),
    _valid_variant(
        "saves what has failed", "Changes made before a resource failure are still captured."
    ),
    _valid_variant(
        "prefers the last node", "A move without a target node picks the last possible owner."
    ),
    _valid_variant("refuses with another number", "An invalid root is rejected as invalid data."),
    _valid_variant("lists backwards", "The most recently added checkpoint is listed first."),
    _valid_variant("ends an empty list twice", "An empty list has two terminators."),
)
