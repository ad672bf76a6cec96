"""The results of `check`, `review`, `conform` and `check_invariant` have one interface."""

import pydoc
import subprocess
import sys
from functools import cache

import msgspec
import pytest
from msgspec.structs import replace

import clusckpt
from clusckpt_proofs.queries import QueryResult
from tests.support.commands import run
from tests.support.project.documents import DOCS
from tests.support.stateful.replicators import NeverSaves, Replicator

EXAMPLES = DOCS / "examples"
LOST, MOVES = EXAMPLES / "lost-change.jsonl", EXAMPLES / "pacemaker/traces/moves.jsonl"
CALLS = {
    "conforming trace": (0, lambda: clusckpt.check(MOVES, other_readings=False)),
    "violating trace": (1, lambda: clusckpt.check(LOST, other_readings=False)),
    "missing trace": (2, lambda: clusckpt.check(EXAMPLES / "missing.jsonl")),
    "sound design": (0, lambda: clusckpt.review(EXAMPLES / "cluster-repaired.yaml")),
    "colliding design": (1, lambda: clusckpt.review(EXAMPLES / "cluster.yaml")),
    "correct class": (0, lambda: clusckpt.conform(Replicator, budget=1)),
    "faulty class": (1, lambda: clusckpt.conform(NeverSaves, shrink=False)),
    "undecided run": (3, lambda: replace(report_on("correct class"), verdict="undecided")),
    "interrupted run": (130, lambda: replace(report_on("correct class"), interrupted=True)),
}


@cache
def report_on(name):
    return CALLS[name][1]()


@pytest.mark.parametrize("name", CALLS)
def test_a_report_is_true_only_if_it_passed(name):
    status, report = CALLS[name][0], report_on(name)

    assert (report.status, report.passed, bool(report)) == (status, status == 0, status == 0)


@pytest.mark.parametrize("kind", clusckpt.VerdictKind)
def test_the_report_of_replay_is_true_only_if_the_trace_conforms(kind):
    report = clusckpt.Report("mscs-page", kind, 0)

    assert bool(report) == report.passed == (kind == "conforms")


@pytest.mark.parametrize(("verdict", "status"), [("proved", 0), ("violated", 1), ("unknown", 3)])
def test_the_result_of_a_query_is_true_only_if_it_passed(verdict, status):
    result = QueryResult("name", "mscs-page", verdict, "")

    assert (result.status, result.passed, bool(result)) == (status, status == 0, status == 0)


@pytest.mark.parametrize(
    ("name", "command"),
    [
        ("conforming trace", ("check", MOVES)),
        ("violating trace", ("check", LOST)),
        ("sound design", ("review", EXAMPLES / "cluster-repaired.yaml")),
        ("colliding design", ("review", EXAMPLES / "cluster.yaml")),
    ],
)
def test_print_gives_the_report_of_the_command(name, command, monkeypatch):
    expected = run(*command).stdout
    monkeypatch.setenv("FORCE_COLOR", "1")

    assert f"{report_on(name)}\n" == expected


@pytest.mark.long(keep=["violating trace", "faulty class"])
@pytest.mark.parametrize("name", ["violating trace", "colliding design", "faulty class"])
def test_a_stored_report_prints_with_only_its_format_imported(name):
    report = report_on(name)
    kind = type(report)
    program = (
        f"import sys, msgspec; from {kind.__module__} import {kind.__name__} as kind; "
        "print(msgspec.json.decode(sys.stdin.buffer.read(), type=kind))"
    )
    command = [sys.executable, "-X", "utf8", "-c", program]
    printed = subprocess.check_output(command, input=msgspec.json.encode(report))  # noqa: S603

    assert printed.decode().splitlines() == str(report).splitlines()


def test_help_starts_with_the_three_uses():
    first_screen = "\n".join(pydoc.plain(pydoc.render_doc(clusckpt)).splitlines()[:24])

    assert all(f"clusckpt.{name}(" in first_screen for name in ("review", "conform", "check"))
