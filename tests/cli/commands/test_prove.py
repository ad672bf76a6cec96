"""`clusckpt prove`: worker processes, certificates and `--explain`."""

import json
from collections.abc import Iterator
from io import StringIO
from pathlib import Path
from types import SimpleNamespace

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from clusckpt_proofs import Obligation, engine
from clusckpt_spec.system.workers import WorkerCrashed
from tests.support.commands import run_into
from tests.support.proofs.undecided import undecided

NEEDED = "mscs-page/calls/needed/checkpoint_code_is_answerable/checkpoint code"
ONE_RULE = ("--only", "CKPT-NOT-PASSED-TO-DLL", "--reading", "mscs-page")


def _run(*arguments: str) -> tuple[int, str, str]:
    result = CliRunner().invoke(app, ["prove", *arguments])
    return result.exit_code, result.stdout, " ".join(result.stderr.replace("│", " ").split())


def _verdicts(*arguments: str) -> list[dict[str, object]]:
    status, out, _ = _run(*arguments, "--format", "json")
    assert status == 0
    told = ("name", "kind", "rules", "result")
    return [{key: one[key] for key in told} for one in json.loads(out)]


@pytest.mark.long
def test_verdicts_do_not_depend_on_the_number_of_jobs() -> None:
    """One process and two print the same verdicts in the same order."""
    alone = _verdicts(*ONE_RULE, "--jobs", "1")

    assert alone
    assert _verdicts(*ONE_RULE, "--jobs", "2") == alone


@pytest.mark.long(keep=["windows-observed*"])
@pytest.mark.parametrize(
    ("reading", "verdict"),
    [("mscs-page", "proved as published"), ("windows-observed", "false as published ")],
)
def test_summary_starts_with_the_verdict_on_the_rule(reading: str, verdict: str) -> None:
    """All obligations hold under both readings, but the rule is true under only one."""
    status, out, _ = _run("--only", "CKPT-CAPTURE-ONLINE", "--reading", reading, "--summary")

    assert status == 0
    assert out.splitlines()[:2] == [
        f"Under {reading}, for any cluster size:",
        f"  {verdict}  1. Capture on change while online",
    ]
    assert ("(captured_while_online)" in out) == (reading == "windows-observed")


@pytest.mark.long
def test_full_report_ends_with_the_verdict_on_the_rule() -> None:
    """It also says that the proof of one rule assumes the invariants of the others."""
    _, out, _ = _run(*ONE_RULE)

    assert out.splitlines()[-2:] == [
        "  proved as published  7. No checkpoint code reaches a resource DLL",
        "These proofs assume the other rules' invariants. Omit --only to prove them.",
    ]


@pytest.mark.parametrize(
    ("is_terminal", "options", "listed"),
    [
        (True, (), ["fails", "unknown"]),
        (True, ("--summary",), ["fails", "unknown"]),
        (True, ONE_RULE, ["holds", "fails", "unknown"]),
        (False, (), ["holds", "fails", "unknown"]),
        (False, ("--summary",), []),
    ],
)
def test_a_terminal_gets_the_summary_and_the_failures(
    monkeypatch: pytest.MonkeyPatch,
    options: tuple[str, ...],
    listed: list[str],
    *,
    is_terminal: bool,
) -> None:
    """Redirected output has every obligation, and so has the proof of one rule."""
    results = ("holds", "fails", "unknown")
    verdicts = [
        SimpleNamespace(name=f"<{each}>", kind="step", rules=(), result=each, seconds=0, story=())
        for each in results
    ]
    monkeypatch.setattr("clusckpt.cli.prove.run_proofs", lambda *_: verdicts)
    stdout = StringIO()
    monkeypatch.setattr(stdout, "isatty", lambda: is_terminal)
    status, _ = run_into(stdout, "prove", "--reading", "mscs-page", *options)
    out = stdout.getvalue()

    assert status == 1
    assert [each for each in results if f"<{each}>" in out] == listed
    assert "3 obligations" in out
    assert ("To list every obligation" in out) == (is_terminal and not options)


def test_zero_jobs_is_a_usage_error() -> None:
    assert _run(*ONE_RULE, "--jobs", "0")[0] == 2


def test_explain_prints_a_counterexample_as_a_table() -> None:
    status, out, _ = _run("--explain", NEEDED)

    assert status == 0
    assert out.splitlines()[0] == f"holds  {NEEDED}"
    for part in ("CKPT-NOT-PASSED-TO-DLL: ", "Without the premise 'checkpoint code'", "1. call_"):
        assert part in out
    assert out.splitlines()[-1] == "The final state violates checkpoint_code_is_answerable."


def test_a_proof_is_explained_without_a_table() -> None:
    """The explanation states that the proof holds for any cluster size."""
    status, out, _ = _run("--explain", "mscs-page/calls/initial/passed_means_issued")

    assert status == 0
    assert "Proved for any number of nodes, resources and keys." in out


def test_explain_json_lists_the_changes_of_each_step() -> None:
    status, out, _ = _run("--explain", NEEDED, "--format", "json")
    told = json.loads(out)

    assert status == 0
    assert told["name"] == NEEDED
    assert [row["what"].split("(")[0] for row in told["rows"]] == [
        "start",
        "1. call_entry_point",
    ]


@pytest.mark.long
def test_an_unknown_name_is_refused() -> None:
    """The usage error lists the closest obligation names."""
    status, _, error = _run("--explain", NEEDED.removesuffix("e"))

    assert status == 2
    assert "similar names: mscs-page/calls/needed/" in error


def test_certificates_need_all_rules(tmp_path: Path) -> None:
    """Certificates of one rule would not pass the re-check, so they are not written."""
    status, _, error = _run(*ONE_RULE, "--certificates", str(tmp_path / "new"))

    assert status == 2
    assert "cannot be combined with --certificates" in error
    assert not (tmp_path / "new").exists()


def test_certificates_go_to_an_empty_folder(tmp_path: Path) -> None:
    (tmp_path / "something").write_text("", encoding="ascii")
    status, _, error = _run("--reading", "mscs-page", "--certificates", str(tmp_path))

    assert status == 2
    assert "is not empty" in error
    assert [path.name for path in tmp_path.iterdir()] == ["something"]


def test_certificates_are_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The verdicts are still printed, and the manifest lists the certificates."""
    every = engine.obligations

    def calls_only(*arguments: object) -> list[Obligation]:
        return [one for one in every(*arguments) if "/calls/" in one.name]  # type: ignore[arg-type]

    monkeypatch.setattr(engine, "obligations", calls_only)
    folder = tmp_path / "new"
    options = ("--reading", "mscs-page", "--jobs", "1", "--format", "json")
    status, out, _ = _run(*options, "--certificates", str(folder))
    listed = json.loads((folder / "manifest.json").read_text(encoding="utf-8"))["obligations"]

    assert status == 0
    assert [one["name"] for one in listed] == [one["name"] for one in json.loads(out)]


def test_unknown_proof_result_writes_no_manifest(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("clusckpt_proofs.proving.unbounded.TIMEOUT_MILLISECONDS", 100)

    def one_only(*_: object) -> list[Obligation]:
        return [undecided()]

    monkeypatch.setattr(engine, "obligations", one_only)
    folder = tmp_path / "new"
    status, _, _ = _run("--reading", "mscs-page", "--jobs", "1", "--certificates", str(folder))

    assert status == 3
    assert not (folder / "manifest.json").exists()


def test_crashed_worker_gives_status_3(monkeypatch: pytest.MonkeyPatch) -> None:

    def crashing(*_: object) -> Iterator[tuple[int, list[object]]]:
        raise WorkerCrashed

    monkeypatch.setattr(engine, "in_parallel", crashing)
    status, _, error = _run(*ONE_RULE)

    assert status == 3
    assert "a worker process ended unexpectedly" in error
