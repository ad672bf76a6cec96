"""The rows of the matrix: each bug, valid variant and open choice, with a program that shows it."""

from dataclasses import dataclass
from random import Random

from clusckpt.testkit.conformance.programs import sandbox
from clusckpt.testkit.conformance.programs.program import Program
from clusckpt.testkit.systems.methods import OPERATIONS, REQUIRED, event_of, method_of
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.readings import KB174070, LIVE_PAIR, MS_CMRP, MSCS_PAGE, Reading
from tests.support.route_matrix.adapter import ADAPTER_FEATURES
from tests.support.route_matrix.cluster import OPTIONAL_METHODS

KEY, SUBKEY, OTHER_KEY = "Software\\App", "Software\\App\\Sub", "Software\\App2"

_IMMEDIATE = ("captures at once, though it may wait", "captures what another resource restored")
QUIRKS_OF_READING = {
    "mscs-page": (*_IMMEDIATE, "no save at offline"),
    "kb174070": _IMMEDIATE,
    "ms-cmrp": ("no save at offline", "a failed restore is fatal", "a missing copy is fatal"),
    "live-pair": ("replicates eagerly",),
}


@dataclass(frozen=True)
class Case:
    """A quirk of the cluster class, and a program that shows it.

    `observers` are the optional observations without which it cannot be seen. `base` has other
    quirks that it needs. `reading` is named on every route; None selects the route's default.
    Resource R starts on N1. With `second_root`, resource Q checkpoints that key, and starts on N2.
    """

    quirk: str
    calls: list
    observers: tuple = ()
    reading: Reading | None = None
    base: tuple = ()
    second_root: str = ""

    @property
    def name(self):
        """A unique name."""
        reading = f" under {self.reading.name}" if self.reading else ""
        return self.quirk + reading

    @property
    def quirks(self):
        """Every quirk of the system, including those that make it follow the reading."""
        of_reading = QUIRKS_OF_READING[self.reading.name] if self.reading else ()
        return {self.quirk, *self.base, *of_reading}

    @property
    def program(self):
        """The calls, on a cluster whose nodes start with different data."""
        resources = tuple(
            Resource(name, group, registry_checkpoints=(RegistryCheckpoint(root),))
            for name, group, root in (("R", "G", KEY), ("Q", "H", self.second_root))
            if root
        )
        nodes, groups = ("N1", "N2"), (Group("G", "N1"), Group("H", "N2"))
        cluster = Cluster(CLUSTER_FORMAT, nodes, groups[: len(resources)], resources)
        registry = {node: {KEY: {"Port": node}, OTHER_KEY: {"Port": node}} for node in nodes}
        return Program(ResetParams(cluster, registry), tuple(self.calls))

    def systems(self, subsets, *, both_forms=False):
        """Yield (form, label, features): the fewest features, all of them, and random subsets.

        Without `both_forms`, there is an adapter only if a class cannot show the quirk.
        """
        needed = set(map(_feature_for, self.calls)) - set(REQUIRED)
        needed |= set(self.observers)
        for form, optional in (("class", OPTIONAL_METHODS), ("adapter", ADAPTER_FEATURES)):
            if needed <= set(optional):
                yield form, "fewest", needed
                yield form, "all", set(optional)
                for seed in range(subsets):
                    random = Random(f"{self.name} {form} {seed}")  # noqa: S311 - seeded
                    more = random.sample(optional, random.randrange(1, len(optional)))
                    yield form, f"subset {seed}", needed | set(more)
                if not both_forms:
                    return


def _feature_for(call):
    """The class of this matrix declares no `checkpoint_features`, so its adapter has those."""
    return method_of(call) if method_of(call) in OPERATIONS else type(call).__name__


def _write(value, key=KEY, node="N1", name="Port"):
    return event_of("set_value", node, key, name, value)


ONLINE, OFFLINE, FAIL = (event_of(name, "R") for name in ("online", "offline", "fail"))
MOVE, BACK = event_of("move", "G", "N2"), event_of("move", "G", "N1")
WAIT, CRASH, JOIN = event_of("wait"), event_of("crash", "N1"), event_of("join", "N1")
WRITE, WRITE_SUBKEY, OPEN = _write(2), _write(3, SUBKEY), event_of("open_handle", "N2", KEY)
ONLINE_Q, Q_TO_N1 = event_of("online", "Q"), event_of("move", "H", "N1")
BACKUP = events.BackupClusterDatabase(sandbox.BACKUP)
RESTORE = events.RestoreClusterDatabase(sandbox.BACKUP, "N1", force=True)
RECREATE = [events.DeleteClusterResource("R"), events.CreateClusterResource("R", "G")]
FAILOVER = [ONLINE, WRITE, WAIT, CRASH]
NEW_ROOT = [ONLINE, event_of("delete_key", "N1", KEY), WRITE]
TWO_TREES = [Q_TO_N1, ONLINE_Q, ONLINE, _write(4, OTHER_KEY), WRITE, CRASH]
OVERWRITE = [ONLINE, Q_TO_N1, ONLINE_Q, WAIT, FAIL, MOVE]
OTHER_CASE = [_write(5, SUBKEY.upper(), "N2", "PORT"), ONLINE, WRITE_SUBKEY, MOVE]
MOVES = [WRITE, MOVE, BACK, _write(4, node="N2"), MOVE]
CAPTURES = [ONLINE, WRITE, WAIT, _write(4), WAIT, _write(5), MOVE]
BLOCKED = ("blocked restore",)

BUGS = (
    Case("skip capture", FAILOVER),
    Case("capture without subkeys", [ONLINE, WRITE_SUBKEY, MOVE]),
    Case("watch a tree once", [ONLINE, WRITE, WAIT, _write(4), WAIT, CRASH]),
    Case(
        "keep deleted keys in the copy",
        [ONLINE, WRITE_SUBKEY, MOVE, event_of("delete_key", "N2", SUBKEY), BACK],
    ),
    Case("hold on to a deleted root", [*NEW_ROOT, MOVE], reading=MSCS_PAGE),
    Case(
        "capture on a full quorum",
        [ONLINE, events.QuorumChange("full"), WRITE, CRASH],
        reading=MSCS_PAGE,
    ),
    Case("capture while offline", [WRITE, ONLINE]),
    Case("capture after the resource is offline", [ONLINE, OFFLINE, WRITE, WAIT, ONLINE]),
    Case("restore after online", [ONLINE, MOVE]),
    Case("restore to the old node", [ONLINE, MOVE]),
    Case("restore on the wrong node", [MOVE, ONLINE]),
    Case(
        "survive a failed restore against the MUST",
        [WRITE, OPEN, MOVE, ONLINE],
        ("state",),
        MS_CMRP,
        BLOCKED,
    ),
    Case(
        "come online without a copy", [events.LoseStoredCopy("R", KEY), ONLINE], ("state",), MS_CMRP
    ),
    Case("keep what is captured from the peer", [ONLINE, WRITE, OFFLINE], reading=LIVE_PAIR),
    Case("keep the checkpoint of a deleted resource", RECREATE, ("stored",)),
    Case("bring back the checkpoints of a deleted resource", [BACKUP, *RECREATE, ONLINE, MOVE]),
    Case("lose checkpoints in a backup", [BACKUP, RESTORE, WRITE, ONLINE]),
    Case("one copy for a key name", [ONLINE, WRITE, OFFLINE, ONLINE_Q], second_root=KEY),
    Case(
        "pass codes to the resource DLL", [ONLINE, event_of("add_checkpoint", "R", OTHER_KEY), MOVE]
    ),
    Case("no restore at failover", [ONLINE, CRASH]),
    Case("no failover", [ONLINE, CRASH]),
    Case("always pending", [ONLINE, MOVE], ("state",)),
    Case("merge instead of replace", [WRITE_SUBKEY, ONLINE]),
    Case("stray subkey", [ONLINE, MOVE], ("list_subkeys",)),
    # If a reading is named, an open choice is a violation.
    Case("restores at the move", MOVES, reading=KB174070),
    Case("replicates eagerly", CAPTURES, reading=KB174070),
)

UNOBSERVABLE = (
    Case("survive a failed restore silently", [OPEN, ONLINE, MOVE], ("logged",), base=BLOCKED),
)
"""These pass, because verdicts.md allows a blocked restore without a log entry."""

VARIANTS = (
    Case(
        "saves at offline, though the page does not ask for it",
        [ONLINE, WRITE, MOVE],
        reading=MSCS_PAGE,
    ),
    Case("captures every tree at any change", TWO_TREES, reading=MSCS_PAGE, second_root=OTHER_KEY),
    Case("restores into the names that are there", OTHER_CASE),
    Case("backs up resources as if at rest", [ONLINE, BACKUP, RESTORE, WRITE, ONLINE]),
    Case("compares names in lower case", OTHER_CASE),
    Case("captures at once, though it may wait", [ONLINE, WRITE, CRASH]),
    Case("captures all that waits at any change", TWO_TREES, second_root=OTHER_KEY),
    Case("captures what another resource restored", OVERWRITE, second_root=KEY),
    Case("blocked restore", [OPEN, ONLINE, WRITE, MOVE]),
    # Without `state`, nothing shows the restart, so only the last write counts as a survivor.
    Case(
        "restarts at once",
        [ONLINE, WRITE, FAIL, WRITE_SUBKEY, MOVE, ONLINE, _write(4, node="N2"), BACK],
    ),
    Case("restarts at a failover", [ONLINE, FAIL, CRASH]),
    # The class behaves in these ways without a quirk, so only the programs differ.
    Case("saves at offline, as KB174070 says", [ONLINE, WRITE, MOVE], reading=KB174070),
    Case("captures as late as it may", [ONLINE, WRITE, WAIT, _write(4), CRASH]),
    Case("follows a root that was made anew", [*NEW_ROOT, WAIT, CRASH]),
    Case("takes no notice of what another resource restored", OVERWRITE, second_root=KEY),
    Case("stays failed", [ONLINE, FAIL, WRITE, CRASH, JOIN, BACK]),
    # Calls finish, so no write can arrive while a resource is pending. These are the nearest.
    Case(
        "takes no notice of changes between online and offline", [WRITE, ONLINE, WRITE_SUBKEY, MOVE]
    ),
)

CHOICES = tuple(
    Case(f"{frequency}{quirk}", calls, second_root=KEY if frequency else "")
    for quirk, calls in (("restores at the move", MOVES), ("replicates eagerly", CAPTURES))
    for frequency in ("", "sometimes ")
)
CASES = (*BUGS, *UNOBSERVABLE, *VARIANTS, *CHOICES)
