"""A slice keeps the origin of a wrong value, and its lines reproduce the violation on their own."""

import dataclasses
from random import Random

import pytest
from msgspec.structs import replace

from clusckpt.files.traces.trace_file import load_trace
from clusckpt.oracle.minimization.minimize import minimize_trace
from clusckpt.reporting.counterexample import describe_setup
from clusckpt_model.rules import rulebook
from clusckpt_spec.formats import events
from clusckpt_spec.formats.adapter import ResetParams
from clusckpt_spec.formats.trace import Observation, Trace
from clusckpt_spec.readings import WINDOWS_OBSERVED
from clusckpt_spec.register import RuleID
from tests.support.model.drive import ADD, DELETE
from tests.support.oracle.minimization.traces import NODES, header, key_of, trace, violation
from tests.support.samples import TEST_DATA

RULES = rulebook(WINDOWS_OBSERVED)
REFUSED = TEST_DATA / "traces/replicator-bugs"
KEY = key_of(0)
ONLINE, OFFLINE = events.OnlineClusterResource("R0"), events.OfflineClusterResource("R0")
ADDED, REMOVED = (events.ClusterResourceControl("R0", code, KEY) for code in (ADD, DELETE))
WRITE = events.RegSetValueEx("N1", KEY, "v", 1)
NOT_ON_N2 = Observation(registry={"N2": {KEY: None}})
MOVE = events.MoveClusterGroup("G0", "N2")


def _seen(value, node="N1"):
    return Observation({"R0": "Online"}, registry={node: {KEY: {"v": value}}})


def _slice(whole):
    """Return the slice, after checking its lines against the simplified and the original header."""
    found = minimize_trace(whole.header, whole.lines, RULES, violation(whole, RULES))
    expected = dataclasses.replace(found.violation.as_found, line=found.violation.line)
    for start in (found.trace.header, whole.header):
        again = violation(Trace(start, found.trace.lines), RULES)
        # A shorter trace can have another likeliest cause, and so the reported name from the start.
        assert again.as_found == expected or again == found.violation
    return found


@pytest.mark.long(
    keep=[
        "removed-restored-CKPT-DELETE-REGISTRY-lines4",
        "*-BEFORE-ONLINE-lines1",
        "delta-key-delete-CKPT-CAPTURE-ONLINE-lines0",
    ]
)
@pytest.mark.parametrize(
    ("name", "rule", "lines"),
    [
        ("delta-key-delete", RuleID.CAPTURE_ONLINE, (2, 3, 4)),
        ("hash-ignores-type", RuleID.RESTORE_BEFORE_ONLINE, (2, 3, 4)),
        ("stale-after-rejoin", RuleID.RESTORE_BEFORE_ONLINE, (2, 3, 4, 6, 7)),
        ("second-failover", RuleID.CAPTURE_ONLINE, (2, 3, 4, 5, 6, 7)),
        ("removed-restored", RuleID.DELETE_REGISTRY, (2, 3, 4)),
    ],
)
def test_slices_of_replicator_bugs_keep_the_needed_lines(name, rule, lines):
    found = _slice(load_trace(str(REFUSED / f"{name}.jsonl")))

    assert (found.violation.rule, found.lines) == (rule, lines)


@pytest.mark.parametrize(
    ("steps", "rule"),
    [
        ([(WRITE, None), (REMOVED, None), (ONLINE, _seen(0))], RuleID.DELETE_REGISTRY),
        ([(ONLINE, None), (REMOVED, None), (MOVE, _seen(0, "N2"))], RuleID.DELETE_REGISTRY),
        (
            [(ONLINE, None), (REMOVED, NOT_ON_N2), (MOVE, _seen(0, "N2"))],
            RuleID.DELETE_REGISTRY,
        ),
        (
            [(REMOVED, None), (ADDED, None), (WRITE, None), (ONLINE, _seen(1))],
            RuleID.OFFLINE_OVERWRITTEN,
        ),
    ],
)
def test_a_removal_is_blamed_unless_the_root_is_added_again(steps, rule):
    """The order of the write and the removal, and earlier observations, make no difference."""
    assert _slice(trace(header(), *steps)).violation.rule is rule


def test_slice_keeps_the_deletion_of_a_recreated_resource():
    """A recreated resource that restores its old checkpoint is not reduced to a lost write."""
    recreated = [events.DeleteClusterResource("R0"), events.CreateClusterResource("R0", "G0")]
    steps = [(event, None) for event in (*recreated, WRITE)]
    found = _slice(trace(header(), *steps, (ONLINE, _seen(0))))

    assert found.trace.lines[0].event == recreated[0]
    assert found.trace.header.cluster.resources[0].registry_checkpoints


@pytest.mark.long(keep=["5", "4", "2", "9"])
@pytest.mark.parametrize("seed", range(30))
def test_a_stale_value_keeps_its_write(seed):
    """In a random trace that ends in an earlier value, the slice has the write of that value."""
    random = Random(seed)  # noqa: S311 - the same traces in every run
    others = [ONLINE, OFFLINE, ADDED, REMOVED, MOVE, events.CaptureDelayPasses()]
    while True:
        writes = [replace(WRITE, node=random.choice(NODES), value=value) for value in (1, 2, 3)]
        calls = random.sample([*writes, *random.choices(others, k=4)], k=7)
        stale = random.choice(writes)
        last = (ONLINE, _seen(stale.value, random.choice(NODES)))
        whole = trace(header(), *((call, None) for call in calls), last)
        if violation(whole, RULES):
            break

    assert stale in [line.event for line in _slice(whole).trace.lines]


def test_the_printed_setup_has_empty_keys_and_crypto_checkpoints():
    """A counterexample may need either."""
    start = load_trace(str(REFUSED / "delta-key-delete.jsonl")).header
    resource = replace(start.cluster.resources[0], crypto_checkpoints=("1\\\\K",))
    cluster = replace(start.cluster, resources=(resource,))
    text = "\n".join(describe_setup(ResetParams(cluster, start.registry)))

    assert "Software\\App\\Sub" in text
    assert "crypto checkpoints 1\\\\K" in text
