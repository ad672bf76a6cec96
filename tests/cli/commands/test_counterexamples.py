"""`clusckpt prove --counterexamples` writes traces that `clusckpt check` accepts."""

from pathlib import Path

import pytest
from typer.testing import CliRunner

from clusckpt.cli.app import app
from tests.support.oracle.by_the_rules import check_by_the_rules


def _run(*arguments: str) -> tuple[int, str]:
    result = CliRunner().invoke(app, [*arguments])
    return result.exit_code, result.output


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_each_trace_is_allowed_under_its_reading(tmp_path: Path) -> None:
    """Each trace file is named after its reading and its rule."""
    told = tmp_path / "told"
    status, out = _run("prove", "--reading", "windows-observed", "--counterexamples", str(told))
    traces = sorted(told.iterdir())

    assert status == 0
    assert "a crash before" in out
    assert [one.name for one in traces if one.suffix != ".jsonl"] == []
    assert len(traces) == 6
    for trace in traces:
        assert check_by_the_rules(trace, reading="windows-observed").passed


@pytest.mark.rule("CKPT-CAPTURE-ONLINE")
def test_ms_cmrp_counterexample_violates_mscs_page(tmp_path: Path) -> None:
    """The trace has a change that is not yet captured."""
    _run("prove", "--reading", "ms-cmrp", "--counterexamples", str(tmp_path))
    trace = tmp_path / "ms-cmrp-captured_while_online.jsonl"

    assert _run("check", "--reading", "mscs-page", str(trace))[0] == 1


def test_existing_file_is_not_overwritten(tmp_path: Path) -> None:
    """The command reports the file and exits with status 2."""
    there = tmp_path / "live-pair-captured_while_online.jsonl"
    there.write_text("mine", encoding="utf-8")
    status, out = _run("prove", "--reading", "live-pair", "--counterexamples", str(tmp_path))

    assert status == 2
    assert "file already exists" in out
    assert there.read_text(encoding="utf-8") == "mine"
