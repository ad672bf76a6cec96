"""`--reading` accepts the name of a built-in reading or the path of a file."""

from copy import copy
from importlib import resources
from pathlib import Path

import pytest
import typer

import clusckpt
from clusckpt.cli.options import resolve_reading
from clusckpt.files.errors import UnusableInput
from clusckpt.files.reading_file import is_reading_path
from clusckpt.testkit.conformance import BadBudget
from clusckpt_spec.readings import READINGS
from tests.support.commands import run

DATA = Path(str(resources.files("clusckpt").joinpath("data")))
EXAMPLE = DATA / "readings" / "example.toml"
TRACE = DATA / "incidents" / "rc03-optimizer-edits-lost.jsonl"
CLUSTER = DATA / "clusters" / "sql-key-management.yaml"
OURS = """format = "clusckpt-reading/1"
name = "ours"
summary = "The page; lists in the order of the add."
base = "mscs-page"
choices = {A15 = "order-of-add"}
reasons = {A15 = "Seen on our cluster."}
"""


@pytest.mark.parametrize("name", READINGS)
def test_built_in_reading_is_selected_by_name(name: str) -> None:
    assert resolve_reading(name) is READINGS[name]


def test_reading_file_is_selected_by_path(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(EXAMPLE.parent)

    assert resolve_reading(str(EXAMPLE)).name == "acme-cluster"
    assert resolve_reading("example.toml") == resolve_reading("./example.toml")


def test_built_in_name_takes_precedence_over_a_file(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mscs-page").write_text("not a reading", encoding="utf-8")

    assert resolve_reading("mscs-page") is READINGS["mscs-page"]


@pytest.mark.parametrize("chosen", ["mscs", "", "MSCS-PAGE", "toml", "\0", "z" * 100_000])
def test_unknown_reading_error_lists_the_valid_names(chosen: str) -> None:
    """The message also shows how to name a file."""
    with pytest.raises(typer.BadParameter) as refused:
        resolve_reading(chosen)

    assert not is_reading_path(chosen)
    assert refused.value.message.startswith("unknown reading ")
    assert refused.value.message.endswith(
        f"; expected one of {', '.join(READINGS)}, or the path of a clusckpt-reading/1 file "
        "(it must end in .toml or contain a path separator)"
    )
    assert len(refused.value.message) < 400


@pytest.mark.parametrize("chosen", ["/missing/ours", "none.TOML", "a\0.toml", "z" * 5000 + ".toml"])
def test_missing_reading_file_is_rejected(chosen: str) -> None:
    with pytest.raises(UnusableInput):
        resolve_reading(chosen)


@pytest.mark.parametrize("command", [("check", TRACE), ("review", CLUSTER)])
def test_commands_accept_a_reading_file(tmp_path: Path, command: tuple[str, Path]) -> None:
    """The verdict matches that of the base reading, and the output has the new name."""
    path = tmp_path / "ours.toml"
    path.write_text(OURS, encoding="utf-8")
    by_file = run(*command, "--reading", path, "--format", "json")
    by_name = run(*command, "--reading", "mscs-page", "--format", "json")

    told = by_name.stdout.replace('"mscs-page"', '"ours"')

    assert by_file.stderr == ""
    assert by_file.returncode == by_name.returncode
    assert by_file.stdout == told.replace("--reading mscs-page", f"--reading {path}")


@pytest.mark.parametrize(
    ("command", "raw"),
    [
        (("check", TRACE), b"\x00\x01"),
        (("review", CLUSTER), b"[" * 5000),
        (("prove",), b'name = "ours"'),
    ],
    ids=["check", "review", "prove"],
)
def test_invalid_reading_file_exits_2_with_a_message(
    tmp_path: Path, command: tuple[str, ...], raw: bytes
) -> None:
    """This holds for every command."""
    path = tmp_path / "ours.toml"
    path.write_bytes(raw)
    finished = run(*command, "--reading", path)

    assert finished.returncode == 2
    assert finished.stderr.startswith(f"clusckpt: {path}")
    assert [line.split(":")[0] for line in finished.stderr.splitlines()] == [
        "clusckpt",
        "  expected",
        "  hint",
    ]


@pytest.mark.parametrize("form", ["powershell", "markdown"])
def test_output_is_utf_8_under_a_legacy_code_page(form: str) -> None:
    """Files and pipes get UTF-8, even for characters that the system code page lacks."""
    result = run("review", CLUSTER, "--format", form)

    assert (result.stderr, result.returncode) == ("", 1)
    assert ("\ufeff" if form == "powershell" else "\N{BLACK UP-POINTING TRIANGLE}") in result.stdout


def saved(path: Path, reading: str) -> Path:
    path.write_text(reading, encoding="utf-8")
    return path


@pytest.mark.parametrize(
    ("second", "status"),
    [(OURS, 0), (OURS.replace("Seen", "Observed"), 0), (OURS.replace("mscs-page", "ms-cmrp"), 2)],
    ids=["same", "other wording", "other choices"],
)
def test_readings_with_one_name_must_make_the_same_choices(tmp_path, second, status):
    paths = saved(tmp_path / "a.toml", OURS), saved(tmp_path / "b.toml", second)

    done = run("conform", "--dry-run", *(f"--reading={path}" for path in paths))

    assert done.returncode == status
    assert ('two different readings with the name "ours"' in done.stderr) == bool(status)


@pytest.mark.parametrize(
    ("space", "is_valid"),
    [(r"\u00a0", True), (r"\u3000", True), (r"\u2028", False), (r"\n", False)],
)
def test_a_summary_may_have_any_space_but_no_line_break(tmp_path, space, is_valid):
    path = saved(tmp_path / "a.toml", OURS.replace("The page", f"The{space}page"))

    assert run("review", CLUSTER, "--reading", path).returncode == (1 if is_valid else 2)


@pytest.mark.parametrize("kind", [str, Path])
def test_the_library_reads_a_reading_file(tmp_path, kind):
    path = kind(saved(tmp_path / "a.toml", OURS))

    assert clusckpt.review(CLUSTER, reading=path).reading == "ours"
    assert "ours" in str(clusckpt.check(TRACE, reading=path))


@pytest.mark.parametrize(
    ("keywords", "kind", "start"),
    [
        ({"budget": 0}, BadBudget, "invalid budget '0'"),
        ({"require": ["NOPE"]}, UnusableInput, "conform: unknown rule ID 'NOPE'"),
    ],
)
def test_an_invalid_keyword_raises_both_documented_types(keywords, kind, start):
    with pytest.raises(UnusableInput, match=f"^{start}") as raised:
        clusckpt.conform(["adapter"], **keywords)

    assert isinstance(raised.value, kind)
    assert copy(raised.value).lines == raised.value.lines
