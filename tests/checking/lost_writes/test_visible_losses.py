"""A log that shows a lost write does not pass, and one group does not decide for another."""

import json
from random import Random

import pytest

import clusckpt
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.conclusion import table
from clusckpt_model.logs import lifetimes
from tests.support.commands import run, unwrapped
from tests.support.oracle.histories.tiny_logs import KEY, tiny_log
from tests.support.samples import TEST_DATA, matching
from tests.support.simulation.runs import LAYOUTS, LOSING_FAULTS, Run

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/lost-writes"
BEST_FIRST = ["conforms", "undecided", "violates"]


def report_on(source, **options):
    (report,) = clusckpt.check(source, other_readings=False, **options).traces
    assert not report.errors
    return report


def by_time(lines):
    return sorted(lines, key=lambda line: int(line.split()[0].split("-")[0]))


@pytest.mark.long(
    keep=[
        "*.bad*",
        "nodone-app-a-conforms",
        "other-group-conforms",
        "capture-in-flight-conforms",
        "*-violates",
    ]
)
@pytest.mark.parametrize(
    ("name", "verdict"),
    [
        ("two-nodes.bad", "violates"),
        ("poll-failover-a.bad", "undecided"),
        ("poll-failover-a.ok", "conforms"),
        ("read-during-move-a.bad", "undecided"),
        ("read-during-move-a.ok", "conforms"),
        ("overlapping-addition.bad", "undecided"),
        ("nodone-app-a", "conforms"),
        ("overlapping-read", "conforms"),
        ("other-group", "conforms"),
        ("capture-in-flight", "conforms"),
        ("open-key", "violates"),
        ("status-then-loss", "violates"),
    ],
)
def test_the_verdict(name, verdict):
    assert report_on(DATA / f"{name}.jsonl").verdict == verdict


@pytest.mark.parametrize("name", ["rule2-slow-stop-poll", "rule2-997"])
def test_a_write_during_a_stop_does_not_test_rule_2(name):
    assert run("check", str(DATA / f"{name}.jsonl"), "--require", "2").returncode == 3


MOVED = "1 online A 0, 2 poll A Online N1, 5 set N1 5, 10-15 move G N2 0, 16 poll A Online N2"
FAILED_OVER = "200 poll A Online N1, 201 read N1 5"
TERMINATED = "1 Started A N1 1, 2 set N1 5, 10-13 move G N2 0, 14 Started A N2 5"
SAVED_AND_EDITED = "30 offline A 997, 35 set N2 7, 40 poll A Offline, 50 set N2 8, 60 online A 0"
SHOWN_DOWN = "1 Started A N1 1, 2 set N1 5, 100 poll A Failed N1, 110 Started A N2 5"
RESTARTED = "111 Alive A N1 5, 112 Died A, 114 Started A N2 5"
EDITED = "200 poll A Failed N2, 202 offline A 0, 203 poll A Offline N2, 205 set N2 7"


@pytest.mark.long(
    keep=[
        "*6, 5000 offline A 0-violates",
        "lines10-undecided",
        "lines9-conforms",
        "1 Started A N1 1, 2 set N1 5*",
    ]
)
@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        (
            f"{MOVED}, 17 read N2 5, 100 set N2 6, {EDITED}, 210 online A 0, 211 read N2 5",
            "undecided",
        ),
        (f"{MOVED}, 17 read N2 5, 90 set N2 7, 100-103 read N2 6, 101-102 set N2 6", "conforms"),
        (f"{MOVED}, 17 read N2 5, 20 set N2 6, {SAVED_AND_EDITED}, 61 read N2 7", "conforms"),
        (f"{TERMINATED}, 20 set N1 6", "violates"),
        (f"{TERMINATED}, 3600 set N1 6", "undecided"),
        (f"{SHOWN_DOWN}, 112 set N1 7", "undecided"),
        (f"{SHOWN_DOWN}, 900 Alive A N1, 901 set N1 7", "undecided"),
        (f"{SHOWN_DOWN}, 111 Alive A N1, 112 set N2 7", "conforms"),
        (f"{SHOWN_DOWN}, 900 set N1 7", "conforms"),
        (f"{SHOWN_DOWN}, 50 Alive A N1 5, 112 set N1 7", "conforms"),
        (f"{SHOWN_DOWN}, 90 Alive A N1 30, 112 set N1 7", "undecided"),
        (f"{SHOWN_DOWN}, {RESTARTED}, 115 Alive A N1 5, 118 set N1 7", "undecided"),
        (f"{SHOWN_DOWN}, {RESTARTED}, 130 set N1 7", "conforms"),
        (f"{SHOWN_DOWN}, 90 Alive A N1, 112 set N1 7", "undecided"),
        (f"{SHOWN_DOWN}, 99 NodeCrash N1, 105 NodeJoin N1, 112 set N1 7", "conforms"),
        (f"{SHOWN_DOWN}, 120 Stopped A N2, 122 set N1 7, 140 Started A N2 5", "conforms"),
        (f"{SHOWN_DOWN}, 99 Died A, 112 set N1 7", "conforms"),
        (f"{SHOWN_DOWN}, 120 Stopped A N2, 130 Started A N1 5, 131 set N1 7", "conforms"),
        ("1 Started A N1 1, 1000 move G N2 0, 1004 Started A N2 1, 1006 set N1 6", "violates"),
        ("1 Started A N1 1, 1004 Started A N2 1, 2006 set N1 6, 5000 offline A 0", "violates"),
    ],
)
def test_a_small_log(lines, verdict):
    assert report_on(tiny_log(*by_time(lines.split(", ")), capture_delay=30)).verdict == verdict


@pytest.mark.parametrize(
    ("start", "read_at", "done", "verdict"),
    [
        ("1 Started A N1 1", 5.01, {}, "undecided"),
        ("1 Started A N1 1", 6, {}, "violates"),
        ("1 Started A N1 1", 5.01, {"done": 5.001}, "violates"),
        ({"call": "Observe", "at": 1}, 5.01, {}, "undecided"),
        ({"call": "Observe", "at": 1}, 6, {}, "violates"),
    ],
)
def test_a_read_may_overlap_a_write_without_an_end(start, read_at, done, verdict):
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5, "at": 5}
    read = {"call": "Observe", "observed": {"registry": {"N1": {KEY: {"X": 1}}}}, "at": read_at}

    assert report_on(tiny_log(start, write | done, read)).verdict == verdict


@pytest.mark.parametrize(
    ("shown", "later", "line"), [(2, [], 4), (1, ["10 Stopped A N1", "20 Started A N2 2"], 6)]
)
def test_that_overlap_excuses_nothing_else(shown, later, line):
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5, "at": 5}

    report = report_on(tiny_log("1 Started A N1 1", write, f"5 read N1 {shown}", *later))

    assert report.verdict == "violates"
    assert report.violations[0].line == line


def test_several_reads_may_overlap_their_writes():
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X"}
    first = write | {"value": 5, "at": 8}, "8.01 read N1 1"
    second = write | {"value": 6, "at": 20}, "20.01 read N1 5"

    assert report_on(tiny_log("1 Started A N1 1", *first, *second)).reason == "no-end-times"


def test_all_writes_and_reads_of_one_moment_may_overlap():
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "at": 8}
    writes = write | {"value": 5}, write | {"value": 6}
    reads = "8.01 read N1 1", "8.02 read N1 1", "8.03 read N1 5"

    assert report_on(tiny_log("1 Started A N1 1", *writes, *reads)).reason == "no-end-times"


@pytest.mark.parametrize("is_reader_first", [False, True])
def test_the_overlap_does_not_depend_on_the_order_of_the_files(is_reader_first):
    write = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 5, "at": 8}
    application = "1 Started A N1 1", write, "20 Stopped A N1", "30 Started A N2 5"
    reader = "5 read N1 1", "8.01 read N1 1"
    lines = reader + application if is_reader_first else application + reader

    assert report_on(tiny_log(*lines)).reason == "no-end-times"


def test_what_the_new_node_had_before_its_restore_is_no_moved_write():
    lines = "1 Started A N1 1", "5 set N1 5", "10 move G N2", "11 Stopped A N1", "12 read N2 2"

    assert report_on(tiny_log(*lines)).reason == "nothing-tested"


def test_a_loss_without_an_excuse_is_not_called_allowed():
    report = report_on(tiny_log("1-20 online A 0", "10 set N1 5", "99 read N1 1"))

    assert report.reason == "lost-write"
    assert ["that may be allowed" in text for text in report.advice] == [True]


def test_a_write_of_another_value_excuses_no_loss():
    write = {"call": "RegSetValueEx", "node": "N2", "key": KEY, "name": "Y", "value": 1}
    lines = *MOVED.split(", "), "17 read N2 5", write | {"at": 99, "done": 101}, "100 set N2 6"

    report = report_on(tiny_log(*lines, *FAILED_OVER.split(", "), capture_delay=30))

    assert report.verdict == "undecided"


def test_a_write_that_no_poll_shows_offline_does_not_test_rule_2():
    lines = "1 Started A N1 1", "2 Stopped A N1", "40 set N1 5", "200 Started A N1 1"

    report = report_on(tiny_log(*lines), allow_untested=True)

    assert "CKPT-OFFLINE-OVERWRITTEN" not in report.rests_on.rules


@pytest.mark.parametrize(
    ("folder", "advice"),
    [("offline-edit", ["poll the state Offline"]), ("kill-at-once", ["Alive", "Died", "survived"])],
)
def test_the_first_message_has_all_the_advice(folder, advice):
    result = run("check", *map(str, matching(DATA / folder, "*.jsonl")))

    assert result.returncode == 3
    assert [words for words in advice if words not in unwrapped(result.stdout)] == []


def test_explain_has_the_verdict_of_check():
    path = DATA / "unasked-a.jsonl"

    assert report_on(path).verdict == "undecided"
    assert "undecided" in run("explain", str(path)).stdout


def faulty_lines(seed):
    """Return the application's lines of a faulty run, and its true requests and polls."""
    rng = Random(seed)  # noqa: S311 - repeatable
    moved = rng.choice([10, 100, 400])
    started = moved + rng.choice([2, 20, 100])
    own = ["1 Started A N1 1", "2 set N1 5"]
    if rng.random() < 0.6:  # It goes on writing on its old node.
        own += [f"{started} Started A N2 5", f"{started + 1} set N2 6"]
        own += [f"{started + rng.choice([2, 50])} set N1 7", f"{started + 60} set N2 8"]
    else:
        own += [f"{moved + 1} Stopped A N1", f"{started} Started A N2 1"]
    others = ["0 online A 0", f"{moved} move G N2 {rng.choice([0, 997])}"]
    others += ["3 poll A Online N1", f"{started + 3} poll A Online N2"]
    others.append("4 move G N2 5")  # It is refused.
    if "Stopped" not in own[2]:
        others.append(f"{moved + 1} poll A {rng.choice(['Offline', 'Failed'])} N1")
    return own, [line for line in others if rng.random() < 0.7]


def passes_with_true_lines(seed):
    own, others = faulty_lines(seed)
    assert report_on(tiny_log(*own)).verdict == "violates"
    return report_on(tiny_log(*by_time(own + others))).verdict == "conforms"


def test_true_requests_and_polls_never_make_a_faulty_run_pass():
    assert [seed for seed in range(8) if passes_with_true_lines(seed)] == []


def test_that_test_fails_if_a_poll_ends_the_application(monkeypatch):
    monkeypatch.setattr(table, "write_on_former_node", lambda _: None)

    assert any(map(passes_with_true_lines, range(8)))


def test_the_application_does_not_end_with_a_requested_stop(monkeypatch):
    stops = lifetimes._stops  # noqa: SLF001 - to break it

    def without_death(log, resource):
        for action in stops(log, resource):
            died_on = [resource.died_on(node) for node in resource.hosts]
            action.effects = [effect for effect in action.effects if effect.var not in died_on]
            yield action

    trace = tiny_log(*TERMINATED.split(", "), "20 set N1 6")
    assert report_on(trace).verdict == "violates"

    monkeypatch.setattr(lifetimes, "_stops", without_death)

    assert report_on(trace).verdict != "violates"


def lone_group(seed):
    """Return the header and the lines of a run with one resource, in any health and view."""
    rng = Random(seed)  # noqa: S311 - repeatable
    fault = rng.choice([None, rng.choice(LOSING_FAULTS)])
    view = rng.choice(["application", "polls", "operator who does not wait"])
    while True:
        drawn = Run(rng.random(), fault)
        header, *lines = map(json.loads, drawn.text(view).splitlines())
        is_cluster_wide = any(
            "Database" in line["call"] or "Quorum" in line["call"] for line in lines
        )
        is_small = len(lines) < 40 and len(drawn.settings.nodes) == 2
        if drawn.settings.layout is LAYOUTS["one key"] and is_small and not is_cluster_wide:
            return header | {"skew": 2, "capture_delay": 60, "pending_timeout": 900}, lines


def renamed(part):
    text = json.dumps(part).replace('"A"', '"B"').replace('"G"', '"H"').replace("Acme", "Other")
    return json.loads(text.replace('"begin": ', '"begin": 9000').replace('"end": ', '"end": 9000'))


def verdict_on(header, lines):
    text = "".join(f"{json.dumps(line)}\n" for line in (header, *lines))
    return report_on(parse_trace(text, "generated"), allow_untested=True).verdict


@pytest.mark.long(keep=["1"])
@pytest.mark.parametrize("seed", range(6))
def test_independent_groups_get_the_worse_of_their_verdicts(seed):
    header, lines = lone_group(2 * seed)
    other, other_lines = renamed(lone_group(2 * seed + 1))
    apart = [verdict_on(header, lines), verdict_on(other, other_lines)]
    for part in ("groups", "resources"):
        header["cluster"][part] += other["cluster"][part]
    for node, keys in other["registry"].items():
        header["registry"][node] |= keys

    together = verdict_on(header, sorted(lines + other_lines, key=lambda line: line["at"]))

    assert together == max(apart, key=BEST_FIRST.index)
