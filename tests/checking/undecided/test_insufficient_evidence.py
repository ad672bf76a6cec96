"""With default settings, a log passes only if it shows that the rules were kept."""

import io
import json
from xml.etree import ElementTree as ET

import pytest
from msgspec import structs

import clusckpt
from clusckpt.checking import read_trace
from clusckpt.explain.traces import MAX_LINES
from clusckpt.files.traces.logs import Log
from clusckpt.files.traces.trace_file import dump_trace, parse_trace
from clusckpt_spec.formats.trace import Trace
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.oracle.histories.tiny_logs import tiny_log
from tests.support.project.documents import DOCS
from tests.support.samples import TEST_DATA, matching

DATA = TEST_DATA / "traces/insufficient-evidence"
EXAMPLES = DOCS / "examples" / "seven-rules"
KEY = "Software\\Acme"
VERDICTS = {0: "conforms", 1: "violates", 3: "undecided"}

ASSUMED = "unless the cluster was slow"
UNDATED = "died or failed well before the first line that shows that"
UNTESTED = "none of Microsoft's rules 2 to 7 is tested"
BETWEEN_POLLS = "between two polls"
IDLE = "of the alternative"
IDLE_LOGS = "idle-a.bad", "idle-failback.bad", "idle-a.ok", "idle-first-copy.ok"
UNDECIDED = {
    "assume-a.bad": ASSUMED,
    "assume-missing.bad": "an event that the log omits",
    "assume-slow-start.ok": ASSUMED,
    "broken/2-offline-change": ASSUMED,
    "broken/3-restore": ASSUMED,
    "broken/6-shared-key": ASSUMED,
    "inferred-a.bad": UNDATED,
    "dead-sync": UNDATED,
    "untested-a.bad": UNTESTED,
    "untested-b.bad": UNTESTED,
    "omitted-offline.ok": UNTESTED,
    "untested-d.bad": "every write is outside the checkpoints",
    "transition-a.bad": "no line excuses that",
    "omitted-a.bad": 'leaves out "Host"',
    "omitted-b.bad": 'leaves out "Size"',
    "omitted-partial.ok": 'leaves out "Pid"',
    "unseen-a.ok": BETWEEN_POLLS,
    "unseen-a.bad": BETWEEN_POLLS,
    **dict.fromkeys([*IDLE_LOGS, "idle-move.ok", "idle-once.ok"], IDLE),
}
"""The logs that are undecided by default, each with words from its reason."""

PASSING = [
    *sorted(
        {path.stem for path in matching(DATA, "*.ok.jsonl")} - {*UNDECIDED, "a13.ok", "a26.ok"}
    ),
    *sorted(f"correct/{path.stem}" for path in matching(EXAMPLES, "correct/*.jsonl")),
]

WITH_FAILURE = {"assume-failed-start.ok": "violates", "inferred-a.ok": "undecided"}
"""The verdicts of `replay` on the passing logs with a failure, because it never assumes one."""


def files(name):
    if (DATA / name).is_dir():
        return [DATA / name / f"{part}.jsonl" for part in ("header", "N1", "N2")]
    return [(EXAMPLES if "/" in name else DATA) / f"{name}.jsonl"]


def replayed(name):
    trace = read_trace([*map(Log, files(name))])
    return clusckpt.replay(trace.header, [*trace.lines], clusckpt.WINDOWS_OBSERVED_RULES)


def status_of(name, *, strict=False, reading=None):
    """Return the status of the command, which must agree with `clusckpt.check`."""
    flags = ["--strict"] * strict + (["--reading", reading] if reading else [])
    done = run("check", *files(name), *flags)
    report = clusckpt.check(files(name), strict=strict, reading=reading, other_readings=False)

    assert (done.returncode, done.stderr) == (report.status, "")
    assert done.stdout.split()[0] == report.traces[0].verdict == VERDICTS[report.status]
    return report.status


@pytest.mark.long(keep=["*.bad*", "broken/2-offline-change", "omitted-*", "broken/3-restore"])
@pytest.mark.parametrize("name", UNDECIDED)
def test_a_log_that_shows_too_little_is_undecided(name):
    assert (status_of(name), replayed(name).kind) == (3, "undecided")


@pytest.mark.long(keep=["*.bad*", "broken/2-offline-change", "omitted-*", "idle-once.ok"])
@pytest.mark.parametrize("name", UNDECIDED)
def test_no_format_shows_an_undecided_log_as_a_pass(name):
    arguments = "check", *files(name), "--reading", "windows-observed", "--format"
    junit, page = run(*arguments, "junit"), run(*arguments, "html")
    (case,) = ET.fromstring(junit.stdout).iter("testcase")  # noqa: S314 - our own

    assert (junit.returncode, page.returncode) == (3, 3)
    assert [part.tag for part in case if part.tag != "system-out"] == ["error"]
    assert UNDECIDED[name] in case.find("error").get("message")
    assert "Undecided: " in page.stdout
    assert "Conforms" not in page.stdout


@pytest.mark.long(keep=["correct/4-deletion", "correct/*"])
@pytest.mark.parametrize("name", PASSING)
def test_other_correct_logs_pass(name):
    assert (status_of(name), replayed(name).kind) == (0, WITH_FAILURE.get(name, "conforms"))


@pytest.mark.long(keep=["*.bad*", "idle-first-copy.ok-3"])
@pytest.mark.parametrize(
    ("name", "status"),
    [
        *((name, 1) for name in ("assume-a.bad", "unseen-a.ok", "unseen-a.bad")),
        *((name, 3) for name in (*IDLE_LOGS, "untested-b.bad", "omitted-a.bad")),
    ],
)
def test_strict_mode_rejects_only_an_assumption_or_an_unseen_failure(name, status):
    assert status_of(name, strict=True) == status


@pytest.mark.parametrize(
    ("name", "reading", "strict"),
    [("a13.ok", "a13-caller-view", False), ("a26.ok", "a26-all-or-nothing", True)],
)
def test_a_correct_log_is_no_violation_of_its_own_reading(name, reading, strict):
    assert status_of(name, strict=strict, reading=DATA / f"{reading}.toml") in {0, 3}


@pytest.mark.parametrize(
    "log",
    [
        "1 Started A N1, 2 Stopped A N1, 3 set N1 5, 9 Started A N2 1",
        "1 Started A N1, 2 Started B N2, 5 NodeCrash N2, 6 set N1 5, 20 Started B N1 2",
    ],
    ids=["after a stop", "to another instance"],
)
def test_some_losses_do_not_count(log):
    assert clusckpt.check(tiny_log(*log.split(", ")), other_readings=False).status == 0


def test_a_write_that_a_concurrent_one_replaces_is_not_lost():
    slow = {"call": "RegSetValueEx", "node": "N1", "key": KEY, "name": "X", "value": 2}
    slow |= {"at": 2, "done": 9, "observed": {"registry": {"N1": {KEY: {"X": 3}}}}}
    log = tiny_log("1 online A 0", slow, "3-4 set N1 3")

    assert clusckpt.check(log, other_readings=False).traces[0].reason == "nothing-tested"


def test_a_read_may_leave_out_a_deleted_subkey_that_was_written_just_before_a_crash():
    key = f"{KEY}\\Sub"
    deletion = {"call": "RegDeleteTree", "node": "N1", "key": key, "at": 3}
    again = deletion | {"call": "RegSetValueEx", "name": "v", "value": 2, "at": 100}
    lines = "1 Started A N1", "2 set N1 5", deletion, again, "101 NodeCrash N1"
    log = tiny_log(*lines, "110 Started A N2 5", registry={"N1": {key: {"v": 1}}})

    assert clusckpt.check(log, other_readings=False).status == 0


# Following the advice


def lines_of(name):
    """Return the lines of a log by their numbers. A new line can go between, such as at 4.5."""
    return dict(enumerate(map(json.loads, files(name)[0].read_text("utf-8").splitlines()), 1))


def trace_of(lines):
    return parse_trace("\n".join(json.dumps(lines[number]) for number in sorted(lines)), "log")


def verdict_after(name, advice, changes, **options):
    """Check that the first line of a report has some advice, and return the verdict after it."""
    lines = lines_of(name)
    for number, fields in changes.items():
        line = lines.get(number, {})
        seen = line.get("observed", {}) | fields.get("observed", {})
        lines[number] = line | fields | ({"observed": seen} if seen else {})

    assert advice in unwrapped(run("check", *files(name)).stdout).partition(" rules tested")[0]
    return clusckpt.check(trace_of(lines), other_readings=False, **options).traces[0].verdict


def observed(**fields):
    return {"observed": fields}


def read(node, port, **times):
    seen = observed(registry={node: {KEY: {"Port": port}}}, whole_tree=True)
    return {"call": "Observe", **seen, **times}


def write(node, port, **times):
    fields = {"node": node, "key": KEY, "name": "Port", "value": port}
    return {"call": "RegSetValueEx", **fields, **times}


def move(node, **times):
    return {"call": "MoveClusterGroup", "group": "G", "node": node, "returned": 0, **times}


def at(second):
    return {"at": second, "done": second + 0.2}


IS_ONLINE = observed(states={"App": "Online"})
KEPT_OR_LOST = pytest.mark.parametrize(("is_kept", "verdict"), [(1, "conforms"), (0, "violates")])


def test_the_states_turn_an_assumption_into_a_violation():
    changes = dict.fromkeys(range(2, 6), IS_ONLINE)
    advice = "record the state of App after lines 2-5"

    assert verdict_after("assume-a.bad", advice, changes) == "violates"


def test_the_states_of_a_slow_start_turn_an_assumption_into_a_pass():
    changes = dict.fromkeys([2, 3], observed(states={"App": "OnlinePending"}))
    changes |= dict.fromkeys([5, 6, 7], IS_ONLINE)
    advice = "record the state of App after lines 2-3, 5-7"

    assert verdict_after("assume-slow-start.ok", advice, changes) == "conforms"


def test_a_poll_after_the_capture_delay_decides_an_undated_failure():
    poll = {"call": "Observe", **at(600), **observed(states={"App": "Online"}, owners={"G": "N1"})}
    advice = "read the key on that node"

    assert verdict_after("inferred-a.bad", advice, {4.5: poll}, strict=True) == "violates"


@pytest.mark.parametrize(("second", "status"), [(55, 0), (70, 3)])
def test_a_poll_must_show_a_failure_within_the_capture_delay(second, status):
    """The group is only polled, so the write at 30 may be lost until 30 + 30."""
    log = tiny_log(
        *("1 online A 0", "2 set N1 5", "10 move G N2 0", "20 read N2 5", "30 set N2 6"),
        *(f"{second} poll A Online N1", f"{second + 1} read N1 5"),
    )
    header = structs.replace(log.header, capture_delay=30, pending_timeout=10)

    assert clusckpt.check(Trace(header, log.lines), other_readings=False).status == status


@pytest.mark.parametrize(("second", "verdict"), [(4, "conforms"), (3500, "violates")])
def test_the_time_of_a_failure_decides_whether_it_explains_a_loss(second, verdict):
    """The log also has a write that survives, because a loss alone shows nothing."""
    failure = {"call": "FailClusterResource", "resource": "App", "returned": 0, **at(second)}
    later = write("N2", 3, **at(3700)), move("N1", **at(3800)), read("N1", 3, **at(3900))
    changes = {4.5: failure, **dict(enumerate(later, 7))}

    assert (
        verdict_after("inferred-a.bad", "Died or FailClusterResource", changes, strict=True)
        == verdict
    )


@KEPT_OR_LOST
def test_a_write_a_move_and_a_read_decide_an_empty_log(is_kept, verdict):
    start = {"call": "OnlineClusterResource", "resource": "App", "returned": 0}
    lines = start, write("N1", 2), move("N2"), read("N2", 2 if is_kept else 1)
    advice = "record a write of a value that no node has had, a move, and then a read"

    assert verdict_after("untested-a.bad", advice, dict(enumerate(lines, 2))) == verdict


@KEPT_OR_LOST
def test_a_read_decides_a_log_without_one(is_kept, verdict):
    changes = {6: read("N2", 2 if is_kept else 1, **at(13))}

    assert verdict_after("untested-b.bad", "then a read of the key", changes) == verdict


@KEPT_OR_LOST
def test_a_checkpoint_decides_a_log_that_writes_elsewhere(is_kept, verdict):
    key, header = f"{KEY} Inc", lines_of("untested-d.bad")[1]
    header["cluster"]["resources"][0]["registry_checkpoints"].append({"key": key})
    header["registry"]["N1"][key] = {}
    changes = {1: header, 5: observed(registry={"N2": {key: {"Port": 2} if is_kept else {}}})}

    assert verdict_after("untested-d.bad", "a checkpoint for your key", changes) == verdict


def test_a_write_while_online_decides_a_log_with_only_a_loss():
    lost = "1 Started A N1 1", "2 set N1 5", "3 NodeCrash N1", "9 Started A N2 1"
    survivor = "10 set N2 6", "11 Stopped A N2", "20 Started A N1 6"

    report = clusckpt.check(tiny_log(*lost), other_readings=False)

    assert "write while the resource is known to be online" in " ".join(str(report).split())
    assert clusckpt.check(tiny_log(*lost, *survivor), other_readings=False).passed


@pytest.mark.parametrize(
    ("name", "flags", "verdict"),
    [
        ("omitted-a.bad", {"whole_tree": True}, "violates"),
        ("omitted-b.bad", {"whole_tree": True}, "violates"),
        ("omitted-partial.ok", {"exact": False}, "conforms"),
    ],
)
def test_a_flag_decides_an_ambiguous_read(name, flags, verdict):
    changes = {max(lines_of(name)): observed(**flags)}

    assert verdict_after(name, json.dumps(flags).strip("{}"), changes) == verdict


@pytest.mark.parametrize(
    ("name", "verdict"), [("omitted-b.bad", "conforms"), ("omitted-a.bad", "undecided")]
)
def test_a_read_that_is_no_whole_tree_may_omit_only_subkeys(name, verdict):
    changes = {max(lines_of(name)): observed(whole_tree=False)}

    assert verdict_after(name, "leaves out", changes) == verdict


@pytest.mark.parametrize(("restarts", "verdict"), [(True, "conforms"), (False, "violates")])
def test_started_and_stopped_decide_what_happened_between_polls(restarts, verdict):
    """The log also has a write that survives, because a loss alone shows nothing."""

    def line(call, node, second):
        return {"call": call, "resource": "App", "node": node, "at": second}

    changes = {2.5: line("Started", "N1", 1.1)}
    changes |= {4.5: line("Started", "N1", 20)} if restarts else {}
    changes |= {7.3: line("Stopped", "N1", 70.05), 7.6: line("Started", "N2", 70.15)}
    changes |= {6.5: write("N1", 3, **at(65)), 9: read("N2", 3, **at(72))}

    assert verdict_after("unseen-a.ok", "log Started and Stopped for group G", changes) == verdict


@pytest.mark.parametrize(("name", "flag"), [("partial.ok", "exact"), ("b.bad", "whole_tree")])
def test_a_saved_trace_keeps_that_a_read_is_partial(name, flag):
    lines = lines_of(f"omitted-{name}")
    lines[max(lines)]["observed"][flag] = False
    trace = trace_of(lines)
    text = dump_trace(trace)

    assert json.loads(text.splitlines()[-1])["observed"][flag] is False
    assert text.count("false") == 1
    assert parse_trace(text, "saved") == trace
    assert clusckpt.check(parse_trace(text, "saved"), other_readings=False).passed


# The rest of the report


def test_an_undecided_violation_keeps_its_causes_and_its_slice(tmp_path):
    done = run("check", *files("unseen-a.ok"), "--slice", tmp_path)
    (report,) = clusckpt.check(files("unseen-a.ok"), other_readings=False).traces
    (saved,) = tmp_path.glob("*.jsonl")
    rule = "CKPT-RESTORE-BEFORE-ONLINE"

    assert done.returncode == 3
    assert_facts(done.stdout, f"may violate {rule}", "  causes ", "  slice ")
    assert [(found.rule, found.line) for found in report.violations] == [(rule, 6)]
    assert clusckpt.check(saved, strict=True, other_readings=False).status == 1


def test_an_undecided_pass_keeps_the_cause_that_would_allow_it():
    text = unwrapped(run("check", *files("assume-a.bad")).stdout)

    assert "allowed if App was still pending after line 4" in text


@pytest.mark.parametrize("name", ["inferred-a.bad", "transition-a.bad", "omitted-a.bad"])
def test_an_undecided_pass_keeps_its_tested_rules(name):
    (report,) = clusckpt.check(files(name), other_readings=False).traces

    assert "CKPT-RESTORE-BEFORE-ONLINE" in report.rests_on.rules
    assert "Microsoft's rules tested: restore (rule 3)" in run("check", *files(name)).stdout


@pytest.mark.parametrize(
    ("name", "status", "line"),
    [("transition-a.bad", 3, 3), ("unseen-a.ok", 3, 4), ("offline-loss-100", 0, 105)],
)
def test_a_lost_setting_is_diagnosed(name, status, line):
    done = run("check", *files(name), "--diagnose")

    assert done.returncode == status
    assert_facts(done.stdout, "The affected setting is Port", f"Line {line}: Port is set")


@pytest.fixture(params=[[], ["Port is lost after a failover"]], ids=["alone", "described"])
def description(request, monkeypatch):
    monkeypatch.setattr("sys.stdin", io.StringIO())
    return request.param


def test_explain_names_its_limit_of_lines(description, monkeypatch):
    """The loss is at line 106. The search ends sooner than usual, to save time."""
    monkeypatch.setattr("clusckpt.explain.traces.MAX_LINES", 50)
    monkeypatch.setattr("clusckpt.explain.traces.incident_in_trace.__defaults__", (50,))
    done = run("explain", *description, "--file", *files("offline-loss-100"))

    assert MAX_LINES == 10_000
    assert "first 50 lines" in unwrapped(done.stdout + done.stderr)


def test_explain_says_that_a_loss_may_need_a_missing_event(description):
    done = run("explain", *description, "--file", *files("assume-missing.bad"))

    assert_facts(unwrapped(done.stdout + done.stderr), '"missing"', "undecided")


def test_export_says_that_a_log_omits_events():
    done = run("export", TEST_DATA / "cluster-output/exports/logs/events.xml", "--to", "trace")

    assert done.returncode == 0
    assert_facts(unwrapped(done.stderr), "omit", "undecided", '"missing"')
