"""Every report says what a baseline accepts, and which acceptance has expired."""

import json
from pathlib import Path

import pytest

import clusckpt
from clusckpt.cli.options import ReviewFormat
from clusckpt.design.advice.definitions import example_design
from clusckpt.files.designs.cluster_file import dump_cluster
from tests.support.commands import run, unwrapped

DESIGN = example_design(r"Software\Acme", instances=("A", "B"))
EXPIRED = "expired after 2020-01-01"


@pytest.fixture(autouse=True)
def _fleet(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("fleet").mkdir()
    Path("fleet/design.json").write_text(dump_cluster(DESIGN), encoding="utf-8")


def review(until, *arguments, severity="now"):
    (finding,) = clusckpt.review(DESIGN).findings
    entry = {"fingerprint": finding.fingerprint, "reason": "known", "until": until}
    baseline = {"format": "clusckpt-baseline/1", "accepted": [entry | {"severity": severity}]}
    Path("baseline.json").write_text(json.dumps(baseline), encoding="utf-8")
    return run("review", "--baseline", "baseline.json", *arguments)


@pytest.mark.parametrize("form", ReviewFormat)
def test_every_format_notes_an_expired_acceptance(form):
    done = review("2020-01-01", "fleet/design.json", "--format", form)
    is_report = form in {"text", "json", "html", "markdown", "sarif"}

    assert done.returncode == 1
    assert EXPIRED in unwrapped(done.stdout if is_report else done.stderr)


def test_an_expired_entry_is_noted_even_if_its_severity_is_too_low():
    """A higher severity alone would not accept the finding."""
    done = review("2020-01-01", "fleet/design.json", severity="one-failure")

    assert EXPIRED in unwrapped(done.stdout)


@pytest.mark.long(keep=["2020-01-01-0"])
@pytest.mark.parametrize(("until", "accepted"), [("2999-01-01", 1), ("2020-01-01", 0)])
def test_a_fleet_counts_accepted_findings_and_notes_expired_ones(until, accepted):
    fleet = "--fleet", "fleet", "--output", "fleet/results"

    text = review(until, *fleet).stdout
    summary = json.loads(review(until, *fleet, "--format", "json").stdout)

    assert (summary["clusters"], summary.get("accepted", 0)) == (1, accepted)
    assert (EXPIRED in str(summary)) == (not accepted)
    for report in (text, Path("fleet/results/summary.html").read_text("utf-8")):
        assert ("1 finding accepted" in report) == bool(accepted)
        assert (EXPIRED in report) == (not accepted)
