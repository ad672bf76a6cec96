"""The documentation's examples work, and its links, paths, commands and options exist."""

import doctest
import re
from functools import cache
from pathlib import Path

import pytest
from typer.main import get_command

from clusckpt.cli.app import SUMMARIES, app

# pytester forgets the modules that an in-process run is the first to import.
from clusckpt.pytest_plugin import oracle, summary  # noqa: F401
from clusckpt_spec.prose.markdown import anchor
from clusckpt_spec.prose.pages import headings

pytest_plugins = ["pytester"]

REPOSITORY = Path(__file__).resolve().parent.parent
LIBRARY = REPOSITORY / "docs" / "reference" / "library.md"
ORACLE = REPOSITORY / "docs" / "how-to" / "use-the-oracle.md"
COMMANDS = REPOSITORY / "docs" / "reference" / "commands.md"
FOLDERS = ("docs", "spec/clusckpt_spec", "model", "proofs", "tests")
DOCUMENTS = sorted(
    path.relative_to(REPOSITORY).as_posix()
    for path in (
        *REPOSITORY.glob("*.md"),
        *(page for folder in FOLDERS for page in (REPOSITORY / folder).rglob("*.md")),
    )
)
LINK = re.compile(r"\]\((?!https?:)([^)#\s]*)(?:#([^)]*))?\)")
NAMED = re.compile(r"`((?:spec|model|proofs|tests|\.ci)/[\w./-]+)`")
CODE = re.compile(r"^ *```.*?^ *```$|`[^`]+`", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"(?<!from )clusckpt ([a-z]+)((?: [^`\n#|;]*)?)")


@pytest.mark.parametrize("page", [LIBRARY, ORACLE], ids=lambda page: page.stem)
def test_python_examples_print_what_is_shown(page: Path) -> None:
    """The Python examples are doctests that pass."""
    failed, attempted = doctest.testfile(str(page), module_relative=False)

    assert (failed, attempted > 0) == (0, True)


@pytest.mark.parametrize("name", DOCUMENTS)
def test_commands_and_options_exist(name: str) -> None:
    """Every command and option in a code block or code span exists."""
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
def test_the_reference_lists_every_option(command: str) -> None:
    """The section of a command has one row for each of its options, and no other."""
    section = COMMANDS.read_text(encoding="utf-8").split(f"\n## `{command}`\n")[1].split("\n## ")[0]
    listed = re.findall(r"^\| `(--[a-z-]+)", section, re.MULTILINE)

    assert sorted([*listed, "--help"]) == sorted(
        option for option in options(command) if option.startswith("--")
    )


@pytest.mark.parametrize("name", DOCUMENTS)
def test_links_and_paths_exist(name: str) -> None:
    """Every link target, heading anchor and repository path exists."""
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


def test_the_example_with_event_objects(pytester: pytest.Pytester) -> None:
    """The example passes, and fails with a full report if the tool does not save a change."""
    example = (REPOSITORY / "docs/examples/test_tool.py").read_text(encoding="utf-8")
    forgetful = re.sub(r"\S.*# without this line the test fails", "pass", example)
    pytester.makepyfile(test_tool=example, test_forgetful=forgetful)
    result = pytester.runpytest_inprocess()

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(
        [
            "*RuleBroken: CKPT-CAPTURE-ONLINE is violated under windows-observed:",
            "* 4. Group G is moved to N2 (MoveClusterGroup)",
            "*   got      Software?Acme on N2: Port = 1",
            "*   allowed  Software?Acme on N2: Port = 2",
            "*   because  CKPT-CAPTURE-ONLINE Capture on change while online: “Whenever *",
            "*MsCS*learn.microsoft.com*",
            "*   or else  CKPT-RESTORE-BEFORE-ONLINE; to distinguish the two, record the stored *",
            "*Captured trace for clusckpt check call*",
            '{"call":"MoveClusterGroup",*',
            "2 traces checked: 1 conforms, 1 violates",
            "4 rules exercised: CKPT-CAPTURE-ONLINE, CKPT-MOVE-GROUP, CKPT-ONLINE-STATES, CKPT-RE*",
        ]
    )


def test_the_example_with_event_names(pytester: pytest.Pytester) -> None:
    """The example passes, and fails if the change is lost."""
    page = ORACLE.read_text(encoding="utf-8")
    example = re.findall(r"```python\n(.*?)```", page, re.DOTALL)[0]
    lossy = example.replace('settings["N1"]}}', '{"Port": 1}}}')
    pytester.makepyfile(test_settings=example, test_lossy=lossy)
    result = pytester.runpytest_inprocess()

    result.assert_outcomes(passed=1, failed=1)
    result.stdout.fnmatch_lines(["*RuleBroken: CKPT-CAPTURE-ONLINE is violated*"])
