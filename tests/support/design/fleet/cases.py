"""In-memory cluster files for the fleet tests."""

from pathlib import Path

import msgspec

from clusckpt.design.fleet.discovery import ClusterFiles
from clusckpt.importers.reader import FileContents
from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

KEY = r"Software\Shared"
NODES = ("N1", "N2")


def colliding(name: str = "", *, owners: tuple[str, ...] | None = NODES, key: str = KEY) -> bytes:
    """A cluster of two instances that share a key, as JSON."""
    resources = (
        Resource(one, one, possible_owners=owners, registry_checkpoints=(RegistryCheckpoint(key),))
        for one in "AB"
    )
    groups = tuple(map(Group, "AB", NODES, strict=False))
    return msgspec.json.encode(Cluster(CLUSTER_FORMAT, NODES, groups, tuple(resources), name))


def sound(name: str = "") -> bytes:
    """A cluster of one instance, as JSON."""
    design = Cluster(CLUSTER_FORMAT, NODES, (Group("A"),), (Resource("A", "A"),), name)
    return msgspec.json.encode(design)


def cluster(place: str, *contents: bytes) -> ClusterFiles:
    """A cluster with one file, or with several in a folder."""
    paths = [place] if len(contents) == 1 else [f"{place}/{at}" for at in range(len(contents))]
    return ClusterFiles(
        place, tuple(map(FileContents, paths, contents, strict=True)), fingerprint=f"of {place}"
    )


def written(folder: Path, **contents: bytes) -> Path:
    """Return a folder with the given number of files."""
    folder.mkdir(exist_ok=True)
    for name, raw in contents.items():
        (folder / name).write_bytes(raw)
    return folder
