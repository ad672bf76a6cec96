"""The machine tries the open choices after shrinking, and not at each failing attempt."""

from unittest.mock import patch

import pytest
from hypothesis.stateful import rule

from clusckpt.stateful import RuleBroken, Unspecified
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from tests.support.stateful.machine_runs import machine_summary
from tests.support.stateful.replicators import NeverSaves, Replicator

ROOT = "Software\\App"


class RestoresAtMove(Replicator):
    """Also restores the keys of an offline resource when it moves, which no source rules out."""

    def move(self, group, node):
        """Restore on the new owner."""
        is_moving = self.owners[group] != node
        super().move(group, node)
        if is_moving:
            self.restore("R1")


@pytest.mark.parametrize("own", [{}, {"look": rule()(lambda _: None)}], ids=["plain", "own rule"])
def test_a_violation_takes_one_search(own):
    search = CheckedRun.with_open_choices
    with (
        patch.object(CheckedRun, "with_open_choices", autospec=True, side_effect=search) as spy,
        pytest.raises(RuleBroken) as raised,
    ):
        machine_summary(create_system=NeverSaves, max_shrinks=20, large_trees=False, **own)

    assert raised.type is RuleBroken
    assert spy.call_count == 1


@pytest.mark.parametrize("limit", [0, 100])
def test_a_valid_variant_is_unspecified(limit):
    with pytest.raises(Unspecified, match="A30"):
        machine_summary(create_system=RestoresAtMove, examples=50, max_shrinks=limit)
