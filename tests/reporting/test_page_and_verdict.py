"""A trace's HTML report shows the result of `check`, and marks only true losses."""

import html
import json
import re
from dataclasses import replace
from pathlib import Path
from random import Random
from unittest.mock import patch

import pytest

from tests.support.commands import run, unwrapped
from tests.support.pages.browsing import HtmlReader
from tests.support.samples import TEST_DATA, matching, seeded_sample
from tests.support.simulation.runs import LAYOUTS, UNSHARED_LAYOUTS, Run, Settings

REPOSITORY = Path(__file__).parents[2]
PACEMAKER = "docs/examples/pacemaker/traces"
SAMPLES = ("docs/examples", "tests/data", "tools/clusckpt/data/incidents")


ROW = re.compile(
    r"(?s)<tr id=[^>]*><th[^>]*>[^<]*<bdi>(?:line \d+ and )?line (\d+)</bdi>"
    r'(.*?</tr>(?:\s*<tr class="across violating">.*?</tr>)?)'
)
"""A row, with the one below it that describes its violation."""


def page_of(*arguments):
    return run("check", *arguments, "--format", "html").stdout


def marked_steps(page):
    """Return the line, the verb and the rule of each step of the timeline that has a violation."""
    labels = (
        step["aria-label"] for step in HtmlReader(page).with_class("violating") if step.get("role")
    )
    pattern = r"(?s)Step \d+, line (\d+).*\. (Violates|May violate) (CKPT-\S+)"
    steps = [re.fullmatch(pattern, label).groups() for label in labels]
    rows = [
        (line, re.search(r"✖ (violates|may violate) (CKPT-[\w-]+)", row))
        for line, row in rows_in(page)
    ]
    return steps + [(line, mark[1].capitalize(), mark[2]) for line, mark in rows if mark]


def rows_in(page):
    """Return the line and the markup of each row of a log's table that has one line."""
    return re.findall(ROW, page)


def losses_in(page):
    """Return the line of each step with a loss. The picture must have a mark for each."""
    losses = [
        int(re.search(r"\(line (\d+)", step)[1])
        for step in re.findall(r"(?s)<li value=.*?</li>", page)
        if ">lost</dt>" in step
    ]
    marks = [mark for mark in HtmlReader(page).all("tspan") if mark.get("class") == "lost"]
    assert len(marks) == 2 * len(losses)  # for a wide and a narrow screen
    return losses + [int(line) for line, row in rows_in(page) if "✖ lost" in row]


def assert_marks_agree(path):
    """Compare the marks of a page with the JSON document, and that with the text report."""
    (document,) = json.loads(run("check", path, "--format", "json").stdout)["traces"]
    page = page_of(path)
    drawn = {int(line) for line in re.findall(r"\(line (\d+) of the trace", page)}
    drawn |= {int(line) for line, _ in rows_in(page)}
    losses = document.get("losses", ())
    lost = {line for loss in losses for line in loss.get("writes") or [loss["shown_by"]]}
    text = unwrapped(run("check", path).stdout)

    assert set(losses_in(page)) == lost & drawn, path
    assert all(re.search(rf" lost .*:{loss['shown_by']}\b", text) for loss in losses), path
    assert_timeline_agrees(path)
    return document["verdict"], bool(lost & drawn)


def assert_timeline_agrees(path):
    """Compare the page with the text report. Return whether the trace violates."""
    report = run("check", path)
    if report.returncode == 2:
        return False
    page = page_of(path)
    steps = marked_steps(page)
    if report.returncode != 1:
        assert [step for step in steps if step[1] == "Violates"] == [], path
        return False
    rule, line = re.search(r"(?m)^violates (CKPT-\S+) .*:(\d+)\b", report.stdout).groups()
    assert f"Violates {rule} at line {line}" in page, path
    assert (line, "Violates", rule) in steps[:1], path
    assert (
        rule in re.search(r'(?s)<(li|tr)(?: v[^>]*)? class="(across )?violating">.*?</\1>', page)[0]
    ), path
    return True


@pytest.mark.long(keep=["docs/examples/lost-change.jsonl"])
@pytest.mark.parametrize(
    "name",
    [
        f"{PACEMAKER}/no-save-at-stop.jsonl",  # Its replay blames CKPT-CAPTURE-ONLINE.
        "docs/examples/lost-change.jsonl",
        # The violation is after step 200.
        "tests/data/traces/several-writers/recorded/split-heal.jsonl",
    ],
)
def test_the_timeline_names_the_rule_and_the_line_of_the_verdict(name):
    assert assert_timeline_agrees(REPOSITORY / name)


def sample_traces():
    for folder in SAMPLES:
        for path in matching(REPOSITORY / folder, "**/*.jsonl"):
            with path.open("rb") as file:
                if b'"clusckpt-trace/1"' in file.readline():
                    yield path.relative_to(REPOSITORY).as_posix()


@pytest.mark.long
@pytest.mark.parametrize("name", seeded_sample(sample_traces(), 40))
def test_the_timeline_of_a_sample_agrees_with_its_verdict(name):
    assert_timeline_agrees(REPOSITORY / name)


def test_an_undecided_trace_looks_like_neither_a_pass_nor_a_violation():
    trace = TEST_DATA / "traces/violation-diagrams/lost-port.jsonl"
    undecided, strict = page_of(trace), page_of(trace, "--strict")

    assert marked_steps(undecided) == [("5", "May violate", "CKPT-CAPTURE-ONLINE")]
    assert marked_steps(strict) == [("5", "Violates", "CKPT-CAPTURE-ONLINE")]
    assert [p["class"] for p in HtmlReader(undecided).with_class("verdict")] == [
        "verdict undecided"
    ]


def test_another_reading_violates_only_if_that_is_its_verdict():
    trace = TEST_DATA / "traces/insufficient-evidence/unseen-a.ok.jsonl"
    undecided = page_of(trace)
    strict = page_of(trace, "--strict")

    assert [step[:2] for step in marked_steps(undecided)] == [
        ("6", "May violate"),
        ("9", "May violate"),
    ]
    assert "<summary>Possible violations under <bdi>mscs-page" in undecided
    assert [step[:2] for step in marked_steps(strict)] == [("6", "Violates"), ("9", "Violates")]
    assert "<summary>Violations under <bdi>mscs-page" in strict


RESULTS = {
    "conforms": REPOSITORY / "docs/examples/seven-rules/correct/3-restore.jsonl",
    "undecided": TEST_DATA / "traces/violation-diagrams/lost-port.jsonl",
    "unreadable": TEST_DATA / "traces/polls/logger-mistakes/list-from-powershell-5.jsonl",
    "violates": REPOSITORY / "docs/examples/lost-change.jsonl",
}


def title_of(*arguments):
    return html.unescape(re.search("<title>(.*?)</title>", page_of(*arguments))[1])


@pytest.mark.long(keep=["violates conforms", "undecided conforms"])
@pytest.mark.parametrize(
    "results",
    [
        "conforms",
        "undecided conforms",
        "unreadable conforms",
        "violates conforms",
        "violates undecided unreadable",
    ],
)
def test_the_title_has_the_worst_result(results):
    worst, *others = results.split()

    assert title_of(*map(RESULTS.get, others), RESULTS[worst]) == f"clusckpt check: {worst}"


def test_the_title_is_undecided_if_a_required_rule_was_not_tested():
    untested = "--require", "CKPT-DELETED-WITH-RESOURCE"

    assert title_of(RESULTS["conforms"], *untested) == "clusckpt check: undecided"


@pytest.mark.parametrize(
    "name", [f"{PACEMAKER}/moves.jsonl", "docs/examples/seven-rules/correct/3-restore.jsonl"]
)
def test_the_page_mentions_arrows_only_if_it_has_some(name):
    page = page_of(REPOSITORY / name)

    assert ("dashed arrows" in page) == bool(HtmlReader(page).with_class("arrow"))


CORRECT_RECORDINGS = [
    f"{PACEMAKER}/moves.jsonl",
    "tests/data/traces/pacemaker-moves-and-crashes/moves.application.ok.jsonl",
    "tests/data/traces/pacemaker-moves-and-crashes/moves.operator.ok.jsonl",
    "tests/data/traces/several-writers/recorded/stopped-early.ok.jsonl",
    "tests/data/traces/shared-keys/constructed/pending-operator-w3-s1.ok.jsonl",
]
"""None has a crash, a kill, a shared key or an offline change."""


@pytest.mark.long(keep=["docs/examples/pacemaker/traces/moves.jsonl", "tests/data/traces/pacemak*"])
@pytest.mark.parametrize("name", CORRECT_RECORDINGS)
def test_a_correct_recording_has_no_loss(name):
    result = run("check", REPOSITORY / name, "--format", "html")

    assert (result.returncode, losses_in(result.stdout)) == (0, [])


@pytest.mark.long
@pytest.mark.parametrize("name", ["8-threads.ok", "skew.ok"])
def test_a_correct_recording_with_a_kill_marks_the_losses_of_its_report(name):
    path = TEST_DATA / f"traces/several-writers/recorded/{name}.jsonl"

    assert assert_marks_agree(path) == ("conforms", True)
    assert "Software\\Lab\\A lost " in unwrapped(run("check", path).stdout)


@pytest.mark.long
def test_a_log_with_an_unknown_result_and_no_end_times_has_a_page():
    path = TEST_DATA / "traces/polls/failovers-and-errors/vendor-steps-unknown-write.bad.jsonl"

    assert assert_timeline_agrees(path)


@pytest.mark.long(keep=["0-*"])
@pytest.mark.parametrize("view", ["application", "requests and polls", "operator"])
@pytest.mark.parametrize("seed", range(10))
def test_a_simulated_run_of_moves_has_no_loss(seed, view, tmp_path):
    layout, draw = LAYOUTS[UNSHARED_LAYOUTS[seed % len(UNSHARED_LAYOUTS)]], Settings.draw

    def only_moves(*arguments):
        return replace(draw(*arguments), actions=("move",), layout=layout)

    with patch.object(Settings, "draw", only_moves):
        (path := tmp_path / "trace.jsonl").write_text(Run(seed).text(view))

    assert losses_in(page_of(path)) == []


KEY = "Software\\Acme"


def seen(node, **values):
    return {"registry": {node: {KEY: values}}, "whole_tree": True}


def started(node, resource="A", **values):
    return {"call": "Started", "resource": resource, "node": node, "observed": seen(node, **values)}


def stopped(node, resource="A"):
    return {"call": "Stopped", "resource": resource, "node": node}


def write(node, **values):
    ((name, value),) = values.items()
    return {"call": "RegSetValueEx", "node": node, "key": KEY, "name": name, "value": value}


def move(node, returned=0):
    return {"call": "MoveClusterGroup", "group": "GA", "node": node, "returned": returned}


def poll(node, state, **values):
    observed = {"owners": {"GA": node}, "states": {"A": state}}
    return {"call": "Observe", "observed": observed | (seen(node, **values) if values else {})}


DELAY = {"call": "CaptureDelayPasses"}
FIRST_RUN = started("N1", v=1), write("N1", v=2)
SECOND_RUN = started("N2", v=2), write("N2", v=3), stopped("N2")
HISTORIES = {
    "a stale tree": ([*FIRST_RUN, stopped("N1"), *SECOND_RUN, started("N1", v=3)], []),
    "a write that is saved during a move": (
        [
            {"call": "OnlineClusterResource", "resource": "A"},
            poll("N1", "Online"),
            move("N2", returned=997),
            write("N1", v=2),
            poll("N2", "OnlinePending"),
            write("N2", w=3),
            poll("N2", "Online", v=2, w=3),
            move("N1"),
            poll("N1", "Online", v=2, w=3),
        ],
        [],
    ),
    "an offline change": (
        [*FIRST_RUN, stopped("N1"), write("N1", v=9), started("N1", v=2)],
        [5],  # It may have come while the resource was stopping.
    ),
    "an uncaptured write": (
        [
            *(*FIRST_RUN, stopped("N1"), started("N1", v=2), write("N1", v=3)),
            {"call": "Died", "resource": "A"},
            started("N1", v=2),
        ],
        [6],
    ),
    "another instance's uncaptured write": ([*FIRST_RUN, started("N1", "B", v=7)], [4]),
    "another instance's captured write": (
        [*FIRST_RUN, DELAY, started("N1", "B", v=7), DELAY],
        [5],
    ),
}
"""The lines of a correct cluster, and the numbers of those that are marked as lost."""


@pytest.mark.long(
    keep=[
        "an offline change",
        "another instance's uncaptured write",
        "a stale tree",
        "an uncaptured write",
    ]
)
@pytest.mark.parametrize("name", HISTORIES)
def test_only_data_that_a_restore_destroys_is_lost(name, tmp_path):
    lines, losses = HISTORIES[name]
    owners = {"A": "N1", "B": "N2"} if "instance" in name else {"A": "N1"}
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2"],
        "groups": [{"name": f"G{own}", "owner": node} for own, node in owners.items()],
        "resources": [
            {"name": own, "group": f"G{own}", "registry_checkpoints": [{"key": KEY}]}
            for own in owners
        ],
    }
    registry = {"N1": {KEY: {"v": 1}}, "N2": {KEY: {"v": 7}}}
    header = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": registry}
    (path := tmp_path / "trace.jsonl").write_text("\n".join(map(json.dumps, (header, *lines))))
    result = run("check", path, "--allow-untested", "--format", "html")

    assert (result.returncode, losses_in(result.stdout)) == (
        0,
        losses,
    )


def test_the_example_of_a_shared_key_marks_the_overwritten_values():
    page = page_of(REPOSITORY / "docs/examples/seven-rules/correct/6-shared-key.jsonl")

    assert len(losses_in(page)) == 1


@pytest.mark.parametrize("name", ["k2-crash-read-later", "h5-died-noread", "k4-partial"])
def test_a_write_that_is_read_back_is_not_marked(name):
    assert losses_in(page_of(TEST_DATA / f"traces/timelines/{name}.jsonl")) == []


def test_an_undecided_log_has_its_caution_first_and_claims_no_capture():
    page = page_of(TEST_DATA / "traces/timelines/undecided.jsonl")

    assert page.index("Undecided: ") < page.index('<table class="log">')
    assert "every change is captured" not in page
    assert losses_in(page) == [3]


def random_log(rng):
    """Return a log of three nodes, with deaths and partial reads. Some lose or invent a value."""
    node, data, now = "N1", {"v": 1}, 0
    is_faulty = rng.random() < 0.4
    for run_number in range(rng.randint(2, 4)):
        is_partial = rng.random() < 0.3
        read = {"registry": {node: {KEY: {"v": data["v"]} if is_partial else dict(data)}}}
        observed = read | {"exact": False} if is_partial else read | {"whole_tree": True}
        yield {"at": now, "call": "Started", "resource": "A", "node": node, "observed": observed}
        before = dict(data)
        name = rng.choice("vw")
        data[name] = 10 + run_number
        yield {"at": now + 1, "returned": 0} | write(node, **{name: data[name]})
        end = rng.choice([stopped(node), {"call": "Died", "resource": "A"}, None])
        yield from [{"at": now + 2} | end] if end else []
        if rng.random() < 0.5 and (is_faulty or end != stopped(node)):
            data = before | ({"v": 99} if is_faulty and rng.random() < 0.3 else {})
        node = rng.choice(["N1", "N2", "N3"])
        now += 10


def compare_random_logs(folder, count):
    cluster = {
        "format": "clusckpt-cluster/1",
        "nodes": ["N1", "N2", "N3"],
        "groups": [{"name": "G", "owner": "N1"}],
        "resources": [{"name": "A", "group": "G", "registry_checkpoints": [{"key": KEY}]}],
    }
    header = {"format": "clusckpt-trace/1", "cluster": cluster, "registry": {"N1": {KEY: {"v": 1}}}}
    for seed in range(count):
        lines = header | {"capture_delay": 30}, *random_log(Random(seed))  # noqa: S311 - test data
        (path := folder / f"{seed}.jsonl").write_text("\n".join(map(json.dumps, lines)))
        yield assert_marks_agree(path)


@pytest.mark.long
@pytest.mark.parametrize("count", [10, 30])
def test_the_marks_of_generated_logs_are_those_of_the_verdict(count, tmp_path):
    verdicts, has_marks = zip(*compare_random_logs(tmp_path, count), strict=True)

    assert {"conforms", "violates"} <= {*verdicts}
    assert {*has_marks} == {True, False}


def test_the_comparison_notices_a_mark_of_the_renderer(tmp_path):
    with (
        patch("clusckpt.checking.html._losses", return_value=[(3, "it")]),
        pytest.raises(AssertionError),
    ):
        list(compare_random_logs(tmp_path, 10))
