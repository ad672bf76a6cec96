"""In strict mode, a toy replicator fails for each bug, however its test records events."""

from contextlib import nullcontext
from pathlib import Path

import pytest

from clusckpt import load_cluster
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.readings import WINDOWS_OBSERVED

pytest_plugins = ["pytester"]

KEY = "Software\\Acme"
DESIGN = Path(__file__).parents[2] / "docs" / "examples" / "cluster.yaml"
AFTER_THE_MOVE = {
    "none": ("Online", {"Port": 2}),
    "never_saves": ("Online", {"Port": 1}),
    "never_restores": ("Online", None),
    "fails_after_move": ("Failed", None),
}


def record(oracle, bug, habit):
    """Record a change and a move of a toy."""
    returned = {"readme": 0, "iopending": "ERROR_IO_PENDING"}.get(habit)
    state, key = AFTER_THE_MOVE[bug]
    states = {} if habit == "registryonly" else {"SQL": state}
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", returned=returned)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
    oracle.saw("CaptureDelayPasses")
    oracle.saw("MoveClusterGroup", group="G", node="N2", registry={"N2": {KEY: key}}, states=states)
    oracle.check()


@pytest.mark.parametrize("habit", ["readme", "noreturn", "iopending", "registryonly"])
@pytest.mark.parametrize("bug", AFTER_THE_MOVE)
def test_toy_fails_exactly_if_it_has_a_bug(bug, habit):
    """By default, the same test fails too, or is undecided and lists an assumption."""
    with nullcontext() if bug == "none" else pytest.raises(RuleBroken):
        record(CheckpointOracle([WINDOWS_OBSERVED], strict=True), bug, habit)

    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    try:
        record(oracle, bug, habit)
    except RuleBroken:
        assert bug != "none"
    else:
        assert bool(oracle.assumptions) == (bug != "none")
        assert bool(oracle.undecided_reason) == (bug != "none")


def test_an_assumption_of_an_earlier_trace_keeps_the_test_undecided():
    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    record(oracle, "never_saves", "registryonly")
    earlier = oracle.assumptions
    record(oracle, "none", "readme")

    assert earlier
    assert oracle.assumptions == ()
    assert "CKPT-CAPTURE-ONLINE" in oracle.undecided_reason


def test_option_turns_an_assumption_into_a_violation(pytester):
    """The assumption of an earlier trace of the test counts too."""
    pytester.makepyfile(
        """
        def test_toy(checkpoint_cluster, checkpoint_oracle):
            key, saw = "Software\\\\Acme", checkpoint_oracle.saw
            checkpoint_oracle.begin(checkpoint_cluster)
            saw("OnlineClusterResource", resource="SQL")
            saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
            saw("CaptureDelayPasses")
            saw("MoveClusterGroup", group="G", node="N2", registry={"N2": {key: {"Port": 1}}})
            checkpoint_oracle.begin(checkpoint_cluster)
            saw("OnlineClusterResource", resource="SQL", returned=0)
        """
    )
    default, strict = (
        pytester.runpytest_inprocess("-o", f"clusckpt_strict={value}") for value in (False, True)
    )

    default.assert_outcomes(failed=1)
    default.stdout.fnmatch_lines(["E *undecided: line 5 *unless the cluster*", "*: 1 undecided"])
    strict.assert_outcomes(failed=1)
    strict.stdout.fnmatch_lines(["*CKPT-CAPTURE-ONLINE is violated*in the ordinary run*"])


@pytest.mark.parametrize("cluster", [DESIGN, str(DESIGN), load_cluster(DESIGN)])
def test_begin_accepts_a_design(cluster):
    """It can be a `Cluster` or a file."""
    oracle = CheckpointOracle([WINDOWS_OBSERVED])

    oracle.begin(cluster)

    assert oracle.trace.header.cluster == load_cluster(DESIGN)
