"""Help shows metavars instead of Python types, and piped text has no trailing spaces."""

import re
from importlib import resources
from io import StringIO
from pathlib import Path

import pytest

from clusckpt.cli.app import SUMMARIES, TASKS
from clusckpt.cli.output import write_verbatim
from clusckpt.reporting.console import PlainConsole
from tests.support.commands import run
from tests.support.samples import matching

DATA = Path(str(resources.files("clusckpt").joinpath("data")))
TRACE = DATA / "incidents" / "rc11-login-mode-flips.jsonl"
DESIGN = min(matching(DATA / "clusters", "*.yaml"))
PYTHON_TYPE = re.compile(r"<(list|bool|str|path|file|dir|int|float)\b|<\w+\||\b(TEXT|INTEGER) {2}")
RUNS = {
    "review": [DESIGN, "--witness"],
    "explain": ["--file", TRACE],
    "export": [DESIGN, "--to", "cluster"],
    "check": [TRACE, "--reading", "all", "--evidence"],
    "conform": ["--dry-run"],
    "vectors": [],
    "gallery": ["--list"],
    "rules": ["--table"],
    "prove": ["--only", "CKPT-NOT-PASSED-TO-DLL", "--reading", "mscs-page"],
}


def padded(text):
    """Return the lines that end with a space."""
    return [line for line in text.splitlines() if line.endswith(" ")]


@pytest.mark.parametrize("command", ["", *SUMMARIES])
def test_help_has_no_python_types_or_padding(command):
    """This holds for the application and for every command."""
    result = run(*command.split(), "--help")

    assert (result.returncode, "Usage: " in result.stdout) == (0, True)
    assert not PYTHON_TYPE.search(result.stdout)
    assert padded(result.stdout) == []


def test_help_shows_metavars_and_choices():
    """A flag has no metavar."""
    words = " ".join(run("check", "--help").stdout.split())

    for part in ("--output FILE", "--reading NAME", "text|json|junit|html", "--help -h Show"):
        assert part in words


@pytest.mark.parametrize("command", SUMMARIES)
def test_descriptions_get_45_of_80_columns(command, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")

    rows = re.findall(r"^│ (.{76}) │$", run(command, "--help").stdout, re.MULTILINE)

    descriptions = [found[1] for row in rows if (found := re.search(r"  (\S.*)", row))]
    assert min(map(len, descriptions)) >= 45


@pytest.mark.parametrize(
    ("command", "first"),
    [("check", ["--strict", "--reading"]), ("conform", ["--budget", "--rules"])],
)
def test_the_common_options_come_first(command, first):
    assert re.findall(r"^│ (--\S+)", run(command, "--help").stdout, re.MULTILINE)[:2] == first


def test_help_shows_defaults_and_limits():
    words = " ".join(run("conform", "--help").stdout.replace("│", "").split())

    for part in (
        "[default: text]",
        "[default: 0]",
        "[default: 100; 1000 for a class]",
        "[maximum: 3600]",
    ):
        assert part in words
    assert "Violations of other rules are still reported" in words


def test_commands_are_grouped_by_task():
    """Each heading is followed by its commands."""
    shown = re.findall(r"^╭─ (.+?) ─|^│ (\w+) ", run("--help").stdout, re.MULTILINE)
    expected = [entry for task, commands in TASKS.items() for entry in (task, *commands)]

    assert [heading or command for heading, command in shown] == ["Options", *expected]


@pytest.mark.long(
    keep=["review", "explain", "export", "check", "conform", "vectors", "gallery", "rules"]
)
@pytest.mark.parametrize("command", RUNS)
def test_piped_text_has_no_padding(command):
    """These reports have tables. `test_every_command.py` checks one report of every command."""
    result = run(command, *RUNS[command])

    assert result.returncode in {0, 1, 3}
    assert result.stdout
    assert padded(result.stdout + result.stderr) == []


def test_exact_output_keeps_trailing_spaces():
    """In a diff, a blank context line is a single space."""
    file = StringIO()
    write_verbatim(PlainConsole(file=file), "-a \n \n")

    assert file.getvalue() == "-a \n \n"
