"""A trace's HTML report shows the result of `check`, and marks only true losses."""

import html
import json
import re
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest

from tests.support.browsing import HtmlReader
from tests.support.commands import run
from tests.support.selection import sampled
from tests.support.simulation.runs import LAYOUTS, UNSHARED_LAYOUTS, Run, Settings

REPOSITORY = Path(__file__).parents[2]
PACEMAKER = "docs/examples/pacemaker/traces"
SAMPLES = ("docs/examples", "tests/data", "tools/clusckpt/data/incidents")


def page_of(*arguments):
    return run("check", *arguments, "--format", "html").stdout


def marked_steps(page):
    """Return the line, the verb and the rule of each step of the timeline that has a violation."""
    labels = (
        step["aria-label"] for step in HtmlReader(page).with_class("violating") if step.get("role")
    )
    pattern = r"(?s)Step \d+, line (\d+).*\. (Violates|May violate) (CKPT-\S+)"
    return [re.fullmatch(pattern, label).groups() for label in labels]


def losses_in(page):
    """Return the line and the node of each loss. The picture must have a mark for each."""
    losses = [
        (int(re.search(r"\(line (\d+)", step)[1]), node)
        for step in re.findall(r"(?s)<li value=.*?</li>", page)
        for node in re.findall(r"lost [A-Z]+: <bdi>(.*?)</bdi>", step)
    ]
    assert bool(losses) == bool(HtmlReader(page).with_class("lost"))
    return losses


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
    assert f"<b>{rule}</b>" in re.search(r'(?s)<li [^>]*class="violating">.*?</li>', page)[0], path
    return True


@pytest.mark.parametrize(
    "name",
    [
        f"{PACEMAKER}/no-save-at-stop.jsonl",  # Its replay blames CKPT-CAPTURE-ONLINE.
        "docs/examples/lost-change.jsonl",
        "tests/data/concurrent/runs/split-heal.jsonl",  # The violation is after step 200.
    ],
)
def test_the_timeline_names_the_rule_and_the_line_of_the_verdict(name):
    assert assert_timeline_agrees(REPOSITORY / name)


def sample_traces():
    for folder in SAMPLES:
        for path in sorted((REPOSITORY / folder).rglob("*.jsonl")):
            with path.open("rb") as file:
                if b'"clusckpt-trace/1"' in file.readline():
                    yield path.relative_to(REPOSITORY).as_posix()


@pytest.mark.repeated
@pytest.mark.parametrize("name", [*sample_traces()])
def test_the_timeline_of_every_sample_agrees_with_its_verdict(name):
    assert_timeline_agrees(REPOSITORY / name)


def test_an_undecided_trace_looks_like_neither_a_pass_nor_a_violation():
    trace = REPOSITORY / "tests/data/pictures/lost-port.jsonl"
    undecided, strict = page_of(trace), page_of(trace, "--strict")

    assert marked_steps(undecided) == [("5", "May violate", "CKPT-CAPTURE-ONLINE")]
    assert marked_steps(strict) == [("5", "Violates", "CKPT-CAPTURE-ONLINE")]
    assert "only a possible one" in undecided
    assert "only a possible one" not in strict
    assert [p["class"] for p in HtmlReader(undecided).with_class("verdict")] == [
        "verdict undecided"
    ]


RESULTS = {
    "conforms": REPOSITORY / "docs/examples/seven-rules/correct/3-restore.jsonl",
    "undecided": REPOSITORY / "tests/data/pictures/lost-port.jsonl",
    "unreadable": REPOSITORY / "tests/data/polls/set-ups/list-from-powershell-5.jsonl",
    "violates": REPOSITORY / "docs/examples/lost-change.jsonl",
}


def title_of(*arguments):
    return html.unescape(re.search("<title>(.*?)</title>", page_of(*arguments))[1])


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
    "tests/data/histories/good-moves.application.jsonl",
    "tests/data/histories/good-moves.operator.jsonl",
    "tests/data/concurrent/runs/ok-8-threads.jsonl",
    "tests/data/concurrent/runs/ok-skew.jsonl",
    "tests/data/concurrent/runs/ok-stopped-early.jsonl",
    "tests/data/instances/small/pending-operator-w3-ok-s1.jsonl",
]
"""None has a crash, a kill, a shared key or an offline change."""


@pytest.mark.parametrize("name", sampled(CORRECT_RECORDINGS, *CORRECT_RECORDINGS[:3]))
def test_a_correct_recording_has_no_loss(name):
    result = run("check", REPOSITORY / name, "--format", "html")

    assert (result.returncode, losses_in(result.stdout)) == (0, [])


@pytest.mark.parametrize("view", ["application", "requests and polls", "operator"])
@pytest.mark.parametrize("seed", sampled(range(30), 0))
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
        ["N1"],
    ),
    "an uncaptured write": (
        [
            *(*FIRST_RUN, stopped("N1"), started("N1", v=2), write("N1", v=3)),
            {"call": "Died", "resource": "A"},
            started("N1", v=2),
        ],
        ["N1"],
    ),
    "another instance's uncaptured write": ([*FIRST_RUN, started("N1", "B", v=7)], ["N1"]),
    "another instance's captured write": (
        [*FIRST_RUN, DELAY, started("N1", "B", v=7), DELAY],
        ["N1"],
    ),
}
"""The lines of a correct cluster, and the nodes that lose data."""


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

    assert (result.returncode, sorted({node for _, node in losses_in(result.stdout)})) == (
        0,
        losses,
    )


def test_the_example_of_a_shared_key_marks_the_overwritten_values():
    page = page_of(REPOSITORY / "docs/examples/seven-rules/correct/6-shared-key.jsonl")

    assert {node for _, node in losses_in(page)} == {"N1"}
