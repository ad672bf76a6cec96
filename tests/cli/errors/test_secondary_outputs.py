"""A failure to build or write a slice, an artifact or advice does not cost the verdict."""

import errno
import json
from pathlib import Path
from unittest.mock import Mock

import pytest

from clusckpt.oracle.verdict import RuleBroken
from clusckpt.pytest_plugin.oracle import CheckpointOracle
from clusckpt.testkit.systems.small_cluster import SmallCluster
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.cli.secondary_outputs import (  # noqa: F401 - the last two are fixtures
    ARTIFACTS,
    CHECK,
    CONFORM,
    DESIGN,
    EXPLAIN,
    QUICK,
    REVIEW,
    STORED,
    _small_runs_in_an_empty_folder,
    as_for_a_user,
)
from tests.support.commands import run

SLICE = (*CHECK, "--slice", "out")
PROVE = ("prove", "--only", "CKPT-NOT-PASSED-TO-DLL", "--reading", "mscs-page", "--jobs", "1")
WARNING = "clusckpt: warning: could not "


@pytest.fixture
def full_disk(monkeypatch):
    """Fail every atomic write at its last step, which no check before the run can foresee."""
    monkeypatch.setattr(Path, "replace", Mock(side_effect=OSError(errno.ENOSPC, "disk is full")))


def _break(monkeypatch, target):
    monkeypatch.setattr(target, Mock(side_effect=ArithmeticError("injected")))


def test_a_slice_with_an_earlier_observation_gets_a_vector():
    """The slice observes a stored value before its last line."""
    done = run(*SLICE)

    assert (done.returncode, WARNING in done.stderr) == (1, False)
    assert Path("out/slice-crash.vector.json").exists()


@pytest.mark.long(
    keep=["command0-1-violates", "command5-2-conforms", "*-What happened", "command2-1-1 finding"]
)
@pytest.mark.usefixtures("full_disk")
@pytest.mark.parametrize(
    ("command", "status", "verdict"),
    [
        (SLICE, 1, "violates"),
        ((*CHECK, "--output", "report"), 1, "violates"),
        ((*REVIEW, "--output", "report"), 1, "1 finding"),
        (("review", "--fleet", str(Path(DESIGN).parent), "--output", "out"), 1, "cluster"),
        ((*ARTIFACTS, "--database", "saved", "--output", "report"), 1, "violates"),
        (QUICK, 2, "conforms"),
        ((*EXPLAIN, "--output", "report"), 2, "What happened"),
        ((*EXPLAIN, *STORED), 2, "What happened"),
        ((*PROVE, "--output", "report"), 2, "holds"),
        (("gallery", "--only", "skip capture", "--jobs", "1", "--output", "report"), 2, "skip"),
    ],
)
def test_the_verdict_survives_a_full_disk(command, status, verdict):
    """A violation keeps status 1. Otherwise the status shows that a requested file is missing."""
    done = run(*command)

    assert done.returncode == status
    assert verdict in done.stdout
    assert WARNING in done.stderr
    assert "disk is full" in done.stderr


@pytest.mark.long(
    keep=[
        "*._with_fewer_calls-violates",
        "*-1 finding",
        "*.minimize_trace-violates",
        "command2-checking.additions.*",
    ]
)
@pytest.mark.parametrize(
    ("command", "target", "verdict"),
    [
        (CHECK, "oracle.minimization.slices.minimize_trace", "violates"),
        ((*CHECK, "--diagnose"), "checking.diagnosis.explain", "violates"),
        (CHECK, "checking.additions.with_other_readings", "violates"),
        ((*CHECK, "--evidence"), "checking.additions.collect_evidence", "violates"),
        (SLICE, "testkit.regression_files.regression_vector", "violates"),
        (SLICE, "testkit.regression_files.dump_trace", "violates"),
        (ARTIFACTS, "testkit.conformance.reports.artifacts.replay_script", "violates"),
        (ARTIFACTS, "testkit.conformance.reports.artifacts.minimize_trace", "violates"),
        (CONFORM, "testkit.conformance.programs.reduction._with_fewer_calls", "violates"),
        (REVIEW, "design.review.findings.repair_design", "1 finding"),
        ((*REVIEW, "--witness"), "design.review.report.document._witness", "1 finding"),
    ],
)
def test_a_violation_survives_an_internal_error(monkeypatch, command, target, verdict):
    """The warning names the exception."""
    _break(monkeypatch, f"clusckpt.{target}")
    done = run(*command)

    assert done.returncode == 1
    assert verdict in done.stdout
    assert WARNING in done.stderr
    assert "ArithmeticError (injected)" in done.stderr


@pytest.mark.parametrize(
    ("command", "target", "verdict"),
    [
        ((*CHECK, "--format", "html"), "checking.html.html_report", "violates"),
        ((*REVIEW, "--format", "powershell"), "cli.review._render", "1 finding"),
        ((*CONFORM, "--format", "junit"), "cli.conform_runner.junit", "violates"),
    ],
)
def test_the_text_report_replaces_a_failed_format(monkeypatch, command, target, verdict):
    """It goes to standard error, so that it cannot end up in a redirected script."""
    _break(monkeypatch, f"clusckpt.{target}")
    done = run(*command)

    assert (done.returncode, done.stdout) == (1, "")
    assert verdict in done.stderr


@pytest.mark.parametrize("option", ["--output", "--artifacts"])
def test_an_unusable_path_is_rejected_before_the_run(monkeypatch, option):
    """Nothing is tested, and the status is 2."""
    _break(monkeypatch, "clusckpt.cli.conform_runner._run_suite")
    Path("file").touch()
    done = run(*CONFORM, option, "file/below")

    assert done.returncode == 2
    assert f"choose another {option}" in done.stderr


@pytest.mark.long
def test_proofs_continue_after_a_certificate_fails(monkeypatch):
    """Each obligation is reported once, and the missing certificates give status 2."""
    from clusckpt_proofs import prove  # noqa: PLC0415 - slow to import
    from clusckpt_spec.register import RuleID  # noqa: PLC0415

    verdicts = list(prove([MSCS_PAGE], RuleID.NOT_PASSED_TO_DLL, jobs=1))

    def certify(*_, **__):
        yield verdicts[0]
        raise ArithmeticError

    monkeypatch.setattr("clusckpt.cli.prove.certify", certify)
    monkeypatch.setattr("clusckpt.cli.prove.prove_obligations", Mock(return_value=verdicts))
    done = run("prove", "--reading", "mscs-page", "--certificates", "out", "--format", "json")

    assert done.returncode == 2
    assert [entry["name"] for entry in json.loads(done.stdout)] == [v.name for v in verdicts]


def test_the_plugin_reports_a_violation_without_its_steps(monkeypatch, capsys):
    """The test still fails with the rule."""
    _break(monkeypatch, "clusckpt.reporting.counterexample.describe_event")
    oracle = CheckpointOracle([MSCS_PAGE])
    oracle.begin(SmallCluster())

    with pytest.raises(RuleBroken):
        oracle.saw("CaptureDelayPasses", states={"SQL": "Online"})
    assert WARNING in capsys.readouterr().err
