"""Every report lists the secondary outputs that failed before it was rendered."""

import json
import shutil
from functools import partial
from importlib import import_module
from pathlib import Path
from unittest.mock import Mock
from xml.etree import ElementTree as ET

import pytest

import clusckpt
from clusckpt.design.fleet.worker import review_on_worker
from clusckpt.messages.secondary_output import RAISE_VARIABLE, errors_so_far
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.readings import MSCS_PAGE, READINGS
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
from tests.support.samples import TEST_DATA

pytest_plugins = ["pytester"]

HOSTILE = "injected <i> --> `\x1b[2J\nnext"
REPAIRS = "design.review.findings.repair_design"
REVIEW_FORMATS = "text json html markdown sarif svg dot graphml diff powershell"
QUERIES = ("prove", "--invariant", str(TEST_DATA / "queries/never_stored.py"))
CASES = [
    (CHECK, "oracle.minimization.slices.minimize_trace", 1, "text json html junit"),
    (REVIEW, REPAIRS, 1, REVIEW_FORMATS),
    ((*REVIEW, "--fail-on", "never"), REPAIRS, 0, "text json"),
    ((*REVIEW, "--witness"), "design.review.report.document._witness", 1, "text json html"),
    (
        (*REVIEW, "--witness", "--fail-on", "never"),
        "design.review.report.document._witness",
        2,
        "json",
    ),
    (
        ("review", "--fleet", "fleet", "--output", "out"),
        "cli.review_fleet.write_json_lines",
        1,
        "text json html",
    ),
    (EXPLAIN, "explain.answer._repair", 0, "text json"),
    ((*EXPLAIN, *STORED), "cli.explain.stored_copy_as_reg", 2, "text json"),
    (CONFORM, "testkit.conformance.programs.reduction._with_fewer_calls", 1, "text json junit"),
    (CONFORM, "reporting.counterexample.describe_event", 1, "json"),
    (ARTIFACTS, "testkit.conformance.reports.artifacts.replay_script", 1, "json"),
    (QUICK, "testkit.conformance.suites.quick.session_header", 2, "text json junit"),
    ((*QUERIES, "--steps", "2"), "cli.prove.dump_trace", 1, "text json"),
]


def _break(monkeypatch, target):
    monkeypatch.setattr(f"clusckpt.{target}", Mock(side_effect=ArithmeticError(HOSTILE)))


@pytest.fixture(autouse=True)
def _fleet(_small_runs_in_an_empty_folder):  # noqa: F811 - a fixture
    Path("fleet").mkdir()
    shutil.copy(DESIGN, "fleet/a.yaml")


@pytest.mark.long(keep=["*-0-json", "*-junit", "*-2-json", "*-0-text"])
@pytest.mark.parametrize(
    ("command", "target", "status", "form"),
    [(*case, form) for *case, forms in CASES for form in forms.split()],
)
def test_the_report_has_the_error(monkeypatch, command, target, status, form):
    """The error is escaped, so the report is still well formed."""
    _break(monkeypatch, target)
    done = run(*command, "--format", form)

    assert done.returncode == status
    assert "ArithmeticError" in done.stdout
    assert "\x1b" not in done.stdout
    assert "\nnext" not in done.stdout
    if form in {"json", "sarif"}:
        json.loads(done.stdout)
    if form in {"junit", "svg", "graphml"}:
        ET.fromstring(done.stdout)  # noqa: S314 - our own output
    assert form != "json" or '"errors"' in done.stdout
    assert form != "html" or "injected &lt;i&gt;" in done.stdout


@pytest.mark.long(keep=["command0", "command2", "command3"])
@pytest.mark.parametrize("command", [REVIEW, ("review", "--fleet", "fleet"), EXPLAIN, QUICK])
def test_the_field_is_left_out_without_an_error(command):
    """Readers of the released formats see no new field."""
    assert "errors" not in json.loads(run(*command, "--format", "json").stdout)


def test_the_error_is_raised_on_request(monkeypatch):
    """All other tests run in this mode."""
    monkeypatch.setenv(RAISE_VARIABLE, "1")
    _break(monkeypatch, REPAIRS)

    with pytest.raises(ArithmeticError):
        clusckpt.review(DESIGN)


def test_library_results_have_their_own_errors(monkeypatch):
    """The errors of one call do not reach the next."""
    with monkeypatch.context() as patch:
        _break(patch, REPAIRS)
        _break(patch, "testkit.conformance.programs.reduction._with_fewer_calls")
        reviewed = clusckpt.review(DESIGN)
        system = ModelSystem(READINGS["vcs-regrep"], seed=0)
        tested = clusckpt.conform(system, readings=[MSCS_PAGE], budget=30)

    assert [error.partition(":")[0] for error in (*reviewed.errors, *tested.errors)] == [
        "could not compute repairs",
        "could not shrink a violation",
    ]
    assert (clusckpt.review(DESIGN).errors, errors_so_far()) == ((), ())


def test_a_fleet_reports_and_retries_an_error_in_one_review(monkeypatch):
    """The error travels from the worker in the row of the cluster."""

    def in_this_process(clusters, *, task, timeout_s, **_):
        return (review_on_worker(cluster, task, timeout_s) for cluster in clusters)

    monkeypatch.setattr("clusckpt.cli.review_fleet.review_in_processes", in_this_process)
    review = partial(run, "review", "--fleet", "fleet", "--output", "out", "--format", "json")
    with monkeypatch.context() as patch:
        _break(patch, REPAIRS)
        (error,) = json.loads(review().stdout)["errors"]

    assert error.startswith("a.yaml: could not compute repairs")
    assert "ArithmeticError" in Path("out/summary.html").read_text(encoding="utf-8")
    assert "ArithmeticError" in Path("out/clusters.jsonl").read_text(encoding="utf-8")
    assert "errors" not in json.loads(review().stdout)


@pytest.mark.parametrize("form", ["text", "json"])
def test_prove_reports_failed_certificates(monkeypatch, form):
    """The proofs are repeated outside the secondary block, where an error ends the command."""
    from clusckpt_proofs import prove  # noqa: PLC0415 - slow to import
    from clusckpt_spec.register import RuleID  # noqa: PLC0415

    verdicts = list(prove([MSCS_PAGE], RuleID.NOT_PASSED_TO_DLL, jobs=1))
    monkeypatch.setattr("clusckpt.cli.prove.certify", Mock(side_effect=ArithmeticError))
    monkeypatch.setattr("clusckpt.cli.prove.check_rule_formulas", Mock(return_value=()))
    monkeypatch.setattr(
        "clusckpt.cli.prove.prove_obligations", Mock(side_effect=[verdicts, KeyError])
    )
    command = ("prove", "--reading", "mscs-page", "--certificates", "out", "--format", form)
    done, crashed = run(*command), run(*command)

    assert (done.returncode, crashed.returncode, crashed.stdout) == (2, 2, "")
    assert "could not write the certificates" in done.stdout


@pytest.mark.parametrize(
    "target",
    ["reporting.counterexample.describe_event", "pytest_plugin.oracle.CheckpointOracle.text"],
)
def test_the_plugin_reports_the_error(monkeypatch, pytester, target):
    """It appears in the report of the failed test and in JUnit XML, even without capture."""
    # An earlier `inline_run` may have unloaded it, and the patch must be on the module in use.
    import_module("clusckpt.pytest_plugin.oracle")
    _break(monkeypatch, target)
    pytester.makepyfile("""
        def test_violation(checkpoint_cluster, checkpoint_oracle):
            checkpoint_oracle.begin(checkpoint_cluster)
            checkpoint_oracle.saw("CaptureDelayPasses", states={"SQL": "Online"})
    """)
    (report,) = pytester.inline_run("-s", "--junitxml=report.xml").getfailures()

    assert "ArithmeticError" in f"{report.longreprtext}{report.sections}"
    assert "ArithmeticError" in Path("report.xml").read_text(encoding="utf-8")
