"""Clusters with many roots, bursts of writes and asynchronous capture are decided."""

import pytest
from typer.testing import CliRunner

from clusckpt import WINDOWS_OBSERVED_RULES, load_trace, oracle, replay
from clusckpt.cli.app import app
from clusckpt.oracle.common.budget import work_budget
from clusckpt.oracle.following.factored.transitions import transitions_for
from clusckpt_spec.formats import events
from tests.benchmarks.width import WORKLOADS, save, through_plugin, wide_trace
from tests.support.oracle.factored.clusters import header, line
from tests.support.samples import TEST_DATA

KIT = TEST_DATA / "traces/wide-clusters"
KEY = "S\\A"


def check(path, *options):
    """Run the command and return its output on one line."""
    return " ".join(CliRunner().invoke(app, ["check", str(path), *options]).stdout.split())


def verdict(*lines, replay=replay):
    """Check lines about one online resource."""
    lines = line(events.OnlineClusterResource("A"), 0), *lines
    return replay(header(), lines, WINDOWS_OBSERVED_RULES).kind.value


def writes(values):
    """Return unobserved writes on the owner."""
    return [line(events.RegSetValueEx("N1", KEY, "v", value)) for value in values]


def stored(value):
    """An observation of the stored copy."""
    return line(events.RegCloseKey("N2", KEY), stored={"A": {KEY: {KEY: {"v": value}}}})


@pytest.mark.long(
    keep=[
        "watches-wrong-view-violates",
        "honest-capture-in-flight-conforms",
        "dependent-starts-first-violates",
    ]
)
@pytest.mark.parametrize(
    ("name", "expected"),
    [
        ("14-roots-wrong-value", "violates"),
        ("4-instances-wrong-value", "violates"),
        ("only-63-roots-watched", "violates CKPT-CAPTURE-ONLINE"),
        ("honest-capture-in-flight", "conforms"),
        ("debounce-drops-last-write", "violates CKPT-CAPTURE-ONLINE"),
        ("watches-wrong-view", "violates"),
        ("backup-keeps-old-files", "violates"),
        ("dependent-starts-first", "violates"),
    ],
)
def test_other_implementations_get_the_expected_verdicts(name, expected):
    """Each violation is in the last line."""
    path = KIT / f"{name}.jsonl"
    output = check(path)

    assert output.startswith(expected.split()[0])
    assert expected in output
    assert (f".jsonl:{load_trace(path).lines[-1].number} " in output) == (expected != "conforms")


def test_the_explanation_comes_from_an_accepted_run():
    """The write landed while the online was pending; no restore failed."""
    output = check(TEST_DATA / "diagnoses/evidence/write-while-pending.jsonl", "--diagnose")

    assert output.startswith("undecided")
    assert "changed while the resource was pending" in output
    assert "could not restore" not in output


@pytest.mark.long(keep=["True-moves", "True-crashes"])
@pytest.mark.parametrize("workload", WORKLOADS)
@pytest.mark.parametrize("legal", [True, False])
def test_the_plugin_decides_wide_traces(tmp_path, workload, legal):
    """The product of these roots' states would have millions of elements."""
    trace = load_trace(save(tmp_path / "t.jsonl", wide_trace(2, 12, workload, legal=legal)))

    assert through_plugin(trace) == (0 if legal else 1)


def test_model_steps_grow_linearly(tmp_path):
    """Four times the roots take at most four times the steps of the model."""
    steps = []
    for roots in (4, 16):
        trace = load_trace(save(tmp_path / "t.jsonl", wide_trace(1, roots, "crashes")))
        with work_budget(10**9):  # which has caches of its own
            through_plugin(trace)
            # The ordinary run and the full search each have a cache.
            models = (
                transitions_for(WINDOWS_OBSERVED_RULES, restores_succeed=is_ordinary)
                for is_ordinary in (True, False)
            )
            steps.append(sum(model.edges.cache_info().misses for model in models))

    assert steps[0] < steps[1] <= 4 * steps[0]


@pytest.mark.long(keep=["True"])
@pytest.mark.parametrize("legal", [True, False])
def test_many_nested_roots_are_decided(tmp_path, legal):
    """Even a single value has too many states, but no line ever wrote the wrong data."""
    lines = wide_trace(1, 14, "moves", legal=legal)
    lines[0]["cluster"]["resources"][0]["registry_checkpoints"].append({"key": "Software\\App0"})
    output = check(save(tmp_path / "t.jsonl", lines))

    assert output.startswith("conforms" if legal else "violates")


@pytest.mark.parametrize(
    ("value", "expected"), [(0, "conforms"), (7, "conforms"), (9999, "violates")]
)
def test_crash_after_a_burst_may_restore_any_written_version(value, expected):
    """Any version may come back, however old, and no other value."""
    crash = line(
        events.NodeCrash("N1"), states={"A": "Online"}, registry={"N2": {KEY: {"v": value}}}
    )

    assert verdict(*writes(range(1, 5000)), crash, replay=oracle.replay) == expected


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
@pytest.mark.parametrize(
    ("copies", "expected"),
    [((3, 5, 9), "conforms"), ((5, 3), "violates"), ((9, 8), "violates"), ((3, 5, 7), "violates")],
)
def test_copies_advance_with_one_snapshot_in_flight(copies, expected):
    """A late store never overwrites a newer copy, and there is no queue of snapshots."""
    assert verdict(*writes(range(1, 10)), *map(stored, copies)) == expected


@pytest.mark.parametrize("roots", [1, 9])
def test_open_choices_see_events_that_the_slice_drops(tmp_path, roots):
    """The new key matters only if the trailing backslash is removed (A8)."""
    start = wide_trace(1, roots, "moves")[:2]
    add = {
        "call": "ClusterResourceControl",
        "resource": "R0",
        "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT",
        "input": "Software\\New\\",
        "returned": 0,
    }
    create = {"call": "RegCreateKeyEx", "node": "N1", "key": "Software\\New"}

    assert check(save(tmp_path / "t.jsonl", [*start, create, add])).startswith("unspecified")
