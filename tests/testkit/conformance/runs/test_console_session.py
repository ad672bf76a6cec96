"""End-to-end tests of `clusckpt conform --console` with a simulated user."""

import json
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import pytest

from clusckpt.cli import main
from clusckpt.testkit.systems.console import ConsoleSystem
from clusckpt.testkit.systems.model import ModelSystem
from clusckpt_spec.formats.adapter import Answer, ResetParams
from clusckpt_spec.formats.events import AnyEvent
from clusckpt_spec.readings import MSCS_PAGE
from tests.support.testkit.conformance.faulty_system import with_bug
from tests.support.testkit.conformance.human import Human

BUDGET = (
    "--reading",
    "mscs-page",
    "--rules",
    "CKPT-FAILOVER",
    "--rules",
    "CKPT-RESTORE-BEFORE-ONLINE",
)


@dataclass(frozen=True)
class Sitting:
    """The result of a console session: exit status, report, and what the user read and typed."""

    status: int
    report: str
    read: str
    answers: int


Sit = Callable[..., Sitting]


@pytest.fixture
def sit(monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], tmp_path: Path) -> Sit:
    """Run a console session with a simulated user and this test's session file."""

    def sat(human: Human, *options: str) -> Sitting:
        reset, call = ConsoleSystem.reset, ConsoleSystem.call

        def sets_up(system: ConsoleSystem, start: ResetParams) -> None:
            human.sets_up(start)
            reset(system, start)

        def does(system: ConsoleSystem, event: AnyEvent) -> Answer:
            human.does(event)
            return call(system, event)

        command = ["clusckpt", "conform", "--console", str(tmp_path / "session"), *options]
        with monkeypatch.context() as patch:
            patch.setattr(ConsoleSystem, "reset", sets_up)
            patch.setattr(ConsoleSystem, "call", does)
            patch.setattr(sys, "argv", command)
            patch.setattr(sys, "stdin", human)
            patch.setattr(sys, "stderr", human)
            with pytest.raises(SystemExit) as ended:
                main()
        return Sitting(
            int(ended.value.code or 0), capsys.readouterr().out, human.getvalue(), human.given
        )

    return sat


def test_console_session_ends_with_a_verdict(sit: Sit, tmp_path: Path) -> None:
    """An invalid answer repeats the question, every answer is saved, and the verdict is right."""
    human = Human(ModelSystem(MSCS_PAGE), slips=2)
    done = sit(human, *BUDGET, "--format", "json")
    document = json.loads(done.report)
    kept = (tmp_path / "session").read_text(encoding="utf-8").splitlines()

    assert done.status == 0
    assert document["verdict"] == "conforms"
    assert document["implementation"]["name"] == "a person at a console"
    assert done.read.startswith("\nProgram 1 of 2\nSet up:\n  a cluster with the nodes N1")
    assert done.read.count('> invalid answer "hm?"; expected a 32-bit number') == 2
    assert "\nStep 1 of 4. OnlineClusterResource: Start-ClusterResource -Name 'R1' -- " in done.read
    assert len(kept) == done.answers - 2


@pytest.mark.long
def test_default_session_asks_few_questions(sit: Sit) -> None:
    """The default session has 65 questions for 20 rules, and repeats no action."""
    done = sit(Human(ModelSystem(MSCS_PAGE)), "--reading", "mscs-page", "--format", "json")
    document = json.loads(done.report)

    assert document["programs"] == document["executions"] == 11
    assert done.answers <= 65
    assert len([one for one in document["rules"] if one["verdict"] == "conforms"]) >= 20


@pytest.mark.long
def test_interrupted_session_is_resumed(sit: Sit, tmp_path: Path) -> None:
    """The first run is undecided; the second asks only the remaining questions."""
    whole = sit(Human(ModelSystem(MSCS_PAGE)), *BUDGET, "--console", str(tmp_path / "other"))
    left = sit(Human(ModelSystem(MSCS_PAGE), patience=3), *BUDGET)
    back = sit(Human(ModelSystem(MSCS_PAGE)), *BUDGET)
    again = sit(Human(ModelSystem(MSCS_PAGE), patience=0), *BUDGET)

    assert (left.status, left.answers) == (3, 3)
    assert "end of input" in left.report
    assert "hint: run the same command with --console" in left.report
    assert back.status == 0
    assert back.answers == whole.answers - 3
    assert (again.status, again.answers) == (0, 0)


def test_console_session_detects_a_missing_capture(sit: Sit) -> None:
    """The data restored after a failover reveals the violation."""
    human = Human(with_bug("skip capture"))
    done = sit(human, "--reading", "mscs-page")

    assert done.status == 1
    assert done.answers <= 10
    assert "violates CKPT-RESTORE-BEFORE-ONLINE" in done.report
    assert "(CKPT-RESTORE-BEFORE-ONLINE)" in done.report


def test_session_file_of_another_program_is_rejected(sit: Sit) -> None:
    """The exit status is 2, and the message gives the next step."""
    sit(Human(ModelSystem(MSCS_PAGE)), *BUDGET)
    human = Human(ModelSystem(MSCS_PAGE))
    done = sit(human, *BUDGET, "--rules", "CKPT-ADD-REGISTRY")

    assert done.status == 2
    assert "hint: use the options that the session was started with, or choose a new" in done.read
    assert "Traceback" not in done.read


def test_report_marks_a_resumed_session(sit: Sit) -> None:
    """Only a report that uses saved answers is marked as resumed."""
    first = sit(Human(ModelSystem(MSCS_PAGE)), *BUDGET, "--format", "json")
    second = sit(Human(ModelSystem(MSCS_PAGE)), *BUDGET, "--format", "json")

    assert "resumed" not in json.loads(first.report)
    assert json.loads(second.report)["resumed"] is True
