"""`clusckpt conform` on the command line: exit statuses, formats, messages."""

import json
import sys
from pathlib import Path
from xml.etree import ElementTree as ET

import pytest

from tests.support.commands import run

ADAPTER = (sys.executable, "-m", "clusckpt.testkit.systems")


def test_conforming_adapter_exits_0_and_leaves_no_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    done = run(
        "conform", "--reading", "mscs-page", "--budget", "3", "--format", "json", "--", *ADAPTER
    )
    document = json.loads(done.stdout)

    assert (done.returncode, done.stderr) == (0, "")
    assert document["verdict"] == "conforms"
    assert document["programs"] == 3
    assert list(tmp_path.iterdir()) == []


def test_violation_exits_1_and_writes_artifacts(tmp_path: Path) -> None:
    """The JUnit report has one failure, and the trace, script and vector are written."""
    asked = ("--model", "windows-observed", "--reading", "mscs-page", "--format", "junit")
    done = run("conform", *asked, "--artifacts", tmp_path / "found")
    suite = ET.fromstring(done.stdout)  # noqa: S314 - our own document

    assert done.returncode == 1
    assert suite.get("failures") == "1"
    assert sorted(one.name for one in (tmp_path / "found").iterdir()) == [
        "CKPT-CAPTURE-ONLINE.jsonl",
        "CKPT-CAPTURE-ONLINE.py",
        "CKPT-CAPTURE-ONLINE.slice.jsonl",
        "CKPT-CAPTURE-ONLINE.vector.json",
    ]


def test_diff_exits_1_only_for_a_newly_broken_rule(tmp_path: Path) -> None:
    """Status 1 if a rule is newly broken, and 0 the other way round."""
    old, new = tmp_path / "old.json", tmp_path / "new.json"
    page = ("--reading", "mscs-page", "--budget", "2", "--format", "json", "--output")
    run("conform", "--model", "mscs-page", *page, old)
    run("conform", "--model", "windows-observed", *page, new)
    worse, better = run("conform", "--diff", old, new), run("conform", "--diff", new, old)

    assert (worse.returncode, better.returncode) == (1, 0)
    assert "newly broken: CKPT-CAPTURE-ONLINE" in worse.stdout
    assert "fixed: CKPT-CAPTURE-ONLINE" in better.stdout


def test_adapter_that_does_not_start_exits_2() -> None:
    """The message has the error, what was expected, and a hint."""
    done = run("conform", "--", "/nowhere/adapter")

    assert done.returncode == 2
    assert done.stdout == ""
    assert done.stderr.startswith("clusckpt: adapter: not started at initialize: ")
    assert "expected: a clusckpt-adapter/1 adapter that responds to initialize\n  hint: " in (
        done.stderr
    )


def test_adapter_crash_during_a_run_is_undecided() -> None:
    """The status is 3, and the fault is reported."""
    adapter = (
        "import sys\n"
        'print(\'{"jsonrpc":"2.0","id":1,"result":{"protocol":"clusckpt-adapter/1",'
        '"implementation":{"name":"short"},"calls":["NodeCrash"]}}\', flush=True)\n'
        "sys.stdin.readline(); sys.stdin.readline()\n"
    )
    done = run(
        "conform", "--reading", "mscs-page", "--budget", "2", "--", sys.executable, "-c", adapter
    )

    assert done.returncode == 3
    assert "undecided: short" in done.stdout
    assert "fault: crashed at reset" in done.stdout


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ((), "Example: clusckpt conform --"),
        (("--model", "mscs-page", "--", "adapter"), "give exactly one of"),
        (("--model", "mscs-page", "--budget", "soon"), "invalid budget 'soon'"),
        (("--model", "mscs-page", "--reading", "none"), 'unknown reading "none"'),
        (("--model", "mscs-page", "--rules", "CKPT-NONE"), "unknown rule ID"),
        (("--diff", "/nowhere/old.json", "/nowhere/new.json"), "old.json: file not found"),
    ],
)
def test_invalid_options_exit_2_without_a_traceback(
    arguments: tuple[str, ...], message: str
) -> None:
    """The command prints an error message instead."""
    done = run("conform", *arguments)
    told = " ".join(done.stderr.replace("│", " ").split())

    assert done.returncode == 2
    assert message in told
    assert "Traceback" not in done.stderr
