"""A campaign counts its runs, exits with 0 if it finds nothing, and reports what it finds."""

from dataclasses import replace

import pytest

from clusckpt_model.rules import MSCS_PAGE_RULES, Rulebook
from clusckpt_model.rules.removal import case_sensitive
from clusckpt_spec.readings import MSCS_PAGE, Reading
from tests.support.model import campaign

SMALL = ["--reading", "mscs-page", "--runs", "20", "--steps", "20", "--jobs", "1", "--seed", "7"]


def test_runs_are_split_into_batches_with_distinct_seeds() -> None:
    planned = campaign.portions(["mscs-page", "kb174070"], 450, 50, 5, 1)
    alone = [one for one in planned if not one.agreement]

    assert [one.runs for one in alone if one.reading == "mscs-page"] == [200, 200, 50]
    assert sum(one.runs for one in planned if one.agreement) == 10
    assert len({one.seed for one in planned}) == len(planned)


def test_correct_model_exits_with_0(capsys: pytest.CaptureFixture[str]) -> None:
    """The campaign also prints its table."""
    status = campaign.main([*SMALL, "--agreement", "1"])
    told = capsys.readouterr().out

    assert status == 0
    assert told.startswith("seed 7\n")
    assert "mscs-page" in told


@pytest.mark.long
def test_violation_is_reported_with_rule_and_program(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A case-sensitive model gives status 1, the rule and a short program."""

    def faulty(_: Reading) -> Rulebook:
        return replace(MSCS_PAGE_RULES, comparison=case_sensitive)

    monkeypatch.setattr(campaign, "rulebook", faulty)
    status = campaign.main([*SMALL, "--runs", "200", "--agreement", "0"])
    told = capsys.readouterr().out

    assert status == 1
    assert "\nmscs-page:\nCKPT-" in told
    assert f"program, judged by {MSCS_PAGE.name}:\n  1. " in told


def test_a_reading_is_skipped_after_its_first_failure(monkeypatch):
    """Other readings still run."""
    monkeypatch.setattr(campaign, "run_batch", lambda batch: campaign.BatchResult(batch, 0, 0, "x"))
    planned = [campaign.Batch(name, 1, 1, 0) for name in ("mscs-page", "mscs-page", "kb174070")]
    results = campaign.campaign(planned, 1, lambda _: None)

    assert [result.batch.reading for result in results] == ["mscs-page", "kb174070"]
