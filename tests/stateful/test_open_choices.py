"""The machine tries the open choices after shrinking, and not at each failing attempt."""

from unittest.mock import patch

import pytest
from hypothesis import HealthCheck, Phase, seed, settings
from hypothesis.stateful import rule, run_state_machine_as_test

from clusckpt.oracle.decision import ChoicesUntried
from clusckpt.stateful import CheckpointMachine, RuleBroken, Unspecified
from clusckpt.stateful.failures import Artifacts, Failure
from clusckpt.stateful.reduction import Case
from clusckpt.stateful.shrinking import Shrinking
from clusckpt.stateful.starts import DEFAULT_CLUSTER
from clusckpt.testkit.conformance.execution.checked_run import CheckedRun
from clusckpt.testkit.systems.methods import event_of
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Trace, TraceLine
from clusckpt_spec.register import RuleID
from tests.support.shapes import bugs
from tests.support.stateful.machine_runs import machine_summary
from tests.support.stateful.replicators import NeverSaves, Replicator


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


@pytest.mark.long(keep=["100"])
@pytest.mark.parametrize("limit", [0, 100])
def test_a_valid_variant_is_unspecified(limit):
    with pytest.raises(Unspecified, match="A30"):
        machine_summary(create_system=RestoresAtMove, examples=50, max_shrinks=limit)


def test_shrinking_does_not_turn_a_violation_into_something_that_a_choice_explains():
    """Every case with the move fails, but only one that also has the start is a violation."""
    start = event_of("online", "R1")
    move = event_of("move", "G1", "N2")
    wait = event_of("wait")

    def replay(case):
        if move not in case.events:
            return None
        lines = tuple(TraceLine(0, call) for call in case.events)
        trace = Trace(Header(TRACE_FORMAT, case.cluster), lines)
        kind = RuleBroken if start in case.events else Unspecified
        error = RuleBroken(RuleID.CAPTURE_ONLINE, "")
        return Failure(error, trace, case, (), decide=lambda: kind(error.rule, ""))

    first = replay(Case(DEFAULT_CLUSTER, {}, (wait, start, wait, wait, move)))
    shrunk = Shrinking("Machine", 100, Artifacts(None)).reduced(
        first, replay, DEFAULT_CLUSTER, None
    )

    assert type(shrunk.error) is RuleBroken
    assert shrunk.case.events == (start, move)


@pytest.mark.parametrize("longer", [Unspecified, ChoicesUntried, RuleBroken])
def test_a_failure_is_unspecified_only_if_a_choice_explains_the_longer_ones_too(longer):
    """A choice explains the shrunk failure. `longer` is the result of the search on the first."""
    start, move = event_of("online", "R1"), event_of("move", "G1", "N2")

    def replay(case):
        if move not in case.events:
            return None
        lines = tuple(TraceLine(0, call) for call in case.events)
        trace = Trace(Header(TRACE_FORMAT, case.cluster), lines)
        kind = longer if start in case.events else Unspecified
        error = RuleBroken(RuleID.CAPTURE_ONLINE, "")
        return Failure(error, trace, case, (), decide=lambda: kind(error.rule, "verdict\nsteps"))

    first = replay(Case(DEFAULT_CLUSTER, {}, (start, move)))
    shrunk = Shrinking("Machine", 100, Artifacts(None)).reduced(
        first, replay, DEFAULT_CLUSTER, None
    )
    verdict, steps = str(shrunk.error).splitlines()

    assert type(shrunk.error) is longer
    assert ("reached its limit" in verdict) == (longer is ChoicesUntried)
    assert (shrunk.error.rule, steps) == (RuleID.CAPTURE_ONLINE, "steps")


@pytest.mark.long
def test_a_plain_bug_is_not_unspecified_without_the_shrink_phase():
    members = {"create_system": bugs.RestoreKeyDeletion, "artifacts": None}
    machine = seed(0)(type("Machine", (CheckpointMachine,), members))
    how = settings(phases=[Phase.generate], suppress_health_check=list(HealthCheck))

    with pytest.raises(RuleBroken) as raised:
        run_state_machine_as_test(machine, settings=how)

    assert raised.type is not Unspecified
