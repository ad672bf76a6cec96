"""Each command runs once on the examples. The other tests in this folder cover the details."""

import shlex
import sys

import pytest

from clusckpt.cli.app import SUMMARIES
from tests.support.commands import run
from tests.support.project.documents import DOCS

RUNS = {
    "review cluster.yaml --witness": (1, "Payroll overwrites the data of Billing"),
    "check lost-change.jsonl": (1, "violates CKPT-CAPTURE-ONLINE"),
    "explain --setting Port --changed-on N1 --online no --then start": (0, "What to do now"),
    "export cluster.yaml --to cluster": (0, "clusckpt-cluster/1"),
    "conform --budget 5 -- python adapter.py": (0, "conforms: Example"),
    "vectors --rule CKPT-INSTANCES": (0, "B runs, B comes to A"),
    "gallery --only 'skip capture' --budget 5": (0, "CKPT-CAPTURE-ONLINE"),
    "prove --only CKPT-IN-BACKUP --reading mscs-page --jobs 1": (0, "proved as published  5."),
    "rules CKPT-IN-BACKUP": (0, "Checkpoints are included in backups"),
    "demo --quick": (0, "CKPT-OFFLINE-OVERWRITTEN is violated, as expected"),
}


def test_no_command_is_left_out():
    assert sorted(line.split()[0] for line in RUNS) == sorted(SUMMARIES)


@pytest.mark.parametrize("line", RUNS, ids=lambda line: line.split()[0])
def test_command_gives_its_result(line, monkeypatch):
    monkeypatch.chdir(DOCS / "examples")
    status, expected = RUNS[line]
    done = run(*(sys.executable if word == "python" else word for word in shlex.split(line)))

    assert (done.returncode, expected in done.stdout) == (status, True), done
    assert " \n" not in done.stdout + done.stderr
