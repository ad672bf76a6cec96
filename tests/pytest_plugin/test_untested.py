"""A correct test needs no padding, a deliberate case says so, and `check` agrees with both."""

from contextlib import closing

import pytest

import clusckpt
from clusckpt import CallRefused, MemoryCopier, ReferenceCluster
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster

pytest_plugins = ["pytester"]

KEY = "Software\\Acme"
ONLINE = "online", "SQL"
WRITE = "set_value", "N1", KEY, "Port", 9
MOVE = "move", "G", "N2"
TESTS = {
    "no write": ([ONLINE, MOVE], ""),
    "a removed checkpoint": ([ONLINE, ("remove_checkpoint", "SQL", KEY), WRITE, MOVE], ""),
    "a write after the deletion": ([("delete_resource", "SQL"), WRITE], ""),
    "a sibling key": (
        [ONLINE, ("set_value", "N1", f"{KEY}2", "X", 1), MOVE],
        "outside-checkpoints",
    ),
    "a crash before the capture": ([ONLINE, WRITE, ("fail", "SQL"), MOVE], "only-losses"),
}


class LateCapture(ReferenceCluster):
    """Loses a write that a failure follows at once."""

    def __init__(self, *initial):
        """Follow the default reading of the oracle."""
        super().__init__(*initial, reading="windows-observed")


def checked(oracle):
    return clusckpt.check(parse_trace(oracle.text(), "saved"), other_readings=False).traces[0]


@pytest.mark.parametrize("is_allowed", [False, True])
@pytest.mark.parametrize(("calls", "reason"), TESTS.values(), ids=TESTS)
def test_a_test_and_its_saved_trace_get_the_same_verdict(calls, reason, is_allowed):
    with closing(CheckpointOracle(allow_untested=is_allowed)) as oracle:
        system = oracle.watch(LateCapture)
        for method, *arguments in calls:
            getattr(system, method)(*arguments)
        oracle.check()
        expected = "" if is_allowed else reason

        assert oracle.undecided_reason.rpartition("[")[2].rstrip("]") == expected
        assert ("checkpoint_untested" in oracle.undecided_reason) == bool(expected)
        assert checked(oracle).reason == expected


def test_a_refused_call_is_enough():
    with closing(CheckpointOracle()) as oracle:
        with pytest.raises((KeyError, ValueError, CallRefused)):
            oracle.watch(ReferenceCluster).online("Unknown")

        assert oracle.undecided_reason == ""


def test_check_assumes_no_outside_cause_for_the_trace_of_a_test():
    oracle = CheckpointOracle()
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
    with pytest.raises(RuleBroken):
        oracle.saw("MoveClusterGroup", group="G", node="N2", returned=5)

    assert checked(oracle).verdict == "violates"


def test_the_marker_accepts_a_test_that_shows_nothing_and_no_other_reason(pytester):
    pytester.makepyfile(r"""
        import pytest
        from clusckpt import ReferenceCluster

        pytestmark = pytest.mark.checkpoint_untested

        def test_smoke(checkpoint_oracle):
            checkpoint_oracle.watch(ReferenceCluster)

        def test_unusual(checkpoint_oracle, checkpoint_cluster):
            key = "Software\\Acme"
            checkpoint_oracle.begin(checkpoint_cluster)
            saw = checkpoint_oracle.saw
            saw("OnlineClusterResource", resource="SQL")
            saw("RegSetValueEx", node="N1", key=key, name="Port", value=2)
            saw("MoveClusterGroup", group="G", node="N2", registry={"N2": {key: {"Port": 1}}})
    """)
    result = pytester.runpytest_inprocess("--strict-markers")

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(["*test_smoke: it passed only with checkpoint_untested*"])
    assert "test_unusual: it passed" not in result.stdout.str()
    assert "[unusual-run]" in result.stdout.str()


def test_a_caught_invalid_call_of_a_copier_makes_no_violation():
    class Correct(MemoryCopier):
        def capture(self, node, root):
            return self.read_tree(node, root)

        def restore(self, node, root, copy):
            self.delete_key(node, root)
            self.write_tree(node, copy)

    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(Correct, SmallCluster())
        system.online("SQL")
        with pytest.raises(Exception, match="add_checkpoint"):
            system.add_checkpoint("SQL", "Software\\Missing")
        system.set_value("N1", "Software\\Missing", "Port", 1)

        with pytest.raises(UnusableInput, match="caught the error of an invalid add_checkpoint"):
            system.move("G", "N2")


READS_OF_A_LOCAL_KEY = {
    "before the move": ("read N2", "move", False),
    "after the move": ("move", "read N2", True),
    "on the writer's node": ("move", "read N1", False),
    "after a crash": ("crash", "read N2", True),
}


@pytest.mark.parametrize("case", READS_OF_A_LOCAL_KEY)
def test_a_read_excuses_a_local_key_only_where_it_could_have_arrived(case):
    *steps, is_excused = READS_OF_A_LOCAL_KEY[case]
    with closing(CheckpointOracle()) as oracle:
        system = oracle.watch(ReferenceCluster, SmallCluster())
        system.online("SQL")
        system.set_value("N1", "Software\\Local", "Id", 1)
        for step in steps:
            if step == "move":
                system.move("G", "N2")
            elif step == "crash":
                system.crash("N1")
            else:
                system.read_key(step.removeprefix("read "), "Software\\Local")
        oracle.check()

    assert [kind.value for kind, _ in oracle.verdicts()] == [
        "conforms" if is_excused else "undecided"
    ]
