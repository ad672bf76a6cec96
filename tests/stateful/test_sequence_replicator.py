"""Each bug of the sequence replicator has a witness: calls after which the owner's data is wrong.

The tests call the class directly, so they do not depend on the test generators.
"""

import pytest

from clusckpt_spec.formats.cluster import Cluster, Group, RegistryCheckpoint, Resource
from tests.support.stateful.sequence_replicator import BUGS, VARIANTS, Replicator

ROOT = "Software\\App"
SUBKEY = ROOT + "\\Sub"
CLUSTER = Cluster(
    format="clusckpt-cluster/1",
    nodes=("N1", "N2"),
    groups=(Group(name="G", owner="N1"),),
    resources=tuple(
        Resource(name=name, group="G", registry_checkpoints=(RegistryCheckpoint(key=ROOT),))
        for name in ("R1", "R2")
    ),
)
REGISTRY = {node: {"Software": {}, ROOT: {"A": 0}} for node in CLUSTER.nodes}

WAIT = ("wait",)
TO_N1, TO_N2 = ("move", "G", "N1"), ("move", "G", "N2")
CRASH_N1, JOIN_N1 = ("crash", "N1"), ("join", "N1")
DELETE_A = ("delete_value", "N1", ROOT, "A")


def put(name, value, node="N1", key=ROOT):
    return ("set_value", node, key, name, value)


# bug: (the calls after R1 comes online on N1, the expected tree on the owner)
WITNESSES = {
    "echo_filter_left_armed": ([put("A", 1), TO_N2, put("A", 2, "N2"), TO_N1], {ROOT: {"A": 2}}),
    "restart_from_download_cache": (
        [put("A", 1), WAIT, ("fail", "R1"), ("online", "R1")],
        {ROOT: {"A": 1}},
    ),
    "set_and_delete_cancel": ([put("A", 1), DELETE_A, TO_N2], {ROOT: {}}),
    "recreated_key_merged": (
        [
            put("B", 1, key=SUBKEY),
            WAIT,
            ("delete_key", "N1", SUBKEY),
            put("C", 2, key=SUBKEY),
            TO_N2,
        ],
        {ROOT: {"A": 0}, SUBKEY: {"C": 2}},
    ),
    "rename_keeps_source": ([put("B", 0), DELETE_A, TO_N2], {ROOT: {"B": 0}}),
    "tombstone_blocks_same_data": ([DELETE_A, WAIT, put("A", 0), TO_N2], {ROOT: {"A": 0}}),
    "tombstones_expire": (
        [DELETE_A, WAIT, put("B", 1), WAIT, put("B", 2), TO_N2],
        {ROOT: {"B": 2}},
    ),
    "tombstones_outlive_checkpoint": (
        [
            DELETE_A,
            WAIT,
            ("remove_checkpoint", "R1", ROOT),
            put("A", 1),
            ("add_checkpoint", "R1", ROOT),
            TO_N2,
        ],
        {ROOT: {"A": 1}},
    ),
    "shared_data_freed": ([put("B", 0), WAIT, DELETE_A, TO_N2], {ROOT: {"B": 0}}),
    "known_tree_not_uploaded": (
        [put("A", 1), WAIT, put("A", 2), WAIT, put("A", 1), TO_N2],
        {ROOT: {"A": 1}},
    ),
    "compaction_prefers_oldest": (
        [put("A", 1), WAIT, put("A", 2), WAIT, put("A", 3), WAIT, put("A", 4), TO_N2],
        {ROOT: {"A": 4}},
    ),
    "upload_counter_reset": (
        [put("A", 1), WAIT, CRASH_N1, JOIN_N1, TO_N1, put("A", 2), TO_N2],
        {ROOT: {"A": 2}},
    ),
    "outbox_replayed_at_join": (
        [put("A", 1), CRASH_N1, put("A", 2, "N2"), WAIT, JOIN_N1, TO_N1],
        {ROOT: {"A": 2}},
    ),
    "higher_version_wins": (
        [put("A", 1), put("A", 2, "N2"), put("A", 3, "N2"), TO_N2],
        {ROOT: {"A": 1}},
    ),
    "scan_cache_shared": (
        [("online", "R2"), put("A", 1), WAIT, ("offline", "R2"), ("online", "R2")],
        {ROOT: {"A": 1}},
    ),
}


def tree_after(calls, **options: str | None):
    system = Replicator(CLUSTER, REGISTRY, **options)
    system.online("R1")
    for method, *arguments in calls:
        getattr(system, method)(*arguments)
    owner = system.owner("G")
    keys = [ROOT, *(f"{ROOT}\\{name}" for name in system.list_subkeys(owner, ROOT))]
    return {key: system.read_key(owner, key) for key in keys}


def test_every_bug_has_a_witness():
    assert WITNESSES.keys() == BUGS.keys()


@pytest.mark.parametrize("variant", [None, *VARIANTS])
@pytest.mark.parametrize("bug", BUGS)
def test_witness_gives_the_expected_tree_without_the_bug(bug, variant):
    calls, expected = WITNESSES[bug]
    assert tree_after(calls, variant=variant) == expected


@pytest.mark.parametrize("bug", BUGS)
def test_witness_gives_another_tree_with_the_bug(bug):
    calls, expected = WITNESSES[bug]
    assert tree_after(calls, bug=bug) != expected


@pytest.mark.parametrize("bug", BUGS)
def test_one_write_and_a_move_do_not_trigger_the_bug(bug):
    assert tree_after([put("A", 1), TO_N2], bug=bug) == {ROOT: {"A": 1}}
