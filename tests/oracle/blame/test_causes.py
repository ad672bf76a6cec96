"""One sentence says what was seen, the possible causes follow, and the rule fits them."""

import json
import re
from html import unescape
from statistics import mean
from xml.etree import ElementTree as ET

import pytest
from hypothesis import seed

import clusckpt
from clusckpt.checking.line_names import with_line_names
from clusckpt.files.traces.trace_file import parse_trace
from clusckpt.oracle.blame.wording import ROWS, TreeKind
from clusckpt.oracle.verdict import Cause, Violation
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.reporting.causes import CauseText, describe_cause
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt_spec.formats.check import LogFile
from clusckpt_spec.register import RuleID, rule
from tests.support.checking.ordinary_traces import DELAY, KEY, OFFLINE, online, trace_file
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.oracle.causes import planted_report, report_with_copies, simulated_report
from tests.support.oracle.planted_causes import CAUSES
from tests.support.samples import TEST_DATA, matching
from tests.support.stateful.faulty_copiers import Merges, RestoresNothing

DATA = TEST_DATA / "traces/fault-causes"
RECORDED = TEST_DATA / "traces/pacemaker-with-polls"
RESTORE, CAPTURE = RuleID.RESTORE_BEFORE_ONLINE, RuleID.CAPTURE_ONLINE
SAVE, OVERWRITTEN = RuleID.KB_SAVE_AT_OFFLINE, RuleID.OFFLINE_OVERWRITTEN


def files(name):
    if name.startswith("recorded/"):
        return matching(RECORDED, "header.*", f"{name.removeprefix('recorded/')}/*")
    return [DATA / name]


def report_on(name, *options):
    return unwrapped(run("check", *files(name), *options).stdout)


def rules_of(violation):
    return violation.rule, violation.or_else and violation.or_else.rule


@pytest.mark.parametrize(
    ("name", "rules", "words"),
    [
        ("recorded/no-restore.bad", (RESTORE, CAPTURE), "N2 lacks the expected tree"),
        ("recorded/no-save.bad", (SAVE, RESTORE), "so one write was lost"),
        ("merge-report.jsonl", (RESTORE, CAPTURE), "the restore merged the copy into"),
        ("leak.jsonl", (RuleID.LOCAL_REGISTRY, None), "a key outside every checkpoint"),
        ("unfinished-write.jsonl", (RESTORE, CAPTURE), "one value arrived changed"),
    ],
)
def test_recorded_fault(name, rules, words):
    (violation,) = clusckpt.check(files(name)).traces[0].violations

    assert rules_of(violation) == rules
    assert words in violation.cause


def test_a_timed_report_gives_times_and_keeps_the_lines_of_the_cause():
    trace = clusckpt.check(files("recorded/no-save.bad")).traces[0]
    lines = [line.line for line in trace.slice.lines if not line.is_implied]

    assert "the stop at N1-A.jsonl.gz:28 (10:28:21.631 UTC)" in trace.violations[0].cause
    first = {file.path.rpartition("/")[2]: file.first_line - 1 for file in trace.files}
    stop, start = first["N1-A.jsonl.gz"] + 28, first["N2-A.jsonl.gz"] + 1
    assert {stop - 1, stop, start} <= {*lines}
    assert len(lines) == len({*lines})


def test_the_slice_of_a_merge_has_the_deletion_and_the_stop():
    trace = clusckpt.check(files("merge-report.jsonl")).traces[0]

    assert {8, 9, 12} <= {line.line for line in trace.slice.lines}


def test_text_and_html_say_each_thing_once_in_the_same_words():
    text, html = (report_on("merge-report.jsonl", "--format", form) for form in ("text", "html"))
    (violation,) = clusckpt.check(files("merge-report.jsonl")).traces[0].violations
    html = html.partition("<dt>seen</dt>")[0]  # The other readings follow, with their own causes.

    *sentences, advice = violation.cause.split("\n")
    assert {(text.count(words), html.count(words)) for words in sentences} == {(1, 1)}
    assert advice in text
    assert advice in unescape(html)
    assert text.partition(" slice ")[0].count(violation.got) == 1
    assert all(f" {word} " in text and f">{word}</dt>" in html for word in ("got", "allowed"))


def test_a_write_that_never_returned_is_among_the_allowed_values():
    text = report_on("unfinished-write.jsonl")

    assert re.findall(r"(?:allowed|or) \S+ on N2: Port = (\d+)", text) == ["1", "1500", "1600"]
    assert "no line wrote Port = 7" in text
    assert "twice" not in text


def test_a_log_whose_writes_all_have_two_lines_gets_no_advice_to_log_them_twice(tmp_path):
    lines = (DATA / "unfinished-write.jsonl").read_text().splitlines(keepends=True)
    (tmp_path / "log.jsonl").write_text("".join(x for x in lines if '"a2"' not in x))

    (warning,) = clusckpt.check(tmp_path / "log.jsonl").traces[0].warnings

    assert warning.kind == "no write"
    assert_facts(warning.text, "Port = 7", "header")
    assert "twice" not in warning.text


def test_a_pass_mentions_what_was_lost():
    assert "Seal = REG_BINARY 00ff" in report_on("binary-printed-as-python.jsonl")
    assert "Software\\Acme lost 11 writes" in report_on("crash-loses-everything.jsonl")


@pytest.mark.parametrize("name", [RuleID.LOCAL_REGISTRY, RuleID.MOVE_GROUP, RESTORE])
def test_only_the_words_of_a_source_are_in_quotation_marks(name):
    text = unwrapped(run("rules", name).stdout)

    assert (f"“{rule(name).sentence}”" in text) is (name is RESTORE)
    assert ("(our inference)" in text) is (name is RuleID.LOCAL_REGISTRY)


def write(name, value, node="N1"):
    return {"call": "RegSetValueEx", "node": node, "key": KEY, "name": name, "value": value}


def shows(line, node, values):
    seen = {"states": {"R": "Online"}, "registry": {node: {KEY: values}}, "exact": True}
    return line | {"observed": seen}


MOVE = {"call": "MoveClusterGroup", "group": "G", "node": "N2", "returned": 0}
WRITES = [online(), write("a", 2), write("b", 3)]
START = {"N1": {KEY: {"a": 1}}, "N2": {KEY: {"z": 9}}}


@pytest.mark.parametrize(
    ("values", "rules", "words"),
    [
        ({"z": 9}, (RESTORE, None), "its own old tree.\nthe restore was skipped"),
        ({"a": 2, "b": 3, "z": 9}, (RESTORE, None), "the restore merged the copy into"),
        ({"a": 1}, (CAPTURE, RESTORE), "from before line 3, so 2 writes were lost."),
        ({"a": 1}, (CAPTURE, RESTORE), f"nor saved at the stop ({CAPTURE}, {SAVE})"),
        ({"a": 2}, (SAVE, RESTORE), "the stop at line 5 did not save the new tree"),
        ({"a": 1, "b": 3}, (CAPTURE, RESTORE), "N2 lacks the change of line 3"),
        ({"a": 7, "b": 3}, (CAPTURE, RESTORE), "one value arrived changed"),
        ({"a": 2, "b": 3, "c": 4}, (CAPTURE, RESTORE), "one value appeared"),
        ({"b": 3}, (CAPTURE, RESTORE), "one value did not arrive"),
    ],
)
def test_the_whole_tree_shows_the_cause(values, rules, words, tmp_path):
    path = trace_file(tmp_path, *WRITES, shows(MOVE, "N2", values), registry=START)

    (violation,) = clusckpt.check(path).traces[0].violations

    assert rules_of(violation) == rules
    assert words in violation.cause


@pytest.mark.parametrize(("seconds", "blamed"), [(1, SAVE), (100, CAPTURE)])
def test_a_capture_is_cleared_if_it_was_not_due(seconds, blamed, tmp_path):
    lines = [line | {"at": at} for at, line in enumerate(WRITES)]
    last = shows(MOVE, "N2", {"a": 2}) | {"at": 2 + seconds}

    path = trace_file(tmp_path, *lines, last, registry=START)

    assert rules_of(clusckpt.check(path).traces[0].violations[0]) == (blamed, RESTORE)


def test_a_right_stored_copy_leaves_only_the_restore(tmp_path):
    last = shows(MOVE, "N2", {"a": 2})
    last["observed"]["stored"] = {"R": {KEY: {KEY: {"a": 2, "b": 3}}}}

    path = trace_file(tmp_path, *WRITES, last, registry=START)
    (violation,) = clusckpt.check(path).traces[0].violations

    assert rules_of(violation) == (RESTORE, None)
    assert violation.cause.split("\n")[1:] == [
        f"the start did not restore the latest copy ({RESTORE})"
    ]


@pytest.mark.parametrize("state", ["Offline", "OnlinePending", "OfflinePending", "Failed"])
@pytest.mark.parametrize("before", [[], [write("a", 2), DELAY], [MOVE], [OFFLINE, online()]])
def test_a_wrong_state_is_not_reported_under_a_rule_about_data(before, state, tmp_path):
    poll = {"call": "Observe", "observed": {"states": {"R": "Online"}}}
    wrong = {"call": "Observe", "observed": {"states": {"R": state}}}

    path = trace_file(tmp_path, online(), *before, poll, wrong)
    (violation,) = clusckpt.check(path, assume_failures=False).traces[0].violations

    assert violation.rule in {RuleID.ONLINE_STATES, RuleID.MOVE_GROUP}
    assert "rule out the observed state of R" in violation.cause


def test_two_nodes_at_once_are_named_although_a_poll_is_rejected_first(tmp_path):
    def poll(at, node):
        seen = {"states": {"R": "Online"}, "owners": {"G": node}}
        return {"at": at, "call": "Observe", "observed": seen}

    def line(at, call, node):
        return {"at": at, "call": call, "node": node, "resource": "R"}

    path = trace_file(
        tmp_path,
        line(1, "Started", "N1"),
        *(poll(at, "N1" if at < 100 else "N2") for at in range(10, 400, 30)),
        line(400, "Started", "N2"),
        line(410, "Stopped", "N1"),
    )
    (violation,) = clusckpt.check(path).traces[0].violations

    assert "R stops on N1, although it started on N2 at line 16" in violation.cause
    assert "on two nodes at once" in violation.cause


@pytest.fixture
def oracle():
    created = CheckpointOracle(strict=True)
    yield created
    created.close()


@pytest.mark.parametrize("expected", [RESTORE, CAPTURE])
def test_breaks_accepts_a_suspect_that_the_cause_has_cleared(oracle, expected, tmp_path):
    text = trace_file(tmp_path, registry=START).read_text()
    oracle.begin(parse_trace(text, "header").header)
    seen = {"N2": {KEY: {"a": 2, "z": 9}}}

    with oracle.breaks(expected):
        oracle.saw("OnlineClusterResource", resource="R", states={"R": "Online"})
        oracle.saw("RegSetValueEx", node="N1", key=KEY, name="a", value=2)
        oracle.saw("MoveClusterGroup", group="G", node="N2", states={"R": "Online"}, registry=seen)

    assert rules_of(oracle.judgement.deciding_report.violation) == (RESTORE, None)


def test_breaks_rejects_a_rule_that_is_no_suspect(oracle):
    system = oracle.watch(Merges)
    system.set_value("N1", "Software\\Acme", "Debug", 1)

    with pytest.raises(RuleBroken, match="made while SQL was offline"), oracle.breaks(CAPTURE):
        system.online("SQL")


def test_every_route_gives_the_cause(oracle):
    members = {"create_system": RestoresNothing, "artifacts": None}
    state, system = (
        seed(0)(type("M", (CheckpointMachine,), members))(),
        oracle.watch(RestoresNothing),
    )
    state.online("R1")
    system.online("SQL")

    with pytest.raises(RuleBroken, match="At step 2, N2 still has its own old tree"):
        state.move("G1", "N2")
    with pytest.raises(RuleBroken, match="At step 2, N2 lacks the expected tree"):
        system.move(SmallCluster().header.cluster.groups[0].name, "N2")
    (finding,) = clusckpt.conform(RestoresNothing, seed=0).findings
    assert re.search("no restore|restore was skipped|restore merged", finding.cause)


@pytest.mark.long(keep=["90000?"])
@pytest.mark.parametrize("number", range(900_000, 900_020))
def test_the_report_on_a_simulated_fault_lists_it(number):
    assert simulated_report(number).lists_cause


@pytest.mark.long
@pytest.mark.parametrize(("first", "rounds"), [(1446, 2), (1400, 9), (2800, 9)])
def test_the_report_on_each_planted_fault_lists_it_and_says_nothing_false(first, rounds):
    outcomes = [*filter(None, map(planted_report, range(first, first + rounds * len(CAUSES))))]

    assert {outcome.fault for outcome in outcomes} == CAUSES.keys()
    assert [outcome for outcome in outcomes if not (outcome.lists_cause and outcome.is_true)] == []
    assert max(len(outcome.text.split("\n")[0].split()) for outcome in outcomes) <= 25
    assert mean(len(outcome.causes) for outcome in outcomes) <= 2.5


@pytest.mark.long(keep=["range(5, 18)"])
@pytest.mark.parametrize("seeds", [range(5, 18), range(18, 100)], ids=str)
def test_no_sentence_or_cause_contradicts_a_line_that_shows_a_part_of_a_copy(seeds):
    reports = {number: found for number in seeds if (found := report_with_copies(number))}
    texts = "\n".join(text for text, _ in reports.values())

    assert {number: refuted for number, (_, refuted) in reports.items() if refuted} == {}
    assert_facts(texts, "lost that change later", "has no subkey Sub")


def test_a_change_that_a_line_showed_in_the_copy_was_lost_later_and_not_missed():
    (violation,) = (
        clusckpt.check(DATA.with_name("violation-diagrams") / "later-loss.jsonl")
        .traces[0]
        .violations
    )

    assert_facts(violation.cause, "At line 5", "had v1 = 2 at line 4", "lost that change later")
    assert "missed" not in violation.cause


def test_a_copy_without_one_subkey_is_not_called_missing():
    path = DATA.with_name("violation-diagrams") / "missing-subkey.jsonl"

    seen, causes = CauseText.of(clusckpt.check(path).traces[0].violations[0].cause)

    assert "the stored copy has no subkey Logs" in seen
    assert CAPTURE in causes[0]


@pytest.mark.parametrize("number", [2834, 2924])
def test_a_partial_restore_and_any_wrong_restore_are_one_cause(number):
    (cause,) = [cause for cause in planted_report(number).causes if "restore" in cause]

    assert "missing, wrong or late" in cause
    assert "skipped a part" in cause


@pytest.mark.parametrize("kind", TreeKind)
def test_each_kind_of_tree_has_a_row(kind):
    assert ROWS[kind].seen


def test_only_missing_values_are_not_called_a_mix(tmp_path):
    lines = [online(), write("b", 2), write("c", 3), shows(MOVE, "N2", {"a": 1, "c": 3})]

    (violation,) = clusckpt.check(trace_file(tmp_path, *lines, registry=START)).traces[0].violations

    assert violation.cause.startswith("At line 5, N2 lacks the change of line 3,")


def test_a_write_that_may_be_another_instances_has_both_causes():
    text = report_on("write-of-the-other-instance.jsonl", "--strict")

    assert text.startswith("violates CKPT-MOVE-GROUP ")
    assert_facts(text, "data of A is written on N2", "A still ran on N2", "B wrote it", "pending")
    assert rule(CAPTURE).sentence not in text


@pytest.mark.parametrize(
    ("name", "change"), [("crash", "NodeCrash"), ("provider", "OfflineClusterResource")]
)
def test_the_last_change_can_be_a_crash_or_a_request_to_a_dependency(name, change):
    text = report_on(f"last-change-{name}.bad.jsonl", "--strict")

    assert f"the last change before was {change} at line 3." in text


def test_one_trace_gives_one_report_in_every_notation(tmp_path):
    by_name = (DATA / "add-by-name.bad.jsonl").read_text()
    header, *lines = map(json.loads, by_name.splitlines())
    root = lines[0].pop("input")
    lines[0] |= {"input_bytes": f"{root}\0".encode("utf-16-le").hex(), "returned": "ERROR_SUCCESS"}
    as_bytes = "\n".join(map(json.dumps, [header, *lines]))
    path, reports = tmp_path / "trace.jsonl", set()

    for text in (by_name, (DATA / "add-by-number.bad.jsonl").read_text(), as_bytes):
        path.write_text(text)
        reports.add(run("check", "--strict", path).stdout)

    (report,) = reports
    assert "N2 still has its own old tree." in report


@pytest.mark.parametrize("form", ["text", "html", "junit"])
def test_a_line_of_several_files_has_only_its_file_and_its_number_there(form):
    text = report_on("recorded/no-save.bad", "--format", form)

    assert "N2-A.jsonl.gz:1 is allowed if N1 crashed after Stopped (N1-A.jsonl.gz:28)" in text
    assert not re.findall(r"\blines? \d+", text)


def test_files_with_one_name_keep_their_folders_and_quoted_data_stays():
    logs = LogFile("N1/app.log", 1, 3), LogFile("N2/app.log", 4, 9)
    message = "after line 5, Software\\Prod line 2 has 'at line 2'"

    assert with_line_names(message, logs) == message.replace("line 5", "N2/app.log:2")


def test_the_banner_of_a_page_names_both_rules():
    html = report_on("merge-report.jsonl", "--format", "html")

    assert re.search(f"Violates {RESTORE} at line \\d+, or {CAPTURE} <bdi", html)


def test_a_name_cannot_reorder_or_break_a_junit_message(tmp_path):
    name = "a\u202e\x85b"
    path = trace_file(tmp_path, online(), write(name, 2), shows(MOVE, "N2", {name: 7}))

    suite = ET.fromstring(run("check", path, "--format", "junit").stdout)  # noqa: S314 - our own

    assert "a\\u202e\\u0085b" in suite.find(".//failure").get("message")


def test_a_line_break_in_a_name_does_not_forge_a_cause():
    cause = Cause("At {line}, {name} is wrong.", {"line": "2", "name": "a\nthe disk is broken"})

    text = describe_cause(Violation(2, "Observe", "", (), RESTORE, cause=cause), str)

    assert CauseText.of(text).causes == ()
