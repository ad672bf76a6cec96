"""Commands that write more than their report, and fixtures that run them as a user would."""

from importlib.resources import files

import pytest

from clusckpt.messages.secondary_output import RAISE_VARIABLE
from clusckpt.testkit.conformance.suites import quick
from clusckpt.testkit.conformance.suites.quick_cases import CASES
from tests.support.samples import TEST_DATA

TRACE = str(TEST_DATA / "traces/replicator-bugs/slice-crash.jsonl")
DESIGN = str(files("clusckpt").joinpath("data", "clusters", "sql-key-management.yaml"))
CHECK, REVIEW = ("check", TRACE), ("review", DESIGN)
CONFORM = ("conform", "--model", "vcs-regrep", "--reading", "mscs-page", "--budget", "30")
ARTIFACTS = (*CONFORM, "--artifacts", "out")
QUICK = ("conform", "--model", "mscs-page", "--suite", "quick", "--artifacts", "out")
EXPLAIN = ("explain", "--setting", "Port", "--online", "no", "--then", "start")
STORED = (
    "--file",
    str(TEST_DATA / "cluster-output/exports/sql-key-management"),
    "--reg",
    "copy.reg",
)


@pytest.fixture(autouse=True)
def as_for_a_user(monkeypatch):
    """Let an internal error in a secondary output be a warning, which it is not in other tests."""
    monkeypatch.delenv(RAISE_VARIABLE)


@pytest.fixture(autouse=True)
def _small_runs_in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    names = {"nested-roots", "add-a-missing-key"}
    monkeypatch.setattr(quick, "CASES", [case for case in CASES if case.name in names])
