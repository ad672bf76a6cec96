"""A report says which of Microsoft's rules it tested, and which option would be stricter."""

import json
from html import unescape

import pytest

from tests.support.checking.ordinary_traces import DELAY, KEY, OFFLINE, online, only, trace_file
from tests.support.commands import run, unwrapped
from tests.support.messages import assert_facts
from tests.support.project.documents import DOCS
from tests.support.samples import TEST_DATA

DATA = TEST_DATA / "traces/broken-rules"
CORRECT = DOCS / "examples" / "seven-rules" / "correct"
FORMATS = pytest.mark.parametrize("form", ["text", "junit", "html"])


def report_of(*arguments, status=0):
    done = run("check", "--allow-untested", *arguments)
    assert done.returncode == status
    return unwrapped(unescape(done.stdout))


@FORMATS
def test_a_log_that_needs_an_assumption_gets_advice_and_no_credit(form):
    text = report_of(DATA / "no-restore.jsonl", "--format", form, status=3)

    assert_facts(text, "to decide, record", "Microsoft's rules tested: none")


def test_an_outright_pass_lists_the_rules_by_number_and_needs_no_option():
    text = report_of(CORRECT / "3-restore.jsonl")

    assert "restore (rule 3)" in text
    assert " --" not in text


def test_a_pass_says_how_rule_7_was_tested():
    text = report_of(CORRECT / "7-control-codes.jsonl")

    assert_facts(text, "control codes (rule 7)", "only through the resource's state")


def test_a_pass_under_some_readings_lists_the_rules_too():
    assert "Microsoft's rules" in report_of(DATA / "stale-copy.jsonl", "--reading", "all")


def test_a_lagging_copy_gets_a_remark_and_the_same_verdict_line():
    path = DATA / "stale-copy.jsonl"
    text = report_of("--strict", path)

    assert text.startswith(f"conforms {path} (3 events, windows-observed), but only ")
    assert_facts(text, f"write at {path}:3", "default reading allows", "--reading mscs-page")


def test_the_page_names_the_lines_of_a_lagging_copy_without_their_path():
    page = report_of("--strict", DATA / "stale-copy.jsonl", "--format", "html")

    assert "at line 4 lags behind the write at line 3;" in page


def write(value, key=KEY, node="N1"):
    return {"call": "RegSetValueEx", "node": node, "key": key, "name": "v", "value": value}


def stored(value, key=KEY):
    return {"call": "Observe", "observed": {"stored": {"R": {key: {key: {"v": value}}}}}}


NEW = "Software\\New"
ADD = {
    "call": "ClusterResourceControl",
    "resource": "R",
    "code": "CLUSCTL_RESOURCE_ADD_REGISTRY_CHECKPOINT",
    "input": NEW,
}


@pytest.mark.parametrize(
    ("lines", "lags"),
    [
        ((write(2), write(3), stored(2)), True),
        (({"call": "RegDeleteValue", "node": "N1", "key": KEY, "name": "v"}, stored(1)), True),
        ((write(2), {"call": "NodeCrash", "node": "N1"}, stored(1)), True),
        ((write(1, NEW), ADD, write(2, NEW), stored(1, NEW)), True),
        ((write(2), stored(2)), False),
        ((write(2), write(1), stored(1)), False),
        ((write(2, node="N2"), stored(1)), False),
        ((OFFLINE, write(2), stored(1)), False),
    ],
)
def test_the_remark_appears_if_the_named_reading_rejects_the_copy(tmp_path, lines, lags):
    path = trace_file(tmp_path, online(), *lines)

    assert ("--reading mscs-page" in report_of("--strict", path)) is lags
    assert run(
        "check", "--strict", "--allow-untested", "--reading", "mscs-page", path
    ).returncode == int(lags)


def test_an_overdue_copy_is_excused_by_the_assumption_and_not_by_the_reading(tmp_path):
    text = report_of(trace_file(tmp_path, online(997), write(2), DELAY, stored(1)), status=3)

    assert "allowed if R was still pending" in text
    assert "--reading" not in text


MAIL = "Software\\Contoso\\Mail"


def read(value):
    return {"call": "Observe", "observed": {"registry": {"n0": {MAIL: {"v": value}}}}}


@pytest.mark.parametrize(
    ("lines", "is_lost"),
    [
        ([read(1)], False),
        ([{"call": "CaptureDelayPasses"}, read(1)], False),
        ([read(100)], True),
        ([read(1), read(100)], True),
        ([read(100), write(1, MAIL, "n0"), read(1)], True),
    ],
)
def test_no_loss_is_claimed_that_a_later_read_refutes(tmp_path, lines, is_lost):
    *until_the_crash, _ = (DATA / "no-overwrite.jsonl").read_text("utf-8").splitlines()
    path = tmp_path / "trace.jsonl"
    path.write_text("\n".join([*until_the_crash, *map(json.dumps, lines)]), "utf-8")

    trace = only(path)

    assert trace.verdict == ("conforms" if lines[0] == read(100) else "undecided")
    assert sum("A0 lost v = 1 " in text for text in trace.advice) == int(is_lost)
