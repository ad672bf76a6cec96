"""Generate realistic fleets: most clusters are clean, some collide, and some files are invalid."""

from collections.abc import Callable
from itertools import cycle
from pathlib import Path
from random import Random
from typing import Final

import msgspec

from clusckpt_spec.formats.cluster import (
    CLUSTER_FORMAT,
    Cluster,
    Group,
    RegistryCheckpoint,
    Resource,
)

KEY_MANAGEMENT: Final = r"SOFTWARE\Microsoft\SQL Server Cryptographic Provider"
"""The key that every instance of SQL Server with a key management provider checkpoints."""

ODD_EVERY: Final = 50
"""The interval between invalid or unusual inputs."""

HUGE_EVERY: Final = 5_000
"""The interval between clusters with thousands of resources."""

HUGE: Final = 2_000


def write_fleet(folder: Path, clusters: int, seed: int = 0) -> None:
    """Fill a new folder with the given number of clusters, deterministically."""
    folder.mkdir()
    random = Random(seed)
    odd = cycle(ODD.values())
    for number in range(clusters):
        name = f"cluster-{number:06d}"
        if number % HUGE_EVERY == HUGE_EVERY - 1:
            write(folder / f"{name}.json", made(name, HUGE, random))
        elif number % ODD_EVERY == ODD_EVERY - 1:
            next(odd)(folder / name)
        else:
            write(folder / f"{name}.json", made(name, random.randint(1, 10), random))


def write(path: Path, cluster: Cluster) -> None:
    """Write a cluster as JSON."""
    path.write_bytes(msgspec.json.encode(cluster))


def made(name: str, instances: int, random: Random) -> Cluster:
    """Return a cluster with the given number of SQL Server instances, of two resources each.

    In one cluster in ten, all instances share a key. In one in twenty, the possible owners are
    unknown.
    """
    nodes = tuple(f"{name}-n{at}" for at in range(random.randint(2, 4)))
    shared = (RegistryCheckpoint(KEY_MANAGEMENT),) if random.random() < 0.1 else ()
    owners = None if random.random() < 0.05 else nodes
    groups, resources = [], []
    for at in range(instances):
        group, named = f"SQL Server ({at})", f"SQL Network Name ({at})"
        root = rf"Software\Microsoft\Microsoft SQL Server\MSSQL15.{at}"
        own = [RegistryCheckpoint(rf"{root}\{key}") for key in ("MSSQLServer", "Cluster", "CPE")]
        groups.append(Group(group, random.choice(nodes)))
        resources += [
            Resource(named, group, type="Network Name", possible_owners=owners),
            Resource(
                group,
                group,
                type="SQL Server",
                possible_owners=owners,
                dependencies=(named,),
                registry_checkpoints=(*own, *shared),
            ),
        ]
    return Cluster(CLUSTER_FORMAT, nodes, tuple(groups), tuple(resources), name)


def _truncated(path: Path) -> None:
    path.write_bytes(msgspec.json.encode(made(path.name, 2, Random(0)))[:-40])


def _binary(path: Path) -> None:
    path.write_bytes(bytes(range(256)) * 40)


def _empty(path: Path) -> None:
    path.touch()


def _deep(path: Path) -> None:
    path.write_text(f'{{"format": "{CLUSTER_FORMAT}", "nodes": {"[" * 100_000}')


def _laughing(path: Path) -> None:
    """Write a "billion laughs" YAML file."""
    names = "".join(f"a{at}: &a{at} [{', '.join([f'*a{at - 1}'] * 9)}]\n" for at in range(1, 10))
    path.write_text(f"format: {CLUSTER_FORMAT}\na0: &a0 lol\n{names}nodes: *a9\n")


def _markup(path: Path) -> None:
    """Write a cluster whose name has HTML, Rich markup and a right-to-left override."""
    write(path, made("<script>alert(1)</script>[bold]\u202e", 2, Random(0)))


def _folder(path: Path) -> None:
    """Write a folder with a cluster and an unrelated file."""
    path.mkdir()
    write(path / "design.json", made(path.name, 3, Random(0)))
    (path / "notes.txt").write_text("Exported on Monday.\n")


def _link(path: Path) -> None:
    path.symlink_to("/etc/passwd")


ODD: Final[dict[str, Callable[[Path], None]]] = {
    "truncated": _truncated,
    "binary": _binary,
    "empty": _empty,
    "deep": _deep,
    "laughing": _laughing,
    "markup": _markup,
    "folder": _folder,
    "link": _link,
}
"""Functions that each write an invalid or unusual file or folder, by name."""
