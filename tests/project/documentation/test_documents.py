"""The documentation's links, paths, commands, options and defaults match the code."""

import re
from collections.abc import Callable
from functools import cache
from importlib.util import find_spec
from inspect import signature
from pathlib import Path
from typing import Any

import pytest
from typer.main import get_command

import clusckpt
from clusckpt.checking.options import CheckOptions
from clusckpt.cli.app import SUMMARIES, app
from clusckpt.design.plans import verify

# pytester forgets the modules that an in-process run is the first to import.
from clusckpt.pytest_plugin import DEFAULT_READING, oracle, summary  # noqa: F401
from clusckpt.stateful import CheckpointMachine
from clusckpt_proofs.queries import check_invariant
from clusckpt_spec.prose.markdown import anchor
from clusckpt_spec.prose.pages import headings
from clusckpt_spec.readings import reading
from tests.support.project.documents import page
from tests.support.samples import matching

pytest_plugins = ["pytester"]

REPOSITORY = Path(__file__).resolve().parents[3]
COMMANDS = REPOSITORY / "docs" / "reference" / "commands.md"
FOLDERS = ("docs", "spec/clusckpt_spec", "model", "tools", "proofs", "tests")
DOCUMENTS = sorted(
    path.relative_to(REPOSITORY).as_posix()
    for path in (
        *matching(REPOSITORY, "*.md"),
        *(found for folder in FOLDERS for found in (REPOSITORY / folder).rglob("*.md")),
    )
)
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)")
NAMED = re.compile(r"`((?:spec|model|tools|proofs|tests|\.ci)/[\w./-]+)`")
CODE = re.compile(r"^ *```.*?^ *```$|`[^`]+`", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"(?<!from )clusckpt ([a-z]+)((?: [^`\n#|;]*)?)")


@pytest.mark.parametrize("name", DOCUMENTS)
def test_commands_and_options_exist(name: str) -> None:
    text = "\n".join(CODE.findall((REPOSITORY / name).read_text(encoding="utf-8")))
    unknown = [
        f"{command} {option}"
        for command, rest in COMMAND.findall(text)
        for option in ("", *re.findall(r"(?<= )--[a-z][a-z-]+", rest.partition(" -- ")[0]))
        if command not in SUMMARIES or (option and option not in options(command))
    ]

    assert unknown == []


@cache
def options(command: str) -> set[str]:
    """Return the options of a command."""
    found = get_command(app).get_command(None, command)
    return {"--help", *(option for parameter in found.params for option in parameter.opts)}


@pytest.mark.parametrize("command", SUMMARIES)
def test_every_command_is_listed_and_has_help_for_every_option(command: str) -> None:
    parameters = get_command(app).get_command(None, command).params

    assert f"\n| `{command}" in COMMANDS.read_text(encoding="utf-8")
    assert [parameter.name for parameter in parameters if not parameter.help] == []


@pytest.mark.parametrize("name", DOCUMENTS)
def test_links_and_paths_exist(name: str) -> None:
    document = REPOSITORY / name
    text = re.sub(
        r"^```.*?^```$", "", document.read_text(encoding="utf-8"), flags=re.MULTILINE | re.DOTALL
    )
    wrong = [path for path in NAMED.findall(text) if not (REPOSITORY / path).exists()]
    for place, heading in LINK.findall(text):
        target = document.parent / place if place else document
        if not target.exists():
            wrong.append(place)
        elif heading and heading not in map(anchor, headings(target.read_text(encoding="utf-8"))):
            wrong.append(f"{place}#{heading}")

    assert wrong == []


def test_modules_that_are_run_have_an_entry_point() -> None:
    text = "".join((REPOSITORY / name).read_text(encoding="utf-8") for name in DOCUMENTS)
    modules = set(re.findall(r"python -m ((?:clusckpt|tests)[a-z_.]*[a-z])(?![\w.])", text))

    assert len(modules) > 10
    for module in modules:
        path = REPOSITORY.joinpath(*module.split("."))
        if not module.startswith("tests."):
            path = Path(find_spec(module).origin.removesuffix("__init__.py"))
        assert (path / "__main__.py").is_file() or (
            '__name__ == "__main__"' in path.with_suffix(".py").read_text(encoding="utf-8")
        ), module


def test_event_object_example_detects_unsaved_change(pytester: pytest.Pytester) -> None:
    """The example passes, and fails with a full report if the tool does not save a change."""
    example = (REPOSITORY / "docs/examples/test_tool.py").read_text(encoding="utf-8")
    forgetful = re.sub(r"\S.*# without this line the test fails", "pass", example)
    pytester.makepyfile(test_tool=example, test_forgetful=forgetful)
    result = pytester.runpytest_inprocess("-v", "-W", "error")

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(
        [
            "*RuleBroken: At step 4, N2 has the tree from before step 2, *",
            "* CKPT-CAPTURE-ONLINE is violated under windows-observed:",
            "* 4. Group G is moved to N2 (MoveClusterGroup)",
            "*   got      Software?Acme on N2: Port = 1",
            "*   allowed  Software?Acme on N2: Port = 2",
            "*   causes   * (CKPT-CAPTURE-ONLINE*",
            "* (CKPT-RESTORE-BEFORE-ONLINE)",
            "* to tell them apart, record the stored copy of *",
            "*   sources  clusckpt rules *",
            "*Captured trace for clusckpt check call*",
            '{"call":"MoveClusterGroup",*',
            "2 traces checked: 1 conforms, 1 violates",
            "5 rules exercised: CKPT-CAPTURE-ONLINE, CKPT-KB-RESTORE-AT-ONLINE, CKPT-MOVE-GROUP, *",
        ]
    )


def default(function: Callable[..., object], parameter: str) -> Any:
    """Return the default value of a parameter."""
    return signature(function).parameters[parameter].default


def test_the_table_of_default_readings_matches_the_code() -> None:
    """Each entry point with a declared default has that default in its row."""
    rows = re.findall(
        r"^\| (`.+?) \| (`.+?) \| .+ \|$", page("reference/readings.md"), re.MULTILINE
    )
    documented = {
        entry: re.findall(r"`(.+?)`", readings)
        for entries, readings in rows
        for entry in re.findall(r"`(.+?)`", entries)
    }
    declared = {
        "check": CheckOptions().deciding,
        "checkpoint_oracle": [reading(DEFAULT_READING)],
        "CheckpointMachine": [CheckpointMachine.reading],
        "clusckpt.conform": default(clusckpt.conform, "readings"),
        "clusckpt.review": [default(clusckpt.review, "reading")],
        "explain": [default(verify, "rules").reading],
        "clusckpt.step": [default(clusckpt.step, "rules").reading],
        "check_invariant": [default(check_invariant, "reading")],
    }

    assert {entry: documented[entry] for entry in declared} == {
        entry: [chosen.name for chosen in readings] for entry, readings in declared.items()
    }
