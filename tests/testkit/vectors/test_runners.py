"""The C and JavaScript vector runners pass the model, and fail planted bugs as expected.

These tests need Node.js and a C compiler.
"""

import json
import os
import shlex
import subprocess
import sys
from collections import Counter
from pathlib import Path

import pytest

from clusckpt.testkit.vectors.bundled import committed, folder
from tests.support.samples import TEST_DATA
from tests.support.suite import programs

RUNNERS = Path(str(folder())).parent / "runners"
SUPPORT = Path(__file__).resolve().parents[2] / "support" / "testkit" / "vectors"
SERVED = SUPPORT / "served.py"

Told = dict[str, str]
"""What became of each case."""


def run_js(subject: str, reading: str, bug: str = "none") -> Told:
    """Return the result of runner.mjs for each case."""
    vectors = Path(str(folder())) / f"{subject}.json"
    command: list[str | Path] = [
        programs.program("node"),
        RUNNERS / "runner.mjs",
        vectors,
        reading,
        sys.executable,
        SERVED,
        reading,
        bug,
    ]
    return parse_results(subprocess.run(command, capture_output=True, text=True, check=False))  # noqa: S603 - our runner


@pytest.fixture(scope="module")
def compiled(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """runner.c with an implementation that asks a Python process."""
    program = tmp_path_factory.mktemp("c") / "run"
    flags = ["-std=c11", "-O1", "-Wall", "-Wextra", "-Werror"]
    command: list[str | Path] = [
        programs.c_compiler(),
        *flags,
        RUNNERS / "runner.c",
        SUPPORT / "adapter.c",
        "-o",
        program,
        "-lcjson",
    ]
    subprocess.run(command, check=True)  # noqa: S603 - our sources
    return program


def run_c(program: Path, subject: str, reading: str, bug: str = "none") -> Told:
    """Return the result of runner.c for each case."""
    vectors = Path(str(folder())) / f"{subject}.json"
    adapter = shlex.join([sys.executable, str(SERVED), "plain", reading, bug])
    return parse_results(
        subprocess.run(  # noqa: S603 - the program that was compiled from our sources
            [program, vectors, reading],
            capture_output=True,
            text=True,
            check=False,
            env={"ADAPTER": adapter},
        )
    )


def parse_results(ended: subprocess.CompletedProcess[str]) -> Told:
    """Return the result of each case. The exit status shows whether any failed."""
    lines = [line.split() for line in ended.stdout.splitlines()]
    found = {line[1]: line[0] for line in lines}
    counts = Counter(found.values())
    summary = dict(one.split() for one in ended.stderr.splitlines()[-1].split(", "))
    assert {name: int(number) for name, number in summary.items() if number != "0"} == counts
    assert ended.returncode == int("fail" in found.values())
    return found


@pytest.mark.parametrize(("mode", "status"), [("BLIND", 0), ("EMPTY", 3)])
def test_the_c_runner_compares_only_what_is_shown(mode, status, tmp_path: Path) -> None:
    """The implementation replays the chosen results, but hides its copies or shows none."""
    player = TEST_DATA / "classes/vector-runner/play.c"
    vectors = str(Path(str(folder())) / "capture.json")
    build = [programs.c_compiler(), RUNNERS / "runner.c", player, "-o", tmp_path / "run", "-lcjson"]
    subprocess.run(build, check=True)  # noqa: S603 - our sources
    ended = subprocess.run(  # noqa: S603 - compiled from our sources
        [tmp_path / "run", vectors, "mscs-page"],
        capture_output=True,
        text=True,
        check=False,
        env={"VECTORS": vectors, mode: "1"},
    )

    assert ended.returncode == status
    assert {line.split()[0] for line in ended.stdout.splitlines()} - {"left"} == {"pass"}


def killing(subject: str, bug: str) -> set[str]:
    """The cases of a file that a planted bug fails."""
    return {case.id for case in committed()[f"{subject}.json"].cases if bug in case.kills}


@pytest.mark.parametrize(("name", "limit"), [("runner.mjs", 175), ("runner.c", 95)])
def test_runners_are_short(name: str, limit: int) -> None:
    """The runners are short enough to serve as examples."""
    lines = (RUNNERS / name).read_text(encoding="utf-8").splitlines()

    assert len(lines) <= limit
    assert max(map(len, lines)) <= 100


@pytest.mark.long(keep=["capture-*"])
@pytest.mark.parametrize(
    ("subject", "reading"),
    [("capture", "mscs-page"), ("codes", "mscs-page"), ("failures", "windows-observed")],
)
def test_the_model_passes(subject: str, reading: str) -> None:
    """No case fails for the model, and many are followed to their end."""
    found = run_js(subject, reading)

    assert "fail" not in found.values()
    assert list(found.values()).count("pass") > 50


def test_a_case_without_steps_passes() -> None:
    (empty,) = (case.id for case in committed()["containers.json"].cases if not case.steps)

    assert run_js("containers", "mscs-page")[empty] == "pass"


@pytest.mark.long(keep=["deletion-mscs-page-delete an online resource"])
@pytest.mark.parametrize(
    ("subject", "reading", "bug"),
    [
        ("capture", "mscs-page", "skip capture"),
        ("deletion", "mscs-page", "delete an online resource"),
    ],
)
def test_a_planted_bug_fails(subject: str, reading: str, bug: str) -> None:
    found = run_js(subject, reading, bug)
    expected = killing(subject, bug)

    assert expected
    assert {one: found[one] for one in expected} == dict.fromkeys(expected, "fail")


def test_failure_prints_observed_and_allowed_results() -> None:
    command = [
        programs.program("node"),
        RUNNERS / "runner.mjs",
        Path(str(folder())) / "capture.json",
        "mscs-page",
    ]
    served = [sys.executable, SERVED, "mscs-page", "skip capture"]
    ended = subprocess.run([*command, *served], capture_output=True, text=True, check=False)  # noqa: S603 - our runner
    failed = [line for line in ended.stdout.splitlines() if line.startswith("fail ")]

    assert failed
    assert all("; allowed: " in line for line in failed)


def test_an_unknown_reading_is_refused(compiled: Path) -> None:
    """A misspelled reading has no cases, which does not count as a pass."""
    vectors = Path(str(folder())) / "capture.json"
    for command in (
        [programs.program("node"), RUNNERS / "runner.mjs", vectors, "mscs", "x"],
        [compiled, vectors, "mscs"],
    ):
        ended = subprocess.run(command, capture_output=True, text=True, check=False)  # noqa: S603 - our runners

        assert ended.returncode == 2
        assert "reading" in ended.stderr


def test_the_c_runner_passes_the_model(compiled: Path) -> None:
    found = run_c(compiled, "capture", "mscs-page")

    assert "fail" not in found.values()
    assert list(found.values()).count("pass") > 50


def test_the_c_runner_fails_a_planted_bug(compiled: Path) -> None:
    found = run_c(compiled, "capture", "mscs-page", "skip capture")
    expected = killing("capture", "skip capture")

    assert {one: found[one] for one in expected} == dict.fromkeys(expected, "fail")


@pytest.mark.long(keep=["False-3"])
@pytest.mark.parametrize(("takes_the_path", "status"), [(True, 0), (False, 3)])
def test_both_runners_are_undecided_if_every_case_is_left(
    compiled: Path, tmp_path: Path, *, takes_the_path: bool, status: int
) -> None:
    """The file has one step, whose chosen result is the model's or one that it never gives."""
    file = json.loads(folder().joinpath("capture.json").read_bytes())
    case = next(
        one
        for one in file["cases"]
        if "mscs-page" in one["readings"] and len(one["steps"][0]["allowed"]) == 1
    )
    step = case["steps"][0]
    (result,) = step["allowed"]
    file["observations"].append({"states": {"R1": "Failed"}})
    step["allowed"].append(result | {"observed": len(file["observations"]) - 1})
    step["chosen"] = 0 if takes_the_path else 1
    vectors = tmp_path / "one.json"
    vectors.write_text(json.dumps(file | {"cases": [case | {"steps": [step]}]}), encoding="utf-8")
    served = [sys.executable, str(SERVED)]
    environment = os.environ | {"ADAPTER": shlex.join([*served, "plain", "mscs-page", "none"])}
    node = [programs.program("node"), RUNNERS / "runner.mjs"]
    for command in (
        [*node, vectors, "mscs-page", *served, "mscs-page", "none"],
        [compiled, vectors, "mscs-page"],
    ):
        ended = subprocess.run(  # noqa: S603 - our runners
            command, capture_output=True, text=True, check=False, env=environment
        )

        assert ended.returncode == status
        assert ended.stdout.split()[0] == ("pass" if takes_the_path else "left")
        assert ("undecided: no case passed" in ended.stderr) != takes_the_path
