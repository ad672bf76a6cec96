"""Finding the clusters in a fleet folder and reading their files."""

import os
from pathlib import Path

import pytest

from clusckpt.design.fleet import discovery
from clusckpt.design.fleet.discovery import clusters_in, read_cluster, relative_name
from clusckpt.design.fleet.task import Task
from clusckpt.design.review.options import FailOn
from clusckpt.files.errors import UnusableInput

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
def test_every_entry_is_a_cluster(folder: Path, pattern: str, places: list[str]) -> None:
    """Files and folders that a pattern names are clusters, with all that lies in them."""
    assert [relative_name(folder, path) for path in clusters_in(folder, pattern)] == places


def test_the_files_of_a_folder_belong_together(folder: Path) -> None:
    """All files below a sub-folder are those of one cluster, in the order of their names."""
    read = read_cluster(folder, folder / "site", Task())

    assert read.place == "site"
    assert [one.path for one in read.files] == ["site/one/w.txt", "site/one/x.txt", "site/two.txt"]
    assert read.files[2].raw == b"site/two.txt"
    assert read.refused == ()


@pytest.mark.parametrize("pattern", ["*.xml", "../*", "/etc/*", ""])
def test_a_pattern_names_something_below(folder: Path, pattern: str) -> None:
    """A pattern that names nothing, or leads out of the folder, is refused."""
    with pytest.raises(UnusableInput) as refusal:
        clusters_in(folder, pattern)

    assert str(refusal.value) == (
        f'{folder}: got no entry that matches "{pattern}"; allowed: a pattern that matches '
        "files or subfolders, such as *.json or */*; next: change or omit --glob"
    )


def test_a_fleet_is_a_folder(folder: Path) -> None:
    """A file, or what is not there, is no fleet."""
    with pytest.raises(UnusableInput) as refusal:
        clusters_in(folder / "a.json")

    assert str(refusal.value) == (
        f"{folder / 'a.json'}: got no such folder; allowed: a folder of clusters; "
        "next: check the folder name"
    )


def test_results_are_no_cluster(folder: Path) -> None:
    """The folder for the results may lie in that of the fleet, and is left out alone."""
    found = clusters_in(folder, results=folder / "site" / "." / ".." / "site")

    assert [relative_name(folder, path) for path in found] == ["a.json", "b.json"]


def test_links_are_told_and_not_followed(folder: Path) -> None:
    """Neither a link to a file or folder is followed, nor is anything read that lies behind one."""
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


def test_the_folder_itself_may_be_a_link(folder: Path, tmp_path: Path) -> None:
    """A link that the user names is what the user means."""
    link = tmp_path / "link"
    link.symlink_to(folder)

    assert [relative_name(link, path) for path in clusters_in(link)] == ["a.json", "b.json", "site"]


def test_what_is_no_file_is_not_opened(folder: Path) -> None:
    """A pipe, which would be waited for forever, is told and not read."""
    os.mkfifo(folder / "pipe")
    read = read_cluster(folder, folder / "pipe", Task())

    assert [str(one) for one in read.refused] == [
        f"pipe: got neither a regular file nor a readable folder; {ALLOWED}; {LEAVE_OUT}"
    ]


def test_too_much_is_not_read(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A cluster has so many bytes in all; a file beyond that is told, and smaller ones are read."""
    monkeypatch.setattr(discovery, "FILE_LIMIT", 30)
    read = read_cluster(folder, folder / "site", Task())

    assert [one.path for one in read.files] == ["site/one/w.txt", "site/one/x.txt"]
    assert [one.path for one in read.refused] == ["site/two.txt"]
    assert read.refused[0].came == "a file that is too large for a fleet review"


def test_too_many_files_are_not_read(folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A cluster has so many files; that there are more is told once."""
    monkeypatch.setattr(discovery, "MAX_FILES", 1)
    read = read_cluster(folder, folder / "site", Task())

    assert [one.path for one in read.files] == ["site/one/w.txt"]
    assert [one.came for one in read.refused] == ["too many files"]


def test_a_file_that_has_gone_is_told(folder: Path) -> None:
    """A file that is deleted while others are reviewed is a cluster that cannot be read."""
    read = read_cluster(folder, folder / "gone.json", Task())

    assert [one.came for one in read.refused] == ["no such file"]


def test_a_fingerprint_tells_of_every_change(folder: Path) -> None:
    """The fingerprint changes with contents, names, options and version, and not by itself."""
    tasks = Task(), Task(fail_on=FailOn.NOW), Task(version="0")
    seen = [read_cluster(folder, folder / "site", task).fingerprint for task in tasks]
    again = read_cluster(folder, folder / "site", Task()).fingerprint
    (folder / "site" / "two.txt").write_text("new")
    seen.append(read_cluster(folder, folder / "site", Task()).fingerprint)
    (folder / "site" / "two.txt").rename(folder / "site" / "three.txt")
    seen.append(read_cluster(folder, folder / "site", Task()).fingerprint)

    assert again == seen[0]
    assert len(set(seen)) == 5


def test_a_name_that_is_no_text(folder: Path) -> None:
    """A name that no text can hold is shown with its bytes written out."""
    (folder / os.fsdecode(b"\xff.json")).write_text("")
    places = [relative_name(folder, path) for path in clusters_in(folder, "*.json")]

    assert places == ["a.json", "b.json", r"\udcff.json"]
