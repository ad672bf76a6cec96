"""Runs of a real cluster are checked as they were logged."""

import json
from random import Random

import pytest

import clusckpt
from clusckpt.files.errors import UnusableInput
from clusckpt.files.traces.trace_file import dump_trace, parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, RuleBroken, SmallCluster
from clusckpt_spec.formats import events
from clusckpt_spec.readings import WINDOWS_OBSERVED
from tests.support.commands import run
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.samples import TEST_DATA

HISTORIES = TEST_DATA / "traces/pacemaker-moves-and-crashes"

EXPECTED = {
    "moves.application.ok": "conforms",
    "moves.operator.ok": "conforms",
    "crash.application.ok": "conforms",
    "crash.operator.ok": "conforms",
    "self.application.ok": "conforms",
    "merge.application": "violates",
    "merge.operator": "undecided",  # It has only requests and polls.
    "no-save-at-stop.application": "violates",
    "no-save-at-stop.operator": "conforms",
    "move-offline-pending": "undecided",  # It has no data.
    "skew-concatenated-lost-write": "violates",
}
IF_STRICT = EXPECTED | {"merge.operator": "violates"}
MERGED = [name for name in EXPECTED if "." in name]

KEY, OTHER = "Software\\Acme", "Software\\Other"


def report_on(trace, check=clusckpt.check, **options):
    return check(trace, other_readings=False, **options).traces[0]


def outcome(trace, **options):
    """Return the verdict, followed by the kinds of its assumptions."""
    report = report_on(trace, **options)
    return ", ".join([report.verdict, *(assumption.kind for assumption in report.assumptions)])


def resource(name, *keys, group="G", **more):
    roots = [{"key": key} for key in keys]
    return {"name": name, "group": group, "registry_checkpoints": roots, **more}


def text_of(*lines, resources=None, **header):
    resources = resources or [resource("R", KEY)]
    groups = [{"name": name, "owner": "N1"} for name in sorted({r["group"] for r in resources})]
    cluster = {"format": "clusckpt-cluster/1", "nodes": ["N1", "N2"], "groups": groups}
    registry = {"N1": {KEY: {"v": 1}, OTHER: {"v": 1}}}
    first = {"format": "clusckpt-trace/1", "cluster": cluster | {"resources": resources}}
    return "\n".join(map(json.dumps, (first | {"registry": registry} | header, *lines)))


def trace_of(*lines, **header):
    return parse_trace(text_of(*lines, **header), "trace")


def seen(node, value, key=KEY):
    return {} if value is None else {"observed": {"registry": {node: {key: {"v": value}}}}}


def started(node, value=None, name="R", key=KEY, **more):
    return {"call": "Started", "resource": name, "node": node, **seen(node, value, key), **more}


def stopped(node, name="R", **more):
    return {"call": "Stopped", "resource": name, "node": node, **more}


def write(value, node="N1", key=KEY, **more):
    return {"call": "RegSetValueEx", "node": node, "key": key, "name": "v", "value": value, **more}


def observe(node, value, **more):
    return {"call": "Observe", **seen(node, value), **more}


def move(**more):
    return {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0, **more}


def crash(at):
    return {"call": "NodeCrash", "node": "N1", "at": at}


def polled(state, **more):
    return {"call": "Observe", "observed": {"states": {"R": state}}, **more}


ONLINE = {"call": "OnlineClusterResource", "resource": "R", "returned": 0, "at": 0}


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize("name", EXPECTED)
def test_recorded_run(name, strict):
    assert (
        outcome(HISTORIES / f"{name}.jsonl", strict=strict)
        == (IF_STRICT if strict else EXPECTED)[name]
    )


@pytest.mark.parametrize("name", MERGED)
def test_recorded_run_with_interleaved_logs(name):
    header, *lines = (HISTORIES / f"{name}.jsonl").read_text(encoding="utf-8").splitlines()
    clocks = [json.loads(line)["clock"] for line in lines]
    logs = {
        clock: iter([line for line, own in zip(lines, clocks, strict=True) if own == clock])
        for clock in clocks
    }
    Random(name).shuffle(clocks)  # noqa: S311 - repeatable
    trace = parse_trace("\n".join([header, *(next(logs[clock]) for clock in clocks)]), name)

    assert outcome(trace) == EXPECTED[name]


@pytest.mark.parametrize("name", MERGED)
def test_library_and_plugin_give_the_same_verdict(name):
    trace = clusckpt.load_trace(HISTORIES / f"{name}.jsonl")
    rules, oracle = clusckpt.WINDOWS_OBSERVED_RULES, CheckpointOracle([WINDOWS_OBSERVED])
    oracle.begin(trace.header)
    for line in trace.lines:
        times = {"at": line.at, "done": line.done, "clock": line.clock}
        oracle.saw(line.event, returned=line.returned, observed=line.observed, **times)

    assert clusckpt.replay(trace.header, trace.lines, rules).kind == EXPECTED[name]
    assert (oracle.judgement.kind, oracle.assumptions) == (EXPECTED[name], ())
    assert parse_trace(oracle.text(), name).lines == trace.lines


def test_replay_of_an_iterator_finds_a_later_notation():
    trace = trace_of(ONLINE, write(2, returned="unknown"), observe("N1", 1))
    report = clusckpt.replay(
        trace.header, iter(trace.lines), clusckpt.WINDOWS_OBSERVED_RULES, allow_untested=True
    )

    assert (report.kind, report.explained) == ("conforms", 3)


def test_write_during_a_move_that_returned_997():
    assert outcome(HISTORIES / "write-during-move.jsonl") == "undecided, pending"


def test_a_start_is_ordered_by_its_time_although_it_is_the_first_line():
    """The crash then moves the key of a resource that is offline, which is an open choice."""
    assert outcome(HISTORIES / "time-goes-backwards.jsonl") == "unspecified"


def test_report_on_a_time_out_points_to_the_unknown_outcome():
    path = HISTORIES / "write-timed-out.jsonl"
    text = path.read_text(encoding="utf-8").replace("1460", '"unknown"')

    (advice,) = report_on(path).advice

    assert_facts(
        advice, "line 3", "timed out", "may still have taken effect", '"returned": "unknown"'
    )
    assert outcome(parse_trace(text, "trace"), allow_untested=True) == "conforms"


def test_violation_names_the_logged_line_and_its_slice_violates(tmp_path):
    path = HISTORIES / "no-save-at-stop.application.jsonl"
    report = report_on(path)
    run("check", str(path), "--slice", str(tmp_path))

    assert [(found.line, found.event) for found in report.violations] == [(20, "Started")]
    assert [told.line for told in report.slice.lines] == [2, 7, 11, 12, 20, 20]
    assert outcome(next(tmp_path.glob("*.slice.jsonl"))) == "violates"


def test_orderly_moves_lose_no_setting():
    assert not report_on(HISTORIES / "moves.application.ok.jsonl").lost_setting


def test_timeline_gives_the_duration_of_each_call(tmp_path):
    trace, page = tmp_path / "trace.jsonl", tmp_path / "page.html"
    trace.write_text(
        text_of(ONLINE, move(at=1, done=4), write(2, at=2, done=2.5)), encoding="utf-8"
    )
    run("check", str(trace), "--format", "html", "--output", str(page))
    html = page.read_text(encoding="utf-8")

    assert "<bdi>took 3 s</bdi>" in html
    assert "<bdi>took 0.5 s</bdi>" in html


def test_timeline_shows_a_request_that_an_application_carries_out(tmp_path):
    trace, page = tmp_path / "trace.jsonl", tmp_path / "report.html"
    lines = started("N1"), move(returned=997), stopped("N1"), started("N2")
    trace.write_text(text_of(*lines), encoding="utf-8")
    run("check", str(trace), "--format", "html", "--output", str(page))

    assert "Group G is moved to N2 (MoveClusterGroup) → ERROR_IO_PENDING" in page.read_text(
        encoding="utf-8"
    )


TWO = [resource("R", KEY), resource("S", OTHER)]
NAME = [resource("Name", KEY), resource("R", dependencies=["Name"])]
"""The checkpoint belongs to a provider that logs nothing, as for SQL Server."""

SHUTDOWN = [started("N1", at=0), write(2, at=1), stopped("N1", at=2), write(3, at=3)]

CASES = {
    # Calls take time.
    "overlapping writes in either order": (
        [ONLINE, write(2, at=1, done=3), write(3, at=2, done=4), observe("N1", 2, at=5)],
        "conforms",
    ),
    "consecutive writes in the wrong order": (
        [ONLINE, write(2, at=1, done=2), write(3, at=2.1, done=4), observe("N1", 2, at=5)],
        "violates",
    ),
    "one writer in one tick of the clock": (
        [ONLINE, write(2, at=1, done=1), write(3, at=1, done=1), observe("N1", 2, at=5)],
        "violates",
    ),
    "a value that goes back within one write": (
        [ONLINE, write(2, at=1, done=9), observe("N1", 2, at=2), observe("N1", 1, at=3)],
        "violates",
    ),
    "another write before the observation of a call": (
        [ONLINE, write(2, at=1, done=9, **seen("N1", 3)), write(3, at=2, done=3)],
        "conforms",
    ),
    "every state of a move is polled": (
        [
            ONLINE,
            move(at=1, done=9),
            *(
                polled(state, at=at)
                for at, state in enumerate(
                    ["Online", "OfflinePending", "Offline", "OnlinePending"], 2
                )
            ),
        ],
        "conforms",
    ),
    "still starting after a move that succeeded": (
        [
            ONLINE,
            move(at=1, done=9),
            polled("OfflinePending", at=5),
            polled("OnlinePending", at=10),
        ],
        "conforms",
    ),
    "still stopping after a move that succeeded": (
        [ONLINE, move(at=1, done=9), polled("OfflinePending", at=10)],
        "violates",
    ),
    "a write before a lasting move is lost": (
        [
            ONLINE,
            write(2, at=1, done=2),
            move(at=3, done=9),
            observe("N1", 2, at=4),
            observe("N2", 1, at=10),
        ],
        "violates",
    ),
    "a write after a lasting move arrives": (
        [
            ONLINE,
            move(at=1, done=4),
            observe("N1", 1, at=2),
            write(2, at=5, done=6),
            observe("N2", 2, at=10),
        ],
        "violates",
    ),
    # An outcome can be unknown.
    "an unknown write without effect": (
        [ONLINE, write(2, returned="unknown"), observe("N1", 1)],
        "conforms",
    ),
    "an unknown write with a late effect": (
        [ONLINE, write(2, returned="unknown"), observe("N1", 1), observe("N1", 2)],
        "conforms",
    ),
    "an unknown write that is undone": (
        [ONLINE, write(2, returned="unknown"), observe("N1", 2), observe("N1", 1)],
        "violates",
    ),
    "an unknown write with an effect after its end": (
        [
            ONLINE,
            write(2, at=1, done=2, returned="unknown"),
            observe("N1", 1, at=3),
            observe("N1", 2, at=4),
        ],
        "violates",
    ),
    "an unknown write with an effect in the next run": (
        [started("N1"), write(2, returned="unknown"), started("N1", 1), observe("N1", 2)],
        "violates",
    ),
    "an unknown move without effect": (
        [
            ONLINE,
            move(returned="unknown"),
            {"call": "Observe", "observed": {"owners": {"G": "N1"}}},
        ],
        "conforms",
    ),
    # The application's view.
    "a write is lost after a death": ([started("N1"), write(2), started("N2", 1)], "conforms"),
    "a write is lost after a stop": (
        [started("N1"), write(2), stopped("N1"), started("N2", 1)],
        "violates",
    ),
    "a death long before the next start": (
        [started("N1", at=0), write(2, at=1), started("N2", 1, at=5000)],
        "conforms",
    ),
    "an old write is lost after a death": (
        [started("N1", at=0), write(2, at=1), write(3, at=500), started("N2", 1, at=501)],
        "conforms, late capture",
    ),
    "an offline change survives a start": (
        [started("N1"), stopped("N1"), polled("Offline"), write(2), started("N1", 2)],
        "violates",
    ),
    "a write during the shutdown is kept": ([*SHUTDOWN, started("N2", 3, at=9)], "conforms"),
    "a write during the shutdown is lost": ([*SHUTDOWN, started("N2", 2, at=9)], "conforms"),
    "a write before the shutdown is lost": ([*SHUTDOWN, started("N2", 1, at=9)], "violates"),
    "a write long after the shutdown is kept": (
        [*SHUTDOWN, write(4, at=900), started("N1", 4, at=901)],
        "violates",
    ),
    "the shutdown is polled": (
        [
            *SHUTDOWN,
            polled("OfflinePending", at=4),
            polled("Offline", at=5),
            started("N2", 3, at=9),
        ],
        "conforms",
    ),
    "a polled shutdown loses an earlier write": (
        [*SHUTDOWN, polled("OfflinePending", at=4), started("N2", 1, at=9)],
        "violates",
    ),
    "a crash during the shutdown": ([*SHUTDOWN, crash(4), started("N2", 1, at=9)], "conforms"),
    "a crash after the shutdown": (
        [*SHUTDOWN, polled("Offline", at=4), crash(5), started("N2", 1, at=9)],
        "violates",
    ),
    "a crash after the next start": ([*SHUTDOWN, started("N2", 1, at=9), crash(10)], "violates"),
    "a crash long after the stop": ([*SHUTDOWN, crash(900), started("N2", 1, at=901)], "violates"),
    "a crash that is logged after the next start": (
        [*SHUTDOWN[:2], started("N2", 1, at=9), crash(10)],
        "conforms",
    ),
    "an offline change on the old node": (
        [*SHUTDOWN, started("N2", 3, at=9), write(4, at=10)],
        "conforms",
    ),
    "an offline change after a logged death": (
        [started("N1"), {"call": "Died", "resource": "R"}, started("N2", 1), write(4)],
        "conforms",
    ),
    "a write that returns after the next start": (
        [started("N1", at=0), write(2, at=1, done=20), started("N2", 1, at=9)],
        "violates",
    ),
    "a refused deletion before a death": (
        [
            *SHUTDOWN[:2],
            {"call": "DeleteClusterResource", "resource": "R", "returned": 5019, "at": 5},
            started("N2", 2, at=9),
        ],
        "conforms",
    ),
    "the start on the target of a move fails, and the group comes back": (
        [started("N1"), move(), stopped("N1"), started("N1"), stopped("N1"), started("N2")],
        "conforms",
    ),
    "an unknown write takes effect late, just before a death": (
        [
            started("N1", at=0),
            write(2, at=1, returned="unknown"),
            observe("N1", 1, at=500),
            observe("N1", 2, at=501),
            started("N2", 1, at=502),
        ],
        "conforms",
    ),
    "two nodes run the application at once": (
        [started("N1", at=0), started("N2", at=1), stopped("N1", at=2)],
        "violates",
    ),
    "a stop without a start": ([stopped("N1")], "violates"),
    "a logged crash, and a start on that node": (
        [
            started("N1"),
            write(2),
            {"call": "NodeCrash", "node": "N1"},
            started("N2", 1),
            stopped("N2"),
            started("N1", 1),
        ],
        "conforms",
    ),
    "the application writes on after a move returned 997": (
        [started("N1"), move(returned=997), write(2), stopped("N1"), started("N2", 2)],
        "conforms",
    ),
    "such a write is lost": (
        [started("N1"), move(returned=997), write(2), stopped("N1"), started("N2", 1)],
        "violates",
    ),
}


@pytest.mark.long(
    keep=[
        "an unknown move without effect",
        "* after a move that succeeded",
        "an unknown write with an eff*",
        "a stop without a start",
    ]
)
@pytest.mark.parametrize(("lines", "expected"), CASES.values(), ids=CASES)
def test_small_history(lines, expected):
    assert outcome(trace_of(*lines), check=check_by_the_rules) == expected


@pytest.mark.parametrize(("own", "other", "expected"), [(1, 2, "undecided"), (2, 1, "violates")])
def test_one_resource_of_a_group_dies_and_the_other_stops(own, other, expected):
    """R may have lost its write only if it died long before the start on N2."""
    lines = [
        *(started("N1", name=name, at=0) for name in "RS"),
        write(2, at=1),
        write(2, key=OTHER, at=2),
        stopped("N1", "S", at=300),
        started("N2", own, at=301),
        started("N2", other, "S", OTHER, at=302),
    ]

    assert outcome(trace_of(*lines, resources=TWO)) == expected


@pytest.mark.parametrize(("own", "expected"), [(2, "conforms"), (1, "violates")])
def test_each_root_is_saved_at_its_own_moment_of_a_shutdown(own, expected):
    lines = [
        *SHUTDOWN,
        write(4, key=OTHER, at=4),
        started("N2", 4, key=OTHER, at=9),
        observe("N2", own, at=10),
    ]

    assert outcome(trace_of(*lines, resources=[resource("R", KEY, OTHER)])) == expected


@pytest.mark.parametrize(("end", "expected"), [([], "undecided"), ([stopped("N1")], "violates")])
def test_provider_that_logs_nothing_ends_like_its_dependent(end, expected):
    lines = [started("N1"), write(2), *end, started("N2", 1)]

    assert outcome(trace_of(*lines, resources=NAME)) == expected


@pytest.mark.parametrize(("skew", "expected"), [(1, "conforms"), (0.1, "violates")])
def test_skew_lets_a_start_follow_a_stop_with_a_later_time(skew, expected):
    lines = [started("N1", at=0), write(2, at=9.9), stopped("N1", at=10), started("N2", 2, at=9.5)]

    assert outcome(trace_of(*lines, skew=skew), strict=True) == expected


def test_missing_events_with_an_unknown_outcome_are_never_a_violation():
    lines = [ONLINE, write(2, returned="unknown"), observe("N1", 1)]

    assert report_on(trace_of(*lines, missing=["ownership"])).verdict != "violates"


@pytest.mark.parametrize(
    ("observed", "expected"),
    [
        ({"registry": {"N2": {KEY: {}}}}, "undecided"),
        ({"registry": {"N2": {KEY: {}}}, "exact": False}, "conforms"),
        ({"registry": {"N2": {KEY: {}}}, "exact": True}, "violates"),
        ({"registry": {"N2": {KEY: {"v": 1}}}, "exact": True}, "violates"),
        ({"registry": {"N2": {KEY.upper(): {"V": 1, "new": 2}}}, "exact": True}, "conforms"),
        ({"stored": {"R": {KEY: {KEY: {"new": 2}}}}, "exact": True}, "violates"),
        ({"stored": {"R": {KEY: {KEY: {"new": 2, "v": 1}}}}, "exact": True}, "conforms"),
    ],
)
def test_exact_observation_lists_every_value(observed, expected):
    assert (
        outcome(
            trace_of(ONLINE, write(2) | {"name": "New"}, move(observed=observed)),
            allow_untested=True,
        )
        == expected
    )


def record_toy(oracle, restored):
    """Follow the pattern of the how-to, with what a system has on N2 after the move."""
    oracle.begin(SmallCluster())
    oracle.saw("OnlineClusterResource", resource="SQL", returned=0)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2)
    oracle.saw("CaptureDelayPasses")
    there, online = {"N2": {KEY: restored}}, {"SQL": "Online"}
    oracle.saw("MoveClusterGroup", group="G", node="N2", states=online)
    oracle.saw("Observe", registry=there, exact=True)


@pytest.mark.parametrize("restored", [{}, {"Port": 1}], ids=["restores nothing", "never saves"])
def test_plugin_rejects_a_wrong_whole_key_at_once(restored):
    record_toy(CheckpointOracle([WINDOWS_OBSERVED]), {"Port": 2})

    with pytest.raises(RuleBroken):
        record_toy(CheckpointOracle([WINDOWS_OBSERVED]), restored)


def test_plugin_checks_a_history_at_the_end():
    """The stop is recorded after the start that follows it."""
    oracle = CheckpointOracle([WINDOWS_OBSERVED])
    oracle.begin(SmallCluster())
    oracle.saw("Started", resource="SQL", node="N2", at=9, registry={"N2": {KEY: {"Port": 1}}})
    oracle.saw(events.Started("SQL", "N1"), at=0)
    oracle.saw("RegSetValueEx", node="N1", key=KEY, name="Port", value=2, at=1, done=2)
    oracle.check()
    oracle.saw("Stopped", resource="SQL", node="N1", at=3)

    with pytest.raises(RuleBroken, match="SQL stops in order on N1"):
        oracle.check()


def test_comments_and_letter_case_change_nothing(tmp_path):
    shown = {"call": "Observe", "observed": {"states": {"R": "Online"}, "groups": {"G": "Online"}}}
    header, *lines = text_of(ONLINE, shown, shown).splitlines()
    path = tmp_path / "trace.jsonl"
    changed = [
        lines[0],
        "  // then",
        lines[1].replace("Online", "ONLINE"),
        lines[2].replace("Online", "online"),
    ]
    path.write_text(
        "\n".join(["# by hand", header, "\ufeff" + "\n".join(changed)]), encoding="utf-8"
    )
    trace = clusckpt.load_trace(path)

    assert [line.number for line in trace.lines] == [3, 5, 6]
    assert dump_trace(trace) == dump_trace(trace_of(ONLINE, shown, shown))


def test_notation_that_is_written_with_escapes_is_found(tmp_path):
    path = tmp_path / "trace.jsonl"
    text = text_of(ONLINE, write(2, returned="unknown"), observe("N1", 1))
    path.write_text(text.replace("unknown", "\\u0055nknown"), encoding="utf-8")

    assert outcome(path, allow_untested=True) == "conforms"


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        (write(2, done=1), '"done" without "at"'),
        (write(2, at=2, done=1), '"done" before "at"'),
        (write(2, at=2, done="soon"), "soon"),
        (stopped("N1", returned="unknown"), "a status in a line of Stopped"),
        (started("N3"), 'unknown node "N3"'),
        ({"call": "Started", "resource": "R"}, "node"),
    ],
)
def test_invalid_line_is_named(line, problem):
    with pytest.raises(UnusableInput) as raised:
        trace_of(write(2, at=0, done=1), line)

    assert raised.value.line == 3
    assert problem in raised.value.came


def test_step_rejects_a_notation():
    state = clusckpt.initial_state(trace_of().header)

    with pytest.raises(UnusableInput, match="an event of the model"):
        clusckpt.step(state, events.Started("R", "N1"))
