"""A true poll hides no fault, and a pass says what it inferred."""

import json

import msgspec
import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt_spec.formats.trace import Trace
from tests.support.messages import assert_facts
from tests.support.oracle.by_the_rules import check_by_the_rules
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.samples import TEST_DATA, matching

pytestmark = pytest.mark.usefixtures("no_slices")

DATA = TEST_DATA / "traces/polls"
LOGS = matching(DATA, "failovers-and-errors/*", "request-errors/*", "borderline/**/*.jsonl")


def checked(trace, **options):
    report = check_by_the_rules(trace, **{"strict": True, "other_readings": False} | options)
    assert not report.unreadable
    assert not report.traces[0].errors
    return report.traces[0]


@pytest.mark.long(
    keep=["*.bad*", "move-*", "rpc-error-after-move.ok", "log-ends-before-Started.ok"]
)
@pytest.mark.parametrize("path", LOGS, ids=lambda path: path.stem)
def test_stored_log(path):
    reading = "mscs-page" if path.parent.name == "mscs-page" else None
    strict, default = checked(path, reading=reading), checked(path, reading=reading, strict=False)

    if path.stem.endswith(".ok"):
        assert (strict.verdict, default.verdict) == ("conforms", "conforms")
        assert not default.assumptions
    else:
        assert strict.verdict == "violates"
        assert default.verdict == "violates" or default.assumptions


def changed(path, folder, edit):
    """Return a copy of a log. `edit` gets the header and the other lines, and changes them."""
    header, *lines = map(json.loads, path.read_text("utf-8").splitlines())
    edit(header, lines)
    (copy := folder / path.name).write_text("\n".join(map(json.dumps, [header, *lines])))
    return copy


def inferred(trace):
    return [(found.kind, found.resources, found.after, found.before) for found in trace.inferred]


@pytest.mark.parametrize(
    ("name", "wanted"),
    [
        ("failovers-and-errors/failover-between-polls.ok", [("failover", ("A",), 9, 10)]),
        ("failovers-and-errors/locked-move.ok", [("refused request", ("A",), 4, 4)]),
        ("failovers-and-errors/rpc-error-after-move.ok", [("uncertain request", ("A",), 4, 4)]),
        ("failovers-and-errors/edit-after-polled-death.ok", [("failure", ("A",), 2, 3)]),
        ("failovers-and-errors/stop-returns-5038.ok", [("failure", ("A",), 3, 4)]),
        ("advice/pending-timeout-blinds-polls", [("failure", ("A",), 4, 18)]),
        ("borderline/move-comes-back.ok", []),
        ("borderline/ignored-move.bad", []),
    ],
)
def test_a_pass_names_what_it_inferred(name, wanted):
    assert inferred(checked(DATA / f"{name}.jsonl")) == wanted


def test_a_report_prints_a_few_inferences_and_its_json_has_all():
    log = tiny_log(*(f"{n} Started A N{n % 2 + 1}" for n in range(1, 8)))

    report = check_by_the_rules(log, strict=True)

    first, *rest = str(report).splitlines()
    assert first == "conforms <trace 1> (7 events, windows-observed)"
    assert_facts(rest[0], "inferred", "line 2", "line 3", "A", "N2")
    assert sum(line.split()[0] == "inferred" for line in rest) == 4
    assert len(msgspec.to_builtins(report)["traces"][0]["inferred"]) == 6


@pytest.mark.parametrize("poll", [{"states": {"Disk": "Failed"}}, {"groups": {"G": "Failed"}}])
def test_a_failure_that_moves_no_data_is_named_once(poll):
    cluster = {"resources": [{"name": "Disk", "group": "G"}, {"name": "A", "group": "G"}]}
    polls = ({"at": at, "call": "Observe", "observed": poll} for at in (2, 3))
    log = tiny_log("1 Started A N1", *polls, "4 Stopped A N1", cluster=cluster)

    assert [(found.kind, found.before) for found in checked(log).inferred] == [("failure", 3)]


def test_a_logged_failure_is_not_inferred():
    log = tiny_log("1 online A 0", "2 FailClusterResource A", "3 poll A Failed", "9 poll A Online")

    assert (checked(log).verdict, checked(log).inferred) == ("conforms", ())


def test_a_log_that_begins_online_gets_the_line_to_add(tmp_path):
    path = DATA / "advice/log-begins-online.jsonl"
    (advice,) = (text for text in checked(path).advice if "every resource offline" in text)
    line = json.loads(advice[advice.index("{") : advice.index("}") + 1])

    fixed = changed(path, tmp_path, lambda _, lines: lines.insert(0, line))

    assert (checked(path).verdict, checked(fixed).verdict) == ("violates", "conforms")


def test_a_failed_start_that_is_polled_later_is_an_assumption():
    path = DATA / "advice/failed-start-polled-later.jsonl"
    default = checked(path, strict=False)

    assert default.verdict == "conforms"
    assert [assumption.kind for assumption in default.assumptions] == ["resource failure"]
    assert checked(path).verdict == checked(path, assume_failures=False).verdict == "violates"


def test_a_dependency_on_either_address_gets_advice_that_works(tmp_path):
    def follow_advice(header, _):
        header["cluster"]["resources"][2]["dependency_sets"] = [["IP1", "IP2"]]

    path = DATA / "advice/multi-subnet.jsonl"

    assert checked(path).verdict == "violates"
    assert_facts(" ".join(checked(path).advice), "Name", "IP1", "IP2", "dependency_sets")
    assert checked(changed(path, tmp_path, follow_advice)).verdict == "conforms"


def test_a_time_out_in_milliseconds_gets_a_warning(tmp_path):
    path = DATA / "advice/timeout-in-milliseconds.jsonl"
    in_seconds = changed(path, tmp_path, lambda header, _: header.update(pending_timeout=300))
    (warning,) = checked(path).warnings

    assert_facts(warning.text, "pending_timeout", "milliseconds")
    assert (checked(path).verdict, checked(in_seconds).verdict) == ("conforms", "violates")
    assert not checked(in_seconds).warnings


def test_an_undecided_log_with_polls_is_decided_without_them(tmp_path):
    def keep_own_lines(_, lines):
        lines[:] = [x for x in lines if x["call"].startswith(("Reg", "Sta", "Sto")) or "clock" in x]

    path = DATA / "advice/slow-capture-polled.jsonl"
    trace = checked(path, budget=0.01)

    assert trace.verdict == "undecided"
    assert_facts(" ".join(trace.advice), "application's own lines alone")
    assert checked(changed(path, tmp_path, keep_own_lines)).verdict == "violates"


@pytest.mark.parametrize("name", ["refusal-logged-as-unknown", "refused-move-logged-as-unknown"])
def test_a_refusal_with_its_true_status_excuses_nothing(name, tmp_path):
    def log_status(_, lines):
        next(line for line in lines if line.get("returned") == "unknown")["returned"] = 5960

    assert checked(changed(DATA / f"logger-mistakes/{name}.jsonl", tmp_path, log_status)).violations


def test_a_list_that_was_written_as_an_object_is_refused():
    assert check_by_the_rules(DATA / "logger-mistakes/list-from-powershell-5.jsonl").status == 2


def untimed(*lines):
    """Return a trace in the short notation, without its times."""
    trace = tiny_log(*(f"0 {line}" if isinstance(line, str) else line for line in lines))
    return Trace(trace.header, tuple(replace(line, at=None, done=None) for line in trace.lines))


@pytest.mark.parametrize(
    ("lines", "verdict"),
    [
        (["move G N2 5018", "poll G N2", "read N2 5"], "conforms"),
        (["move G N2 5018", "poll G N2", "read N2 1"], "violates"),
        (["move G N2 5018", "read N2 5"], "violates"),
        (["move G N2 1726", "read N2 5"], "conforms"),
        (["move G N2 1726", "read N2 2"], "conforms"),
        (["move G N2 1726", "read N2 1"], "violates"),
        (["move G N2 5960", "offline A 1722", "poll A Offline", "online A 5"], "conforms"),
        (["move G N2 1722", "poll G N1", "move G N2 1722", "read N2 5"], "conforms"),
    ],
)
def test_errors_in_a_trace_without_times(lines, verdict):
    assert checked(untimed("online A 0", "set N1 5", *lines)).verdict == verdict


@pytest.mark.parametrize(("shown", "verdict"), [(100, "conforms"), (400, "violates")])
def test_a_start_with_a_transport_error_takes_effect_within_the_pending_time(shown, verdict):
    polls = "10 poll A Offline", f"{shown - 1} poll A Offline", f"{shown} poll A Online"

    assert checked(tiny_log("1 online A 1722", *polls)).verdict == verdict


def polled(at, state, owner):
    return {
        "at": at,
        "call": "Observe",
        "observed": {"states": {"A": state}, "owners": {"G": owner}},
    }


@pytest.mark.parametrize(("value", "verdict"), [(5, "conforms"), (1, "violates")])
@pytest.mark.parametrize(
    "lines",
    [
        ["100 move G N2 5018", polled(110, "Failed", "N2")],
        ["100 move G N2 1722", polled(110, "Online", "N1")],
        ["100 move G N2 unknown"],
        ["900 FailClusterResource A", polled(901, "Failed", "N2")],
    ],
    ids=["error and failed start", "transport error", "no status", "logged failure"],
)
def test_a_line_that_explains_the_new_owner_leaves_no_room_for_a_failure(lines, value, verdict):
    end = polled(905 if "Fail" in lines[0] else 130, "Online", "N2"), f"910 read N2 {value}"

    assert checked(tiny_log("1 online A 0", "95 set N1 5", *lines, *end)).verdict == verdict


def test_only_a_log_unwraps_an_hresult():
    def status(returned, **header):
        line = {"call": "OnlineClusterResource", "resource": "A", "returned": returned}
        return [x.returned for x in tiny_log(line, line, line, **header).lines]

    assert status(0x8007139F) == status(0x8007139F - 2**32) == [5023] * 3
    assert status(0x80070000) == [0x80070000] * 3
    assert status(0x80090016) == [0x80090016] * 3
    assert status(0x8007139F, conform={}) == [0x8007139F] * 3


@pytest.mark.parametrize(("state", "verdict"), [("Offline", "conforms"), ("Failed", "violates")])
@pytest.mark.parametrize("header", [{}, {"conform": {"settled": True}}], ids=["log", "test"])
def test_stopping_a_failed_resource_returns_0_only_if_it_ends_offline(state, verdict, header):
    fail = {"call": "FailClusterResource", "observed": {"states": {"A": "Failed"}}}
    stop = {"call": "OfflineClusterResource", "observed": {"states": {"A": state}}}
    calls = {"call": "OnlineClusterResource"}, fail, stop
    lines = (call | {"resource": "A", "returned": 0} for call in calls)

    assert checked(tiny_log(*lines, **header)).verdict == verdict


def test_a_full_quorum_does_not_keep_a_failover_from_being_inferred():
    quorum = [
        {"at": at, "done": at, "call": "QuorumChange", "quorum": state}
        for at, state in [(30, "full"), (40, "online")]
    ]
    log = tiny_log("1 online A 0", "20 poll G N1", *quorum, "90 poll G N2")

    trace = checked(log)

    assert trace.verdict == "conforms"
    assert [found.kind for found in trace.inferred] == ["failover"]


def test_an_inference_names_the_start_that_shows_it_and_not_a_later_poll():
    log = tiny_log("2-2.3 Started A N1", "2.3 Started A N1", "2.3 poll G Offline")

    assert inferred(checked(log)) == [("failure", ("A",), 2, 3)]


@pytest.mark.parametrize(
    ("name", "verdict", "reason"),
    [
        ("failovers-and-errors/failover-between-polls.ok", "conforms", ""),
        ("borderline/ignored-move.bad", "undecided", "between-polls"),
    ],
)
def test_the_default_verdict(name, verdict, reason):
    (trace,) = clusckpt.check(DATA / f"{name}.jsonl", other_readings=False).traces

    assert (trace.verdict, trace.reason) == (verdict, reason)
