"""Programs and stored files from version 0.6.0 still work.

`test_released.py` checks that version's names, signatures, command lines and formats.
`tests/data/released/README.md` describes the files.
"""

import pytest

import clusckpt
from clusckpt import pytest_plugin, stateful
from tests.support.releases.released import (  # noqa: F401 - a fixture
    PROSE,
    RELEASED,
    STATUSES,
    Forgetful,
    Replicator,
    as_json,
    documents,
    folder,
    has_all,
    in_folder,
    logged_adapter,
    resume_quick_run,
    run,
    without_prose,
)

FILES = RELEASED / "0.6.0"
MAY_CHANGE = PROSE | {"advice", "next_step", "reason", "sentence", "slice", "source"}
"""JSON fields with wording, or with one of several possible counterexamples."""

VERDICTS = {
    "application": "conforms",
    "exact": "violates",
    "operator": "conforms",
    "subkey": "conforms",
}
"""`subkey` conforms because `exact` asserts nothing about subkeys."""


def keeps_fields(report, name):
    """Return whether a report has all of a stored one, apart from what may change."""
    (then,) = documents(FILES / name)
    now = as_json(report)
    for new, old in zip(now.get("traces", ()), then.get("traces", ()), strict=True):
        if "rests_on" in old:  # A pass may be found to test more rules, but not fewer.
            known = old["rests_on"]["rules"]
            new["rests_on"]["rules"] = [rule for rule in new["rests_on"]["rules"] if rule in known]
    return has_all(without_prose(now, MAY_CHANGE), without_prose(then, MAY_CHANGE))


@in_folder
def test_conforming_histories_keep_their_fields():
    paths = "0.6.0/trace-application.jsonl", "0.6.0/trace-operator.jsonl"
    report = clusckpt.check(*paths, reading="windows-observed", strict=True)

    assert report.passed
    assert keeps_fields(report, "check.json")


@in_folder
def test_violating_history_keeps_its_fields():
    report = clusckpt.check("0.6.0/trace-exact.jsonl", reading="windows-observed")

    assert not report.passed
    assert str(report).startswith("violates")
    assert keeps_fields(report, "check-lost.json")


@pytest.mark.parametrize(("name", "verdict"), VERDICTS.items())
def test_library_and_plugin_accept_histories(name, verdict):
    path = FILES / f"trace-{name}.jsonl"
    trace, oracle = clusckpt.load_trace(path), pytest_plugin.CheckpointOracle()
    oracle.begin(trace.header)
    for line in documents(path)[1:]:
        oracle.saw(line.pop("call"), **line.pop("observed", {}), **line)
    report = clusckpt.replay(trace.header, trace.lines, clusckpt.WINDOWS_OBSERVED_RULES)

    assert (report.kind, oracle.judgement.kind) == (verdict, verdict)


@pytest.mark.parametrize("module", [pytest_plugin, stateful])
def test_unspecified_is_a_broken_rule(module):
    assert issubclass(module.Unspecified, module.RuleBroken)


@in_folder
def test_review_keeps_the_next_step():
    report = clusckpt.review("0.5.0/cluster.yaml", "0.6.0/install.ps1")

    assert not report.passed
    assert keeps_fields(report, "review.json")


@pytest.mark.parametrize(("system", "status"), [(Replicator, 0), (Forgetful, 1)])
def test_conform_runs_one_case(system, status):
    report = clusckpt.conform(system, suite="quick", cases=["data-follows-moves"], max_shrinks=2)

    assert (report.status, report.passed) == (status, status == 0)


@pytest.mark.gate_cases("conforms")
@in_folder
@pytest.mark.parametrize("verdict", STATUSES)
def test_half_finished_quick_run_resumes(verdict, monkeypatch):
    """A `quick/4` run keeps its saved results, and its `check` command repeats the verdict."""
    monkeypatch.setenv("ADAPTER", logged_adapter())  # the command line must be the saved one
    now, verdicts, expected = resume_quick_run(FILES, verdict, "sh -c 'eval \"$ADAPTER\"'")

    assert (now["suite"], now["resumed"]) == ("quick/4", True)
    assert has_all(verdicts, expected)
    assert run((now["findings"][-1] if STATUSES[verdict] else now)["check"]) == STATUSES[verdict]
