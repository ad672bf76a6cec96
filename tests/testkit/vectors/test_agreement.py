"""`conform` and runner.mjs give an adapter the same verdict under the same reading."""

import subprocess
from pathlib import Path

import pytest

import clusckpt
from clusckpt.testkit.vectors.bundled import folder
from tests.support.suite.programs import program
from tests.support.testkit.conformance.adapters import adapter_command

VECTORS = Path(str(folder()))
PASS, FAIL, UNDECIDED = 0, 1, 3
READINGS = "mscs-page", "windows-observed"
MAIN_FILES = "restore", "capture", "instances"

TABLE = {
    "adapter.py": (PASS, MAIN_FILES),
    "no-stored": (PASS, MAIN_FILES),
    "Replicator": (PASS, MAIN_FILES),
    "faulty_adapter.py": (FAIL, MAIN_FILES),
    "no-restore": (FAIL, ["restore"]),
    "no-stored no-restore": (FAIL, ["restore"]),
    "no-capture": (FAIL, ["capture"]),
    "one-copy-per-key": (FAIL, ["instances"]),
    "into-other-instance": (FAIL, ["instances"]),
    "push-everywhere": (FAIL, ["instances"]),
    "warm-standby": (FAIL, ["instances"]),  # Naming a reading turns off the open choice A31.
    "blind no-restore": (UNDECIDED, ["restore"]),
    "only-write": (UNDECIDED, ["restore", "instances"]),
    "only-write no-restore": (UNDECIDED, ["restore"]),
    "no-move": (UNDECIDED, ["restore", "instances"]),
    "move-refused": (UNDECIDED, ["restore", "instances"]),
    "no-write no-capture": (UNDECIDED, ["capture"]),
}
"""The exit status of each adapter, and the vector files that show it."""

CASES = {
    f"{name}, {reading}": (name, reading, 10, *row)
    for name, row in TABLE.items()
    for reading in READINGS
} | {
    # A `Copier` captures only at wait() and at a stop.
    "Replicator, mscs-page": ("Replicator", "mscs-page", 10, FAIL, ["restore", "capture"]),
    "smoke test of adapter.py": ("adapter.py", "mscs-page", 3, PASS, ["instances"]),
    "smoke test of no-stored": ("no-stored", "windows-observed", 3, PASS, ["restore"]),
    "smoke test of Replicator": ("Replicator", "windows-observed", 3, PASS, ["restore"]),
}


def run_vectors(subject, reading, command):
    runner = program("node"), VECTORS.parent / "runners" / "runner.mjs"
    arguments = *runner, VECTORS / f"{subject}.json", reading, *command
    return subprocess.run(arguments, capture_output=True, text=True, check=False)  # noqa: S603 - our runner


@pytest.mark.long(keep=["faulty_adapter.py, mscs-page"])
@pytest.mark.parametrize("case", CASES)
def test_the_verdicts_agree(case):
    name, reading, budget, status, subjects = CASES[case]
    command = adapter_command(name)
    report = clusckpt.conform(command, readings=[reading], budget=budget, shrink=False)
    runs = {subject: run_vectors(subject, reading, command) for subject in subjects}

    assert report.status == status, str(report)
    assert {subject: run.returncode for subject, run in runs.items()} == dict.fromkeys(runs, status)
    # Node.js also exits with 1 if the runner crashes.
    assert all(run.stderr.startswith("pass ") for run in runs.values())


@pytest.mark.long(keep=["only-write-no case passed", "no-registry no-restore-*"])
@pytest.mark.parametrize(
    ("name", "reason"),
    [
        ("only-write", "no case passed"),
        ("blind no-restore", "nothing was observed"),
        ("no-registry no-restore", "the adapter does not observe the registry"),
        ("move-refused", "the adapter lacks or refuses MoveClusterGroup and NodeCrash"),
    ],
)
def test_the_runner_says_why_it_is_undecided(name, reason):
    ended = run_vectors("restore", "mscs-page", adapter_command(name))

    assert ended.returncode == UNDECIDED
    assert ended.stderr.splitlines()[-1] == f"undecided: {reason}"
