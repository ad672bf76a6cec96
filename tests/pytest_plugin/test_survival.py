"""A pass under `watch` says when no write had to survive a start."""

from dataclasses import replace
from enum import StrEnum
from random import Random

import pytest

from clusckpt import ReferenceCluster
from clusckpt.pytest_plugin import SmallCluster
from clusckpt_spec.readings import MS_CMRP, MSCS_PAGE, WINDOWS_OBSERVED
from tests.support.classes.plain_cluster import cluster_class
from tests.support.classes.short_tests import (
    CLUSTERS,
    KEY,
    KeepsFirstCopy,
    WithDatabase,
    outcome,
    random_calls,
)
from tests.support.messages import assert_facts

pytest_plugins = ["pytester"]


class Reason(StrEnum):
    """The start of each `survival_note`."""

    OPTIONAL = "the reading never requires a capture"
    UNCAPTURED = "the resource stopped before the write had to be captured"
    DISCARDED = "its checkpoint, root or stored copy was removed or replaced"
    NO_START = "no start followed the write"
    NO_CHANGE = "the write changed nothing"
    OFFLINE = "the resource was offline or on another node"


NOTE = "no write had to survive"
CALLS = {
    "online": ("online", "SQL"),
    "offline": ("offline", "SQL"),
    "fail": ("fail", "SQL"),
    "write": ("set_value", "N1", KEY, "Port", 2),
    "write-same": ("set_value", "N1", KEY, "Port", 1),
    "write-on-N2": ("set_value", "N2", KEY, "Port", 2),
    "write-other": ("set_value", "N1", "Software\\Other", "Port", 2),
    "write-other-again": ("set_value", "N1", "Software\\Other", "Port", 3),
    "delete-value": ("delete_value", "N1", KEY, "Port"),
    "delete-root": ("delete_key", "N1", KEY),
    "wait": ("wait",),
    "move": ("move", "G", "N2"),
    "stay": ("move", "G", "N1"),
    "crash": ("crash", "N1"),
    "crash-N2": ("crash", "N2"),
    "open-on-N2": ("open_handle", "N2", KEY),
    "close-on-N2": ("close_handles", "N2", KEY),
    "add-other": ("add_checkpoint", "SQL", "Software\\Other"),
    "remove": ("remove_checkpoint", "SQL", KEY),
    "back-up": ("back_up",),
    "restore": ("restore_backup", "N2"),
    "restore-on-N1": ("restore_backup", "N1"),
    "delete": ("delete_resource", "SQL"),
    "create": ("create_resource", "SQL", "G"),
}
BASIC = {
    "online move": None,
    "online write move": None,
    "online write offline online": None,
    "online write wait crash": None,
    "online write wait fail move": None,
    "online write crash": Reason.UNCAPTURED,
    "online write fail wait online": Reason.UNCAPTURED,
    "online write stay": Reason.NO_START,
    "online write wait crash-N2 online": Reason.NO_START,
    "online write offline move": Reason.NO_START,
    "write move": Reason.OFFLINE,
    "write online move": Reason.OFFLINE,
    "online write-on-N2 move": Reason.OFFLINE,
    "online write-same move": Reason.NO_CHANGE,
}
OTHERS = {
    "online delete-value move": None,
    "online delete-root move": Reason.DISCARDED,
    "online write remove move": Reason.DISCARDED,
    "write-on-N2 open-on-N2 online write move": None,  # Open handles are not followed.
    "write-on-N2 open-on-N2 close-on-N2 online write move": None,
    "write-other add-other online move": None,
    # The readings differ on the first copy, so a checkpoint over a write removes the note.
    "write-other add-other online write-other-again crash": None,
    "online write wait back-up restore": None,
    "online write wait back-up restore-on-N1": None,
    "online write offline back-up restore": None,  # The restore may start the resource.
    "online write offline back-up": Reason.NO_START,
    "online write back-up restore online": Reason.DISCARDED,
    "online back-up write offline restore online": Reason.DISCARDED,
    "online write offline delete create online": Reason.DISCARDED,
    "online write offline back-up delete restore online": None,
}


def reason(system, steps, cluster=None, **options):
    rule, note = outcome(system, [CALLS[step] for step in steps.split()], cluster, **options)

    assert rule is None
    return Reason(note.partition(";")[0]) if note else None


@pytest.mark.parametrize("steps", BASIC | OTHERS)
def test_the_reason(steps):
    assert reason(ReferenceCluster, steps) is (BASIC | OTHERS)[steps]


@pytest.mark.parametrize("steps", BASIC)
def test_a_class_without_state_and_owner_gets_the_same_reason(steps):
    assert reason(cluster_class(methods=("wait", "fail", "crash")), steps) is BASIC[steps]


def test_a_write_after_the_removal_of_its_checkpoint_passes_without_a_note():
    assert reason(ReferenceCluster, "remove online write move") is None


def test_an_offline_write_can_become_the_first_copy():
    assert reason(WithDatabase, "write online move", SmallCluster(registry={})) is None


@pytest.mark.parametrize(
    ("readings", "expected"),
    [
        ([MSCS_PAGE], None),
        ([MSCS_PAGE, WINDOWS_OBSERVED], Reason.UNCAPTURED),
        ([replace(MS_CMRP, choices={**MS_CMRP.choices, "A1": "optional"})], Reason.OPTIONAL),
    ],
)
def test_the_weakest_reading_decides(readings, expected):
    assert reason(ReferenceCluster, "online write crash", readings=readings) is expected


@pytest.mark.long(keep=["0"])
@pytest.mark.parametrize("seed", range(len(CLUSTERS)))
def test_a_class_that_keeps_its_first_copy_fails_or_gets_the_note(seed):
    """With one resource, the converse holds too: a test with the note cannot catch that class."""
    random = Random(seed)  # noqa: S311 - seeded test data
    cluster = CLUSTERS[seed]
    failures = set()
    for _ in range(20):
        calls = random_calls(random, cluster, 10)
        if any(call[0] == "set_value" for call in calls):
            rule, note = outcome(KeepsFirstCopy, calls, cluster)
            failures.add(bool(rule))

            assert rule or note, calls
            if rule and len(cluster.resources) == 1:
                assert outcome(WithDatabase, calls, cluster) == (None, ""), calls
    assert failures == {False, True}


def test_many_tests_share_one_line_and_none_gets_a_warning(pytester):
    pytester.makepyfile(r"""
        import pytest
        from clusckpt import ReferenceCluster

        def written(oracle):
            system = oracle.watch(ReferenceCluster)
            system.online("SQL")
            system.set_value("N1", "Software\\Acme", "Port", 2)
            return system

        @pytest.mark.parametrize("number", range(5))
        def test_crash(checkpoint_oracle, number):
            written(checkpoint_oracle).crash("N1")

        def test_both(checkpoint_oracle):
            written(checkpoint_oracle).move("G", "N2")
            written(checkpoint_oracle).crash("N1")
    """)
    result = pytester.runpytest_inprocess("-Werror", "--clusckpt-fail-undecided")
    (line,) = (line for line in result.outlines if NOTE in line)

    result.assert_outcomes(passed=6)
    assert_facts(line, "5 tests", "test_crash[0]")
