"""Work that the factored follower saves, counted in steps of the reference model."""

import gc
import weakref
from unittest.mock import patch

import pytest

from clusckpt import WINDOWS_OBSERVED_RULES, VerdictKind
from clusckpt.oracle.blame import report_of
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.following.bounds.follower import FactoredFollower
from clusckpt.oracle.following.factored.transitions import (
    Transitions,
    shared_transitions,
    transitions_for,
)
from clusckpt_spec.formats import events
from tests.support.oracle.factored.clusters import header, line
from tests.support.oracle.factored.comparison import compare

ONLINE = line(events.OnlineClusterResource("A"), 0)


def cell_steps(roots, lines):
    """Return how often the model runs on a cell for a trace that conforms."""
    shared_transitions.cache_clear()
    with patch.object(
        Transitions, "outcomes", autospec=True, side_effect=Transitions.outcomes
    ) as outcomes:
        report = report_of(
            FactoredFollower(header(roots), WINDOWS_OBSERVED_RULES).follow_all(lines)
        )
    assert report.kind is VerdictKind.CONFORMS
    return outcomes.call_count


def test_cells_that_differ_in_names_share_their_steps():
    """Four groups with three roots each take as many steps as one root."""

    def steps(names, keys):
        roots = {name: [f"S\\{name}{key}" for key in keys] for name in names}
        lines = []
        for name, own in roots.items():
            lines.append(line(events.OnlineClusterResource(name), 0))
            lines += [line(events.RegSetValueEx("N1", root, "v", 1)) for root in own]
            lines.append(line(events.MoveClusterGroup(f"G{name}", "N2"), 0))
        return cell_steps(roots, lines)

    assert steps("ABYZ", "123") == steps("A", "1") > 0


def test_deletions_do_not_end_a_burst():
    """The number of steps does not grow with the number of writes, creations and deletions."""

    def steps(rounds):
        calls = [
            event
            for number in range(1, rounds)
            for event in (
                events.RegSetValueEx("N1", "S\\A", "v", number),
                events.RegCreateKeyEx("N1", "S\\A\\X"),
                events.RegDeleteTree("N1", "S\\A\\X"),
                events.RegDeleteValue("N1", "S\\A", "v"),
            )
        ]
        calls.append(events.MoveClusterGroup("GA", "N2"))
        return cell_steps({"A": ["S\\A"]}, [ONLINE, *(line(event, 0) for event in calls)])

    assert steps(40) == steps(10)


@pytest.mark.long(keep=["roots1-S-*", "*-2"])
@pytest.mark.parametrize("returned", [0, 2])
@pytest.mark.parametrize("key", ["S", "S\\A", "S\\A\\X", "S\\A\\X\\Y", "S\\A\\Z", "S\\U"])
@pytest.mark.parametrize("roots", [["S\\A"], ["S\\A", "S\\A\\X\\Y"]])
def test_a_deletion_in_a_burst_agrees_with_the_reference(roots, key, returned):
    """Roots, the keys above them, open keys and wrong statuses are not deferred."""
    write = line(events.RegSetValueEx("N1", key, "v", 1))
    for before in ([write], [write, line(events.RegOpenKeyEx("N1", key)), write], []):
        for deletion in (events.RegDeleteTree("N1", key), events.RegDeleteValue("N1", key, "v")):
            lines = [ONLINE, *before, line(deletion, returned)]
            reference, _ = compare(header({"A": roots}), lines, WINDOWS_OBSERVED_RULES)
            assert reference.kind is not VerdictKind.UNDECIDED


def test_the_caches_of_a_budget_are_shared_within_it_and_end_with_it():
    with work_budget(10):
        caches = weakref.ref(transitions_for(WINDOWS_OBSERVED_RULES))
        with work_budget(5):
            assert transitions_for(WINDOWS_OBSERVED_RULES) is caches()
    gc.collect()

    assert caches() is None
