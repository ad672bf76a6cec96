"""What is one cluster in a folder of many, and what stands in its files.

Every entry of the folder is a cluster: a file by itself, a sub-folder with all the files below it,
which are about one cluster and are put together. A pattern names other entries instead. Exports of
one cluster from different days are clusters of their own, unless they lie in one sub-folder.

Nothing is passed over in silence, and no symbolic link is followed: each has its reason.
"""

import stat
from collections.abc import Iterator
from dataclasses import dataclass
from hashlib import sha256
from itertools import islice
from pathlib import Path

from clusckpt.design.fleet.task import Task
from clusckpt.files.errors import UnusableInput
from clusckpt.files.messages import escaped, quoted
from clusckpt.files.source_text import FILE_LIMIT, read_source, unreadable
from clusckpt.importers.reader import Contents

EVERY_ENTRY = "*"
"""The pattern of all files and folders that lie right in a folder."""

MOST_FILES = 10_000
"""The most files of one cluster that are read."""


@dataclass(frozen=True, slots=True)
class ClusterFiles:
    """One cluster of a fleet: its place below the folder, and what stands in its files.

    `refused` are the files that could not be read. With the same `fingerprint` a review comes to
    the same.
    """

    place: str
    files: tuple[Contents, ...]
    refused: tuple[UnusableInput, ...] = ()
    fingerprint: str = ""


def clusters_in(
    folder: Path, pattern: str = EVERY_ENTRY, results: Path | None = None
) -> tuple[Path, ...]:
    """The clusters of a folder, each a file or a folder of files, in the order of their names.

    Args:
        folder: where they lie.
        pattern: which files and folders are clusters; what lies in one of them is part of it.
        results: where the results are written; if that lies there too, it is no cluster.

    Raises:
        UnusableInput: there is no such folder, or nothing in it that the pattern names.
    """
    if not folder.is_dir():
        advice = "check the folder name"
        raise UnusableInput(str(folder), None, "no such folder", "a folder of clusters", advice)
    found: dict[Path, None] = {}
    for path in _matching(folder, pattern):
        one = _link_above(folder, path) or path
        if not any(parent in found for parent in one.parents):
            found[one] = None
    if results is not None:
        place = results.resolve()
        found = {one: None for one in found if place not in (one.resolve(), *one.resolve().parents)}
    if not found:
        came = f"no entry that matches {quoted(pattern)}"
        allowed = "a pattern that matches files or subfolders, such as *.json or */*"
        raise UnusableInput(str(folder), None, came, allowed, "change or omit --glob")
    return tuple(found)


def read_cluster(folder: Path, path: Path, task: Task) -> ClusterFiles:
    """Read all files of one cluster of a folder; what cannot be read is told and never raised.

    Args:
        folder: that of the fleet.
        path: the cluster in it, a file or a folder.
        task: what is asked of the cluster.
    """
    files: list[Contents] = []
    refused: list[UnusableInput] = []
    room = FILE_LIMIT
    paths = list(islice(_files(path), MOST_FILES + 1))
    for file in paths[:MOST_FILES]:
        name = place_of(folder, file)
        try:
            files.append(Contents(name, _read(file, room)))
        except UnusableInput as error:
            refused.append(UnusableInput(name, *error.args[1:]))
        else:
            room -= len(files[-1].raw)
    if len(paths) > MOST_FILES:
        came, allowed = "too many files", f"at most {MOST_FILES} files per cluster"
        advice = "review this cluster separately: clusckpt review FILE…"
        refused.append(UnusableInput(place_of(folder, path), None, came, allowed, advice))
    read = [(one.path, sha256(one.raw).hexdigest()) for one in files]
    fingerprint = task.fingerprint(read, [str(one) for one in refused])
    return ClusterFiles(place_of(folder, path), tuple(files), tuple(refused), fingerprint)


def place_of(folder: Path, path: Path) -> str:
    """The place of a file below the folder, with slashes, and with nothing hidden in it."""
    return escaped(path.relative_to(folder).as_posix())


def _matching(folder: Path, pattern: str) -> list[Path]:
    """What a pattern names below a folder; nothing if it leads out of it or is none."""
    if ".." in Path(pattern).parts:
        return []
    try:
        return sorted(set(folder.glob(pattern)) - {folder})
    except (NotImplementedError, ValueError):
        return []


def _link_above(folder: Path, path: Path) -> Path | None:
    """The first symbolic link on the way from the folder to a path: nobody looks behind one."""
    between = reversed(path.relative_to(folder).parents[:-1])
    return next((folder / one for one in between if (folder / one).is_symlink()), None)


def _files(path: Path) -> Iterator[Path]:
    """The file itself, or all below a folder, in the order of their names."""
    waiting = [path]
    while waiting:
        one = waiting.pop()
        below = _below(one)
        if below is None:
            yield one
        else:
            waiting += below


def _below(path: Path) -> list[Path] | None:
    """What lies right in a folder, the last first; None if it is no folder that can be listed."""
    try:
        if path.is_symlink() or not path.is_dir():
            return None
        return sorted(islice(path.iterdir(), MOST_FILES + 1), reverse=True)
    except OSError:
        return None


def _read(file: Path, room: int) -> bytes:
    """All bytes of a file.

    Raises:
        UnusableInput: it is none, cannot be read, or has more bytes than there is room for.
    """
    try:
        found = file.lstat()
    except OSError as error:
        raise unreadable(file, error) from error
    if stat.S_ISLNK(found.st_mode):
        came, advice = (
            "a symbolic link, which is not followed",
            "replace the link with a copy of the file",
        )
    elif not stat.S_ISREG(found.st_mode):
        came, advice = "neither a regular file nor a readable folder", "exclude it with --glob"
    elif found.st_size > room:
        came = "a file that is too large for a fleet review"
        advice = "review this cluster separately: clusckpt review FILE…"
    else:
        return read_source(file)
    allowed = f"regular files, at most {FILE_LIMIT} bytes (256 MiB) per cluster"
    raise UnusableInput(str(file), None, came, allowed, advice)
