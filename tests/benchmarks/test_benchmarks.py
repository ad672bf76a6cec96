"""Tests that the benchmarks measure what they claim. They assert nothing about time."""

import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

import pytest

from clusckpt_proofs import Kind, Result, Verdict
from clusckpt_spec.readings import MSCS_PAGE
from clusckpt_spec.system.symbols import Scope, enumerated, unbounded
from tests.benchmarks import fleet, hives, logs, proofs
from tests.support.suite.selection import REPOSITORY

SMALL = enumerated(Scope(node=1, resource=1, key=1, data=2))


def test_finite_and_unbounded_runs_sample_same_obligations() -> None:
    anywhere = proofs.sampled(MSCS_PAGE, unbounded(), 5)
    finite = proofs.sampled(MSCS_PAGE, SMALL, 5)

    assert len(anywhere) == 5
    assert [one.name for one in anywhere] == [one.name for one in finite]


def test_measured_obligations_are_counted_as_proved() -> None:
    anywhere = proofs.measured(proofs.sampled(MSCS_PAGE, unbounded(), 2), 20_000)
    finite = proofs.measured(proofs.sampled(MSCS_PAGE, SMALL, 2), 20_000, grounded=True)

    assert anywhere.cells[:2] == finite.cells[:2] == ("2", "2")


def test_timeout_is_not_counted_as_proved() -> None:
    chosen = [
        one
        for one in proofs.sampled(MSCS_PAGE, unbounded(), 10_000)
        if one.name.endswith("/step/captured_while_online/restore")
    ]

    assert proofs.measured(chosen, 1).cells[:2] == ("1", "0")


@pytest.mark.parametrize(("result", "status"), [(Result.HOLDS, 0), (Result.UNKNOWN, 1)])
def test_both_tables_are_printed(
    capsys: pytest.CaptureFixture[str],
    monkeypatch: pytest.MonkeyPatch,
    result: Result,
    status: int,
) -> None:
    """The tables cover the proofs and the finite sizes. An unproved obligation gives status 1."""
    verdict = Verdict("a/b/step/c/d", Kind.STEP, (), result, 0.5, ())
    monkeypatch.setattr(proofs, "prove", lambda *_, **__: iter([verdict]))
    arguments = ["--reading", "mscs-page", "--size", "1", "--sample", "1", "--jobs", "1"]

    assert proofs.main(arguments) == status
    told = capsys.readouterr().out
    for part in ("a/b/step/c/d", "any number", "1 x 1 x 1"):
        assert part in told


def test_every_log_kind_is_measured(capsys: pytest.CaptureFixture[str]) -> None:
    """Each kind of log is read to its end, and a baseline is shown next to it."""
    assert logs.main(["--megabytes", "1"]) == 0
    told = capsys.readouterr().out
    for kind, _, _ in logs.LOGS:
        assert kind in told


def test_registry_readers_are_measured(capsys: pytest.CaptureFixture[str]) -> None:
    """Both hive readers and the `.reg` reader are measured on the same tree."""
    hives.main(["--values", "100"])
    told = capsys.readouterr().out

    assert [told.count(name) for name in ("hivex", "clusckpt", "export.reg")] == [1, 2, 1]


def test_fleet_review_is_measured_on_first_and_repeat_run(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    commands: list[Sequence[str]] = []

    def measured(command: Sequence[str]) -> tuple[float, float, int]:
        commands.append(command)
        assert len(list(Path(command[-5]).iterdir())) == 3
        return 1.5, 2.5, 7

    monkeypatch.setattr(fleet, "measured", measured)
    fleet.main(["--clusters", "3", "--jobs", "1"])
    told = capsys.readouterr().out

    assert commands[0] == commands[1]
    assert [told.count(one) for one in ("all new", "nothing new", "1.5 s", "7 MiB")] == [1, 1, 2, 2]


@pytest.mark.long
@pytest.mark.parametrize(
    ("arguments", "last_row"),
    [
        ("lost_write 20", "violation"),
        ("watch --rounds 1 --writes 30", "faulty"),
        ("histories --rounds 1 --lines 500", "html / text"),
    ],
)
def test_a_benchmark_runs_to_its_last_row(arguments, last_row):
    """Each of these benchmarks checks its own verdicts, so a new rule can break it."""
    name, *options = arguments.split()
    command = [sys.executable, "-m", f"tests.benchmarks.{name}", *options]

    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=False)  # noqa: S603 - our own program

    assert done.returncode == 0, done.stderr
    assert last_row in done.stdout
