"""An exception or an exit is reported with a shrunk program, and so is an interrupted run."""

import subprocess
import sys
from pathlib import Path

import pytest
from hypothesis.stateful import run_state_machine_as_test

import clusckpt
from clusckpt.testkit import progress
from tests.support.model.machines import bounded
from tests.support.stateful.replicators import Replicator, machine_for

pytestmark = pytest.mark.filterwarnings("ignore::clusckpt.stateful.CoverageWarning")
EXAMPLES = Path(__file__).parents[4] / "docs" / "examples"


class Raises(Replicator):
    """Cannot stop on N2."""

    def offline(self, resource):
        """Raise there."""
        if resource in self.running and "N2" in self.owners.values():
            message = "no \x1b[2J room"
            raise OSError(message)
        super().offline(resource)


def adapter(folder, statement):
    """Return the command of a copier whose restore on N2 is one statement."""
    path = folder / "adapter.py"
    path.write_text(
        f"import os, signal, sys; sys.path.append({str(EXAMPLES)!r})\n"
        "from replicator import Replicator\n"
        "class Tool(Replicator):\n"
        "    def restore(self, node, root, copy):\n"
        "        if node != 'N2': return super().restore(node, root, copy)\n"
        f"        {statement}\n"
        "Tool.serve()\n"
    )
    return [sys.executable, "-B", str(path)]


def steps_in(story):
    return [line for line in story if line[1:2].isdigit()]


def test_an_exception_in_a_class_has_a_shrunk_program_and_a_traceback():
    report = clusckpt.conform(Raises)
    (fault,) = report.faults

    assert (report.passed, fault.kind) == (False, "raises")
    assert len(steps_in(fault.story)) <= 3
    assert "raise OSError(message)" in str(report)
    assert "\x1b" not in "".join(fault.story)


@pytest.mark.long
def test_the_machine_shrinks_an_exception():
    with pytest.raises(OSError, match="room") as failure:
        run_state_machine_as_test(machine_for(Raises), settings=bounded(100, 30))

    assert len([note for note in failure.value.__notes__ if note.startswith("state.")]) == 4


@pytest.mark.long
def test_an_adapter_that_exits_has_a_shrunk_program_and_its_standard_error(tmp_path):
    report = clusckpt.conform(adapter(tmp_path, "sys.exit('disk full')"), budget=1)
    (fault,) = report.faults

    assert len(steps_in(fault.story)) == 2
    assert fault.story[-1] == "   stderr   disk full"


def test_a_violation_shows_the_standard_error_of_its_own_calls(tmp_path):
    """The first program has a write, which is not needed and would suggest the capture rule."""
    (finding,) = clusckpt.conform(adapter(tmp_path, "print('merge failed')"), budget=1).findings

    assert (finding.rule, len(steps_in(finding.story))) == ("CKPT-RESTORE-BEFORE-ONLINE", 2)
    assert [line for line in finding.story if "merge" in line] == ["   stderr   merge failed"]


@pytest.mark.long
@pytest.mark.skipif(sys.platform == "win32", reason="Windows cannot catch SIGTERM")
def test_sigterm_prints_the_report(tmp_path):
    tool = adapter(tmp_path, "os.kill(os.getppid(), signal.SIGTERM)")
    command = [sys.executable, "-m", "clusckpt", "conform", "--", *tool]
    done = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603

    assert done.returncode == 130
    assert "results are partial" in done.stdout


def test_a_long_program_shows_progress(monkeypatch, capsys):
    monkeypatch.setattr(progress, "LOG_INTERVAL", 0)
    clusckpt.conform(Replicator, budget=2)

    assert "1 program run; this program is at call 2 (" in capsys.readouterr().err


@pytest.mark.parametrize("suite", ["random", "quick"])
def test_the_traceback_of_ctrl_c_reaches_the_method_that_was_running(suite):
    class Hangs(Replicator):
        def online(self, _resource):
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt) as raised:
        clusckpt.conform(Hangs, suite=suite)

    assert raised.traceback[-1].name == "online"
    assert "results are partial" in raised.value.__notes__[0]
