"""Find the clusters in a fleet folder and read their files.

By default each entry of the folder is one cluster: a single file, or a subfolder with all files
under it. A glob pattern can select other entries. Exports of one cluster from different days count
as separate clusters unless they are in the same subfolder.

Symbolic links are not followed. The results of a fleet review are never input. Every other file
that is skipped is reported with a reason.
"""

import re
import stat
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import sha256
from itertools import filterfalse, islice
from os.path import lexists, realpath
from pathlib import Path

from clusckpt.design.fleet.task import Task
from clusckpt.files.errors import UnusableInput
from clusckpt.files.syntax.source_text import FILE_LIMIT, decode, read_source, unreadable
from clusckpt.importers.reader import FileContents
from clusckpt.messages.text import escaped, quoted

EVERY_ENTRY = "*"
"""The glob pattern for all direct children of a folder."""

MAX_FILES = 10_000
"""The maximum number of files read for one cluster."""

DATABASE_NAME = "fleet.sqlite"
"""The first file that a review writes, by which its results folder is recognized later."""

_RESULT_NAME = re.compile(
    r"""fleet\.sqlite(?:-journal)? | summary\.html | (?:clusters|findings)\.(?:jsonl|parquet)
      | \.clusckpt-\w+\.part                                          # an interrupted write
      | \.git(?:ignore|keep) | \.DS_Store | desktop\.ini | Thumbs\.db  # added by other tools
    """,
    re.VERBOSE,
)
"""Matches the names of the files in a results folder."""

_REPORT_START = re.compile(
    rb"""^\W*"format":\s*"clusckpt-fleet/1"
      | ^\W*Fleet\s.*:\s+[\d,]+\s+clusters?:
      | <title>clusckpt\ review\ --fleet:
    """,
    re.VERBOSE | re.MULTILINE | re.DOTALL,
)
"""Finds the beginning of a fleet's summary as JSON, text or HTML."""

_REPORT_START_BYTES = 4096


@dataclass(frozen=True, slots=True)
class ClusterFiles:
    """The file contents of one cluster; `place` is its path relative to the fleet folder.

    `refused` has the errors for unreadable files. Equal `fingerprint`s give equal review results.
    """

    place: str
    files: tuple[FileContents, ...]
    refused: tuple[UnusableInput, ...] = ()
    fingerprint: str = ""


def clusters_in(
    folder: Path, pattern: str = EVERY_ENTRY, results: Path | None = None
) -> tuple[Path, ...]:
    """Return the file or folder of each cluster in a fleet, sorted by name.

    Args:
        folder: the fleet folder.
        pattern: selects the clusters; anything inside a match is part of that cluster.
        results: the output folder, which may be inside the fleet folder.

    Raises:
        UnusableInput: the folder does not exist, nothing matches the pattern, or the output folder
            is or contains a cluster.
    """
    if not folder.is_dir():
        advice = "check the folder name"
        raise UnusableInput(str(folder), None, "no such folder", "a folder of clusters", advice)
    clusters: dict[Path, None] = {}
    for path in _matching(folder, pattern):
        entry = _first_symlink(folder, path) or path
        if not any(parent in clusters for parent in entry.parents):
            clusters[entry] = None
    clusters = {entry: None for entry in clusters if not _is_output(entry, results)}
    if not clusters:
        came = f"no entry that matches {quoted(pattern)}"
        allowed = "a pattern that matches files or subfolders, such as *.json or */*"
        raise UnusableInput(str(folder), None, came, allowed, "change or omit --glob")
    return tuple(clusters)


def _is_output(entry: Path, results: Path | None) -> bool:
    """Return whether an entry has nothing but the results of this review or of an earlier one.

    Raises:
        UnusableInput: the entry is in the output folder, and has other files.
    """
    target = Path(realpath(entry))
    if results is None or not target.is_relative_to(realpath(results)):
        return all(map(_is_result, _files(entry))) and any(_files(entry))
    for file in _files(target):
        if not _looks_like_result(file):
            came = f"an output folder with a cluster of the fleet (the file {quoted(file.name)})"
            allowed = "a new folder, or one that has only the results of a fleet review"
            raise UnusableInput(str(results), None, came, allowed, "choose another --output")
    return True


def _is_result(file: Path) -> bool:
    return lexists(file.with_name(DATABASE_NAME)) and _looks_like_result(file)


def _looks_like_result(file: Path) -> bool:
    """Return whether a review writes a file, or its output was redirected to it."""
    if _RESULT_NAME.fullmatch(file.name):
        return True
    try:
        if not stat.S_ISREG(file.lstat().st_mode):
            return False
        with file.open("rb") as stream:
            start = stream.read(_REPORT_START_BYTES)
    except OSError:
        return False
    # A shell creates the file, empty, before the review starts.
    text = decode(start).encode()
    return not text or bool(_REPORT_START.search(text))


def read_cluster(folder: Path, path: Path, task: Task) -> ClusterFiles:
    """Read all files of one cluster. Errors are recorded in the result, not raised.

    Args:
        folder: the fleet folder.
        path: the cluster in it, a file or a folder.
        task: the review options, which are part of the fingerprint.
    """
    files: list[FileContents] = []
    refused: list[UnusableInput] = []
    remaining_bytes = FILE_LIMIT
    paths = list(islice(filterfalse(_is_result, _files(path)), MAX_FILES + 1))
    for file in paths[:MAX_FILES]:
        name = relative_name(folder, file)
        try:
            files.append(FileContents(name, _read(file, remaining_bytes)))
        except UnusableInput as error:
            refused.append(UnusableInput(name, *error.args[1:]))
        else:
            remaining_bytes -= len(files[-1].raw)
    if len(paths) > MAX_FILES:
        came = "too many files"
        allowed = f"at most {MAX_FILES} files per cluster"
        advice = "review this cluster separately: clusckpt review FILE…"
        refused.append(UnusableInput(relative_name(folder, path), None, came, allowed, advice))
    read = [(item.path, sha256(item.raw).hexdigest()) for item in files]
    fingerprint = task.fingerprint(read, [error.labelled for error in refused])
    return ClusterFiles(relative_name(folder, path), tuple(files), tuple(refused), fingerprint)


def relative_name(folder: Path, path: Path) -> str:
    """Return a path relative to the folder, with slashes and unprintable characters escaped."""
    return escaped(path.relative_to(folder).as_posix())


def _matching(folder: Path, pattern: str) -> list[Path]:
    """Return the matches of a pattern, or nothing if it is invalid or leaves the folder."""
    if ".." in Path(pattern).parts:
        return []
    try:
        return sorted(set(folder.glob(pattern)) - {folder})
    except NotImplementedError, ValueError:
        return []


def _first_symlink(folder: Path, path: Path) -> Path | None:
    """Return the first symbolic link between the folder and a path, if any."""
    between = reversed(path.relative_to(folder).parents[:-1])
    return next((folder / parent for parent in between if (folder / parent).is_symlink()), None)


def _files(path: Path) -> Iterator[Path]:
    """Yield the path if it is a file, otherwise all files under it, sorted by name."""
    pending = [path]
    while pending:
        entry = pending.pop()
        children = _children(entry)
        if children is None:
            yield entry
        else:
            pending += children


def _children(path: Path) -> list[Path] | None:
    """Return the entries of a folder in reverse order, or None if it is not a listable folder."""
    try:
        if path.is_symlink() or not path.is_dir():
            return None
        return sorted(islice(path.iterdir(), MAX_FILES + 1), reverse=True)
    except OSError:
        return None


def _read(file: Path, remaining_bytes: int) -> bytes:
    """Return the contents of a regular file.

    Raises:
        UnusableInput: the file is not regular, is unreadable, or exceeds the remaining bytes.
    """
    try:
        status = file.lstat()
    except OSError as error:
        raise unreadable(file, error) from error
    if stat.S_ISLNK(status.st_mode):
        came = "a symbolic link, which is not followed"
        advice = "replace the link with a copy of the file"
    elif not stat.S_ISREG(status.st_mode):
        came = "neither a regular file nor a readable folder"
        advice = "exclude it with --glob"
    elif status.st_size > remaining_bytes:
        came = "a file that is too large for a fleet review"
        advice = "review this cluster separately: clusckpt review FILE…"
    else:
        return read_source(file)
    allowed = f"regular files, at most {FILE_LIMIT} bytes (256 MiB) per cluster"
    raise UnusableInput(str(file), None, came, allowed, advice)
