"""The output and exit status of `python -m clusckpt_proofs.mutation`."""

import json
import sys
from pathlib import Path

import pytest

from clusckpt_proofs.mutation.classification import Fate
from clusckpt_proofs.mutation.command import main

CHOSEN = ["--reading", "mscs-page", "--action", "return_from_entry_point", "--jobs", "1"]


def _run(monkeypatch: pytest.MonkeyPatch, *arguments: str) -> int:
    monkeypatch.setattr(sys, "argv", ["mutation", *arguments])
    with pytest.raises(SystemExit) as ended:
        main()
    return int(ended.value.code or 0)


def test_text_output_ends_with_score_and_seed(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    _run(monkeypatch, *CHOSEN, "--sample", "4", "--seed", "7")
    last = capsys.readouterr().out.splitlines()[-1]

    assert last.startswith("specification mutation score ")
    assert last.endswith("; seed 7")
    assert " of 4 mutants killed " in last


def test_json_output_counts_every_outcome(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """The totals match the counts by action and by reading."""
    output = tmp_path / "score.json"
    _run(monkeypatch, *CHOSEN, "--format", "json", "--output", str(output))
    document = json.loads(output.read_text(encoding="utf-8"))

    assert capsys.readouterr().out == ""
    assert list(document["fates"]) == [fate.value for fate in Fate]
    assert sum(document["fates"].values()) == document["mutants"] > 0
    assert document["actions"]["return_from_entry_point"] == document["fates"]
    assert document["readings"]["mscs-page"] == document["fates"]
    listed = [entry["fate"] for entry in document["listed"]]
    assert len(listed) == sum(
        document["fates"][fate.value] for fate in (Fate.EQUIVALENT, Fate.SURVIVED, Fate.UNKNOWN)
    )


@pytest.mark.long
def test_outcomes_do_not_depend_on_job_count(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    chosen = [*CHOSEN, "--action", "call_entry_point", "--format", "json"]
    _run(monkeypatch, *chosen)
    one = json.loads(capsys.readouterr().out)
    _run(monkeypatch, *chosen, "--jobs", "2")
    two = json.loads(capsys.readouterr().out)

    assert one["actions"] == two["actions"]
    assert one["operators"] == two["operators"]
    assert [(entry["mutant"], entry["fate"]) for entry in one["listed"]] == [
        (entry["mutant"], entry["fate"]) for entry in two["listed"]
    ]


@pytest.mark.parametrize(
    ("arguments", "said"),
    [
        (["--reading", "nobody"], "unknown reading 'nobody'; use one of: mscs-page, "),
        (["--action", "nothing"], "unknown action 'nothing'; use one of: write, "),
        ([*CHOSEN, "--output", "/nowhere/score"], "score: a file that cannot be written"),
    ],
)
def test_invalid_arguments_exit_with_status_2(
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
    arguments: list[str],
    said: str,
) -> None:
    """An unknown name or an unwritable file is reported on standard error."""
    monkeypatch.setenv("COLUMNS", "1000")

    assert _run(monkeypatch, *arguments) == 2
    assert said in capsys.readouterr().err
