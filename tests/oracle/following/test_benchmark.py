"""Tests of the oracle benchmark's traces and output. They assert nothing about time."""

from pathlib import Path

import pytest

from clusckpt.files.traces.trace_file import load_trace
from clusckpt_spec.formats.events import RegSetValueEx
from clusckpt_spec.readings import MSCS_PAGE, Reading
from tests.benchmarks import oracle


def test_generated_trace_has_the_requested_size(tmp_path: Path) -> None:
    path = tmp_path / "trace.jsonl"
    oracle.write_trace(path, 200, 2, later=False)
    lines = load_trace(path).lines

    assert len(lines) == 200
    assert {one.event.value for one in lines if isinstance(one.event, RegSetValueEx)} == {0, 1}


@pytest.mark.long(keep=["*-False-reading0", "8-False-*", "8-True-reading0"])
@pytest.mark.parametrize("reading", oracle.READINGS)
@pytest.mark.parametrize("lost", [False, True])
@pytest.mark.parametrize("values", [1, 8])
def test_check_command_and_replay_agree(
    tmp_path: Path, reading: Reading, values: int, *, lost: bool
) -> None:
    """Both accept a legal trace, and reject one that loses a change."""
    path, later = tmp_path / "trace.jsonl", oracle.is_later(reading)
    oracle.write_trace(path, 20, 1_000, values, later=later, lost=lost)

    assert oracle.replayed(path, later=later) is not lost
    assert oracle.checked(path, reading) == int(lost)


def test_unexpected_verdict_is_not_timed(tmp_path: Path) -> None:
    path = tmp_path / "trace.jsonl"
    oracle.write_trace(path, 200, 2, later=False)

    with pytest.raises(RuntimeError, match="status 0, and the replay says True"):
        oracle.compared(path, path, MSCS_PAGE, 1)


def test_the_table_is_printed(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """The command prints each kind of trace with its ratios."""
    monkeypatch.setattr(oracle, "compared", lambda *_: ["3.5", "1.5"])

    assert oracle.main(["--events", "1000", "--rounds", "1"]) == 0
    told = capsys.readouterr().out
    for part in ("windows-observed", "every value new", "last change lost", "1,000", "3.5"):
        assert part in told


def test_the_table_of_shapes_is_printed(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """Each row divides its first time by its second, and leaves out the warm-up round."""
    seconds = iter([9.0, 1.0, 5.0, 2.0] * 5)
    monkeypatch.setattr(oracle, "timed", lambda _: (next(seconds), 0))
    monkeypatch.setattr(
        oracle, "whole_process", lambda path, *_: 2 if path.stem == "one-fci" else 5
    )

    assert oracle.main(["--shapes", "--rounds", "1"]) == 0
    assert capsys.readouterr().out.count("2.5 (2.5 to 2.5)") == 8


def test_a_shape_that_does_not_conform_is_not_measured(monkeypatch: pytest.MonkeyPatch) -> None:
    """An undecided check would be faster than a complete one."""
    monkeypatch.setattr(oracle, "checked", lambda *_: 3)

    with pytest.raises(RuntimeError, match="status 3"):
        oracle.shapes_table(1)
