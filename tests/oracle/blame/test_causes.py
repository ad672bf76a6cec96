"""One sentence says what happened, and the rule fits it."""

import re
from pathlib import Path

import pytest
from hypothesis import seed

import clusckpt
from clusckpt.files.trace_file import parse_trace
from clusckpt.pytest_plugin import CheckpointOracle, SmallCluster
from clusckpt.stateful import CheckpointMachine, RuleBroken
from clusckpt_spec.register import RuleID, rule
from tests.support.causes import names_cause, simulated_report
from tests.support.checking.ordinary_traces import DELAY, KEY, OFFLINE, online, trace_file
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.stateful.faulty_copiers import Merges, RestoresNothing

DATA = Path(__file__).parents[2] / "data" / "causes"
RESTORE, CAPTURE = RuleID.RESTORE_BEFORE_ONLINE, RuleID.CAPTURE_ONLINE
SAVE, OVERWRITTEN = RuleID.KB_SAVE_AT_OFFLINE, RuleID.OFFLINE_OVERWRITTEN


def files(name):
    path = DATA / name
    return sorted(path.iterdir()) if path.is_dir() else [path]


def report_on(name, *options):
    return unwrapped(run("check", *files(name), *options).stdout)


def rules_of(violation):
    return violation.rule, violation.or_else and violation.or_else.rule


@pytest.mark.parametrize(
    ("name", "rules", "words"),
    [
        ("recorded/bad-no-restore", (RESTORE, CAPTURE), "N2 still has its own old tree"),
        ("recorded/bad-no-save", (RESTORE, SAVE), "so the last write before the stop was lost"),
        ("merge-report.jsonl", (RESTORE, CAPTURE), "either the restore merged the two"),
        ("leak.jsonl", (RuleID.LOCAL_REGISTRY, None), "a key outside every checkpoint"),
        ("unfinished-write.jsonl", (RESTORE, CAPTURE), "one value arrived changed"),
    ],
)
def test_recorded_fault(name, rules, words):
    (violation,) = clusckpt.check(files(name)).traces[0].violations

    assert rules_of(violation) == rules
    assert words in violation.cause


def test_a_timed_report_gives_times_and_keeps_the_lines_of_the_cause():
    trace = clusckpt.check(files("recorded/bad-no-save")).traces[0]
    lines = [line.line for line in trace.slice.lines if not line.is_implied]

    assert "the stop at line 29 (N1-A.jsonl.gz:28, 10:28:21.631 UTC)" in trace.violations[0].cause
    assert {28, 29, 64} <= {*lines}
    assert len(lines) == len({*lines})


def test_the_slice_of_a_merge_has_the_deletion_and_the_stop():
    trace = clusckpt.check(files("merge-report.jsonl")).traces[0]

    assert {8, 9, 12} <= {line.line for line in trace.slice.lines}


def test_text_and_html_say_each_thing_once_in_the_same_words():
    text, html = (report_on("merge-report.jsonl", "--format", form) for form in ("text", "html"))
    (violation,) = clusckpt.check(files("merge-report.jsonl")).traces[0].violations

    assert text.count(violation.cause) == html.count(violation.cause) == 1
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
        ({"z": 9}, (RESTORE, None), "N2 still has its own old tree: no restore"),
        ({"a": 2, "b": 3, "z": 9}, (RESTORE, None), "the restore merged the two."),
        ({"a": 1}, (CAPTURE, RESTORE), "from before line 3, so the last 2 writes before the stop"),
        ({"a": 1}, (CAPTURE, RESTORE), f"the stop at line 5 ({SAVE}) did not save it"),
        ({"a": 2}, (SAVE, RESTORE), "the stop at line 5 did not save the new tree"),
        ({"a": 1, "b": 3}, (CAPTURE, RESTORE), "the copy lacks the change of line 3"),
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
    assert violation.cause.endswith("was lost: the start did not restore the latest copy.")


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

    assert violation.cause.startswith("R ran on two nodes at once: it started on N2 at line 16")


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
    words = "N2 still has its own old tree"
    members = {"create_system": RestoresNothing, "artifacts": None}
    state, system = (
        seed(0)(type("M", (CheckpointMachine,), members))(),
        oracle.watch(RestoresNothing),
    )
    state.online("R1")
    system.online("SQL")

    with pytest.raises(RuleBroken, match=f"At step 2, {words}"):
        state.move("G1", "N2")
    with pytest.raises(RuleBroken, match=f"At step 2, {words}"):
        system.move(SmallCluster().header.cluster.groups[0].name, "N2")
    (finding,) = clusckpt.conform(RestoresNothing, seed=0).findings
    assert re.search("no restore|restore was skipped|restore merged", finding.cause)


@pytest.mark.parametrize("number", range(900_000, 900_020))
def test_the_report_on_a_simulated_fault_names_it(number):
    assert names_cause(*simulated_report(number)) == (True, True)
