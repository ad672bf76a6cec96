r"""The quorum: a directory shared by all nodes, with the cluster database and the stored copies.

`cluster.json` is the cluster database. Each resource has a folder with one numbered file per
checkpoint, as KB278464 and the ClusRec help describe. A backup is a copy of the whole directory.
"""

import hashlib
import shutil
from pathlib import Path
from typing import TypedDict

from . import files
from .names import fold
from .registry import Keys


class Entry(TypedDict):
    """A checkpoint list entry: the path as given, the resolved root and the copy's file name."""

    given: str
    root: str
    file: str


class Group(TypedDict):
    """A group and its owner. Node names are case-folded."""

    name: str
    owner: str
    preferred: list[str]


class Resource(TypedDict):
    """A resource. `wanted` is its persistent state: whether it should be online."""

    name: str
    group: str
    folder: str
    possible_owners: list[str]
    dependencies: list[str]
    checkpoints: list[Entry]
    next_file: int
    state: str
    wanted: bool


class Database(TypedDict):
    """The cluster database. Groups and resources are keyed by case-folded name."""

    platform: str
    nodes: list[str]
    groups: dict[str, Group]
    resources: dict[str, Resource]
    next_folder: int


class Quorum:
    """Reads and writes the database, the stored copies and the backups of one quorum directory."""

    def __init__(self, directory: Path) -> None:
        """Use a quorum directory, which may still be empty."""
        self.directory = directory
        self._backups = directory.with_name("backups")

    def database(self) -> Database:
        """Read the cluster database."""
        found: Database = files.read(self.directory / "cluster.json")
        return found

    def keep(self, database: Database) -> None:
        """Write the cluster database."""
        files.write(self.directory / "cluster.json", database)

    def store(self, resource: Resource, entry: Entry, tree: Keys) -> None:
        """Write the stored copy of a checkpoint."""
        file = self.file(resource, entry)
        file.parent.mkdir(exist_ok=True)
        files.write(file, tree)

    def stored(self, resource: Resource, entry: Entry) -> Keys | None:
        """Read the stored copy of a checkpoint, or return None if it has no file.

        Raises:
            ValueError: the file is damaged.
            OSError: it cannot be read.
        """
        try:
            tree: Keys = files.read(self.file(resource, entry))
        except FileNotFoundError:
            return None
        return tree

    def drop(self, resource: Resource, entry: Entry) -> None:
        """Delete the stored copy of a checkpoint."""
        self.file(resource, entry).unlink(missing_ok=True)

    def drop_all(self, resource: Resource) -> None:
        """Delete the folder of a resource, with all its stored copies."""
        shutil.rmtree(self.directory / resource["folder"], ignore_errors=True)

    def back_up(self, path: str) -> None:
        """Copy the quorum to a backup, replacing any backup with the same path."""
        backup = self.backup(path)
        shutil.rmtree(backup, ignore_errors=True)
        half_written = shutil.ignore_patterns("*.new")
        shutil.copytree(self.directory, backup, ignore=half_written)

    def has_backup(self, path: str) -> bool:
        """Return whether a backup with this path exists."""
        return self.backup(path).is_dir()

    def bring_back(self, path: str) -> None:
        """Replace the whole quorum with a backup."""
        shutil.rmtree(self.directory)
        shutil.copytree(self.backup(path), self.directory)

    def file(self, resource: Resource, entry: Entry) -> Path:
        """Return the path of a checkpoint's stored copy."""
        return self.directory / resource["folder"] / entry["file"]

    def backup(self, path: str) -> Path:
        """Return a backup's folder. The path is hashed, so it cannot name a real local file."""
        name = fold(path.rstrip("\\")).encode("utf-8", "surrogatepass")
        return self._backups / hashlib.sha256(name).hexdigest()
