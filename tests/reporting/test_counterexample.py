"""A counterexample fits on a screen, and keeps the calls that explain the violation."""

import lzma
import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle import Violation, replay
from clusckpt.reporting.counterexample import MAX_LINES, MAX_WIDTH, counterexample_lines
from clusckpt_model.rules import MSCS_PAGE_RULES, WINDOWS_OBSERVED_RULES
from clusckpt_spec.formats import events
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)
from clusckpt_spec.formats.trace import TRACE_FORMAT, Header, Observation, Trace, TraceLine
from clusckpt_spec.register import RuleID
from tests.support.samples import TEST_DATA

KEY, OTHER = "Software\\App", "Software\\Other"
ONLINE, MOVE = events.OnlineClusterResource("R"), events.MoveClusterGroup("G", "N2")
SIBLINGS = [
    events.RegSetValueEx("N1", KEY, f"Item {number}", 1000 + 2 * number) for number in range(45)
]
"""Too many irregular calls for a screen, on the same key as the wrong value."""


def write(value, name="Port", key=KEY, node="N1"):
    return events.RegSetValueEx(node, key, name, value)


def described(calls, seen, *, root=KEY, registry=None, returned=None):
    """Check calls of which the last has a wrong result, and return the lines of the failure."""
    cluster = Cluster(
        CLUSTER_FORMAT,
        ("N1", "N2"),
        (Group("G", "N1"), Group("H", "N1")),
        (
            Resource("R", "G", registry_checkpoints=(RegistryCheckpoint(root),)),
            Resource("Unrelated", "H", registry_checkpoints=(RegistryCheckpoint(OTHER),)),
        ),
    )
    header = Header(TRACE_FORMAT, cluster, registry=registry or {"N1": {root: {"Port": 1}}})
    lines = [
        TraceLine(number, call, 0, Observation({"R": "Online"}) if call in (ONLINE, MOVE) else None)
        for number, call in enumerate(calls[:-1], start=2)
    ]
    lines.append(TraceLine(len(calls) + 1, calls[-1], returned or 0, seen))
    violation = replay(header, lines, MSCS_PAGE_RULES).violation
    return fitting(counterexample_lines(Trace(header, tuple(lines)), violation))


def fitting(lines):
    """Assert that lines fit on a screen and have no control characters, and return them."""
    assert len(lines) <= MAX_LINES
    assert all(line.isprintable() for line in lines)
    assert all(len(line) <= MAX_WIDTH for line in lines)
    return lines


def steps(lines):
    """Return the numbers of the steps that are shown."""
    return [int(match[1]) for line in lines if (match := re.match(r" *(\d+)\. ", line))]


def results(lines):
    """Return the texts after `got` and `allowed`."""
    return [line[12:] for line in lines if line.startswith(("   got ", "   allowed "))]


def on_n2(values, key=KEY):
    return Observation({"R": "Online"}, registry={"N2": {key: values}})


def test_short_counterexample_is_complete():
    """Even unrelated calls and resources stay, and a long list continues on the next line."""
    registry = {"N1": {KEY: {"Port": 1}, OTHER: {f"Value {number}": 0 for number in range(20)}}}
    calls = [ONLINE, write(5, key=OTHER), write(2), MOVE]
    lines = described(calls, on_n2({"Port": 1}), registry=registry)
    text = "\n".join(lines)

    assert steps(lines) == [1, 2, 3, 4]
    assert all(f"\\Value {number} = 0" in text for number in range(20))
    assert "Unrelated in group H" in text
    assert "not shown" not in text


def test_long_counterexample_keeps_related_calls_with_their_numbers():
    calls = [ONLINE, events.OnlineClusterResource("Unrelated"), write(2), *SIBLINGS, MOVE]
    lines = described(calls, on_n2({"Port": 1}))

    assert steps(lines) == [1, 3, 49]
    assert "   (not shown: 46 of 49 calls and 1 line of the setup)" in lines
    assert f"   On N1: {KEY}\\Port = 1." in lines
    assert "Unrelated" not in "".join(lines)


@pytest.mark.parametrize(
    ("origin", "lost", "seen"),
    [
        (write(2), write(3), {"Port": 2}),
        (write(2), events.RegDeleteValue("N1", KEY, "Port"), {"Port": 2}),
        (events.RegDeleteValue("N1", KEY, "Port"), write(3), {"Port": None}),
        (write(2, node="N2"), write(3), {"Port": 2}),
        (write(2, "Stray", OTHER), write(3), {"Port": 2}),
        (write(2, "pORT", KEY.upper()), write(3), {"Port": 2}),
        (events.RegDeleteTree("N2", KEY), write(3), None),
    ],
    ids=["stale", "undeleted", "deleted", "passive", "other key", "other case", "no key"],
)
def test_origin_and_lost_write_are_kept_among_many_related_calls(origin, lost, seen):
    """Later writes to the same value, on the passive node, do not displace them."""
    related = [
        call
        for number in range(15)
        for call in (write(100 + number, node="N2"), events.CaptureDelayPasses())
    ]
    calls = [ONLINE, *related, origin, *related, lost, *related, MOVE]

    assert {32, 63, 94} <= set(steps(described(calls, on_n2(seen))))


def test_wrong_stored_copy_is_traced_to_its_subkey():
    subkey = f"{KEY}\\Sub"
    calls = [ONLINE, write(2, key=subkey), write(7), write(3, key=subkey), *SIBLINGS]
    lines = described(calls, Observation(stored={"R": {KEY: {subkey: {"Port": 2}}}}))

    assert steps(lines) == [1, 2, 4, 49]


def test_many_wrong_values_are_counted_and_the_first_are_traced():
    lines = described([ONLINE, *SIBLINGS, MOVE], on_n2({call.name: 0 for call in SIBLINGS}))

    assert results(lines) == [
        f"{KEY} on N2: Item 0 = 0, Item 1 = 0, Item 2 = 0 and 42 more",
        f"{KEY} on N2: Item 0 = 1000, Item 1 = 1002, Item 2 = 1004 and 42 more",
    ]
    assert steps(lines) == [1, 2, 3, 4, 47]


def test_wrong_status_keeps_the_calls_on_its_key():
    add = events.ClusterResourceControl("R", "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT", OTHER)
    calls = [write(1, key=OTHER), add, *SIBLINGS, add]

    assert steps(described(calls, None)) == [1, 2, 48]


HOSTILE = st.builds(
    lambda text, times: f"a{text * times}"[:250],
    st.text("x ,=\n\r\t\x1b\x07\x7f\x85\x9b\u202e\u2066\u2028日𝄞", min_size=1, max_size=5),
    st.sampled_from([1, 250]),
)


@settings(max_examples=30)
@given(
    keys=st.lists(HOSTILE, min_size=1, max_size=3),
    names=st.lists(HOSTILE, min_size=1, max_size=5, unique=True),
    data=HOSTILE,
    padding=st.sampled_from([[], SIBLINGS]),
)
def test_any_names_and_data_fit(keys, names, data, padding):
    """The results still differ, and the lost write is shown."""
    key = "\\".join((KEY, *keys))
    old = dict.fromkeys(names, f"{data}1{data}")
    calls = [ONLINE, *(write(f"{data}2{data}", name, key) for name in names), *padding, MOVE]
    lines = described(calls, on_n2(old, key), root=key, registry={"N1": {key: old}})
    got, allowed = results(lines)

    assert got != allowed
    assert 2 in steps(lines)


def test_large_cluster_and_long_results_fit():
    """The part of a list that differs stays visible."""
    nodes = tuple(f"Node\u202e{number}" * 9 for number in range(64))
    roots = tuple(RegistryCheckpoint(f"{KEY}\\{number}") for number in range(64))
    resources = tuple(
        Resource(f"R{number}", "G", possible_owners=nodes, registry_checkpoints=roots)
        for number in range(50)
    )
    header = Header(TRACE_FORMAT, Cluster(CLUSTER_FORMAT, nodes, (Group("G"),), resources))
    calls = [events.NodeCrash(node) for node in nodes]
    trace = Trace(header, tuple(TraceLine(number, call) for number, call in enumerate(calls, 2)))
    got, *allowed = (f"{'same, ' * 500}entry {number}{', same' * 500}" for number in range(9))
    violation = Violation(65, "NodeCrash", got, tuple(allowed), RuleID.FAILOVER)
    lines = fitting(counterexample_lines(trace, violation))

    assert steps(lines)[-1] == 64
    assert [re.findall(r"entry \d", text) for text in results(lines)] == [["entry 0"], ["entry 1"]]


def test_failure_of_the_quick_suite_on_a_real_cluster():
    """The trace has 357 calls, and a value of 33,000 characters."""
    path = TEST_DATA / "traces/slow-to-decide/slow-to-slice.jsonl.xz"
    trace = parse_trace(lzma.decompress(path.read_bytes()).decode(), path.name)
    violation = replay(trace.header, trace.lines, WINDOWS_OBSERVED_RULES).violation
    lines = fitting(counterexample_lines(trace, violation))

    assert steps(lines) == [1, 10, 11, 12, 357]
    assert "\\K00\\Path = REG_EXPAND_SZ" in lines[3]
    assert all("on N1: Path = REG_EXPAND_SZ" in text for text in results(lines))
