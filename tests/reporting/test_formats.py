"""Tests for the output and exit status of `clusckpt check --format html` and `--format junit`."""

from pathlib import Path
from xml.etree import ElementTree as ET

from clusckpt.files.traces.trace_file import dump_trace
from clusckpt.reporting.diagram_builder import MAX_STEPS
from clusckpt_spec.formats.trace import Observation, Trace
from tests.support.commands import run
from tests.support.pages.traces import MOVE, ONLINE, holding, trace, unrestored, write


def check(*arguments: str | Path) -> tuple[int, str]:
    """Run `clusckpt check`, and return its exit status and output."""
    done = run("check", *arguments)
    return done.returncode, done.stdout


def written(folder: Path, name: str, example: Trace) -> Path:
    """A trace as a file."""
    path = folder / name
    path.write_text(dump_trace(example), encoding="utf-8")
    return path


def test_html_is_written_to_the_output_file(tmp_path: Path) -> None:
    """The report is in the named file, standard output is empty, and the status is 1."""
    path, page = written(tmp_path, "bad.jsonl", unrestored()), tmp_path / "report.html"
    status = check(path, "--format", "html", "--output", page)

    assert status == (1, "")
    assert page.read_text(encoding="utf-8").startswith("<!DOCTYPE html>\n")
    assert page.read_text(encoding="utf-8").endswith("</html>\n")


def test_html_of_long_trace_draws_only_relevant_lines(tmp_path: Path) -> None:
    """Of hundreds of lines, only those behind the violation are drawn, with their numbers."""
    many = [write(str(at)) for at in range(MAX_STEPS)]
    seen = Observation(states={"R": "Online"}, registry=holding("N2", "new").registry)
    path = written(tmp_path, "long.jsonl", trace(ONLINE, *many, (MOVE, seen)))
    _, page = check(path, "--format", "html", "--reading", "mscs-page")

    assert f'class="violating"><th scope="row"> <bdi>line {MAX_STEPS + 3}</bdi>' in page
    assert page.count("<tr") < 60


def test_html_counts_omitted_lines_of_a_long_trace(tmp_path: Path) -> None:
    """For a conforming trace, the first lines are drawn and the rest are counted."""
    long = trace(*(write(str(at)) for at in range(MAX_STEPS + 300)))

    assert (
        "<bdi>472 writes</bdi>"
        in check(written(tmp_path, "long.jsonl", long), "--format", "html")[1]
    )


def test_html_shows_only_the_selected_reading(tmp_path: Path) -> None:
    """The report has only that reading's verdict, and its command names the reading."""
    status, page = check(
        written(tmp_path, "good.jsonl", trace(ONLINE, write("a"), (MOVE, holding("N2", "a")))),
        *("--format", "html", "--reading", "windows-observed"),
    )

    assert status == 0
    assert "--reading windows-observed" in page
    assert "mscs-page" not in page


def test_html_includes_evidence_on_request(tmp_path: Path) -> None:
    path = written(tmp_path, "good.jsonl", trace(ONLINE, MOVE))

    assert "Evidence on ambiguous rules" in check(path, "--format", "html", "--evidence")[1]
    assert "Evidence on ambiguous rules" not in check(path, "--format", "html")[1]


def test_junit_has_a_case_for_each_trace(tmp_path: Path) -> None:
    """Two traces are two cases in one suite, and one that violates makes the status 1."""
    good = written(tmp_path, "good.jsonl", trace(ONLINE, MOVE))
    bad = written(tmp_path, "bad.jsonl", unrestored())
    status, text = check(good, bad, "--format", "junit")
    suite = ET.fromstring(text)  # noqa: S314 - our own document

    assert status == 1
    cases = suite.findall("testcase")
    assert [case.attrib["name"] for case in cases] == [str(good), str(bad)]
    assert [case.find("failure") is not None for case in cases] == [False, True]
