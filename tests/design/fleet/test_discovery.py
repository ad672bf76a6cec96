"""Finding the clusters in a fleet folder and reading their files."""

import os
from pathlib import Path

import pytest

from clusckpt.design.fleet import discovery
from clusckpt.design.fleet.discovery import clusters_in, read_cluster, relative_name
from clusckpt.design.fleet.task import Task
from clusckpt.design.review.options import FailOn
from clusckpt.files.errors import UnusableInput
from tests.support.commands import run
from tests.support.messages import assert_facts

ALLOWED = "allowed: regular files, at most 268435456 bytes (256 MiB) per cluster"
LEAVE_OUT = "next: exclude it with --glob"
LINK = (
    f"got a symbolic link, which is not followed; {ALLOWED}; "
    "next: replace the link with a copy of the file"
)


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder with two files and two sub-folders, one of which lies in the other."""
    for name in ("b.json", "a.json", "site/one/x.txt", "site/one/w.txt", "site/two.txt"):
        path = tmp_path / "fleet" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(name)
    return tmp_path / "fleet"


@pytest.mark.parametrize(
    ("pattern", "places"),
    [
        ("*", ["a.json", "b.json", "site"]),
        ("*.json", ["a.json", "b.json"]),
        ("*/*", ["site/one", "site/two.txt"]),
        ("**/*.txt", ["site/one/w.txt", "site/one/x.txt", "site/two.txt"]),
        ("**/*", ["a.json", "b.json", "site"]),
    ],
)
def test_each_matching_file_or_folder_is_a_cluster(
    folder: Path, pattern: str, places: list[str]
) -> None:
    assert [relative_name(folder, path) for path in clusters_in(folder, pattern)] == places


def test_files_in_a_subfolder_form_one_cluster(folder: Path) -> None:
    """All files below a sub-folder are those of one cluster, in the order of their names."""
    read = read_cluster(folder, folder / "site", Task())

    assert read.place == "site"
    assert [one.path for one in read.files] == ["site/one/w.txt", "site/one/x.txt", "site/two.txt"]
    assert read.files[2].raw == b"site/two.txt"
    assert read.refused == ()


@pytest.mark.parametrize("pattern", ["*.xml", "../*", "/etc/*", ""])
def test_unmatched_or_escaping_pattern_is_rejected(folder: Path, pattern: str) -> None:
    """A pattern must match something inside the fleet folder."""
    with pytest.raises(UnusableInput) as refusal:
        clusters_in(folder, pattern)

    assert_facts(
        str(refusal.value), f"{folder}:", "no entry", f'"{pattern}"', "*.json", "*/*", "--glob"
    )


def test_fleet_path_must_be_an_existing_folder(folder: Path) -> None:
    with pytest.raises(UnusableInput) as refusal:
        clusters_in(folder / "a.json")

    assert_facts(
        str(refusal.value), f"{folder / 'a.json'}:", "no such folder", "folder of clusters", "check"
    )


@pytest.mark.parametrize("pattern", ["*", "*/*", "**/*.*"])
@pytest.mark.parametrize("output", ["results", "new/results", "site/results", "site/one/results"])
def test_results_are_never_input(folder: Path, pattern: str, output: str) -> None:
    def read(results: Path | None) -> list[object]:
        return [
            read_cluster(folder, path, Task()) for path in clusters_in(folder, pattern, results)
        ]

    expected = read(None)
    (folder / output).mkdir(parents=True)
    for name in ("fleet.sqlite", "clusters.jsonl", "findings.parquet", "summary.html"):
        (folder / output / name).touch()

    assert read(folder / output) == expected
    assert read(None) == expected


def test_a_file_that_is_only_named_like_a_result_is_input(folder: Path) -> None:
    (folder / "summary.html").touch()

    assert folder / "summary.html" in clusters_in(folder)


@pytest.mark.parametrize("pattern", ["*", "*/*"])
def test_output_folder_with_a_cluster_is_rejected(folder: Path, pattern: str) -> None:
    (folder / "site" / "fleet.sqlite").touch()

    with pytest.raises(UnusableInput, match=r"a cluster of the fleet .*w\.txt"):
        clusters_in(folder, pattern, folder / "site" / ".." / "site")


def test_symlinks_are_reported_and_not_followed(folder: Path) -> None:
    """Nothing behind a link to a file or folder is read."""
    (folder / "link").symlink_to(folder / "site")
    (folder / "site" / "back").symlink_to(folder)
    (folder / "site" / "two.txt").unlink()
    (folder / "site" / "two.txt").symlink_to("/etc/passwd")
    found = clusters_in(folder, "*/*")
    read = read_cluster(folder, folder / "site", Task())

    assert [relative_name(folder, path) for path in found] == [
        "link",
        "site/back",
        "site/one",
        "site/two.txt",
    ]
    assert [one.path for one in read.files] == ["site/one/w.txt", "site/one/x.txt"]
    assert [str(one) for one in read.refused] == [f"site/back: {LINK}", f"site/two.txt: {LINK}"]


def test_fleet_folder_may_be_a_symlink(folder: Path, tmp_path: Path) -> None:
    link = tmp_path / "link"
    link.symlink_to(folder)

    assert [relative_name(link, path) for path in clusters_in(link)] == ["a.json", "b.json", "site"]


def test_named_pipe_is_reported_and_not_opened(folder: Path) -> None:
    """Reading the pipe would block forever."""
    os.mkfifo(folder / "pipe")
    read = read_cluster(folder, folder / "pipe", Task())

    assert [str(one) for one in read.refused] == [
        f"pipe: got neither a regular file nor a readable folder; {ALLOWED}; {LEAVE_OUT}"
    ]


def test_file_over_the_size_limit_is_reported_and_skipped(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The limit applies to the cluster's total size, and smaller files are still read."""
    monkeypatch.setattr(discovery, "FILE_LIMIT", 30)
    read = read_cluster(folder, folder / "site", Task())

    assert [one.path for one in read.files] == ["site/one/w.txt", "site/one/x.txt"]
    assert [one.path for one in read.refused] == ["site/two.txt"]
    assert read.refused[0].came == "a file that is too large for a fleet review"


def test_files_over_the_count_limit_are_not_read(
    folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(discovery, "MAX_FILES", 1)
    read = read_cluster(folder, folder / "site", Task())

    assert [one.path for one in read.files] == ["site/one/w.txt"]
    assert [one.came for one in read.refused] == ["too many files"]


def test_file_deleted_during_the_run_is_reported(folder: Path) -> None:
    read = read_cluster(folder, folder / "gone.json", Task())

    assert [one.came for one in read.refused] == ["no such file"]


def test_fingerprint_changes_only_if_the_input_changes(folder: Path) -> None:
    """The fingerprint depends on contents, names, options and version."""
    tasks = Task(), Task(fail_on=FailOn.NOW), Task(version="0")
    seen = [read_cluster(folder, folder / "site", task).fingerprint for task in tasks]
    again = read_cluster(folder, folder / "site", Task()).fingerprint
    (folder / "site" / "two.txt").write_text("new")
    seen.append(read_cluster(folder, folder / "site", Task()).fingerprint)
    (folder / "site" / "two.txt").rename(folder / "site" / "three.txt")
    seen.append(read_cluster(folder, folder / "site", Task()).fingerprint)

    assert again == seen[0]
    assert len(set(seen)) == 5


def test_undecodable_file_name_is_escaped(folder: Path) -> None:
    """Bytes that are not valid text are shown as escapes."""
    (folder / os.fsdecode(b"\xff.json")).write_text("")
    places = [relative_name(folder, path) for path in clusters_in(folder, "*.json")]

    assert places == ["a.json", "b.json", r"\udcff.json"]


@pytest.mark.long(keep=["json-utf-8-sig"])
@pytest.mark.parametrize(
    ("form", "encoding"),
    [("json", "utf-8-sig"), ("text", "utf-8"), ("text", "utf-16"), ("html", "utf-8")],
)
def test_a_report_may_be_saved_among_the_results(tmp_path: Path, form: str, encoding: str) -> None:
    design = tmp_path / "prod.json"
    design.write_text(
        '{"format": "clusckpt-cluster/1", "nodes": ["N1"], "groups": [], "resources": []}'
    )
    results = tmp_path / "results"
    results.mkdir()
    (results / "report").touch()
    done = run("review", "--fleet", tmp_path, "--output", results, "--format", form)
    (results / "report").write_text(done.stdout, encoding=encoding)

    assert "prod.json" in (results / "clusters.jsonl").read_text()
    assert clusters_in(tmp_path, results=results) == clusters_in(tmp_path) == (design,)
    (results / "report").write_text(design.read_text(), encoding=encoding)
    with pytest.raises(UnusableInput, match="output folder with a cluster"):
        clusters_in(tmp_path, results=results)
