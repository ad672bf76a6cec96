"""An internal error is reported on one line, with its location and the version."""

import sys
from importlib import metadata
from unittest.mock import Mock

import pytest
from z3 import Z3Exception

from clusckpt.cli import check, main
from clusckpt.messages.secondary_output import TRACEBACK_VARIABLE
from tests.support.commands import run


def failing(*_: object, **__: object) -> None:
    """Raise an exception whose message contains text from a file."""
    message = "no\x1b[31m\nway"
    raise ArithmeticError(message)


@pytest.mark.parametrize("asked", ["", "1"])
def test_internal_error_is_reported_on_one_line(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], asked: str
) -> None:
    """The line has the type, location and version. A traceback is printed on request."""
    monkeypatch.setattr(check, "read_trace", failing)
    monkeypatch.setattr(sys, "argv", ["clusckpt", "check", "a.jsonl"])
    monkeypatch.setenv(TRACEBACK_VARIABLE, asked)
    with pytest.raises(SystemExit) as ended:
        main()
    *trace, line = capsys.readouterr().err.splitlines()
    told, _, rest = line.partition(" at clusckpt.cli.check:")

    assert ended.value.code == 2
    assert bool(trace) == bool(asked)
    assert told == (r"clusckpt: internal error: ArithmeticError (no\u001b[31m\u000away)")
    assert rest.partition(", ")[2] == (
        f"version {metadata.version('clusckpt')}; please report this message, "
        f"and set {TRACEBACK_VARIABLE}=1 for a traceback"
    )


@pytest.mark.long(keep=["error1"])
@pytest.mark.parametrize(
    "error", [MemoryError(), Z3Exception(b"out of memory"), RuntimeError("can't start new thread")]
)
def test_running_out_of_memory_is_undecided(monkeypatch, error):
    """Running out of memory does not refute a proof, and needs no traceback."""
    monkeypatch.setattr("z3.Solver.check", Mock(side_effect=error))
    done = run(
        "prove", "--only", "CKPT-DELETED-WITH-RESOURCE", "--reading", "mscs-page", "--jobs", "1"
    )

    assert (done.returncode, done.stderr) == (
        3,
        ("clusckpt: out of memory; free some memory or use a smaller --jobs\n"),
    )
